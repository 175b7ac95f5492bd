## Systems, as legends and tables name them. $code is a code such as 3+2, and $nodes the number of its
## shards or replicas.

system-replicate = Replication ({ $nodes }x)
system-chain = Chain replication ({ $nodes }x)
system-craft = EC { $code }
system-hybrid = EC { $code } (Hybrid)
system-crossword = Crossword { $code }
system-flexraft = FlexRaft { $code }
system-rs-paxos = RS-Paxos { $code }
system-bare = Raw I/O { $code }
system-bare-new = Raw I/O { $code }, new files
system-disk = Raw disk I/O { $code }
system-disk-new = Raw disk I/O { $code }, new files
# A policy of your own. Select by $policy to give each of several its own name.
own-coded-system = EC { $code } ({ $policy })
own-replicated-system = Replication ({ $nodes }x, { $policy })
# Inside a sentence. The other systems have their names there too.
in-sentence-replicate = { $nodes ->
    [1] a single copy
    [2] two-way replication
    [3] three-way replication
    [4] four-way replication
    [5] five-way replication
    [6] six-way replication
    [7] seven-way replication
    [8] eight-way replication
    [9] nine-way replication
   *[other] { $nodes }-way replication
}
in-sentence-chain = chain replication

## Systems with any code

policy-replicate = Replication
policy-chain = Chain replication
policy-craft = Erasure coding
policy-hybrid = EC (Hybrid)
policy-crossword = Crossword
policy-flexraft = FlexRaft
policy-rs-paxos = RS-Paxos
policy-bare = Raw I/O
policy-bare-new = Raw I/O, new files
policy-disk = Raw disk I/O
policy-disk-new = Raw disk I/O, new files
policy-distkv = DistKV
policy-redis = Redis
policy-ceph = Ceph

## Series

series-any-node-writes = { $system } with any-node writes
series-simulated = { $name }, simulated
series-single-server = { $store } (1 server)
series-store-with-code = { $store } with { $code }
series-beside-nodes = { $name } beside { $nodes } nodes

## Regions

site-east-us = East US
site-central-us = Central US
site-west-us = West US
site-north-europe = North Europe
site-west-europe = West Europe
site-japan-east = Japan East
site-southeast-asia = Southeast Asia

## Operations

operation-put = write
operation-get = read
operation-scan = scan
operation-rmw = read-modify-write
operation-update-read = update's read
operation-update-put = update's write
operation-rmw-read = read-modify-write's read
operation-rmw-put = read-modify-write's write

## The events of a timeline

event-label = { $event ->
    [balancer-failure] load balancer failure
    [pause] node pause
    [resume] end of the pause
    [restart] restart
    [partition] network partition
    [heal] network recovery
   *[failure] node failure
}
event-in-sentence = { $event ->
    [balancer-failure] the load balancer failure
    [pause] the node pause
    [resume] the end of the pause
    [restart] the restart
    [partition] the network partition
    [heal] the network recovery
   *[failure] the node failure
}
event-change-in-sentence = the change to { $condition }
event-other-in-sentence = the event '{ $event }'

## Latencies. $operation is the name of an operation, and $kind is put, get, scan, rmw or all.

latency = { $kind ->
    [all] latency
   *[other] { $operation } latency
}
latency-mean = { $kind ->
    [all] mean latency
   *[other] mean { $operation } latency
}
latency-percentile = { $kind ->
    [all] p{ $percent } latency
   *[other] p{ $percent } { $operation } latency
}

## Other metrics, without their units

