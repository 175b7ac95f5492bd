//! A digest of the code that determines the results of trials. The build script includes this file.
//!
//! It covers the store, the load generator, the simulator, the code that runs trials, and the
//! libraries of all these. It omits what only plans, draws or words, as well as tests, comments and
//! the prose of messages, so that changes to those invalidate no measurement.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use xxhash_rust::xxh3::xxh3_64;

/// Files and directories that are built in, but have no effect on a trial with given parameters.
const OMITTED: [&str; 28] = [
    "Cargo.lock",
    "experiments",
    "scripts",
    "src/bench/output/layout.rs",
    "src/build_info.rs",
    "src/cli",
    "src/experiment/language",
    "src/experiment/model/bottleneck",
    "src/experiment/model/cost/cpu.rs",
    "src/experiment/model/cost/latency.rs",
    "src/experiment/model/cost/prediction.rs",
    "src/experiment/model/metric",
    "src/experiment/model/naming.rs",
    "src/experiment/model/parameters/words.rs",
    "src/experiment/model/remarks.rs",
    "src/experiment/model/spelling.rs",
    "src/experiment/model/stats.rs",
    "src/experiment/model/terms.rs",
    "src/experiment/result.schema.json",
    "src/experiment/results",
    "src/experiment/run/plan.rs",
    "src/experiment/run/point_names.rs",
    "src/experiment/run/progress.rs",
    "src/experiment/spec",
    "src/lib.rs",
    "src/measuring_code.rs",
    "src/report",
    "src/source.rs",
];
/// The commands that run during a trial. They count, unlike the rest of their directory.
const COMMANDS: [&str; 2] = ["src/cli/node.rs", "src/cli/proxy.rs"];
/// Directories whose strings may be command lines, which look like prose.
const WITH_COMMAND_LINES: [&str; 2] = ["src/experiment/hosts", "src/experiment/systems"];
/// The crates whose dependencies count.
const CRATES: [&str; 3] = ["distkv-allocator", "distkv-experiment", "distkv-proxy"];

/// Returns the digest for the checkout at `root`, as 16 hexadecimal digits.
///
/// # Errors
/// Fails if a file or directory cannot be read.
pub fn digest(root: &Path) -> io::Result<String> {
    let mut all = libraries(&std::fs::read_to_string(root.join("Cargo.lock"))?);
    for file in crate::source::files(root)? {
        let name = file.strip_prefix(root).unwrap_or(&file);
        if is_measuring(name) {
            all += &essence(name, &String::from_utf8_lossy(&std::fs::read(&file)?));
        }
    }
    Ok(format!("{:016x}", xxh3_64(all.as_bytes())))
}

fn is_measuring(name: &Path) -> bool {
    let is_test = name.iter().any(|part| {
        let part = part.to_string_lossy();
        part.trim_end_matches(".rs").ends_with("tests")
    });
    // Editors leave hidden files and backups behind.
    let last = name.file_name().unwrap_or_default().to_string_lossy();
    let is_stray = last.starts_with(['.', '#']) || last.ends_with('~');
    !is_test && !is_stray && (is_in(name, &COMMANDS) || !is_in(name, &OMITTED))
}

fn is_in(name: &Path, parts: &[&str]) -> bool {
    parts.iter().any(|part| name.starts_with(part))
}

/// The contents of a file without its comments, tests and prose.
fn essence(name: &Path, text: &str) -> String {
    if name == Path::new("Cargo.toml") {
        // The lock file covers the libraries, so only the compiler's settings remain.
        let profiles = text.split("\n[").filter(|table| table.starts_with("profile."));
        return profiles.flat_map(str::lines).filter(|line| !line.starts_with('#')).collect();
    }
    if name.extension().is_none_or(|extension| extension != "rs") {
        return text.split_inclusive('\n').filter(|line| !line.starts_with('#')).collect();
    }
    let mut code = String::new();
    // The compiler reports a file that does not parse.
    push_code(text.parse().unwrap_or_default(), is_in(name, &WITH_COMMAND_LINES), &mut code);
    code
}

fn push_code(tokens: TokenStream, keeps_prose: bool, code: &mut String) {
    let mut tokens = tokens.into_iter().peekable();
    let is = |token: &TokenTree, sign| matches!(token, TokenTree::Punct(p) if p.as_char() == sign);
    while let Some(token) = tokens.next() {
        match &token {
            _ if is(&token, '#') => {
                tokens.next_if(|next| is(next, '!'));
                let attribute = tokens.next().map(|group| group.to_string().replace(' ', ""));
                let attribute = attribute.unwrap_or_default();
                let is_module =
                    |next: &TokenTree| matches!(next, TokenTree::Ident(i) if i == "mod");
                if attribute == "[cfg(test)]" && tokens.next_if(is_module).is_some() {
                    // The module's name, and its body or a semicolon.
                    tokens.nth(1);
                } else if !attribute.starts_with("[doc") && !attribute.starts_with("[error") {
                    code.push_str(&attribute);
                }
            }
            // The formatter adds a comma at the end of a list when a message gets longer.
            _ if is(&token, ',') && tokens.peek().is_none() => {}
            TokenTree::Group(group) => {
                code.push(if group.delimiter() == Delimiter::Bracket { '[' } else { '(' });
                push_code(group.stream(), keeps_prose, code);
                code.push(')');
            }
            TokenTree::Literal(text) if !keeps_prose && is_prose(&text.to_string()) => {}
            TokenTree::Literal(_) | TokenTree::Ident(_) | TokenTree::Punct(_) => {
                code.push_str(&token.to_string());
                code.push(' ');
            }
        }
    }
}

