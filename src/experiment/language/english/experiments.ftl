## What the built-in predictions have measured. These sentences have no full stop.

predicted-large-puts = With 256 KiB values at 200 Mbit/s per node, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-small-puts = With 1 KiB values on loopback, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-nine-nodes = With 64 KiB values at 200 Mbit/s per node, EC 5+4 has { $ratio }x the write throughput of nine-way replication
predicted-ycsb-a = In YCSB A on loopback, EC 3+2 has { $ratio }x the throughput of five-way replication
predicted-ycsb-a-beside-etcd = In YCSB A on loopback, five-way replication has { $ratio }x the throughput of etcd
predicted-failover-time = After a leader failure, EC 3+2 needs { $ratio }x the time of five-way replication to commit again
predicted-crossword-over-coding = Under changing conditions, Crossword has { $ratio }x the write throughput of EC 3+2
predicted-rejoin-time = On loopback, a recovering follower's catch-up time with EC 3+2 is { $ratio }x that of five-way replication
predicted-moderate-loss = With 16 KiB values, 5 % packet loss and unlimited bandwidth, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-uncached-reads-with-copy = With a full copy at the leader, an uncached 64 KiB read with EC 3+2 has { $ratio }x the latency of five-way replication
predicted-heavy-loss = With 16 KiB values, 10 % packet loss and unlimited bandwidth, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-slow-disk-favours-copies = With one disk 10 ms slower and 2 KiB values, five-way replication has { $ratio }x the write throughput of EC 3+2
predicted-slow-syncs = When 1 % of the syncs take 10 ms longer, five-way replication has { $ratio }x the throughput of EC 3+2 for 2 KiB writes
predicted-two-nodes-away = With two of five nodes down, EC 3+2 has { $ratio }x the p99 write latency of replication
predicted-ycsb-c = In YCSB C on loopback, EC 3+2 has { $ratio }x the throughput of five-way replication
predicted-more-data-shards = With 64 KiB values at 200 Mbit/s per node, EC 3+2 has { $ratio }x the write throughput of EC 2+3
predicted-disk-after-load = After loading 64 KiB values, EC 3+2 needs { $ratio }x the storage of five-way replication
predicted-library-end-to-end = With rusty-erasure, a cluster has { $ratio }x the write throughput that it has with reed-solomon-erasure
predicted-median-put-latency = With 16 KiB values at 200 Mbit/s per node, EC 3+2 has { $ratio }x the median write latency of five-way replication
predicted-any-node-against-chain = With any-node writes of 64 KiB at 50 Mbit/s per node, EC 3+2 has { $ratio }x the write throughput of chain replication
predicted-coding-against-chain = With 64 KiB values at 200 Mbit/s per node, EC 3+2 has { $ratio }x the write throughput of chain replication
predicted-chain-against-copies = With 64 KiB values at 200 Mbit/s per node, chain replication has { $ratio }x the write throughput of five-way replication with leader writes
predicted-latency-against-chain = With a 20 ms RTT and 64 KiB values, EC 3+2 has { $ratio }x the write latency of chain replication
predicted-reads-at-any-node = With uncached any-node reads at 200 Mbit/s per node, EC 3+2 has { $ratio }x the read throughput of five-way replication
predicted-direct-reads = With uncached direct reads at 50 Mbit/s per node, EC 3+2 has { $ratio }x the read throughput of five-way replication
predicted-puts-at-size = With 1 GB of 64 KiB values in a steady state, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-reads-at-size = With 1 GB of 64 KiB values in the page cache, EC 3+2 has { $ratio }x the read throughput of five-way replication
predicted-replacement-on-links = At 200 Mbit/s per node, an idle EC 3+2 cluster replaces a node in { $ratio }x the time of five-way replication
predicted-failover-under-load = Under a full load of 256 KiB writes, EC 3+2 needs { $ratio }x the time of five-way replication to commit again
predicted-beyond-thesis-curve = With 1 MB values on a shared link of 70 Mbit/s, EC 2+3 has { $ratio }x the write latency of five-way replication
predicted-any-node-speedup = With any-node writes, EC 3+2 has { $ratio }x the peak write throughput of chain replication
predicted-loss-on-limited-links = At 10 % packet loss and a 20 ms RTT, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-ycsb-a-network-bound = In network-bound YCSB A with 1 kB records, EC 3+2 has { $ratio }x the throughput of five-way replication
predicted-latency-below-saturation = At equal load, EC 3+2 has { $ratio }x the median write latency of five-way replication
predicted-two-nodes-down = With two of five nodes down, EC 3+2 has { $ratio }x the write throughput of five-way replication
predicted-three-continents = Across three continents, EC 3+2 has { $ratio }x the write latency of five-way replication

