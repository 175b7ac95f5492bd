## The sentences of the built-in sections. Each compares the system $of with the system $over under the
## conditions $at, and may use their $ratio, its $range, their values $value and $over_value, and the
## extreme ratios $lowest and $highest with their conditions $lowest_at and $highest_at. The manual
## defines the other placeholders. An entry whose name ends in ahead, from, mixed, level, behind or
## uncertain is for that outcome. One that ends in instead is for trials that do not bear out the plain
## one; the section's file has the test.

break-even-consequence =
    From 16 KiB upwards, { $of } has { $range }x the latency of { $over } at the points of this
    figure. In this implementation, no measured bandwidth thus makes replication the faster choice
    for such values.
break-even-summary =
    In the break-even experiment, with a single client on one shared link, { $of } has { $range }x
    the write latency of { $over } for values of at least 16 KiB.
break-even-summary-small = With smaller values, the ratio is { $range }x.

bandwidth-speedup =
    While a link is the bottleneck, throughput should grow in proportion to the bandwidth, and
    { $of } should keep the speedup of { $model }x over { $over } that the cost model gives it. Both
    systems saturate a link from { $first_at } to { $last_at }, and there we measure { $range }x.
bandwidth-speedup-instead =
    Where both systems saturate a link, at { $of_rate_mbit }, { $of } has { $range }x the write
    throughput of { $over }. The cost model predicts { $model }x.
bandwidth-unsaturated =
    { $of } has { $range }x the write throughput of { $over }. At no bandwidth do the counters show
    a saturated link in both systems, so the speedup of { $model }x in the cost model does not
    apply.
bandwidth-any-node =
    The highest bandwidth at which { $of } saturates a link is { $last_at }, where it reaches
    { $last_value }.
bandwidth-any-node-unsaturated =
    With any-node writes, the clients saturate neither a link nor the machine at { $of_rate_mbit },
    so their result there, { $of_bound_share } of the bound, does not show the capacity of that
    system. We have not established the reason.
bandwidth-fastest =
    At { $at }, the CPU or the disk limits { $of } and { $over }, which reach only
    { $both_bound_share } of their bandwidth bounds. The ratio there, { $range }x, reflects the
    processor and the disk of our machine, and not the traffic that the model counts.
bandwidth-fastest-instead =
    At { $at }, the systems reach { $both_bound_share } of their bandwidth bounds, and the ratio is
    { $range }x.
bandwidth-against-other =
    Where { $of } and { $over } are both network-bound, the former has { $range }x the throughput of
    the latter.
bandwidth-other-unsaturated =
    At { $of_rate_mbit }, where { $over } saturates no link, { $of } has { $range }x its throughput.
    Such a ratio is specific to our machine.
bandwidth-default =
    The default of { $at } lies within the network-bound range, which is why the other sections use
    it. Their network-bound ratios of throughput do not depend on this machine, and should carry
    over to a faster network that the nodes can still saturate.
bandwidth-default-instead =
    The default of { $at } lies outside the range in which both systems are network-bound, so the
    ratios of the other sections need not follow the cost model.
bandwidth-summary =
    The speedup of { $of } over { $over } is { $range }x from { $first_at } to { $last_at }, the
    highest measured bandwidth at which both saturate a link.
bandwidth-situation-fastest = Highest write throughput at { $rate_mbit }, on this machine

load-throughput =
    Throughput should rise with the number of clients until the busiest link is full. For each byte
    written, { $over } puts { $over_link_bytes } bytes on that link and { $of } { $of_link_bytes },
    so the model predicts a speedup of { $model }x. With { $at }, we measure { $range }x: { $value }
    against { $over_value }.
load-throughput-instead =
    With { $at }, { $of } sustains { $value } and { $over } { $over_value }, a ratio of { $range }x.
load-departure =
    The model predicts { $model }x. The counters give these limits: { $of_bottleneck } for { $of },
    and { $over_bottleneck } for { $over }.
load-cause =
    The leader's link is then { $both_link_use_share } busy in both systems, so further clients only
    add queueing delay. With headers and acknowledgements, it carries { $over_link_per_user_byte }
    bytes per byte written for { $over } and { $of_link_per_user_byte } for { $of }, which accounts
    for the distance from the bounds.
load-against-other =
    { $over } relieves the busiest link further, to { $over_link_per_user_byte } bytes per byte, and
    reaches { $over_value }. At saturation and with leader writes, it is therefore the faster
    system.
