//! Replication and coding at their best, on five nodes with duplex links of 200 Mbit/s.

use super::*;
use distkv_core::config::NamedPolicy;
use distkv_core::netem::{LinkModel, Topology};
use distkv_core::types::{ReadFrom, WriteTo};

const VALUE_BYTES: usize = 64 << 10;
/// The values that one link carries in a second, without headers.
const LINK_VALUES: f64 = 25e6 / VALUE_BYTES as f64;

/// A cluster that holds a value for each of its sessions, and caches none.
struct Loaded {
    cluster: TimedCluster,
    sessions: usize,
    /// The time for which each run starts operations.
    span: Duration,
}

impl Loaded {
    fn new(policy: &str, sessions: usize, adjust: impl FnOnce(&mut ClusterConfig)) -> Self {
        Self::of(policy, (3, 5), 200.0, sessions, adjust)
    }

    /// The same, with puts at any node.
    fn spread(policy: &str, sessions: usize) -> Self {
        let mut loaded = Self::new(policy, sessions, |_| {});
        loaded.cluster.set_write_to(WriteTo::Any);
        loaded.run(None, |_| {});
        loaded
    }

    fn of(
        policy: &str,
        (k, nodes): (u8, u8),
        rate_mbit: f64,
        sessions: usize,
        adjust: impl FnOnce(&mut ClusterConfig),
    ) -> Self {
        let policy: NamedPolicy = policy.parse().unwrap();
        let mut config = TimedConfig { rate_mbit, sessions, ..config(policy.family(), k, nodes) };
        let file = Arc::make_mut(&mut config.cluster);
        file.tables.insert("policy".to_owned(), policy.name().into());
        file.limits.cache_bytes = 0;
        Topology { model: LinkModel::Duplex, ..Topology::default() }.write_to(file);
        adjust(file);
        let (cluster, span) = (TimedCluster::start(config).unwrap(), Duration::from_secs(1));
        let mut loaded = Self { cluster, sessions, span };
        loaded.idle();
        loaded.run(None, |_| {});
        loaded.idle();
        loaded
    }

    fn idle(&mut self) {
        self.cluster.run_until(self.cluster.now() + Duration::from_secs(2)).unwrap();
    }

    /// Puts or reads for its span, with `fault` after the twentieth operation. Returns the operations
    /// per second, and the longest time without one after the fault.
    fn run(
        &mut self,
        read: Option<ReadMode>,
        fault: impl Fn(&mut TimedCluster),
    ) -> (f64, Duration) {
        let (cluster, value) = (&mut self.cluster, Bytes::from(vec![7; VALUE_BYTES]));
        let submit = |cluster: &mut TimedCluster, session: usize| {
            let key = Bytes::from(format!("key-{session}"));
            let op = if read.is_some() {
                Op::Get { key }
            } else {
                Op::Put { key, value: value.clone() }
            };
            cluster.submit(session, op, read.unwrap_or_default()).unwrap();
        };
        (0..self.sessions).for_each(|session| submit(cluster, session));
        let (start, mut open, mut count, mut pause) =
            (cluster.now(), self.sessions, 0, Duration::ZERO);
        while open > 0 {
            let before = cluster.now();
            let ended = cluster.run_until(before + Duration::from_secs(5)).unwrap().unwrap();
            assert!(matches!(ended.outcome, ClientOutcome::Done(_)), "{:?}", ended.outcome);
            count += 1;
            match count {
                ..20 => {}
                20 => fault(cluster),
                _ => pause = pause.max(cluster.now().since(before)),
            }
            match cluster.now() < start + self.span {
                true => submit(cluster, ended.session_index),
                false => open -= 1,
            }
        }
        (f64::from(count) / cluster.now().since(start).as_secs_f64(), pause)
    }

    /// The bytes that each node has sent.
    fn sent(&self) -> [u64; 5] {
        [0, 1, 2, 3, 4]
            .map(|id| self.cluster.usage(NodeId(id)).map_or(0, |usage| usage.transport.bytes_sent))
    }
}

