//! A minimal HTTP/1.1 server for metrics and health checks.
//!
//! The server supports `GET`, `HEAD` and `OPTIONS`, with one request per connection. It limits the
//! number of connections as well as the size and duration of each request.

use crate::system::descriptors::SHARES;
use crate::system::logging::FailedAccepts;
use std::collections::VecDeque;
use std::fmt::Write as _;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// An HTTP response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Response {
    status: u16,
    content_type: &'static str,
    body: String,
}

impl Response {
    /// Creates a plain-text response.
    pub fn text(status: u16, body: impl Into<String>) -> Self {
        Self { status, content_type: "text/plain; charset=utf-8", body: body.into() }
    }

    /// Creates a response for metrics in the Prometheus text format.
    #[must_use]
    pub const fn metrics(body: String) -> Self {
        Self { status: 200, content_type: "text/plain; version=0.0.4; charset=utf-8", body }
    }

    fn encode(&self, has_body: bool) -> String {
        let reason = match self.status {
            200 => "OK",
            400 => "Bad Request",
            404 => "Not Found",
            405 => "Method Not Allowed",
            _ => "Service Unavailable",
        };
        format!(
            "HTTP/1.1 {} {reason}\r\nContent-Type: {}\r\nContent-Length: {}\r\n\
             Connection: close\r\n\r\n{}",
            self.status,
            self.content_type,
            self.body.len(),
            if has_body { &self.body } else { "" }
        )
    }
}

/// Serves requests on `listener`. `answer` maps a path to its response, or to `None` for a 404.
pub async fn serve<F: Future<Output = Option<Response>> + Send>(
    listener: TcpListener,
    answer: impl Fn(String) -> F + Clone + Send + Sync + 'static,
) {
    let mut connections: VecDeque<JoinHandle<()>> = VecDeque::new();
    let mut failed = FailedAccepts::default();
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                failed.pause(error).await;
                continue;
            }
        };
        for _ in 0..50 {
            connections.retain(|connection| !connection.is_finished());
            if connections.len() < SHARES.connection_count {
                break;
            }
            // Accepting without a pause leaves no time to answer requests that have arrived.
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        // The oldest one is most likely silent, and a health check must not wait for it.
        if connections.len() == SHARES.connection_count
            && let Some(oldest) = connections.pop_front()
        {
            oldest.abort();
            // Its descriptor is free only when its task has ended.
            let _ = oldest.await;
        }
        let answer = answer.clone();
        connections.push_back(tokio::spawn(async move {
            let _ = timeout(TIMEOUT, answer_one(stream, answer)).await;
        }));
    }
}

async fn answer_one<F: Future<Output = Option<Response>> + Send>(
    mut stream: TcpStream,
    answer: impl Fn(String) -> F,
) -> std::io::Result<()> {
    let mut request = Vec::new();
    while !request.windows(4).any(|end| end == b"\r\n\r\n") {
        let mut some = [0; 1024];
        let bytes = stream.read(&mut some).await?;
        if bytes == 0 || request.len() > REQUEST_BYTES_MAX {
            return Ok(());
        }
        request.extend_from_slice(&some[..bytes]);
    }
    let line = String::from_utf8_lossy(&request);
    let mut words = line.lines().next().unwrap_or_default().split(' ');
    let (method, target) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let path = target.split('?').next().unwrap_or_default();
    let mut response = match method {
        _ if !path.starts_with('/') => Response::text(400, "malformed request\n"),
        "GET" | "HEAD" | "OPTIONS" => {
            let path = match (method, path) {
                // The path in health checks that were written for Patroni.
                (_, "/primary") => "/leader",
                // The default health check of HAProxy.
                ("OPTIONS", "/") => "/ready",
                (_, path) => path,
            };
            let found = answer(path.to_owned()).await;
            found.unwrap_or_else(|| {
                Response::text(404, "not found: use /metrics, /ready or /leader\n")
            })
        }
        _ => Response::text(405, "only GET, HEAD and OPTIONS\n"),
    };
    if method == "OPTIONS" {
        // Only an answer to `HEAD` may give the length of a body that does not follow.
        response.body.clear();
    }
    stream.write_all(response.encode(method != "HEAD").as_bytes()).await?;
    stream.shutdown().await
}

