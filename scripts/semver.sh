#!/usr/bin/env bash
# Checks that programs written for a release still compile, for every crate with released items.
#   scripts/semver.sh [COMMIT...]     the releases to compare with (19aa13a3)
# That release has all items of the older ones, whose programs in tests/released the tests compile.
# It needs `cargo install --locked cargo-semver-checks`, and the commits in this clone's history.
set -euo pipefail
cd "$(dirname "$0")/.."
if ! cargo semver-checks --version >/dev/null 2>&1; then
    echo "cargo-semver-checks is missing: run 'cargo install --locked cargo-semver-checks'" >&2
    exit 2
fi
[ $# -gt 0 ] || set -- 19aa13a3
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")/semver
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# Describes the interface of the archive on standard input. The tool would do that itself, but would
# compile the dependencies anew for each crate and commit. New times on all files make cargo take
# none of the last tree's crates for this one's.
describe() {
    mkdir "$scratch/$1"
    tar -x --touch -C "$scratch/$1"
    rm -rf "$target/doc"
    (cd "$scratch/$1" && RUSTC_BOOTSTRAP=1 CARGO_TARGET_DIR="$target" \
        RUSTDOCFLAGS="-Z unstable-options --output-format json --document-private-items \
            --document-hidden-items --cap-lints allow" \
        cargo doc --quiet --locked --workspace --lib --no-deps)
    mv "$target"/doc/distkv*.json "$scratch/$1"
}

git ls-files -z --cached --others --exclude-standard ':!results' ':!fuzz' |
    tar -c --null --ignore-failed-read -T - | describe present
status=0
for release; do
    commit=$(git rev-parse --verify "$release^{commit}")
    git archive "$commit" ':!results' ':!fuzz' | describe "$commit"
    for released in "$scratch/$commit"/distkv*.json; do
        echo "== $(basename "$released" .json) against $release"
        # A minor release may add items, and may not break any.
        cargo semver-checks --release-type minor --baseline-rustdoc "$released" \
            --current-rustdoc "$scratch/present/$(basename "$released")" || status=1
    done
done
exit "$status"
