# `just` lists the first recipes in this order. All must work with just 1.10, which `.ci/recipes` tests.

# Recipes read their arguments as "$@", which keeps quoted ones intact.
set positional-arguments

# With this variable, messages name the recipes.
call := "REPRODUCE_CALL='just reproduce'"
launch := call + " bash reproduce/launch"
# Recipes run in the root, so `reproduce/launch` warns of a path that was meant for the user's folder.
from := "REPRODUCE_FROM=" + quote(invocation_directory())
program := '"$(bash reproduce/build-program reproduce)"'

[private]
default:
    @"{{just_executable()}}" --list --unsorted

# Run `core`, `all` or a paper such as `mspd`
[no-exit-message]
reproduce *ARGS:
    @{{from}} {{launch}} "$@"

# Test the core papers, or a crate such as `swalp`
test *ARGS:
    @bash .ci/test "$@"

# Run every test; installs Python packages
test-all *ARGS:
    @bash .ci/test-all "$@"

# Race an optimiser against tuned baselines
[no-exit-message]
race *ARGS:
    @{{from}} {{launch}} race "$@"

# Build the website and open it
site:
    @{{launch}} open

# Time `core`, `all`, `mspd` or `mspd/outer`
bench *ARGS:
    @bash harness/compiled/discard-outdated
    @{{call}} bash harness/performance/bench "$@"

# Compare speed: `main core`, or `A..B mspd`
[no-exit-message]
bench-compare *ARGS:
    @{{call}} python3 harness/performance/compare.py "$@"

# Time the core papers or others, by revision
bench-history *ARGS:
    @{{call}} python3 harness/performance/history.py --render "env {{launch}} bench --stamp" "$@"

# Find invalid manifests and stale reports
[no-exit-message]
check *PAPERS:
    @{{from}} {{launch}} check "$@"
    @{{launch}} report --check "$@"

# Update reports, other seeds and confirmations
refresh *PAPERS:
    @# A problem in the results gives exit code 1, and `check` names it again.
    {{launch}} update "$@" || [ $? = 1 ]
    {{launch}} check --fix "$@"
    {{launch}} --all-papers report "$@"

# Run the linters and type checkers
lint:
    @bash .ci/run lint

# Run the Python tests, with pytest's options
[private]
test-python *ARGS:
    @bash .ci/python clone "$@"

# Run random fault tests: [TEXTS [ROUNDS [SEED]]]
[private]
attack *ARGS:
    @bash harness/compiled/discard-outdated
    ATTACK_TEXTS="${1:-100000}" ATTACK_ROUNDS="${2:-5}" ATTACK_SEED="${3:-1}" ATTACK_PAGE=1 \
      cargo test --release -p reproduce --test suite -- --ignored --exact attack::attack --nocapture

# Renew the performance page's first table
[private]
bench-renew *PAPERS:
    bash reproduce/benchmarks/renew "$@"

# Time papers against their Python peers
[private]
bench-peers *ARGS:
    python3 reproduce/benchmarks/peers/run.py --program {{program}} "$@"
    {{launch}} bench --stamp

# Time kit-layers against PyTorch and JAX
[private]
bench-networks *ARGS:
    @bash harness/compiled/discard-outdated
    python3 reproduce/benchmarks/peers/networks/run.py "$@"

# Measure the speed and error rates of studies
[private]
bench-studies *ARGS:
    python3 reproduce/benchmarks/studies.py {{program}} "$@"

# Compare the precision of --time with benchopt's
[private]
bench-timing *ARGS:
    python3 reproduce/benchmarks/timing/run.py {{program}} "$@"

# Measure the error rates of the rule for figures
[private]
bench-figures:
    @bash harness/compiled/discard-outdated
    cargo run --release --example figure-rule

# Compare the search with a dense grid and TPE
[private]
bench-search *ARGS:
    python3 reproduce/benchmarks/search/run.py "$@"

# Time the Python methods against their peers
[private]
bench-methods:
    bash reproduce/extension/build
    PYTHONPATH=reproduce/python python3 reproduce/benchmarks/methods/run.py

# Measure what the top-k hook costs in quality
[private]
bench-hook:
    bash reproduce/extension/build
    PYTHONPATH=reproduce/python python3 reproduce/benchmarks/hook/run.py

# Time a race, its rerun and one oracle call
[private]
bench-races:
    bash harness/compiled/discard-outdated
    cargo bench -p kit-race --bench entry -- --noplot
    bash reproduce/benchmarks/time-race {{program}}

# Check instruction counts against their limits
[private]
instructions *ARGS:
    @bash harness/compiled/discard-outdated
    bash .ci/instructions "$@"

# Race the published PyTorch optimisers again
[private]
published *ARGS:
    REPRODUCE_PROGRAM={{program}} python3 races/networks/published/renew.py "$@"
