//! Two sockets and the transport between them, on loopback.

use super::*;
use bytes::Bytes;
use distkv_core::netem::{LinkConfig, NetemConfig};
use distkv_core::transport::{Transport, TransportConfig, TransportEvent};
use std::time::Duration;

fn any() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 0))
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

struct End {
    socket: NodeSocket,
    transport: Transport,
    got: Vec<Bytes>,
}

impl End {
    fn new(epoch: u64, config: TransportConfig, netem: Option<Netem>) -> Self {
        let socket = NodeSocket::bind(any(), SocketConfig::default(), netem).unwrap();
        Self { socket, transport: Transport::new(config, epoch, epoch), got: Vec::new() }
    }

    /// One round of a driver's loop; waits a little when there is nothing to do.
    async fn run_iteration(&mut self, origin: std::time::Instant) {
        let clock = || Instant::from_nanos(origin.elapsed().as_nanos() as u64 + 1);
        let timers = [self.transport.poll_timeout(), self.socket.poll_timeout()];
        let wait = timers.into_iter().flatten().min().map_or(Duration::MAX, |t| t.since(clock()));
        tokio::select! {
            ready = self.socket.readable() => ready.unwrap(),
            ready = self.socket.writable() => ready.unwrap(),
            () = tokio::time::sleep(wait.min(Duration::from_millis(1))) => {}
        }
        let now = clock();
        let transport = &mut self.transport;
        self.socket.recv_batch(|from, bytes| transport.handle_datagram(now, from, bytes));
        self.transport.handle_timeout(now);
        self.socket.deliver_due(now);
        self.socket.flush();
        while let Some(transmit) = self.transport.poll_transmit(now) {
            self.socket.send(now, transmit);
        }
        while let Some(event) = self.transport.poll_event() {
            if let TransportEvent::Message { bytes, .. } = event {
                self.got.push(bytes);
            }
        }
    }
}

fn exchange(config: &TransportConfig, link: Option<LinkConfig>) -> (End, End) {
    let netem = |seed| {
        let config = NetemConfig { link: link.clone()?, ..NetemConfig::default() };
        Some(Netem::new(config, seed))
    };
    runtime().block_on(async {
        let mut a = End::new(1, config.clone(), netem(1));
        let mut b = End::new(2, config.clone(), netem(2));
        let origin = std::time::Instant::now();
        let to = b.socket.local_addr();
        for number in 0..200_usize {
            let bytes = Bytes::from(vec![number as u8; 10 + number * 300]);
            a.transport.send(Instant::from_nanos(1), to, &[bytes]).unwrap();
        }
        while b.got.len() < 200 {
            assert!(origin.elapsed() < Duration::from_secs(20), "{} arrived", b.got.len());
            a.run_iteration(origin).await;
            b.run_iteration(origin).await;
        }
        (a, b)
    })
}

#[test]
fn an_iteration_takes_in_no_more_than_its_bound() {
    runtime().block_on(async {
        let config = SocketConfig { max_recv_rounds: 2, ..SocketConfig::default() };
        let mut socket = NodeSocket::bind(any(), config, None).unwrap();
        let sender = std::net::UdpSocket::bind(any()).unwrap();
        for _ in 0..100 {
            sender.send_to(&[7; 9], socket.local_addr()).unwrap();
        }
        let (mut taken, mut iterations) = (0, 0);
        while taken < 100 {
            socket.readable().await.unwrap();
            let now = socket.recv_batch(|_, _| {});
            assert!(now <= 2 * RECV_BUFFERS, "{now} datagrams in one iteration");
            (taken, iterations) = (taken + now, iterations + 1);
        }
        assert!(iterations >= 4, "{iterations}");
    });
}

#[test]
fn messages_cross_the_loopback() {
    for config in [TransportConfig::default(), TransportConfig::for_ethernet()] {
        let (a, mut b) = exchange(&config, None);
        b.got.sort_by_key(Bytes::len);
        for (number, bytes) in b.got.iter().enumerate() {
            assert_eq!((bytes.len(), bytes[0]), (10 + number * 300, number as u8));
        }
        assert_eq!(a.socket.stats().send_errors, 0);
        assert!(a.socket.stats().send_calls < a.transport.stats().datagrams_sent);
    }
}

#[test]
fn messages_cross_an_emulated_network() {
    let link = LinkConfig { loss: 0.1, delay_ms: 1.0, jitter_ms: 0.5, ..LinkConfig::default() };
    let (mut a, _) = exchange(&TransportConfig::for_ethernet(), Some(link));
    assert!(a.socket.netem_mut().unwrap().stats().lost > 0);
    assert!(a.transport.stats().bytes_retransmitted > 0);
}

#[test]
fn a_sender_is_woken_only_while_something_is_queued() {
    runtime().block_on(async {
        let mut socket = NodeSocket::bind(any(), SocketConfig::default(), None).unwrap();
        let to = socket.local_addr();
        for _ in 0..3 {
            let woken = tokio::time::timeout(Duration::from_millis(1), socket.writable()).await;
            assert!(woken.is_err(), "nothing is queued");
            socket.queue.push_back(Transmit { to, segment_bytes: 9, contents: vec![7; 9] });
            socket.queued_bytes += 9;
            let woken = tokio::time::timeout(Duration::from_secs(20), socket.writable()).await;
            woken.unwrap().unwrap();
            socket.flush();
            assert!(!socket.has_queued());
        }
    });
}

