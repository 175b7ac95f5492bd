## The original thesis

# It is the value of every placeholder for the thesis, except in LaTeX, which has the citation there.
thesis-name = the thesis
thesis-citation = Wibisono (2025)
thesis-cited-title = Erasure Coding Performance Analysis Against Replication on Distributed Key-Value Store Database
thesis-footnote = Muhamad Aji Wibisono, { $title }, Institut Teknologi Bandung, 2025.

## The first sentence of the summary, and the introduction of the chapter. $code is the name of a code,
## such as EC 3+2. $data and $parity are its numbers of shards as words, and $parity_count selects a
## plural. The shards occupy $overhead times the size of a value. $citation is empty except in LaTeX.

summary-of-comparison = This run compares erasure coding with replication in one key-value store:
    { $code } splits each value into { $data } data shards and adds { $parity } parity { $parity_count ->
        [1] shard
       *[other] shards
    }, whereas replication stores full copies.
summary-of-coding = This run measures erasure coding: { $code } splits each value into { $data } data
    shards and adds { $parity } parity { $parity_count ->
        [1] shard
       *[other] shards
    }.
summary-of-store = This run measures DistKV, a key-value store that orders its writes with Multi-Paxos.
summary-of-harness = This run uses the benchmark harness of DistKV.
introduction-of-comparison = This evaluation compares erasure coding (EC) with replication in DistKV, a
    key-value store that orders its writes with Multi-Paxos{ $citation }.
introduction-of-store = This evaluation measures DistKV, a key-value store that orders its writes with
    Multi-Paxos{ $citation }.
introduction-of-harness = This evaluation uses the benchmark harness of DistKV.
introduction-code = { $code } denotes a Reed-Solomon code{ $citation } that splits each value into { $data } data
    shards and adds { $parity } parity { $parity_count ->
        [1] shard
       *[other] shards
    }. Any { $data } shards restore the value, and all of them together occupy { $overhead }x its size.
introduction-other-codes = Other codes are named likewise.
introduction-count = { $count ->
    [0] no
    [1] one
    [2] two
    [3] three
    [4] four
    [5] five
    [6] six
    [7] seven
    [8] eight
    [9] nine
   *[other] { $count }
}
# $replication is a name such as "five-way replication".
introduction-replicate = With { $replication }, the leader stores a full copy of each value, and sends
    one to each of the other replicas.
introduction-chain = Chain replication stores full copies, but each node forwards the value to the next,
    so the leader sends it only once. It is Multi-Paxos on the route of van Renesse and Schneider (OSDI
    2004){ $citation }, not their protocol: a write commits at a majority, and not at the tail.
introduction-craft = { $code } follows the protocol of CRaft (Wang et al., FAST 2020){ $citation }: the leader sends
    each follower only its own shard, and sends full copies while too many nodes are down for that.
    Unlike CRaft, it runs on Multi-Paxos, and its leader keeps a full copy only in that case.
# $systems is a list of the following entries.
introduction-published = We have also implemented the choice of codes and quorums of { $systems } on the same log.
introduction-source-crossword = Crossword (Hu et al., arXiv:2509.07157){ $citation }
introduction-source-flexraft = FlexRaft (Zhang, Kang and Lee, ICPP 2023){ $citation }
introduction-source-rs-paxos = RS-Paxos (Mu et al., HPDC 2014){ $citation }
# Describe a policy of your own here. Select by $policy if you have several.
introduction-own-policy = In { $system }, our own policy { $policy } decides what each node receives of a
    value.
introduction-evaluated = The system under evaluation is { $system }.
introduction-leader-writes = With leader writes, the default, clients write to the leader.
introduction-other-stores = The measurements include { $stores }.
introduction-thesis = We also compare our results with those of { $thesis }, whose bachelor's thesis
    measured the first implementation of DistKV.
introduction-outline = Table { $table } lists the setup that all experiments share, and each caption gives
    the conditions of its figure. Section { $section } discusses the limits of these measurements.
introduction-summary = Section { $section } summarises the results.

## The systems, the cost model and the method

systems-title = Systems and cost model
diagram-title = A write in each system
diagram-caption =
    Each number is the part of the value that a node stores. The filled nodes must have their part
    before the write commits.
diagram-client = client
diagram-leader = leader
diagram-any-node = any node
cost-overview =
    Figure { $figure } shows the path of a write, and Table { $table } the costs that follow from
    it.
