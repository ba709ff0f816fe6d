# The checks that precede a release. They also run every night, without the check of the stamps.
name: checks
on:
  workflow_call:
    inputs:
      options:
        type: string
        default: ""

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - run: rustup toolchain install
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: bash .ci/release ${{ inputs.options }}
        env:
          CI: "true"
