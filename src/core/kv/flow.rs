//! The flow of one client's connection to a load balancer: when input is read, when commands begin,
//! and when the connection ends.
//!
//! The machine counts commands and bytes. It parses nothing and holds no data.
//!
//! Invariants: no command begins while the limit of commands or of unsent bytes is reached. A
//! connection is finished only when every command that began is answered and the answer is sent,
//! also after a stop. A client that waits for an answer is never idle, however long a failover takes.

use crate::mutant::{Rule, enforced};
use crate::time::{Duration, Instant};

/// The flow control limits of one client connection.
#[derive(Clone, Copy, Debug)]
pub struct FlowLimits {
    /// Maximum number of commands in flight.
    pub commands: usize,
    /// Maximum bytes of unsent responses. A single response may exceed the limit.
    pub unsent_bytes: usize,
    /// The time after which an idle client is disconnected, or `None` for no limit.
    pub idle: Option<Duration>,
}

/// The reason for disconnecting a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cut {
    /// The client has been idle for too long.
    Idle,
    /// The client ties up memory that other clients need, because it reads its responses too slowly
    /// or does not finish sending a large command.
    Slow,
}

/// The flow control state of one client connection to the load balancer.
#[derive(Debug)]
pub struct Flow {
    limits: FlowLimits,
    input: Input,
    is_held: bool,
    running: usize,
    unsent_bytes: usize,
    /// False while the stream holds back bytes that it has taken, as a TLS session may.
    is_flushed: bool,
    /// The time of the last input, answer, sent byte or stop.
    active_at: Instant,
    progress: Progress,
    check_at: Instant,
    stopped_at: Option<Instant>,
    /// Bytes read after the wait for a pause had ended.
    late_bytes: usize,
}

/// The present period in which the client must read or write.
#[derive(Clone, Copy, Debug)]
struct Progress {
    since: Instant,
    moved_bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Input {
    Open,
    /// Nothing more is read, but commands that were read still run.
    Ended,
    /// Commands that were read do not run either.
    Ignored,
}

impl Flow {
    /// Creates the state of a new connection.
    #[must_use]
    pub fn new(now: Instant, limits: FlowLimits) -> Self {
        Self {
            limits,
            input: Input::Open,
            is_held: false,
            running: 0,
            unsent_bytes: 0,
            is_flushed: true,
            active_at: now,
            progress: Progress { since: now, moved_bytes: 0 },
            check_at: now + limits.check_interval(),
            stopped_at: None,
            late_bytes: 0,
        }
    }

    /// Returns true if the next received command may start.
    #[must_use]
    pub fn may_begin(&self) -> bool {
        self.input != Input::Ignored
            && self.running < self.limits.commands
            && self.unsent_bytes < self.limits.unsent_bytes
    }

    /// Returns true if more input may be read. Otherwise, the input should remain in the socket.
    #[must_use]
    pub fn may_read(&self) -> bool {
        self.input == Input::Open && !self.is_held && self.may_begin()
    }

    /// Sets whether the caller is holding back input for its own reasons, such as a lack of memory.
    /// While input is held back, the client does not count as idle and the connection is not
    /// finished.
    pub const fn hold_input(&mut self, is_held: bool) {
        self.is_held = is_held;
    }

    /// Returns true if responses are waiting to be sent or flushed.
    #[must_use]
    pub const fn is_sending(&self) -> bool {
        self.unsent_bytes > 0 || !self.is_flushed
    }

    /// Returns true if no command or response is in flight and no input is held back.
    #[must_use]
    pub const fn is_quiet(&self) -> bool {
        self.running == 0 && !self.is_held && !self.is_sending()
    }

    /// Returns true if the connection can be closed. Call this only after starting all commands
    /// that may start.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.input != Input::Open && enforced(Rule::AnsweredBeforeClosed, self.is_quiet())
    }

    /// Returns true if [`Self::handle_stop`] has been called.
    #[must_use]
    pub const fn is_stopping(&self) -> bool {
        self.stopped_at.is_some()
    }

