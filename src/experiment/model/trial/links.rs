//! The network of a trial: what is emulated on which links, and how long values take on them.

use super::faults::Fault;
use super::{Front, Parameters, Shaper, TrialKind, unequal};
use distkv_core::config::{ClusterConfig, InFlightLimit, Limits};
use distkv_core::netem::{LinkConfig, LinkModel, Topology};
use distkv_core::transport::TransportConfig;
use distkv_store::system::tables::{self, EmulatedNetwork};
use std::time::Duration;

impl Parameters {
    /// The rates that the links have at the start and by faults, without those that are no limit.
    pub(crate) fn rates_mbit(&self) -> impl Iterator<Item = f64> {
        let later = self.faults.iter().filter_map(|step| match step.action.parse() {
            Ok(Fault::Rate(mbit)) => Some(mbit),
            Ok(_) | Err(_) => None,
        });
        [self.rate_mbit].into_iter().chain(later).filter(|rate| *rate > 0.0)
    }

    /// The model of the links; None if they never have a rate.
    pub fn link_model(&self) -> Option<LinkModel> {
        self.rates_mbit().next().map(|_| self.links)
    }

    /// The time that `bytes` take on the slowest link that the trial ever has.
    pub(crate) fn link_time(&self, bytes: f64) -> Duration {
        let share = self.node_rate_shares.iter().copied().fold(1.0, f64::min);
        let bytes_per_s = self.rates_mbit().fold(f64::INFINITY, f64::min) * share * 125_000.0;
        Duration::try_from_secs_f64((bytes / bytes_per_s).min(1e6)).unwrap_or_default()
    }

    /// The time that slow links may add until the nodes are level.
    pub(crate) fn settling_time(&self) -> Duration {
        let values = (self.records as f64 + self.opened_sessions() as f64) * f64::from(self.nodes);
        self.link_time(2.0 * values * self.value_bytes as f64)
    }

    /// True if the records are loaded before the links get their rate, because that saves time.
    pub(crate) fn loads_unlimited(&self) -> bool {
        let puts = self.records + self.preconditioning_puts();
        self.can_lift_rate() && self.put_link_seconds(puts as f64) > 0.25
    }

    /// True if the rate of the links can be lifted for a load.
    pub(crate) fn can_lift_rate(&self) -> bool {
        self.shaper == Shaper::Emulator
            && self.node_rate_shares.is_empty()
            && self.front == Front::Direct
            && self.kind != TrialKind::Failover
    }

    /// The link from one node to another.
    pub(crate) fn node_link(&self) -> LinkConfig {
        let (delay_ms, jitter_ms) = (self.delay_ms, self.jitter_ms);
        LinkConfig { delay_ms, jitter_ms, ..self.losing(self.loss_percent) }
    }

    /// A link that loses this share of its datagrams, in bursts of the trial's mean length.
    fn losing(&self, percent: f64) -> LinkConfig {
        let loss = percent / 100.0;
        if self.loss_burst <= 1.0 || loss <= 0.0 || loss >= 1.0 {
            return LinkConfig { loss, ..LinkConfig::default() };
        }
        let burst_exit = 1.0 / self.loss_burst;
        let burst_enter = burst_exit * loss / (1.0 - loss);
        LinkConfig { burst_enter, burst_exit, burst_loss: 1.0, ..LinkConfig::default() }
    }

    /// Resets the parameters of rates if there is no rate, so that equal trials are written alike.
    pub(super) fn normalise_links(&mut self) {
        if self.link_model().is_none() {
            let Self { links, shaper, queue_bytes, .. } = Self::default();
            (self.links, self.shaper, self.queue_bytes) = (links, shaper, queue_bytes);
        }
    }

    /// True if all nodes must run on one machine, in whose memory they share their link.
    pub(crate) fn needs_one_machine(&self) -> bool {
        self.links == LinkModel::Shared
    }

