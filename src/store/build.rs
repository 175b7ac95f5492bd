//! Stops a build that cannot succeed, and names the remedy. All crates with system calls or built-in
//! files depend on this one.

#![allow(clippy::disallowed_methods)]

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let system = std::env::var("CARGO_CFG_TARGET_OS").unwrap_or_default();
    if system != "linux" {
        println!(
            "cargo::error=DistKV runs only on Linux, and this build is for {system}. Build it in \
             WSL or a virtual machine, or with its Dockerfile: docker build -t distkv ."
        );
    } else if std::path::Path::new("golden").is_file() {
        println!(
            "cargo::error=This checkout has plain files in place of its symbolic links. Clone it \
             again with 'git clone -c core.symlinks=true', onto a file system that has such links, \
             or build it with its Dockerfile."
        );
    }
}
