//! An etcd v3 cluster as a target, over gRPC with `tonic` and `prost`.
//!
//! The messages of the three calls that the benchmark needs are written by hand, after etcd's
//! `rpc.proto` and `kv.proto`, whose field numbers never change. Client crates generate all
//! messages, and need `protoc` to build. Writes and strong reads go to the leader, as those of
//! DistKV's clients do, and eventual reads or those for any node to all members. The leader is
//! looked up once, so another one is reached only through the first. Versions are etcd's revisions.
//! Linearizable and lease reads are etcd's linearizable reads, and eventual reads are its
//! serializable ones.

use super::StoreOptions;
use super::target::{Target, TargetCompletion, TargetError, TargetOp, TargetOutcome};
use crate::cancel::CancelFlag;
use distkv_core::types::{Bytes, ReadFrom, ReadMode};
use distkv_store::system::timer::Timer;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};
use tonic_prost::ProstCodec;

/// An etcd cluster under load.
///
/// Each call is a task in a runtime on the generator's own thread. No other thread has to be woken,
/// which would cost about 33 µs per hop. A call without an answer within the time limit is dropped
/// and counts as a timeout. Failed calls are not retried, because retries would hide the behaviour
/// of the store.
#[derive(Debug)]
pub(super) struct EtcdTarget {
    /// A connection to each member, for reads that any of them may answer.
    members: Vec<Member>,
    /// Connections to the leader, for all other operations: one for ten clients, as in etcd's own
    /// benchmark. They open when they are used.
    leading: Vec<Member>,
    read_from: ReadFrom,
    is_serializable: bool,
    timeout: Duration,
    cancel: Option<CancelFlag>,
    /// Operations that the next wait starts. Outside the runtime, each start would cost a system
    /// call to wake it.
    submitted: Vec<(usize, Member, TargetOp)>,
    calls: JoinSet<(TargetCompletion, Option<String>)>,
    error_texts: BTreeMap<String, String>,
    timer: Timer,
    // The last field, so that it is dropped after the fields that depend on it.
    runtime: Runtime,
}

/// The connection to a member of the cluster.
#[derive(Clone, Debug)]
struct Member {
    channel: Channel,
    is_serializable: bool,
}

/// An outcome, and the revision at which it was served.
type Reply = (TargetOutcome, Option<u64>);

impl EtcdTarget {
    /// Connects to the members at `endpoints`, each `host:port`, and waits until every member has
    /// answered a linearizable read.
    pub fn open(
        endpoints: &[String],
        options: &StoreOptions,
    ) -> Result<Self, Box<dyn std::error::Error>> {
        let runtime =
            Builder::new_current_thread().event_interval(TASKS_PER_POLL).enable_all().build()?;
        let (members, leading, timer) = runtime.block_on(async {
            let members =
                endpoints.iter().map(|at| Member::new(at)).collect::<Result<Vec<_>, _>>()?;
            let ping = async {
                let mut leader = None;
                for (member, endpoint) in members.iter().zip(endpoints) {
                    member.range(Bytes::from_static(b"\0"), Bytes::new(), 0).await?;
                    let status = member.status().await?;
                    let is_leader =
                        status.header.is_some_and(|header| header.member_id == status.leader);
                    leader = leader.or(is_leader.then_some(endpoint));
                }
                Ok(leader)
            };
            let answered =
                tokio::time::timeout(PING_TIMEOUT, ping).await.map_err(|_| "no answer")?;
            let leader = answered.map_err(|status: Status| status.message().to_owned())?;
            // Members forward to a leader that is not among the endpoints.
            let leading = endpoints.iter().cycle().take(LEADER_CONNECTIONS);
            let leading = leading.map(|at| Member::new(leader.unwrap_or(at)));
            let leading = leading.collect::<Result<Vec<_>, _>>()?;
            Ok::<_, Box<dyn std::error::Error>>((members, leading, Timer::new()?))
        })?;
        Ok(Self {
            members,
            leading,
            read_from: ReadFrom::Leader,
            is_serializable: false,
            timeout: options.timeout,
            cancel: options.cancel.clone(),
            submitted: Vec::new(),
            calls: JoinSet::new(),
            error_texts: BTreeMap::new(),
            timer,
            runtime,
        })
    }
}

impl Target for EtcdTarget {
    fn set_read_mode(&mut self, mode: ReadMode) {
        self.is_serializable = mode == ReadMode::Eventual;
    }

    fn set_read_from(&mut self, from: ReadFrom) {
        self.read_from = from;
    }

    fn take_error_texts(&mut self) -> BTreeMap<String, String> {
        std::mem::take(&mut self.error_texts)
    }

