//! A node's HTTP endpoints: metrics for Prometheus, and the health checks `/ready` and `/leader`.
//!
//! HTTP runs on a thread of its own. Each response is made from a fresh report of the node.

use super::report::NodeReport;
use crate::http::{Response, head, serve};
use distkv_core::kv::{Role, Standing};
use distkv_core::replica::{Counter, Replica};
use std::fmt::Write as _;
use std::io;
use std::net::SocketAddr;
use tokio::sync::{mpsc, oneshot};

/// A request for a report: the channel on which the node sends it, with its counters and gauges.
pub(super) type Question = oneshot::Sender<(NodeReport, Vec<Counter>, Vec<Counter>)>;

/// The gauges of lag and redundancy. Only a leader has those of the whole cluster.
pub(super) fn redundancy(replica: &Replica) -> Vec<Counter> {
    let lag = replica.lag();
    let mut all = vec![
        (
            "values_to_repair",
            replica.values_to_repair(),
            "Values whose shards this node has yet to check or fetch.",
        ),
        ("behind", lag.is_some().into(), "1 while this node lags."),
        ("lacking_bytes", lag.map_or(0, |lag| lag.bytes), "Estimated lag of this node in bytes."),
        (
            "gained_values_per_second",
            lag.and_then(|lag| lag.gain).unwrap_or(0),
            "Catch-up rate of this node while it lags; 0 if it is not catching up.",
        ),
    ];
    if let Some(redundancy) = replica.redundancy() {
        let degraded = replica.configuration().ids().without(redundancy.counted).count();
        let weak = redundancy.weak_codes().map(|code| code.values).sum();
        all.extend([
            (
                "failures_survived",
                redundancy.survived.into(),
                "Failures that the least redundant value currently survives.",
            ),
            (
                "failures_tolerated",
                redundancy.tolerated.into(),
                "Failures that the code tolerates.",
            ),
            ("degraded_members", degraded.into(), "Members that are down or lack shards."),
            ("weak_values", weak, "Values that survive fewer failures until they are recoded."),
        ]);
    }
    all
}

/// Starts the HTTP thread at `address`. Returns the receiver of its requests for reports.
pub(super) fn listen(address: SocketAddr) -> io::Result<mpsc::Receiver<Question>> {
    let listener = std::net::TcpListener::bind(address)?;
    listener.set_nonblocking(true)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (ask, questions) = mpsc::channel(1);
    let serving = move || {
        runtime.block_on(async {
            let Ok(listener) = tokio::net::TcpListener::from_std(listener) else { return };
            serve(listener, move |path| answer(ask.clone(), path)).await;
        });
    };
    std::thread::Builder::new().name("distkv-http".to_owned()).spawn(serving)?;
    Ok(questions)
}

async fn answer(ask: mpsc::Sender<Question>, path: String) -> Option<Response> {
    if !["/metrics", "/ready", "/leader"].contains(&&path[..]) {
        return None;
    }
    let (question, report) = oneshot::channel();
    let report = match ask.send(question).await {
        Ok(()) => report.await.ok(),
        Err(_) => None,
    };
    let Some(report) = report else { return Some(Response::text(503, "stopping\n")) };
    Some(about(&report, &path))
}

fn about(
    (report, counters, gauges): &(NodeReport, Vec<Counter>, Vec<Counter>),
    path: &str,
) -> Response {
    let status = &report.status;
    let is_member = status.standing == Standing::Member && status.refused_by.is_empty();
    let leader = status.leader.filter(|_| is_member);
    match path {
        "/metrics" => Response::metrics(metrics(report, counters, gauges)),
        "/leader" if is_member && status.role == Role::Leader => Response::text(200, "leader\n"),
        "/ready" if leader.is_some() => Response::text(200, "ready\n"),
        _ => match leader {
            Some(leader) => Response::text(503, format!("n{leader} leads\n")),
            None => Response::text(503, "no leader is known\n"),
        },
    }
}

fn metrics(report: &NodeReport, counters: &[Counter], gauges: &[Counter]) -> String {
    let (status, log) = (&report.status, &report.log);
    let flag = |is_so: bool| f64::from(u8::from(is_so));
    let all: [(&str, &str, f64); 17] = [
        ("leader", "1 if this node is the leader.", flag(status.role == Role::Leader)),
        ("has_leader", "1 if a leader is known.", flag(status.leader.is_some())),
        ("applied_slot", "Last applied slot.", status.applied.0 as f64),
        ("chosen_slot", "Last slot known to be chosen.", status.chosen.0 as f64),
        ("keys", "Keys.", status.keys as f64),
        ("live_bytes", "Size of live keys and values.", status.live_bytes as f64),
        ("sessions", "Client sessions.", status.sessions as f64),
        ("disk_full", "1 if only deletes are accepted.", flag(status.disk_full)),
        ("refused_by_peers", "Peers that refuse this node.", status.refused_by.len() as f64),
        ("log_allocated_bytes", "Disk space used by the log.", log.allocated_bytes as f64),
        ("log_syncs_total", "Log syncs.", log.syncs as f64),
        ("log_written_bytes_total", "Bytes written to the log.", log.bytes_written as f64),
        ("sent_bytes_total", "Bytes sent to nodes and clients.", report.bytes_sent as f64),
        ("received_bytes_total", "Bytes received.", report.bytes_received as f64),
        ("resent_bytes_total", "Bytes retransmitted.", report.bytes_retransmitted as f64),
        ("cpu_seconds_total", "CPU time.", report.cpu_seconds),
        ("uptime_seconds", "Uptime.", report.uptime_seconds),
    ];
    let gauges = gauges.iter().map(|(name, value, help)| (*name, *help, *value as f64));
    let all =
        all.into_iter().chain(gauges).map(|(name, help, value)| (name.to_owned(), help, value));
    let counted = counters.iter().filter(|(_, _, help)| !help.is_empty());
    let counted =
        counted.map(|(name, count, help)| (format!("{name}_total"), *help, *count as f64));
    let mut text = String::new();
    for (name, help, value) in all.chain(counted) {
        let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
        let name = format!("distkv_node_{name}");
        head(&mut text, &name, kind, help);
        let _ = writeln!(text, "{name} {value}");
    }
    text
}
