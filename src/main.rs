//! The one binary, `distkv`: everything is in the library's [`distkv::cli`].

use distkv_allocator as _;

fn main() -> std::process::ExitCode {
    distkv::cli::main()
}