    fn submit(&mut self, client: usize, op: TargetOp) {
        let is_read = matches!(op, TargetOp::Read { .. } | TargetOp::Scan { .. });
        let is_serializable = is_read && self.is_serializable;
        let is_spread = is_serializable || is_read && self.read_from != ReadFrom::Leader;
        let connections = if is_spread { &self.members } else { &self.leading };
        let (few, all) = (self.members.len(), connections.len());
        let channel = connections[(client % few + client / (10 * few) * few) % all].channel.clone();
        self.submitted.push((client, Member { channel, is_serializable }, op));
    }

    fn wait(
        &mut self,
        completions: &mut Vec<TargetCompletion>,
        deadline: Instant,
    ) -> Result<(), TargetError> {
        TargetError::check(self.cancel.as_ref())?;
        let Self { submitted, calls, timer, timeout, error_texts, .. } = self;
        let mut noted = |(completion, said): (TargetCompletion, Option<String>)| {
            if let (TargetOutcome::Error { kind, .. }, Some(said)) = (&completion.outcome, said) {
                error_texts.entry(kind.to_string()).or_insert(said);
            }
            completion
        };
        let ended = self.runtime.block_on(async {
            for (client, member, op) in submitted.drain(..) {
                calls.spawn(member.complete(client, op, *timeout));
            }
            // This lets calls make progress even if the deadline has passed.
            tokio::task::yield_now().await;
            loop {
                while let Some(ended) = calls.try_join_next() {
                    completions.push(noted(ended.map_err(std::io::Error::other)?));
                }
                if !completions.is_empty() || Instant::now() >= deadline {
                    return Ok(());
                }
                tokio::select! {
                    biased;
                    Some(ended) = calls.join_next() => {
                        completions.push(noted(ended.map_err(std::io::Error::other)?));
                    }
                    woken = timer.wait(Some(deadline)) => woken?,
                }
            }
        });
        ended.map_err(|error: std::io::Error| TargetError { reason: error.to_string() })
    }
}

impl Member {
    /// Must be called within a runtime. The connection is opened by the first call.
    fn new(endpoint: &str) -> Result<Self, tonic::transport::Error> {
        let channel = Endpoint::from_shared(format!("http://{endpoint}"))?
            .connect_timeout(CONNECT_TIMEOUT)
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .connect_lazy();
        Ok(Self { channel, is_serializable: false })
    }

