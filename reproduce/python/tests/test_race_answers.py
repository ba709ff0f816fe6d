"""A race's score comes from the current code, and correct programs run whatever libraries they use."""

from __future__ import annotations

import json
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest
from test_race_command import PROGRAM, new, race, race_command, refusal, scores, write

pytestmark = pytest.mark.usefixtures("fast_start")

ONE_CELL = ["--set=problem=logistic", "--set=budget=40", "--set=trials=1"]

# SCALE matters only in the last step, which a fingerprint of the first few would miss.
SCALED = """
    {}
    def method(problem):
        x = problem.start
        for _ in range(problem.budget):
            x -= 0.1 * problem.gradient(x)[1]
        return problem.start + SCALE * (x - problem.start)
"""

LEAST_SQUARES = """
    import numpy as np
    {}
    BUDGETS = [8]
    def start(rng): return rng.normal(size=3)
    def gradient(x, rng): return 0.0, {} * (x - TARGET)
    def loss(x): return {} * np.sum((x - TARGET) ** 2)
"""


def least_squares(setup: str = "TARGET = np.ones(3)", in_gradient: str = "1", in_loss: str = "1") -> list[str]:
    file = write("fit.py", LEAST_SQUARES.format(setup, in_gradient, in_loss), "")
    return ["optimisers", "--problem", file, "--set=method=adam", "--set=trials=1"]


def errors_of(*arguments: str) -> str:
    return subprocess.run([*race_command(), *arguments], capture_output=True, text=True, check=True).stderr


@pytest.mark.parametrize(
    "reading",
    [
        'import os; SCALE = float(dict(os.environ)["STEP" + "_SCALE"])',
        'import sqlite3; SCALE = sqlite3.connect("scale.db").execute("pragma user_version").fetchone()[0]',
        'import subprocess; SCALE = float(subprocess.check_output(["cat", "scale.txt"]))',
        "from rules import SCALE",
    ],
)
@pytest.mark.fresh_python
def test_a_change_that_no_list_of_inputs_shows_reruns_the_entry(reading: str, monkeypatch: pytest.MonkeyPatch) -> None:
    packages = Path("user/lib/site-packages").absolute()
    packages.mkdir(parents=True)
    monkeypatch.setenv("PYTHONPATH", str(packages))
    found = []
    for scale in (1, 0):
        monkeypatch.setenv("STEP_SCALE", str(scale))
        sqlite3.connect("scale.db").execute(f"pragma user_version = {scale}").connection.close()
        write("scale.txt", str(scale), "")
        write(str(packages / "rules.py"), f"SCALE = {scale}", "")
        found.append(scores(write("scaled.py", SCALED.format(reading)), *ONE_CELL)["scaled"])
    assert found[0] > found[1] == 0


def test_a_problem_whose_data_change_is_run_again() -> None:
    arguments = least_squares('import subprocess; TARGET = np.full(3, float(subprocess.check_output(["cat", "t"])))')
    found = []
    for target in ("1", "50"):
        write("t", target, "")
        found.append(scores(*arguments)["adam"])
    assert found[0] != found[1]


def test_a_file_that_only_later_steps_read_is_in_the_key() -> None:
    late = "(np.loadtxt('shard') if next(calls) > 4 else 1)"
    arguments = least_squares("import itertools; TARGET, calls = np.ones(3), itertools.count()", late)
    found = []
    for factor in ("+1", "-1"):
        write("shard", factor, "")
        found.append(scores(*arguments)["adam"])
    assert found[0] != found[1]
    write("shard", "+1", "")
    assert all(cell["stored"] for cell in race(*arguments, "--plan")["cells"])
    assert scores(*arguments)["adam"] == found[0]


@pytest.mark.parametrize("saving", ["np.savetxt('t', [1])", "os.system('echo 1 > t')"])
@pytest.mark.fresh_python
def test_a_problem_may_cache_its_data_on_its_first_import(saving: str) -> None:
    assert scores(*least_squares(f"import os; TARGET = np.loadtxt('t') if os.path.exists('t') else {saving} or 1"))


@pytest.mark.parametrize("option", ["--set=method=adam", "--set=method=adam,mine", "--baselines=adam"])
def test_choosing_baselines_keeps_the_entry(option: str) -> None:
    result = race(new("mine", "optimisers"), option, *ONE_CELL)
    assert [(row["entry"], row["baseline"]) for row in result["comparisons"]] == [("mine", "adam")]
    assert "Not tested" not in result["answer"]


