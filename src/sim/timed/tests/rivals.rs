//! Replication and coding at their best, on five nodes with duplex links of 200 Mbit/s.

use super::*;
use distkv_core::config::NamedPolicy;
use distkv_core::netem::{LinkModel, Topology};
use distkv_core::types::ReadFrom;

const VALUE_BYTES: usize = 64 << 10;
/// The values that one link carries in a second, without headers.
const LINK_VALUES: f64 = 25e6 / VALUE_BYTES as f64;

/// A cluster that holds a value for each of its sessions, and caches none.
struct Loaded {
    cluster: TimedCluster,
    sessions: usize,
}

impl Loaded {
    fn new(policy: &str, sessions: usize, adjust: impl FnOnce(&mut ClusterConfig)) -> Self {
        let policy: NamedPolicy = policy.parse().unwrap();
        let mut config =
            TimedConfig { rate_mbit: 200.0, sessions, ..config(policy.family(), 3, 5) };
        let file = Arc::make_mut(&mut config.cluster);
        file.tables.insert("policy".to_owned(), policy.name().into());
        file.limits.cache_bytes = 0;
        Topology { model: LinkModel::Duplex, client_link: None }.write_to(file);
        adjust(file);
        let mut loaded = Self { cluster: TimedCluster::start(config).unwrap(), sessions };
        loaded.idle();
        loaded.run(None, |_| {});
        loaded.idle();
        loaded
    }

    fn idle(&mut self) {
        self.cluster.run_until(self.cluster.now() + Duration::from_secs(2)).unwrap();
    }

    /// Puts or reads for a second, with `fault` after the twentieth operation. Returns the operations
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
            match cluster.now() < start + Duration::from_secs(1) {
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

#[test]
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
