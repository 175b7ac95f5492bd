//! Gives debug builds the mutants (`mutant.rs`).
//!
//! They do not depend on `debug_assertions`, so that the tests can be built without those.

#![allow(clippy::disallowed_methods)]

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(mutants)");
    if std::env::var("PROFILE").is_ok_and(|profile| profile == "debug") {
        println!("cargo::rustc-cfg=mutants");
    }
}
