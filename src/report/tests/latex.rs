//! Compiles the files of `paper` with pdflatex, in our documents and in those of users.
//!
//! Without pdflatex a test prints a note and passes, unless `DISTKV_REQUIRE_EXTERNAL=1`.
//! `scripts/install.sh` lists the packages that the tests need.

use super::chapter::{drawn_as, with_sections};
use super::lookup::write_paper;
use super::synthetic::gallery;
use crate::figures::Figure;
use crate::figures::samples::figures_of;
use crate::format::table::{Field, PageLayout, Table};
use crate::output::latex::pdf;
use crate::render::tables::print_table;
use serde_json::Value;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// Every table also fits on a page of its own. One of many series and rows has pieces that do.
fn document_of_tables(figures: &[Figure]) -> String {
    let mut headings = vec!["x"];
    headings.extend(["Chain replication (5x), any-node writes"; 9]);
    let mut row = vec![Field::plain("256 KiB")];
    row.extend(vec![Field::Named(Value::Null, "1234 (1000-1500)".to_owned()); 9]);
    let table = Table::for_people(headings, vec![row; 60]);
    let large = PageLayout { table, heading: "y".to_owned(), label_columns: 1 };
    let mut tables: Vec<String> =
        figures.iter().map(|figure| print_table(figure).tex("t")).collect();
    tables.push(large.tex("t"));
    assert_eq!(tables.last().unwrap().matches("(1000-1500)").count(), 60 * 9);

    let mut document =
        "\\documentclass{article}\\usepackage{booktabs}\\begin{document}\n".to_owned();
    for piece in tables.iter().flat_map(|table| table.split("\\medskip")) {
        writeln!(document, "\\begin{{table}}\n{piece}\\end{{table}}\\clearpage").unwrap();
    }
    document + "\\end{document}\n"
}

/// What pdflatex has made of a document.
struct Compiled {
    /// Without its line breaks.
    log: String,
    /// The text of the PDF, with single spaces between its words.
    text: String,
}

impl Compiled {
    fn assert_is_clean(&self) {
        for trouble in
            ["Error", "Overfull \\hbox", "too large", "undefined", "multiply", "Rerun to"]
        {
            assert!(!self.log.contains(trouble), "pdflatex says '{trouble}':\n{}", self.log);
        }
        assert!(self.log.contains("Output written") && !self.text.contains("??"), "{}", self.log);
    }
}

fn has_latex() -> bool {
    let is_installed = Command::new("pdflatex").arg("--version").output().is_ok();
    if !is_installed {
        assert!(!super::are_programs_required(), "no pdflatex on the PATH");
        eprintln!("NOTE: the paper was not compiled: no pdflatex on the PATH");
    }
    is_installed
}

fn output(dir: &Path, program: &str, arguments: &[&str]) -> String {
    let mut command = Command::new(program);
    let output = command.args(arguments).current_dir(dir).stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|error| panic!("{program}: {error}"));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Compiles `NAME.tex` twice, because the second pass resolves the labels of the first, and once
/// more if their numbers have moved a page break.
fn compile(dir: &Path, name: &str) -> Compiled {
    let pass = || output(dir, "pdflatex", &["-interaction=nonstopmode", name]);
    pass();
    let second = pass();
    let log = if second.contains("Rerun to") { pass() } else { second }.replace('\n', "");
    let text = output(dir, "pdftotext", &[&format!("{name}.pdf"), "-"]);
    Compiled { log, text: text.split_whitespace().collect::<Vec<_>>().join(" ") }
}

/// Compiles a new document. `preamble` begins with the arguments of `\documentclass`.
fn document(dir: &Path, preamble: &str, body: &str) -> Compiled {
    let text = format!(
        "\\documentclass{preamble}\\usepackage{{graphicx,booktabs}}\n\
         \\begin{{document}}\n{body}\n\\end{{document}}\n"
    );
    fs::write(dir.join("thesis.tex"), text).unwrap();
    fs::write(dir.join("thesis.aux"), "").unwrap();
    compile(dir, "thesis")
}

const CHAPTER: &str = r"\input{paper/evaluation}";

#[test]
#[ignore = "uses other programs"]
fn pdflatex_sets_every_kind_of_figure_and_table() {
    if !has_latex() {
        return;
    }
    let (experiments, results) = gallery();
    let run = tempfile::tempdir().unwrap();
    let drawn = figures_of(&experiments, &results);
    let main = write_paper(run.path(), &drawn);
    let dir = main.parent().unwrap();
    fs::write(dir.join("tables.tex"), document_of_tables(&drawn)).unwrap();
    compile(dir, "tables").assert_is_clean();
    let compiled = compile(dir, "main");
    compiled.assert_is_clean();
    for figure in &drawn {
        let file = format!("/{}.pdf", figure.id);
        assert!(compiled.log.contains(&file), "{file} is not in the paper");
    }
}

