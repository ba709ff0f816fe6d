name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  attack:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq qemu-user
      - name: a million damaged texts, with another seed every night
        run: |
          cargo test --release -p reproduce --test suite -- --ignored --exact attack::attack --nocapture
        env:
          ATTACK_TEXTS: "1000000"
          ATTACK_ROUNDS: "20"
          ATTACK_SEED: ${{ github.run_number }}
          ATTACK_PAGE: "1"
      - name: every cell of size smoke on a processor of 2008
        run: cargo test --release -p reproduce --test suite -- --ignored cpu_levels
      - run: cat reports/reliability/README.md >>"$GITHUB_STEP_SUMMARY"
        if: "!cancelled()"

  overflow:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - name: the harness's tests with overflow checks
        run: |
          cat .cargo/overflow.toml >>.cargo/config.toml
          bash .ci/test-all --skip slow -p 'harness-*' -p reproduce

  outside:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: cargo build --release --workspace --all-targets
      - name: a paper in a workspace of its own
        run: bash .ci/new outside
      - name: a million damaged tables
        run: cargo test --release -p harness-project --lib -- --ignored a_million
      - name: a run as a crate for archives
        run: |
          cargo reproduce run sgd-max-margin --quiet
          cargo reproduce export sgd-max-margin --format ro-crate "$RUNNER_TEMP/crate"
          python3 -m venv "$RUNNER_TEMP/python"
          "$RUNNER_TEMP/python/bin/pip" install --quiet roc-validator
          "$RUNNER_TEMP/python/bin/rocrate-validator" -y validate "$RUNNER_TEMP/crate" -p ro-crate-1.1
      - name: how to cite this
        run: |
          "$RUNNER_TEMP/python/bin/pip" install --quiet cffconvert
          "$RUNNER_TEMP/python/bin/cffconvert" --validate

  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: bash .ci/install cargo
      - run: bash .ci/install pip

  oldest-python:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - id: python
        uses: actions/setup-python@v6
        with:
          python-version: "3.9"
          update-environment: false
      - run: bash .ci/install wheel
        env:
          PYTHON: ${{ steps.python.outputs.python-path }}

  latex:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends \
            texlive-latex-base texlive-latex-recommended texlive-pictures python3-numpy
      - run: bash .ci/latex

  # The tests and race examples under the newest PyTorch; `.ci/run` uses a pinned one.
  pytorch:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install
      - run: sed 's/==[^;]*//' reproduce/python/tests/requirements-pytorch.txt >/tmp/newest.txt
      - run: python3 -m venv /tmp/env && /tmp/env/bin/pip install . -r /tmp/newest.txt
      - run: /tmp/env/bin/python -c 'import torch'
      - run: bash .ci/python test /tmp/env
      - run: |
          for files in "adamw.py" "optimisers --problem convnet.py" "compression --problem convnet.py"; do
            # shellcheck disable=SC2086
            (cd examples/races && cargo reproduce race $files --size smoke --python /tmp/env/bin/python)
          done

  checks:
    uses: ./.github/workflows/checks.yml
    with:
      options: --without-stamps

  # Advisories appear without a change of ours.
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: cargo install --locked cargo-deny@0.22.3
      - run: cargo deny check advisories