cost-quorum =
    To survive f failures, a write needs f + 1 copies, or k + f shards if k of them restore the
    value. A code can therefore need all nodes in its quorum; while one is down, the leader must
    send more to the others.
cost-any-node =
    With any-node writes, the value and its shards are spread evenly over the incoming links of all
    nodes.
cost-throughput =
    The bandwidth of a link, divided by the bytes that an operation puts on the busiest one, bounds
    the throughput; the figures draw this bandwidth bound.
cost-latency =
    At a light load, the latency consists of the transfers that precede the commit, and of the round
    trip to the farthest node of the quorum.
cost-prediction =
    Predictions also count headers, acknowledgements and cache misses. The model has no fitted
    constant, and leaves out the CPU and the disk.
cost-title = The cost of a write
cost-caption =
    Bytes and transfers are in multiples of the value, without headers; the transfers include the
    client's. The last row is calculated only: each key has its copies on some of the nodes, and any
    node accepts writes.
cost-adaptive =
    An adaptive policy is listed with the fewest shards that it sends; it may send more to wait for
    fewer nodes.
cost-column-system = System
cost-column-link-bytes = Bytes on the busiest link
cost-column-quorum = Nodes in a write quorum
cost-column-transfers = Transfers until commit
cost-column-storage = Storage
cost-column-tolerated = Failures tolerated
cost-spread = { $system } across { $nodes } nodes
method-title = Setup and method
# $conditions is a list such as: 5 nodes, 16 KiB values and 50 Mbit/s.
method-default =
    The default point has { $conditions } per node, and each section varies its own axis around it.
method-trials =
    Each trial starts a new cluster, loads its records and warms up before it measures. Clients have
    one operation in flight each, unless a load is offered at a fixed rate.
method-reads =
    With any-node reads, clients read from all nodes; a node that has neither a copy nor the value
    in its cache first gathers shards from the others.
method-peaks = For a peak throughput, we double the number of clients until it no longer rises.
method-workloads =
    The mixed workloads are those of YCSB{ $citation }, issued by our own load generator.
method-bottlenecks =
    We name a link, the CPU or the disk as the bottleneck only if the counters of those trials show
    it saturated; for a link, that means at least 80 % busy.

## The table of the setup. Each heading is followed by the entries of its row.

setup-title = Experimental setup
setup-machine = Machine
setup-simulated = Simulated in all trials.
setup-processor = { $value }.
setup-memory = { $value } of memory.
setup-system = System
setup-kernel = Linux { $value }.
setup-files = Data on { $value }.
setup-placement = Placement
# $value is the next entry, the entry run-machines, or both as alternatives.
setup-placements = { $value }.
setup-shared-machine = all nodes and clients on one machine
setup-software = Software
setup-build = DistKV { $versions }, { $builds }.
setup-changed-build = DistKV { $versions }, { $builds } with uncommitted changes.
setup-commit = commit { $commit }
setup-source-digest = source digest { $digest }
setup-other-stores = Also measured: { $value }.
setup-cluster = Cluster
# $nodes is a number or a range.
setup-nodes = { $count ->
    [1] One node.
   *[other] { $nodes } nodes.
}
setup-network = Network
setup-loopback = Loopback, without a bandwidth limit.
# $conditions is a list of the following four entries.
setup-emulated = Emulated where a figure says so, with { $conditions }.
setup-bandwidth = a bandwidth of { $value } Mbit/s
setup-round-trip = a round-trip time of { $value } ms
setup-regions = the round-trip times between regions
setup-loss = { $value } % packet loss
setup-data = Data
setup-data-size = { $median } of records.
setup-data-sizes = { $low } to { $high } of records per trial; the median is { $median }.
setup-consistency = Consistency
setup-ordered-writes = All writes are ordered in one log.
setup-reads-linearizable = Reads are linearizable.
setup-reads-lease = Reads in the mode lease rely on the leader's lease.
setup-reads-eventual = Reads in the mode eventual may be stale.
setup-defaults = Defaults
setup-trials = Trials
setup-timed-trials = { $trials } in { $time }; { $per_point } per point.
setup-untimed-trials = { $trials }; { $per_point } per point.
setup-minutes = { $minutes } minutes
setup-day = Run on { $day }.
setup-days = Run from { $first } to { $last }.
setup-statistics = Statistics
setup-single-trials = Each point is from a single trial, and has no confidence interval.
setup-means = Points and bars are geometric means over their trials.
setup-intervals = The 95 % confidence intervals are Student's t intervals of the logarithms.
setup-pairs = Ratios to a baseline come from paired trials.

