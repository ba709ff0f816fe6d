# Fails if a pull request makes a benchmark of a core paper over 10 % slower.
name: speed
on:
  pull_request:
    paths: ["**.rs", "**Cargo.*", "papers/**.toml", ".cargo/**", "rust-toolchain.toml", "harness/performance/*.py"]

permissions:
  contents: read

jobs:
  bench-compare:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          # HEAD merges the pull request into its target branch, which is the first parent.
          fetch-depth: 2
      - run: rustup toolchain install
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq just
      - run: just bench-compare HEAD^ core | tee "$RUNNER_TEMP/speed.txt"
        # Naming the shell sets `pipefail`.
        shell: bash
      - run: sed 's/^/    /' "$RUNNER_TEMP/speed.txt" >>"$GITHUB_STEP_SUMMARY"
        if: "!cancelled()"
