## The statements of the built-in predictions and sanity checks

claim-large-puts =
    With 256 KiB values at 200 Mbit/s per node, EC 3+2 has at least 2x the write throughput of
    replication
claim-small-puts =
    With 1 KiB values on loopback, EC 3+2 has at least 0.8x the write throughput of replication
claim-large-put-latency =
    With 256 KiB values at 200 Mbit/s per node, EC 3+2 at least halves the median write latency
claim-payload-at-rest =
    The stored payload of EC 3+2 is at most 1.02x its theoretical n/k = 5/3 bytes per user byte
claim-leader-bytes =
    The leader of EC 3+2 sends at most 1.05x its theoretical (N-1)/k = 4/3 bytes per user byte
claim-nine-nodes =
    On nine nodes with 64 KiB values at 200 Mbit/s per node, EC 5+4 has at least 4x the write
    throughput of replication
claim-resent-bytes =
    At 5 % packet loss, EC 3+2 retransmits at most half as many bytes per user byte as replication
claim-ycsb-a =
    In YCSB A (1 kB records), erasure coding costs at most 20 % of the throughput
claim-ycsb-a-beside-etcd =
    In YCSB A with 16 clients and equal durability, DistKV's replication has at least 3x the
    throughput of etcd
claim-failover-time =
    After a leader failure, the median time to the first commit with EC 3+2 is at most 1.2x that of
    replication
claim-craft-five-nodes =
    CRaft reports 180 % more write throughput at N = 5, k = 3 and 550 Mbit/s; here, with 256 KiB
    values, the speedup is at least 2x
claim-crossword-over-coding =
    Crossword reports outperforming both fixed policies under changing conditions; here it at least
    equals EC 3+2 in the geometric mean over the phases
claim-crossword-over-copies =
    Crossword reports outperforming both fixed policies under changing conditions; here it has at
    least 1.2x the throughput of replication in the geometric mean over the phases
claim-rejoin-time =
    A follower that was down while 400 values of 64 KiB were overwritten catches up with EC 3+2 in
    at most 2x the time of replication
claim-rejoin-bytes =
    The catch-up traffic of a recovering follower with EC 3+2 is at most 1.2x that of replication,
    as k shards are as large as the value
claim-craft-first-read =
    CRaft reports that the first read after a failover takes up to 140 % longer with erasure coding;
    here, for an old 1 KiB value, it takes at most 20 % longer than with replication, as the
    election dominates
claim-payload-after-overwrite =
    The stored payload of EC 3+2 is no larger after every record has been overwritten than after
    loading: at most 1.7x the live user data
claim-moderate-loss =
    At 5 % packet loss, EC 3+2 has at least the write throughput of replication
claim-replacement-time =
    A replacement node rebuilds its shards of 400 values of 64 KiB with EC 3+2 in at most 2x the
    time of replication
claim-break-even-point =
    EC 3+2 is faster where writes are network-bound: at the edge of the expected range, 64 KiB
    values at 200 Mbit/s per node, its speedup is at least 1.5x
claim-simulated-throughput =
    Simulated throughput is at most 20 % above the measured throughput where writes are
    network-bound: EC 3+2 with 16 KiB values at 200 Mbit/s per node
claim-equal-trials-at-most =
    Identical trials under two names differ by less than 10 %: with 256 KiB values at 200 Mbit/s per
    node, B has at most 1.1x the throughput of A
claim-equal-trials-at-least =
    Identical trials under two names differ by less than 10 %: B has at least 0.9x the throughput of
    A
claim-uncached-reads-with-copy =
    With full copies at the leader, an uncached read of an erasure-coded 64 KiB value has at most
    1.25x the latency of replication
claim-balanced-small-puts =
    Through a load balancer, 64 clients have at least 0.8x the direct write throughput with 1 KiB
    values
claim-balanced-large-puts =
    Through a load balancer, 64 clients have at least 0.9x the direct write throughput with 64 KiB
    values
claim-heavy-loss =
    With 16 KiB values at 10 % packet loss, EC 3+2, which waits for more nodes, has at most the
    write throughput of replication
claim-disk-with-old-versions =
    After two overwrites of every record, erasure-coded values, including old versions, take less
    space than replication without them: at most 5 bytes of payload per live user byte
claim-uncached-reads-without-copy =
    Without full copies at the leader, an uncached read of an erasure-coded 64 KiB value has at
    least 1.5x the latency of replication
