name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      part:
        description: A part of make test-long, to run instead of the usual checks
        type: string
        default: ""

permissions:
  contents: read

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(inputs.part && format('["{0}"]', inputs.part) || '["lint", "test", "test-race", "test-full"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    # As root on Debian, .ci/run installs the servers and tools that it needs.
    container:
      image: buildpack-deps:bookworm
      options: --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the releases are built from Git history
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: .go-version
      - uses: actions/setup-node@v5 # Debian's is too old
        with:
          node-version: 26
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run "$PART"
        env:
          PART: ${{ matrix.part }}
