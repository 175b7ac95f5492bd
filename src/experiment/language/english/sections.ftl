## Titles, questions, remarks and labels of the built-in sections

part-faster = When is erasure coding faster?
part-limits = What limits it?
part-use = What does it cost in use?
part-faults = What happens under faults and distance?

break-even-title = Break-even curve
break-even-question = Where do erasure coding and replication break even?
break-even-introduction =
    This section keeps the setup of the original thesis, whatever the default point is: one client
    writes with the code 2+3, and all nodes and the client share one link. A replicated value
    crosses that link five times and a coded one three times, so erasure coding should approach 0.6x
    the latency of replication for large values. For small ones, it saves little, but still has to
    encode the value and to wait for four nodes instead of three. To locate the crossing, we fit a
    model to each system's latency, with a fixed time, a time per byte and a number of transfers.
break-even-figure = Break-even curves of the write latency

thesis-title = Comparison with Wibisono (2025)
thesis-question = Do we reproduce Wibisono (2025)?
thesis-introduction =
    We repeat measurements of the original thesis, at the points that the figure shows and in its
    own setup: one client, the code 2+3 and one shared link. If transfers dominate, a coded write
    should take 0.6x as long as a replicated one, and a coded read longer, because it must gather a
    shard.
thesis-figure = Relative latency by bandwidth and value size
thesis-write-by-size = Mean write latency by value size
thesis-write-by-rate = Mean write latency by bandwidth
thesis-read-by-size = Mean read latency by value size
thesis-read-by-rate = Mean read latency by bandwidth

bandwidth-title = Bandwidth
bandwidth-question = Up to which bandwidth is the network the limit?
writes-y = write throughput
bandwidth-figure = Write throughput by bandwidth

stages-title = Stages of a write
stages-question = Where does a write spend its time?
stages-figure = Write latency by stage
stages-y = mean write latency

load-title = Load
load-question = How do the systems behave under load?
load-figure = Write latency versus throughput

rivals-title = Trade-off
rivals-question = What is the overall trade-off?
rivals-figure = Throughput, latency and storage overhead by system

value-size-title = Value size
value-size-question = How does the value size affect throughput?
value-size-figure = Write throughput by value size

codes-title = Code parameters
codes-question = How does the code (k, m) affect throughput?
codes-figure = Write throughput by code
codes-x = code k+m

cluster-size-title = Cluster size
cluster-size-question = How does throughput scale with the cluster size?
cluster-size-figure = Write throughput by cluster size
cluster-size-x = nodes (and the erasure code k+m)

packet-loss-title = Packet loss
packet-loss-question = How does packet loss affect throughput?
packet-loss-figure = Write throughput by packet loss
packet-loss-remark =
    These results depend on DistKV's transport, which unlike TCP does not shrink its window for
    random loss. Only the links between nodes lose packets; those of the clients lose none.

backends-title = Coding backend
backends-question = Does the coding backend matter?
backends-figure = Coding speed and CPU time by backend

ycsb-title = YCSB workloads
ycsb-question = How does erasure coding perform in the YCSB workloads?
ycsb-introduction =
    Of the YCSB workloads, A has 50 % updates, C only reads, and E scans ranges. Every update first
    reads its record, to replace one field. YCSB's scrambled Zipfian distribution spreads most
    requests almost evenly over the keys, so a small cache helps little.
ycsb-figure = Throughput by YCSB workload
ycsb-caption =
    A cache holds a tenth of the data. The bounds assume that as many reads as possible hit it or
    share a gather.
ycsb-y = throughput

latency-title = Latency distribution
latency-question = What latency do clients observe?
latency-figure = Latency percentiles at a light load
latency-y = latency

storage-title = Storage overhead
storage-question = How much storage does erasure coding save?
storage-remark =
    Erasure-coded data can be salvaged from any k disks, and replicated data from a single one. In
    both cases, the latest writes may be lost if more disks fail than the cluster tolerates.
storage-figure = Storage overhead by code
storage-y = storage overhead
storage-x = code k+m

failures-title = Node failures
failures-question = How do node failures affect throughput?
failures-figure = Throughput by number of failed nodes
failures-y = throughput

leader-failure-title = Failure of the leader
leader-failure-question = What happens when the leader fails and returns?
leader-failure-figure = Write throughput during the leader's failure and return

regions-title = Distant regions
regions-question = Does erasure coding pay off across regions?
regions-introduction =
    We assign the nodes in turn either to East US, Central US and West US, or to East US, West
    Europe and Japan East. The leader and the client are always in East US.
regions-figure = Median write latency by node placement
regions-x = node placement
regions-y = median write latency
regions-name-region = one region
regions-name-continent = one continent
regions-name-continents = three continents

section-predictions-title = Predictions about the sections
section-predictions-question = Do the predictions about the chapter's sections hold?

## Panel titles and captions of these sections. Each may use $nodes, $code, $value_bytes, $bandwidth,
## $clients, $rtt and $tolerated, which are those of its trials.

thesis-panel-writes = writes
thesis-panel-reads = reads
stages-caption =
    The stages add up to the latency that the client sees, and work that overlaps counts once. Send
    buffers decide how the transmission is divided between its two stages, so only their sum is
    comparable.
rivals-panel-writes = write throughput (ops/s)
rivals-panel-reads = read throughput (ops/s)
rivals-caption-reads = Reads mostly miss the caches.
rivals-panel-latency = median write latency (ms)
rivals-caption-latency = Latency is measured with { $clients }.
rivals-panel-storage = storage overhead
codes-caption = Each cluster tolerates f node failures.
packet-loss-panel = { $rtt } added RTT, { $clients }
backends-panel-encoding = encoding speed (GB/s)
backends-panel-decoding = decoding speed (GB/s)
backends-panel-stage = leader's encoding time per write (µs)
backends-panel-cpu = leader's CPU time per write (µs)
backends-caption-speed = Speeds are those of the library alone, on one core.
backends-caption-time =
    Times per write are measured on { $nodes } with { $value_bytes } values and { $bandwidth }; the
    encoding time includes the digests of the shards.
ycsb-panel = records of { $value_bytes }, { $bandwidth }
ycsb-panel-resized = records of { $value_bytes }, { $bandwidth }, { $read_from }
latency-caption =
    Each curve ends at the last percentile that at least two operations exceed in every trial.
latency-panel-writes = writes
latency-panel-reads = reads
storage-panel-records = log records after the load
storage-panel-disk = disk space under overwrites
storage-caption =
    The overhead is the bytes on all nodes per byte of user data. Each cluster tolerates f node
    failures.
failures-panel-writes = writes, { $clients }
failures-panel-reads = reads, { $clients }
regions-note-rtt = RTT { $rtt }

## The title of a figure in a user's experiment whose parameters --set has changed

title-changed = { $title }, changed to { $changes }
title-change-to-none = no { $parameter }