## The documents for LaTeX. $figure, $table and the like are numbers that LaTeX fills in.

chapter-title = Evaluation
chapter-without-figures = This run has no figures.
# $sentence is the first result of a section, without its full stop.
chapter-with-figure = { $sentence } (Figure { $figure }).
chapter-figure-and-values = Figure { $figure } shows the results, and Table { $table } lists the values.
chapter-figure-and-fits = Figure { $figure } shows the results, and Table { $table } lists the fits.
chapter-two-figures = Figures { $figure } and { $last_figure } show the results, and Tables { $table } and
    { $last_table } list their values.
chapter-several-figures = Figures { $figure } to { $last_figure } show the results, and Tables { $table }
    to { $last_table } list their values.
tables-title = Data tables
tables-introduction = The following tables list the values of the figures, and their precision.
latex-references = References
supplement-title = Supplementary results
# It precedes the numbers of sections, figures and tables.
supplement-prefix = S
supplement-without-figures = The evaluation contains all figures of this run.
supplement-further-figures = Further figures: { $title }
supplement-of-section = { $title }, further predictions
latex-list-title = DistKV: measured figures
latex-figure = Figure
latex-table = Table
latex-continued = { $title }, continued
# What a screen reader says in place of a figure.
latex-description = { $title }. The table with the same title lists the data of this plot.
latex-table-of-data = The data of Figure { $figure }.
latex-table-of-fits = The fits of Figure { $figure }.
latex-table-of-ratios = The data of Figure { $figure }. Parentheses mark ratios whose 95 % confidence
    interval includes 1.
latex-table-of-identical-trials = The data of Figure { $figure }, which were identical in all trials.
latex-table-with-intervals = The data of Figure { $figure }, with 95 % confidence intervals in parentheses.
latex-table-with-some-intervals = The data of Figure { $figure }, with 95 % confidence intervals in
    parentheses where the trials differed.
# $note is a dagger with its meaning.
latex-table-note = { $note }.
latex-not-measured = {"["}not measured]
# No line breaks between one of these words and the number before it, or after it.
latex-words-after-numbers = B kB KiB MB MiB GB GiB TB s ms us µs min Mbit Gbit ops op writes reads
latex-words-before-numbers = EC DistKV Linux

## Validation. $median, $lowest, $highest and $tolerance are percentages.

validation-title = Validation and threats
validation-model = Error of the model
validation-network-bound =
    At { $agreeing } of the { $count } network-bound points, the measured throughput is within
    { $tolerance } % of the prediction. The median point reaches { $median } % of its prediction,
    and the range is { $lowest } % to { $highest } %.
validation-outliers =
    The points outside that tolerance belong to the experiments of { $figures }; we have not
    established why they depart from the model.
validation-latency-bound =
    At { $count } further points, too few clients run to saturate a link, so their latency sets the
    throughput. Of these, { $agreeing } are within { $tolerance } % of the predicted throughput; the
    median reaches { $median } % of it, and the range is { $lowest } % to { $highest } %. The model
    omits the processing and the sync of each operation. It therefore predicts such a latency only
    where the network dominates, and does not apply to small values on fast links.
validation-latency-outliers = The points that it misses belong to the experiments of { $figures }.
validation-model-limits =
    Predictions include headers and expected cache misses, and so lie below the drawn bounds. As
    network-bound points have a busy link by definition, they mainly test the model's count of
    bytes. The model says nothing about points that the CPU or the disk limits.
validation-outside = Outside evidence
validation-no-kernel-links =
    This run does not compare our network emulator with the traffic shaping of Linux.
validation-no-other-stores =
    This chapter measures no other store, so it does not show that other implementations gain as
    much.
validation-papers = Published speedups
validation-craft =
    For five nodes and three data shards, the authors of CRaft{ $citation } report { $published }x
    the write throughput of Raft at 550 Mbit/s. With that code, our median speedup over five-way
    replication at the network-bound points is { $ratio }x.
