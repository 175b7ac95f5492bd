//! Trials of a store that a program of the user starts, which has a `command`.
//!
//! The program either loads and measures its store, and prints one JSON object, a [`CommandReport`].
//! Or it prints an address of the Redis protocol, and our generator does so.

use super::load;
use crate::hosts::kernel::KernelLinks;
use crate::machine::times::MachineTimes;
use crate::model::error::{TrialError, failed};
use crate::model::quantity::{self, OPERATION_KINDS};
use crate::model::result::{NodeResources, PhaseResult, StoredLatency, TrialOutcome};
use crate::model::trial::Parameters;
use crate::systems::external::ExternalTestedStore;
use crate::systems::program::{Program, VERSION};
use crate::systems::stores::find_program;
use distkv_bench::{CancelFlag, Phase, decode_histogram};
use hdrhistogram::Histogram;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Runs the command of `trial`, with its files in `dir`. `supervisor` is a `distkv` program.
///
/// # Errors
/// As for [`super::TrialLauncher::run`]. The message of a failure names the command, and
/// the expected output if the output is invalid.
pub(super) fn measure(
    trial: &Parameters,
    supervisor: Option<&Path>,
    links: Option<&Arc<KernelLinks>>,
    dir: &Path,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let limit = trial.estimated_time() * 10 + LEAST_LIMIT;
    let program = Program::start(trial, supervisor, links.map(Arc::as_ref), dir);
    let outcome = program.and_then(|program| follow(program, trial, links, limit, cancel));
    outcome.map_err(|error| match error {
        TrialError::Failed(reason) => failed(format!("'{}': {reason}", trial.command)),
        TrialError::Cancelled | TrialError::Skipped(_) => error,
    })
}

/// The reason why the trial is skipped, if a program that it `needs` is not installed.
pub(super) fn missing(trial: &Parameters) -> Option<String> {
    let needed = trial.needs.split([',', ' ']).filter(|name| !name.is_empty());
    let needed = needed.map(|name| name.split_once('=').unwrap_or((name, name)));
    let absent = needed.filter(|(program, _)| find_program(program).is_none());
    let packages = Vec::from_iter(absent.map(|(_, package)| package)).join(" ");
    let name = trial.own_store_name().filter(|_| !packages.is_empty())?;
    Some(format!("{name}: skipped, not installed (packages: {packages})"))
}

/// Reads what `program` prints, until it ends or hands its store over.
fn follow(
    mut program: Program,
    trial: &Parameters,
    links: Option<&Arc<KernelLinks>>,
    limit: Duration,
    cancel: &CancelFlag,
) -> Result<TrialOutcome, TrialError> {
    let count = || {
        let mut nodes = Vec::new();
        links.iter().try_for_each(|links| links.count_bytes(&mut nodes)).map_err(failed)?;
        Ok::<_, TrialError>((nodes, MachineTimes::now()))
    };
    let (mut said, mut at_begin, mut at_report) = (String::new(), None, None);
    while let Some(line) = program.next_line(limit, cancel)? {
        if line.starts_with("redis://") {
            let shown = distkv_bench::targets::without_password(line.trim());
            let wrong = |_| failed(format!("'{shown}' is not of the form redis://HOST:PORT"));
            let address = line.trim().parse().map_err(wrong)?;
            let mut store =
                ExternalTestedStore::of_program(program, &address, trial, links, cancel)?;
            return load::run(&mut store, trial, None, cancel);
        } else if line.trim() == "begin" {
            at_begin = Some(count()?);
        } else if !line.starts_with(VERSION) && !line.trim().is_empty() {
            if said.is_empty() {
                at_report = Some(count()?);
            }
            said += &line;
        }
    }
    let ((before, begun), (after, ended)) = (at_begin.unzip(), at_report.unzip());
    let on_links = NodeResources::between(&before.unwrap_or_default(), after.unwrap_or_default());
    let report = serde_json::from_str::<CommandReport>(&said).map_err(|error| error.to_string());
    let phase = report.and_then(|report| report.into_phase(trial, on_links));
    let mut phase = phase.map_err(|reason| {
        let begin: String = said.trim().chars().take(SHOWN_CHARS).collect();
        failed(format!(
            "{reason}; expected one JSON object like {EXAMPLE} or a line redis://HOST:PORT on \
             standard output, which begins with '{begin}'"
        ))
    })?;
    if let Some((begun, ended)) = begun.zip(ended) {
        phase.numbers.extend(ended.since(begun).numbers());
    }
    Ok(TrialOutcome { phases: vec![phase], ..TrialOutcome::default() })
}

