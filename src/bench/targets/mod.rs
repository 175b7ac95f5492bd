//! The stores that the load generator can measure: DistKV clusters and other stores.

mod address;
mod balancers;
pub mod cluster;
#[cfg(feature = "etcd")]
mod etcd;
pub mod floor;
mod redis;
pub(super) mod target;

/// True if this build supports etcd.
pub const HAS_ETCD: bool = cfg!(feature = "etcd");

pub use address::{StoreAddress, StoreAddressError, StoreOptions, without_password};
pub use balancers::Balancers;
pub use cluster::ClusterTarget;