#[test]
#[ignore = "uses other programs"]
fn the_chapter_compiles_in_the_usual_classes_and_with_the_usual_packages() {
    if !has_latex() {
        return;
    }
    let run = with_sections();
    // This is what babel does for French, whose files are in a package of their own.
    let shorthands = r"\useshorthands*{;}\useshorthands*{?}\usepackage{hyperref}";
    let babel = format!(r"{{report}}\usepackage[ngerman,turkish]{{babel}}{shorthands}");
    for (preamble, is_narrow) in [
        ("[11pt,a4paper]{book}", true),
        ("[twocolumn]{article}", false),
        ("[sigconf]{acmart}", false),
        ("[conference]{IEEEtran}", false),
        ("{llncs}", true),
        (r"{report}\usepackage{floatrow}", true),
        (&babel, true),
    ] {
        let body = format!(
            r"\input{{paper/numbers}}{CHAPTER}\input{{paper/tables}}
              \section{{Is \result{{size/speedup}} much?}}
              See \ref{{fig:chapter-size}}, \ref{{tab:chapter-size}} and \ref{{sec:chapter-size}}."
        );
        let compiled = document(run.path(), &format!(r"{preamble}\input{{paper/numbers}}"), &body);
        compiled.assert_is_clean();
        let log = compiled.log;
        assert_eq!(log.contains("narrow/"), is_narrow, "{log}");
        assert!(!log.contains("without description") && !log.contains("PDF string"), "{log}");
    }
}

#[test]
#[ignore = "uses other programs"]
fn our_documents_have_no_bitmap_fonts_with_or_without_latin_modern() {
    if !has_latex() {
        return;
    }
    let run = with_sections();
    let dir = run.path().join("paper");
    for name in ["main", "supplement", "appendix"] {
        let path = dir.join(format!("{name}.tex"));
        let source = fs::read_to_string(&path).unwrap();
        for package in ["lmodern.sty", "missing.sty"] {
            fs::write(&path, source.replace("lmodern.sty", package)).unwrap();
            compile(&dir, name).assert_is_clean();
            let fonts = output(&dir, "pdffonts", &[&format!("{name}.pdf")]);
            assert!(fonts.contains("Type 1") && !fonts.contains("Type 3"), "{name}:\n{fonts}");
        }
    }
}

#[test]
#[ignore = "uses other programs"]
fn the_chapter_is_compiled_with_its_references_and_bibtex_reads_their_file() {
    if !has_latex() {
        return;
    }
    let run = with_sections();
    let dir = run.path().join("paper");
    fs::write(dir.join("chapter.pdf"), pdf::compile(&dir).unwrap()).unwrap();
    let text = output(&dir, "pdftotext", &["chapter.pdf", "-"]);
    let parts = ["Multi-Paxos [1]", "The Part-Time Parliament", "Data tables"];
    assert!(parts.iter().all(|part| text.contains(part)) && !text.contains("??"), "{text}");

    let body = format!(
        r"{CHAPTER}\nocite{{*}}\bibliographystyle{{plain}}\bibliography{{paper/references}}"
    );
    document(run.path(), r"{article}\newcommand{\distkvcite}[1]{~\cite{#1}}", &body);
    let log = output(run.path(), "bibtex", &["thesis"]);
    assert!(!log.contains("arning") && !log.contains("error"), "{log}");
    compile(run.path(), "thesis").assert_is_clean();

    fs::write(dir.join("evaluation.tex"), r"\nosuchcommand").unwrap();
    assert!(pdf::compile(&dir).unwrap_err().to_string().ends_with("Undefined control sequence"));
}

#[test]
#[ignore = "uses other programs"]
fn an_unknown_result_is_an_error_and_an_unmeasured_one_a_warning() {
    if !has_latex() {
        return;
    }
    let run = with_sections();
    let quote = |body| document(run.path(), r"{article}\input{paper/numbers}", body);
    let unmeasured = quote(r"\result{size/absent}");
    unmeasured.assert_is_clean();
    assert!(unmeasured.text.contains("[not measured]"), "{}", unmeasured.text);
    assert!(unmeasured.log.contains("not measured `size/absent'"), "{}", unmeasured.log);
    let log = quote(r"\result{size/no_such}").log;
    assert!(log.contains("Error: This run has no result named `size/no_such'"), "{log}");
}

