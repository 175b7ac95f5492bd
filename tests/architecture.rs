//! Tests of the rules for the source: layers, sizes, names and docs.
//!
//! Which crate may use which is in their manifests; this is for what a compiler cannot hold.
//! It looks at text, not at syntax: it relies on rustfmt's layout. Tests inside the sources may
//! import what they like. Exceptions are lists in this file, each with its reason.
#![allow(clippy::unwrap_used)]

use std::fs;
use std::path::{Path, PathBuf};

/// The modules of a folder by layer, lowest first. A module may import lower layers only.
type Layers = &'static [&'static [&'static str]];

const CORE: Layers = &[
    &["types", "time", "rng", "mutant", "resources", "events"],
    &["config"],
    &["coding"],
    &["storage", "transport", "netem", "kv", "history"],
    &["paxos", "client"],
    &["replica"],
    &["driver"],
];
const BENCH: Layers = &[
    &["cancel", "dates", "units"],
    &["workload", "targets", "coding"],
    &["metrics"],
    &["output"],
    &["engine"],
];
const EXPERIMENT: Layers = &[
    // The macro of `language`, which Rust exports at the root of the crate.
    &["text"],
    &["language"],
    &["model"],
    &["results", "machine"],
    &["spec", "hosts"],
    &["systems"],
    &["measure"],
    &["run"],
];
const REPORT: Layers = &[
    &["format", "statistics"],
    &["trials"],
    &["points"],
    &["comparisons"],
    &["names"],
    &["figures"],
    &["analysis"],
    &["text"],
    &["model"],
    &["render"],
    &["output"],
    &["folder"],
];
const LAYERED: [(&str, Layers); 4] = [
    ("src/core/", CORE),
    ("src/bench/", BENCH),
    ("src/experiment/", EXPERIMENT),
    ("src/report/", REPORT),
];

/// Pairs that the layers would allow and the design does not.
const FORBIDDEN: &[(&str, &str)] =
    &[("paxos", "kv"), ("transport", "paxos"), ("paxos", "transport")];

/// Of code; rustfmt leaves comments alone, and they get the width of their marker on top.
const LINE_CHARS_MAX: usize = 100;
const COMMENT_CHARS_MAX: usize = 104;
const MODULE_DOC_LINES_MAX: usize = 24;

/// (file, reason)
const WIDE_FILES: &[(&str, &str)] = &[
    ("src/bench/workload/choices.rs", "a macro's arm that rustfmt cannot break"),
    ("src/bench/workload/mod.rs", "a message in a string"),
    ("src/store/client/blocking.rs", "messages in strings"),
    ("src/core/storage/disk.rs", "a message in a string"),
    ("src/core/transport/wire.rs", "the datagram format as a table"),
    ("src/core/types/sets.rs", "a macro's arm that rustfmt cannot break"),
];

/// (file, reason)
const UNDOCUMENTED: &[(&str, &str)] = &[];

const BAD_NAMES: &[&str] =
    &["util", "utils", "common", "helper", "helpers", "manager", "misc", "shared"];

struct Source {
    /// Relative to the repository, with `/`.
    path: String,
    text: String,
}

impl Source {
    fn is_test(&self) -> bool {
        self.path.contains("/tests/")
            || self.path.ends_with("/tests.rs")
            || self.path.ends_with("_tests.rs")
    }

    /// `src/core/paxos/choice.rs` is of `paxos` in `src/core/`; the crate's root is of none.
    fn module(&self, folder: &str) -> Option<&str> {
        let inside = self.path.strip_prefix(folder)?;
        let name = inside.split('/').next()?;
        let name = name.strip_suffix(".rs").unwrap_or(name);
        (!["lib", "build"].contains(&name)).then_some(name)
    }
}

fn sources(folders: &[&str]) -> Vec<Source> {
    files(folders, "rs")
}

fn files(folders: &[&str], ending: &str) -> Vec<Source> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut waiting: Vec<PathBuf> = folders.iter().map(|folder| root.join(folder)).collect();
    let mut found = Vec::new();
    while let Some(path) = waiting.pop() {
        if path.is_symlink() {
            continue;
        }
        if path.is_dir() {
            waiting.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == ending) {
            let relative = path.strip_prefix(root).unwrap().to_str().unwrap().replace('\\', "/");
            found.push(Source { path: relative, text: fs::read_to_string(&path).unwrap() });
        }
    }
    found.sort_by(|a, b| a.path.cmp(&b.path));
    assert!(!found.is_empty(), "no .{ending} files under {folders:?}");
    found
}

