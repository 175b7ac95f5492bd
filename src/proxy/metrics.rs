//! The metrics of a proxy, and their text for Prometheus.

use crate::commands::{COMMANDS, Command};
use distkv_store::client::{AsyncClientStats, NodeLoad};
use distkv_store::http::head;
use std::fmt::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// A counter or a gauge.
#[derive(Debug, Default)]
pub struct Number(AtomicU64);

impl Number {
    /// Adds `more`.
    pub fn add(&self, more: u64) {
        self.0.fetch_add(more, Ordering::Relaxed);
    }

    /// Subtracts `less`, which must not exceed the value.
    pub fn take(&self, less: u64) {
        self.0.fetch_sub(less, Ordering::Relaxed);
    }

    /// The sum of what was added.
    pub fn value(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// A classic Prometheus histogram of durations.
#[derive(Debug, Default)]
pub struct Histogram {
    counts: [Number; BUCKETS.len() + 1],
    nanos: Number,
}

impl Histogram {
    /// Adds one duration.
    pub fn record(&self, time: Duration) {
        let seconds = time.as_secs_f64();
        let bucket = BUCKETS.partition_point(|(bound, _)| *bound < seconds);
        self.counts[bucket].add(1);
        self.nanos.add(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX));
    }

    fn write(&self, to: &mut String, name: &str, labels: &str) {
        let mut count = 0;
        let bounds = BUCKETS.iter().map(|(_, bound)| *bound).chain(["+Inf"]);
        for (bound, bucket) in bounds.zip(&self.counts) {
            count += bucket.value();
            let _ = writeln!(to, "{name}_bucket{{{labels},le=\"{bound}\"}} {count}");
        }
        let seconds = Duration::from_nanos(self.nanos.value()).as_secs_f64();
        let _ = writeln!(to, "{name}_sum{{{labels}}} {seconds}\n{name}_count{{{labels}}} {count}");
    }
}

/// The metrics of one proxy.
#[derive(Debug)]
pub struct Metrics {
    /// Open connections.
    pub connections: Number,
    /// Connections accepted.
    pub accepted: Number,
    /// Connections refused because there were too many.
    pub refused: Number,
    /// Connections cut because they were idle.
    pub idle: Number,
    /// Connections cut because they read answers or sent a long command too slowly.
    pub slow: Number,
    /// Connections cut because of invalid input or a failed TLS handshake.
    pub garbled: Number,
    /// Commands refused because too much was under way.
    pub overloaded: Number,
    /// Commands that were answered with an error.
    pub errors: Number,
    /// Bytes received from clients.
    pub received_bytes: Number,
    /// Bytes sent to clients.
    pub sent_bytes: Number,
    /// Durations of commands that read the store.
    pub reads: Histogram,
    /// Durations of commands that write to the store.
    pub writes: Histogram,
    /// Number of calls of each command, in the order of `COMMANDS`.
    commands: Vec<Number>,
}

impl Default for Metrics {
    fn default() -> Self {
        Self {
            connections: Number::default(),
            accepted: Number::default(),
            refused: Number::default(),
            idle: Number::default(),
            slow: Number::default(),
            garbled: Number::default(),
            overloaded: Number::default(),
            errors: Number::default(),
            received_bytes: Number::default(),
            sent_bytes: Number::default(),
            reads: Histogram::default(),
            writes: Histogram::default(),
            commands: COMMANDS.iter().map(|_| Number::default()).collect(),
        }
    }
}

impl Metrics {
    /// Adds one call of `command`.
    pub fn count(&self, command: &Command) {
        let index = COMMANDS.iter().position(|other| std::ptr::eq(other, command));
        if let Some(number) = index.and_then(|index| self.commands.get(index)) {
            number.add(1);
        }
    }

    /// Number of commands received, without unknown and malformed ones.
    #[must_use]
    pub fn commands(&self) -> u64 {
        self.commands.iter().map(Number::value).sum()
    }

