## Titles, questions, remarks and labels of the built-in sections

break-even-title = Break-even curve
break-even-question = When is erasure coding faster than replication?
break-even-remark =
    This section keeps the setup of Wibisono (2025), whatever the default point is: the code is
    2+3, and all nodes and the client share one link. The coefficients of the model are the fixed
    latency (a), the processing time per byte (b), the number of times that a value crosses the link
    (c), and, where it is fitted, the size of the headers (d).
break-even-figure = Break-even curves of the write latency

thesis-title = Comparison with Wibisono (2025)
thesis-question = Do we reproduce Wibisono (2025)?
thesis-remark =
    This section keeps the setup of Wibisono (2025), whatever the default point is: the code is
    2+3, and all nodes and the client share one link.
thesis-figure = Relative latency by bandwidth and value size
thesis-write-by-size = Mean write latency by value size
thesis-write-by-rate = Mean write latency by bandwidth
thesis-read-by-size = Mean read latency by value size
thesis-read-by-rate = Mean read latency by bandwidth

stages-title = Stages of a write
stages-question = Where does a write spend its time?
stages-figure = Write latency at the leader by stage
stages-y = mean write latency

load-title = Load
load-question = How do the systems behave under load?
load-figure = Write latency versus throughput

rivals-title = Trade-off
rivals-question = What is the overall trade-off?
rivals-figure = Throughput, latency and storage overhead by system

value-size-title = Value size
value-size-question = How does the value size affect throughput?
value-size-figure = Peak write throughput by value size
value-size-y = peak write throughput

codes-title = Code parameters
codes-question = How does the code (k, m) affect throughput?
codes-figure = Peak write throughput by code
codes-x = code k+m

cluster-size-title = Cluster size
cluster-size-question = How does throughput scale with the cluster size?
cluster-size-figure = Peak write throughput by cluster size
cluster-size-x = nodes (and the erasure code k+m)

packet-loss-title = Packet loss
packet-loss-question = How does packet loss affect throughput?
packet-loss-figure = Write throughput by packet loss
packet-loss-y = write throughput

backends-title = Coding backend
backends-question = Does the coding backend matter?
backends-figure = Coding speed and CPU time by backend

ycsb-title = YCSB A to F
ycsb-question = How does erasure coding perform in the YCSB workloads?
ycsb-remark =
    Of the six YCSB workloads, A has 50 % updates, B has 5 %, and C only reads. D reads recent
    inserts, E scans ranges, and F has 50 % read-modify-writes. All systems have the same number of
    clients in a workload.
ycsb-figure = Throughput by YCSB workload
ycsb-y = throughput

latency-title = Latency distribution
latency-question = What latency do clients observe?
latency-figure = Latency percentiles at a fixed offered load
latency-y = latency

storage-title = Storage overhead
storage-question = How much storage does erasure coding save?
storage-remark =
    Erasure-coded data survives as many disk failures as its code has parity shards. Replicated data
    can be salvaged from a single disk, without its latest writes.
storage-figure = Storage overhead by code
storage-x = code k+m

failures-title = Node failures
failures-question = How do node failures affect throughput?
failures-figure = Throughput by number of failed nodes
failures-y = throughput

regions-title = Distant regions
regions-question = Does erasure coding pay off across regions?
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
    Transmission ends when the last shard is handed to the network, so the quorum wait includes the
    time that the shards queue for the link.
rivals-panel-writes = peak write throughput (ops/s)
rivals-panel-reads = peak read throughput (ops/s)
rivals-caption-reads =
    Reads go to any node and mostly miss its cache; an erasure-coded system with any-node writes
    uses direct reads.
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
    Each curve ends at the last percentile that at least ten operations exceed in every trial.
latency-panel-writes = writes
latency-panel-reads = reads
storage-caption =
    The overhead is the size of the log records of all nodes, including headers, per byte of user
    data. Each cluster tolerates f node failures.
failures-panel-writes = writes, { $clients }
failures-panel-reads = reads, { $clients }
regions-note-rtt = RTT { $rtt }

