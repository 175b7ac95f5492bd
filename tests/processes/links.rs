//! Real nodes on slow links, emulated and of the kernel.

use super::start::has_kernel_links;
use super::trials::short_runs;

/// Puts values of 300 kB, which fill a link of 10 Mbit/s for longer than an election timeout.
fn puts_succeed_and_the_leader_stays(shaper: &str) {
    let runs = short_runs(
        "links",
        &format!(
            "shaper = '{shaper}'\npolicy = 'replicate'\nrate_mbit = 10\nqueue_bytes = 1500000\n\
             value_bytes = 300000\nclients = 1\nrecords = 1\n[axes]\nlinks = ['duplex', 'shared']"
        ),
    );
    assert_eq!(runs.len(), 2);
    for (config, run) in runs {
        assert!(run.operations > 0 && run.errors + run.timeouts == 0, "{config:?}: {run:?}");
        assert!(
            run.leader_at_start.is_some() && run.leader_at_start == run.leader_at_end,
            "{run:?}"
        );
        assert_eq!(config.datagram_bytes, 1472);
        // A value crosses the leader's link once on its way in, and at least twice for a majority.
        assert!(run.throughput_ops_per_s < 1_250_000.0 / 900_000.0, "{run:?}");
    }
}

#[test]
#[ignore = "long"]
fn a_slow_emulated_link_deposes_no_leader() {
    puts_succeed_and_the_leader_stays("emulator");
}

#[test]
#[ignore = "long"]
fn a_slow_link_of_the_kernel_deposes_no_leader() {
    if has_kernel_links() {
        puts_succeed_and_the_leader_stays("kernel");
    }
}