    /// The text of all metrics; `memory_bytes` is the memory of requests and answers under way.
    #[must_use]
    pub fn text(&self, memory_bytes: usize) -> String {
        let mut to = String::new();
        let cut = "distkv_proxy_connections_cut_total";
        let single: [(&str, &str, &str, u64); 9] = [
            ("distkv_proxy_connections", "gauge", "Clients connected.", self.connections.value()),
            (
                "distkv_proxy_connections_accepted_total",
                "counter",
                "Connections accepted.",
                self.accepted.value(),
            ),
            (
                "distkv_proxy_connections_refused_total",
                "counter",
                "Connections rejected because of --max-clients.",
                self.refused.value(),
            ),
            (
                "distkv_proxy_overloaded_total",
                "counter",
                "Commands rejected because of overload.",
                self.overloaded.value(),
            ),
            (
                "distkv_proxy_errors_total",
                "counter",
                "Commands answered with an error.",
                self.errors.value(),
            ),
            (
                "distkv_proxy_received_bytes_total",
                "counter",
                "Bytes received from clients.",
                self.received_bytes.value(),
            ),
            (
                "distkv_proxy_sent_bytes_total",
                "counter",
                "Bytes sent to clients.",
                self.sent_bytes.value(),
            ),
            (
                "distkv_proxy_memory_bytes",
                "gauge",
                "Bytes of requests and responses in flight.",
                memory_bytes as u64,
            ),
            (cut, "counter", "Connections dropped, by reason.", 0),
        ];
        for (name, kind, help, value) in single {
            head(&mut to, name, kind, help);
            if name != cut {
                let _ = writeln!(to, "{name} {value}");
            }
        }
        let reasons = [("idle", &self.idle), ("slow", &self.slow), ("protocol", &self.garbled)];
        for (reason, count) in reasons {
            let _ = writeln!(to, "{cut}{{reason=\"{reason}\"}} {}", count.value());
        }
        let name = "distkv_proxy_commands_total";
        head(&mut to, name, "counter", "Commands, by name.");
        for (command, count) in COMMANDS.iter().zip(&self.commands).filter(|(_, n)| n.value() > 0) {
            let _ = writeln!(to, "{name}{{command=\"{}\"}} {}", command.name, count.value());
        }
        let name = "distkv_proxy_command_duration_seconds";
        head(&mut to, name, "histogram", "Command latency, from arrival to response.");
        self.reads.write(&mut to, name, "kind=\"read\"");
        self.writes.write(&mut to, name, "kind=\"write\"");
        to
    }
}

/// A metric of a node; `None` if it is unknown.
type OfNode = fn(&NodeLoad) -> Option<f64>;

/// Appends the metrics of the client library, with its view of the nodes.
pub fn write_cluster(to: &mut String, stats: &AsyncClientStats) {
    let total = &stats.total;
    let name = "distkv_client_requests_total";
    head(to, name, "counter", "Completed requests to the cluster, by outcome.");
    let outcomes = [("done", total.done), ("unknown", total.unknown), ("refused", total.failed)];
    for (outcome, count) in outcomes {
        let _ = writeln!(to, "{name}{{outcome=\"{outcome}\"}} {count}");
    }
    for (name, help, count) in [
        ("distkv_client_attempts_total", "Requests sent to nodes.", total.attempts),
        (
            "distkv_client_attempts_lost_total",
            "Requests to nodes that timed out.",
            total.attempts_lost,
        ),
        (
            "distkv_client_attempts_refused_total",
            "Requests to nodes that were rejected and retried.",
            total.refusals,
        ),
    ] {
        head(to, name, "counter", help);
        let _ = writeln!(to, "{name} {count}");
    }
    let of_nodes: [(&str, &str, OfNode); 3] = [
        ("distkv_client_node_latency_seconds", "Smoothed latency of eventual reads.", |node| {
            Some(node.latency.as_secs_f64()).filter(|latency| *latency > 0.0)
        }),
        ("distkv_client_node_outstanding", "Outstanding requests to a node.", |node| {
            Some(node.outstanding as f64)
        }),
        ("distkv_client_node_silent", "1 while a node is unresponsive.", |node| {
            Some(f64::from(u8::from(node.is_suspected)))
        }),
    ];
    for (name, help, value) in of_nodes {
        head(to, name, "gauge", help);
        for node in &stats.nodes {
            if let Some(value) = value(node) {
                let _ = writeln!(to, "{name}{{node=\"{}\"}} {value}", node.node);
            }
        }
    }
}

const BUCKETS: [(f64, &str); 15] = [
    (0.0001, "0.0001"),
    (0.00025, "0.00025"),
    (0.0005, "0.0005"),
    (0.001, "0.001"),
    (0.0025, "0.0025"),
    (0.005, "0.005"),
    (0.01, "0.01"),
    (0.025, "0.025"),
    (0.05, "0.05"),
    (0.1, "0.1"),
    (0.25, "0.25"),
    (0.5, "0.5"),
    (1.0, "1"),
    (2.5, "2.5"),
    (10.0, "10"),
];

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_core::types::NodeId;

    #[test]
    fn every_metric_is_described_once_and_buckets_add_up() {
        let metrics = Metrics::default();
        for micros in [50, 100, 101, 700, 20_000_000] {
            metrics.writes.record(Duration::from_micros(micros));
        }
        metrics.count(&COMMANDS[0]);
        let text = metrics.text(7);
        let prefix = "distkv_proxy_command_duration_seconds_bucket{kind=\"write\",le=";
        for (bound, count) in [("0.0001", 2), ("0.00025", 3), ("0.001", 4), ("10", 4), ("+Inf", 5)]
        {
            assert!(text.contains(&format!("{prefix}\"{bound}\"}} {count}\n")), "{bound}: {text}");
        }
        assert!(text.contains("distkv_proxy_commands_total{command=\"get\"} 1\n"));
        let mut described: Vec<&str> = text.lines().filter(|l| l.starts_with("# TYPE")).collect();
        let count = described.len();
        described.sort_unstable();
        described.dedup();
        assert_eq!(described.len(), count);
    }

    #[test]
    fn an_unknown_latency_is_left_out() {
        let node = |id, latency| NodeLoad {
            node: NodeId(id),
            latency,
            outstanding: 0,
            is_suspected: false,
        };
        let nodes = vec![node(0, Duration::ZERO), node(1, Duration::from_millis(500))];
        let mut text = String::new();
        write_cluster(&mut text, &AsyncClientStats { nodes, ..AsyncClientStats::default() });
        let name = "distkv_client_node_latency_seconds{";
        let told: Vec<&str> = text.lines().filter(|line| line.starts_with(name)).collect();
        assert_eq!(told, ["distkv_client_node_latency_seconds{node=\"n1\"} 0.5"]);
    }
}
