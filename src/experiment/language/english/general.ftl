### The text of DistKV's figures, tables and documents, in Fluent (https://projectfluent.org).
###
### Edit or translate any entry, and draw the run again with `distkv plot`. An entry that you delete
### stays English. Write plain text, which is escaped for each output. An entry may continue on
### indented lines. It may use the placeholders of its English text in any order, and those that its
### comment or the comment of its group names.

## Language and numbers

# The tag of the language, such as de or pt-BR. It decides the plural forms.
language = en
decimal-mark = .

number-unknown = unknown
number-infinite = infinitely many
# The labels of ticks with many digits.
number-thousands = { $number }k
number-millions = { $number }M
# A ratio: 2.5x.
factor = { $number }x
amount = { $number } { $unit }
label-with-unit = { $label } ({ $unit })
# A range in a sentence or a label, and the same in a table.
range = { $low } to { $high }
range-short = { $low }-{ $high }
# $interval is a range.
with-interval = { $value } ({ $interval })
ratio-of-few-pairs = { $ratio } (too few pairs)
ratio-of-one-trial = { $ratio } (one trial)

## Units

unit-share = 0 to 1
unit-times = x
unit-percent = %
unit-percent-of-bytes = % of bytes
unit-bytes = B
unit-kilobytes = kB
unit-megabytes = MB
unit-gigabytes = GB
unit-kibibytes = KiB
unit-mebibytes = MiB
unit-per-byte = B/B
unit-gigabytes-per-second = GB/s
unit-megabits-per-second = Mbit/s
unit-gigabits-per-second = Gbit/s
unit-microseconds = µs
unit-microseconds-per-operation = µs/op
unit-milliseconds = ms
unit-seconds = s
unit-minutes = min
unit-operations-per-second = ops/s
unit-per-operation = per op
unit-packets = packets

## Lists and counts

# $others are the earlier items of a list.
list-next = { $others }, { $next }
list-last = { $others } and { $last }
list-or = { $others } or { $last }
trial-count = { $count ->
    [1] one trial
   *[other] { $count } trials
}
