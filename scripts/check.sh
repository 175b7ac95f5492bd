#!/usr/bin/env bash
# The checks, in two tiers (docs/internals/contributing.md). They change no file of the repository.
#   scripts/check.sh            the first tier, for every change
#   scripts/check.sh --full     both tiers
#   scripts/check.sh PART...    only these parts
# Each part installs the programs that it needs, and some tests need root. With
# DISTKV_REQUIRE_EXTERNAL=0, nothing is installed, and a test that lacks something passes with a note.
set -euo pipefail
cd "$(dirname "$0")/.."

first=(files format clippy docs tests long seeds)
second=(simulations clusters mutants latex browser hosts slurm features ceph models benches libraries
    release template)

# The long tests of the second tier, by parts of their names. The part `long` runs all others.
declare -A names=(
    [simulations]="every_other_policy_ seeds_pass_with_every_checker_on follow_a_long_path
        hybrid_is_near_the_better the_flexraft_paper_is_drawn works_at_the_longest_round_trip
        has_sites_as_an_axis a_member_that_is_slow_for_good
        puts_at_any_node_come_near short_queues_are_not_flooded"
    [clusters]="faults::replicate_ faults::rs_paxos_ faults::crossword_ thousands_of_silent_clients
        load_curves::records_grow data::a_steady_state data::every_cluster_replays
        a_loaded_cluster_goes values_of_a_weaker_code numbers::an_idle_link sweep::options_choose
        other_stores::three_copies generators_share_the_clients
        a_sweep_of_policies the_steps_of_the_manual_measure a_named_policy_outlasts
        redis_tools:: the_programs_that_people_have"
    [mutants]="mutants::"
    [latex]="tests::latex:: the_tutorial_ends_in_a_pdf the_appendix_has_two_pages"
    [browser]="tests::browser::"
    [hosts]="hosts:: a_cluster_on_hosts"
    [slurm]="slurm::"
    [features]="targets:: other_stores::etcd"
    [ceph]="other_stores::ceph"
)
# These two are marked like long tests, but write files for a developer.
not_tests="fuzz::write_seeds digests::digests_"

export DISTKV_REQUIRE_EXTERNAL=${DISTKV_REQUIRE_EXTERNAL:-1}
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
source scripts/install.sh

# Runs the long tests of the present part. With -p, cargo would select other features of the
# libraries, and build them again.
named_tests() {
    # shellcheck disable=SC2086 # The names are separate words.
    cargo test --locked --no-fail-fast --lib --test processes --test simulated \
        -- --ignored --test-threads=3 ${names[$part]}
}

part_files() {
    local path='(^|[^A-Za-z0-9_.~/$}-])/(home|Users|root|work|tmp/[a-z]+_jobs[^ ]*)/[A-Za-z0-9_.-]+'
    if git grep -nIE "$path" -- ':!scripts/check.sh' ':!*.svg'; then
        echo "these absolute paths of one machine are committed" >&2
        return 1
    fi
    if grep '^source = ' Cargo.lock | grep -v '"registry+https://github.com/rust-lang/crates.io-index"'; then
        echo "Cargo.lock has these sources other than crates.io" >&2
        return 1
    fi
}

part_format() {
    cargo fmt --all --check
}

part_clippy() {
    cargo clippy --locked --workspace --all-targets --all-features -- -D warnings
}

# With the features of clippy, so that the libraries are not checked again.
part_docs() {
    RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --lib --all-features --no-deps
}

part_tests() {
    need linux compose redis
    cargo test --locked
}

part_long() {
    need linux python redis
    local name skipped=()
    for name in ${names[*]} $not_tests; do
        skipped+=(--skip "$name")
    done
    cargo test --locked --no-fail-fast --tests -- --ignored --test-threads=3 "${skipped[@]}"
}