load-against-other-instead = { $over } sustains { $over_value }.
load-single-client-ahead =
    With a single client, { $of } is ahead of { $over }, with { $value } against { $over_value }.
load-any-node = { $of } spreads the traffic over the links of all nodes, and sustains { $value }.
load-any-node-instead = { $of } sustains { $value }.
load-any-node-against-other = This route gives { $range }x the throughput of { $over }.
load-unsaturated =
    Its links are not yet saturated with { $at }, so that more clients would raise it further.

latency-median-write =
    At a light load, a write should wait for little more than its transfers to a quorum. By the
    model, which omits CPU and disk time, these take { $of_write_ms } with { $of } and
    { $over_write_ms } with { $over }. We offer every system { $of_offered_ops_per_s }, and measure
    medians of { $value } and { $over_value }.
latency-median-write-instead =
    With an offered load of { $of_offered_ops_per_s }, the median write latency is { $value } with
    { $of } and { $over_value } with { $over }.
latency-departure =
    The transfers in the model do not explain this ratio: they take { $of_write_ms } and
    { $over_write_ms }.
latency-tail-write =
    At the 99th percentile, writes take { $value } against { $over_value }. A write occupies the
    busiest link for { $of_link_ms } with { $of } and for { $over_link_ms } with { $over }. Half of
    the operations are writes, and that link is busy { $of_link_use_share } and
    { $over_link_use_share } of the time, so operations queue more often and for longer with
    { $over }.
latency-tail-write-instead =
    At the 99th percentile, writes take { $value } with { $of } and { $over_value } with { $over }.
latency-write-against-other =
    With { $over }, writes take { $over_value } at the median and { $over_put_p99 } at the 99th
    percentile.
latency-write-against-other-instead = With { $over }, the median is { $over_value }.
latency-median-read =
    The median read is slower with { $of }, because a node that lacks a value must first gather its
    shards: it takes { $value }, against { $over_value } with { $over }.
latency-median-read-instead =
    The median read takes { $value } with { $of } and { $over_value } with { $over }.
latency-tail-read =
    At the 99th percentile, this order reverses, with { $value } against { $over_value }, as reads
    use the same busy link.
latency-tail-read-instead =
    At the 99th percentile, reads take { $value } with { $of } and { $over_value } with { $over }.
latency-read-against-other =
    With { $over }, reads take { $over_value } at the median and { $over_get_p99 } at the 99th
    percentile.
latency-read-against-other-instead = With { $over }, the median is { $over_value }.
latency-consequence = At the median, { $of } thus buys faster writes with slower reads.
latency-situation-writes = Lowest median write latency at a light load
latency-situation-reads = Lowest median read latency at a light load

stages-transmission =
    On a slow link, most of a write's time should pass on the network. At { $at }, the data for a
    quorum needs { $over_transfer_ms } on the leader's link with { $over }, and { $of_transfer_ms }
    with { $of }. The two stages of transmission add up to { $over_stage_network_us } of the
    { $over_value } that the client sees with { $over }, and { $of_stage_network_us } of { $value }
    with { $of }.
stages-transmission-instead =
    The mean write latency is { $value } with { $of }, and { $over_value } with { $over }.
stages-outside =
    Outside the leader, a write spends { $over_stage_client_us } with { $over } and
    { $of_stage_client_us } with { $of }, of which the client's upload needs { $of_upload_ms }.
stages-saturated =
    With { $over }, even this single client keeps the leader's link { $over_link_use_share } busy,
    because the followers outside the quorum are served too, and a write waits behind their data.
stages-encoding =
    Encoding takes { $of_stage_encode_us }, which is less than the { $of_stage_sync_us } of a sync.
stages-encoding-instead = Encoding takes { $of_stage_encode_us }, and a sync { $of_stage_sync_us }.
stages-consequence = At { $at }, { $of } saves more in transmission than it spends on encoding.
stages-fastest =
    At { $at }, the data needs only { $both_transfer_ms } on the link. The totals are then
    { $over_value } with { $over } and { $value } with { $of }, of which the leader's sync takes
    { $over_stage_sync_us } and { $of_stage_sync_us }.
stages-sync = On such a link, the sync is the largest stage.