throughput-of-writes = write throughput
throughput-of-reads = read throughput
peak-throughput-of-writes = peak write throughput
peak-throughput-of-reads = peak read throughput
metric-throughput = throughput
metric-capacity-ops-per-s = sustained throughput
metric-stretches-ops-per-s = mean throughput over all phases
metric-availability = availability
metric-error-share = failed operations
metric-stale-share = fraction of stale reads
metric-cache-hit-rate = cache hit rate
metric-payload-after-load = storage overhead of payload
metric-payload-after-run = storage overhead of payload
metric-records-after-load = storage overhead of log records
metric-records-after-run = storage overhead of log records
metric-allocated-after-load = storage overhead
metric-allocated-after-run = storage overhead
metric-wire-per-user-byte = bytes sent per byte written
metric-wire-leader = leader traffic per byte written
metric-wire-retransmitted = retransmissions per byte written
metric-cpu-per-operation = CPU time per operation
metric-encode-speed = encoding speed with digests
metric-decode-speed = reconstruction speed
metric-stage-queue-us = queueing
metric-stage-encode-us = encoding
metric-stage-wire-us = transmission: at the leader
metric-stage-network-us = transmission
metric-stage-sync-us = fsync
metric-stage-quorum-us = transmission: until the quorum answers
metric-stage-apply-us = apply
metric-stage-client-us = client's upload and reply
metric-stage-decode-us = decoding
metric-new-leader-ms = time to a new leader
metric-first-commit-ms = time to the first commit
metric-first-read-ms = time to the first read
metric-heal-ms = recovery time after the partition
metric-outage-ms = outage
metric-unended-outage-ms = unended outage
metric-staleness-ms = staleness
metric-repair-seconds = repair time
metric-repair-bytes = repair traffic
metric-lag-p99-us = p99 load generator lag
metric-clients-count = clients
metric-idle-share = idle CPU fraction
metric-stolen-share = CPU steal
metric-allocated-at-rest = storage overhead
metric-wire-followers = follower traffic per byte written
metric-retransmitted-share = retransmitted
metric-peak-memory = peak memory per node
metric-repair-late-count = repair late count
metric-late-share = fraction of time slices with a late load generator
metric-turns-count = time slices
metric-generator-cpu-us-per-op = generator cpu
metric-foreign-share = CPU fraction of other processes
metric-machine-cores-count = machine cores count
metric-machine-memory-bytes = machine memory
metric-clock-within-ms = clock within
metric-capacity-above-ops-per-s = capacity above
metric-decode-share = decoding fraction of read latency
metric-snapshot-time-share = fraction of time in snapshots
metric-snapshot-throughput-share = relative throughput during snapshots
metric-snapshot-delay-us = added latency during snapshots
metric-late-count = late count
metric-trace-answers-count = trace answers count
metric-trace-hits-count = trace hits count
metric-trace-misses-count = trace misses count
metric-trace-read-bytes = trace read
metric-trace-written-bytes = trace written
metric-trace-differences-count = trace differences count
metric-bound-ops-per-s = bandwidth bound
metric-link-use-share = link utilisation
metric-link-per-user-byte = traffic on the busiest link per byte
metric-owed-share = fraction of values not yet at the followers
metric-written-per-user-byte = write amplification
metric-overwrites-count = overwrites count
metric-unsettled-count = unsettled count
metric-repair-per-lost-byte = repair traffic per lost byte
metric-repair-throughput-share = relative throughput during repair
metric-linearizable-count = linearizable count
metric-library-encode-speed = encoding speed
metric-library-decode-speed = decoding speed
metric-peak-ops-per-s = peak throughput
metric-peak-clients-count = clients at the peak
metric-search-cut-count = search cut count
metric-records-cut-count = records cut count
metric-peak-is-lower-bound = peak is lower bound
metric-curve-records-count = curve records count
metric-records-passing-peak = transient storage overhead
metric-passing-record-bytes = passing record
metric-surplus-left-count = surplus left count
metric-leader-cpu-per-op-us = CPU time of the leader
metric-bytes-written-per-op = bytes written
metric-absent-nodes-count = node failures tolerated
metric-yearly-nines-count = nines of yearly durability

## Parameters. An entry 'parameter-' is a name, as on an axis. An entry 'value-' is a value where that
## name is shown too. An entry 'phrase-' is a value that stands alone, as in a caption.
##
## $raw is the value as an experiment file has it, by which to select. $value is the formatted value,
## which in a phrase has the words of its entry 'value-'.

