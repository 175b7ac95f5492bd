//! Compiles `main.tex` with pdflatex.

use std::io;
use std::path::Path;
use std::process::{Command, Stdio};

/// The second pass resolves the references, and the third follows the floats that these have moved.
const PASSES_MAX: usize = 3;

#[derive(Debug, thiserror::Error)]
pub enum PdfError {
    #[error(
        "No PDF of the chapter, because pdflatex is not installed: install LaTeX (Debian: \
         texlive-latex-recommended) and run 'distkv plot --paper', or upload the directory paper \
         to an online LaTeX editor"
    )]
    NotInstalled,
    #[error("No PDF of the chapter, because pdflatex failed on paper/main.tex: {0}")]
    Failed(String),
    #[error("No PDF of the chapter: {0}")]
    Io(#[from] io::Error),
}

/// The PDF of `main.tex` in `dir`. Nothing is written there.
pub fn compile(dir: &Path) -> Result<Vec<u8>, PdfError> {
    let scratch = tempfile::tempdir()?;
    let mut command = Command::new("pdflatex");
    command.args(["-interaction=nonstopmode", "-halt-on-error", "-no-shell-escape"]);
    command.arg("-output-directory").arg(scratch.path()).arg("main.tex");
    // With a fixed date, the same run gives the same bytes.
    command.current_dir(dir).env("SOURCE_DATE_EPOCH", "0").stdin(Stdio::null());
    for _ in 0..PASSES_MAX {
        let output = match command.output() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(PdfError::NotInstalled);
            }
            other => other?,
        };
        let log = String::from_utf8_lossy(&output.stdout);
        if !output.status.success() {
            let error = log.lines().find_map(|line| line.strip_prefix("! "));
            return Err(PdfError::Failed(
                error.map_or(output.status.to_string(), |line| {
                    line.trim_end_matches('.').to_owned()
                }),
            ));
        }
        if !log.contains("Rerun to") {
            break;
        }
    }
    Ok(std::fs::read(scratch.path().join("main.pdf"))?)
}
