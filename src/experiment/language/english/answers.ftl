## Ratios and points in answers

answer-at-least = at least { $range }
answer-at-most = at most { $range }
# $what is the name of a metric.
answer-median = median { $what }
# Systems of several sizes inside a sentence.
answer-family-craft = erasure coding
answer-family-replicate = replication
answer-served-load = highest sustained load
# The next six name a point, as in "at this point".
answer-this-point = this point
answer-point-count = { $count } points
# The part of a timeline before its first event.
answer-first-phase = the start
answer-code = code { $code }
answer-case = the case '{ $case }'
answer-case-on-axis = { $case } ({ $axis })
# It follows a sentence that quotes the lowest and the highest ratio.
answer-ratio-is-noise = { $count ->
    [1] The ratio of { $ratio } is within the noise.
   *[other] Both ratios are within the noise.
}
answer-unknown-system = The file's sentences name '{ $name }', but the series are { $series }.
answer-no-results = There are no results yet.

## Headings and cells of an answer's table

answer-baseline = the baseline
answer-relative-column = relative to { $baseline }
answer-relative-heading = { $what } relative to { $baseline }
answer-by-case = { $what } by { $axis }
cell-yes = yes
cell-partly = partly
cell-no = no

## Adverbials that say at which point a sentence holds. Several may follow each other.

# The condition is a percentile, or the start of a run.
place-at = at { $conditions }
place-after-event = after { $conditions }
place-in-workload = in { $conditions }
place-for-case = for { $conditions }
place-with = with { $conditions }

## The answer of a sweep. $what is the name of a metric, and each place is an adverbial.

sweep-median-latency = median latency
sweep-ratio = { $subject } has { $ratio } the { $what } of { $reference }.
sweep-ratio-at-point = { $subject } has { $ratio } the { $what } of { $reference } { $place }.
sweep-extremes = { $subject } has { $highest } the { $what } of { $reference } { $highest_place }, and { $lowest } { $lowest_place }.
sweep-extremes-to-zero = { $subject } has { $highest } the { $what } of { $reference } { $highest_place }, and none { $lowest_place }.
# It follows one of the sentences above.
sweep-partly-noise = { $count ->
    [1] The difference is within the noise { $place }.
   *[other] The difference is within the noise at { $count } other points.
}
sweep-noise = The difference in { $what } between { $subject } and { $reference } is within the noise ({ $margin }).
# $noisy counts the points that the range leaves out.
sweep-many = { $count ->
    [1] { $subject } has
   *[other] { $count } systems have
} { $ratio } the { $what } of { $reference }{ $noisy ->
    [0] {"."}
    [1] , apart from one point within the noise.
   *[other] , apart from { $noisy } points within the noise.
}
# The reference of systems that do not share one.
sweep-baselines = the baselines
sweep-many-noise = The differences in { $what } are within the noise ({ $margin }).
sweep-margin = up to ±{ $percent } %
sweep-margin-over-100 = over ±100 %
sweep-wide-intervals = Some intervals are wide ({ $margin }).
sweep-more-trials = A larger --budget or more repeats would narrow the intervals.
sweep-relative = relative { $what }
sweep-of-system = { $what } of { $system }
sweep-no-value = No { $what } was measured.
sweep-value = The { $what } is { $low }.
sweep-values = The { $what } ranges from { $low } to { $high }.
sweep-values-at-points = The { $what } ranges from { $low } { $low_place } to { $high } { $high_place }.
sweep-partly-overloaded = { $overloaded } { $count ->
    [1] is
   *[other] are
} overloaded { $place }, but { $sustaining } { $sustaining_count ->
    [1] is
   *[other] are
} not.
sweep-overloaded = { $count ->
    [1] { $overloaded } is overloaded { $place }.
    [2] Both systems are overloaded { $place }.
   *[other] All systems are overloaded { $place }.
}
sweep-overloaded-throughout = { $count ->
    [1] { $overloaded } is overloaded at every offered load.
    [2] Both systems are overloaded at every offered load.
   *[other] All systems are overloaded at every offered load.
}
sweep-site-failure = A site failure can make { $subject } unavailable, but not { $reference }.
sweep-tolerates-fewer = { $count ->
    [1] { $subject } tolerates 1 node failure, whereas { $reference } tolerates { $reference_count }.
   *[other] { $subject } tolerates { $count } node failures, whereas { $reference } tolerates { $reference_count }.
}
sweep-routes = All results are with { $routes }.