value-size-network =
    The speedup of { $model }x that the model gives { $of } over { $over } counts only the payload.
    Headers do not shrink with the shards, so small values should gain less. We measure { $first }x
    at { $first_at } and { $last }x at { $last_at }.
value-size-network-instead =
    With limited bandwidth, { $of } has { $range }x the write throughput of { $over }.
value-size-headers =
    At { $at }, the saturated link carries { $of_link_per_user_byte } bytes per byte written with
    { $of } and { $over_link_per_user_byte } with { $over }, where the payload accounts for
    { $of_link_bytes } and { $over_link_bytes }.
value-size-headers-instead =
    At { $at }, the counters give these limits: { $of_bottleneck } for { $of }, and
    { $over_bottleneck } for { $over }.
value-size-consequence =
    At { $first_at }, the speedup is already { $first }x, which is within 15 % of the model, so
    values of that size get most of the gain.
value-size-against-other =
    With limited bandwidth and across all sizes, { $of } has { $range }x the throughput of
    { $over }.
value-size-other-machine =
    With values of { $over_value_bytes }, the CPU or the disk limits { $over }, so the ratio there is
    specific to our machine.
value-size-any-node =
    Any-node writes, which apply from 4 KiB upwards, give { $range }x the throughput of { $over }.
value-size-unlimited =
    Without a bandwidth limit, the CPU or the disk limits { $of } and { $over }. The ratio of their
    throughputs then lies between { $lowest }x ({ $lowest_at }) and { $highest }x ({ $highest_at }).
    These ratios are specific to our machine.
value-size-unlimited-instead =
    Without a bandwidth limit, { $of } has { $range }x the throughput of { $over }. These ratios are
    specific to our machine.
value-size-situation-small = Highest write throughput with { $value_bytes } values, { $bandwidth }

codes-all-codes =
    At a given fault tolerance, more data shards make each shard smaller, but need a larger quorum,
    and eventually more nodes. The codes put { $of_link_bytes } bytes on the leader's link per byte
    written, so the model predicts speedups of { $model }x over the replication that tolerates as
    many failures. With that link saturated, we measure { $range }x.
codes-all-codes-instead =
    Across the measured codes, { $of } has { $range }x the write throughput of { $over }.
codes-departure =
    With { $of_code }, the measured { $range }x departs from the { $model }x of the model.
codes-code =
    { $of } waits for { $of_quorum } of { $of_nodes }, tolerates { $of_tolerated } failures and has
    { $range }x the throughput of { $over }.
codes-code-instead = { $of } has { $range }x the throughput of { $over }.
codes-consequence =
    At equal fault tolerance, more data shards thus widen the lead over replication, at the price of
    a larger quorum.
codes-against-other =
    None of these codes brings the leader's traffic below that of { $over }, so with leader writes
    they reach { $range }x its throughput.
codes-against-other-instead =
    With leader writes and across the measured codes, { $of } has { $range }x the throughput of
    { $over }.
codes-any-node = With any-node writes, the codes have { $range }x the throughput of { $over }.

cluster-size-speedup =
    Further nodes add capacity only if they take traffic off the busiest link. With { $over }, they
    add to it: the link carries { $over_link_bytes } bytes per byte written, and throughput falls
    from { $first_over_value } on { $first_at } to { $last_over_value } on { $last_at }. With
    { $of }, the number of data shards grows with the cluster, the link carries { $of_link_bytes }
    bytes per byte, and throughput goes from { $first_value } to { $last_value }.
cluster-size-speedup-instead =
    From { $first_at } to { $last_at }, the write throughput goes from { $first_value } to
    { $last_value } with { $of }, and from { $first_over_value } to { $last_over_value } with
    { $over }.
cluster-size-consequence =
    The speedup thus grows from { $first }x to { $last }x, where the model predicts { $model }x, but
    only because the baseline slows down.
cluster-size-against-other =
    { $over } goes from { $first_over_value } on { $first_at } to { $last_over_value } on
    { $last_at }. Across the sizes, it reaches { $over_bound_share } of its bound.
cluster-size-other-unsaturated =
    On { $over_nodes }, { $over } did not saturate a link, for a reason that we have not
    established, so that point does not show its capacity.
cluster-size-any-node =
    Only with any-node writes does a new node bring a link that takes a part of the values.
    Throughput then rises from { $first_value } on { $first_at } to { $last_value } on { $last_at }.
    Across the sizes, this route reaches { $of_bound_share } of its bound.
