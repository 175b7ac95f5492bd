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

## Lists and counts

list-last = { $others } and { $last }
trial-count = { $count ->
    [1] one trial
   *[other] { $count } trials
}
