//! A node that serves its peers knows which slots it reads next.

use super::super::Message;
use super::super::message::Want;
use super::cluster::Cluster;
use crate::config::Policy;

#[test]
fn the_next_reads_are_those_of_all_requests_behind_the_present_one() {
    let mut cluster = Cluster::new(Policy::Craft, 3, 5);
    let leader = cluster.elect();
    cluster.pass(200, |_| false);
    let slots = ["a", "b", "c", "d"].map(|text| cluster.propose(leader, text, 3000).slot);
    cluster.pass(200, |_| false);
    let (now, paxos) = (cluster.now, cluster.paxos_mut((leader + 1) % 5));
    for slots in slots.chunks(2) {
        let wants = slots.iter().map(|&slot| Want { slot, is_all: false, held: None }).collect();
        paxos.handle_message(now, leader, Message::Fetch { wants });
    }
    for (at, slot) in slots.into_iter().enumerate() {
        assert_eq!(paxos.next_reads().collect::<Vec<_>>(), slots[at + 1..]);
        paxos.handle_read(now, slot, None);
    }
}
