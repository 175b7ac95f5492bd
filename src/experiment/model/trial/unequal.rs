//! Unequal nodes: each has its own share of the rate, its own delay and its own disk.
//!
//! A slow node is slow in both directions; in the model `egress`, the links to it have its rate.
//! One of the fastest nodes leads, so that slow nodes are followers in every trial. Slow disks are
//! emulated where the sync blocks, as `slow_syncs` in the cluster file.

use super::Parameters;
use distkv_core::config::Member;
use distkv_core::netem::{CardConfig, CardOverride, LinkModel, LinkOverride, NetemConfig};
use distkv_core::rng::Rng;
use distkv_core::storage::SlowSyncs;
use distkv_core::types::Durability;

impl Parameters {
    pub(crate) const fn has_unequal_nodes(&self) -> bool {
        !self.node_rate_shares.is_empty() || !self.node_delays_ms.is_empty()
    }

    /// True if the trial emulates disks that are slower than the real ones.
    pub(crate) fn has_slow_disks(&self) -> bool {
        self.slow_syncs() != SlowSyncs::default()
    }

    /// The emulated delays of syncs.
    pub(super) fn slow_syncs(&self) -> SlowSyncs {
        SlowSyncs {
            node_delays_ms: self.node_disk_delays_ms.clone(),
            tail_percent: self.disk_tail_percent,
            tail_ms: self.disk_tail_ms,
        }
    }

    /// What is wrong with the rates and delays of single nodes, if anything.
    pub(super) fn unequal_problem(&self) -> Option<String> {
        for (name, list) in [
            ("node_rate_shares", &self.node_rate_shares),
            ("node_delays_ms", &self.node_delays_ms),
            ("node_disk_delays_ms", &self.node_disk_delays_ms),
        ] {
            if !list.is_empty() && list.len() != usize::from(self.nodes) {
                return Some(format!(
                    "{name} needs one number for each of the {} nodes",
                    self.nodes
                ));
            }
        }
        let is_share = |share: &f64| *share > 0.0 && *share <= 1.0;
        if !self.node_rate_shares.iter().all(is_share) {
            return Some("node_rate_shares must be above 0 and at most 1".to_owned());
        }
        if !self.node_rate_shares.is_empty() && self.rate_mbit <= 0.0 {
            return Some(
                "node_rate_shares are fractions of rate_mbit, which must be above 0".into(),
            );
        }
        if self.node_delays_ms.iter().any(|delay| !delay.is_finite() || *delay < 0.0) {
            return Some("node_delays_ms must not be negative".to_owned());
        }
        (self.has_unequal_nodes() && !self.measures_distkv())
            .then(|| format!("store '{}': no emulated network", self.store))
    }

    /// What is wrong with the emulated disks, if anything.
    pub(super) fn disk_problem(&self) -> Option<String> {
        if !self.has_slow_disks() {
            return None;
        }
        if !self.measures_distkv() {
            return Some(format!("store '{}': no emulated disks", self.store));
        }
        if (self.disk_tail_percent == 0.0) != (self.disk_tail_ms == 0.0) {
            return Some("disk_tail_percent and disk_tail_ms must be set together".to_owned());
        }
        if self.durability != Durability::Sync.name() {
            let mode = &self.durability;
            return Some(format!(
                "durability '{mode}' does not wait for the disk: emulated slow disks need 'sync'"
            ));
        }
        self.slow_syncs().problem().map(|problem| format!("emulated disks: {problem}"))
    }

    pub(crate) fn rate_share(&self, node: usize) -> f64 {
        self.node_rate_shares.get(node).copied().unwrap_or(1.0)
    }

    pub(crate) fn node_delay_ms(&self, node: u8) -> f64 {
        self.node_delays_ms.get(usize::from(node)).copied().unwrap_or(0.0)
    }

    /// The node that leads at first: one of the fastest at `leader_site`, drawn by the seed. With
    /// `failed_nodes` it is the first of these, so that all repeats lose the same nodes.
    pub(crate) fn leader(&self) -> u8 {
        let layout = self.site_layout();
        let slowness = |node: u8| {
            let is_elsewhere = layout.as_ref().is_some_and(|all| all.site_of(node) != all.leader);
            let disk_ms = self.node_disk_delays_ms.get(usize::from(node)).copied().unwrap_or(0.0);
            (is_elsewhere, disk_ms, -self.rate_share(usize::from(node)), self.node_delay_ms(node))
        };
        let faster = |best: u8, node: u8| if slowness(node) < slowness(best) { node } else { best };
        let choices = if self.failed_nodes > 0 { 1 } else { self.nodes.max(1) };
        let drawn = Rng::new(self.seed).below(choices.into());
        (0..self.nodes).fold(u8::try_from(drawn).unwrap_or(0), faster)
    }

    /// The nodes that are away in the run: those whose ids follow the leader's.
    pub fn absent_nodes(&self) -> Vec<u8> {
        let ring = (0..self.nodes).cycle().skip(usize::from(self.leader()) + 1);
        ring.take(self.absent_count().into()).collect()
    }

