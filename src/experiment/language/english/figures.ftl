## The titles of default figures. $operation is put or get if the trials have only that operation,
## and otherwise all.

title-capacity = Maximum sustained load
title-throughput = { $operation ->
    [put] Write throughput
    [get] Read throughput
   *[all] Throughput
}
title-gain = { $operation ->
    [put] Write throughput relative to the baseline
    [get] Read throughput relative to the baseline
   *[all] Throughput relative to the baseline
}
title-gain-over-replication = { $operation ->
    [put] Write throughput relative to replication
    [get] Read throughput relative to replication
   *[all] Throughput relative to replication
}
title-timeline = Throughput over time
title-p50 = Median latency
title-p99 = p99 latency
title-get-p50 = Median read latency
title-get-p99 = p99 read latency
title-put-p50 = Median write latency
title-put-p99 = p99 write latency
title-scan-p50 = Median scan latency
title-scan-p99 = p99 scan latency
title-rmw-p50 = Median read-modify-write latency
title-rmw-p99 = p99 read-modify-write latency
title-latency-distribution = Latency distribution
title-storage = Storage overhead after loading
title-sent = Network traffic from the leader
title-disk = Storage overhead after the run
title-cpu = CPU time per operation
title-written = Bytes written to disk per operation
title-traffic = Network traffic from all nodes
title-encode = Encoding throughput with checksums
title-decode = Decoding throughput with reassembly
title-library-encode = Library encoding throughput
title-library-decode = Library decoding throughput
title-failover = Time to the first commit
title-repair = Repair time
title-steady-storage = Steady-state storage overhead

## Further titles

title-by-axis = { $title } by { $axis }
title-at-peak = { $title } (peak)
title-load-curve = Latency versus throughput
title-write-break-even = Break-even of the write latency
title-read-break-even = Break-even of the read latency

## Axes, ticks and panels

axis-relative-to = { $metric } relative to { $baseline }
axis-relative-throughput = relative throughput
axis-fraction-of-operations = fraction of operations
axis-bytes-per-user-byte = bytes per user byte
axis-data-shards = data shards k
axis-parity-shards = parity shards m
axis-shard-size = shard size
tick-with-code = { $nodes } ({ $code })
tick-replicas = { $count ->
    [1] { $count } replica
   *[other] { $count } replicas
}
panel-title = ({ $letter }) { $title }
panel-relative-to = { $name }, relative to { $baseline }
# $name is the title or the axis of a panel of throughput.
panel-at-peak = peak { $name }
panel-of-this-run = this work
panel-of-thesis = Wibisono (2025)
# The sum of the parts of a stacked bar.
stack-latency = latency
stack-total = total
legend-sample-count = { $name }, n={ $count }

## The fixed texts of drawings

drawn-higher-is-better = higher is better
drawn-lower-is-better = lower is better
drawn-lower-right-is-better = lower right is better
drawn-closer-to-one-is-better = closer to 1 is better
drawn-calculated = calculated; higher is better
# It follows the label of an axis, after a comma.
drawn-not-to-scale = not to scale
drawn-break-even = Break-even
drawn-within-noise = ( ): 95 % interval includes 1
drawn-simulated-column = *: simulated
drawn-cumulative-fraction = cumulative fraction
drawn-share-of-total = share of the total
drawn-throughput = throughput
drawn-time = time (s)

## The legends of heat maps and of break-even figures

map-ratio = { $metric } of { $system } relative to { $baseline }
map-cells = Cells: { $ratio }
map-better = { $system } is better
map-higher = { $system } is higher
map-faster = { $system } faster
map-no-difference = no clear difference
# $outcome is one of the two entries above.
map-modelled = Model: { $outcome }
# They stand for the system if the panels have different ones.
map-any-system = system
map-any-baseline = baseline

## Baselines and points

baseline-by-nodes = { $system } on as many nodes
baseline-by-tolerance = { $system } that tolerates as many failures
# It is the system of the two entries above inside a sentence.
baseline-replication = replication
figure-baseline-of-each-panel = the baseline of each panel
# It stands for the metric of a figure whose panels have different ones.
figure-several-metrics = result
figure-point = { $series } at { $position }
figure-missing-baseline = { $others ->
    [0] the baseline of { $point }
   *[other] the baseline of { $point } and others
}