/// The JSON object that the program prints.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct CommandReport {
    /// Length of the measurement.
    seconds: f64,
    /// Operations that succeeded in this time.
    operations: u64,
    /// Operations that failed in this time.
    #[serde(default)]
    errors: u64,
    /// Latencies of all successful operations, or of a sample, by kind of operation.
    #[serde(default)]
    latencies_us: BTreeMap<String, CommandLatencies>,
    /// CPU time of all nodes, user and system.
    cpu_seconds: Option<f64>,
    /// Bytes that all nodes wrote to disk.
    bytes_written: Option<u64>,
    /// Bytes that all nodes sent.
    bytes_sent: Option<u64>,
    /// Disk space that all nodes have allocated at the end.
    bytes_on_disk: Option<u64>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum CommandLatencies {
    /// One number per operation.
    Each(Vec<f64>),
    /// A histogram in HdrHistogram V2 format, in base64.
    Histogram(String),
}

impl CommandReport {
    /// Names a number that no measurement can have given.
    fn absurdity(&self, trial: &Parameters) -> Option<String> {
        let bytes = |count: Option<u64>| count.unwrap_or(0) as f64;
        let all = self.operations as f64 + self.errors as f64;
        let bounds = [
            ("seconds", self.seconds, 1e7),
            ("operations and errors per second", all / self.seconds, 1e9),
            ("the bytes of all operations", all * trial.value_bytes as f64, BYTES_MAX),
            ("cpu_seconds", self.cpu_seconds.unwrap_or(0.0), 1e10),
            ("bytes_written", bytes(self.bytes_written), BYTES_MAX),
            ("bytes_sent", bytes(self.bytes_sent), BYTES_MAX),
            ("bytes_on_disk", bytes(self.bytes_on_disk), BYTES_MAX),
        ];
        let (name, number, most) = bounds.into_iter().find(|(_, number, most)| number > most)?;
        Some(format!("{name}: {number:.1e} is implausible; the maximum is {most:e}"))
    }

    /// `nodes` have the bytes that crossed the kernel's links; there are none without these.
    fn into_phase(
        self,
        trial: &Parameters,
        mut nodes: Vec<NodeResources>,
    ) -> Result<PhaseResult, String> {
        if !(self.seconds.is_finite() && self.seconds > 0.0) {
            return Err(format!("seconds is {}, not above 0", self.seconds));
        }
        if let Some(absurdity) = self.absurdity(trial) {
            return Err(absurdity);
        }
        let cpu_seconds = self.cpu_seconds.unwrap_or(0.0);
        if cpu_seconds < 0.0 {
            return Err(format!("cpu_seconds is {cpu_seconds}, below 0"));
        }
        let mut latency = BTreeMap::new();
        for (kind, latencies) in self.latencies_us {
            if !OPERATION_KINDS.contains(&kind.as_str()) {
                let known = OPERATION_KINDS.join(", ");
                return Err(format!("latencies_us has '{kind}', which is not one of {known}"));
            }
            let summary =
                latencies.summary().map_err(|why| format!("latencies_us.{kind}: {why}"))?;
            latency.insert(kind, summary);
        }
        let is_counted = self.bytes_sent.is_some() || !nodes.is_empty();
        if self.bytes_sent.is_some() || nodes.is_empty() {
            let (role, bytes_sent) = (quantity::STORE.to_owned(), self.bytes_sent.unwrap_or(0));
            nodes = vec![NodeResources { role, bytes_sent, ..NodeResources::default() }];
        }
        // The first node has the sums of all.
        nodes[0].cpu_seconds = cpu_seconds;
        nodes[0].bytes_written = self.bytes_written.unwrap_or(0);
        nodes[0].allocated_bytes = self.bytes_on_disk.unwrap_or(0);
        // Without a count of bytes, figures must not show 0 bytes per user byte, so the user bytes
        // are 0 as well. The number of writes is known only if all operations are puts.
        let has_only_puts = trial.workload.is_empty() && trial.read_share <= 0.0;
        let written = (is_counted && has_only_puts).then_some(self.operations);
        let live = self.bytes_on_disk.map(|_| trial.records);
        Ok(PhaseResult {
            name: Phase::Run.to_string(),
            seconds: self.seconds,
            operations: self.operations,
            throughput_ops_per_s: self.operations as f64 / self.seconds,
            user_bytes_written: written.unwrap_or(0) * trial.value_bytes,
            live_user_bytes: live.unwrap_or(0) * trial.value_bytes,
            errors: self.errors,
            latency,
            nodes,
            ..PhaseResult::default()
        })
    }
}

