//! Compiles the paper with pdflatex: every figure and table is set, and nothing is missing.
//!
//! Without pdflatex the test prints a note and passes, unless `DISTKV_REQUIRE_LATEX` is set (in
//! CI).

use crate::synthetic::gallery;
use distkv_report::across::Across;
use distkv_report::figure::draw_all;
use distkv_report::paper;
use std::process::{Command, Stdio};

#[test]
#[ignore = "uses other programs"]
fn pdflatex_sets_the_paper() {
    let (experiments, results) = gallery();
    let run = tempfile::tempdir().unwrap();
    let drawn = draw_all(&experiments, &results, &run.path().join("figures")).unwrap();
    let main = paper::write(run.path(), &drawn).unwrap();
    let dir = main.parent().unwrap();
    // Every table also fits on a page of its own. One of many series and rows has pieces that do.
    let (series, fields) =
        (vec!["coded 10+4".to_owned(); 9], vec!["1234 (1000-1500)".to_owned(); 9]);
    let rows = vec![(vec!["256 KiB".to_owned()], fields); 60];
    let large = Across { what: "y".to_owned(), places: vec!["x".to_owned()], series, rows };
    let tables = drawn.iter().map(Across::of).chain([large]);
    let texts = Vec::from_iter(tables.map(|table| table.tex("t")));
    assert_eq!(texts.last().unwrap().matches("1234 (1000-1500)").count(), 60 * 9);
    let pieces = texts.iter().flat_map(|text| text.split("\\medskip"));
    let floats =
        pieces.map(|piece| format!("\\begin{{table}}\n{piece}\\end{{table}}\\clearpage\n"));
    let head = "\\documentclass{article}\\usepackage{booktabs}\\begin{document}\n";
    let page = head.to_owned() + &String::from_iter(floats) + "\\end{document}\n";
    std::fs::write(dir.join("tables.tex"), page).unwrap();
    // The second pass resolves the labels of the first.
    for (pass, file) in ["main.tex", "main.tex", "tables.tex"].into_iter().enumerate() {
        let mut latex = Command::new("pdflatex");
        latex.args(["-interaction=nonstopmode", "-halt-on-error", "-file-line-error", file]);
        let latex = latex.current_dir(dir).stdin(Stdio::null()).output();
        let Ok(output) = latex else {
            let is_required = std::env::var_os("DISTKV_REQUIRE_LATEX").is_some();
            assert!(!is_required, "no pdflatex on the PATH");
            eprintln!("NOTE: the paper was not compiled: no pdflatex on the PATH");
            return;
        };
        let said = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success(), "pass {pass} of pdflatex:\n{said}");
        assert!(!said.contains("Overfull") && !said.contains("too large"), "{file}:\n{said}");
    }
    let log = std::fs::read(dir.join("main.log")).unwrap();
    let log = String::from_utf8_lossy(&log);
    for data in &drawn {
        assert!(log.contains(&format!("<{}.pdf", data.id)), "{} is not in the paper", data.id);
    }
    for trouble in ["undefined", "Too many unprocessed floats", "Missing character"] {
        assert!(!log.contains(trouble), "pdflatex says '{trouble}':\n{log}");
    }
    assert!(dir.join("main.pdf").is_file());
}
