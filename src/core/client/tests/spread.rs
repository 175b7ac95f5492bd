//! Tests of the choice of nodes for eventual reads, and of operations that nobody waits for.

use super::*;

/// A cluster whose links have a delay of one millisecond.
fn cluster(seed: u64, sessions: usize) -> ScriptedCluster {
    let mut cluster = ScriptedCluster::new(seed, sessions, 0.0);
    cluster.netem.set_default_link(LinkConfig { delay_ms: 1.0, ..LinkConfig::default() });
    cluster
}

impl ScriptedCluster {
    /// Every session reads eventually, one read after the other. Returns the number of reads per
    /// node.
    fn read_for(&mut self, span: Duration) -> [u64; 3] {
        let before = std::mem::take(&mut self.reads);
        assert_eq!(self.client.outstanding(), 0, "{before:?}");
        self.client.set_read_mode(ReadMode::Eventual);
        self.longest_read = Duration::ZERO;
        let until = self.now + span;
        let mut asked = vec![self.now; self.client.sessions.len()];
        let mut idle: Vec<usize> = (0..asked.len()).collect();
        while self.now < until {
            for session in idle.drain(..) {
                self.client.submit(self.now, session, Op::Get { key: key("k") }).unwrap();
                asked[session] = self.now;
            }
            self.step();
            for (at, ended) in self.completions.drain(..) {
                let took = at.since(asked[ended.session_index]);
                self.longest_read = self.longest_read.max(took);
                idle.push(ended.session_index);
            }
        }
        self.finish();
        self.reads
    }

    fn set_delay(&mut self, node: u8, delay_ms: f64) {
        let link = LinkConfig { delay_ms, ..LinkConfig::default() };
        self.netem.set_link(self.client_address, address(node), link);
    }
}

/// The percentage of reads that went to node 2.
fn percent_at_2(reads: [u64; 3]) -> u64 {
    reads[2] * 100 / reads.iter().sum::<u64>()
}

#[test]
fn reads_spread_over_nodes_that_are_alike() {
    for sessions in [1, 16] {
        let reads = cluster(1, sessions).read_for(Duration::from_secs(5));
        let (most, least) = (reads.iter().max().unwrap(), reads.iter().min().unwrap());
        assert!(least * 2 > *most, "{sessions} sessions: {reads:?}");
    }
}

#[test]
fn a_slow_node_gets_trials_and_then_its_share_again() {
    let mut cluster = cluster(2, 8);
    cluster.set_delay(2, 20.0);
    cluster.read_for(Duration::from_secs(1));
    let slow = cluster.read_for(Duration::from_secs(5));
    assert!(slow[2] > 0 && percent_at_2(slow) < 2, "{slow:?}");
    cluster.set_delay(2, 1.0);
    cluster.read_for(Duration::from_secs(1));
    let again = cluster.read_for(Duration::from_secs(5));
    assert!(percent_at_2(again) > 20, "{again:?}");
}

#[test]
fn only_the_reads_that_find_out_a_dead_node_wait_for_it() {
    let mut cluster = cluster(1, 8);
    cluster.nodes[2] = None;
    cluster.read_for(Duration::from_secs(2));
    let longest = cluster.longest_read;
    assert!(longest < Duration::from_secs(1), "{longest:?} to find it out");
    cluster.read_for(Duration::from_secs(30));
    let longest = cluster.longest_read;
    assert!(longest < Duration::from_millis(100), "a read took {longest:?}");
}

#[test]
fn a_dead_node_is_left_out_and_gets_its_share_when_it_returns() {
    let mut cluster = cluster(3, 8);
    cluster.read_for(Duration::from_secs(1));
    cluster.nodes[2] = None;
    cluster.read_for(Duration::from_secs(4));
    let loads: Vec<NodeLoad> = cluster.client.loads().collect();
    assert_eq!(
        loads.iter().map(|load| load.is_suspected).collect::<Vec<_>>(),
        [false, false, true]
    );
    cluster.nodes[2] = Some(Transport::new(TransportConfig::default(), 99, 99));
    // Its return is noticed without reads.
    cluster.run_for(Duration::from_secs(1));
    assert!(cluster.client.loads().all(|load| !load.is_suspected));
    let again = cluster.read_for(Duration::from_secs(5));
    assert!(percent_at_2(again) > 20, "{again:?}");
}

#[test]
fn a_node_at_the_address_of_a_former_one_ends_no_trial_of_that_one() {
    let mut cluster = cluster(7, 1);
    cluster.nodes[2] = None;
    cluster.read_for(Duration::from_secs(2));
    assert!(cluster.client.health[2].trial.is_some());
    cluster.client.health[2].is_gone = true;
    cluster.client.members.push(Member { id: NodeId(7), address: address(2) });
    cluster.client.health.push(NodeHealth::default());
    cluster.nodes[2] = Some(Transport::new(TransportConfig::default(), 99, 99));
    cluster.run_for(Duration::from_secs(5));
    assert!(cluster.client.health[2].trial.is_none());
    assert_eq!(cluster.client.outstanding(), 0);
}

#[test]
fn when_all_were_silent_they_are_asked_all_the_same() {
    let mut cluster = ScriptedCluster::new(4, 4, 0.0);
    let nodes = std::mem::replace(&mut cluster.nodes, vec![None, None, None]);
    cluster.client.set_read_mode(ReadMode::Eventual);
    for session in 0..4 {
        cluster.client.submit(cluster.now, session, Op::Get { key: key("k") }).unwrap();
    }
    cluster.run_for(Duration::from_secs(10));
    cluster.nodes = nodes;
    assert_eq!(cluster.finish(), [const { ClientOutcome::Done(Outcome::NotFound) }; 4]);
}

#[test]
fn a_read_asks_for_what_its_caller_has_seen_not_for_what_the_session_has() {
    let mut cluster = ScriptedCluster::new(5, 1, 0.0);
    for _ in 0..9 {
        cluster.put(0, "a", "1");
    }
    cluster.finish();
    // The nodes are behind.
    cluster.slot = 5;
    for (at_least, is_refused) in [(5, false), (6, true)] {
        let before = cluster.client.stats().refusals;
        let (op, at_least) = (Op::Get { key: key("a") }, Slot(at_least));
        let read =
            cluster.client.submit_read_since(cluster.now, 0, op, ReadMode::Eventual, at_least);
        read.unwrap();
        assert_eq!(cluster.finish().len(), 1);
        assert_eq!(cluster.client.stats().refusals > before, is_refused, "{at_least:?}");
    }
}

#[test]
fn a_cancelled_write_is_done_only_if_it_was_sent() {
    let mut cluster = ScriptedCluster::new(6, 1, 0.0);
    let nodes = std::mem::replace(&mut cluster.nodes, vec![None, None, None]);
    let write = cluster.put(0, "a", "1");
    cluster.run_for(Duration::from_millis(5));
    cluster.client.cancel(cluster.now, write);
    assert!(matches!(cluster.finish()[..], [ClientOutcome::Failed(_)]), "no session was to be had");
    cluster.nodes = nodes;
    cluster.run_for(Duration::from_secs(5));
    assert_eq!(cluster.applied, 0);

    cluster.put(0, "a", "2");
    cluster.finish();
    let write = cluster.put(0, "a", "3");
    cluster.settle();
    cluster.client.cancel(cluster.now, write);
    assert_eq!(cluster.finish(), [ClientOutcome::Done(Outcome::Written { version: 2 })]);
    cluster.client.cancel(cluster.now, write);
}