#[test]
#[ignore = "uses other programs"]
fn the_chapter_keeps_the_order_of_floats_and_the_font_and_width_of_tables() {
    if !has_latex() {
        return;
    }
    let run = with_sections();
    let own = r"\begin{figure}[p]\rule{6cm}{9cm}\caption{The testbed}\end{figure}";
    let preamble = r"{report}\newcommand{\distkvtablefont}{\tiny}
        \AddToHook{env/tabular/begin}{\typeout{tabular in \csname f@size\endcsname pt}}";
    let Compiled { log, text } = document(run.path(), preamble, &format!("Text.{own}{CHAPTER}"));
    assert!(
        text.find("Figure 1: The testbed").unwrap() < text.find("Figure 2:").unwrap(),
        "{text}"
    );
    // Those of the costs and of the setup.
    assert_eq!((log.matches("tabular in").count(), log.matches("tabular in 5pt").count()), (2, 2));

    let preamble = r"{report}\AddToHook{env/tabular/begin}{\Large}\linespread{1.5}";
    let body = format!(r"{CHAPTER}\begin{{table}}\input{{paper/other}}\end{{table}}");
    document(run.path(), preamble, &body).assert_is_clean();
}

#[test]
#[ignore = "uses other programs"]
fn a_citation_of_the_thesis_survives_a_class_that_capitalises_headings() {
    if !has_latex() {
        return;
    }
    let run = tempfile::tempdir().unwrap();
    drawn_as(run.path(), &[("chapter-size", "section = 1\nbeside_thesis = true")], 2);
    let chapter = fs::read_to_string(run.path().join("paper/evaluation.tex")).unwrap();
    let chapter = chapter.replace("Is chapter-size fast?", r"Is \distkvthesis{} right?");
    let body = format!(
        r"{chapter}\begin{{thebibliography}}{{1}}\bibitem[Earlier(2025)]{{earlier}} A thesis.
          \end{{thebibliography}}"
    );
    let preamble = r"[sigconf]{acmart}\newcommand{\distkvthesis}{\citet{earlier}}";
    let compiled = document(run.path(), preamble, &body);
    compiled.assert_is_clean();
    assert!(compiled.text.contains("those of Earlier [1]"), "{}", compiled.text);
}

#[test]
#[ignore = "uses other programs"]
fn several_runs_share_no_label_no_number_and_no_drawing() {
    if !has_latex() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path();
    for (name, speedup) in [("slow", 2), ("fast", 4)] {
        drawn_as(&dir.join(name), &[("x", "")], speedup);
    }
    let preamble = "{report}\n\\input{slow/paper/numbers}\n\\input{fast/paper/numbers}\n";
    let chapters = "\\chapter{A}\n\\input{slow/paper/evaluation}\n\
                    \\chapter{B}\n\\input{fast/paper/evaluation}\n";
    let quotes = r"\clearpage Quoted \result{slow:x/speedup} \ref{slow:fig:x} and
        \result{fast:x/speedup} \ref{fast:fig:x}.";
    let whole = document(dir, preamble, &format!("{chapters}{quotes}"));
    fs::write(dir.join("flat.tex"), output(dir, "latexpand", &["thesis.tex"])).unwrap();
    for compiled in [whole, compile(dir, "flat")] {
        compiled.assert_is_clean();
        let Compiled { log, text } = compiled;
        let parts = ["Figure 1.1 shows", "Figure 2.1 shows", "Quoted 2.0× 1.1 and 4.0× 2.1."];
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
        assert!(log.contains("slow/paper/narrow") && log.contains("fast/paper/narrow"), "{log}");
    }

    let log = document(dir, preamble, &format!(r"{chapters}\result{{x/speedup}}\ref{{fig:x}}")).log;
    assert!(log.contains("Error: Several runs have a result named `x/speedup'"), "{log}");
    assert!(log.contains("Reference `fig:x' on page"), "{log}");

    let renamed = r"\def\distkvrun{mine}\input{fast/paper/numbers}\input{fast/paper/evaluation}
        \result{mine:x/speedup} \ref{mine:fig:x}";
    document(dir, "{report}", renamed).assert_is_clean();
    let log = document(dir, r"{report}\def\distkvpath{slow/paper/}", chapters).log;
    assert!(log.contains("Error: Two runs take their drawings from"), "{log}");
}
