# The parts of `make test-long` and the check for vulnerabilities: every night, and before a release.
name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  native:
    strategy:
      fail-fast: false
      matrix:
        part:
          - long-integration
          - long-packages
          - long-releases
          - long-race-integration
          - long-race-packages
          - long-controls-program
          - long-controls-packages
          - long-fuzz-keys
          - long-fuzz-rest
          - long-schemathesis
    uses: ./.github/workflows/ci.yml
    with:
      part: ${{ matrix.part }}

  # Not in a container, because it reaches published ports on loopback.
  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: .go-version
      - run: make long-docker

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: .go-version
      - run: make vulncheck