claim-slow-disk-favours-copies =
    With one of five disks 10 ms slower (emulated) and 2 KiB values, replication has at least 3x the
    write throughput of EC 3+2
claim-slow-disk-with-more-parity =
    With one disk 10 ms slower, EC 2+3, which waits for four nodes, has at least 3x the write
    throughput of EC 3+2
claim-slow-syncs =
    When 1 % of all syncs take 10 ms longer (emulated), replication has at least 1.1x the throughput
    of EC 3+2 for 2 KiB writes
claim-slow-disk-hybrid =
    With one disk 10 ms slower, EC 3+2 (Hybrid), which replicates 2 KiB values, has at least 3x the
    write throughput of EC 3+2
claim-two-nodes-away =
    With two of five nodes down and 16 KiB values at 200 Mbit/s per node, the p99 write latency of
    EC 3+2 is at most 1.6x that of replication
claim-ycsb-c =
    In YCSB C (reads of 1 kB records, with a dataset 10x the leader's cache), EC 3+2 has at least
    half the throughput of replication
claim-more-data-shards =
    On five nodes with 64 KiB values at 200 Mbit/s per node, EC 3+2 has at least 1.3x the write
    throughput of EC 2+3
claim-disk-after-load =
    After loading 64 KiB values, EC 3+2 needs at most 0.4x the storage of five-way replication
claim-library-end-to-end =
    With 64 KiB values, the default library, rusty-erasure, gives a cluster at most 1.25x the write
    throughput of reed-solomon-erasure
claim-median-put-latency =
    With 16 KiB values at 380 ops/s and 200 Mbit/s per node, EC 3+2 has at most 0.8x the median
    write latency of replication
claim-any-node-against-chain =
    With any-node writes of 64 KiB at 50 Mbit/s per node, EC 3+2 has at least 1.9x the write
    throughput of chain replication
claim-coding-against-chain =
    With 64 KiB values at 200 Mbit/s per node, EC 3+2 has at least the write throughput of chain
    replication
claim-chain-against-copies =
    With 64 KiB values at 200 Mbit/s per node, chain replication has at least 3.3x the write
    throughput of five-way replication with leader writes
claim-latency-against-chain =
    With a 20 ms RTT, a single 64 KiB write with EC 3+2 has at most 0.85x the latency of chain
    replication
claim-reads-at-any-node =
    With uncached any-node reads of 64 KiB, EC 3+2 has at least half the read throughput of five-way
    replication
claim-direct-reads =
    With uncached direct reads of 64 KiB at 50 Mbit/s per node, EC 3+2 has at least 0.95x the read
    throughput of five-way replication
claim-puts-at-size =
    With 1 GB of 64 KiB values in a steady state, EC 3+2 has at least 1.5x the write throughput of
    five-way replication
claim-reads-at-size =
    With 1 GB of 64 KiB values in the page cache, EC 3+2 has at least half the read throughput of
    five-way replication
claim-replacement-on-links =
    At 200 Mbit/s, an idle EC 3+2 cluster replaces a failed node in at most 1.2x the time of
    replication
claim-failover-under-load =
    After a leader failure under a full load of 256 KiB writes, the median time to the first commit
    with EC 3+2 is at most 1.5x that of replication
claim-beyond-thesis-curve =
    With 1 MB values on a shared link of 70 Mbit/s, a write takes at most 0.8x as long with EC 2+3
    as with replication
claim-any-node-speedup =
    With any-node writes of 64 KiB at 50 Mbit/s per node, EC 3+2 has at least 1.9x the peak
    throughput of chain replication
claim-loss-on-limited-links =
    At 10 % packet loss, a 20 ms RTT and 50 Mbit/s per node, EC 3+2 has at least 1.5x the write
    throughput of replication
claim-ycsb-a-network-bound =
    In YCSB A with 1 kB records at 5 Mbit/s per node, EC 3+2 has at least 1.2x the throughput of
    replication
claim-latency-below-saturation =
    At a third of replication's capacity, the median write of 16 KiB takes at most 0.8x as long with
    EC 3+2 as with replication
claim-two-nodes-down =
    With two of five nodes down, EC 3+2 has at most 1.2x the write throughput of replication
claim-three-continents =
    Across three continents, a write takes at least 1.2x as long with EC 3+2 as with replication

## The source of the built-in prices

prices-source =
    examples, from Amazon's us-east-1: m7g.large on demand (June 2026), traffic between zones
    (December 2021), gp3 disks (January 2021)