validation-rs-paxos =
    RS-Paxos{ $citation } reports up to { $published }x. Both papers used other hardware and other
    implementations, so only the magnitudes are comparable.

## The summary, with a row for each situation

summary-title = Summary
summary-see-table = Table { $table } names the best of the measured systems in each situation.
summary-scope =
    Each row holds for the conditions of its figure and for its one goal, and compares only the
    systems in that figure.
summary-table-title = Which system to choose
summary-table-caption =
    A system is clearly behind if it trails by more than 5 % with disjoint intervals, or by more
    than 10 % if the trials are too few for intervals; * marks a single trial. The choice lists the
    best system and those that are not clearly behind it. The runner-up is the best of the rest;
    others may tie with it.
summary-column-situation = Situation and goal
summary-column-choice = Choice
summary-column-result = Result
summary-column-runner-up = Runner-up
summary-single-trial = { $value }*
summary-machine-bound = { $value } (CPU- or disk-bound)
summary-single-trials = Some of these numbers are from single trials, as the captions of their figures say.
summary-no-choice =
    The situation '{ $situation }' has no recommendation: its panel and its 'at' must select one
    point each of two or more systems.
summary-runner-up = { $system }: { $value }
summary-no-runner-up = none clearly behind
summary-choice = { $choice }, with { $result }
summary-in-supplement = suppl.

## Threats to validity. Each paragraph has a title, which is followed by its sentences. A list of figures
## is one of the first two entries.

threats-all-figures = all figures
threats-figures = { $count ->
    [1] Figure { $numbers }
   *[other] Figures { $numbers }
}
threats-title = Threats to validity
threats-hardware = Hardware
threats-machines = The nodes ran on { $counts } machines in { $figures }.
threats-shared = All nodes and clients shared { $machine }, so they competed for its processor and its
    disk.
threats-partly-shared = All nodes and clients shared { $machine } in { $figures }, so they competed for
    its processor and its disk.
threats-separate-machines =
    Results that the network does not limit may differ on separate machines; a shared disk favours
    the system that stores fewer bytes.
threats-emulation = Emulation and simulation
# $conditions is a list of the following three entries.
threats-emulated = We emulate { $conditions }. Emulated links have neither switches nor competing traffic.
threats-bandwidth = limited bandwidth ({ $figures })
threats-delay = network delay ({ $figures })
threats-loss = packet loss ({ $figures })
threats-kernel = Points in { $figures } use the traffic shaping of Linux.
threats-loopback = Points in { $figures } use the loopback interface without a bandwidth limit, which
    understates the cost of sending data.
threats-simulated = The points in { $figures } are simulated.
threats-partly-simulated = Some points in { $figures } are simulated, and are marked as such.
threats-not-simulated = No point is simulated.
threats-bottlenecks = Bottlenecks
threats-cpu-bound =
    The CPU or the disk is the bottleneck at { $points }. These results depend on the machine, and
    do not show what the network allows.
threats-window-bound = The congestion control of DistKV is the bottleneck at { $points }. Another
    implementation of the same protocol may be faster there.
threats-lower-bounds = At { $points }, the benchmark reached its limit before the store did. Such a peak
    is only a lower bound.
# The points in the three sentences above are a list of this entry and the next two.
threats-points = { $count } of the { $total } points in Figure { $figure }
threats-some-points = some points in { $figures }
threats-every-point = every point in { $figures }
threats-interference = Interference
threats-steal = CPU steal, the time that the hypervisor withheld, exceeded 5 % in { $count } of the
    { $total } trials, which remain in the results.
threats-no-steal = CPU steal did not exceed 5 % in any trial.
threats-other-processes = Other processes used more than 10 % of the CPU time during trials in
    { $figures }.
threats-caveat = A caveat applies to trials in { $figures }: { $note }.
threats-no-invalid = No trial was invalid.
threats-excluded = We excluded { $trials } as invalid.
threats-repeated = We excluded and repeated { $trials } as invalid.
threats-partly-repeated = We excluded { $trials } as invalid, and repeated { $repeated } of them.
threats-scope = Scope
threats-short-trials = Trials are short: the median trial measures for { $time }. The results therefore
    miss effects that build up slowly, such as compaction in a full store.
threats-shared-code = All systems that we measured share the code of DistKV, so the results compare
    protocols, and not independent implementations.
