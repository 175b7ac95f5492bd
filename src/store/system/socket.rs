//! The UDP socket of a node or client, with batched I/O and an optional emulated network.
//!
//! The socket uses segmentation offload and receive offload through `quinn-udp`. It handles only
//! datagrams; reliability is provided by the transport layer. Datagrams that the kernel cannot
//! accept yet wait in a bounded queue. When the queue is full, further datagrams are dropped and
//! counted, and the transport recovers as it does from packet loss.
//!
//! If a network path does not support segmentation offload, datagrams are sent individually. If it
//! rejects their size, the transport sends smaller ones. Both events are counted, and neither is an
//! error.

mod emulated;
mod inputs;
mod shared_link;

use super::clock::Clock;
use super::timer::watch;
use distkv_core::netem::{CardRoom, Netem};
use distkv_core::time::Instant;
use distkv_core::transport::Transmit;
use emulated::Emulated;
use inputs::Inputs;
use quinn_udp::{RecvMeta, UdpSocketState};
use shared_link::SharedLink;
use std::collections::VecDeque;
use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::ops::Range;
use std::os::fd::AsFd as _;
use tokio::io::Interest;

/// Buffers handed to one system call, each large enough for one train of datagrams from receive
/// offload.
const RECV_BUFFERS: usize = 16;
/// Below so many bytes a call, a second call would cost more than it gains.
const MANY_BYTES: usize = 16 << 10;
const RECV_BUFFER_BYTES: usize = 65_536;

/// Sizes of a socket's buffers and queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SocketConfig {
    /// The requested kernel buffer size per direction, in bytes. The kernel may grant less.
    pub kernel_buffer_bytes: usize,
    /// The capacity of the send queue, in bytes. Further datagrams are dropped.
    pub max_send_queue_bytes: usize,
    /// The maximum number of receive calls in one [`NodeSocket::recv_batch`]. The limit grows by
    /// one for each additional kernel receive buffer.
    pub max_recv_rounds: usize,
}

impl Default for SocketConfig {
    fn default() -> Self {
        Self { kernel_buffer_bytes: 8 << 20, max_send_queue_bytes: 8 << 20, max_recv_rounds: 16 }
    }
}

/// The reason why a socket could not be opened.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum SocketError {
    #[error("{address} is in use: stop the process that uses it, or choose another port")]
    AddressInUse { address: SocketAddr },
    #[error("{address} is not an address of this machine")]
    AddressNotAvailable { address: SocketAddr },
    #[error("cannot open a UDP socket at {address}: {source}")]
    Open { address: SocketAddr, source: io::Error },
}

/// The counters of a socket since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SocketStats {
    /// Send calls.
    pub send_calls: u64,
    /// Receive calls that returned data.
    pub recv_calls: u64,
    /// Batches that had to wait for the kernel.
    pub sends_delayed: u64,
    /// Datagrams dropped because the queue was full.
    pub datagrams_dropped: u64,
    /// Batches that were sent as individual datagrams because segmentation offload failed.
    pub offload_refused: u64,
    /// Sends that the operating system rejected (too large, unreachable or not permitted). Their
    /// datagrams count as lost.
    pub send_errors: u64,
    /// Receive errors, such as an ICMP message about a closed port. An empty socket is not an
    /// error.
    pub recv_errors: u64,
}

/// A bound UDP socket in a Tokio runtime.
#[derive(Debug)]
pub struct NodeSocket {
    inputs: Inputs,
    /// The common socket, watched for room only while something is queued. A lasting watch would
    /// wake the node after every send.
    sender: UdpSocket,
    state: UdpSocketState,
    local: SocketAddr,
    config: SocketConfig,
    buffers: Vec<u8>,
    /// What each buffer holds, and the buffers that were not passed on yet.
    received: [RecvMeta; RECV_BUFFERS],
    unread: Range<usize>,
    queue: VecDeque<Transmit>,
    queued_bytes: usize,
    emulated: Option<Emulated>,
    offload: bool,
    /// Address and length of datagrams that the network did not take, until the transport is told.
    refused: VecDeque<(SocketAddr, usize)>,
    stats: SocketStats,
}

