//! The memory allocator of a program that has `use distkv_allocator as _`.
//!
//! Every allocation passes through code that is compiled where the allocator is declared. The crate
//! of the command line is built without optimisation, so the declaration has a crate of its own.

/// Messages come and go by the million, and memory is to be given back after a burst.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
