//! The faults and limits of an emulated network, per directed link and per network card.
//!
//! A field that is 0 or absent has no effect. Times are in milliseconds and may have fractions.

use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::time::Duration;

/// The emulated properties of a link between two nodes, in one direction.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct LinkConfig {
    /// Packet loss probability (0 to 1) outside loss bursts.
    pub loss: f64,
    /// Probability per datagram that a loss burst begins (Gilbert-Elliott model).
    pub burst_enter: f64,
    /// Probability per datagram that a loss burst ends.
    pub burst_exit: f64,
    /// Packet loss probability during a loss burst.
    pub burst_loss: f64,
    /// One-way propagation delay.
    pub delay_ms: f64,
    /// Maximum random deviation above or below `delay_ms`. Delays are uniformly distributed over
    /// this range, so jitter also reorders datagrams.
    pub jitter_ms: f64,
    /// Probability that a datagram is reordered by delaying it for an additional `reorder_ms`.
    pub reorder: f64,
    /// Additional delay of a reordered datagram.
    pub reorder_ms: f64,
    /// Probability that a datagram is delivered twice.
    pub duplicate: f64,
    /// Probability that one to three bits of a datagram are flipped.
    pub corrupt: f64,
    /// Bandwidth in Mbit/s. 0 means unlimited.
    pub rate_mbit: f64,
    /// Capacity of the queue of a bandwidth-limited link. Datagrams that do not fit are dropped. 0
    /// selects 256 KiB.
    pub queue_bytes: u64,
    /// Maximum datagram size. Larger datagrams are dropped silently. 0 means unlimited.
    pub longest_bytes: u64,
    /// Whether the link drops all datagrams, which emulates a network partition in this direction.
    pub down: bool,
}

/// The network card of a node. [`super::LinkModel`] says which traffic shares it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct CardConfig {
    /// Bandwidth in Mbit/s; 0 is unlimited.
    pub rate_mbit: f64,
    /// Most bytes that wait for the bandwidth; further datagrams are dropped. 0 is 1 MiB.
    pub queue_bytes: u64,
}

/// The settings of one link, or of all links of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LinkOverride {
    /// The sender; `None` for any.
    #[serde(default)]
    pub from: Option<SocketAddr>,
    /// The receiver; `None` for any.
    #[serde(default)]
    pub to: Option<SocketAddr>,
    /// The faults and limits of the link.
    pub link: LinkConfig,
}

/// The settings of one node's card.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CardOverride {
    /// Address of the node.
    pub node: SocketAddr,
    /// Its bandwidth and queue.
    pub card: CardConfig,
}

/// Configuration of the whole network.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct NetemConfig {
    /// The settings of links without an override.
    pub link: LinkConfig,
    /// Overrides for links. The last one that matches counts.
    pub links: Vec<LinkOverride>,
    /// The settings of cards without an override.
    pub card: CardConfig,
    /// Overrides for cards.
    pub cards: Vec<CardOverride>,
    /// Most bytes in flight over all links; further datagrams are dropped.
    pub max_queued_bytes: usize,
    /// Most links for which state (bursts, queues) is kept.
    pub max_links: usize,
}

impl Default for NetemConfig {
    fn default() -> Self {
        Self {
            link: LinkConfig::default(),
            links: Vec::new(),
            card: CardConfig::default(),
            cards: Vec::new(),
            max_queued_bytes: 256 << 20,
            max_links: 1 << 16,
        }
    }
}

/// An impossible setting of the network.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum NetemConfigError {
    #[error("netem: {field} = {value} must be a probability, from 0 to 1")]
    NotAProbability { field: &'static str, value: f64 },
    #[error("netem: {field} = {value} must be from 0 to {high}")]
    OutOfRange { field: &'static str, value: f64, high: f64 },
    #[error("netem: rate_mbit = {value} blocks all traffic; cut the link, or use 0 for no limit")]
    TooSlow { value: f64 },
}

impl CardConfig {
    /// Checks every field.
    pub fn validate(&self) -> Result<(), NetemConfigError> {
        check_rate(self.rate_mbit)
    }
}

impl NetemConfig {
    /// Checks every field.
    pub fn validate(&self) -> Result<(), NetemConfigError> {
        let links = self.links.iter().map(|link| &link.link);
        links.chain([&self.link]).try_for_each(LinkConfig::validate)?;
        let cards = self.cards.iter().map(|card| &card.card);
        cards.chain([&self.card]).try_for_each(CardConfig::validate)
    }

    /// The settings of the link from `from` to `to`.
    pub fn link_between(&self, from: SocketAddr, to: SocketAddr) -> &LinkConfig {
        let matches = |link: &&LinkOverride| {
            link.from.is_none_or(|address| address == from)
                && link.to.is_none_or(|address| address == to)
        };
        self.links.iter().rev().find(matches).map_or(&self.link, |link| &link.link)
    }

    /// The settings of the card of `node`.
    pub fn card_of(&self, node: SocketAddr) -> &CardConfig {
        let found = self.cards.iter().rev().find(|card| card.node == node);
        found.map_or(&self.card, |card| &card.card)
    }
}

impl LinkConfig {
    /// Checks every field.
    pub fn validate(&self) -> Result<(), NetemConfigError> {
        let probabilities = [
            ("loss", self.loss),
            ("burst_enter", self.burst_enter),
            ("burst_exit", self.burst_exit),
            ("burst_loss", self.burst_loss),
            ("reorder", self.reorder),
            ("duplicate", self.duplicate),
            ("corrupt", self.corrupt),
        ];
        for (field, value) in probabilities {
            if !(0.0..=1.0).contains(&value) {
                return Err(NetemConfigError::NotAProbability { field, value });
            }
        }
        check_range("delay_ms", self.delay_ms)?;
        check_range("jitter_ms", self.jitter_ms)?;
        check_range("reorder_ms", self.reorder_ms)?;
        check_rate(self.rate_mbit)
    }

    /// True if datagrams pass unchanged and without delay.
    pub fn is_clear(&self) -> bool {
        let Self {
            loss,
            burst_enter,
            delay_ms,
            jitter_ms,
            reorder,
            duplicate,
            corrupt,
            rate_mbit,
            longest_bytes,
            down,
            burst_exit: _,
            burst_loss: _,
            reorder_ms: _,
            queue_bytes: _,
        } = self;
        let numbers =
            [loss, burst_enter, delay_ms, jitter_ms, reorder, duplicate, corrupt, rate_mbit];
        !down && *longest_bytes == 0 && numbers.iter().all(|number| **number == 0.0)
    }
}

pub(super) fn millis(value_ms: f64) -> Duration {
    Duration::from_secs_f64(value_ms.clamp(0.0, MAX_NUMBER) / 1000.0)
}

const MAX_NUMBER: f64 = 1e7;

/// One bit per second.
const LEAST_RATE_MBIT: f64 = 1e-6;

fn check_rate(rate_mbit: f64) -> Result<(), NetemConfigError> {
    if rate_mbit > 0.0 && rate_mbit < LEAST_RATE_MBIT {
        return Err(NetemConfigError::TooSlow { value: rate_mbit });
    }
    check_range("rate_mbit", rate_mbit)
}

fn check_range(field: &'static str, value: f64) -> Result<(), NetemConfigError> {
    if (0.0..=MAX_NUMBER).contains(&value) {
        Ok(())
    } else {
        Err(NetemConfigError::OutOfRange { field, value, high: MAX_NUMBER })
    }
}