def test_the_end_of_a_list_and_a_setting_that_never_varied_are_named() -> None:
    source = """
        TUNE = {"z": [1, 2], "y": [1, 2], "a": [0.01, 1e4, 1e5]}
        def method(problem, a, y, z):
            return problem.start - a * problem.gradient(problem.start)[1]
    """
    warnings = " ".join(race("networks", write("few.py", source), "--set=method=adamw")["warnings"])
    assert "few's `z` was never varied" in warnings and "`y` was never" not in warnings
    assert "few's best `a` is mostly at the lower edge" in warnings


@pytest.mark.fresh_python
def test_generators_without_a_seed_are_seeded() -> None:
    arguments = least_squares(
        "import random; TARGET = np.random.default_rng().normal(size=3) * random.Random().random()"
    )
    assert scores(*arguments, "--store=first") == scores(*arguments, "--store=second")


@pytest.mark.fresh_python
def test_temporary_names_are_not_seeded() -> None:
    source = """
        import tempfile
        def method(problem):
            with tempfile.TemporaryDirectory() as folder, open("names", "a") as names:
                print(folder, file=names)
            return problem.start
    """
    for store in ("first", "second"):
        race(write("names.py", source), *ONE_CELL, f"--store={store}")
    names = Path("names").read_text().splitlines()
    assert len(set(names)) == len(names) >= 2


@pytest.mark.fresh_python
def test_a_problem_that_differs_between_imports_is_refused() -> None:
    assert "fit.py: the problem differs between two imports" in refusal(
        *least_squares("import os; TARGET = os.getpid()")
    )


def test_a_random_loss_gets_a_warning_and_a_gradient_with_state_is_refused() -> None:
    assert "warning" not in errors_of(*least_squares(in_gradient="np.random.rand()"))
    assert "fit.py: `loss` is random" in errors_of(*least_squares(in_loss="np.random.rand()"))
    stateful = least_squares("TARGET = np.ones(3); draw = np.random.default_rng(0)", "draw.random()")
    assert "fit.py:5: `gradient` differs between two calls" in refusal(*stateful)


def test_a_batch_of_a_problem_with_dropout_can_be_repeated() -> None:
    source = """
        def method(problem):
            first, other, again = (problem.gradient(problem.start, batch=k)[1] for k in (0, 1, 0))
            assert (first == again).all() and (first != other).any()
            return problem.start - 0.5 * first
    """
    assert scores(write("twice.py", source), *least_squares(in_gradient="np.random.rand(3)")[:3])["twice"] > 0


THREADED = """
    from concurrent.futures import ThreadPoolExecutor
    import helper
    POOL = ThreadPoolExecutor(1)
    {}
    TUNE = {{"rate": ("log", 0.01, 1)}}
    runs = []
    def method(problem, rate):
        runs.append(rate), helper.runs.append(rate)
        assert len(runs) == len(helper.runs) == 1
        x = problem.start + 0.01 * np.random.rand(problem.dimension)
        try:
            while True:
                x = POOL.submit(np.subtract, x, rate * problem.gradient(x)[1]).result()
        except {}:
            return x
"""


@pytest.mark.parametrize(
    ("on_import", "caught"),
    [
        ("POOL.submit(int).result()", "KeyError"),
        # It catches the end of its run, and its import works only once in a process.
        ("POOL.submit(int).result()", "BaseException"),
        ("POOL.submit(int).result(); assert not hasattr(np, 'seen'); np.seen = True", "KeyError"),
    ],
)
def test_an_entry_with_threads_keeps_no_globals_and_scores_as_with_forks(on_import: str, caught: str) -> None:
    write("helper.py", "runs = []", "")
    files = write("forked.py", THREADED.format("", "KeyError")), write("pooled.py", THREADED.format(on_import, caught))
    found = scores(*files, "--set=problem=logistic", "--timeout=20")
    assert found["pooled"] == found["forked"] > 0


@pytest.mark.parametrize(("body", "message"), [("while True: pass", "no response"), ("ctypes.string_at(0)", "crashed")])
@pytest.mark.fresh_python
def test_a_hang_or_a_crash_without_a_fork_names_its_line(body: str, message: str) -> None:
    source = f"""
        import ctypes, threading, time
        threading.Thread(target=time.sleep, args=[1000], daemon=True).start()
        def method(problem):
            {body}
    """
    errors = refusal(write("bad.py", source), "--timeout=3")
    assert errors.startswith("error: bad.py:6: ") and message in errors, errors


