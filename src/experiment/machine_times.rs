//! What all cores of this machine did with their time, by Linux's `/proc/stat`.
//!
//! The host of a virtual machine may give its cores to other guests. Every process then runs slower
//! and takes more CPU time, for a reason that none of them can see.

use crate::quantity;
use distkv_store::system::process::TICKS_PER_SECOND;

/// Ticks of all cores together, each a hundredth of a second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct MachineTimes {
    pub(super) working: u64,
    /// Without work, also while a disk is waited for.
    pub(super) idle: u64,
    /// With work, but kept from running by the host.
    pub(super) stolen: u64,
}

impl MachineTimes {
    /// The ticks since the boot; all 0 if the system does not tell them.
    pub(super) fn now() -> Self {
        Self::parse(&std::fs::read_to_string("/proc/stat").unwrap_or_default())
    }

    fn parse(stat: &str) -> Self {
        let fields = stat.lines().next().unwrap_or_default().split_whitespace().skip(1);
        let mut ticks = fields.map(|field| field.parse::<u64>().unwrap_or(0));
        let [user, nice, system, idle, disk, interrupts, soft_interrupts, stolen] =
            [(); 8].map(|()| ticks.next().unwrap_or(0));
        let working = user + nice + system + interrupts + soft_interrupts;
        Self { working, idle: idle + disk, stolen }
    }

    /// The ticks since `earlier`.
    pub(super) const fn since(self, earlier: Self) -> Self {
        Self {
            working: self.working.saturating_sub(earlier.working),
            idle: self.idle.saturating_sub(earlier.idle),
            stolen: self.stolen.saturating_sub(earlier.stolen),
        }
    }

    /// The time in which cores had work, in seconds.
    pub(super) fn busy_seconds(self) -> f64 {
        (self.working + self.stolen) as f64 / TICKS_PER_SECOND
    }

    /// The shares of idle and stolen time as numbers of a result; none if the ticks are too few.
    pub(super) fn numbers(self) -> impl Iterator<Item = (String, f64)> {
        let all = self.working + self.idle + self.stolen;
        let parts = [(quantity::IDLE_SHARE, self.idle), (quantity::STOLEN_SHARE, self.stolen)];
        let parts = parts.into_iter().filter(move |_| all >= TICKS_MIN);
        parts.map(move |(name, ticks)| (name.to_owned(), ticks as f64 / all as f64))
    }
}

/// With fewer, one tick is more than 2 % of the time.
const TICKS_MIN: u64 = 50;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_of_the_kernel_is_read() {
        // The last two fields, the time of guests, are part of the first two.
        let times = MachineTimes::parse("cpu  1 2 4 8 16 32 64 128 1 2\ncpu0 9 9 9 9 9 9 9 9\n");
        assert_eq!(times, MachineTimes { working: 103, idle: 24, stolen: 128 });
        assert_eq!(MachineTimes::parse("").numbers().count(), 0);
        assert!(MachineTimes::now().working > 0);
    }
}
