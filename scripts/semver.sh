#!/usr/bin/env bash
# Checks that programs written for a release still compile, for every crate with released items.
#   scripts/semver.sh [COMMIT]     the release to compare with (4a5afaf7)
# It needs `cargo install --locked cargo-semver-checks`, and the commit in this clone's history.
set -euo pipefail
cd "$(dirname "$0")/.."
if ! cargo semver-checks --version >/dev/null 2>&1; then
    echo "cargo-semver-checks is missing: run 'cargo install --locked cargo-semver-checks'" >&2
    exit 2
fi
# The tool's own copy of a commit would lack the symbolic links of some crates.
released="$(mktemp -d)"
trap 'rm -rf "$released"' EXIT
git archive "${1:-4a5afaf7}" ':!results' ':!fuzz' | tar -x -C "$released"
# A minor release may add items, and may not break any.
cargo semver-checks --workspace --default-features --release-type minor --baseline-root "$released"
