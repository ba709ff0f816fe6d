# `just` lists these recipes.

[private]
default:
    @just --list --unsorted

# Run the five core papers (`just reproduce core`), one (`just reproduce mspd --size full`) or all.
[group("1. Run")]
[positional-arguments]
reproduce *ARGS:
    @bash reproduce/launch "$@"

# Race your method against tuned baselines: `just race examples/races/lion.py`.
[group("1. Run")]
race *ARGS:
    cargo reproduce race {{ARGS}}

# Build the website and open it.
[group("1. Run")]
site:
    cargo reproduce open

# Install the program for use in any folder.
[group("1. Run")]
install:
    cargo install --locked --path reproduce

# Run the Rust and Python tests, installing their packages, or some Rust tests: `just test -p mspd`.
[group("2. Develop")]
test *ARGS:
    {{ if ARGS == "" { "bash .ci/python with-rust" } else { "cargo test --release " + ARGS } }}

# Run the Python tests, with pytest's options: `just test-python -k released`.
[group("2. Develop")]
[positional-arguments]
test-python *ARGS:
    @bash .ci/python clone "$@"

# Check formatting, lints and Python types.
[group("2. Develop")]
lint:
    cargo fmt --all --check
    cargo clippy --release --workspace --all-targets -- -D warnings
    bash .ci/python lint

# Validate manifests and find stale reports, for all papers or those named.
[group("2. Develop")]
check *PAPERS:
    @bash reproduce/launch check {{PAPERS}}
    @bash reproduce/launch report --check {{PAPERS}}

# Regenerate whatever `just check` names, for all papers or one.
[group("2. Develop")]
refresh PAPER="":
    @# A changed verdict gives exit code 1, and is no reason to stop.
    bash reproduce/launch run --quiet {{PAPER}} || [ $? = 1 ]
    bash reproduce/launch check --fix {{PAPER}}
    bash reproduce/launch report {{PAPER}}

# Everything that continuous integration runs.
[group("2. Develop")]
ci:
    bash .ci/run

# Run randomised fault tests: corrupt texts, rounds of other faults, seed. Writes reports/reliability.
[group("2. Develop")]
attack TEXTS="100000" ROUNDS="5" SEED="1":
    ATTACK_TEXTS={{TEXTS}} ATTACK_ROUNDS={{ROUNDS}} ATTACK_SEED={{SEED}} ATTACK_PAGE=1 \
      cargo test --release -p reproduce --test suite -- --ignored --exact attack::attack --nocapture

# Run all benchmarks, or those of one paper or crate: `just bench mspd` or `just bench mspd/outer`.
[group("3. Measure")]
[positional-arguments]
bench FILTER="" *OPTIONS:
    #!/usr/bin/env bash
    set -euo pipefail
    name=${1%%/*}
    case $name in
      machine) targets=(-p harness-numerics --bench calibration) ;;
      numerics) targets=(-p harness-numerics --bench kernels) ;;
      layers) targets=(-p kit-layers --bench kernels) ;;
      linalg) targets=(-p kit-linalg --bench kernels) ;;
      harness) targets=(-p harness-engine --bench overhead) ;;
      reading) targets=(-p kit-files --bench reading) ;;
      "") targets=(--workspace --exclude example-paper --bench calibration --bench kernels --bench overhead --bench reading) ;;
      *)
        # A slug selects its paper. Any other text selects the papers whose benchmarks contain it.
        files=$(find papers races -path "*/$name/benches/kernels.rs")
        files=${files:-$(grep -lsE -- "$name" {papers,races}/*/benches/kernels.rs || true)}
        if [ -z "$files" ]; then
          known=$(find papers races -path '*/benches/kernels.rs' | cut -d/ -f2 | sort | xargs)
          echo "error: \`$name\` has no benches/kernels.rs; expected one of: $known" \
            "machine numerics layers linalg harness reading" >&2
          exit 2
        fi
        targets=(--bench kernels)
        for file in $files; do targets+=(-p "$(cut -d/ -f2 <<<"$file")"); done ;;
    esac
    cargo bench "${targets[@]}" -- --noplot ${1:+"$1"} "${@:2}"

# Compare the working tree's benchmarks with a revision's: `just bench-compare main mspd`. Exits 1 on a regression.
[group("3. Measure")]
[positional-arguments]
bench-compare *ARGS:
    @python3 harness/performance/compare.py "$@"

# Time the core papers at the released revisions and the last commit, in alternation, and draw their charts.
[group("3. Measure")]
bench-history *OPTIONS:
    python3 harness/performance/history.py f50c675 0f4b328 9408df16 8a7bd516 fe5cef6a 210e506b HEAD {{OPTIONS}}
    cargo reproduce report

# Time the optimised Python peers against this program, for all papers or those named.
[group("3. Measure")]
bench-peers *ARGS:
    cargo build --release --bin reproduce
    python3 harness/performance/peers/run.py {{ARGS}}
    cargo reproduce report

# Time a training step of kit-layers against PyTorch and JAX; needs harness/performance/peers/networks/requirements.txt.
[group("3. Measure")]
bench-networks *ARGS:
    python3 harness/performance/peers/networks/run.py {{ARGS}}

# Measure studies: large imports (`rows`, `files`), and error rates and power (`rates`, `tasks`).
[group("3. Measure")]
bench-studies *PARTS:
    cargo build --release --bin reproduce
    python3 harness/performance/studies.py target/release/reproduce {{PARTS}}

# Compare the search on PyTorch models with a dense grid and TPE; needs this package, PyTorch, scikit-learn and Optuna.
[group("3. Measure")]
bench-search *SPLITS:
    python3 harness/performance/search/run.py {{SPLITS}}

# Time the Python methods against SciPy and scikit-learn; needs harness/performance/methods/requirements.txt.
[group("3. Measure")]
bench-methods:
    PYTHONPATH=reproduce/python python3 harness/performance/methods/run.py

# Measure what the top-k hook costs in quality; needs this package's dependencies, PyTorch and transformers.
[group("3. Measure")]
bench-hook:
    PYTHONPATH=reproduce/python python3 harness/performance/hook/run.py

# Time a race's first look, a rerun after an edit, and one oracle call; needs python3 with NumPy.
[group("3. Measure")]
bench-races:
    #!/usr/bin/env bash
    set -euo pipefail
    cargo build --release --bin reproduce
    cargo bench -p kit-race --bench entry -- --noplot
    folder=$(mktemp -d) && cp examples/races/lion.py "$folder" && cd "$folder"
    race() { XDG_CACHE_HOME="$folder" "{{justfile_directory()}}/target/release/reproduce" race lion.py --quiet; }
    time race
    echo "# edited" >> lion.py
    time race

# Count instructions and check them against their limits; needs valgrind.
[group("3. Measure")]
instructions:
    bash .ci/instructions

# Race the published PyTorch optimisers again and rewrite reports/published; needs the packages in its requirements.txt.
[group("3. Measure")]
published *CLASSES:
    cargo build --release --bin reproduce
    python3 races/networks/published/renew.py {{CLASSES}}