## The limits of an answer's trials, and how to lift them. $cores is 0 if their number is unknown.

limit-simulated = Results are simulated.
limit-simulated-single-trials = Results are simulated, with one trial per point.
limit-single-trials = Each point has one trial.
limit-beyond-bound = { $count ->
    [1] These results are unreliable: the throughput exceeds the bandwidth bound in one trial.
   *[other] These results are unreliable: the throughput exceeds the bandwidth bound in { $count } trials.
}
limit-all-peaks-cpu-bound = { $cores ->
    [0] These peaks are CPU-bound, and all nodes share one machine.
    [1] These peaks are CPU-bound, and all nodes share 1 core.
   *[other] These peaks are CPU-bound, and all nodes share { $cores } cores.
}
limit-some-peaks-cpu-bound = { $cores ->
    [0] Some peaks are CPU-bound, and all nodes share one machine.
    [1] Some peaks are CPU-bound, and all nodes share 1 core.
   *[other] Some peaks are CPU-bound, and all nodes share { $cores } cores.
}
limit-set-a-rate = Use --rate or --hosts to measure the network.
limit-lower-the-rate = Use a lower --rate, or --hosts, to measure the network.
limit-lower-bounds = Some peaks are only lower bounds (≥).
limit-lift-generator = To lift the limit, add a load generator with --set generators=2.
limit-lift-load-link = To lift the limit, add a host with the role 'load', since the load generator's link is saturated.
limit-lift-clients = To lift the limit, use --set clients=N --set peak=true, which tries up to 4N clients.
limit-lift-records = To lift the limit, use --set records=N, 8 per reading client.

## The answer on break-even points

break-even-many = The figure { $figure } shows where each of the { $count } systems breaks even with its baseline.

## The comparison with the original thesis

thesis-tally = { $reproduced ->
    [0] We reproduce 0 of the { $tested } findings of { $thesis } that we tested.
   *[other] We reproduce { $reproduced } of the { $tested } findings of { $thesis } that we tested: { $findings }.
}
thesis-differs =
    Where { $thesis } finds that { $finding }, we measure { $ratio } the latency of replication at
    the points behind that finding.
thesis-processing =
    The difference lies in processing, and not in the network. At { $bandwidth }, the transfers of a
    coded write of { $size } need { $bound }. In { $thesis }, that write takes { $their_coded } and
    a replicated one { $their_replicated }, whereas ours take { $our_coded } and
    { $our_replicated }, which depends on our processor and disk. The break-even point of
    { $thesis } is therefore a property of its implementation, and not of erasure coding.
thesis-finding-slow-links = EC writes large values faster up to 25 Mbit/s
thesis-finding-break-even = EC breaks even between 40 and 70 Mbit/s
thesis-finding-fast-links = EC writes large values slower at 10 Gbit/s
thesis-finding-small-values = EC writes 1 KiB slower from 10 Mbit/s upwards
thesis-finding-reads = EC reads slower
thesis-column-finding = finding of { $thesis }
thesis-column-reproduced = reproduced
thesis-column-agreeing = agreeing
thesis-column-our-ratio = our ratio
thesis-column-its-ratio = its ratio
thesis-agreeing = { $agreeing } of { $count }
thesis-note-ratios = A ratio is the mean latency of erasure coding relative to that of replication.
    Points agree if their ratios are on the same side of 1, even within the noise. For writes, the
    analytical model gives 0.6x.