    /// Records that `bytes` bytes of input were read. 0 signals the end of the input, after which
    /// the client may still read responses.
    pub fn handle_input(&mut self, now: Instant, bytes: usize) {
        // A client may write a whole pipeline before it reads the first answer.
        self.count_progress(now, bytes);
        if self.stopped_at.is_some_and(|at| now.since(at) > PAUSES_END) {
            self.late_bytes += bytes;
        }
        if self.input == Input::Open && (bytes == 0 || self.late_bytes > LATE_BYTES_MAX) {
            self.input = Input::Ended;
        }
    }

    /// Ignores all input that has not yet started as a command, for use after `QUIT` or malformed
    /// input.
    pub const fn ignore_input(&mut self) {
        self.input = Input::Ignored;
    }

    /// Records the start of a command.
    ///
    /// # Panics
    /// If [`Self::may_begin`] returns false.
    pub fn handle_command(&mut self) {
        assert!(self.may_begin(), "a command begins beyond the limits: {self:?}");
        self.running += 1;
    }

    /// Records the completion of a command, whose response of `bytes` bytes is now waiting to be
    /// sent.
    pub fn handle_answer(&mut self, now: Instant, bytes: usize) {
        if !self.is_sending() {
            self.progress = Progress { since: now, moved_bytes: 0 };
        }
        self.running -= 1;
        self.unsent_bytes += bytes;
        self.active_at = now;
    }

    /// Records that the stream has accepted `bytes` bytes of responses, and whether it has flushed
    /// all its data.
    pub fn handle_sent(&mut self, now: Instant, bytes: usize, is_flushed: bool) {
        self.unsent_bytes -= bytes;
        self.is_flushed = is_flushed;
        self.count_progress(now, bytes);
    }

    fn count_progress(&mut self, now: Instant, bytes: usize) {
        self.active_at = now;
        self.progress.moved_bytes += bytes;
        if self.progress.moved_bytes >= self.unsent_bytes / READ_PART {
            self.progress = Progress { since: now, moved_bytes: 0 };
        }
    }

    /// Records that the load balancer is shutting down. Input is still read until the client
    /// pauses, because commands that it sent earlier may be in flight.
    pub fn handle_stop(&mut self, now: Instant) {
        if self.stopped_at.is_none() {
            (self.stopped_at, self.active_at) = (Some(now), now);
        }
    }

    /// Returns the time at which to call [`Self::handle_timeout`]. Any available input must be read
    /// before that call.
    #[must_use]
    pub fn poll_timeout(&self) -> Instant {
        self.pause_ends().map_or(self.check_at, |at| at.min(self.check_at))
    }

    /// Handles expired timers, and returns the reason if the client must be disconnected.
    ///
    /// `holds_memory` indicates that an incomplete command ties up memory that other clients need.
    pub fn handle_timeout(&mut self, now: Instant, holds_memory: bool) -> Option<Cut> {
        if self.pause_ends().is_some_and(|at| at <= now) {
            self.input = Input::Ended;
        }
        if now < self.check_at {
            return None;
        }
        self.check_at = now + self.limits.check_interval();
        let silence = if self.is_quiet() { now.since(self.active_at) } else { Duration::ZERO };
        let awaits_client = self.is_sending() && self.running == 0;
        let is_stuck = awaits_client && now.since(self.progress.since) >= STUCK_MAX;
        if is_stuck || holds_memory && silence >= STUCK_MAX {
            return Some(Cut::Slow);
        }
        self.limits.idle.is_some_and(|longest| silence > longest).then_some(Cut::Idle)
    }

    /// The time at which a stopped connection reads no more, unless input comes before.
    fn pause_ends(&self) -> Option<Instant> {
        let stopped_at = self.stopped_at.filter(|_| self.may_read())?;
        Some((self.active_at + PAUSE).min(stopped_at + PAUSES_END))
    }
}