fn follower(cluster: &TimedCluster, place: u8) -> NodeId {
    NodeId((cluster.leader().unwrap().0 + place) % 5)
}

/// Every policy on every route, near and far, with puts, reads, and a follower that dies and returns.
pub(crate) fn runs() -> Vec<crate::digests::Run> {
    let mut runs: Vec<crate::digests::Run> = Vec::new();
    for policy in ["replicate", "chain", "rs-paxos", "craft", "flexraft", "crossword", "hybrid"] {
        for (to, from) in [(WriteTo::Leader, ReadFrom::Leader), (WriteTo::Any, ReadFrom::Any)] {
            for delay_ms in [0.0, 20.0] {
                let run = move || {
                    let mut loaded = Loaded::of(policy, (3, 5), 50.0, 16, |_| {});
                    loaded.cluster.set_network(LinkConfig { delay_ms, ..Default::default() }, 50.0);
                    loaded.cluster.set_write_to(to);
                    loaded.cluster.set_read_from(from);
                    loaded.span = Duration::from_secs(3);
                    let away = follower(&loaded.cluster, 2);
                    loaded.run(Some(ReadMode::Linearizable), |_| {});
                    loaded.run(None, |cluster| cluster.kill(away));
                    loaded.cluster.restart(away).unwrap();
                    loaded.run(None, |_| {});
                    loaded.run(Some(ReadMode::Linearizable), |_| {});
                };
                runs.push((format!("{policy} {to:?} {delay_ms} ms"), Box::new(run)));
            }
        }
    }
    runs
}

#[test]
#[ignore = "long"]
fn a_chain_fills_one_link_and_closes_around_any_dead_follower() {
    for place in 1..5 {
        let mut chain = Loaded::new("chain", 16, |_| {});
        let (healthy, _) = chain.run(None, |_| {});
        let (_, pause) = chain.run(None, |cluster| cluster.kill(follower(cluster, place)));
        chain.idle();
        let (after, _) = chain.run(None, |_| {});
        assert!(healthy.min(after) > 0.85 * LINK_VALUES, "{place}: {healthy} {after}");
        assert!(pause < Duration::from_millis(250), "{place}: {pause:?}");
    }
}

#[test]
fn random_loss_costs_a_chain_less_than_a_third_of_its_throughput() {
    let [lossless, lossy] = [0.0, 0.05].map(|loss| {
        let mut chain = Loaded::of("chain", (3, 5), 50.0, 16, |_| {});
        chain.cluster.set_network(LinkConfig { loss, ..LinkConfig::default() }, 50.0);
        chain.span = Duration::from_secs(5);
        chain.run(None, |_| {}).0
    });
    assert!(lossy > lossless * 2.0 / 3.0, "{lossless} {lossy}");
}

#[test]
fn a_queue_at_the_leader_does_not_change_the_route_of_a_chain() {
    let mut chain = Loaded::of("chain", (3, 5), 50.0, 32, |_| {});
    chain.span = Duration::from_secs(10);
    chain.run(None, |_| {});
    let passed_on = chain.sent().into_iter().filter(|bytes| *bytes > 1_000_000).count();
    assert_eq!(passed_on, 4, "the last follower has sent values: {:?}", chain.sent());
}

#[test]
fn a_followers_death_holds_coded_puts_up_little_longer_than_copies() {
    for place in 1..5 {
        let [copies, coded] = ["replicate", "hybrid"].map(|policy| {
            Loaded::new(policy, 8, |_| {})
                .run(None, |loaded| loaded.kill(follower(loaded, place)))
                .1
        });
        assert!(coded < copies + Duration::from_millis(80), "{place}: {coded:?} {copies:?}");
    }
}

