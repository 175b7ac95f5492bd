//! Process utilities: resource usage, niceness, open-file limits, termination signals and random
//! numbers.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustix::rand::{GetRandomFlags, getrandom};
use std::ffi::CString;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use tokio::signal::unix::{SignalKind, signal};

/// The CPU time and memory usage of a process.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct ProcessUsage {
    /// User and system CPU time, in seconds.
    pub cpu_seconds: f64,
    /// Peak resident set size, in bytes.
    pub peak_rss_bytes: u64,
    /// Current resident set size, in bytes.
    pub rss_bytes: u64,
}

/// Reads the resource usage of process `pid`, or of the current process for `None`, from `/proc`.
/// Unavailable values are 0.
#[must_use]
pub fn usage(pid: Option<u32>) -> ProcessUsage {
    let name = pid.map_or_else(|| "self".to_owned(), |pid| pid.to_string());
    let read = |file: &str| {
        std::fs::read_to_string(PathBuf::from("/proc").join(&name).join(file)).unwrap_or_default()
    };
    let status = read("status");
    let kib = |key: &str| {
        let rest = status.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(':'));
        let number = rest.and_then(|rest| rest.split_whitespace().next()?.parse::<u64>().ok());
        number.unwrap_or(0) * 1024
    };
    ProcessUsage {
        cpu_seconds: cpu_seconds(&read("stat")).unwrap_or(0.0),
        peak_rss_bytes: kib("VmHWM"),
        rss_bytes: kib("VmRSS"),
    }
}

/// Returns a path to the running binary that stays valid for the lifetime of the process, even if a
/// build or an upgrade replaces the file.
///
/// # Errors
/// Fails if the operating system does not report the path.
pub fn own_program() -> std::io::Result<PathBuf> {
    let file = std::env::current_exe()?;
    // A container may see the `/proc` of its host, where this process has another number.
    let pinned = Path::new("/proc").join(std::fs::read_link("/proc/self")?).join("exe");
    let inode = |path: &Path| path.metadata().ok().map(|metadata| (metadata.dev(), metadata.ino()));
    // Under an emulator such as valgrind, the link leads to the emulator.
    Ok(if file.exists() && inode(&file) != inode(&pinned) { file } else { pinned })
}

/// Restores the name of a process that was started through [`own_program`], so that `ps` and
/// `pkill` see the name of the binary instead of `exe`.
pub fn restore_name() {
    let file = file_of(Path::new("/proc/self/exe"));
    if rustix::thread::name().is_ok_and(|name| name.as_bytes() == b"exe")
        && let Ok(name) = CString::new(file.file_name().unwrap_or_default().as_encoded_bytes())
    {
        let _ = rustix::thread::set_name(&name);
    }
}

/// The file behind a path of [`own_program`], as people know it. Any other path stays as it is.
fn file_of(program: &Path) -> PathBuf {
    let target = program.starts_with("/proc").then(|| std::fs::read_link(program).ok()).flatten();
    let known = |target: PathBuf| target.to_string_lossy().trim_end_matches(" (deleted)").into();
    target.map_or_else(|| program.to_owned(), known)
}

/// Returns a command that runs `program` at the niceness `nice` (0 to 19).
///
/// The POSIX `nice` utility applies the niceness to all threads from the start. The id of the child
/// process is that of `program`.
#[must_use]
pub fn command(program: &Path, nice: u8) -> Command {
    if nice == 0 {
        let mut command = Command::new(program);
        command.arg0(file_of(program));
        return command;
    }
    let mut command = Command::new("nice");
    command.arg("-n").arg(nice.to_string()).arg(program);
    command
}

/// Raises the open-file limit of this process to `wanted`, as far as the hard limit allows. Returns
/// the resulting limit, capped at `wanted`.
#[must_use]
pub fn allow_open_files(wanted: usize) -> usize {
    let limit = getrlimit(Resource::Nofile);
    let wanted = wanted as u64;
    if limit.current.is_some_and(|current| current < wanted) {
        let current = Some(limit.maximum.map_or(wanted, |maximum| maximum.min(wanted)));
        let _ = setrlimit(Resource::Nofile, Rlimit { current, maximum: limit.maximum });
    }
    let allowed = getrlimit(Resource::Nofile).current.unwrap_or(wanted).min(wanted);
    usize::try_from(allowed).unwrap_or(usize::MAX)
}