threats-precision = Precision
threats-trials = Each point rests on { $trials }.
threats-no-intervals = That is too few for confidence intervals.
threats-median-interval = The median 95 % confidence interval is { $margin }.
threats-intervals =
    We rate each figure by the median of its 95 % confidence intervals; single points can have
    wider ones. The least precise is Figure { $figure }, at { $margin }.
threats-wide-intervals = Small differences should not be interpreted where the median exceeds
    { $margin }: in { $figures }.
threats-too-few-trials =
    There are too few trials for intervals in { $figures }, so small differences there may be noise.

## The table of the precision of the figures

precision-title = Precision of the figures
precision-trials-note = Trials are counted per point.
precision-note = Each entry is half the width of a 95 % confidence interval, relative to its estimate.
    Points that were identical in all trials are left out.
precision-subject = Subject
precision-trials = Trials
precision-median = Median
precision-widest = Widest
precision-margin = ±{ $percent } %
precision-below = <{ $percent } %
precision-exact = exact
precision-none = none

## The artifact appendix

appendix-title = Artifact appendix
appendix-artifact = The artifact is DistKV, a key-value store that combines Multi-Paxos with erasure
    coding, and its benchmark harness. It is licensed under MIT or Apache-2.0, requires Linux, Rust and a
    C compiler, and generates its own data. This appendix describes one run ({ $marks }).
appendix-unfinished = the run is unfinished
appendix-environment = Hardware and software
appendix-commands = Commands
appendix-commands-text = The following commands install DistKV from a checkout, repeat the run, compare
    the two runs and draw the figures. They require an idle machine on which any other store listed above
    is installed. An interrupted run resumes when its command is repeated. The directory { $definitions }
    of the results contains copies of the experiments, workloads and prices.
appendix-experiments = Experiments and run times
appendix-experiment = Experiment
appendix-question = Question
appendix-trials = Trials
appendix-minutes = Minutes
appendix-total = Total
appendix-predictions = Predictions and supporting figures
appendix-predictions-text = A prediction compares a measured ratio with a threshold. Parentheses give 95 %
    confidence intervals, corrected for multiple comparisons where there are enough trials. The last
    column names the file in { $figures } that plots the same trials and metric, with its number in
    { $main }; “none” means that no figure plots them. { $compare } reports a prediction as reproduced if
    the two ratios agree within the tolerance that it prints and the verdicts do not contradict each other.
appendix-prediction = Prediction
appendix-result = Result
appendix-verdict = Verdict
appendix-not-measured = Not measured
appendix-threshold-and-verdict = { $threshold }: { $verdict }
appendix-no-figure = none
appendix-numbered-figure = { $id } (Fig. { $number })
appendix-figure-at-peak = { $figure }, at peak load

## Where two systems break even. $system is compared with its $baseline. $operation is write, read or
## other.

break-even-absent = There is no break-even point in the measured range: { $faster } { $operation ->
        [write] writes
        [read] reads
       *[other] responds
    } faster than { $slower } throughout.
break-even-lead = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] responds
    } faster than { $baseline } at every measured point from { $size } upwards.
break-even-earlier-lead = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] responds
    } faster than { $baseline } at every measured point from { $size } upwards, and from
    { $least_size } at the lowest bandwidth, { $bandwidth }.
break-even-interpolated =
    The fit does not locate the crossing. Interpolated between the measured points, { $system } and
    { $baseline } break even roughly { $places }, and { $advantage }. There, the confidence
    intervals only place the crossing between { $low } and { $high }.
break-even-fitted = By the fitted model, { $system } and { $baseline } break even { $places }, and
    { $advantage }.
break-even-of-thesis =
    In the same model, fitted to the measurements of { $thesis }, { $advantage }. That fit breaks
    even { $places }.
# The places in these sentences are a list of this entry or of the next.
break-even-at-size = at { $size } with { $bandwidth }
break-even-at-bandwidth = at { $bandwidth } for { $size }
# The advantage in these sentences is this entry or one of the next three.
break-even-larger-values = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] serves
    } larger values faster
break-even-smaller-values = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] serves
    } smaller values faster
break-even-higher-bandwidths = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] responds
    } faster at higher bandwidths
break-even-lower-bandwidths = { $system } { $operation ->
        [write] writes
        [read] reads
       *[other] responds
    } faster at lower bandwidths
