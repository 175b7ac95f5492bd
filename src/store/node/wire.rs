//! Connects the driver of a real node to its socket and its clock.

use super::server::say;
use crate::system::FileDisk;
use crate::system::clock::Clock;
use crate::system::control::NetemControl;
use crate::system::socket::NodeSocket;
use distkv_core::driver::{Network, Responder};
use distkv_core::netem::CardRoom;
use distkv_core::replica::Replica;
use distkv_core::storage::Log;
use distkv_core::time::{Duration, Instant};
use distkv_core::transport::Transmit;
use distkv_core::types::{Bytes, NodeId};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;

/// The driver's network: the node's socket, and the operators' control of the emulated network.
pub(super) struct Wire<'a> {
    pub(super) clock: Clock,
    pub(super) node: NodeId,
    pub(super) socket: &'a mut NodeSocket,
    pub(super) control: &'a mut NetemControl,
}

impl Wire<'_> {
    /// Hands the waiting datagrams and the due timers to `replica`.
    pub(super) fn feed(&mut self, replica: &mut Replica) {
        // The clock is read after each datagram is received, so that none is judged by a time from
        // before a pause. Input behind a full batch waits for the next iteration.
        let (clock, control) = (self.clock, &self.control);
        self.socket.recv_while(|from, bytes| {
            if !control.is_cut_from(from) {
                replica.handle_datagram(clock.now(), from, bytes);
            }
            !replica.is_batch_full()
        });
        let now = clock.now();
        if replica.poll_timeout().is_some_and(|due| due <= now) {
            replica.handle_timeout(now);
        }
        // Datagrams that the kernel did not accept earlier are sent first. What it does not accept
        // later stays queued until the socket wakes the node, which then sends what was held back.
        self.socket.flush();
    }
}

impl Network<FileDisk> for Wire<'_> {
    fn now(&self) -> Instant {
        self.clock.now()
    }

    fn room(&mut self) -> CardRoom {
        if self.socket.has_queued() {
            // The socket wakes the node when the kernel accepts more.
            return CardRoom { bytes: 0, ready_at: self.clock.now() + FAR };
        }
        let now = emulated_now(self.socket, self.clock);
        self.socket.room(now)
    }

    fn send(&mut self, transmit: Transmit) {
        let now = emulated_now(self.socket, self.clock);
        self.socket.send(now, transmit);
    }

    fn control(&mut self, command: &Bytes) -> Vec<u8> {
        self.control.handle(self.socket.netem_mut(), command)
    }

    fn trace(&mut self, line: String) {
        let millis = self.clock.now().as_nanos() as f64 / 1e6;
        say(std::io::stderr(), format_args!("{millis:.3} {} {line}", self.node));
    }

    fn wait_for_disk<T: Send>(
        &mut self,
        log: &mut Log<FileDisk>,
        mut responder: Responder<'_>,
        work: impl FnOnce(&mut Log<FileDisk>) -> T + Send,
    ) -> T {
        run_beside(
            || work(log),
            || {
                if responder.has_room() {
                    self.socket.expect_input();
                    self.feed(responder.replica);
                    responder.respond(self);
                }
                let now = emulated_now(self.socket, self.clock);
                self.socket.deliver_due(now);
            },
        )
    }
}

/// The time for the emulated network. Without an emulated network, the time is not used, and no
/// clock is read.
pub(super) fn emulated_now(socket: &mut NodeSocket, clock: Clock) -> Instant {
    if socket.netem_mut().is_some() { clock.now() } else { Instant::ZERO }
}

/// Runs `work` on another thread, and calls `meanwhile` every millisecond if it takes long. If the
/// system has no thread left, `work` runs on this one.
fn run_beside<T: Send>(work: impl FnOnce() -> T + Send, mut meanwhile: impl FnMut()) -> T {
    let mut work = Some(work);
    let result = thread::scope(|scope| {
        let ((sender, receiver), work) = (mpsc::channel(), &mut work);
        let job = move || sender.send(work.take().map(|work| work())).is_ok();
        thread::Builder::new().name("log".to_owned()).spawn_scoped(scope, job).ok()?;
        let mut wait = FIRST_WAIT;
        loop {
            match receiver.recv_timeout(wait) {
                Ok(result) => return result,
                Err(RecvTimeoutError::Timeout) => meanwhile(),
                // The thread has panicked, and so will this one at the end of the scope.
                Err(RecvTimeoutError::Disconnected) => return None,
            }
            wait = POLL_INTERVAL;
        }
    });
    result.unwrap_or_else(|| work.expect("no thread has taken it")())
}

/// No peer takes a silence of this length for a fault.
const FIRST_WAIT: Duration = Duration::from_millis(5);
const POLL_INTERVAL: Duration = Duration::from_millis(1);
const FAR: Duration = Duration::from_secs(3600);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_caller_goes_on_while_the_work_waits() {
        let (sender, receiver) = mpsc::channel();
        let work = move || receiver.iter().take(3).sum::<u32>();
        assert_eq!(run_beside(work, || sender.send(7).unwrap_or_default()), 21);
    }
}