impl FlowLimits {
    /// Silence is checked at intervals, so that a command moves no timer.
    fn check_interval(&self) -> Duration {
        let shortest = Duration::from_millis(1);
        self.idle.map_or(CHECK_INTERVAL, |idle| idle.clamp(shortest, CHECK_INTERVAL))
    }
}

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// After a stop, a client is read until nothing has happened for so long.
const PAUSE: Duration = Duration::from_millis(5);
/// The longest wait for such a pause, because some clients never pause.
const PAUSES_END: Duration = Duration::from_secs(1);
/// What is read after that from a client that never pauses: more than a socket usually holds from
/// before the stop.
const LATE_BYTES_MAX: usize = 8 << 20;
/// A client is cut off if the bytes that it reads and writes in this time are less than one part in
/// `READ_PART` of its unread answers. So is one that is silent for so long while half a command of it
/// takes memory from others.
const STUCK_MAX: Duration = Duration::from_secs(30);
const READ_PART: usize = 64;

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: FlowLimits =
        FlowLimits { commands: 2, unsent_bytes: 1000, idle: Some(Duration::from_secs(60)) };

    fn at(seconds: u64) -> Instant {
        Instant::ZERO + Duration::from_secs(seconds)
    }

    /// Fires the timers up to `seconds`, and returns the first cut with its time.
    fn cut_until(flow: &mut Flow, seconds: u64) -> Option<(Instant, Cut)> {
        while flow.poll_timeout() <= at(seconds) {
            let now = flow.poll_timeout();
            if let Some(cut) = flow.handle_timeout(now, false) {
                return Some((now, cut));
            }
        }
        None
    }

    #[test]
    fn input_waits_at_the_limit_of_commands_and_at_that_of_unsent_answers() {
        let mut flow = Flow::new(at(0), LIMITS);
        flow.handle_command();
        flow.handle_command();
        assert!(!flow.may_read());
        flow.handle_answer(at(1), 999);
        assert!(flow.may_read());
        flow.handle_answer(at(1), 1);
        assert!(!flow.may_read());
        flow.handle_sent(at(1), 1, true);
        assert!(flow.may_read());
    }

    #[test]
    fn silence_counts_from_the_last_answer() {
        let mut flow = Flow::new(at(0), LIMITS);
        flow.handle_command();
        assert_eq!(cut_until(&mut flow, 100), None, "the client waits for the cluster");
        flow.handle_answer(at(100), 5);
        flow.handle_sent(at(100), 5, true);
        assert_eq!(cut_until(&mut flow, 1000), Some((at(165), Cut::Idle)));
    }

    #[test]
    fn a_client_has_time_to_read_from_its_first_unsent_answer_on() {
        let mut flow = Flow::new(at(0), LIMITS);
        flow.handle_command();
        assert_eq!(cut_until(&mut flow, 100), None);
        flow.handle_answer(at(100), 6400);
        flow.handle_sent(at(101), 10, true);
        assert_eq!(cut_until(&mut flow, 1000), Some((at(130), Cut::Slow)));
    }

    #[test]
    fn a_client_that_is_still_writing_need_not_read() {
        let mut flow = Flow::new(at(0), FlowLimits { unsent_bytes: usize::MAX, ..LIMITS });
        flow.handle_command();
        flow.handle_answer(at(0), 6400);
        for second in (20..=200).step_by(20) {
            assert_eq!(cut_until(&mut flow, second), None);
            flow.handle_input(at(second), 100);
        }
        assert_eq!(cut_until(&mut flow, 1000), Some((at(230), Cut::Slow)));
    }

    #[test]
    fn a_stop_reads_what_waited_behind_the_limits_and_ends_with_the_last_flush() {
        let mut flow = Flow::new(at(0), FlowLimits { commands: 1, ..LIMITS });
        flow.handle_command();
        flow.handle_stop(at(0));
        assert_eq!(cut_until(&mut flow, 10), None);
        flow.handle_answer(at(10), 5);
        assert!(flow.may_read(), "commands from before the stop may wait in the socket");
        assert_eq!(flow.handle_timeout(at(10), false), None);
        flow.handle_sent(at(10), 5, false);
        assert!(!flow.may_read() && !flow.is_finished());
        flow.handle_sent(at(10), 0, true);
        assert!(flow.is_finished());
    }
}