# $intervals is a list of ranges, and of the next four entries.
break-even-intervals = { $count ->
    [1] The 95 % confidence interval of this point is { $intervals }.
   *[other] The 95 % confidence intervals of these points are { $intervals }.
}
break-even-interval-narrow = close to { $value }
break-even-interval-from = { $low } and above
break-even-interval-up-to = up to { $high }
break-even-interval-open = unbounded
break-even-losses = { $baseline } is clearly faster at { $count } of the { $total } points, with values of
    at most { $size }, and the latency of { $system } is then at most { $percent } % higher.
break-even-contradicted =
    At { $count } of the { $total } points with a clear difference, the fit names the other system.
    There, the measurement counts.
break-even-fit-too-high =
    At { $bandwidth }, the fit is too high at every point, by up to { $percent } %, so only the
    measured points count there, and not the shading.
break-even-fit-too-low =
    At { $bandwidth }, the fit is too low at every point, by up to { $percent } %, so only the
    measured points count there, and not the shading.
break-even-largest-loss = Where { $system } is clearly slower, its latency is at most { $percent } % higher.
break-even-no-clear-point = No single point has a clear difference.
break-even-never-clearly-faster = No single point shows { $system } as clearly faster.
break-even-too-few-points = No break-even point of { $system } and { $baseline } can be located, because
    the model needs at least { $needed } points.
break-even-undetermined = No break-even point of { $system } and { $baseline } can be located, because the
    points do not determine all terms of the model.
break-even-undecided = No break-even point of { $system } and { $baseline } can be located: neither is
    clearly faster at any measured point.
break-even-unlocated = No break-even point of { $system } and { $baseline } can be located: { $system } is
    clearly faster at { $wins } of the { $total } measured points, and { $baseline } at { $losses ->
        [0] none
       *[other] { $losses }
    }.
break-even-tally = { $system } is clearly faster at { $wins } of the { $total } measured points, and
    { $baseline } at { $losses ->
        [0] none
       *[other] { $losses }
    }.
# $places is a list of the next entry.
break-even-significant-lead = The fitted model locates no break-even curve, but the lead of { $system } is
    significant in it { $places }.
break-even-from-size = from { $size } with { $bandwidth }
break-even-simulated = The results of { $system } are simulated.
break-even-fits-agree = The coefficients of both studies agree within their intervals.
break-even-fits-differ = The fits differ most for { $system }, whose { $term } is { $theirs } in
    { $thesis } and { $ours } here.
break-even-fits-differ-twice = The fits differ most for { $system }, whose { $term } is { $theirs } in
    { $thesis } and { $ours } here. Its { $other_term } is { $other_theirs } against { $other_ours }.
# The terms of the model.
break-even-fixed-latency = fixed latency
break-even-time-per-byte = time per byte
break-even-transfers = number of transfers
break-even-header-size = header size

## The caption of a break-even figure, which adds the full stops

break-even-markers = Markers show which system has the lower measured { $metric }
break-even-markers-and-shading = Markers show which system has the lower measured { $metric }, and shading
    the same for the fitted model
break-even-interpolated-curve = Where the model cannot locate the curve, it is interpolated from the
    measured means
break-even-fitted-curve = Its break-even curve is drawn only between regions with a clear difference
break-even-criterion = A difference is clear if its 95 % confidence interval excludes zero
break-even-criterion-and-trials = A difference is clear if its 95 % confidence interval excludes zero,
    which needs { $count } trials
break-even-thesis-without-intervals = The points of { $thesis } have no intervals

## The table of a break-even figure

break-even-formula = latency = a + b·size + c·size/bandwidth
break-even-formula-with-headers = latency = a + b·size + (c·size + d)/bandwidth
break-even-system-heading = system
break-even-baseline-heading = baseline
break-even-unit-per-byte = ms/MB
break-even-r-squared = R²
break-even-error = error (%)
break-even-left-out-error = left-out error (%)
break-even-points = points
break-even-model-note = The model is { $formula }, fitted by least squares on relative errors; ± gives
    95 % confidence intervals. R² refers to these errors too. Errors are mean relative errors, and the left-out error predicts each point
    from all others.
# $tallies is a list of one of the next two entries.
break-even-agreement-note = Where one system is clearly faster, the fitted difference has the same sign at
    { $tallies }.