impl CommandLatencies {
    fn summary(self) -> Result<StoredLatency, String> {
        let histogram = match self {
            Self::Each(all) => {
                let mut histogram = Histogram::<u64>::new(3).map_err(|error| error.to_string())?;
                for us in all {
                    let span = Duration::try_from_secs_f64(us.round() / 1e6);
                    let micros =
                        span.map_err(|_| format!("{us} is not a valid latency"))?.as_micros();
                    let micros = u64::try_from(micros).map_err(|error| error.to_string())?;
                    histogram.record(micros).map_err(|error| error.to_string())?;
                }
                histogram
            }
            Self::Histogram(text) => decode_histogram(&text).map_err(|error| error.to_string())?,
        };
        if histogram.max() > LATENCY_US_MAX {
            return Err(format!("{} is not a valid latency", histogram.max()));
        }
        StoredLatency::of(&histogram)
    }
}

const EXAMPLE: &str =
    r#"{"seconds": 1.5, "operations": 3, "latencies_us": {"put": [410, 395, 1020]}}"#;
/// The time limit is ten times the expected time of the trial, plus this time.
const LEAST_LIMIT: Duration = Duration::from_secs(60);
const SHOWN_CHARS: usize = 200;
const BYTES_MAX: f64 = 1e16;
/// A day.
const LATENCY_US_MAX: u64 = 86_400_000_000;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::trial::store::CommandLine;
    use crate::systems::program::{POLL_INTERVAL, printed_version};

    fn trial(command: &str) -> Parameters {
        let (store, command) = ("command".to_owned(), CommandLine::Shell(command.to_owned()));
        let mut trial = Parameters { store, command, ..Parameters::default() };
        trial.normalise();
        assert_eq!(trial.problem(), None);
        trial
    }

    fn measured(command: &str) -> Result<PhaseResult, String> {
        let dir = tempfile::tempdir().unwrap();
        let outcome = measure(&trial(command), None, None, dir.path(), &CancelFlag::default());
        outcome.map(|outcome| outcome.phases[0].clone()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_program_is_told_the_parameters_and_says_what_it_measured() {
        let phase = measured(
            r#"cd "$DISTKV_DIR" && cat <<END
{"seconds": 2, "operations": $DISTKV_RECORDS, "bytes_sent": $DISTKV_VALUE_BYTES,
 "cpu_seconds": 0.5, "bytes_written": 8192,
 "latencies_us": {"put": [100, 300.4, 200]}}
END
"#,
        )
        .unwrap();
        assert_eq!((phase.operations, phase.throughput_ops_per_s), (100, 50.0));
        let put = &phase.latency["put"];
        assert_eq!((put.count, put.p50_us, put.max_us), (3, 200, 300));
        assert_eq!((phase.nodes[0].bytes_sent, phase.user_bytes_written), (4096, 409_600));
        assert_eq!((phase.nodes[0].cpu_seconds, phase.nodes[0].bytes_written), (0.5, 8192));
        assert_eq!(phase.live_user_bytes, 0, "nobody counted what is on disk");
        let whole = format!(
            "echo '{{\"seconds\": 1, \"operations\": 3, \"latencies_us\": {{\"get\": \"{}\"}}}}'",
            put.histogram_v2_base64
        );
        assert_eq!(measured(&whole).unwrap().latency["get"], *put);
    }

    #[test]
    fn an_absurd_report_is_refused() {
        for numbers in [
            r#""seconds": 1, "operations": 18446744073709551615"#,
            r#""seconds": 1, "operations": 1, "errors": 18446744073709551615"#,
            r#""seconds": 1e-300, "operations": 5"#,
            r#""seconds": 1e300, "operations": 5"#,
            r#""seconds": 1, "operations": 5, "bytes_sent": 18446744073709551615"#,
        ] {
            let error = measured(&format!("echo '{{{numbers}}}'")).unwrap_err();
            assert!(error.contains("is implausible"), "{error}");
        }
    }

    #[test]
    fn the_script_for_ceph_refuses_a_parameter_that_it_would_ignore() {
        let dir = tempfile::tempdir().unwrap();
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/ceph.sh");
        let line = format!("DISTKV_NAMESPACES=none DISTKV_ADDRESSES=none bash '{script}'");
        let trial = Parameters { durability: "os".into(), ..trial(&line) };
        let error = measure(&trial, None, None, dir.path(), &CancelFlag::default()).unwrap_err();
        assert!(error.to_string().contains("would ignore durability"), "{error}");
    }

    #[test]
    fn a_program_may_tell_its_version_and_need_others() {
        let dir = tempfile::tempdir().unwrap();
        let told = trial(r#"printf 'version 1.2\nbegin\n{"seconds": 1,\n"operations": 4}'"#);
        let outcome = measure(&told, None, None, dir.path(), &CancelFlag::default()).unwrap();
        assert_eq!(outcome.phases[0].operations, 4);
        assert_eq!(printed_version(dir.path()).unwrap(), "1.2");
        let needing = |needs: &str| {
            missing(&Parameters { store: "Mine".into(), needs: needs.into(), ..told.clone() })
        };
        assert_eq!(needing("sh=dash"), None);
        assert_eq!(
            needing("no-such, sh, none-such=its-package").unwrap(),
            "Mine: skipped, not installed (packages: no-such its-package)"
        );
    }

    #[test]
    fn errors_name_the_program_and_the_expected_output() {
        let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let gone = format!("echo redis://{}", server.local_addr().unwrap());
        std::thread::spawn(move || server.incoming().for_each(drop));
        for (command, why) in [
            ("echo hello", "expected one JSON object"),
            ("true", "EOF"),
            ("echo '{\"seconds\": 1}'", "operations"),
            ("echo '{\"seconds\": 0, \"operations\": 1}'", "not above 0"),
            ("echo '{\"seconds\": 1, \"operations\": 1, \"ops\": 1}'", "`ops`"),
            ("echo '{\"seconds\": 1, \"operations\": 1, \"cpu_seconds\": -1}'", "below 0"),
            (
                "echo '{\"seconds\": 1, \"operations\": 1, \"latencies_us\": {\"set\": []}}'",
                "not one of put",
            ),
            ("echo no disk >&2; exit 3", "exit code 3; its standard error ends with:\nno disk"),
            (&gone, "keep it running after it prints the address"),
            ("echo redis://nowhere", "not of the form redis://HOST:PORT"),
            ("kill -9 $$", "signal 9"),
            ("no-such-program", "exit code 127"),
        ] {
            let said = measured(command).unwrap_err();
            assert!(said.starts_with(&format!("'{command}': ")) && said.contains(why), "{said}");
        }
    }

    #[test]
    fn what_a_program_has_started_ends_with_the_trial() {
        let dir = tempfile::tempdir().unwrap();
        let has_ended = || {
            let pid = std::fs::read_to_string(dir.path().join("data/left")).unwrap();
            // A killed process ends only when the kernel schedules it again, and its new parent may
            // not have reaped it yet.
            (0..1000).any(|_| {
                std::thread::sleep(POLL_INTERVAL);
                let process = procfs::process::Process::new(pid.trim().parse().unwrap());
                !process.is_ok_and(|process| process.is_alive())
            })
        };
        let left = "cd \"$DISTKV_DIR\"; sleep 1000 & echo $! > left";
        let done = format!("{left}; echo '{{\"seconds\": 1, \"operations\": 1}}'");
        measure(&trial(&done), None, None, dir.path(), &CancelFlag::default()).unwrap();
        assert!(has_ended());
        let late = trial(&format!("{left}; sleep 1000"));
        let limit = Duration::from_millis(500);
        let program = Program::start(&late, None, None, dir.path()).unwrap();
        let said = follow(program, &late, None, limit, &CancelFlag::default()).unwrap_err();
        let said = said.to_string();
        assert!(said.contains("no result within 0 s") && has_ended(), "{said}");
        let cancel = CancelFlag::default();
        cancel.cancel();
        let stopped = measure(&late, None, None, dir.path(), &cancel);
        assert!(matches!(stopped, Err(TrialError::Cancelled)), "{stopped:?}");
    }
}