cluster-size-any-node-instead =
    With any-node writes, throughput is { $first_value } on { $first_at } and { $last_value } on
    { $last_at }. Across the sizes, this route reaches { $of_bound_share } of its bound.
cluster-size-any-node-unsaturated =
    On { $of_nodes }, the clients did not saturate that system, so its value there is a lower bound.
cluster-size-tolerance =
    For { $of } with leader writes, further nodes therefore buy fault tolerance, here
    { $of_tolerated } failures, and no throughput.

backends-encoding =
    The coding library should matter only where its time is a notable part of a write. On one core
    and with shards of { $at }, { $of }, the default library of DistKV, encodes { $value }, which is
    { $range }x the speed of { $over }.
backends-encoding-uncertain =
    The coding library should matter only where its time is a notable part of a write. On one core
    and with shards of { $at }, { $of }, the default library of DistKV, encodes { $value }, which is
    { $range }x the speed of { $over }. The trials vary too much to establish that difference.
backends-encoding-against-simd =
    Compared with { $over }, { $of } has { $range }x the encoding speed.
backends-fixed-cost =
    In decoding, its lead over { $over } falls from { $first }x at { $first_at } to { $last }x at
    { $last_at }.
backends-fixed-cost-instead = In decoding, it has { $range }x the speed of { $over }.
backends-decoding-call =
    The first ratio reflects a cost per call, and not a speed: { $over } takes
    { $over_decode_call_us } even for shards of { $at }.
backends-stage =
    In a cluster, the leader spends { $value } on encoding a write with { $of }, and { $over_value }
    with { $over }.
backends-cpu-time-level =
    Its CPU time per write, { $value } against { $over_value }, shows no clear difference. At this
    value size, the choice between { $of } and { $over } is therefore secondary to that of the
    protocol.
backends-cpu-time =
    Its whole CPU time per write is { $value } against { $over_value }, so the choice between these
    two libraries changes it by a factor of { $range }.

ycsb-small-records =
    Erasure coding should help a workload in proportion to its writes, and hurt it in proportion to
    the reads that miss the cache. With records of { $of_value_bytes } at { $of_rate_mbit }, { $of }
    has between { $lowest }x ({ $lowest_at }) and { $highest }x ({ $highest_at }) the throughput of
    { $over }.
ycsb-small-records-instead = { $of } has { $range }x the throughput of { $over }.
ycsb-slow-link =
    We use this slow link so that the network, and not the CPU, limits these small records.
ycsb-further =
    Workload B has 5 % updates, D reads recent inserts, and F has 50 % read-modify-writes, each of
    which reads once more than an update.
ycsb-reads =
    In workload C, which only reads, both systems saturate their links, but { $of } must gather
    shards whenever its cache misses, and the leader's cache has a hit rate of
    { $of_cache_hit_rate }. For each byte that the cluster serves, its busiest link carries
    { $of_link_per_user_byte } bytes, against { $over_link_per_user_byte }. { $of } reaches only
    { $of_bound_share } of its drawn bound, and { $over } { $over_bound_share }. These bounds are
    generous: they count only the values, and assume evenly loaded links and that gathers are cached
    or shared as often as possible. We have not measured how much each of these assumptions
    contributes to the gap.
ycsb-updates-ahead =
    In workload A, the smaller writes prevail: the busiest link carries { $of_link_per_user_byte }
    bytes per byte with { $of }, and { $over_link_per_user_byte } with { $over }.
ycsb-scans =
    Workload E is slow in both systems, because each scan reads many records. { $of } completes
    { $value } and { $over } { $over_value }, a ratio of { $range }x.
ycsb-against-other-behind =
    With these records, { $of } leads { $over } in no workload, and has { $range }x its throughput.
ycsb-against-other = With these records, { $of } has { $range }x the throughput of { $over }.
ycsb-large-records =
    With records of { $of_value_bytes } and { $of_read_from }, { $of } has between { $lowest }x
    ({ $lowest_at }) and { $highest }x ({ $highest_at }) the throughput of { $over }.
ycsb-large-against-other =
    Against { $over }, the ratio for these larger records lies between { $lowest }x ({ $lowest_at })
    and { $highest }x ({ $highest_at }).