#[test]
fn with_two_followers_away_coding_is_as_fast_as_copies() {
    for places in [[1, 2], [2, 4], [3, 4]] {
        let [copies, coded] = ["replicate", "craft"].map(|policy| {
            let mut loaded = Loaded::new(policy, 8, |_| {});
            for place in places {
                loaded.cluster.kill(follower(&loaded.cluster, place));
            }
            loaded.idle();
            loaded.run(None, |_| {});
            loaded.run(None, |_| {}).0
        });
        assert!(coded > 0.97 * copies, "{places:?}: {coded} {copies}");
    }
}

#[test]
fn linearizable_reads_at_any_node_come_near_eventual_ones() {
    for policy in ["replicate", "craft"] {
        let mut loaded = Loaded::new(policy, 160, |_| {});
        loaded.cluster.set_read_from(ReadFrom::Any);
        let [eventual, strong] = [ReadMode::Eventual, ReadMode::Linearizable]
            .map(|mode| loaded.run(Some(mode), |_| {}).0);
        assert!(
            strong > 0.8 * eventual && strong > 2.0 * LINK_VALUES,
            "{policy}: {strong} {eventual}"
        );
    }
}

/// The uncached reads a second of 48 clients on links of 50 Mbit/s, some time after `fault`.
fn reads(policy: &str, backend: &str, from: ReadFrom, fault: fn(&mut TimedCluster)) -> f64 {
    let mut loaded = Loaded::of(policy, (3, 5), 50.0, 48, |file| file.backend = backend.into());
    loaded.cluster.set_read_from(from);
    loaded.span *= 3;
    loaded.run(Some(ReadMode::Linearizable), fault);
    loaded.run(Some(ReadMode::Linearizable), |_| {}).0
}

#[test]
fn direct_reads_are_as_many_as_those_of_copies() {
    let copies = reads("replicate", "rusty-erasure", ReadFrom::Any, |_| {});
    let direct = reads("craft", "rusty-erasure", ReadFrom::Shards, |_| {});
    assert!(direct > 0.95 * copies && direct < 5.0 * LINK_VALUES / 4.0, "{direct} {copies}");
}

#[test]
#[ignore = "long"]
fn direct_reads_avoid_a_dead_slow_or_far_holder() {
    fn data_holder(cluster: &TimedCluster) -> NodeId {
        NodeId(u8::from(cluster.leader() == Some(NodeId(0))))
    }
    fn unequal(cluster: &mut TimedCluster, share: f64, delay_ms: f64) {
        let (mut shares, mut delays) = (vec![1.0; 5], vec![0.0; 5]);
        let node = usize::from(data_holder(cluster).0);
        (shares[node], delays[node]) = (share, delay_ms);
        cluster.set_unequal_nodes(shares, delays);
    }
    let faults: [fn(&mut TimedCluster); 3] = [
        |cluster| cluster.kill(data_holder(cluster)),
        |cluster| unequal(cluster, 0.05, 0.0),
        |cluster| unequal(cluster, 1.0, 150.0),
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        for backend in ["rusty-erasure", "reed-solomon-simd"] {
            let [gathered, direct] =
                [ReadFrom::Any, ReadFrom::Shards].map(|from| reads("craft", backend, from, fault));
            println!("fault {number}, {backend}: {gathered:.0} gathered, {direct:.0} direct");
            assert!(direct > 1.2 * gathered, "fault {number}, {backend}: {direct} {gathered}");
        }
    }
}

#[test]
fn reads_fetch_only_data_shards_whichever_node_leads() {
    for (backend, fetched_at_parity) in [("rusty-erasure", 2), ("reed-solomon-simd", 3)] {
        let mut loaded = Loaded::new("craft", 1, |file| backend.clone_into(&mut file.backend));
        for to in 0..5 {
            let transfer = Op::Admin(distkv_core::kv::Admin::Transfer { to });
            loaded.cluster.submit(0, transfer, ReadMode::default()).unwrap();
            loaded.idle();
            loaded.idle();
            let before = loaded.sent();
            loaded.run(Some(ReadMode::Linearizable), |_| {});
            let gave =
                |id: &usize| *id != usize::from(to) && loaded.sent()[*id] > before[*id] + 1_000_000;
            let givers = Vec::from_iter((0..5).filter(gave));
            assert!(givers.iter().all(|id| *id < 3), "{backend} at n{to}: {givers:?}");
            assert_eq!(
                givers.len(),
                if to < 3 { 2 } else { fetched_at_parity },
                "{backend} at n{to}"
            );
        }
    }
}