    /// The nodes that are up in the run. A fault may bring the absent ones back.
    pub(crate) fn running_nodes(&self) -> impl Iterator<Item = u8> + use<> {
        let is_any_absent = self.absent_count() > 0 && self.faults.is_empty();
        let absent = if is_any_absent { self.absent_nodes() } else { Vec::new() };
        (0..self.nodes).filter(move |node| !absent.contains(node))
    }
}

/// Adds the nodes' own rates and delays to the emulated network of a new cluster.
pub(super) fn add_to(netem: &mut NetemConfig, trial: &Parameters, members: &[Member]) {
    if !trial.has_unequal_nodes() {
        return;
    }
    let delay_ms = |node: usize| trial.node_delay_ms(members[node].id.0);
    let usual = netem.card.clone();
    let rate_mbit = |node: usize| usual.rate_mbit * trial.rate_share(node);
    let members = || members.iter().map(|member: &Member| member.address).enumerate();
    for (to, receiver) in members() {
        for (from, sender) in members().filter(|(from, _)| *from != to) {
            let is_slow = trial.rate_share(to) < 1.0 && trial.links == LinkModel::Egress;
            let mut link = netem.link_between(sender, receiver).clone();
            link.delay_ms += delay_ms(from) + delay_ms(to);
            link.rate_mbit = if is_slow { rate_mbit(to) } else { 0.0 };
            netem.links.push(LinkOverride { from: Some(sender), to: Some(receiver), link });
        }
        let card = CardConfig { rate_mbit: rate_mbit(to), ..usual };
        netem.cards.push(CardOverride { node: receiver, card });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::trial::cluster::cluster_config;
    use distkv_core::config::ClusterConfig;
    use distkv_store::node::launcher::loopback_members;
    use distkv_store::system::tables;

    #[test]
    fn a_slow_node_is_slow_in_both_directions() {
        let node_rate_shares = vec![1.0, 1.0, 0.5, 0.4, 0.1];
        let node_delays_ms = vec![0.0, 0.0, 0.0, 0.0, 7.0];
        let trial = Parameters {
            rate_mbit: 200.0,
            node_rate_shares,
            node_delays_ms,
            ..Parameters::default()
        };
        assert_eq!(trial.problem(), None);
        let config = cluster_config(&trial, loopback_members(5, None).unwrap(), 7).unwrap();
        let (netem, _) = tables::netem_config(&config).unwrap().unwrap();
        let at = |node: usize| config.members[node].address;
        let way = |from: usize, to: usize| {
            let link = netem.link_between(at(from), at(to));
            (link.rate_mbit, link.delay_ms)
        };
        assert_eq!((way(0, 1), way(0, 4), way(4, 0)), ((0.0, 0.0), (20.0, 7.0), (0.0, 7.0)));
        assert_eq!(netem.card_of(at(3)).rate_mbit, 80.0);
        for wrong in [vec![1.0; 4], vec![0.0; 5], vec![2.0; 5]] {
            let trial = Parameters { node_rate_shares: wrong, ..trial.clone() };
            assert!(trial.problem().is_some_and(|why| why.contains("node_rate_shares")));
        }
    }

    #[test]
    fn the_leader_is_a_near_node_or_one_at_its_site() {
        let leaders = |trial: Parameters| {
            let all = (0..40).map(|seed| Parameters { seed, ..trial.clone() }.leader());
            Vec::from_iter(std::collections::BTreeSet::from_iter(all))
        };
        let node_delays_ms = vec![6.0, 0.0, 0.0, 6.0, 43.0];
        assert_eq!(leaders(Parameters { node_delays_ms, ..Parameters::default() }), [1, 2]);
        let (sites, leader_site) = ("east-us,west-us".to_owned(), "west-us".to_owned());
        assert_eq!(leaders(Parameters { sites, leader_site, ..Parameters::default() }), [1, 3]);
    }

    #[test]
    fn a_slow_disk_reaches_its_node_and_does_not_lead() {
        let slow = Parameters {
            node_disk_delays_ms: vec![5.0, 0.0, 0.0, 0.0, 0.0],
            disk_tail_percent: 1.0,
            disk_tail_ms: 10.0,
            ..Parameters::default()
        };
        assert_eq!(slow.problem(), None);
        let leaders = (0..40).map(|seed| Parameters { seed, ..slow.clone() }.leader());
        assert_eq!(std::collections::BTreeSet::from_iter(leaders), [1, 2, 3, 4].into());
        let config = cluster_config(&slow, loopback_members(5, None).unwrap(), 7).unwrap();
        let config = ClusterConfig::from_toml(&config.to_toml()).unwrap();
        assert_eq!(tables::slow_syncs(&config).unwrap(), slow.slow_syncs());
        for (wrong, why) in [
            (Parameters { disk_tail_ms: 0.0, ..slow.clone() }, "set together"),
            (Parameters { disk_tail_ms: -1.0, ..slow.clone() }, "tail_ms -1"),
            (Parameters { node_disk_delays_ms: vec![5.0], ..slow.clone() }, "each of the 5 nodes"),
            (Parameters { durability: "os".to_owned(), ..slow.clone() }, "'sync'"),
            (Parameters { store: "redis".to_owned(), ..slow.clone() }, "no emulated disks"),
        ] {
            let problem = wrong.problem().unwrap();
            assert!(problem.contains(why), "{problem}");
        }
    }
}