ycsb-unlimited =
    With small records and without a bandwidth limit, { $of } has between { $lowest }x
    ({ $lowest_at }) and { $highest }x ({ $highest_at }) the throughput of { $over }. These ratios
    are specific to our machine.
ycsb-consequence-behind =
    For small records that are only read, { $over } is a better choice than { $of }. Direct reads
    cannot change that, because they apply only from 4 KiB upwards.
ycsb-situation-reads = Highest throughput for reads of { $value_bytes } records (YCSB C)
ycsb-situation-updates =
    Highest throughput for reads and updates of { $value_bytes } records (YCSB A)

storage-overhead =
    By calculation, { $of } stores { $of_storage } bytes per byte of data, and { $over }
    { $over_storage }. With their headers, the log records take { $value }x and { $over_value }x the
    size of the data.
storage-overhead-instead =
    The log records of { $of } take { $value }x the size of the data, and those of { $over }
    { $over_value }x. Without headers, they would take { $of_storage } and { $over_storage } bytes
    per byte.
storage-all-codes =
    Across the codes, { $of } needs between { $lowest }x ({ $lowest_at }) and { $highest }x
    ({ $highest_at }) the storage of its baseline.
storage-overwritten =
    A disk must hold more than the live records, because a log keeps overwritten values until it is
    compacted. We load { $of_data_bytes } of data, and then write twice that amount to random keys.
    { $of } then occupies { $value }x the size of the data on disk, and { $over } { $over_value }x.
    These factors depend on the amount of data and on the policy of compaction. Here, they leave
    { $of } with { $range }x the disk space of { $over }.
storage-summary =
    The live log records of { $of } take { $value }x the size of the data, against { $over_value }x
    for { $over }.
storage-summary-disk =
    Under overwrites, the two systems occupy { $value }x and { $over_value }x on disk.
storage-situation-disk = Least disk space under overwrites

rivals-writes =
    Writes, reads, latency and storage need not favour the same system, so we compare all of them at
    the default point. With leader writes, { $of } has { $range }x the write throughput of
    { $over }, close to the { $model }x that the bytes on the saturated link predict.
rivals-writes-instead =
    With leader writes, { $of } has { $range }x the write throughput of { $over }.
rivals-leader-writes-behind = It has only { $range }x that of { $over }.
rivals-leader-writes = It has { $range }x that of { $over }.
rivals-any-node-baseline =
    { $of } reaches { $value }, or { $range }x the throughput of { $over } with leader writes.
rivals-any-node =
    This route also gives { $range }x the throughput of { $over }, whose writes all enter at the
    leader.
rivals-unsaturated = The clients do not saturate it, so these are lower bounds.
rivals-same-route =
    On the same route, { $over } reaches { $over_value }, which leaves erasure coding a ratio of
    { $range }x.
rivals-spread =
    Replication can also spread its copies. A store that keeps only { $of_spread_copies } copies, on
    different nodes for different keys, has a calculated bound of { $of_spread_bound }, against
    { $of_bound } for { $of }. This section does not measure such a store. It has as many spare
    copies as the code has parity shards, but stays available only while a majority of a key's
    copies is up.
rivals-reads =
    Erasure coding pays for its writes in its reads. Because nodes must gather shards, the busiest
    link carries { $of_link_per_user_byte } bytes for each byte that the cluster serves, against
    { $over_link_per_user_byte }, so { $of } has { $range }x the read throughput of { $over }.
rivals-reads-instead =
    With reads at any node, { $of } has { $range }x the read throughput of { $over }.
rivals-direct-reads =
    If its clients fetch the shards themselves, it reaches { $value }, or { $range }x the
    { $over_value } of { $over }.
rivals-latency =
    A single client sees a median write latency of { $value } with { $of }, and of { $over_value }
    with { $over }, whose leader's link it already saturates.
rivals-latency-instead =
    A single client sees a median write latency of { $value } with { $of }, and of { $over_value }
    with { $over }.
rivals-storage =
    The advantage that no route changes is storage: for this section's { $of_data_bytes } of data,
    the log records of { $of } take { $range }x the space, not counting overwritten values.
rivals-storage-instead = { $of } needs { $range }x the storage of { $over }.
rivals-verdict-writes-ahead =
    { $of } pays off against { $over } where a link limits writes of { $of_value_bytes }.
rivals-verdict-reads-behind =
    If clients only read, and nodes must gather shards for them, { $over } has the higher
    throughput.