/// The text without comments of whole lines and without the inline tests at its end.
fn production(text: &str) -> String {
    let mut kept = Vec::new();
    let mut lines = text.lines().peekable();
    while let Some(line) = lines.next() {
        let starts_tests = line == "#[cfg(test)]"
            && lines.peek().is_some_and(|next| next.contains("mod ") && next.ends_with('{'));
        if starts_tests {
            break;
        }
        if !line.trim_start().starts_with("//") {
            kept.push(line);
        }
    }
    kept.join("\n")
}

/// The crate's modules that `text` names as `crate::x` or within `crate::{..}`.
fn imports(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices("crate::") {
        let before = text[..at].chars().next_back();
        if before.is_some_and(|c| c.is_alphanumeric() || c == '_' || c == '$') {
            continue;
        }
        let rest = &text[at + "crate::".len()..];
        match rest.strip_prefix('{') {
            Some(group) => found.extend(heads_of_group(group)),
            None => found.push(word(rest)),
        }
    }
    found.sort();
    found.dedup();
    found
}

/// First names of the members of a braced import, up to its closing brace.
fn heads_of_group(group: &str) -> Vec<String> {
    let (mut heads, mut depth, mut is_start) = (Vec::new(), 0_u32, true);
    for (at, c) in group.char_indices() {
        match c {
            '{' => depth += 1,
            '}' if depth == 0 => break,
            '}' => depth -= 1,
            ',' if depth == 0 => is_start = true,
            c if is_start && !c.is_whitespace() => {
                heads.push(word(&group[at..]));
                is_start = false;
            }
            _ => {}
        }
    }
    heads
}

fn word(text: &str) -> String {
    text.chars().take_while(|c| c.is_ascii_alphanumeric() || *c == '_').collect()
}

/// What is wrong with `module` importing `imported`.
fn import_problem(layers: Layers, module: &str, imported: &str) -> Option<String> {
    let layer = |name: &str| layers.iter().position(|modules| modules.contains(&name));
    if module == imported {
        return None;
    }
    let Some(importer) = layer(module) else {
        return Some(format!("module {module} has no layer: give it one"));
    };
    let Some(of) = layer(imported) else {
        return Some(format!("{imported} is no layer: import it from the module that has it"));
    };
    if FORBIDDEN.contains(&(module, imported)) {
        return Some(format!("{module} must never import {imported}"));
    }
    if of < importer {
        return None;
    }
    Some(format!("{module} must not import {imported}: imports point downward only"))
}

/// What is wrong with the module docs at the start of `text`.
fn doc_problem(text: &str) -> Option<String> {
    if !text.starts_with("//!") {
        return Some("its first line must be `//! What it is.`".to_owned());
    }
    let lines = text.lines().take_while(|line| line.starts_with("//!")).count();
    (lines > MODULE_DOC_LINES_MAX).then(|| format!("{lines} lines of module docs"))
}

fn has_bad_name(path: &str) -> bool {
    path.split('/').any(|part| BAD_NAMES.contains(&part.strip_suffix(".rs").unwrap_or(part)))
}

fn is_wide(line: &str) -> bool {
    let is_comment = line.trim_start().starts_with("//");
    line.chars().count() > if is_comment { COMMENT_CHARS_MAX } else { LINE_CHARS_MAX }
}

fn wide_lines(text: &str) -> Vec<usize> {
    let numbered = text.lines().enumerate();
    numbered.filter(|(_, line)| is_wide(line)).map(|(at, _)| at + 1).collect()
}

fn report(problems: &[String]) {
    assert!(problems.is_empty(), "{} problems:\n{}", problems.len(), problems.join("\n"));
}

#[test]
fn imports_point_downward() {
    let mut problems = Vec::new();
    for (folder, layers) in LAYERED {
        for source in sources(&[folder]).iter().filter(|source| !source.is_test()) {
            let Some(module) = source.module(folder) else { continue };
            let mut text = production(&source.text);
            // In the root file of a layer, `super` is the crate.
            if source.path[folder.len()..].replace("/mod.rs", ".rs") == format!("{module}.rs") {
                text = text.replace("\nuse super::", "\nuse crate::");
            }
            let imported = imports(&text);
            let found = imported.iter().filter_map(|other| import_problem(layers, module, other));
            problems.extend(found.map(|problem| format!("{}: {problem}", source.path)));
        }
    }
    report(&problems);
}