thesis-note-responses =
    For reads, only the direction of a difference is comparable: in { $thesis }, responses bypass
    the bandwidth limit, whereas ours are subject to it. Its client also sends values in base64,
    which adds a third to the upload of a write.
thesis-note-bound =
    At those of our points that have at least 200 kB and at most 70 Mbit/s, the write latency is
    { $low }x to { $high }x the time of the transfers to all nodes. A write on an idle link waits
    only for a quorum, and can take less than that time.

## The comparison with the FlexRaft paper

flexraft-yes = Yes, from 1 MiB upwards: our ratios between the policies are within { $percent } % of the paper's.
flexraft-no = No: even from 1 MiB upwards, our ratios between the policies differ by up to { $percent } % from the paper's.
flexraft-small = Below 1 MiB, our latencies are { $ratio } those of the paper.
flexraft-row-large = 1 MiB and above
flexraft-row-small = below 1 MiB
flexraft-column-size = value size
flexraft-column-error = error of ratios (%)
flexraft-column-latency = latency relative to the paper

## Tests of agreement

agreement-everywhere = Yes: the { $what } is within { $percent } % of that of '{ $baseline }' at all points.
agreement-partly = They agree within { $percent } % in { $what } at { $agreeing } of { $count } points.
agreement-worst-panel = At { $panel }, only { $agreeing } of { $count } points agree.
agreement-points = points
agreement-within = within { $percent } %
agreement-least-ratio = min ratio
agreement-greatest-ratio = max ratio
agreement-stores-yes = Yes: with { $panel }, erasure coding gives a speedup of { $theirs }x in { $store }, and of { $ours }x in DistKV.
agreement-stores-no = No: with { $panel }, erasure coding gives a speedup of { $theirs }x in { $store }, and of { $ours }x in DistKV.
agreement-spread = Over { $fewest } replicas on the same nodes, the speedup is at most { $ratio }x ({ $panel }).
agreement-speedups = The speedups are those of EC over { $most } and over { $fewest } replicas.
    The latter uses DistKV's EC for a store that has none.
agreement-replicas = { $count } replicas
agreement-coded = EC
agreement-speedup = speedup over { $count }

## The columns of the table of configurations, by their names in CSV. A terminal prefers the short
## heading. Each may use $currency.

configurations-configuration = system
configurations-absent-nodes = node failures tolerated
configurations-absent-nodes-short = tolerates
configurations-absent-nodes-meaning = A cluster stays available with as many nodes down as it tolerates.
configurations-lost-disks = disk failures survived
configurations-lost-disks-meaning = Recovery from more disk failures than tolerated node failures requires 'distkv salvage', which may lose the most recent writes.
configurations-disk-per-user-byte = storage overhead
configurations-disk-per-user-byte-short = storage
configurations-throughput-ops-per-s = ops/s
configurations-throughput-within-percent = ± %
configurations-throughput-within-percent-meaning = ± is how far the 95 % confidence interval extends above a throughput.
configurations-p50-ms = p50 ms
configurations-p99-ms = p99 ms
configurations-cost-of-million = cost per 1M ops
configurations-cost-of-million-short = { $currency }/1M ops
configurations-cost-of-gb-month = cost per GB-month
configurations-cost-of-gb-month-short = { $currency }/GB-month
configurations-yearly-loss = annual loss probability
configurations-yearly-loss-short = P(loss)/year
configurations-beaten-by = dominated by
configurations-beaten-by-meaning = A dominated row has no better mean than another under the same conditions, which may be due to chance.
configurations-baseline = baseline
configurations-link-use-percent = link utilisation %
configurations-link-use-percent-meaning = The link utilisation is that of the busiest rate-limited link.
configurations-limited-by = bottleneck
configurations-least-get-ms = read min ms
configurations-least-put-ms = write min ms
configurations-kb-between-sites-per-op = inter-site kB/op
configurations-service-survives-a-site = service survives
configurations-service-survives-a-site-short = survives
configurations-data-survives-a-site = data survives
configurations-error-percent = errors %
configurations-cpu-us-per-op = CPU µs/op
configurations-written-bytes-per-op = written B/op
configurations-sent-bytes-per-op = sent B/op
configurations-peak-ops-per-s = peak ops/s
configurations-peak-within-percent = peak ± %
configurations-peak-clients = peak clients
configurations-peak-limited-by = peak bottleneck
configurations-passing-disk-per-user-byte = initial storage overhead
configurations-bound-percent = % of bound
configurations-bound-percent-short = % bound
configurations-peak-bound-percent = peak % of bound
configurations-peak-bound-percent-short = % bound
configurations-gain = speedup
configurations-gain-meaning = The speedup is the throughput relative to that of the baseline.
configurations-peak-gain = peak speedup
configurations-peak-gain-short = speedup
configurations-speedup-same-route = speedup on same route
configurations-peak-speedup-same-route = peak speedup on same route
configurations-over-leader-writes = { $speedup } over baseline with leader writes
# The first placeholder names an operation, and the second is p50 or p99.
configurations-percentile = { $operation } { $percentile }
configurations-percentile-ms = { $operation } { $percentile } ms
configurations-read-modify-write = RMW