## The experiment at-size

at-size-title = Dataset size
at-size-question = How does the dataset size affect throughput?
at-size-claim = With 1 GB in a steady state, EC 3+2 still has a higher write throughput and a lower storage overhead than five-way replication, but a lower read throughput.
at-size-answer-ahead = Erasure coding stays ahead: in a steady state, EC 3+2 has { $ratio }x the write throughput of five-way replication.
at-size-answer-mixed = Erasure coding is not always ahead: at { $worst_at }, EC 3+2 has { $worst }x the write throughput of five-way replication.
at-size-answer-behind = Replication is faster: at { $worst_at }, EC 3+2 has only { $worst }x its write throughput.
at-size-answer-level = The speedup disappears: in a steady state, EC 3+2 ties with five-way replication.
at-size-catch-behind = At { $worst_at }, EC 3+2 has only { $worst }x the read throughput of replication.
at-size-throughput-figure = Steady-state write throughput by dataset size
at-size-throughput-figure-x-label = dataset size
at-size-reads-figure = Read throughput from the page cache by dataset size
at-size-p99-figure = Steady-state p99 write latency by dataset size
at-size-disk-figure = Steady-state storage overhead by dataset size

## The experiment changing

changing-title = Changing conditions
changing-question = Do adaptive policies help?
changing-claim = In a run with phases of low bandwidth, packet loss, a failed node and small values, an adaptive policy (Crossword) is at least as fast as the better of replication and EC 3+2, in the geometric mean over the phases.
changing-answer-ahead = Yes: in every phase of the run, Crossword has { $ratio }x the write throughput of EC 3+2.
changing-answer-mixed = In some phases: after { $best_at }, Crossword has { $best }x the write throughput of EC 3+2.
changing-answer-behind = No: Crossword is never ahead of EC 3+2, and has only { $worst }x its write throughput after { $worst_at }.
changing-answer-level = No: Crossword ties with EC 3+2 in write throughput in every phase of the run.
changing-catch-mixed = After { $worst_at }, it has { $worst }x that throughput.
changing-timeline-figure = Write throughput over time under changing conditions
changing-total-figure = Write throughput over the whole run
changing-stretches-figure = Mean write throughput over the phases of the run

## The experiment failover

failover-title = Leader failure
failover-question = How long does a leader failure interrupt writes?
failover-claim = A new leader commits as soon with EC 3+2 as with replication: the median failover times are within 20 %.
failover-answer-level = The median interruption is { $value }, and EC 3+2 ties with five-way replication.
failover-answer-otherwise = The median interruption is { $value } with EC 3+2, and { $over_value } with five-way replication.
failover-catch-otherwise = Under full load, it is { $value } with EC 3+2.
failover-first-commit-figure = Time from a leader failure to the first commit
failover-new-leader-figure = Time from a leader failure to the election of a new leader
failover-first-read-figure = Time from a leader failure to the first read
failover-first-commit-loaded-figure = Time from a leader failure to the first commit, under full load

## The experiment flexraft-paper

flexraft-paper-title = The cloud measurements of the FlexRaft paper
flexraft-paper-question = Does the simulation agree with published measurements of a real cluster?
flexraft-paper-claim = From 1 MiB upwards, the ratios between the policies' write latencies are within 10 % of those that the FlexRaft paper measured on five cloud servers.
flexraft-paper-latency-figure = Simulated and published write latency by value size

## The experiment kernel-links

kernel-links-title = The network emulator against kernel traffic shaping
kernel-links-question = Does the network emulator agree with kernel traffic shaping?
kernel-links-claim =
    Where the cluster is network-bound, throughput and median latency agree within 10 % at nine out
    of ten points.
