//! A trial whose nodes are at several sites, and the distances that sites and unequal nodes add.

use super::{Parameters, TrialKind};
use crate::model::sites::{RoundTrips, SiteLayout, site_list};
use distkv_store::system::distance::too_far;

/// The round trips that a trial adds to those of `delay_ms` and `client_delay_ms`, in milliseconds.
pub(in crate::model) struct Distances<'a> {
    trial: &'a Parameters,
    layout: Option<SiteLayout>,
}

impl Parameters {
    /// The sites of the trial; None if it has none, or impossible ones.
    pub fn site_layout(&self) -> Option<SiteLayout> {
        self.checked_layout()?.ok()
    }

    fn checked_layout(&self) -> Option<Result<SiteLayout, String>> {
        let table = (!self.sites.is_empty()).then(|| RoundTrips::of_text(&self.round_trips))?;
        let places = (self.leader_site.as_str(), self.client_site.as_str());
        Some(table.and_then(|table| SiteLayout::new(&self.sites, places, &table)))
    }

    /// Names the sites of leader and clients, and keeps only the round trips that the trial has.
    pub(super) fn normalise_sites(&mut self) {
        self.sites = site_list(&self.sites);
        if !self.has_load() {
            self.leader_site.clear();
        }
        if self.sites.is_empty() {
            (self.leader_site, self.client_site, self.round_trips) = Default::default();
        } else if let Some(SiteLayout { leader, clients, round_trips, .. }) = self.site_layout() {
            (self.leader_site, self.client_site) = (leader, clients);
            if !self.round_trips.is_empty() {
                self.round_trips = round_trips.to_string();
            }
        }
    }

    /// Names a site that is unknown, or two that have no round trip.
    pub(super) fn site_name_problem(&self) -> Option<String> {
        self.checked_layout()?.err()
    }

    /// What else is wrong with the sites, if anything.
    pub(super) fn sites_problem(&self) -> Option<String> {
        let layout = self.site_layout()?;
        if !self.measures_distkv() {
            return Some(format!("store '{}': no emulated sites", self.store));
        }
        if self.kind == TrialKind::Replace {
            return Some("kind replace: a new node has no site; use kind rejoin".to_owned());
        }
        layout.first_leader(self.nodes).err()
    }

    /// The reason why the trial's nodes, or its clients, are too far apart for a cluster, if they are.
    pub(crate) fn too_far(&self) -> Option<String> {
        let all = Distances { trial: self, layout: self.site_layout() };
        let mut longest = 0.0_f64;
        for one in 0..self.nodes {
            longest = longest.max(2.0 * self.client_delay_ms + all.to_clients(one));
            for other in 0..one {
                longest =
                    longest.max(2.0 * (self.delay_ms + self.jitter_ms) + all.between(one, other));
            }
        }
        too_far(longest).filter(|_| self.measures_distkv() && self.kind != TrialKind::Codec)
    }

    /// The emulated round-trip time of each pair of nodes, in milliseconds. If the nodes are at
    /// several sites, only pairs at different sites count.
    pub fn node_round_trips_ms(&self) -> Vec<f64> {
        let distances = Distances { trial: self, layout: self.site_layout() };
        let site = |node| distances.layout.as_ref().map(|layout| layout.site_of(node));
        let has_one_site = (0..self.nodes).all(|node| site(node) == site(0));
        (0..self.nodes)
            .flat_map(|node| (0..node).map(move |other| (node, other)))
            .filter(|&(node, other)| has_one_site || site(node) != site(other))
            .map(|(node, other)| 2.0 * self.delay_ms + distances.between(node, other))
            .collect()
    }

    /// None if all links of the trial have the same delay.
    pub(in crate::model) fn distances(&self) -> Option<Distances<'_>> {
        let layout = self.site_layout();
        (layout.is_some() || !self.node_delays_ms.is_empty())
            .then_some(Distances { trial: self, layout })
    }
}

impl Distances<'_> {
    pub fn to_clients(&self, node: u8) -> f64 {
        let of = |layout: &SiteLayout| layout.round_trip_ms(&layout.clients, layout.site_of(node));
        self.layout.as_ref().map_or(0.0, of)
    }

    pub fn between(&self, one: u8, other: u8) -> f64 {
        let of =
            |layout: &SiteLayout| layout.round_trip_ms(layout.site_of(one), layout.site_of(other));
        let ends = 2.0 * (self.trial.node_delay_ms(one) + self.trial.node_delay_ms(other));
        if one == other { 0.0 } else { ends + self.layout.as_ref().map_or(0.0, of) }
    }

    /// The time until the nearest `count` other nodes have answered `node`.
    pub fn to_nearest(&self, node: u8, count: usize) -> f64 {
        let running = self.trial.running_nodes();
        let mut all: Vec<f64> = running.map(|other| self.between(node, other)).collect();
        all.sort_by(f64::total_cmp);
        all.get(count).copied().unwrap_or(0.0)
    }
}