    async fn unary<Q, A>(&self, path: &'static str, request: Q) -> Result<A, Status>
    where
        Q: prost::Message + 'static,
        A: prost::Message + Default + 'static,
    {
        let mut grpc = Grpc::new(self.channel.clone()).max_decoding_message_size(ANSWER_BYTES_MAX);
        grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
        let path = PathAndQuery::from_static(path);
        let codec = ProstCodec::<Q, A>::default();
        Ok(grpc.unary(Request::new(request), path, codec).await?.into_inner())
    }

    async fn status(&self) -> Result<StatusResponse, Status> {
        self.unary("/etcdserverpb.Maintenance/Status", StatusRequest {}).await
    }

    /// Runs the operation of `client`, for at most `timeout`. An error comes with etcd's words.
    async fn complete(
        self,
        client: usize,
        op: TargetOp,
        timeout: Duration,
    ) -> (TargetCompletion, Option<String>) {
        let ended = tokio::time::timeout(timeout, self.run(op)).await;
        let ended = ended.unwrap_or(Ok((TargetOutcome::Timeout, None)));
        let said = ended.as_ref().err().map(|status| status.message().to_owned());
        let (outcome, served_at) = ended.unwrap_or_else(|status| (failed(&status), None));
        (TargetCompletion { client, outcome, served_at, completed_at: Instant::now() }, said)
    }

    async fn run(&self, op: TargetOp) -> Result<Reply, Status> {
        let written: WriteResponse = match op {
            TargetOp::Read { key } => {
                let mut answer = self.range(key, Bytes::new(), 1).await?;
                let row = answer.kvs.pop();
                let version = row.as_ref().and_then(|row| u64::try_from(row.mod_revision).ok());
                let value = row.map(|row| row.value);
                return Ok((TargetOutcome::Value { value, version }, revision(answer.header)));
            }
            TargetOp::Scan { start, limit } => {
                let limit = i64::try_from(limit).unwrap_or(i64::MAX);
                // A range end of one zero byte extends the range to the last key.
                let answer = self.range(start, Bytes::from_static(b"\0"), limit).await?;
                let outcome = TargetOutcome::Rows {
                    row_count: answer.kvs.len(),
                    value_bytes: answer.kvs.iter().map(|row| row.value.len() as u64).sum(),
                };
                return Ok((outcome, revision(answer.header)));
            }
            TargetOp::Put { key, value } => {
                self.unary("/etcdserverpb.KV/Put", PutRequest { key, value }).await?
            }
            TargetOp::Delete { key } => {
                self.unary("/etcdserverpb.KV/DeleteRange", DeleteRangeRequest { key }).await?
            }
        };
        let version = revision(written.header);
        Ok((TargetOutcome::Done { version }, version))
    }

    async fn range(
        &self,
        key: Bytes,
        range_end: Bytes,
        limit: i64,
    ) -> Result<RangeResponse, Status> {
        let serializable = self.is_serializable;
        let request = RangeRequest { key, range_end, limit, serializable };
        self.unary("/etcdserverpb.KV/Range", request).await
    }
}

/// Converts an error to an outcome. Most gRPC codes leave open whether a request took effect. Only
/// a request that was refused before execution certainly had no effect.
fn failed(status: &Status) -> TargetOutcome {
    let failure = TargetOutcome::failed;
    match status.code() {
        Code::DeadlineExceeded => TargetOutcome::Timeout,
        Code::InvalidArgument => failure("invalid-argument", false),
        // There are too many requests, or no space is left. In the second case, etcd has applied
        // the put before it returns this code.
        Code::ResourceExhausted => failure("resource-exhausted", true),
        Code::FailedPrecondition => failure("failed-precondition", false),
        Code::Unauthenticated | Code::PermissionDenied => failure("not-permitted", false),
        Code::Unavailable => failure("unavailable", true),
        Code::Ok
        | Code::Cancelled
        | Code::Unknown
        | Code::NotFound
        | Code::AlreadyExists
        | Code::Aborted
        | Code::OutOfRange
        | Code::Unimplemented
        | Code::Internal
        | Code::DataLoss => failure("grpc-error", true),
    }
}

fn revision(header: Option<ResponseHeader>) -> Option<u64> {
    header.and_then(|header| u64::try_from(header.revision).ok())
}

#[derive(Clone, PartialEq, prost::Message)]
struct RangeRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    range_end: Bytes,
    #[prost(int64, tag = "3")]
    limit: i64,
    #[prost(bool, tag = "7")]
    serializable: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RangeResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<ResponseHeader>,
    #[prost(message, repeated, tag = "2")]
    kvs: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct KeyValue {
    #[prost(int64, tag = "3")]
    mod_revision: i64,
    #[prost(bytes = "bytes", tag = "5")]
    value: Bytes,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
struct StatusRequest {}

#[derive(Clone, Copy, PartialEq, prost::Message)]
struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<ResponseHeader>,
    /// Id of the member that leads.
    #[prost(uint64, tag = "4")]
    leader: u64,
}

#[derive(Clone, Copy, PartialEq, prost::Message)]
struct ResponseHeader {
    #[prost(uint64, tag = "2")]
    member_id: u64,
    #[prost(int64, tag = "3")]
    revision: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct PutRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

#[derive(Clone, PartialEq, prost::Message)]
struct DeleteRangeRequest {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
}

/// The answer to a put or a delete.
#[derive(Clone, Copy, PartialEq, prost::Message)]
struct WriteResponse {
    #[prost(message, optional, tag = "1")]
    header: Option<ResponseHeader>,
}

/// Tasks that run before the generator sees which calls have ended. Tokio's 61 can take more than
/// the millisecond by which an operation may start late; far fewer cost etcd throughput.
const TASKS_PER_POLL: u32 = 24;
const LEADER_CONNECTIONS: usize = 100;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const PING_TIMEOUT: Duration = Duration::from_secs(5);
/// Room for several large values in transit.
const WINDOW_BYTES: u32 = 16 << 20;
const ANSWER_BYTES_MAX: usize = 1 << 30;

#[cfg(test)]
mod tests {
    use super::*;
    use prost::Message as _;

    #[test]
    fn a_put_that_etcd_refused_for_space_may_have_happened() {
        for (code, kind, is_ambiguous) in [
            (Code::ResourceExhausted, "resource-exhausted", true),
            (Code::InvalidArgument, "invalid-argument", false),
        ] {
            let expected = TargetOutcome::failed(kind, is_ambiguous);
            assert_eq!(failed(&Status::new(code, "")), expected);
        }
    }

    #[test]
    fn messages_have_etcds_field_numbers() {
        let range = RangeRequest {
            key: Bytes::from_static(b"k"),
            range_end: Bytes::from_static(b"\0"),
            limit: 5,
            serializable: true,
        };
        assert_eq!(range.encode_to_vec(), b"\x0a\x01k\x12\x01\0\x18\x05\x38\x01");
        let put = PutRequest { key: Bytes::from_static(b"k"), value: Bytes::from_static(b"v") };
        assert_eq!(put.encode_to_vec(), b"\x0a\x01k\x12\x01v");
        // The answer to a range request as etcd encodes it: a header with revision 7, and one row
        // with revision 3.
        let answer = b"\x0a\x06\x08\x01\x10\x02\x18\x07\
                       \x12\x0c\x0a\x01k\x10\x02\x18\x03\x20\x01\x2a\x01v\x20\x01";
        let answer = RangeResponse::decode(&answer[..]).unwrap();
        assert_eq!(revision(answer.header), Some(7));
        assert_eq!((answer.kvs[0].mod_revision, &answer.kvs[0].value[..]), (3, &b"v"[..]));
    }
}