kernel-links-throughput-figure = Throughput with the emulator relative to kernel shaping
kernel-links-latency-figure = Median latency with the emulator relative to kernel shaping
kernel-links-repair-figure = Repair time with the emulator relative to kernel shaping
kernel-links-y-label = emulator / kernel shaping
kernel-links-one-writer = Writes, 1 client
kernel-links-eight-writers = Writes, 8 clients
kernel-links-one-writer-of-copies = Replicated writes, 1 client
kernel-links-one-reader = Reads, 1 client
kernel-links-eight-readers = Reads, 8 clients

## The experiment other-stores

other-stores-title = Other stores on the same network
other-stores-question = Do other stores gain as much from erasure coding?
other-stores-claim =
    Ceph has the same speedup from erasure coding as DistKV, within 10 %. With any-node writes, EC
    3+2 has a higher write throughput in DistKV than in Ceph.
other-stores-remark =
    The guarantees differ. DistKV and etcd order all writes in one log, and tolerate the failure of
    any two of their five nodes. Ceph orders the writes of each object, waits for all nodes that
    store it, and needs a monitor, whose bandwidth is not limited here. Three-way replication across
    five nodes survives two disk failures, as EC 3+2 does, but tolerates only one node failure.
other-stores-catch-otherwise = EC 3+2 tolerates one node failure in Ceph, and two in DistKV.
other-stores-throughput-figure = Write throughput of DistKV, Ceph and etcd

## The experiment load-balancer

load-balancer-title = Load balancer overhead
load-balancer-question = What is the overhead of the load balancer?
load-balancer-claim = With 64 clients on one connection each, writes through a load balancer have at least 0.8x the direct throughput at 1 KiB, and 0.9x at 64 KiB.
load-balancer-answer-behind = Writes through it have as little as { $worst }x the direct throughput, at { $worst_at }.
load-balancer-answer-level = It has none: writes through it tie with direct writes.
load-balancer-answer-ahead = It has none: writes through it have { $ratio }x the direct throughput.
load-balancer-throughput-figure = Write throughput with and without the load balancer
load-balancer-p50-figure = Median write latency with and without the load balancer
load-balancer-p99-figure = Tail write latency with and without the load balancer
load-balancer-cpu-figure = CPU time per write with and without the load balancer

## The experiment read-share

read-share-title = Speedup by read ratio
read-share-question = Up to what read ratio does erasure coding pay off?
read-share-claim = With each system on its best route, EC 3+2 has about 2x the throughput of five-way replication at up to 50 % reads, and the same throughput at 100 % reads.
read-share-answer-ahead = At every read ratio: EC 3+2 has { $ratio }x the throughput of five-way replication.
read-share-answer-mixed = With direct reads and any-node writes, EC 3+2 has { $ratio }x the throughput of five-way replication, except with { $others_at }.
read-share-answer-behind = At none: with { $worst_at }, EC 3+2 has only { $worst }x the throughput of five-way replication.
read-share-answer-level = At none, but it costs nothing: EC 3+2 ties with five-way replication at every read ratio.
read-share-speedup-figure = Relative throughput by read ratio

## The experiment reads

reads-title = Latency breakdown of uncached reads
reads-question = How does erasure coding affect read latency?
reads-claim = A read that misses the leader's cache gathers shards, and decoding them is a small part of its latency, even with a node down. If the leader keeps full copies, it fetches no shards, and the latency is about that of replication.
reads-answer-otherwise = An uncached read has up to { $worst }x the latency with EC 3+2 that it has with five-way replication, at { $worst_at }.
reads-answer-level = It has no effect: an uncached read has the same latency with EC 3+2 as with five-way replication.
reads-catch-behind = Even with a full copy at the leader, a read of { $worst_at } has { $worst }x the latency.
reads-latency-figure = Median latency of uncached reads by value size
reads-latency-degraded-figure = Median latency of uncached reads by value size, one node down
reads-decode-figure = Decoding time by value size
reads-decode-share-figure = Decoding time as a share of the median read latency

## The experiment repair