impl NodeSocket {
    /// Binds a socket to `address`, where port 0 selects any free port.
    ///
    /// If `netem` is given, all outgoing datagrams pass through it. This function must be called
    /// within a Tokio runtime.
    ///
    /// # Errors
    /// Returns [`SocketError`] if the socket cannot be opened or bound.
    pub fn bind(
        address: SocketAddr,
        config: SocketConfig,
        netem: Option<Netem>,
    ) -> Result<Self, SocketError> {
        let explain = |source: io::Error| {
            if source.kind() == io::ErrorKind::AddrInUse {
                SocketError::AddressInUse { address }
            } else if source.kind() == io::ErrorKind::AddrNotAvailable {
                SocketError::AddressNotAvailable { address }
            } else {
                SocketError::Open { address, source }
            }
        };
        let socket = inputs::unbound(address, config.kernel_buffer_bytes).map_err(explain)?;
        socket.bind(&address.into()).map_err(explain)?;
        let state = UdpSocketState::new((&socket).into()).map_err(explain)?;
        let socket = UdpSocket::from(socket);
        let local = socket.local_addr().map_err(explain)?;
        let sender = socket.try_clone().map_err(explain)?;
        let inputs =
            Inputs::new(socket.into(), local, config.kernel_buffer_bytes).map_err(explain)?;
        let offload = state.max_gso_segments() > 1;
        Ok(Self {
            inputs,
            sender,
            state,
            local,
            config,
            buffers: vec![0; RECV_BUFFERS * RECV_BUFFER_BYTES],
            received: [RecvMeta::default(); RECV_BUFFERS],
            unread: 0..0,
            queue: VecDeque::new(),
            queued_bytes: 0,
            emulated: netem.map(|netem| Emulated::new(netem, local)),
            offload,
            refused: VecDeque::new(),
            stats: SocketStats::default(),
        })
    }

    /// Lets the emulated network handle what is received, too. `shared_link` is the number of the link
    /// that this socket shares with others, if it does.
    pub(crate) fn emulate_input(
        &mut self,
        clock: Clock,
        shared_link: Option<u64>,
    ) -> io::Result<()> {
        if let Some(emulated) = &mut self.emulated {
            emulated.clock = Some(clock);
            emulated.shared = shared_link.map(|name| SharedLink::open(name, clock)).transpose()?;
        }
        Ok(())
    }

    /// Returns the bound address.
    #[must_use]
    pub fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// Gives each of `senders`, and no other peer, a dedicated receive buffer that other peers
    /// cannot fill.
    pub fn separate(&mut self, senders: &[SocketAddr]) {
        self.inputs.separate(senders);
    }

    /// Distributes all remaining senders over several receive buffers if the kernel grants smaller
    /// buffers than requested.
    pub fn spread(&mut self) {
        self.inputs.spread();
    }

    /// Waits until data can be received. Only one task may wait at a time.
    ///
    /// # Errors
    /// Fails only when the runtime shuts down.
    pub async fn readable(&self) -> io::Result<()> {
        if self.unread.is_empty() {
            std::future::poll_fn(|context| self.inputs.poll_readable(context)).await
        } else {
            Ok(())
        }
    }

    /// Waits until queued batches can be sent.
    ///
    /// The future never completes if the queue is empty or the socket cannot be polled. The caller
    /// then retries when its timer fires.
    ///
    /// # Errors
    /// Fails only when the runtime shuts down.
    pub async fn writable(&self) -> io::Result<()> {
        if self.has_queued()
            && let Ok(socket) = watch(self.sender.as_fd(), Interest::WRITABLE)
        {
            return socket.writable().await.map(drop);
        }
        std::future::pending().await
    }

    /// Returns true if batches are waiting for [`Self::writable`].
    #[must_use]
    pub fn has_queued(&self) -> bool {
        !self.queue.is_empty()
    }

    /// Passes a bounded number of pending datagrams to `f` without blocking, and returns their
    /// count.
    pub fn recv_batch(&mut self, mut f: impl FnMut(SocketAddr, &[u8])) -> usize {
        self.recv_while(|from, datagram| {
            f(from, datagram);
            true
        })
    }

    /// Makes the next call for datagrams ask the kernel, although the runtime has seen none arrive.
    pub(crate) fn expect_input(&mut self) {
        self.inputs.leave_unread();
    }

    /// Receives like [`Self::recv_batch`], but stops once `f` returns false.
    ///
    /// Datagrams that the kernel coalesced with the current one are still passed to `f`. All others
    /// remain for the next call.
    pub fn recv_while(&mut self, mut f: impl FnMut(SocketAddr, &[u8]) -> bool) -> usize {
        let mut count = self.recv_from_kernel(&mut f);
        if let Some(clock) = self.emulated.as_ref().and_then(|emulated| emulated.clock) {
            self.deliver_due(clock.now());
        }
        while let Some(arrived) =
            self.emulated.as_mut().and_then(|emulated| emulated.arrived.pop_front())
        {
            count += arrived.datagrams().len();
            if !arrived
                .datagrams()
                .fold(true, |goes_on, datagram| goes_on & f(arrived.from, datagram))
            {
                break;
            }
        }
        count
    }