## The cells of the table of configurations

configurations-title = Configurations
# It is left out if it equals the decimal mark.
thousands-mark = ,
configurations-marked = { $system } ({ $mark })
configurations-above-bound = above bound
configurations-no-prediction = no prediction
configurations-limit-load-link = load generator's link
configurations-limit-generator = load generator
configurations-limit-records = record count
configurations-limit-clients = client count
# What survives the failure of a site.
configurations-survives-data = data only
configurations-survives-older-data = older data
configurations-survives-older = older

## The notes of the table of configurations

# The bottleneck is an adjective, such as "CPU-bound".
table-note-peaks-bound = All peaks are { $bottleneck }.
table-note-results-bound = All results are { $bottleneck }.
table-note-bottlenecks-differ = The bottlenecks differ, and the table's files name each.
table-note-panel-bottleneck = Bottlenecks of { $panel }: { $bottleneck } for all systems.
table-note-panel-bottlenecks = Bottlenecks of { $panel }: { $bottlenecks }.
# One item of the bottlenecks above.
table-note-bottleneck-of = { $bottleneck } for { $systems }
table-note-tolerates = 'tolerates' counts node failures.
table-note-p99 = A p99 requires 100 operations.
table-note-simulated-p99 = A simulated p99 is outside the model's range.
table-note-costs = Costs are in { $currency }. Prices: { $source }.
table-note-disk-failures = The annual loss probability assumes independent disk failures, at an annual
    failure rate of { $percent } %, and replacement within { $days } days.
table-note-storage-after-load = The storage overhead counts the log records that remain after loading,
    per user byte; overwrites need more space.
table-note-storage-after-run = In a steady state and for other stores, the storage overhead is the
    allocated space per user byte at the end of the run.
table-note-storage-before-failures = Storage is measured before the nodes fail; later writes may need more.
table-note-initial-storage = The initial storage overhead includes surplus shards, which nodes drop within seconds.
table-note-simulated = These trials were simulated.
table-note-partly-simulated = { $simulated } of { $count } rows were simulated.
table-note-outside-model = Rows marked '{ $mark }' are outside the model's range.
# $clients lists numbers, of which $most is the greatest.
table-note-latency-clients = { $most ->
    [1] Latencies are with 1 client.
   *[other] Latencies are with { $clients } clients.
}
table-note-column-clients = { $most ->
    [1] All columns but those of the peak are measured with 1 client.
   *[other] All columns but those of the peak are measured with { $clients } clients.
}
table-note-references = Each speedup is relative to the baseline above it.
table-note-reading-updates = In YCSB { $workloads }, the latency of a write includes reading the record.
table-note-remarks = Remarks on the trials: { $remarks }.
table-note-least-latency = 'min' is the lowest latency that the round-trip times allow.
table-note-survives = 'survives' is about the failure of any one site.
table-note-older = 'older' means that the most recent writes may be lost, and that the rest requires 'distkv salvage'.
table-note-site-traffic = The inter-site traffic includes that of the clients.
table-note-node-sites = The nodes are placed round-robin in { $sites }.
table-note-leader-site = The leader is in { $sites }.
table-note-client-sites = The clients are in { $sites }.
table-note-failed-sites = The failed nodes are at the sites that follow the leader's in that list.
table-note-round-trips = The round-trip times are from { $source }.