rivals-summary =
    With { $of_value_bytes } values and { $of_rate_mbit } per node, { $of } has { $range }x the
    write throughput of { $over }.
rivals-summary-instead = { $of } has { $range }x the write throughput of { $over }.
rivals-summary-other-behind =
    { $over } is faster than that: { $of } has only { $range }x its throughput.
rivals-summary-other = It has { $range }x that of { $over }.
rivals-summary-any-node = { $of } reaches { $value }, against { $over_value } for { $over }.
rivals-summary-any-node-other =
    This route has { $range }x the throughput of { $over }, which reaches { $over_value }.
rivals-summary-spread =
    In this setting, we did not measure a store that spreads only { $of_spread_copies } copies of each
    key across the nodes. Its calculated bound is { $of_spread_bound }, and that of { $of } is
    { $of_bound }.
rivals-summary-spread-tolerance = Such a store also tolerates fewer failures.
rivals-summary-reads =
    For uncached reads at any node, { $of } has { $range }x the throughput of { $over }.
rivals-summary-direct-reads = With direct reads, it has { $range }x that throughput.
rivals-situation-writes = Highest write throughput with { $value_bytes } values, { $bandwidth }
rivals-situation-leader = The same, if all writes must enter at the leader
rivals-situation-reads = Highest throughput for uncached reads at any node

packet-loss-speedup =
    If loss cost only the retransmitted bytes, each system would lose about the same share of its
    throughput as of its packets. From { $first_at } to { $last_at }, { $over } keeps
    { $reference_kept } of its throughput and { $of } { $kept }, so the speedup goes from
    { $first }x to { $last }x.
packet-loss-speedup-instead = { $of } has { $range }x the write throughput of { $over }.
packet-loss-cause = At { $at }, { $both_retransmitted_share } of the bytes sent are retransmissions.
packet-loss-stalls =
    They do not explain all that { $of } loses: its busiest link is then in use for only
    { $of_link_use_share } of the time, against { $over_link_use_share } with { $over }. The
    counters do not show why it idles.
packet-loss-against-other = { $over } keeps { $reference_kept }, and ends at { $last_over_value }.
packet-loss-other-machine = With { $over_loss_percent } loss, the CPU or the disk limits { $over }.
packet-loss-other-stalls =
    At { $at }, the busiest link of { $over } is in use for { $over_link_use_share } of the time, so
    idle time adds to the cost of its retransmissions.
packet-loss-any-node = { $of } keeps { $kept }, and ends at { $last_value }.
packet-loss-machine = At { $of_loss_percent } loss, the CPU or the disk limits { $of }.
packet-loss-consequence-ahead = { $of } keeps its lead over { $over } at every loss rate.
packet-loss-no-delay = These links add no delay.
packet-loss-delay =
    With { $at }, each retransmission also costs a round trip. With that delay and { $of_clients },
    { $of } has { $first }x the throughput of { $over } at { $first_at } and { $last }x at
    { $last_at }.
packet-loss-situation-highest = Highest write throughput at { $loss_percent } packet loss

failures-healthy =
    A write with { $of } must reach all { $of_nodes }, whereas { $over } needs only { $over_quorum }
    of them. A single failure should therefore force the leader to send more data to the remaining
    nodes. With all nodes up, { $of } sustains { $value } and { $over } { $over_value }, a speedup
    of { $range }x.
failures-healthy-instead =
    With all nodes up, { $of } sustains { $value } and { $over } { $over_value }, a ratio of
    { $range }x.
failures-fallback =
    After a failure, the leader keeps a full copy, and sends full copies to { $of_tolerated }
    followers and shards to the others.
failures-one-down =
    With { $at }, the leader of { $of } sends { $of_link_bytes } bytes of payload per byte written,
    or { $of_link_per_user_byte } with headers, and its saturated link allows { $value }. { $over }
    has one follower fewer to serve, sends { $over_link_bytes } bytes of payload and sustains
    { $over_value }, which leaves a ratio of { $range }x.
failures-one-down-instead = With { $at }, the ratio is { $range }x.
failures-consequence =
    One failure thus removes most of the speedup of { $of }, and a cluster that must carry its load
    through a failure cannot count on it.
failures-most-down-level =
    With { $at }, the two systems tie, as their leaders send { $both_link_bytes } bytes of payload
    per byte.
