# Runs .ci/run for every pull request.  actionlint accepts this file, but it has not yet run on GitHub.
name: CI

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Debian 12, whose package names the Makefile installs, with git, make and Rust.
      image: rust:1-bookworm
      # Some tests make network namespaces and mount file systems.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # The linters and the builds of past releases need the whole history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26"
          cache: false
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: rustup component add rustfmt clippy
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