repair-title = Repair
repair-question = What does it cost to replace a failed node?
repair-claim = With erasure coding, a node stores 1/k of the data but must fetch all of it. Its repair therefore takes as long as with replication, and transfers k bytes per lost byte.
repair-answer-level = The systems tie: an idle cluster replaces a node in { $value } with EC 3+2, as with five-way replication.
repair-answer-otherwise = An idle cluster replaces a node in { $value } with EC 3+2, and in { $over_value } with five-way replication.
repair-catch-otherwise = Per lost byte, EC 3+2 has { $ratio }x the repair traffic of replication.
repair-replacement-time-figure = Time to replace a failed node
repair-replacement-traffic-figure = Repair traffic to replace a failed node
repair-replacement-clients-figure = Write throughput during the replacement of a failed node
repair-rejoin-seconds-figure = Catch-up time of a follower that missed every write
repair-rejoin-bytes-figure = Catch-up traffic of a follower that missed every write
repair-replace-seconds-figure = Time to replace a failed node, on loopback
repair-replace-bytes-figure = Repair traffic to replace a failed node, on loopback

## The experiment returning-follower

returning-follower-title = Follower recovery under load
returning-follower-question = Does erasure coding stay ahead while a follower fails and recovers?
returning-follower-claim = A follower that was down for five seconds catches up while 256 clients write: within two seconds, EC 3+2 is back at 0.8x its earlier throughput.
returning-follower-answer-ahead = Yes: in every phase of the run, EC 3+2 has { $ratio }x the write throughput of five-way replication.
returning-follower-answer-level = It is not ahead here: EC 3+2 ties with five-way replication in every phase of the run.
returning-follower-answer-behind = No: EC 3+2 is never ahead of five-way replication, and has only { $worst }x its write throughput after { $worst_at }.
returning-follower-answer-otherwise = Only in part: EC 3+2 has up to { $best }x the write throughput of five-way replication, but { $worst }x after { $worst_at }.
returning-follower-throughput-figure = Write throughput while a follower fails and recovers

## The experiment slow-disk

slow-disk-title = Slow disks
slow-disk-question = How does one slow disk affect throughput?
slow-disk-claim = With 2 KiB values, one slow disk affects EC 3+2 most, because it waits for every node. EC 2+3 waits for four, and replication for three. Occasional slow syncs on all disks have little effect.
slow-disk-answer-behind = Erasure coding falls behind: with one disk 10 ms slower, EC 3+2 has only { $ratio }x the write throughput of five-way replication.
slow-disk-answer-level = It affects both systems alike: with one disk 10 ms slower, EC 3+2 ties with five-way replication.
slow-disk-answer-ahead = Little, given enough clients: with one disk 10 ms slower, EC 3+2 still has { $ratio }x the write throughput of five-way replication.
slow-disk-catch-behind = With eight clients, it has only { $ratio }x the write throughput of replication.
slow-disk-catch-2-level = The default policy, Hybrid, then ties with replication.
slow-disk-catch-2-otherwise = The default policy, Hybrid, then has { $ratio }x the write throughput of replication.
slow-disk-throughput-figure = Write throughput with slow disks
slow-disk-throughput-figure-x-label = added sync latency
slow-disk-situation =
    Highest write throughput with { $value_bytes } values if one disk is 10 ms slower, given enough
    clients
slow-disk-none = none
slow-disk-one-disk = 10 ms on one disk
slow-disk-some-syncs = 10 ms on 1 % of syncs
slow-disk-p99-figure = Tail write latency with slow disks

## The experiment speed

speed-title = Write throughput against etcd and the raw I/O baselines
speed-question = How does DistKV compare with etcd and with raw I/O?
speed-claim = With 64 clients and 1 KiB values, DistKV has at least 10x the synced write throughput of etcd on the same machine.
speed-answer-ahead = With synced 1 KiB writes, five-way replication has { $ratio }x the peak throughput of etcd.
speed-answer-behind = With synced 1 KiB writes, five-way replication has only { $ratio }x the peak throughput of etcd.
speed-answer-level = With synced 1 KiB writes, five-way replication ties with etcd in peak throughput.
speed-catch-behind = With the same number of clients, it has { $ratio }x the throughput of the raw I/O baseline.
speed-small-figure = Synced write throughput, 1 KiB values
speed-large-figure = Synced write throughput, 64 KiB values
speed-unsynced-figure = Unsynced write throughput, 1 KiB values
speed-unsynced-large-figure = Unsynced write throughput, 64 KiB values
speed-peak-figure = Peak synced write throughput, 1 KiB values

## A sweep

question-of-sweep = How do the configurations compare?
