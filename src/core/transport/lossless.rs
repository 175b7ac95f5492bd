//! Decides whether one direction of a path is free of loss, so that acknowledgements may be delayed.
//!
//! Most messages are answered, and the answer carries the acknowledgement. A separate
//! acknowledgement costs the receiver a system call, and the sender a wake-up. But a sender that
//! allows for a long delay notices a lost packet late. So after the first loss, the receiver
//! acknowledges sooner and the sender waits less long.
//!
//! Rule: both ends judge by the newest run of packets that arrived without a gap, which is the
//! first range of each acknowledgement. The sender hears of it later, and so needs only half the
//! length. A wrong judgement costs a needless retransmission or a late one, never a message.

/// The newest packets that arrived without a gap.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Run {
    start: u64,
    end: u64,
    /// The lowest packet that is known to have arrived.
    first: Option<u64>,
}

impl Run {
    /// Notes the packets from `start` to before `end`. Late acknowledgements change nothing.
    pub fn note(&mut self, (start, end): (u64, u64)) {
        self.first = Some(self.first.map_or(start, |first| first.min(start)));
        if end >= self.end {
            (self.start, self.end) = (start, end);
        }
    }

    pub fn lets_receiver_wait(&self) -> bool {
        self.end - self.start >= self.needed()
    }

    pub fn lets_sender_wait(&self) -> bool {
        self.end - self.start >= self.needed() / 2
    }

    fn needed(&self) -> u64 {
        if self.first == Some(self.start) { FIRST_PACKETS } else { PACKETS_AFTER_LOSS }
    }
}

/// A new path counts as lossless after so many packets. Heavy loss shows before that.
pub(super) const FIRST_PACKETS: u64 = 64;
/// After a loss it takes so many, which keeps late retransmissions out of the 99.99th percentile.
pub(super) const PACKETS_AFTER_LOSS: u64 = 1 << 16;
