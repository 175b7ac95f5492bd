//! The machine that measures: what it is, what disturbs it, and whether it is free.

pub(super) mod costs;
pub(crate) mod disk;
pub mod guard;
pub mod provenance;
pub(crate) mod queue;
pub(super) mod restrictions;
pub(super) mod suspension;
pub(super) mod times;
