//! Released names that this crate does not use itself.

use crate::{Cluster, Proxy, Workers, serve};
use futures_util::future::BoxFuture;
use std::sync::Arc;
use tokio::net::TcpListener;

/// [`serve`] for a cluster.
#[must_use]
pub fn serve_cluster<'a>(
    listener: TcpListener,
    proxy: Arc<Proxy<Cluster>>,
    workers: &'a Workers,
    stop: BoxFuture<'a, ()>,
) -> BoxFuture<'a, ()> {
    Box::pin(serve(listener, proxy, workers, stop))
}