parameter-kind = kind
parameter-nodes = nodes
value-nodes = { $raw ->
    [1] { $value } node
   *[other] { $value } nodes
}
parameter-code = code
parameter-policy = system
parameter-backend = coding backend
parameter-durability = durability
value-durability = { $raw ->
    [os] no fsync
    [memory] in memory
   *[sync] fsync
}
parameter-value-bytes = value size
phrase-value-bytes = { $value } values
parameter-records = records
value-records = { $raw ->
    [1] { $value } record
   *[other] { $value } records
}
parameter-clients = clients
value-clients = { $raw ->
    [1] { $value } client
   *[other] { $value } clients
}
parameter-clients-max = maximum clients
phrase-clients-max = up to { $value } clients
parameter-peak = peak
value-peak = { $raw ->
    [true] peak search
   *[false] no peak search
}
parameter-read-share = read ratio
phrase-read-share = { $raw ->
    [0] writes only
    [1] reads only
   *[other] { $percent } % reads
}
parameter-read-mode = read consistency
value-read-mode = { $raw ->
    [lease] lease
    [eventual] eventual
   *[linearizable] linearizable
}
phrase-read-mode = { $value } reads
parameter-read-from = read route
value-read-from = { $raw ->
    [any] any-node reads
    [shards] direct reads
   *[leader] leader reads
}
parameter-write-to = write route
value-write-to = { $raw ->
    [any] any-node writes
   *[leader] leader writes
}
parameter-distribution = key distribution
value-distribution = { $raw ->
    [zipfian] Zipfian
    [zipfian-true] exact Zipfian
    [latest] latest
    [hotspot] hotspot
    [sequential] sequential
    [exponential] exponential
   *[uniform] uniform
}
phrase-distribution = { $value } keys
parameter-workload = workload
phrase-workload = workload { $value }
parameter-resize-records = resize records
value-resize-records = { $raw ->
    [true] resized records
   *[false] standard records
}
parameter-trace-operations = trace operations
phrase-trace-operations = the first { $value } operations of the trace
parameter-trace-speed = replay speed
value-trace-speed = { $raw ->
    [0] fastest
   *[other] { $value }x
}
phrase-trace-speed = { $raw ->
    [0] replay at full speed
   *[other] replay at { $value } speed
}
parameter-stored-bytes = stored data
phrase-stored-bytes = { $value } of data in steady state
parameter-cold-reads = page cache
value-cold-reads = { $raw ->
    [true] cold page cache
   *[false] warm page cache
}
parameter-busy-clients = clients during the fault
value-busy-clients = { $raw ->
    [1] { $value } client
   *[other] { $value } clients
}
phrase-busy-clients = { $raw ->
    [0] idle cluster
   *[other] { $value } during the fault
}
parameter-offered-ops-per-s = offered load
value-offered-ops-per-s = { $value } ops/s
phrase-offered-ops-per-s = { $value } offered
setting-offered-range = { $low } to { $high } ops/s offered
parameter-p99-objective-ms = p99 latency objective
value-p99-objective-ms = { $value } ms
phrase-p99-objective-ms = a p99 latency objective of { $value }
parameter-kills = failures per trial
phrase-kills = { $raw ->
    [1] { $value } failure per trial
   *[other] { $value } failures per trial
}
parameter-failed-nodes = failed nodes
value-failed-nodes = { $value } failed
phrase-failed-nodes = { $raw ->
    [1] { $raw } failed node
   *[other] { $raw } failed nodes
}
parameter-failed-nodes-return = failed nodes
value-failed-nodes-return = { $raw ->
    [true] failed nodes recovered
   *[false] failed nodes down
}
parameter-cache-bytes = cache size
phrase-cache-bytes = { $value } cache
parameter-leader-copy = leader copy
value-leader-copy = { $raw ->
    [true] full copy at the leader
   *[false] no copy at the leader
}
parameter-store = store
parameter-command = command
parameter-needs = needs
parameter-front = front end
value-front = { $raw ->
    [balancer] load balancer
   *[direct] no load balancer
}
parameter-balancers = load balancers
phrase-balancers = { $raw ->
    [1] { $value } load balancer
   *[other] { $value } load balancers
}
parameter-connections = connections
phrase-connections = { $raw ->
    [0] one connection per client
    [1] { $value } connection
   *[other] { $value } connections
}
parameter-generators = load generators
phrase-generators = { $raw ->
    [1] { $value } load generator
   *[other] { $value } load generators
}
parameter-interval-ms = interval ms
parameter-label = variant
parameter-faults = faults
parameter-client-side = clients' side of the partition
value-client-side = { $raw ->
    [minority] minority side
    [majority] majority side
   *[both] both sides
}
phrase-client-side = clients on { $value }
parameter-overwrite-rounds = overwrite rounds
phrase-overwrite-rounds = { $raw ->
    [1] { $value } overwrite per record
   *[other] { $value } overwrites per record
}
parameter-loss-percent = packet loss
value-loss-percent = { $value } %
phrase-loss-percent = { $value } packet loss
parameter-loss-burst = mean loss burst
value-loss-burst = bursts of { $value }
phrase-loss-burst = loss in { $value } packets
parameter-client-loss-percent = client packet loss
value-client-loss-percent = { $value } %
phrase-client-loss-percent = { $value } client packet loss
parameter-client-delay-ms = client one-way delay
value-client-delay-ms = { $value } ms
phrase-client-delay-ms = { $value } one-way delay to clients
parameter-delay-ms = one-way delay
value-delay-ms = { $value } ms
phrase-delay-ms = { $value } one-way delay
parameter-jitter-ms = jitter
value-jitter-ms = { $value } ms
phrase-jitter-ms = { $value } jitter
parameter-rate-mbit = bandwidth
value-rate-mbit = { $raw ->
    [0] unlimited
   *[other] { $value } Mbit/s
}
phrase-rate-mbit = { $raw ->
    [0] unlimited bandwidth
   *[other] { $value }
}
parameter-links = link model
value-links = { $raw ->
    [shared] one shared link
    [egress] egress-limited links
   *[duplex] full-duplex links
}
parameter-queue-bytes = queue size
phrase-queue-bytes = { $value } link queues
parameter-shaper = traffic shaper
value-shaper = { $raw ->
    [kernel] kernel-shaped links
   *[emulator] emulated links
}
parameter-node-rate-shares = bandwidth shares by node
phrase-node-rate-shares = bandwidth shares of { $value } by node
parameter-node-delays-ms = added delay by node
phrase-node-delays-ms = added delays of { $value } ms by node
parameter-sites = sites
phrase-sites = nodes in { $value }
parameter-leader-site = leader site
phrase-leader-site = leader in { $value }
parameter-client-site = client site
phrase-client-site = clients in { $value }
parameter-round-trips = round-trip times
phrase-round-trips = round-trip times of { $value } ms
parameter-max-window-bytes = maximum window
value-max-window-bytes = { $raw ->
    [0] default
   *[other] { $value }
}
phrase-max-window-bytes = { $raw ->
    [0] default windows
   *[other] windows of at most { $value }
}
parameter-max-in-flight-bytes = maximum bytes in flight
value-max-in-flight-bytes = { $raw ->
    [0] default
   *[other] { $value }
}
phrase-max-in-flight-bytes = { $raw ->
    [0] default in-flight limit
   *[other] at most { $value } in flight
}
parameter-node-disk-delays-ms = added fsync time by node
phrase-node-disk-delays-ms = added fsync times of { $value } ms by node
parameter-disk-tail-percent = slow fsyncs
value-disk-tail-percent = { $value } %
phrase-disk-tail-percent = { $value } slow fsyncs
parameter-disk-tail-ms = added time of a slow fsync
value-disk-tail-ms = { $value } ms
phrase-disk-tail-ms = { $value } added to slow fsyncs
parameter-datagram-bytes = datagram size
phrase-datagram-bytes = { $value } datagrams
parameter-transport = transport
value-transport = { $raw ->
    [sealed] encrypted
   *[plain] unencrypted
}
phrase-transport = { $value } transport
parameter-segment-bytes = segment size
phrase-segment-bytes = { $value } log segments
parameter-garbage-bytes = garbage threshold
phrase-garbage-bytes = a garbage threshold of { $value }
parameter-sync-thread = fsync thread
phrase-sync-thread = fsync thread '{ $value }'
parameter-direct-writes = disk I/O
value-direct-writes = { $raw ->
    [true] direct I/O
   *[false] buffered I/O
}
parameter-nice = nice
parameter-warmup-ms = warm-up
parameter-duration-ms = measured time
phrase-duration-ms = { $raw ->
    [0] no minimum duration
   *[other] at least { $value } measured per trial
}
parameter-seed = seed
parameter-target = source
value-target = { $raw ->
    [sim] simulated
   *[processes] measured
}
parameter-placement = placement
value-placement = { $raw ->
    [apart] one machine per node
   *[shared] all nodes on one machine
}
parameter-space-multiple = space amplification limit
phrase-space-multiple = a space amplification limit of { $value }
parameter-random-overwrites = overwrite order
value-random-overwrites = { $raw ->
    [true] random overwrites
   *[false] sequential overwrites
}
parameter-rest-ms = idle time
value-rest-ms = { $value } ms
phrase-rest-ms = { $value } idle after the load
parameter-baseline-by = baseline by
parameter-quorum-first = sending order
value-quorum-first = { $raw ->
    [true] quorum served first
   *[false] all followers served at once
}
parameter-k = k
parameter-m = m
parameter-copies = copies
parameter-percentile = percentile
parameter-system = system
parameter-quantity = quantity
parameter-measured-by = measured by
setting-named = { $name } { $value }
setting-empty = no { $name }
setting-shards = { $value } shards
setting-per-node = { $value } per node
setting-piped-workload = pipe

