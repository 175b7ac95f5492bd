#!/usr/bin/env bash
# Copies a run into a form that is small enough to commit: the trials as packed JSON Lines and as CSV,
# the verdicts, the report, the summary, the numbers of all figures, and the main figures. `distkv plot`
# makes the rest.
#   scripts/keep.sh RUN FOLDER [FIGURE...]     FOLDER must not exist; RUN stays as it is
# The main figures are those that you name, and none for `-`. Without names, they are those with
# `paper = true`, or all if the run has none of these.
set -euo pipefail
shopt -s nullglob
fail() { echo "$1" >&2; exit 2; }
[ $# -ge 2 ] || fail "usage: scripts/keep.sh RUN FOLDER [FIGURE...]"
run="$1" to="$2"
shift 2
[ -f "$run/summary.md" ] || fail "$run: no finished run; try 'distkv plot --results $run' first"
[ ! -e "$to" ] || fail "$to: exists already; give another folder"

figures=()
if [ $# = 0 ]; then
    while read -r id; do
        [ ! -f "$run/figures/$id.svg" ] || figures+=("$run/figures/$id.svg")
    done < <(awk -F'"' '/^id = /{ id = $2 } /^paper = true/{ print id }' "$(dirname "$0")"/../experiments/{,*/}*.toml)
    [ ${#figures[@]} != 0 ] || figures=("$run"/figures/*.svg)
fi
for id in "$@"; do
    [ "$id" != - ] || continue
    [ -f "$run/figures/$id.svg" ] || fail "$run/figures has no $id.svg"
    figures+=("$run/figures/$id.svg")
done
mkdir -p "$to/trials" "$to/figures"

# One trial on each line. Results are indented, and older packs have the next one right after a "}".
{
    for pack in "$run"/trials/*.json.gz; do gzip -dc "$pack"; done
    printf '%s\0' /dev/null "$run"/trials/*.json | xargs -0 cat
} | sed 's/^}{/}\n{/' | awk '
    /^\{./ { print; next }
    /^\}/ { print "}"; next }
    { sub(/^ +/, ""); printf "%s", $0 }' | gzip -9n > "$to/trials/all.json.gz"
cp "$run"/*.json "$run"/*.md "$run/report.html" "$to/"
[ ! -f "$run/trials.csv" ] || cp "$run/trials.csv" "$to/"
[ ! -d "$run/invalid" ] || cp -r "$run/invalid" "$to/"
[ ! -d "$run/definitions" ] || cp -r "$run/definitions" "$to/"

cp "${figures[@]}" "$run"/figures/*.csv "$to/figures/"
# The summary links the numbers of those figures that are left out.
for figure in "$run"/figures/*.svg; do
    name=$(basename "$figure" .svg)
    [ -f "$to/figures/$name.svg" ] || sed -i "s|(figures/$name\.svg)|(figures/$name.csv)|" "$to/summary.md"
done
du -sh "$to"