/// Appends the `HELP` and `TYPE` lines that Prometheus expects before the values of a metric.
pub fn head(to: &mut String, name: &str, kind: &str, help: &str) {
    let _ = writeln!(to, "# HELP {name} {help}\n# TYPE {name} {kind}");
}

const REQUEST_BYTES_MAX: usize = 8 << 10;
/// Longer in tests, which a stall of the machine must not fail.
const TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 60 } else { 5 });

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::SocketAddr;
    use std::time::Instant;

    /// The address of a server that gives this response at `path` alone.
    async fn server(path: &'static str, response: Response) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(serve(listener, move |asked| {
            let response = response.clone();
            async move { (asked == path).then_some(response) }
        }));
        address
    }

    async fn ask(server: SocketAddr, request: &str) -> String {
        let mut stream = TcpStream::connect(server).await.unwrap();
        stream.write_all(format!("{request} HTTP/1.0\r\n\r\n").as_bytes()).await.unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.unwrap();
        answer
    }

    #[tokio::test]
    async fn a_health_check_gets_its_status_by_every_method_and_name() {
        for (request, bytes, body) in [
            ("GET /leader", 9, "n1 leads\n"),
            ("HEAD /leader", 9, ""),
            ("OPTIONS /leader", 0, ""),
            ("OPTIONS /primary", 0, ""),
        ] {
            let server = server("/leader", Response::text(503, "n1 leads\n")).await;
            let answer = ask(server, request).await;
            let (head, found) = answer.split_once("\r\n\r\n").unwrap();
            assert!(head.starts_with("HTTP/1.1 503 "), "{request}: {answer}");
            assert!(head.contains(&format!("\r\nContent-Length: {bytes}\r\n")), "{answer}");
            assert_eq!(found, body, "{request}");
        }
    }

    #[tokio::test]
    async fn the_default_check_of_haproxy_asks_whether_clients_would_be_answered() {
        for status in [200, 503] {
            let server = server("/ready", Response::text(status, "said\n")).await;
            let answer = ask(server, "OPTIONS /").await;
            assert!(answer.starts_with(&format!("HTTP/1.1 {status} ")), "{answer}");
        }
        let answer = ask(server("/ready", Response::text(200, "ready\n")).await, "GET /").await;
        assert!(answer.starts_with("HTTP/1.1 404 "), "{answer}");
    }

    #[tokio::test]
    async fn a_health_check_does_not_wait_for_silent_connections() {
        let began = Instant::now();
        let server = server("/ready", Response::text(200, "ready\n")).await;
        let mut silent = Vec::new();
        for _ in 0..SHARES.connection_count {
            silent.push(TcpStream::connect(server).await.unwrap());
        }
        let answer = ask(server, "GET /ready").await;
        assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
        // Silent connections end by themselves only then.
        assert!(began.elapsed() < TIMEOUT, "{:?}", began.elapsed());
    }

    #[tokio::test]
    async fn more_requests_at_once_than_connections_are_all_answered() {
        use std::io::Write as _;
        let server = server("/ready", Response::text(200, "ready\n")).await;
        // Nothing here waits, so that the server finds them all at once.
        let send = |_| {
            let mut stream = std::net::TcpStream::connect(server).unwrap();
            stream.write_all(b"GET /ready HTTP/1.0\r\n\r\n").unwrap();
            stream.set_nonblocking(true).unwrap();
            TcpStream::from_std(stream).unwrap()
        };
        let sent: Vec<TcpStream> = (0..100).map(send).collect();
        for mut stream in sent {
            let mut answer = String::new();
            stream.read_to_string(&mut answer).await.unwrap();
            assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
        }
    }
}
