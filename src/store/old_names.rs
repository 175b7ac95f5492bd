//! Released names that this crate does not use itself, by the module that offers them.

pub mod node {
    pub use distkv_core::storage::LogUsage as LogReport;
}