#[test]
fn an_address_in_use_is_named() {
    runtime().block_on(async {
        let first = NodeSocket::bind(any(), SocketConfig::default(), None).unwrap();
        let error = NodeSocket::bind(first.local_addr(), SocketConfig::default(), None);
        let text = error.unwrap_err().to_string();
        assert!(text.contains(&format!("{} is in use", first.local_addr())), "{text}");
    });
}

#[test]
fn a_datagram_too_long_for_the_path_is_told_to_the_transport() {
    runtime().block_on(async {
        let mut a = NodeSocket::bind(any(), SocketConfig::default(), None).unwrap();
        let to = a.local_addr();
        let contents = vec![0; 70_000];
        a.send(Instant::ZERO, Transmit { to, segment_bytes: 70_000, contents });
        assert_eq!(a.stats().send_errors, 1);
        assert_eq!(a.take_refused(), Some((to, 70_000)));
        assert_eq!(a.take_refused(), None, "told once");
    });
}

#[test]
fn datagrams_that_an_iteration_leaves_wake_the_next_one() {
    runtime().block_on(async {
        let mut socket = NodeSocket::bind(any(), SocketConfig::default(), None).unwrap();
        let sender = UdpSocket::bind(any()).unwrap();
        // More than one system call receives, and the last call leaves the kernel nothing.
        let sent: Vec<u8> = (0..40).collect();
        for number in &sent {
            sender.send_to(&[*number], socket.local_addr()).unwrap();
        }
        let mut got = Vec::new();
        while got.len() < sent.len() {
            let woken = tokio::time::timeout(Duration::from_secs(30), socket.readable()).await;
            woken.expect("datagrams wait").unwrap();
            let count = socket.recv_while(|_, datagram| {
                got.push(datagram[0]);
                got.len() % 3 != 0
            });
            assert!(count <= 3, "{count}");
        }
        assert_eq!(got, sent);
    });
}

#[test]
fn a_separate_sender_is_heard_soon_while_others_overflow_the_socket() {
    runtime().block_on(async {
        let config = SocketConfig { kernel_buffer_bytes: 100_000, ..SocketConfig::default() };
        let mut socket = NodeSocket::bind(any(), config, None).unwrap();
        let [member, other] = [(); 2].map(|()| UdpSocket::bind(any()).unwrap());
        let (to, from) = (socket.local_addr(), member.local_addr().unwrap());
        for (separate, is_heard) in [(vec![to, from], true), (vec![], false)] {
            socket.separate(&separate);
            other.send_to(&[0], to).unwrap();
            socket.readable().await.unwrap();
            socket.recv_while(|_, _| false);
            // From here on, the runtime is not asked what is readable, as in a busy node.
            for sender in std::iter::repeat_n(&other, 2000).chain([&member]) {
                sender.send_to(&[0], to).unwrap();
            }
            let mut senders = Vec::new();
            while socket.recv_batch(|from, _| senders.push(from)) > 0 {}
            assert!(senders.len() < 2000, "the socket has overflowed");
            assert_eq!(senders[..=RECV_BUFFERS].contains(&from), is_heard);
            let second = NodeSocket::bind(to, SocketConfig::default(), None);
            assert!(matches!(second, Err(SocketError::AddressInUse { .. })), "{second:?}");
        }
    });
}

#[test]
fn many_senders_are_spread_over_sockets_only_if_the_system_grants_too_little() {
    let sockets_used = async |kernel_buffer_bytes| {
        let config = SocketConfig { kernel_buffer_bytes, ..SocketConfig::default() };
        let mut socket = NodeSocket::bind(any(), config, None).unwrap();
        socket.spread();
        // One system call receives so many from one socket.
        for sender in [(); RECV_BUFFERS].map(|()| UdpSocket::bind(any()).unwrap()) {
            sender.send_to(&[0], socket.local_addr()).unwrap();
        }
        let mut count = 0;
        while count < RECV_BUFFERS {
            let woken = tokio::time::timeout(Duration::from_secs(30), socket.readable()).await;
            woken.expect("datagrams wait").unwrap();
            count += socket.recv_batch(|_, _| {});
        }
        socket.stats().recv_calls
    };
    assert_eq!(runtime().block_on(sockets_used(100_000)), 1);
    assert!(runtime().block_on(sockets_used(usize::MAX)) > 1);
}

#[test]
fn empty_sockets_are_not_read_in_every_iteration_however_many_there_are() {
    runtime().block_on(async {
        let mut socket = NodeSocket::bind(any(), SocketConfig::default(), None).unwrap();
        let members = [(); 20].map(|()| UdpSocket::bind(any()).unwrap());
        socket.separate(&members.each_ref().map(|member| member.local_addr().unwrap()));
        socket.inputs.leave_unread();
        socket.recv_batch(|_, _| {});
        assert!(!socket.fill_buffers());
    });
}