/// A signal that asks a process to terminate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopSignal {
    /// SIGINT, which Ctrl-C sends.
    Interrupt,
    /// SIGTERM, which `kill` sends.
    Terminate,
    /// SIGHUP, which is sent when the terminal closes.
    HangUp,
}

/// Calls `handle` on a dedicated thread whenever one of `signals` arrives, instead of terminating
/// the process.
///
/// If SIGHUP was ignored when the process started, as under `nohup`, it stays ignored. SIGINT is
/// handled even if it was ignored: shells make background jobs ignore Ctrl-C, but a SIGINT that is
/// sent to such a job is intentional.
///
/// # Errors
/// Fails if a thread or file descriptor cannot be created.
pub fn on_signals(
    signals: &[StopSignal],
    handle: impl Fn(StopSignal) + Send + Sync + 'static,
) -> std::io::Result<()> {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let handle = Arc::new(handle);
    for which in signals.iter().copied() {
        let kind = match which {
            StopSignal::Interrupt => SignalKind::interrupt(),
            StopSignal::Terminate => SignalKind::terminate(),
            StopSignal::HangUp if is_hang_up_ignored(&status) => continue,
            StopSignal::HangUp => SignalKind::hangup(),
        };
        let _guard = runtime.enter();
        let (mut received, handle) = (signal(kind)?, Arc::clone(&handle));
        runtime.spawn(async move {
            while received.recv().await.is_some() {
                handle(which);
            }
        });
    }
    let thread = std::thread::Builder::new().name("distkv-signals".to_owned());
    thread.spawn(move || runtime.block_on(std::future::pending::<()>()))?;
    Ok(())
}

/// True if SIGHUP is ignored, according to a `/proc/PID/status`. Its mask of ignored signals has
/// SIGHUP in the lowest bit.
fn is_hang_up_ignored(status: &str) -> bool {
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok())
        .is_some_and(|mask| mask & 1 == 1)
}

/// Parses the user and system CPU time, in seconds, from the contents of `/proc/PID/stat`.
#[must_use]
pub fn cpu_seconds(stat: &str) -> Option<f64> {
    // The command's name in parentheses may contain blanks, so fields are counted from behind it.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(11);
    let user: f64 = fields.next()?.parse().ok()?;
    let system: f64 = fields.next()?.parse().ok()?;
    Some((user + system) / TICKS_PER_SECOND)
}

/// Returns a random number that is unlikely to collide with that of another local process.
#[must_use]
pub fn random_u64() -> u64 {
    use std::hash::{BuildHasher as _, Hasher as _, RandomState};
    let mut hasher = RandomState::new().build_hasher();
    hasher.write_u32(std::process::id());
    if let Ok(since) = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH) {
        hasher.write_u128(since.as_nanos());
    }
    hasher.finish().max(1)
}

/// Returns 32 cryptographically secure random bytes, for use as a key.
///
/// # Errors
/// Fails if the operating system provides no random bytes. Keys must not be generated in that case.
pub fn entropy() -> std::io::Result<[u8; 32]> {
    let mut bytes = [0; 32];
    let mut filled = 0;
    while filled < bytes.len() {
        filled += getrandom(&mut bytes[filled..], GetRandomFlags::empty())?;
    }
    Ok(bytes)
}

/// The clock tick rate that Linux reports to user space on all supported architectures.
pub const TICKS_PER_SECOND: f64 = 100.0;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_uses_something() {
        let usage = usage(None);
        assert!(usage.peak_rss_bytes >= usage.rss_bytes && usage.rss_bytes > 0);
        assert_eq!(cpu_seconds("7 (a b) c) S 1 2 3 4 5 6 7 8 9 10 150 50 0"), Some(2.0));
        assert_ne!(random_u64(), random_u64());
    }

    #[test]
    fn an_ignored_hang_up_is_told_from_other_ignored_signals() {
        assert!(is_hang_up_ignored("Name:\tx\nSigIgn:\t0000000000001001\nSigCgt:\t0\n"));
        assert!(!is_hang_up_ignored("SigIgn:\t0000000000001006\nSigCgt:\t1\n"));
        assert!(!is_hang_up_ignored(""));
    }

    #[test]
    fn a_command_is_as_nice_as_asked_for() {
        // Without arguments, `nice` prints its own niceness.
        let niceness = |nice: u8| {
            let output = command(Path::new("nice"), nice).output().unwrap();
            String::from_utf8(output.stdout).unwrap().trim().parse::<i32>().unwrap()
        };
        assert_eq!(niceness(5), (niceness(0) + 5).min(19));
    }
}
