//! The columns for a cluster at several sites: the least latencies, the traffic between the sites, and
//! what the loss of a site leaves.

use crate::metric::Metric;
use crate::result::TrialResult;
use crate::table::Field;
use distkv_core::resources::BYTES_BETWEEN_SITES;
use distkv_experiment::Parameters;
use distkv_experiment::sites::CREDIT;
use std::collections::BTreeSet;

/// The names and the headings.
pub(super) const COLUMNS: [(&str, &str); 5] = [
    ("least_get_ms", "get least"),
    ("least_put_ms", "put least"),
    ("kb_between_sites_per_op", "kB/op across"),
    ("service_survives_a_site", "service survives"),
    ("data_survives_a_site", "data survives"),
];

/// The [`COLUMNS`] of the trials of one point.
pub(super) fn fields(trials: &[&TrialResult]) -> [Field; COLUMNS.len()] {
    let trial = trials[0].trial.parameters();
    let Some(lost) = lost_with_a_site(&trial) else { return COLUMNS.map(|_| Field::Empty) };
    let least = |kind: &str, is_put: bool| {
        let is_made = Metric::percentile(kind, 50.0).estimate(trials).is_some();
        let ms = (trial.least_round_trips_ms(is_put) * 1e3).round() / 1e3;
        if is_made { Field::Named(ms.into(), ms.to_string()) } else { Field::Empty }
    };
    let bytes = Metric::Quantity(format!("{BYTES_BETWEEN_SITES}_per_op"));
    let bytes = Vec::from_iter(trials.iter().filter_map(|one| bytes.of(one)));
    let bears = |most: Option<u32>| most.is_some_and(|most| lost <= most as usize);
    let data = match () {
        () if bears(trial.spare_nodes()) => "yes",
        () if bears(trial.parsed_code().ok().map(|code| code.m().into())) => "older",
        () => "no",
    };
    [
        least("get", false),
        least("put", true),
        crate::stats::median(&bytes).map_or(Field::Empty, |bytes| Field::Number(bytes / 1e3)),
        Field::Text(if service_survives(&trial) == Some(true) { "yes" } else { "no" }.to_owned()),
        Field::Text(data.to_owned()),
    ]
}

/// The most nodes that are away when a site is lost; None without sites.
fn lost_with_a_site(trial: &Parameters) -> Option<usize> {
    let (layout, absent) = (trial.site_layout()?, trial.absent_nodes());
    let away = |site: &str| {
        let is_away = |node: &u8| absent.contains(node) || layout.site_of(*node) == site;
        (0..trial.nodes).filter(is_away).count()
    };
    (0..trial.nodes).map(|node| away(layout.site_of(node))).max()
}

/// True if the cluster goes on without any one site; None without sites, and for another store.
pub(crate) fn service_survives(trial: &Parameters) -> Option<bool> {
    Some(lost_with_a_site(trial)? <= trial.tolerated()? as usize)
}

/// The notes on the [`COLUMNS`] of these `points`, each with the name of its column.
pub(super) fn notes(points: &[Parameters]) -> Vec<(&'static str, String)> {
    let placed = Vec::from_iter(points.iter().filter(|point| !point.sites.is_empty()));
    let Some(first) = placed.first() else { return Vec::new() };
    let common = [
        (
            "the nodes take the sites",
            " in turn",
            BTreeSet::from_iter(placed.iter().map(|one| &one.sites)),
        ),
        ("the leader is in", "", BTreeSet::from_iter(placed.iter().map(|one| &one.leader_site))),
        ("the clients are in", "", BTreeSet::from_iter(placed.iter().map(|one| &one.client_site))),
    ];
    let common =
        common.iter().filter(|(.., all)| all.len() == 1).filter_map(|(before, after, all)| {
            Some(format!("{before} {}{after}", all.first()?.replace(',', ", ")))
        });
    let places = Some(Vec::from_iter(common).join("; ")).filter(|text| !text.is_empty());
    let credit =
        first.round_trips.is_empty().then(|| format!("The round trips are those of {CREDIT}."));
    let notes = [
        places.map(|text| crate::caption::capitalised(&text) + "."),
        placed.iter().any(|one| !one.absent_nodes().is_empty()).then(|| {
            "The failed nodes are at the sites that follow the leader's in that list.".to_owned()
        }),
        credit,
        Some(
            "'least' is the lowest latency in ms that the round trips allow. 'across' is the \
             traffic between sites, with that of clients. 'survives' is about the loss of any one \
             site; 'older' means that the newest puts may be lost, and the rest needs 'distkv \
             salvage'."
                .to_owned(),
        ),
    ];
    notes.into_iter().flatten().map(|note| ("configuration", note)).collect()
}
