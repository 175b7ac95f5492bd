## Ratios and points in answers

answer-at-least = at least { $range }
answer-at-most = at most { $range }
# $what is the name of a metric.
answer-median = median { $what }
answer-served-load = highest sustained load
# The next five name a point, as in "at this point".
answer-this-point = this point
answer-point-count = { $count } points
# The part of a timeline before its first event.
answer-first-phase = the start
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

## The answers on the stages of a write and on break-even points

stages-largest = The largest stage is { $stage }, with { $shares }.
stages-largest-in-panel = At { $panel }, the largest stage is { $stage }, with { $shares }.
# One item of the shares above.
stages-share = { $percent } % of { $total } for { $system }
stages-first = { $stage } takes at most { $percent } % of any total.
break-even-many = The figure { $figure } shows where each of the { $count } systems breaks even with its baseline.

## The comparison with the original thesis

thesis-setup = These trials keep the setup of { $thesis }.
thesis-tally = { $reproduced ->
    [0] We reproduce 0 of the { $tested } findings that we tested.
   *[other] We reproduce { $reproduced } of the { $tested } findings that we tested: { $findings }.
}
thesis-differs = Where { $thesis } finds that { $finding }, we measure { $ratio } the latency of replication.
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
thesis-note-responses = In { $thesis }, the client sends its values in base64, and responses bypass
    the bandwidth limit. Our responses are subject to it, and are not cached.
thesis-note-bound = From 200 kB upwards and at 1 to 70 Mbit/s, our write latency is { $low }x to { $high }x the bandwidth bound.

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

## The notes of the table of configurations

# $bottleneck is an adjective, such as "CPU-bound".
note-peaks-bound = All peaks are { $bottleneck }.
note-results-bound = All results are { $bottleneck }.
note-bottlenecks-differ = The bottlenecks differ, and the table's files name each.