## Calculated lines

bound-bandwidth = Bandwidth bound
bound-storage = Calculated: (k+m)/k
bound-traffic = Lower bound (N-1)/k
bound-round-trip-and-sync = One round trip + one sync
bound-model = Analytical model
bound-of-each = Bandwidth bound of each
drawn-some-machine-bound = CPU- or disk-bound: some
drawn-all-machine-bound = CPU- or disk-bound: all
bound-of-spread = Bandwidth bound, { $system } across { $nodes } nodes
bound-of-system = { $bound }, { $system }
bound-class-coded = EC
bound-class-chain = chain replication
bound-class-replicated = replication
bound-class-any-node-writes = { $system }, any-node writes

## The measurements of others

published-thesis-series = thesis: { $system }
published-thesis-credit = thesis: data of MuhamadAjiW/DistKV-Erasure-Coding, commit bd22625
published-paper-series = paper: { $system }
published-paper-citation = paper: Zhang, Kang and Lee, ICPP 2023
published-paper-credit =
    paper: Zhang, Kang and Lee, ICPP 2023, read from the bars of their figures 3 and 5

## The figures of `distkv bench`, which name each series after its file

benchmark-file = file
benchmark-load = { $name } (load)
benchmark-dry-run = { $name } (dry run)
benchmark-interrupted = { $name } (interrupted)
benchmark-invalid = { $name } (invalid)
benchmark-unlike-trace = { $name } (unlike its trace)

## The clauses of the footnote below a drawing. A caption makes sentences of some.

footnote-hollow-points = hollow points: { $reasons }
footnote-hollow-bars = hollow bars: { $reasons }
footnote-overload = offered load not sustained
footnote-calculated-zero = a zero is calculated: more nodes are down than the system tolerates
footnote-broken-bars = broken bars extend beyond the axis
footnote-no-difference = no clear difference: the 95 % CI includes equal latencies
footnote-parentheses = in parentheses: the 95 % CI includes 1
footnote-baseline-sizes = baseline nodes: { $sizes }
footnote-baseline-size = { $nodes } for { $system }
footnote-simulated-tails = simulated tails are outside the model's range
footnote-missing = no valid trial: { $points }
footnote-note = { $note } ({ $trials })
footnote-one-machine = all nodes share one machine
footnote-machines = { $count } machines

## The conditions that the first sentence of a caption lists

caption-nodes = { $count ->
    [1] 1 node
    [2] two nodes
    [3] three nodes
    [4] four nodes
    [5] five nodes
    [6] six nodes
    [7] seven nodes
    [8] eight nodes
    [9] nine nodes
   *[other] { $count } nodes
}
caption-common-site = clients and leader in { $site }
caption-data = { $amount } of data
caption-after-loading = measured after loading
caption-after-overwrites = measured after the overwrites
caption-after-run = measured after the run
caption-peak = best client count for each point

## The further sentences of a caption, without their full stops

caption-round-trips = Round-trip times are up to { $times } ms
caption-cells = Cells show the { $metric } of { $system } relative to { $baseline }
caption-client-counts = The points of a curve are for { $counts } closed-loop clients
caption-doubling-clients = The client count doubles from point to point
caption-relative-to = Results are relative to { $baseline }
caption-thesis-reads = In { $thesis }, responses bypassed the bandwidth limit
caption-missing = No trial of { $points } is valid
caption-missing-count = { $count } points have no valid trial
caption-too-few-samples = Points with too few samples for the percentile are omitted
caption-stored-before-failures = Storage was measured before the failures
# It takes the place of the entry 'trial-count' if the points differ in their trials.
caption-trial-range = { $least } to { $most } trials

## The sentence of a caption on its intervals. $trials is their number with the noun.

