//! The socket of a floor's node or generator, on loopback.
//!
//! A datagram is a running count of puts and padding. Towards the followers the count says how many
//! puts have been sent whole; towards the leader, how many are written. Loopback loses nothing while
//! the receiver's buffer has room, so no more is sent than fits there, and nothing is sent again.

use rustix::io::Errno;
use rustix::net::{RecvFlags, recvfrom, sockopt};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::time::Duration;

pub(super) struct Link {
    socket: UdpSocket,
    address: SocketAddr,
    /// Size of the receive buffer, which is the same for all links.
    buffer_bytes: usize,
    datagram: Vec<u8>,
    /// The sender of puts; none for the generator.
    leader: Option<SocketAddr>,
    /// Each follower, with the number of puts that it has acknowledged.
    followers: Vec<(SocketAddr, u64)>,
    /// Number of followers that must acknowledge a put.
    quorum: usize,
    /// Bytes that each follower gets of a put.
    put_bytes: usize,
    /// Numbers of puts: received from the leader, sent to the followers, answered to the leader.
    pub(super) received: u64,
    sent: u64,
    answered: u64,
    pub(super) bytes_sent: u64,
}

impl Link {
    /// A link without followers, at a free port.
    pub(super) fn new() -> io::Result<Self> {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        sockopt::set_socket_recv_buffer_size(&socket, BUFFER_BYTES)?;
        socket.set_read_timeout(Some(WAIT_MAX))?;
        Ok(Self {
            address: socket.local_addr()?,
            buffer_bytes: sockopt::socket_recv_buffer_size(&socket)?,
            socket,
            datagram: vec![7; DATAGRAM_BYTES],
            leader: None,
            followers: Vec::new(),
            quorum: 0,
            put_bytes: 0,
            received: 0,
            sent: 0,
            answered: 0,
            bytes_sent: 0,
        })
    }

    /// From now on each of `followers` gets `put_bytes` of a put, and `quorum` must acknowledge it.
    pub(super) fn lead(&mut self, followers: &mut [Self], quorum: usize, put_bytes: usize) {
        for follower in followers {
            follower.leader = Some(self.address);
            self.followers.push((follower.address, 0));
        }
        (self.quorum, self.put_bytes) = (quorum, put_bytes);
    }

    /// The system's limit of socket buffers that `puts` under way need, if it is lower now.
    pub(super) fn lacking_buffer_bytes(&self, puts: usize) -> Option<usize> {
        // Linux grants twice its limit.
        let bytes = puts * self.buffered_put_bytes();
        (bytes > self.buffer_bytes).then_some(bytes.div_ceil(2))
    }

    /// The most that a put takes of a receive buffer: the kernel rounds small datagrams up to a
    /// power of two, and counts its own structures.
    fn buffered_put_bytes(&self) -> usize {
        self.put_bytes + self.put_bytes.min(16 << 10) + 2048
    }

    /// Waits for a datagram, but not for long, and takes all that have arrived.
    pub(super) fn receive(&mut self) -> io::Result<()> {
        let mut flags = RecvFlags::empty();
        loop {
            let from = match recvfrom(&self.socket, &mut self.datagram[..], flags) {
                Ok((_, _, from)) => from.and_then(|from| SocketAddr::try_from(from).ok()),
                Err(Errno::AGAIN | Errno::INTR) => return Ok(()),
                Err(error) => return Err(error.into()),
            };
            let count = u64::from_le_bytes(*self.datagram.first_chunk().expect("it is long"));
            match self.followers.iter_mut().find(|(address, _)| Some(*address) == from) {
                Some((_, acknowledged)) => *acknowledged = count.max(*acknowledged),
                None if from == self.leader => self.received = count.max(self.received),
                // Whoever had this port before may still be sent datagrams.
                None => {}
            }
            flags = RecvFlags::DONTWAIT;
        }
    }

    /// Sends the puts up to number `count` to all followers, as far as the slowest has room.
    pub(super) fn pass_on(&mut self, count: u64) -> io::Result<()> {
        let slowest = self.followers.iter().map(|(_, acknowledged)| *acknowledged).min();
        let room = (self.buffer_bytes / self.buffered_put_bytes()).max(1) as u64;
        let count = slowest.map_or(count, |slowest| count.min(slowest + room));
        let puts = usize::try_from(count - self.sent).expect("they fit into a buffer");
        for at in 0..self.followers.len() {
            let (to, mut bytes) = (self.followers[at].0, 0);
            let all_bytes = (puts * self.put_bytes).max(puts.min(1));
            while bytes < all_bytes {
                let length = (all_bytes - bytes).min(DATAGRAM_BYTES);
                bytes += length;
                let whole = bytes.checked_div(self.put_bytes).unwrap_or(puts);
                self.send(to, self.sent + whole as u64, length)?;
            }
        }
        self.sent = count;
        Ok(())
    }

    /// The number of puts that a quorum of followers has acknowledged.
    pub(super) fn acknowledged(&self) -> u64 {
        let counts = || self.followers.iter().map(|(_, acknowledged)| *acknowledged);
        let has_quorum = |count: &u64| counts().filter(|has| has >= count).count() >= self.quorum;
        if self.quorum == 0 { self.sent } else { counts().filter(has_quorum).max().unwrap_or(0) }
    }

    /// Tells the leader of new puts that are among the `written` ones and acknowledged.
    pub(super) fn answer(&mut self, written: u64) -> io::Result<()> {
        let count = written.min(self.acknowledged());
        let Some(leader) = self.leader.filter(|_| count > self.answered) else { return Ok(()) };
        self.answered = count;
        self.send(leader, count, 0)
    }

    fn send(&mut self, to: SocketAddr, count: u64, bytes: usize) -> io::Result<()> {
        let count = count.to_le_bytes();
        self.datagram[..count.len()].copy_from_slice(&count);
        let sent = self.socket.send_to(&self.datagram[..bytes.max(count.len())], to)?;
        self.bytes_sent += sent as u64;
        Ok(())
    }
}

/// Loopback carries a datagram of this length whole. DistKV's are shorter, and share system calls
/// by segmentation offload.
const DATAGRAM_BYTES: usize = 65_000;
/// Wanted of the system, which grants less unless its limit was raised.
const BUFFER_BYTES: usize = 1 << 29;
/// Threads notice within this time that they are to end.
const WAIT_MAX: Duration = Duration::from_millis(50);