break-even-agreeing = { $count } of { $total } points
break-even-agreeing-in-panel = { $count } of { $total } points of { $panel }
break-even-simulation-note = The fit includes simulated points that the network does not limit, and for
    which the simulation is therefore no prediction.

## The provenance of a run: the marks at the top of its page, its counts of trials, and headings of tables

run-shared-machine = all nodes of a trial share one machine
run-machines = nodes on { $count } machines
run-simulated = { $trials } simulated
run-uncommitted = built with uncommitted changes
run-builds = trials from { $count } builds
run-file-versions = trials from { $count } versions of { $path }
run-trials-valid = { $trials }.
run-trials-excluded = { $trials }, { $invalid } of them excluded as invalid.
run-trials-repeated = { $trials }; { $repeated } more repeated as invalid and kept in invalid/.
run-trials-excluded-and-repeated = { $trials }, { $invalid } of them excluded as invalid; { $repeated }
    more repeated as invalid and kept in invalid/.
run-property = property
run-value = value
run-trials = trials
run-experiment = experiment
run-trial = trial
run-repeat = repeat
run-parameters = parameters
run-reason = reason

## The properties of machines and builds, each followed by its values

property-commit = commit
property-changed-commit = { $commit } with uncommitted changes
property-source-digest = source digest
property-compiler = compiler
property-versions = versions
property-other-store = baseline store
property-cpu = CPU
property-processor = { $model } ({ $cores } logical cores)
property-memory = memory
property-gibibytes = { $number } GiB
property-kernel = kernel
property-governor = frequency governor
property-disk = disk
property-file-system = file system
property-durability = durability
property-placement = node placement
property-shared-machine = one machine
property-own-machines = one machine per node
property-machines = { $count } machines
property-target = source
property-simulated = simulated
property-measured = measured
property-day = date

## How far the trials can be trusted. A warning is for the author of the run, and quotes a fact.

quality-warning = Warning: { $fact }
quality-caveat = Caveat for { $count } of { $total } trials: { $note }.
# $warning is stored with the trials, and stays English.
quality-caveat-warning = Warning for { $count } of { $total } trials: { $warning }
quality-beyond-bound = Throughput is above the bandwidth bound in { $count } of { $total } trials.
quality-beyond-bound-warning = Warning: { $fact } Do not rely on these points.
quality-unlike-trace = In { $count } of { $total } trials, up to { $operations } operations failed or
    returned a different result than in the trace.
quality-violations = In { $trials } with faults, the history is NOT LINEARIZABLE.
quality-linearizable = In { $trials } with faults, { $operations } operations were found linearizable.
quality-other-processes = Other processes used more than 10 % of the CPU time in { $count } of { $total }
    { $points ->
        [0] trials.
        [1] trials, which may have distorted one point.
       *[other] trials, which may have distorted { $points } points.
    }
quality-other-processes-warning = Warning: { $fact } Stop them, and measure again with a new --out.
quality-steal = CPU steal exceeded 5 % in { $count } of { $total } trials { $points ->
        [0] (at most { $percent } %).
        [1] (at most { $percent } %), which may have distorted one point.
       *[other] (at most { $percent } %), which may have distorted { $points } points.
    }
quality-steal-warning = Warning: { $fact } Measure again later, with a new --out.
quality-drift = Drift was not judged in { $count } of { $total } trials, which are too short.
quality-noise-floor = Noise floor: in { $pairs } pairs of identical trials, throughput differs by up to
    { $factor }x. The standard deviation of the log ratio ranges from { $least } at the quietest point to
    { $greatest } at the noisiest.
# $ratios is a list of the next two entries.
quality-model-error = The median ratio of simulated to measured throughput is { $ratios }.
quality-ratio-on-links = { $median }x on emulated links ({ $least } to { $greatest }, { $points } points)
quality-ratio-on-loopback = { $median }x on loopback ({ $least } to { $greatest }, { $points } points)
quality-model-error-unknown = The simulation's error is unknown, because no simulated point was also
    measured.
quality-simulated-intervals = The confidence interval of a simulated point covers different seeds, but not
    the error of the model.
quality-calibration = The simulation uses the CPU and disk costs of { $machines }.
quality-outside-model = { $count } of { $total } simulated trials are outside the model's range, because
    they are not known to be network-bound.