# Each change of the simulated code gets new seeds, and the same code always gets the same ones.
part_seeds() {
    local start
    start=$(git ls-files -z src/core src/sim | xargs -0 cat | cksum | cut -d' ' -f1)
    cargo test --locked --no-run --quiet --test processes
    "$target/debug/distkv" sim --start "$start" --seeds "${SIM_SEEDS:-200}" --save "$target/sim.toml"
}

part_simulations() {
    named_tests
}

part_clusters() {
    need linux redis redis-py
    named_tests
}

part_mutants() {
    named_tests
}

part_latex() {
    need latex
    named_tests
}

part_browser() {
    need chromium
    named_tests
}

part_hosts() {
    need linux ssh
    named_tests
}

part_slurm() {
    need slurm
    named_tests
}

part_ceph() {
    need linux ceph
    named_tests
}

# What needs an optional feature: etcd beside the other stores, TLS, and the archive.
part_features() {
    need linux etcd openssl redis
    # shellcheck disable=SC2086 # The names are separate words.
    cargo test --locked --features etcd,tls,manual --lib --test processes \
        -- --include-ignored --test-threads=3 ${names[features]} speak_tls package:: edited_man_pages
}

part_models() {
    cargo test --locked -p distkv-core --features models --lib paxos::tests::model:: \
        -- --ignored --skip ::full_
}

# Each benchmark runs once.
part_benches() {
    cargo test --locked --bench '*'
}

# What other programs compile: the library without its features, and the fuzz targets.
part_libraries() {
    cargo check --locked -p distkv --lib --no-default-features
    scripts/fuzz.sh --check
}

part_release() {
    need binutils
    cargo build --locked --release
    local program=$target/release/distkv profile
    for profile in quick paper; do
        "$program" reproduce --profile "$profile" --dry-run --out "$scratch"
    done
    # The flags of .cargo/config.toml would fail without a word.
    readelf --dynamic "$program" | grep BIND_NOW
    [ "$(uname -m)" = x86_64 ] || return 0
    objdump --disassemble --no-show-raw-insn "$program" | awk '
        />:$/ { is_core = /distkv_core/ }
        is_core && /\tcallq? +[0-9a-f]/ { direct++ }
        is_core && /\tcallq? +\*.*%rip/ { indirect++ }
        END {
            print "the core has", direct + 0, "direct calls and", indirect + 0, "through a table"
            exit !(direct > 10 * indirect)
        }'
}

# The commands of docs/policies.md that make the template a program, in a folder outside the checkout.
part_template() {
    awk '/^```/ { if (within) exit; within = 1; next } within' docs/policies.md >"$scratch/steps"
    (export DISTKV=$PWD CARGO_TARGET_DIR=$target && cd "$scratch" && bash -e steps)
    "$target/release/my-distkv" sim --policy cautious --seeds 5
}

usage() {
    printf '%s\n' "usage: scripts/check.sh [--full | PART...]" "first tier: ${first[*]}" \
        "second tier: ${second[*]}"
}

case "$*" in
    "") parts=("${first[@]}") ;;
    --full) parts=("${first[@]}" "${second[@]}") ;;
    -h | --help) usage && exit ;;
    *) parts=("$@") ;;
esac
for part in "${parts[@]}"; do
    if ! declare -F "part_$part" >/dev/null; then
        echo "'$part' is not a part" >&2
        usage >&2
        exit 2
    fi
done

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
failed=() summary=()
for part in "${parts[@]}"; do
    echo "== $part"
    began=$SECONDS
    # In a condition, the shell would ignore the failure of all but the part's last command.
    set +e
    (set -e; "part_$part")
    status=$?
    set -e
    result=passed
    [ "$status" = 0 ] || { result=FAILED && failed+=("$part"); }
    summary+=("$(printf '== %-12s %s %5d s' "$part" "$result" $((SECONDS - began)))")
done
printf '%s\n' "${summary[@]}"
if [ ${#failed[@]} != 0 ]; then
    echo "== FAILED after $SECONDS s; to repeat: scripts/check.sh ${failed[*]}" >&2
    exit 1
fi
echo "== all passed in $SECONDS s"