## Their answers. A sentence compares the system $of with the system $over under the conditions $at.
## It may use their $ratio, their values $value and $over_value, and the extreme ratios $lowest and
## $highest with their conditions $lowest_at and $highest_at. An entry whose name ends in ahead, from,
## level, behind or uncertain replaces the plain one for that outcome.

load-throughput =
    With { $at }, { $of } sustains { $value }, which is { $ratio }x the write throughput of
    { $over }.
load-throughput-against-other = { $over } sustains { $over_value }.
load-any-node-throughput =
    { $of } sustains { $value }, which is { $ratio }x the write throughput of { $over }.
load-unloaded-latency =
    A single client sees a mean latency of { $value } with { $of }, and of { $over_value } with
    { $over }.

rivals-write-speedup-ahead =
    { $of } has { $ratio }x the peak write throughput of { $over }, whose writes all enter at the
    leader.
rivals-write-speedup-behind = { $of } has only { $ratio }x the peak write throughput of { $over }.
rivals-write-speedup-level = { $of } only ties with { $over } in peak write throughput.
rivals-write-speedup =
    { $of } had { $ratio }x the peak write throughput of { $over }, which is within the noise.
rivals-baseline-write-speedup =
    With leader writes, { $of } has { $ratio }x the peak write throughput of { $over }.
rivals-leader-write-speedup-behind =
    With leader writes, { $of } has only { $ratio }x the peak write throughput of { $over }.
rivals-leader-write-speedup =
    With leader writes, { $of } has { $ratio }x the peak write throughput of { $over }.
rivals-storage = { $of } needs { $ratio }x the storage of { $over }.
rivals-latency =
    With leader writes, the median write latency of { $of } is { $value }, against { $over_value }
    for { $over }.
rivals-read-speedup =
    With reads at any node, { $of } has { $ratio }x the read throughput of { $over }.
rivals-direct-read-speedup = With direct reads, this ratio is { $ratio }x.

value-size-limited-ahead =
    With limited bandwidth, { $of } is ahead of { $over } at every size, with { $lowest }x its peak
    write throughput at { $lowest_at } and { $highest }x at { $highest_at }.
value-size-limited =
    With limited bandwidth, { $of } has between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the peak write throughput of { $over }.
value-size-against-other =
    Against { $over }, this ratio is between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }).
value-size-any-node-against-other =
    Any-node writes, which apply from 4 KiB upwards, give between { $lowest }x and { $highest }x the
    peak write throughput of { $over }.
value-size-unlimited-from =
    Without a bandwidth limit, { $of } is ahead of { $over } only from { $from } upwards, with
    { $ratio }x its peak write throughput.
value-size-unlimited =
    Without a bandwidth limit, { $of } has between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the peak write throughput of { $over }.

codes-speedup =
    With leader writes, { $of } has { $ratio }x the peak write throughput of { $over }.
codes-all-codes =
    Across all codes, this ratio is between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }).
codes-against-other-behind =
    With leader writes, { $of } has only { $ratio }x the peak write throughput of { $over }.
codes-against-other =
    With leader writes, { $of } has { $ratio }x the peak write throughput of { $over }.
codes-any-node-against-other =
    With any-node writes, the codes have between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the peak write throughput of { $over }.

cluster-size-speedup =
    With leader writes, { $of } has { $lowest }x the peak write throughput of { $over } on
    { $lowest_at }, and { $highest }x on { $highest_at }.
cluster-size-against-other =
    Against { $over }, this ratio is { $lowest }x on { $lowest_at }, and { $highest }x on
    { $highest_at }.
cluster-size-any-node-against-other =
    With any-node writes, it has { $lowest }x the peak write throughput of { $over } on
    { $lowest_at }, and { $highest }x on { $highest_at }.

packet-loss-speedup-ahead =
    { $of } stays ahead of { $over } at every loss rate, with { $highest }x its write throughput at
    { $highest_at } and { $lowest }x at { $lowest_at }.
packet-loss-speedup =
    { $of } has { $highest }x the write throughput of { $over } at { $highest_at }, and { $lowest }x
    at { $lowest_at }.