    fn recv_from_kernel(&mut self, mut f: impl FnMut(SocketAddr, &[u8]) -> bool) -> usize {
        // Calls on empty sockets must not use up the bound, or every loop iteration would repeat them.
        let (mut count, mut rounds_left) =
            (0, self.config.max_recv_rounds + self.inputs.added_count());
        'rounds: loop {
            for at in &mut self.unread {
                let RecvMeta { addr, len, stride, timestamp, .. } = self.received[at];
                let contents = &self.buffers[at * RECV_BUFFER_BYTES..][..len];
                if let Some(emulated) = &mut self.emulated
                    && emulated.hold_received(addr, timestamp, contents, stride)
                {
                    continue;
                }
                let mut goes_on = true;
                for datagram in contents.chunks(stride.max(1)) {
                    goes_on &= f(addr, datagram);
                    count += 1;
                }
                if !goes_on {
                    break 'rounds;
                }
            }
            if rounds_left == 0 {
                break;
            }
            if !self.fill_buffers() {
                return count;
            }
            rounds_left -= 1;
        }
        self.inputs.leave_unread();
        count
    }

    /// Receives with one system call. Returns false if none was worthwhile.
    fn fill_buffers(&mut self) -> bool {
        self.inputs.read_next(|socket| {
            let (buffers, _) = self.buffers.as_chunks_mut::<RECV_BUFFER_BYTES>();
            let mut chunks = buffers.iter_mut().map(|buffer| buffer.as_mut_slice());
            let mut slices: [IoSliceMut<'_>; RECV_BUFFERS] =
                std::array::from_fn(|_| IoSliceMut::new(chunks.next().unwrap_or_default()));
            let found = match self.state.recv(socket.into(), &mut slices, &mut self.received) {
                Ok(found) => found,
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return false,
                Err(_) => {
                    self.stats.recv_errors += 1;
                    return true;
                }
            };
            self.stats.recv_calls += 1;
            self.unread = 0..found;
            // If not all buffers were used, nothing is left. After much, the sender may have more
            // under way: what joins this loop iteration shares its sync.
            let bytes: usize = self.received[..found].iter().map(|meta| meta.len).sum();
            found == RECV_BUFFERS || bytes >= MANY_BYTES
        })
    }

    /// Returns how many bytes may be sent now. Only a backlog at the emulated network interface
    /// limits this.
    pub fn room(&mut self, now: Instant) -> CardRoom {
        match &mut self.emulated {
            Some(emulated) => emulated.netem.card_room(now, self.local),
            None => CardRoom { bytes: usize::MAX, ready_at: now },
        }
    }

    /// Sends a batch, through the emulated network if there is one. `now` is the driver's clock.
    pub fn send(&mut self, now: Instant, transmit: Transmit) {
        if self.emulated.as_mut().is_some_and(|emulated| emulated.hold_sent(now, &transmit)) {
            self.deliver_due(now);
        } else {
            self.send_now(transmit);
        }
    }

    /// Sends the datagrams whose emulated delay has elapsed.
    pub fn deliver_due(&mut self, now: Instant) {
        let Some(emulated) = &mut self.emulated else { return };
        for transmit in emulated.release(now) {
            self.send_now(transmit);
        }
    }

    /// Returns the time at which [`Self::deliver_due`] should next be called.
    #[must_use]
    pub fn poll_timeout(&self) -> Option<Instant> {
        self.emulated.as_ref()?.poll_timeout()
    }

    /// Returns the emulated network, so that the caller can reconfigure it or read its counters.
    pub fn netem_mut(&mut self) -> Option<&mut Netem> {
        self.emulated.as_mut().map(|emulated| &mut emulated.netem)
    }

    /// The bytes that have crossed between emulated sites; None unless this node is at one.
    pub(crate) fn bytes_between_sites(&self) -> Option<u64> {
        self.emulated.as_ref()?.bytes_between_sites()
    }

    /// Sends as many queued datagrams as the kernel accepts.
    pub fn flush(&mut self) {
        while let Some(mut transmit) = self.queue.pop_front() {
            self.queued_bytes -= transmit.contents.len();
            if let Sent::Blocked { taken_bytes } = self.try_send(&transmit) {
                transmit.contents.drain(..taken_bytes);
                self.queued_bytes += transmit.contents.len();
                self.queue.push_front(transmit);
                return;
            }
        }
    }

    /// Returns the counters of the socket.
    #[must_use]
    pub fn stats(&self) -> SocketStats {
        self.stats
    }

    fn send_now(&mut self, mut transmit: Transmit) {
        if transmit.contents.is_empty() {
            return;
        }
        if self.queue.is_empty() {
            match self.try_send(&transmit) {
                Sent::Done => return,
                Sent::Blocked { taken_bytes } => {
                    transmit.contents.drain(..taken_bytes);
                }
            }
        }
        if self.queued_bytes + transmit.contents.len() > self.config.max_send_queue_bytes {
            self.stats.datagrams_dropped += transmit.datagrams().len() as u64;
            return;
        }
        self.stats.sends_delayed += 1;
        self.queued_bytes += transmit.contents.len();
        self.queue.push_back(transmit);
    }

    fn try_send(&mut self, transmit: &Transmit) -> Sent {
        let segment_bytes = transmit.segment_bytes.max(1);
        if self.offload {
            let segments = self.state.max_gso_segments().max(1);
            let mut taken_bytes = 0;
            for batch in transmit.contents.chunks(segment_bytes.saturating_mul(segments)) {
                match self.send_call(transmit.to, batch, segment_bytes) {
                    Ok(()) => taken_bytes += batch.len(),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                        return Sent::Blocked { taken_bytes };
                    }
                    Err(error) if batch.len() > segment_bytes && is_offload_error(&error) => {
                        // EIO means that the device has no offload. Other errors may concern only
                        // this path.
                        self.offload &= error.raw_os_error() != Some(libc::EIO);
                        self.stats.offload_refused += 1;
                        let rest = &transmit.contents[taken_bytes..];
                        return self.send_singly(transmit.to, rest, segment_bytes, taken_bytes);
                    }
                    Err(error) => {
                        self.note_error(&error, transmit.to, batch.len());
                        taken_bytes += batch.len();
                    }
                }
            }
            return Sent::Done;
        }
        self.send_singly(transmit.to, &transmit.contents, segment_bytes, 0)
    }

    fn send_singly(
        &mut self,
        to: SocketAddr,
        contents: &[u8],
        segment_bytes: usize,
        mut taken_bytes: usize,
    ) -> Sent {
        for datagram in contents.chunks(segment_bytes) {
            match self.send_call(to, datagram, segment_bytes) {
                Ok(()) => {}
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    return Sent::Blocked { taken_bytes };
                }
                Err(error) => self.note_error(&error, to, datagram.len()),
            }
            taken_bytes += datagram.len();
        }
        Sent::Done
    }

    fn note_error(&mut self, error: &io::Error, to: SocketAddr, bytes: usize) {
        self.stats.send_errors += 1;
        let is_known = self.refused.contains(&(to, bytes)) || self.refused.len() >= REFUSED_MAX;
        if error.raw_os_error() == Some(libc::EMSGSIZE) && !is_known {
            self.refused.push_back((to, bytes));
        }
    }

    /// Returns the destination and length of the next datagram that was too large for the network,
    /// so that the transport can send smaller ones.
    pub fn take_refused(&mut self) -> Option<(SocketAddr, usize)> {
        self.refused.pop_front()
    }

    fn send_call(
        &mut self,
        to: SocketAddr,
        contents: &[u8],
        segment_bytes: usize,
    ) -> io::Result<()> {
        self.stats.send_calls += 1;
        let transmit = quinn_udp::Transmit {
            destination: to,
            ecn: None,
            contents,
            segment_size: (contents.len() > segment_bytes).then_some(segment_bytes),
            src_ip: None,
        };
        self.state.try_send((&self.sender).into(), &transmit)
    }
}

/// Maximum length of `refused`. The transport notices further refusals by the loss.
const REFUSED_MAX: usize = 64;

enum Sent {
    /// All datagrams were sent, or count as lost.
    Done,
    /// The kernel accepts no more. The first `taken_bytes`, which are whole datagrams, were sent.
    Blocked { taken_bytes: usize },
}

fn is_offload_error(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::EIO | libc::EINVAL | libc::EMSGSIZE))
}

#[cfg(test)]
mod tests;