failures-most-down = With { $at }, it is { $range }x.
failures-against-other =
    { $over } goes from { $first_over_value } with { $first_at } to { $last_over_value } with
    { $last_at }.
failures-flexraft =
    { $of }, which lowers k to fit the nodes that are up, has { $range }x the throughput of
    { $over } with { $at }.
failures-reads =
    For reads, we use { $of_read_from }. { $of } then has { $first }x the throughput of { $over }
    with { $first_at }, and { $last }x with { $last_at }.
failures-reads-unexplained = We have not established why { $of } then leads.
failures-summary-loss =
    Most of the gain in writes ends with the first failure, which cuts the speedup of { $of } from
    { $first }x to { $last }x.
failures-summary =
    With { $first_at }, { $of } has { $first }x the write throughput of { $over }, and with
    { $last_at }, { $last }x.
failures-summary-flexraft =
    With one failed node, { $of }, which adapts its code, has { $range }x the write throughput of
    { $over }.
failures-situation-most = Highest write throughput with the most failed nodes that are tolerated

leader-failure-outage =
    In all systems, followers start an election after 400 to 800 ms without a leader, so every
    outage should last about that long. We kill the leader under load, and restart it as a follower
    { $of_downtime_ms } later. No write succeeds for { $of_first_outage_ms } with { $of }, and for
    { $over_first_outage_ms } with { $over }.
leader-failure-outage-instead = We kill the leader under load, and later restart it as a follower.
leader-failure-outage-of-other = With { $over }, the outage lasts { $over_first_outage_ms }.
leader-failure-before =
    Before the failure, { $of } averages { $value } and { $over } { $over_value }.
leader-failure-during =
    While the node is down, and including the outage, they average { $value } and { $over_value }.
leader-failure-degraded = { $of } then lacks a node of its quorum, and falls back to full copies.
leader-failure-after =
    From the restart to the end, while the restarted node also fetches what it has missed, { $of }
    averages { $value } and { $over } { $over_value }.
leader-failure-consequence =
    The outage thus ends with the election, but the lower throughput of { $of } lasts at least as
    long as the node is down.
leader-failure-after-of-other =
    { $over } averages { $first_over_value } before the failure, and { $last_over_value } after the
    restart.

regions-three-continents =
    Over long distances, a write waits for the farthest node of its quorum. { $of } needs
    { $of_quorum } of { $of_nodes }, and { $over } only the nearest { $over_quorum }. Across three
    continents, the leader's round trips to these nodes take { $of_round_trip_ms } and
    { $over_round_trip_ms }. With the transfers, the model predicts { $of_write_ms } and
    { $over_write_ms }, and we measure medians of { $value } and { $over_value }.
regions-three-continents-instead =
    Across three continents, the median write latency is { $value } with { $of }, and
    { $over_value } with { $over }.
regions-one-continent = Within the United States, the medians are { $value } and { $over_value }.
regions-one-region =
    Within one region, where the single client saturates the leader's link with { $over }, { $of }
    has { $range }x its latency.
regions-one-region-instead = Within one region, { $of } has { $range }x the latency of { $over }.
regions-chain =
    { $over }, which visits the nearest nodes first, takes { $over_value } across three continents.
regions-against-other = Across three continents, { $over } takes { $over_value }.
regions-hybrid =
    { $of }, which may send further shards to near nodes instead of waiting for far ones, has
    { $range }x the latency of { $over } in these placements.
regions-consequence-behind =
    Where round trips exceed the transfers, the size of the quorum thus matters more than the bytes
    that { $of } saves.
regions-summary-behind =
    Distance favours { $over }: across three continents, { $of } has { $range }x its median write
    latency.
regions-summary =
    Across three continents, { $of } has { $range }x the median write latency of { $over }.
regions-summary-hybrid =
    { $of }, which may send further shards to near nodes, has { $range }x the latency of { $over }
    there.
regions-situation-continents = Lowest write latency across three continents

thesis-summary-ahead =
    A separate experiment at the points of Wibisono (2025) does not reproduce the break-even point
    of that thesis. On our machine, coded writes of { $of_value_bytes } are faster even at
    { $of_rate_mbit }, with { $range }x the latency of replication.
thesis-summary =
    In the setup of Wibisono (2025), coded writes of { $of_value_bytes } have { $range }x the
    latency of replication at { $of_rate_mbit }.