#[test]
fn lines_keep_their_width() {
    let mut problems = Vec::new();
    for Source { path, text } in sources(&["src", "tests", "benches"]) {
        if WIDE_FILES.iter().any(|(file, _)| *file == path) {
            continue;
        }
        for line in wide_lines(&text) {
            problems.push(format!("{path}:{line}: more than {LINE_CHARS_MAX} columns"));
        }
    }
    report(&problems);
}

#[test]
fn modules_are_named_and_documented() {
    let mut problems = Vec::new();
    for source in sources(&["src", "tests", "benches"]) {
        if has_bad_name(&source.path) {
            problems.push(format!("{}: the name says nothing", source.path));
        }
        if UNDOCUMENTED.iter().any(|(file, _)| *file == source.path) {
            continue;
        }
        if let Some(problem) = doc_problem(&source.text) {
            problems.push(format!("{}: {problem}", source.path));
        }
    }
    report(&problems);
}

/// Packages whose optimisation does not show in the results of trials.
const UNTIMED: &str = "distkv distkv-experiment distkv-report clap_builder toml zstd-sys krilla \
    image-webp krilla-svg kurbo pdf-writer procfs procfs-core read-fonts resvg rustybuzz skrifa \
    subsetter usvg write-fonts";

fn profiles(manifest: &str) -> toml::Value {
    toml::from_str::<toml::Table>(manifest).unwrap().remove("profile").unwrap()
}

#[test]
fn a_release_build_optimises_everything_that_trials_time() {
    let profiles = profiles(include_str!("../Cargo.toml"));
    for (name, profile) in profiles.as_table().unwrap().iter().filter(|(name, _)| *name != "dev") {
        assert_eq!(profile.get("opt-level"), None, "{name}");
        assert_eq!(profile.to_string().contains("debug"), name == "perf", "{name}");
        let packages = profile.get("package").and_then(toml::Value::as_table);
        for (package, settings) in packages.into_iter().flatten() {
            let is_untimed = UNTIMED.split_whitespace().any(|untimed| untimed == package);
            assert!(is_untimed || settings.get("opt-level").is_none(), "{name}: {package}");
        }
    }
}

#[test]
fn only_our_own_crates_check_for_overflows() {
    let release = &profiles(include_str!("../Cargo.toml"))["release"];
    assert_eq!(release["overflow-checks"], true.into());
    let packages = release["package"].as_table().unwrap().iter();
    let exceptions =
        packages.filter_map(|(name, own)| Some((&**name, own.get("overflow-checks")?)));
    assert_eq!(Vec::from_iter(exceptions), [("*", &false.into())]);
}

#[test]
fn a_program_with_its_own_policy_is_built_like_ours() {
    let manifest: toml::Value = toml::from_str(include_str!("../Cargo.toml")).unwrap();
    let mut expected = manifest["profile"]["release"].clone();
    // In another workspace, "*" would cover our crates too.
    let libraries = manifest["workspace"]["dependencies"].as_table().unwrap().keys();
    let ours = libraries.map(String::as_str).filter(|name| name.starts_with("distkv-"));
    for name in ours.chain(["distkv"]) {
        let packages = expected["package"].as_table_mut().unwrap();
        let own = packages.entry(name).or_insert_with(|| toml::Table::new().into());
        own.as_table_mut().unwrap().insert("overflow-checks".to_owned(), true.into());
    }
    assert_eq!(profiles(include_str!("../examples/own-policy/Cargo.toml"))["release"], expected);
}

#[test]
fn the_citation_and_the_workflow_name_the_versions_of_the_manifest() {
    let citation = include_str!("../CITATION.cff");
    assert!(citation.contains(&format!("\nversion: {}\n", env!("CARGO_PKG_VERSION"))));
    let workflow = include_str!("../.github/workflows/check.yml");
    assert!(workflow.contains(&format!("[\"{}.0\", stable]", env!("CARGO_PKG_RUST_VERSION"))));
}

#[test]
fn bincode_has_one_place() {
    let uses = |source: &Source| production(&source.text).contains("bincode::");
    let all = sources(&["src"]);
    let places: Vec<&str> = all.iter().filter(|s| uses(s)).map(|s| s.path.as_str()).collect();
    assert_eq!(places, ["src/core/types/pack.rs"]);
}

mod checkers {
    use super::*;

    #[test]
    fn imports_are_found_in_every_form() {
        let text = "use crate::types::Slot;\nuse crate::{\n    coding::Coder, kv::{a, b},\n};\n\
            fn f() -> crate::time::Instant {}\nuse mycrate::sim;";
        assert_eq!(imports(text), ["coding", "kv", "time", "types"]);
    }

    #[test]
    fn comments_and_inline_tests_do_not_count() {
        let text = "use crate::types;\n// crate::kv\n#[cfg(test)]\nmod tests {\nuse crate::sim;\n}";
        assert_eq!(imports(&production(text)), ["types"]);
    }

    #[test]
    fn upward_sideways_and_forbidden_imports_are_problems() {
        for (module, imported) in [
            ("types", "config"),
            ("kv", "storage"),
            ("paxos", "kv"),
            ("transport", "paxos"),
            ("config", "replica"),
            ("unheard_of", "types"),
            ("types", "PassedOnByTheRoot"),
        ] {
            assert!(import_problem(CORE, module, imported).is_some(), "{module} -> {imported}");
        }
        for (module, imported) in [("paxos", "storage"), ("replica", "paxos"), ("kv", "kv")] {
            assert_eq!(import_problem(CORE, module, imported), None);
        }
    }

    #[test]
    fn docs_names_and_widths_are_judged() {
        assert!(doc_problem("use x;").is_some());
        assert!(doc_problem(&"//! a\n".repeat(25)).is_some());
        assert_eq!(doc_problem("//! What it is.\n\nuse x;"), None);
        assert!(has_bad_name("src/kv/util.rs") && has_bad_name("src/common/mod.rs"));
        assert!(!has_bad_name("src/kv/state.rs"));
        assert_eq!(wide_lines(&format!("a\n{}\n{}", "ä".repeat(101), "ä".repeat(100))), [2]);
        assert!(is_wide(&format!("//{}", "a".repeat(103))));
        assert!(!is_wide(&format!("//{}", "a".repeat(102))));
    }
}

#[test]
fn every_link_of_the_manual_leads_to_a_file_and_heading_but_not_into_the_source() {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        words.replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
    };
    let pages = files(&["docs"], "md").into_iter().map(|page| page.path);
    let mut problems = Vec::new();
    for page in pages.chain(["README.md", "CHANGELOG.md", "results/README.md"].map(String::from)) {
        let text = fs::read_to_string(&page).unwrap();
        let links = text.split("](").skip(1).map(|rest| rest.split_once(')').unwrap().0);
        for link in links.filter(|link| !link.starts_with("https://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let own = PathBuf::from(&page);
            let target = if file.is_empty() { own } else { own.with_file_name(file) };
            let has_heading = |text: String| {
                text.lines().any(|line| line.starts_with('#') && anchor(line) == heading)
            };
            let is_there = target.is_file()
                && (heading.is_empty() || fs::read_to_string(&target).is_ok_and(has_heading));
            if !is_there || file.ends_with(".rs") {
                problems.push(format!("{page} links {link}"));
            }
        }
    }
    report(&problems);
}

/// The names behind "rule" and "rules" in `text`: "rules 4, 11 and M7" cites three. A comment may
/// have them in its next line.
fn cited_rules(text: &str) -> Vec<&str> {
    let mut cited = Vec::new();
    for (at, _) in text.match_indices("ule") {
        let rest = text[at + 3..].trim_start_matches('s');
        let rest = rest.strip_prefix(char::is_whitespace).unwrap_or_default();
        let mut words = rest.split_whitespace().filter(|word| !word.starts_with("//"));
        while let Some(word) = words.next() {
            let rule = word.trim_end_matches(|c: char| !c.is_ascii_digit());
            if rule.strip_prefix(['C', 'M', 'S']).unwrap_or(rule).parse::<u32>().is_err() {
                break;
            }
            cited.push(rule);
            let goes_on = match &word[rule.len()..] {
                "," => true,
                "" => matches!(words.next(), Some("and" | "to")),
                _ => false,
            };
            if !goes_on {
                break;
            }
        }
    }
    cited
}

#[test]
fn every_rule_that_is_cited_stands_in_the_protocol() {
    let text = "(rules 4, 11 and 12; x). Rule S4: of the rules 3 (rule M7) rules M1 to M10 of";
    assert_eq!(cited_rules(text), ["4", "11", "12", "S4", "3", "M7", "M1", "M10"]);
    assert_eq!(cited_rules("/// ruled by (rule\n    /// 13), 5"), ["13"]);
    let protocol = fs::read_to_string("docs/internals/protocol.md").unwrap();
    // The rules of sealed datagrams stand in their module's docs.
    let seal = fs::read_to_string("src/core/transport/seal/mod.rs").unwrap();
    let has = |rule: &str| {
        protocol.contains(&format!("\n- **{rule}:** "))
            || seal.contains(&format!("\n//! - **{rule}:** "))
    };
    let mut problems = Vec::new();
    let mut all = sources(&["src", "tests", "benches", "examples"]);
    all.extend(files(&["docs", "tests"], "md"));
    for Source { path, text } in all {
        for rule in cited_rules(&text) {
            if path != "tests/architecture.rs" && !has(rule) {
                problems.push(format!("{path} cites rule {rule}, which is defined nowhere"));
            }
        }
        if path != "tests/architecture.rs" && text.contains("DESIGN") {
            problems.push(format!("{path} cites a design that is not here"));
        }
    }
    report(&problems);
}

/// The compiler keeps these parts from changing consensus, as long as they get only a view of it.
#[test]
fn the_parts_that_steer_get_no_hold_of_consensus() {
    let parts = ["src/core/paxos/health", "src/core/paxos/spreading", "src/core/paxos/catch_up"];
    let holds = ["Paxos", "Effects", "Record", "mut Acceptor", "mut Leader", "mut Role", "Cell<"];
    for source in sources(&parts).iter().filter(|source| !source.is_test()) {
        let code = production(&source.text).replace("RecordAgain", "");
        for hold in holds {
            assert!(!code.contains(hold), "{} names `{hold}` (rule 8)", source.path);
        }
    }
}

/// The beginnings of the ids that code derives from data, such as the key of a parameter.
const DERIVED_IDS: [&str; 19] = [
    "answer-family-",
    "configurations-",
    "cost-column-",
    "fault-reason-",
    "in-sentence-",
    "introduction-source-",
    "metric-",
    "note-",
    "operation-",
    "parameter-",
    "phrase-",
    "policy-",
    "predicted-",
    "setup-reads-",
    "site-",
    "summary-column-",
    "system-",
    "value-",
    "verdict-column-",
];

/// The ids in `text` that follow `opening`.
fn ids_after<'a>(text: &'a str, opening: &str) -> Vec<&'a str> {
    let ends_id = |c: char| !matches!(c, 'a'..='z' | '0'..='9' | '-');
    let ids = text.split(opening).skip(1).filter_map(|rest| rest.split(ends_id).next());
    ids.filter(|id| !id.is_empty()).collect()
}

#[test]
fn the_catalogue_has_the_entries_that_are_used_and_no_others() {
    let catalogue = distkv_experiment::language::ENGLISH.lines();
    let entries = catalogue.filter(|line| line.starts_with(|c: char| c.is_ascii_lowercase()));
    let entries: Vec<&str> = entries.filter_map(|line| line.split(' ').next()).collect();
    let mut users = sources(&["src/experiment", "src/report", "src/cli"]);
    users.retain(|source| !source.path.contains("tests"));
    for (folder, ending) in [("src/report", "html"), ("src/report", "tex"), ("experiments", "toml")]
    {
        users.extend(files(&[folder], ending));
    }
    let mut problems = Vec::new();
    let mut unused = entries.clone();
    unused.retain(|id| !DERIVED_IDS.iter().any(|prefix| id.starts_with(prefix)));
    for Source { path, text } in &users {
        // Without white space, each id directly follows its macro.
        let text: String = production(text).split_whitespace().collect();
        let named = ids_after(&text, if path.ends_with(".toml") { "\"@" } else { "text!(\"" });
        for id in named.iter().filter(|id| !entries.contains(id)) {
            problems.push(format!("{path}: the catalogue has no entry '{id}'"));
        }
        let quoted = [ids_after(&text, "\""), ids_after(&text, "\"@")].concat();
        unused.retain(|id| !quoted.contains(id));
    }
    problems.extend(unused.iter().map(|id| format!("nothing uses the entry '{id}'")));
    report(&problems);
}