#[test]
#[ignore = "long"]
fn puts_at_any_node_come_near_what_all_links_together_allow() {
    for (policy, (k, nodes), sessions) in [
        ("craft", (3, 5), 64),
        ("hybrid", (3, 5), 64),
        ("craft", (6, 9), 128),
        ("replicate", (1, 5), 32),
        ("chain", (1, 5), 32),
    ] {
        let mut loaded = Loaded::of(policy, (k, nodes), 200.0, sessions, |_| {});
        loaded.cluster.set_write_to(WriteTo::Any);
        loaded.run(None, |_| {});
        loaded.span *= 4;
        let links = f64::from(nodes) / (1.0 + f64::from(nodes - 1) / f64::from(k));
        let share = loaded.run(None, |_| {}).0 / (links * LINK_VALUES);
        println!("{policy} with k = {k}: {share:.3} of the bound");
        assert!((0.85..1.0).contains(&share), "{policy} with k = {k}: {share}");
    }
}

#[test]
fn clients_wait_at_the_bound_on_memory_and_do_not_turn_to_the_leader() {
    let mut loaded = Loaded::new("craft", 64, |file| file.limits.waiting_bytes = 2 << 20);
    loaded.cluster.set_write_to(WriteTo::Any);
    let (puts, _) = loaded.run(None, |_| {});
    let count = |name| loaded.cluster.resources().iter().map(|node| node.counts[name]).sum::<u64>();
    assert!(puts > 1.2 * LINK_VALUES && count("returned_puts") == 0, "{puts}");
}

#[test]
fn a_put_at_any_node_takes_at_most_a_round_trip_more() {
    for policy in ["replicate", "craft"] {
        let [at_leader, at_any] = [WriteTo::Leader, WriteTo::Any].map(|to| {
            let mut loaded = Loaded::new(policy, 1, |_| {});
            loaded.cluster.set_network(LinkConfig { delay_ms: 20.0, ..Default::default() }, 200.0);
            loaded.cluster.set_write_to(to);
            (0..8).for_each(|_| _ = loaded.run(None, |_| {}));
            1e3 / loaded.run(None, |_| {}).0
        });
        assert!(at_any > at_leader && at_any < at_leader + 41.0, "{policy}: {at_leader} {at_any}");
    }
}

#[test]
#[ignore = "long"]
fn a_dead_or_paused_entry_node_holds_the_others_up_briefly_and_its_puts_go_elsewhere() {
    let faults: [fn(&mut TimedCluster, NodeId); 2] = [TimedCluster::kill, TimedCluster::pause];
    for policy in ["replicate", "craft", "hybrid", "flexraft"] {
        for (place, fault) in [1, 3].into_iter().zip(faults) {
            let mut loaded = Loaded::spread(policy, 16);
            let (_, pause) = loaded.run(None, |cluster| fault(cluster, follower(cluster, place)));
            let spread = loaded.run(None, |_| {}).0;
            loaded.cluster.set_write_to(WriteTo::Leader);
            let at_leader = loaded.run(None, |_| {}).0;
            println!("{policy}: a pause of {pause:?}, then {spread:.0} and {at_leader:.0} puts");
            // Those that fall back on full copies must first send them for all open puts.
            let most_ms = if ["craft", "flexraft"].contains(&policy) { 200 } else { 150 };
            assert!(pause <= Duration::from_millis(most_ms), "{policy} {place}: {pause:?}");
            assert!(spread > at_leader, "{policy} {place}: {spread} {at_leader}");
        }
    }
}