## The table of costs

costs-configuration = configuration
costs-cpu = CPU (µs)
costs-written = written (B)
costs-sent = sent (B)
costs-of-million = { $currency } per 1M ops
costs-of-month = { $currency } per GB-month

## The faults of a sweep

fault-kill-leader = leader failure
fault-kill-follower = follower failure
fault-kill-data-holder = failure of a follower with a data shard
fault-kill-balancer = load balancer failure
fault-restart = restart
fault-pause-leader = pause of the leader
fault-resume = end of the pause
fault-partition-leader = partition that isolates the leader
fault-partition-followers = partition that isolates followers
fault-heal = network recovery
fault-change = change to { $condition }
fault-other = event '{ $action }'
# The sentences below name each fault so.
fault-timed = the { $fault } at { $seconds } s
# A clause of a caption.
fault-caption = each trial includes { $faults }
fault-harmless = No system has an outage after { $faults }.
fault-unmeasured = The outage after { $faults } was not measured.
fault-not-done = { $fault } did not take place, because { $reason }.
fault-reason-the-trials-end-before-it = the trials end before it
fault-reason-no-node-leads = no node leads
fault-reason-no-node-runs = no node runs
fault-reason-too-few-nodes-run = too few nodes run
fault-reason-no-balancer-runs = no balancer runs
fault-reason-there-is-no-balancer = there is no balancer
# Its effects are a list of the four clauses below, with one for each system.
fault-effects = After { $fault }, { $effects }.
fault-no-trial = { $system } has no trial in which it took place
fault-no-outage = { $system } has no outage
fault-outage = { $spared ->
    [0] { $system } has an outage of { $seconds } s
   *[other] { $system } has an outage of { $seconds } s in { $affected } of { $count } trials
}
fault-unended-outage = { $spared ->
    [0] { $system } has an outage of { $seconds } s or more (until the end of a trial)
   *[other] { $system } has an outage of { $seconds } s or more (until the end of a trial) in { $affected } of { $count } trials
}

## Predictions and their verdicts