    /// What is wrong with the links, if anything.
    pub(super) fn links_problem(&self) -> Option<String> {
        let is_kernel = self.shaper == Shaper::Kernel;
        let changes =
            self.faults.iter().any(|step| matches!(step.action.parse(), Ok(Fault::Rate(_))));
        let problem = if is_kernel && (changes || self.links == LinkModel::Egress) {
            "shaper 'kernel': only links 'duplex' and 'shared', at a bandwidth that no fault \
             changes"
        } else if self.links == LinkModel::Shared && !self.node_rate_shares.is_empty() {
            "node_rate_shares: a shared link has a single bandwidth; use links 'duplex'"
        } else if self.losing(self.loss_percent.max(self.client_loss_percent)).burst_enter > 1.0 {
            "loss_burst: the bursts are too short for this loss rate; increase it"
        } else {
            return None;
        };
        Some(problem.to_owned())
    }

    /// The queue to a peer, which must hold its window and what waits behind that.
    fn peer_queue_bytes(&self) -> u64 {
        let usual = TransportConfig::default().max_send_bytes_per_peer as u64;
        self.max_window_bytes.saturating_mul(2).max(usual)
    }

    /// The most bytes of large puts, and of large gets, that one generator has under way.
    pub(crate) fn client_bytes_in_flight(&self) -> Option<[usize; 2]> {
        let limits = Limits::default();
        let node_bytes = match usize::try_from(self.max_in_flight_bytes).ok()? {
            0 => InFlightLimit::usual_bound(&limits),
            bytes => bytes,
        };
        let queue_bytes = usize::try_from(self.peer_queue_bytes()).ok()?;
        Some(InFlightLimit::of_client(&limits, node_bytes, queue_bytes).map(|of| of.most_bytes()))
    }

    /// Writes the `[netem]` and `[transport]` tables of the trial's cluster.
    pub(super) fn write_links(&self, config: &mut ClusterConfig) {
        let datagram_bytes = self.datagram_bytes;
        EmulatedNetwork { datagram_bytes, ..EmulatedNetwork::default() }.write_to(config);
        let usual = TransportConfig::default().max_send_bytes_per_peer as u64;
        let queued = Some(self.peer_queue_bytes());
        let bounds = [
            ("max_window_bytes", self.max_window_bytes),
            (InFlightLimit::KEY, self.max_in_flight_bytes),
            ("max_send_bytes_per_peer", queued.filter(|bytes| *bytes > usual).unwrap_or(0)),
        ];
        let set = bounds.into_iter().filter(|(_, bytes)| *bytes > 0);
        if let Some(table) = config.tables.get_mut("transport").and_then(toml::Value::as_table_mut)
        {
            table.extend(set.map(|(key, bytes)| (key.to_owned(), bytes.cast_signed().into())));
            if !self.quorum_first {
                table.insert("quorum_first".to_owned(), false.into());
            }
        }
        let is_emulated = self.shaper == Shaper::Emulator;
        let rate_mbit = if is_emulated { self.rate_mbit } else { 0.0 };
        let mut network = tables::even_network(&config.members, &self.node_link(), rate_mbit);
        let model = if is_emulated { self.links } else { LinkModel::default() };
        let clients =
            LinkConfig { delay_ms: self.client_delay_ms, ..self.losing(self.client_loss_percent) };
        if is_emulated && self.link_model().is_some() {
            network.card.queue_bytes = self.queue_bytes;
        }
        unequal::add_to(&mut network, self, &config.members);
        let client_link = (model != LinkModel::Egress || !clients.is_clear()).then_some(clients);
        if client_link.is_some() {
            // These also reach the nodes that join later, and make the table keep its seed.
            (network.link, network.card.queue_bytes) = (self.node_link(), self.queue_bytes);
        }
        tables::set_netem(config, &network, self.seed);
        let sites = self.site_layout().map(|layout| layout.emulated(&config.members));
        Topology { model, client_link, sites }.write_to(config);
    }
}
