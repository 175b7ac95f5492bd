//! The kernel's receive queues at one address, which are read in turn.
//!
//! A socket that is connected to a sender gets that sender's datagrams, and has a buffer of its own.
//! With one for each member, clients that overflow the common buffer cost no heartbeats or votes.
//! The kernel spreads all other senders over the unconnected sockets, by their addresses.

use super::super::timer::watch;
use quinn_udp::UdpSocketState;
use rustix::net::sockopt::{set_socket_reuseport, socket_recv_buffer_size};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::task::{Context, Poll};
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;

/// Each socket may cost a system call in every loop iteration.
const COMMON_MAX: usize = 16;

#[derive(Debug)]
struct Input {
    io: AsyncFd<OwnedFd>,
    /// `None` for a common socket.
    sender: Option<SocketAddr>,
    /// The socket may have datagrams of which the runtime does not know.
    is_unknown: bool,
}

/// The sockets of one address. The first is a common one.
#[derive(Debug)]
pub(super) struct Inputs {
    all: Vec<Input>,
    local: SocketAddr,
    /// The size of buffer that each socket asks for.
    buffer_bytes: usize,
    is_spread: bool,
    /// The senders that were asked for, with or without success.
    senders: Vec<SocketAddr>,
    last_read: usize,
}

impl Input {
    fn new(socket: OwnedFd, sender: Option<SocketAddr>) -> io::Result<Self> {
        Ok(Self { io: watch(socket, Interest::READABLE)?, sender, is_unknown: false })
    }
}

impl Inputs {
    pub(super) fn new(common: OwnedFd, local: SocketAddr, buffer_bytes: usize) -> io::Result<Self> {
        let all = vec![Input::new(common, None)?];
        Ok(Self { all, local, buffer_bytes, is_spread: false, senders: Vec::new(), last_read: 0 })
    }

    /// Gives each of `senders` a socket. If the system refuses one, the common socket serves.
    pub(super) fn separate(&mut self, senders: &[SocketAddr]) {
        if self.senders == senders {
            return;
        }
        self.senders = senders.to_vec();
        self.all.retain(|input| input.sender.is_none_or(|sender| senders.contains(&sender)));
        for &sender in senders {
            if sender != self.local && self.all.iter().all(|input| input.sender != Some(sender)) {
                self.all.extend(self.open(Some(sender)));
            }
        }
    }

    /// Adds common sockets, once, until their buffers together have about the size asked for.
    pub(super) fn spread(&mut self) {
        if std::mem::replace(&mut self.is_spread, true) {
            return;
        }
        let granted = socket_recv_buffer_size(&self.all[0].io).unwrap_or(usize::MAX).max(1);
        for _ in 1..(self.buffer_bytes / granted).min(COMMON_MAX) {
            self.all.extend(self.open(None));
        }
    }

    fn open(&self, sender: Option<SocketAddr>) -> io::Result<Input> {
        let socket = unbound(self.local, self.buffer_bytes)?;
        // This sets the options for offload, and stops the socket from blocking.
        UdpSocketState::new((&socket).into())?;
        // A second node at this address still fails: its first socket binds without this option.
        set_socket_reuseport(&self.all[0].io, true)?;
        set_socket_reuseport(&socket, true)?;
        socket.bind(&self.local.into())?;
        if let Some(sender) = sender {
            socket.connect(&sender.into())?;
        }
        Input::new(socket.into(), sender)
    }

    pub(super) const fn added_count(&self) -> usize {
        self.all.len() - 1
    }

    pub(super) fn poll_readable(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut polled = self.all.iter().map(|input| input.io.poll_read_ready(context));
        polled.find(Poll::is_ready).map_or(Poll::Pending, |ready| ready.map_ok(drop))
    }

    /// Notes that input is left. The runtime then does not wait, and so learns of no other input.
    pub(super) fn leave_unread(&mut self) {
        self.all.iter_mut().for_each(|input| input.is_unknown = true);
    }

    /// Calls `receive` with the next socket that may have datagrams; false if there is none.
    /// `receive` returns true if the socket may have more.
    pub(super) fn read_next(&mut self, mut receive: impl FnMut(&OwnedFd) -> bool) -> bool {
        (0..self.all.len()).any(|_| {
            self.last_read = (self.last_read + 1) % self.all.len();
            let input = &mut self.all[self.last_read];
            let (is_unknown, mut is_read) = (std::mem::take(&mut input.is_unknown), false);
            // The error tells the runtime that it must wait for more.
            let _ = input.io.try_io(Interest::READABLE, |socket| {
                is_read = true;
                if receive(socket) { Ok(()) } else { Err(io::ErrorKind::WouldBlock.into()) }
            });
            if is_unknown && !is_read {
                input.is_unknown = receive(input.io.get_ref());
            }
            is_read || is_unknown
        })
    }
}

/// A socket for `address` with buffers of up to `buffer_bytes`.
pub(super) fn unbound(address: SocketAddr, buffer_bytes: usize) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
    // Best effort: a smaller buffer costs speed under load, not correctness.
    let _ = socket.set_recv_buffer_size(buffer_bytes);
    let _ = socket.set_send_buffer_size(buffer_bytes);
    Ok(socket)
}