## Notes on trials. Each id is made of the words that CSV and JSON files have for the note.

note-a-fault-was-not-carried-out = fault not injected
note-a-slow-node-fell-behind = lagging follower
note-answers-differ-from-the-trace = answers differ from the trace
note-baseline-s-peak-is-a-lower-bound = baseline's peak is a lower bound
note-best-with-the-most-clients-tried = peak at the highest client count
note-beyond-the-bound-of-arithmetic = above the bandwidth bound
note-calculated = calculated
note-calculated-too-many-nodes-are-away = calculated: too many nodes are down
note-data-in-memory-not-on-a-disk = data in memory, not on a disk
note-data-on-a-container-s-overlay = data on a container's overlay
note-data-on-a-network-or-fuse-file-system = data on a network or FUSE file system
note-debug-build = debug build
note-deterministic-the-same-in-all-trials = deterministic: the same in all trials
note-drift-not-judged = drift not judged
note-emulated-slow-disks = emulated slow disks
note-errors-1 = errors > 1 %
note-generator-late-or-out-of-cpu = load generator late or CPU-bound
note-generator-took-over-a-quarter-of-the-processor-time = load generator above 25 % of CPU time
note-left-out-with-too-few-operations-for-this-percentile = too few samples for the percentile
note-limit-not-identified = bottleneck not identified
note-limited-by-a-follower-s-link = network-bound at a follower
note-limited-by-one-node-s-link = network-bound at one node
note-limited-by-the-bytes-in-flight = bound by the in-flight limit
note-limited-by-the-cores = CPU-bound
note-limited-by-the-cores-and-the-disk = CPU- and disk-bound
note-limited-by-the-disk = disk-bound
note-limited-by-the-latency-objective = limited by the latency objective
note-limited-by-the-leader-s-link = network-bound at the leader
note-limited-by-the-links = network-bound
note-limited-by-the-links-and-the-cores = network- and CPU-bound
note-limited-by-the-load-host-s-link = network-bound at the load generator
note-limited-by-the-offered-load = limited by the offered load
note-limited-by-the-round-trips = latency-bound
note-limited-by-the-send-windows = window-bound
note-limited-by-the-shared-link = network-bound at the shared link
note-limited-to-fewer-cores = limited to fewer cores
note-limited-to-less-memory = limited to less memory
note-loaded-in-alternating-turns = interleaved time slices
note-more-offered-than-served = overloaded
note-no-prediction = outside the model's range
note-no-steady-state = no steady state
note-operations-not-started = operations not started
note-other-programs-took-over-10-of-cpu-time = other processes above 10 % of CPU time
note-over-5-of-cpu-time-stolen = CPU steal above 5 %
note-peak-is-a-lower-bound = peak is a lower bound
note-percentile-of-all-trials-together = percentile of pooled trials
note-ratio-is-an-upper-bound = ratio is an upper bound
note-search-ended-by-the-generator = peak limited by the load generator
note-search-ended-by-the-load-host-s-link = peak limited by the load generator's link
note-search-ended-by-the-number-of-records = peak limited by the record count
note-search-ended-by-the-shared-cores = peak limited by shared CPU cores
note-simulated-tail-which-is-no-prediction = simulated tail, outside the model's range
note-storage-measured-before-the-failures = storage measured before the failures
note-surplus-shards-were-not-dropped = surplus shards were not dropped
note-unplanned-election = unplanned election
note-updates-read-the-record-first = updates read the record first
