//! A server that speaks the Redis protocol: its addresses, and the first commands of each
//! connection.

use super::resp::{Answer, push_command};
use percent_encoding::percent_decode_str;
use std::io::{self, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs as _};
use std::time::{Duration, Instant};

#[derive(Debug)]
pub(crate) struct Server {
    addresses: Vec<SocketAddr>,
    /// Commands that are sent at the start of each connection.
    greeting: Vec<Vec<u8>>,
    /// True if new connections ask a load balancer for eventual reads.
    pub is_read_only: bool,
    /// The end of the pause after a failed attempt to connect.
    rests_until: Option<Instant>,
}

impl Server {
    /// The server at `redis://[[USER]:PASSWORD@]HOST:PORT[/DATABASE]`.
    pub fn parse(url: &str) -> io::Result<Self> {
        let rest = url.strip_prefix("redis://").unwrap_or(url);
        let rest = rest.split_once('?').map_or(rest, |(rest, _)| rest);
        let (login, server) = rest.rsplit_once('@').unwrap_or(("", rest));
        let (host, database) = server.split_once('/').unwrap_or((server, ""));
        let mut this = Self::new(host.to_socket_addrs()?.collect());
        if let Some((user, password)) = login.split_once(':') {
            let [user, password]: [Vec<u8>; 2] =
                [user, password].map(|text| percent_decode_str(text).collect());
            let words: &[&[u8]] = &[b"AUTH", &user, &password];
            let password_alone: &[&[u8]] = &[b"AUTH", &password];
            this.greet(if user.is_empty() { password_alone } else { words });
        }
        let database = database.trim_matches('/');
        if !database.is_empty() {
            let database: u32 = database
                .parse()
                .map_err(|_| io::Error::other(format!("no database '{database}'")))?;
            this.greet(&[b"SELECT", database.to_string().as_bytes()]);
        }
        Ok(this)
    }

    pub fn new(addresses: Vec<SocketAddr>) -> Self {
        Self { addresses, greeting: Vec::new(), is_read_only: false, rests_until: None }
    }

    /// Adds a command that is sent at the start of each connection.
    fn greet(&mut self, command: &[&[u8]]) {
        let mut bytes = Vec::new();
        push_command(&mut bytes, command);
        self.greeting.push(bytes);
    }

    /// True if the server is a load balancer of DistKV. The question has a connection of its own,
    /// because some servers close theirs at an unknown command.
    pub fn is_balancer(&self) -> bool {
        let mut question = Vec::new();
        push_command(&mut question, &[b"DISTKV", b"HELP"]);
        self.greeted(&question).is_ok()
    }

    /// Opens a non-blocking connection, after the server has answered the first commands.
    pub fn connect(&mut self) -> io::Result<TcpStream> {
        let began_at = Instant::now();
        if self.rests_until.is_some_and(|until| began_at < until) {
            return Err(io::Error::other("it could not be reached a moment ago"));
        }
        let connected = self.greeted(SIGN_OF_LIFE);
        // Attempts to connect block the generator. The pause is as long as the attempt, so a server
        // that cannot be reached takes at most half of the generator's time.
        self.rests_until = connected.is_err().then(|| Instant::now() + began_at.elapsed());
        connected
    }

    /// A connection on which the greeting and `question` were answered without an error.
    fn greeted(&self, question: &[u8]) -> io::Result<TcpStream> {
        let mut connected = Err(io::Error::other("its host name does not resolve"));
        for address in &self.addresses {
            connected = TcpStream::connect_timeout(address, TIMEOUT);
            if connected.is_ok() {
                break;
            }
        }
        let mut stream = connected?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let mode = self.is_read_only.then_some(READ_ONLY);
        for command in self.greeting.iter().map(Vec::as_slice).chain(mode).chain([question]) {
            stream.write_all(command)?;
            self.take_answer(&mut stream)?;
        }
        stream.set_nonblocking(true)?;
        Ok(stream)
    }

    fn take_answer(&self, stream: &mut TcpStream) -> io::Result<()> {
        let (mut input, mut part) = (Vec::new(), [0; 512]);
        loop {
            match Answer::read(&input).map_err(io::Error::other)? {
                Some((Answer::Refusal(text), _)) => {
                    return Err(io::Error::other(String::from_utf8_lossy(text)));
                }
                Some(_) => return Ok(()),
                None => {}
            }
            let bytes = stream.read(&mut part)?;
            if bytes == 0 {
                return Err(io::Error::other("it closed the connection"));
            }
            input.extend_from_slice(&part[..bytes]);
        }
    }
}

const READ_ONLY: &[u8] = b"*1\r\n$8\r\nREADONLY\r\n";
const SIGN_OF_LIFE: &[u8] = b"*1\r\n$4\r\nPING\r\n";
/// Time limit for the connection to a server, and for each of its first answers.
const TIMEOUT: Duration = Duration::from_secs(2);
