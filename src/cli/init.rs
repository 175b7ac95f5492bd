//! `distkv init`: writes the files of a study of one's own.

use super::CliError;
use distkv_experiment::{Study, language, study};
use distkv_store::system::quoting::shell_word;
use std::fs;
use std::path::PathBuf;

/// Start a study of your own: its sections, setting and text.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  distkv init my-study\n\n\
    Writes DIR/study.toml, which lists the sections and sets the default point, and\n\
    DIR/text.ftl, which has all text of the figures, tables and documents. A file that\n\
    exists already is kept.")]
pub struct InitArgs {
    /// Directory of the study
    #[arg(value_name = "DIR")]
    dir: PathBuf,
}

pub fn run(InitArgs { dir }: &InitArgs) -> Result<(), CliError> {
    let files = [
        (study::FILE, Study::template()?, "the sections and the default point"),
        (language::FILE, language::ENGLISH.to_owned(), "all text, to edit or translate"),
    ];
    for (name, text, content) in files {
        let path = dir.join(name);
        if path.exists() {
            println!("{}: kept, because it exists already", path.display());
            continue;
        }
        fs::create_dir_all(dir).map_err(CliError::in_file(dir))?;
        fs::write(&path, text).map_err(CliError::in_file(&path))?;
        println!("{}: {content}", path.display());
    }
    println!("To run the study: distkv reproduce --experiments {}", shell_word(dir.display()));
    Ok(())
}
