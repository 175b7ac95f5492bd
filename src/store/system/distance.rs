//! Lets the timeouts of a cluster, and the waits of the programs around it, follow its round trips.
//!
//! The usual times suit round trips of up to half an election timeout. Beyond that they all grow by
//! one factor, which keeps their order. Whoever waits for a cluster takes that factor from its
//! election timeout, which every cluster file has.

use super::tables::{TableError, netem_config, transport_config};
use distkv_core::config::{ClusterConfig, Timing};
use distkv_core::netem::{LinkConfig, Topology};
use distkv_core::transport::TransportConfig;
use std::time::Duration;

/// The longest round trip that a cluster may have. The first put of a client takes up to ten, and the
/// library's usual deadline is 30 seconds.
pub const ROUND_TRIP_MS_MAX: f64 = 2000.0;

/// The longest emulated round trip between two nodes, or between a node and its clients.
///
/// # Errors
/// [`TableError`] if the emulated network is invalid.
pub fn emulated_round_trip_ms(cluster: &ClusterConfig) -> Result<f64, TableError> {
    let Some((netem, _)) = netem_config(cluster)? else { return Ok(0.0) };
    let Topology { client_link, sites, .. } =
        Topology::of(cluster).map_err(|problem| TableError { table: "netem", problem })?;
    let way_ms = |link: &LinkConfig| link.delay_ms + link.jitter_ms;
    // An address that is no node's stands for the clients.
    let between_sites = |one, other| {
        let sites = sites.as_ref()?;
        let [one, other] = [one, other].map(|address| {
            let node = sites.nodes.iter().find(|node| Some(node.address) == address);
            node.map_or(&sites.clients, |node| &node.site)
        });
        sites.round_trip_ms(one, other)
    };
    let mut longest = 0.0_f64;
    for (index, member) in cluster.members.iter().enumerate() {
        let one = member.address;
        let links = client_link.as_ref().map_or(way_ms(&netem.link), |link| 2.0 * way_ms(link));
        longest = longest.max(links + between_sites(Some(one), None).unwrap_or(0.0));
        for other in cluster.members[..index].iter().map(|other| other.address) {
            let links =
                way_ms(netem.link_between(one, other)) + way_ms(netem.link_between(other, one));
            longest = longest.max(links + between_sites(Some(one), Some(other)).unwrap_or(0.0));
        }
    }
    Ok(longest)
}

/// The reason why no cluster can have this round trip, if none can.
#[must_use]
pub fn too_far(round_trip_ms: f64) -> Option<String> {
    (round_trip_ms > ROUND_TRIP_MS_MAX).then(|| {
        format!(
            "the delays add up to a round trip of {round_trip_ms:.0} ms, and a cluster allows \
             {ROUND_TRIP_MS_MAX} ms"
        )
    })
}

/// Lengthens the timeouts of `cluster` as far as its emulated network, on top of a real round trip
/// of `real_ms`, needs it. None gets shorter, and leases that are off stay off.
///
/// # Errors
/// [`TableError`] if the round trip is too long, or a table is invalid.
pub fn fit_timeouts(cluster: &mut ClusterConfig, real_ms: f64) -> Result<(), TableError> {
    let round_trip_ms = emulated_round_trip_ms(cluster)? + real_ms;
    if let Some(problem) = too_far(round_trip_ms) {
        return Err(TableError { table: "netem", problem });
    }
    let (usual, usual_transport) = (Timing::default(), TransportConfig::default());
    let factor = 2.0 * round_trip_ms / usual.election_ms as f64;
    if factor <= 1.0 {
        return Ok(());
    }
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most tenfold")]
    let longer = |time: u64, usual: u64| time.max((usual as f64 * factor).round() as u64);
    let timing = &mut cluster.timing;
    timing.election_ms = longer(timing.election_ms, usual.election_ms);
    timing.resend_ms = longer(timing.resend_ms, usual.resend_ms);
    if timing.lease_ms > 0 {
        timing.lease_ms = longer(timing.lease_ms, usual.lease_ms);
    }
    let transport = transport_config(cluster)?;
    let times = [
        ("initial_rtt_us", longer(transport.initial_rtt_us, usual_transport.initial_rtt_us)),
        ("max_pto_us", longer(transport.max_pto_us, usual_transport.max_pto_us)),
        ("unreachable_ms", longer(transport.unreachable_ms, usual_transport.unreachable_ms)),
    ];
    let table = cluster.tables.entry("transport").or_insert_with(|| toml::Table::new().into());
    if let Some(table) = table.as_table_mut() {
        table.extend(times.map(|(key, time)| (key.to_owned(), time.cast_signed().into())));
    }
    Ok(())
}

/// The wait for one answer of a cluster with this `election` timeout: `usual`, but at least five
/// round trips. A new client needs two for a node's status, and more for a put.
#[must_use]
pub fn patience(election: Duration, usual: Duration) -> Duration {
    usual.max(election * 5 / 2)
}

/// The limit for something of many round trips, such as an election, which is `usual` for a near
/// cluster.
#[must_use]
pub fn stretched(election: Duration, usual: Duration) -> Duration {
    usual.mul_f64(election.div_duration_f64(Timing::default().election()).max(1.0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::launcher::loopback_members;
    use crate::system::tables::{EmulatedNetwork, check};
    use distkv_core::config::Policy;

    fn delayed(delay_ms: f64) -> ClusterConfig {
        let (code, members) = ("2+1".parse().unwrap(), loopback_members(3, None).unwrap());
        let mut cluster = ClusterConfig::new(7, Policy::Craft, code, members).unwrap();
        EmulatedNetwork { delay_ms, ..EmulatedNetwork::default() }.write_to(&mut cluster);
        cluster
    }

    #[test]
    fn timeouts_grow_with_the_round_trip_and_never_shrink() {
        let mut near = delayed(100.0);
        let before = near.to_toml();
        fit_timeouts(&mut near, 0.0).unwrap();
        assert_eq!(near.to_toml(), before);

        let mut far = delayed(200.0);
        fit_timeouts(&mut far, 80.0).unwrap();
        fit_timeouts(&mut far, 0.0).unwrap();
        let Timing { election_ms, resend_ms, lease_ms, .. } = far.timing;
        assert_eq!([election_ms, resend_ms, lease_ms], [960, 600, 720]);
        assert_eq!(transport_config(&far).unwrap().max_pto_us, 1_200_000);
        check(&ClusterConfig::from_toml(&far.to_toml()).unwrap()).unwrap();

        let error = fit_timeouts(&mut delayed(1001.0), 0.0).unwrap_err().to_string();
        assert!(error.contains("2002 ms"), "{error}");
    }
}