packet-loss-speedup-with-delay =
    With { $at }, { $of } has between { $lowest }x and { $highest }x the write throughput of
    { $over }.
packet-loss-against-other =
    With leader writes, { $of } has { $lowest }x the write throughput of { $over } at
    { $lowest_at }, and { $highest }x at { $highest_at }.
packet-loss-any-node-against-other =
    { $of } has { $lowest }x to { $highest }x the write throughput of { $over }.

backends-encoding =
    With shards of { $at }, { $of } encodes { $value } on one core, which is { $ratio }x the speed
    of { $over }.
backends-encoding-against-simd = It has { $ratio }x the encoding speed of { $over }.
backends-decoding-against-simd = In decoding, it has { $ratio }x the speed of { $over }.
backends-cpu-time-level =
    In a cluster, however, the leader's CPU time per write hardly differs: it is { $value } with
    { $of }, and { $over_value } with { $over }.
backends-cpu-time-uncertain =
    In a cluster, the leader's CPU time per write is { $value } with { $of } and { $over_value }
    with { $over }, a difference within the noise.
backends-cpu-time =
    In a cluster, the leader's CPU time per write is { $value } with { $of }, and { $over_value }
    with { $over }.

ycsb-small-records =
    With small records and limited bandwidth, { $of } has between { $lowest }x ({ $lowest_at }) and
    { $highest }x ({ $highest_at }) the throughput of { $over }.
ycsb-against-other = Against { $over }, this ratio is between { $lowest }x and { $highest }x.
ycsb-large-records =
    With resized records, { $of } has between { $lowest }x ({ $lowest_at }) and
    { $highest }x ({ $highest_at }) the throughput of { $over }.
ycsb-unlimited-behind =
    Without a bandwidth limit, { $of } leads { $over } in no workload, and falls to { $lowest }x its
    throughput in { $lowest_at }.
ycsb-unlimited =
    Without a bandwidth limit, { $of } has between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the throughput of { $over }.

latency-median-write =
    At the same offered load, the median write latency is { $value } with { $of }, and
    { $over_value } with { $over }.
latency-p90-write = The 90th percentiles are { $value } and { $over_value }.
latency-median-write-against-other = { $over } has a median write latency of { $over_value }.
latency-p90-read =
    For reads, the 90th percentile is { $value } with { $of }, and { $over_value } with { $over }.
latency-median-read-behind =
    The median read is slower with { $of }, at { $value } against { $over_value } with { $over }.
latency-median-read =
    The median read latency is { $value } with { $of }, and { $over_value } with { $over }.

storage-overhead =
    { $of } has a storage overhead of { $value }, against { $over_value } for { $over }.
storage-all-codes =
    Across all codes, it needs between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the storage of { $over }.

failures-most-down-level = With { $at }, { $of } ties with { $over } in write throughput.
failures-most-down-behind =
    With { $at }, { $of } has only { $ratio }x the write throughput of { $over }.
failures-most-down = With { $at }, { $of } has { $ratio }x the write throughput of { $over }.
failures-most-down-against-other = Against { $over }, this ratio is { $ratio }x.
failures-one-down = With { $at }, { $of } has { $ratio }x the write throughput of { $over }.
failures-flexraft-one-down =
    { $of }, which adapts its code to the nodes that are up, has { $ratio }x the write throughput of
    { $over } with { $at }.
failures-reads =
    In reads, { $of } has { $lowest }x to { $highest }x the read throughput of { $over }.

regions-three-continents-behind =
    Not across three continents, where { $of } has { $ratio }x the median write latency of
    { $over }.
regions-three-continents =
    Across three continents, { $of } has { $ratio }x the median write latency of { $over }.
regions-one-continent = On one continent, it has { $ratio }x that latency.
regions-one-region = Within one region, the ratio is { $ratio }x.
regions-hybrid =
    { $of }, the default policy of the store, has { $lowest }x to { $highest }x the latency of
    { $over }.

## The title of a figure in a user's experiment whose parameters --set has changed

title-changed = { $title }, changed to { $changes }
title-change-to-none = no { $parameter }