def test_a_problem_that_computes_with_polars_runs() -> None:
    setup = "import polars as pl; frame = pl.DataFrame({'a': [3, 1, 2]}); TARGET = frame.sort('a')['a'].to_numpy()"
    assert scores(*least_squares(setup, "frame.lazy().select(pl.col('a').min()).collect().item()"))["adam"] > 0


@pytest.mark.fresh_python
def test_a_slow_import_is_no_hang() -> None:
    source = "import time; time.sleep(2)\ndef method(problem):\n    return problem.start"
    assert scores(write("slow.py", source), *ONE_CELL, "--timeout=1", "--jobs=1")["slow"] == 0


def test_a_numerical_exception_is_a_diverged_trial_and_any_other_names_its_settings() -> None:
    source = """
        TUNE = {"rate": ("log", 0.01, 100), "kind": [None, "a"]}
        def method(problem, rate, kind):
            x = problem.start - rate * problem.gradient(problem.start)[1]
            if rate > 1:
                FAILURE
            return x
    """
    result = race(write("fails.py", source.replace("FAILURE", "np.linalg.cholesky(-np.eye(2))")), ONE_CELL[0])
    assert next(row["score"] for row in result["leaderboard"] if row["is_entry"]) > 0
    assert any("fails raised a numerical exception" in warning for warning in result["warnings"])
    errors = refusal(write("fails.py", source.replace("FAILURE", "{}[0]")), ONE_CELL[0])
    assert errors.startswith("error: fails.py:7: KeyError: 0 (with rate="), errors


def test_the_range_test_moves_only_the_step_size_and_may_be_refused_by_the_method() -> None:
    source = """
        TUNE = {"decay": ("log", 0.5, 0.9), "lr": ("log", 0.01, 1)}
        def method(problem, decay, lr):
            if not 0.5 <= decay <= 0.9:
                import os; os._exit(1)
            assert 0.01 <= lr <= 1
            return problem.start - decay * lr * problem.gradient(problem.start)[1]
    """
    assert scores(write("strict.py", source), *least_squares()[:3])["strict"] > 0


@pytest.mark.parametrize(("name", "loop"), [("optimisers", "range(problem.budget)"), ("decentralised", "range(steps)")])
def test_one_call_too_many_scores_the_last_paid_point(name: str, loop: str) -> None:
    exact = Path(new("exact", name)).read_text()
    assert loop in exact
    Path("over.py").write_text(exact.replace(loop, f"{loop[:-1]} + 2)"))
    result = race("exact.py", "over.py")
    found = {row["method"]: row["score"] for row in result["leaderboard"]}
    assert found["over"] == pytest.approx(found["exact"], abs=0 if name == "optimisers" else 0.2) and found["over"] > 0
    assert any(warning.startswith("over ") and "budget" in warning for warning in result["warnings"])


def test_layers_and_the_spent_budget_are_known() -> None:
    source = """
        def method(problem):
            x = problem.start
            assert [(it.kind, it.shape) for it in problem.layers] == [
                ("matrix", (64, 32)), ("bias", (32,)), ("head", (32, 10)), ("bias", (10,))]
            while problem.spent < problem.budget:
                for weights, gradient in zip(problem.split(x), problem.split(problem.gradient(x)[1])):
                    weights -= 0.5 * gradient
            return x
    """
    result = race(write("views.py", source), "--set=problem=network")
    assert not [warning for warning in result["warnings"] if warning.startswith("views")]
    assert next(row["score"] for row in result["leaderboard"] if row["is_entry"]) > 0


def test_names_outside_ascii_stay_apart() -> None:
    source = "def method(problem):\n    return problem.start"
    assert {"動量", "適応"} <= set(scores(write("動量.py", source), write("適応.py", source), *ONE_CELL))


def test_numpy_adamw_ties_with_the_baseline_and_an_entry_of_optimisers_runs_unchanged() -> None:
    result = race("networks", new("mine", "networks"), new("sgd", "optimisers"))
    losses = {row["method"]: row["loss"] for row in result["leaderboard"]}
    assert losses["mine"] == pytest.approx(losses["adamw"], rel=1e-4)
    assert losses["sgd"] < 4
    assert "cannot enter `networks` in the `optimisers` race" in refusal("optimisers", "mine.py")


@pytest.mark.fresh_python
def test_a_first_race_on_networks_runs_only_the_entry() -> None:
    plan = [PROGRAM, "race", new("mine", "networks"), "--plan", "--json", "--store=empty", f"--python={sys.executable}"]
    cells = json.loads(subprocess.run(plan, capture_output=True, check=True).stdout)["cells"]
    assert ["method=mine+" in cell["cell"] for cell in cells if not cell["stored"]] == [True] * 6