verdict-holds = holds
verdict-fails = fails
verdict-undecided = undecided
verdict-with-reason = { $verdict }: { $reason }
verdict-with-bound = { $verdict }: { $share } of the analytical bound of { $bound }
verdict-at-least = at least { $threshold }
verdict-at-most = at most { $threshold }
verdict-ratio = The ratio of { $prediction } is { $ratio }
verdict-sentence = { $statement }.
verdict-qualified-sentence = { $statement } ({ $qualifiers }).
verdict-simulated = simulated
verdict-remark-in-pairs = { $remark } in { $count } of { $pairs } pairs
verdict-excluded-repeats = { $count } of { $repeats } repeats excluded
verdict-one-pair = one pair
verdict-no-interval = too few pairs
verdict-nothing-completed = no ratio, because a trial completed no operation
verdict-measured-zero = no ratio, because a trial measured 0
verdict-no-results = no results
verdict-too-few-pairs = too few pairs of trials
verdict-too-few-trials = not enough trials
verdict-covers-threshold = the simultaneous confidence interval includes the threshold
verdict-near-threshold = near the threshold, and known to within { $percent } %
verdict-needs-time = it needs about { $time } more
verdict-column-prediction = prediction
verdict-column-experiment = experiment
verdict-column-threshold = threshold
verdict-column-measured = measured
verdict-column-interval = 95 % CI
verdict-column-intervals = ratio (95 % CI; simultaneous CI)
verdict-column-verdict = verdict
verdict-column-pairs = pairs
verdict-column-statement = statement
verdict-column-remarks = remarks
# The counts are a list of the three entries that follow these two.
verdict-tally-predictions = Predictions: { $counts }.
verdict-tally-checks = Sanity checks: { $counts }.
verdict-count-held = { $count ->
    [1] 1 holds
   *[other] { $count } hold
}
verdict-count-failed = { $count ->
    [1] 1 fails
   *[other] { $count } fail
}
verdict-count-undecided = { $count ->
    [1] 1 is undecided
   *[other] { $count } are undecided
}
verdict-missing-predictions = { $count ->
    [1] Not measured in this run: 1 prediction.
   *[other] Not measured in this run: { $count } predictions.
}
verdict-missing-checks = { $count ->
    [1] Not measured in this run: 1 sanity check.
   *[other] Not measured in this run: { $count } sanity checks.
}
verdict-aside = Not part of this profile (select them with --only): { $names }.
verdict-more-budget = To decide more predictions, continue with --budget { $budget }.

## summary.md and the terminal's report

report-further-questions = Further questions
report-supplement-follows = Further questions, which the supplement answers:
report-results = Results
report-mixed = These results mix { $what }.
report-details = Figures, method and predictions
report-method = Method: { $method }.
report-hypothesis = Hypothesis: { $hypothesis }
report-problem = Note on { $problem }.
report-costs = Cost per operation, summed over all nodes:
report-prices = Prices: { $source }.
report-precision = Precision of the figures
report-column-figure = figure
report-column-trials = per point
report-column-median-interval = median interval
report-column-widest-interval = widest interval
report-statistics = Setup and statistics
report-intervals = Tables give 95 % confidence intervals in brackets.
report-loopback = Ratios measured on loopback, without a bandwidth limit, do not carry over to a cluster.
report-simulated = { $simulated } of { $count } trials were simulated.

## report.html

page-title = DistKV results: { $run }
page-stopped = Stopped: { $done } of { $planned } trials finished ({ $percent } %).
page-in-progress = In progress: { $done } of { $planned } trials finished ({ $percent } %).
page-trials = Trials
page-resume = Run the same command to resume.
page-more-trials = More trials are running for the undecided predictions.
page-reload = Reload this page for newer results.
page-contents = Contents
page-answers = Answers
page-summary = Summary
page-questions = Questions
page-setup = Setup
page-checks = Sanity checks
page-find = Find figures
page-found = { $found } of { $count }
page-dark = Dark
page-light = Light
page-invalid = Invalid trials
page-no-invalid = None.
page-cite = How to cite
page-cite-advice = Cite the commit and state this run's setup, because the results depend on the hardware.
page-checks-heading = Sanity checks of the harness
page-no-checks = This run has none.
page-enlarged = Enlarged figure
page-previous = Previous
page-next = Next
page-close = Close
page-values = Values of { $figure }
page-enlarge = Enlarge
page-enlarge-figure = Enlarge { $figure }
page-simulated = simulated points
page-single-trials = single trials
page-figure-details = Method, data and command
page-excluded = Excluded as invalid: { $trials }.
# A comment after a command.
page-draws = draws { $files }
page-section-details = Method and predictions
page-profile = profile { $profile }
page-no-profile = The parameters match no single profile.
page-simultaneous = These confidence intervals are simultaneous over all predictions, so they are wider than those in the figures.
page-costs-heading = Costs of { $experiment }
page-costs = Cost per operation, summed over all nodes (prices: { $source }):
# A command follows.
page-add-trials = To add trials, run:
