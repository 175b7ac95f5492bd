//! Draws runs in a pseudo-language, to find text that bypasses the catalogue, and names for programs
//! that depend on it.

use crate::analysis::predictions::claims_json;
use crate::figures::samples::published_run;
use crate::folder::{Definitions, RunFolder, Wanted};
use crate::output::latex::references::REFERENCES;
use distkv_experiment::language::{self, Catalogue, ENGLISH};
use distkv_experiment::quantity::{GET, PUT};
use distkv_experiment::sample::sample;
use distkv_experiment::{TimelineEvent, TrialResult};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The names of the runs, of profiles, of coding libraries and of a currency.
const DATA: &str =
    "run published quick paper reed-solomon-erasure reed-solomon-simd rusty-erasure rusty USD";

/// The templates that only define commands. Their English words are in the errors of LaTeX.
const MACROS: [&str; 4] = [
    include_str!("../output/latex/macros.tex"),
    include_str!("../output/latex/characters.tex"),
    include_str!("../output/latex/fonts.tex"),
    include_str!("../output/latex/numbers.tex"),
];
/// The LaTeX commands whose argument is a name or code.
const NAMING_COMMANDS: &str = "label ref input end includegraphics usepackage documentclass arabic \
    texttt distkvcite distkvgraphic distkvdefine distkvunmeasured";

#[test]
#[ignore = "long"]
fn the_chapter_has_all_its_text_from_the_catalogue() {
    let experiments = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../experiments");
    check(&published_run(), &experiments);
}

#[test]
#[ignore = "long"]
fn sweeps_have_all_their_text_from_the_catalogue() {
    for points in [
        "axes.loss_percent = [0, 0.5]\naxes.write_to = ['leader', 'any']\nfixed.read_share = 0.5",
        "axes.rate_mbit = [0.256, 10]\naxes.value_bytes = [256, 4096]\nfixed.clients = 1",
        "fixed.faults = [{ at_ms = 500, do = 'kill leader' }]",
    ] {
        let dir = tempfile::tempdir().unwrap();
        let [file, run] = ["sweep.toml", "run"].map(|name| dir.path().join(name));
        let head = "id = 'sweep'\nrepeats = 3\naxes.policy = ['replicate', 'craft']";
        fs::write(&file, format!("{head}\n{points}")).unwrap();
        fs::create_dir_all(run.join("trials")).unwrap();
        for trial in Definitions::read(&file).unwrap().experiments[0].trials(1).unwrap() {
            let us = if trial.config.policy == "craft" { 500 } else { 1000 };
            let mut result =
                sample("sweep", trial.repeat, trial.config, us + u64::from(trial.repeat));
            let latencies = &mut result.phases[1].latency;
            latencies.insert(GET.to_owned(), latencies[PUT].clone());
            for step in &result.trial.config.faults {
                let event = TimelineEvent { at_ms: step.at_ms, name: "kill n0".to_owned() };
                result.phases[1].events.push(event);
            }
            result.write(&run.join("trials")).unwrap();
        }
        check(&run, &file);
    }
}

#[test]
fn english_is_found_between_the_markup() {
    let data = Data { words: BTreeSet::new(), sentences: Vec::new() };
    for (kind, text) in [
        ("tex", r"\parbox{3.5em}{At 2.5~\%, \ref{fig:load}} % a comment"),
        ("html", "<text font-size='9.5'>At 2.5 &lt;</text><code>distkv plot</code>"),
        ("md", "[At](#load) 2.5 `distkv plot`"),
    ] {
        assert_eq!(data.other_words(&for_readers(kind, text)), ["At", "2.5"], "{kind}");
    }
}

