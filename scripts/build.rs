//! What the program knows of its own build: digests of its source, the compiler and its flags.
//!
//! No commit: that changes without any source, and each commit would build everything anew. A run
//! compares the digest with the checkout it finds (`src/build_info.rs`).

#![allow(clippy::disallowed_methods)]

#[path = "../src/measuring_code.rs"]
mod measuring_code;
#[path = "../src/source.rs"]
mod source;

use std::path::Path;
use std::process::Command;

fn main() {
    let root = std::env::var("CARGO_MANIFEST_DIR").unwrap_or_default();
    for part in source::PARTS {
        println!("cargo:rerun-if-changed={part}");
    }
    println!("cargo:rerun-if-env-changed=RUSTC");
    if let Ok(digest) = source::digest(Path::new(&root)) {
        println!("cargo:rustc-env=DISTKV_SOURCE={digest}");
    }
    if let Ok(digest) = measuring_code::digest(Path::new(&root)) {
        println!("cargo:rustc-env=DISTKV_MEASURING_CODE={digest}");
    }
    let is_debug = std::env::var("PROFILE").is_ok_and(|profile| profile == "debug");
    // The tests need to know whether the core has its mutants (`src/core/build.rs`).
    println!("cargo:rustc-check-cfg=cfg(mutants)");
    if is_debug {
        println!("cargo:rustc-cfg=mutants");
    }
    let rustc = std::env::var("RUSTC").unwrap_or_else(|_| "rustc".to_owned());
    let version = Command::new(rustc).arg("--version").output();
    let version = version.ok().and_then(|output| String::from_utf8(output.stdout).ok());
    if let Some(version) = version {
        // Flags change the speed, and RUSTFLAGS replaces those that the digest covers.
        let flags = std::env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
        let compiler = format!("{} {}", version.trim(), flags.replace('\x1f', " "));
        let profile = if is_debug { ", debug build" } else { "" };
        println!("cargo:rustc-env=DISTKV_RUSTC={}{profile}", compiler.trim_end());
    }
}
