name: check
on:
  push:
  pull_request:
  # A run by hand includes the second tier.
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # Each release of Rust adds lints, so only a commit may change this version.
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install 1.100.1 --profile minimal --component clippy,rustfmt
      - run: rustup default 1.100.1
      - uses: Swatinem/rust-cache@v2
      - run: scripts/check.sh files format clippy docs
  test:
    strategy:
      fail-fast: false
      matrix:
        # The oldest supported version, and the newest.
        rust: ["1.100.0", stable]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      # The runner's user is not root, so tests that mount disks or create namespaces only leave a note.
      DISTKV_REQUIRE_EXTERNAL: 0
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install ${{ matrix.rust }} --profile minimal
      - run: rustup default ${{ matrix.rust }}
      - uses: Swatinem/rust-cache@v2
      - run: scripts/check.sh tests long seeds
  full:
    if: github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The tests with other programs are written for Debian's packages, and need root.
    container:
      image: rust:1.100.1-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: rustup component add clippy rustfmt
      - run: scripts/check.sh --full