/// True if a literal has a space before a lower-case letter, and after another or a placeholder.
fn is_prose(literal: &str) -> bool {
    literal
        .as_bytes()
        .windows(3)
        .any(|three| matches!(three, [b'a'..=b'z' | b'}', b' ', b'a'..=b'z']))
}

/// The checksums of the packages in the `lock` file on which [`CRATES`] depend.
fn libraries(lock: &str) -> String {
    let (mut open, mut seen, mut checksums) = (CRATES.to_vec(), BTreeSet::new(), BTreeSet::new());
    while let Some(name) = open.pop() {
        if !seen.insert(name) {
            continue;
        }
        let start = format!("\nname = \"{name}\"\n");
        let packages = lock.split("[[package]]").filter(|package| package.starts_with(&start));
        for line in packages.flat_map(str::lines) {
            checksums.extend(line.strip_prefix("checksum = "));
            open.extend(line.strip_prefix(" \"").and_then(|rest| rest.split([' ', '"']).next()));
        }
    }
    checksums.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    const CODE: &str = "//! A log.\n/// Syncs.\n\
        fn sync() { wait(5, \"not yet synced\", \"{n} ops\"); }\n\
        #[cfg(test)]\nmod tests { fn one() {} }\n";
    const LOCK: &str = "[[package]]\nname = \"distkv-proxy\"\ndependencies = [\n \"tokio 1\",\n]\n\
        [[package]]\nname = \"tokio\"\nchecksum = \"aa\"\n\
        [[package]]\nname = \"resvg\"\nchecksum = \"bb\"\n";

    const MANIFEST: &str = "[package]\nversion = \"1\"\n[profile.release]\nopt-level = 3\n";

    /// True if replacing `old` by `new` in the file `name` changes the digest of a small checkout.
    fn counts(name: &str, old: &str, new: &str) -> bool {
        let root = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            let file = root.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        };
        for file in ["Cargo.toml", "experiments/x", "scripts/build.rs", "src/x", "workloads/x"] {
            write(file, "");
        }
        write("Cargo.lock", LOCK);
        let text = match name {
            "Cargo.lock" => LOCK,
            "Cargo.toml" => MANIFEST,
            _ => CODE,
        };
        assert!(text.contains(old), "{old}");
        write(name, text);
        let before = digest(root.path()).unwrap();
        write(name, &text.replace(old, new));
        digest(root.path()).unwrap() != before
    }

    #[test]
    fn measuring_code_and_its_libraries_count() {
        for name in ["src/core/log.rs", "src/bench/new.rs", "src/cli/node.rs", "workloads/etc"] {
            assert!(counts(name, "5", "6"), "{name}");
        }
        assert!(counts("src/experiment/hosts/kernel.rs", "not yet", "never"));
        assert!(counts("Cargo.lock", "aa", "cc"));
        assert!(counts("Cargo.toml", "3", "2"));
    }

    #[test]
    fn drawing_wording_and_tests_do_not_count() {
        for name in ["src/report/plot.rs", "src/cli/plot.rs", "src/core/tests.rs"] {
            assert!(!counts(name, "5", "6"), "{name}");
        }
        for (old, new) in [
            ("A log", "Logs"),
            ("Syncs", "Waits"),
            ("not yet", "never"),
            ("one", "a"),
            ("ops", "puts"),
        ] {
            assert!(!counts("src/core/log.rs", old, new), "{old}");
        }
        assert!(!counts("Cargo.lock", "bb", "cc"));
        assert!(!counts("Cargo.toml", "1", "2"));
    }

    #[test]
    fn trials_use_none_of_the_omitted_analysis() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        for file in crate::source::files(root).unwrap() {
            let name = file.strip_prefix(root).unwrap();
            let parts = ["hosts", "machine", "measure", "run", "systems"];
            let is_of = |part: &&str| name.starts_with(Path::new("src/experiment").join(part));
            if is_measuring(name) && parts.iter().any(is_of) {
                let code = essence(name, &fs::read_to_string(&file).unwrap()).replace(' ', "");
                let analyses = ["bottleneck::", "stats::"].iter().any(|path| code.contains(path));
                assert!(!analyses, "{}", name.display());
            }
        }
    }

    #[test]
    fn all_listed_paths_exist() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        for part in OMITTED.iter().chain(&COMMANDS).chain(&WITH_COMMAND_LINES) {
            assert!(root.join(part).exists(), "{part}");
        }
    }
}