caption-pooled-samples = Each curve pools the samples of { $trials }
caption-one-trial = Each result is from a single trial
caption-bands = Lines are medians, and bands 95 % confidence intervals
caption-bands-of-ranges = Lines are medians of { $trials }, and bands their range
caption-bands-of-both =
    Lines are medians; bands are 95 % confidence intervals, or the range of few trials
caption-few-trials = Results are geometric means of { $trials }, without confidence intervals
caption-parentheses = Parentheses mark ratios whose 95 % confidence interval includes 1
caption-identical = Results are identical in all trials
caption-no-intervals = Results have no confidence intervals
caption-error-bars = Error bars are 95 % confidence intervals
caption-some-error-bars = Error bars are 95 % confidence intervals, for { $least } or more trials
caption-error-bars-of-total = Error bars, where shown, are 95 % confidence intervals of the total

## The clauses of the method of a figure

method-setup = Setup: { $clauses }.
method-durability = durability: { $modes }
method-events = events: { $events }
method-builds = trials from { $count } builds, each ratio within one build
method-deterministic = { $count } of { $total } points are deterministic: the same in all trials
method-pooled = { $others ->
    [0] at { $position }: percentile of pooled trials
   *[other] at { $position } and { $others } more: percentile of pooled trials
}
method-samples = samples of { $trials }
method-one-trial = one trial each, no interval
method-median = median of { $trials }, 95 % CI
method-median-range = median of { $trials }, range
method-median-some-ranges =
    median of { $trials }, 95 % CI, or range if fewer than { $least } trials
method-mean = geometric mean of { $trials }, 95 % CI
method-mean-no-interval = geometric mean of { $trials }, no interval
method-mean-some-intervals = geometric mean of { $trials }, 95 % CI for { $least } or more trials

## The sentences on what all figures share, without their full stops

shared-codes =
    EC k+m is an erasure code with k data shards and m parity shards; DistKV uses a Reed-Solomon
    code with CRaft's protocol
shared-hybrid =
    Hybrid replicates small values, and sends extra shards of large ones where that saves time
shared-any-node-writes =
    With any-node writes, any node, not only the leader, receives a value and distributes it
shared-direct-reads = With direct reads, the client fetches the shards itself
shared-defaults =
    Unless a figure or its caption says otherwise, clients only write, nodes call fsync before they
    acknowledge a write, and links are full-duplex
shared-on-one-machine = All nodes share { $machine }
shared-on-machines = Nodes run on { $counts } machines
shared-on-one-or-several = Nodes share { $machine }, or run on { $counts } machines
# It is the machine of the entries above. $most is the highest of its $cores, or 0 if that is unknown.
shared-machine = { $most ->
    [0] one machine
    [1] one machine with a single core
   *[other] one machine with { $cores } cores
}
shared-one-trial = Each point or bar is from a single trial
shared-means = Points and bars are geometric means over { $trials }
shared-arrowheads = An error bar that ends in an arrowhead extends beyond the axis
shared-caveats = Caveats: { $notes }

## The headings of the table of a figure's data in the report

data-series = series
data-bar = bar
data-part = part
data-value = value
data-ratio = { $system } over { $baseline }
data-from = from (s)
data-to = to (s)
data-event = event
data-share = share at or below
data-latency = latency (ms)
data-baseline-latency = baseline latency (ms)
data-low = 95 % low
data-high = 95 % high
data-least = least
data-most = most
data-low-or-least = 95 % low or least
data-high-or-most = 95 % high or most
data-trials = trials
data-notes = notes

## The headings of the printed table of a figure

print-source = source
print-component = component
print-measured = measured
print-simulated = simulated
print-load-curve = throughput (ops/s), with { $latency } in parentheses
print-maps = { $ratio }, by { $axis }
print-maps-simulated = { $heading }; our points at { $positions } are simulated
print-quantile = { $quantile ->
    [p50] p50
    [p90] p90
    [p99] p99
   *[maximum] maximum
}

## The headings of the table of all ratios

ratios-figure = figure
ratios-metric = metric
ratios-point = point
ratios-series = series
ratios-baseline = baseline
ratios-ratio = ratio
