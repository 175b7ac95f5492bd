//! Lists the files in `experiments/`, which the program has built in.

#![allow(clippy::disallowed_methods)]

use std::io;
use std::path::Path;

fn main() -> io::Result<()> {
    println!("cargo:rerun-if-changed=experiments");
    let folder = std::fs::canonicalize("experiments")?;
    if folder.is_file() {
        // The checkout has no symbolic links. The build of the store stops, and names the remedy.
        return Ok(());
    }
    let mut names = Vec::new();
    for part in ["", "engineering/"] {
        for entry in std::fs::read_dir(folder.join(part))? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            // Editors and macOS leave hidden copies behind.
            if name.ends_with(".toml") && !name.starts_with('.') {
                names.push(format!("{part}{name}"));
            }
        }
    }
    names.sort();
    // A path would be wrong after the checkout has moved together with its `target`.
    let mut list = String::new();
    for name in &names {
        let text = std::fs::read_to_string(folder.join(name))?;
        list += &format!("(\"experiments/{name}\", {text:?}),\n");
    }
    let to = std::env::var_os("OUT_DIR").expect("cargo sets it");
    std::fs::write(Path::new(&to).join("experiments.rs"), format!("&[\n{list}]\n"))
}