/// Draws `run` in English and in the pseudo-language, and compares the files.
fn check(run: &Path, experiments: &Path) {
    let english = drawn(run, experiments, Catalogue::english());
    let pseudo = drawn(run, experiments, pseudo_language());
    assert!(english.keys().eq(pseudo.keys()));
    let data = Data::of(run, &pseudo);
    let mut problems = BTreeSet::new();
    for (file, text) in &pseudo {
        let kind = file.extension().unwrap().to_str().unwrap();
        if for_programs(kind, text) != for_programs(kind, &english[file]) {
            problems.insert(format!("{}: what programs read is translated", file.display()));
        }
        for line in for_readers(kind, text).lines() {
            let words = data.other_words(line);
            if !words.is_empty() {
                problems.insert(format!("{}: {}", file.display(), words.join(" ")));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

/// The English catalogue with other letters in its text, and with commas for its full stops.
fn pseudo_language() -> Catalogue {
    let mut source = String::new();
    for line in ENGLISH.lines().filter(|line| !line.starts_with("language ")) {
        let key_end = match line.trim_start().chars().next() {
            Some('[' | '*') => line.find(']'),
            _ if line.starts_with(char::is_alphabetic) => line.find('='),
            _ => None,
        };
        let (key, text) = line.split_at(key_end.unwrap_or(0));
        source.push_str(key);
        let mut is_placeholder = false;
        for character in text.chars() {
            if ['{', '}'].contains(&character) {
                is_placeholder = character == '{';
            }
            source.push(if is_placeholder { character } else { disguised(character) });
        }
        source.push('\n');
    }
    Catalogue::parse("pseudo.ftl", &source, &|notice| panic!("{notice}")).unwrap()
}

fn disguised(character: char) -> char {
    // From U+0100 on, accented letters alternate between upper and lower case.
    let letter = |first: u32, plain: char| first + 2 * (u32::from(character) - u32::from(plain));
    match character {
        'A'..='Z' => char::from_u32(letter(0x100, 'A')).unwrap(),
        'a'..='z' => char::from_u32(letter(0x101, 'a')).unwrap(),
        '.' => ',',
        _ => character,
    }
}

/// The text files of the report, by their relative paths. The page has the text of the drawings.
fn drawn(run: &Path, experiments: &Path, catalogue: Catalogue) -> BTreeMap<PathBuf, String> {
    let _scope = catalogue.enter();
    let out = tempfile::tempdir().unwrap();
    let wanted = Wanted { paper: true, out: Some(out.path().to_owned()), ..Wanted::default() };
    RunFolder::read(run, Some(experiments), |_| true, &|_| ()).unwrap().draw(&wanted).unwrap();
    let mut files = BTreeMap::new();
    for folder in ["", "figures", "paper"] {
        for entry in fs::read_dir(out.path().join(folder)).unwrap() {
            let path = entry.unwrap().path();
            let kind = path.extension().and_then(|kind| kind.to_str()).unwrap_or_default();
            if ["csv", "json", "tex", "md", "html"].contains(&kind) {
                let name = path.strip_prefix(out.path()).unwrap().to_owned();
                files.insert(name, fs::read_to_string(&path).unwrap());
            }
        }
    }
    files
}

/// What must not depend on the language in a file of this `kind`.
fn for_programs(kind: &str, text: &str) -> Vec<String> {
    match kind {
        "csv" => vec![text.to_owned()],
        "json" => outline(&serde_json::from_str(text).unwrap()),
        "tex" => {
            let rests = text.split("\\distkvdefine{").skip(1).chain(text.split("\\label{").skip(1));
            rests.map(|rest| rest.split('}').next().unwrap().to_owned()).collect()
        }
        _ => Vec::new(),
    }
}

/// The keys and the strings of `json`, apart from the sentences for readers.
fn outline(json: &Value) -> Vec<String> {
    let Some(object) = json.as_object() else {
        return json
            .as_str()
            .map(str::to_owned)
            .into_iter()
            .chain(children(json).flat_map(outline))
            .collect();
    };
    let values = object.iter().filter(|(key, _)| !["notes", "texts"].contains(&key.as_str()));
    object.keys().cloned().chain(values.flat_map(|(_, value)| outline(value))).collect()
}

fn strings(json: &Value) -> Vec<String> {
    json.as_str().map(str::to_owned).into_iter().chain(children(json).flat_map(strings)).collect()
}

fn children(json: &Value) -> impl Iterator<Item = &Value> {
    let values = json.as_object().into_iter().flat_map(|object| object.values());
    values.chain(json.as_array().into_iter().flatten())
}

/// The text that a reader sees of a file of this `kind`, without commands and file names.
fn for_readers(kind: &str, text: &str) -> String {
    let enclosed: &[[&str; 2]] = match kind {
        "html" => &[
            ["<script", "</script>"],
            ["<style", "</style>"],
            ["<pre", "</pre>"],
            ["<code", "</code>"],
            ["<", ">"],
            ["&", ";"],
        ],
        "md" => &[["```", "```"], ["`", "`"], ["](", ")"], ["<", ">"], ["&", ";"]],
        "tex" => return text.lines().map(latex_text).collect::<Vec<_>>().join("\n"),
        _ => return String::new(),
    };
    enclosed.iter().fold(text.to_owned(), |text, [open, close]| without(&text, open, close))
}

fn without(mut text: &str, open: &str, close: &str) -> String {
    let mut kept = String::new();
    while let Some((before, rest)) = text.split_once(open)
        && let Some((_, after)) = rest.split_once(close)
    {
        kept.extend([before, " "]);
        text = after;
    }
    kept + text
}

/// A line of LaTeX without its commands and its comment.
fn latex_text(line: &str) -> String {
    let is_macro = MACROS.iter().any(|template| template.contains(line));
    if is_macro
        || ["\\def\\distkv@", "\\begin{", "\\hangindent"].iter().any(|code| line.starts_with(code))
    {
        return String::new();
    }
    let line = line.replace("\\%", "").replace("\\allowbreak{}", "");
    let mut pieces = line.split('%').next().unwrap().split('\\');
    let mut text = pieces.next().unwrap().to_owned();
    for piece in pieces {
        let mut rest = piece.trim_start_matches(|c: char| c.is_ascii_alphabetic() || c == '@');
        if NAMING_COMMANDS.split(' ').any(|name| name == &piece[..piece.len() - rest.len()]) {
            rest = rest.split_once('}').map_or("", |(_, after)| after);
        }
        text.extend([" ", rest]);
    }
    text
}

/// What a run's documents quote as it is.
struct Data {
    /// Identifiers, and facts about the machines.
    words: BTreeSet<String>,
    /// The user's own text.
    sentences: Vec<String>,
}

impl Data {
    fn of(run: &Path, files: &BTreeMap<PathBuf, String>) -> Self {
        let (mut texts, mut sentences) = (vec![DATA.to_owned()], Vec::new());
        texts.extend(files.keys().map(|file| file.file_stem().unwrap().display().to_string()));
        for TrialResult { trial, provenance, .. } in
            TrialResult::read_all(&run.join("trials")).unwrap()
        {
            // The words of a phrase are data only in that phrase.
            for name in [trial.experiment, trial.config.label, trial.config.store] {
                let list = if name.contains(' ') { &mut sentences } else { &mut texts };
                if !list.contains(&name) {
                    list.push(name);
                }
            }
            texts.extend(strings(&serde_json::json!(trial.config.shaper)));
            texts.extend(strings(&serde_json::json!(provenance)));
            texts.extend(provenance.crate_versions.into_keys());
        }
        for reference in &REFERENCES {
            texts.extend(
                [reference.key, reference.authors, reference.title, reference.venue]
                    .map(String::from),
            );
        }
        let verdicts = fs::read_to_string(run.join("claims.json")).unwrap_or("[]".to_owned());
        for prediction in claims_json::read(&verdicts).unwrap() {
            // A stored run may have an earlier wording, which is then its own text.
            if language::find(&format!("claim-{}", prediction.name), &[]).as_ref()
                != Some(&prediction.statement)
            {
                sentences.push(prediction.statement);
            }
            texts.push(prediction.name);
        }
        let words = texts.iter().flat_map(|text| words(text)).map(str::to_owned).collect();
        Self { words, sentences }
    }

    /// The English words and the numbers with a decimal point in `line`, apart from the data.
    fn other_words(&self, line: &str) -> Vec<String> {
        let line = self.sentences.iter().fold(line.to_owned(), |line, own| line.replace(own, ""));
        let is_english = |word: &&str| {
            let bytes = word.as_bytes();
            let has_letters = bytes.windows(2).any(|pair| pair.iter().all(u8::is_ascii_alphabetic));
            let is_digest = word.len() >= 8 && bytes.iter().all(u8::is_ascii_hexdigit);
            let unit = word.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
            let is_length = unit != *word && ["em", "pt", "cm"].contains(&unit);
            (has_letters || word.contains('.')) && !is_digest && !is_length
        };
        let others = words(&line).filter(is_english).filter(|word| !self.words.contains(*word));
        others.map(str::to_owned).collect()
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let pieces = text.split(|c: char| !c.is_ascii_alphanumeric() && !".-".contains(c));
    pieces.map(|piece| piece.trim_matches(['.', '-']))
}
