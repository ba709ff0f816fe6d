"""`reproduce race` with Python files, at size smoke: fairness, bad entries, caching and interruption."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import textwrap
import time
from pathlib import Path
from typing import Any

import pytest

pytestmark = pytest.mark.usefixtures("fast_start")

ROOT = Path(__file__).parents[3]
PROGRAM = os.environ.get("REPRODUCE_PROGRAM", "reproduce")
RUST_ENTRIES = Path(os.environ.get("RUST_ENTRIES", ROOT / "target/release"))
FRESH = pytest.mark.fresh_python
HEADER = 'import numpy as np\nRACE = "optimisers"\n'


def write(name: str, source: str, header: str = HEADER) -> str:
    Path(name).write_text(header + textwrap.dedent(source).lstrip("\n"))
    return name


def new(name: str, race: str) -> str:
    subprocess.run([PROGRAM, "new", name, "--race", race], check=True)
    return f"{name}.py"


def race_command() -> list[str]:
    return [PROGRAM, "race", "--size=smoke", f"--python={sys.executable}"]


def race(*arguments: str) -> Any:
    done = subprocess.run([*race_command(), "--json", *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def cached_and_run(*arguments: str) -> tuple[int, int]:
    """Runs a race, and returns the numbers of cells that it found in the cache and that it ran."""
    done = subprocess.run([*race_command(), *arguments], capture_output=True, text=True, check=False)
    counts = re.search(r"(\d+) cached, (\d+) to run", done.stderr)
    assert done.returncode == 0 and counts, done.stderr
    return int(counts[1]), int(counts[2])


def scores(*arguments: str) -> dict[str, float]:
    return {row["method"]: row["score"] for row in race(*arguments)["leaderboard"]}


def refusal(*arguments: str) -> str:
    done = subprocess.run([*race_command(), "--quiet", *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 2, done.stderr
    return done.stderr


@pytest.mark.parametrize(("name", "rust"), [("optimisers", "sgd"), ("decentralised", "diffusion")])
def test_python_and_rust_give_the_same_bits(name: str, rust: str) -> None:
    result = race(new("python", name), str(RUST_ENTRIES / rust))
    curves = {
        method: [point["error"] for point in result["curves"] if point["method"] == method]
        for method in ("python", rust)
    }
    assert curves["python"] == curves[rust]
    assert 0 < min(curves[rust]) < 0.5


def test_a_report_names_no_folder_of_an_entry(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    for folder in ["home", "work"]:
        (tmp_path / folder).mkdir()
    monkeypatch.chdir(tmp_path / "home")
    entry = Path(new("mine", "optimisers")).absolute()
    monkeypatch.chdir(tmp_path / "work")

    race(str(entry))
    for kind in ["ro-crate", "latex"]:
        subprocess.run([PROGRAM, "export", "mine", "--format", kind, kind], check=True)
    for file in Path().rglob("*"):
        assert file.is_dir() or str(tmp_path).encode() not in file.read_bytes(), file
    [page] = Path("reports/scratch").glob("*/*/*/README.md")
    assert 'race optimisers "$HOME"/mine.py' in page.read_text(encoding="utf-8")


def test_an_export_warns_once_an_imported_module_is_edited():
    def export(folder):
        return subprocess.run([PROGRAM, "export", "mine", folder], capture_output=True, text=True, check=True).stderr

    write("shrinking.py", "FACTOR = 0.5\n", header="")
    race(write("mine.py", "import shrinking\ndef method(problem):\n    return shrinking.FACTOR * problem.start\n"))
    assert "earlier" not in export("before")
    write("shrinking.py", "FACTOR = 0.25\n", header="")
    assert "`shrinking.py` changed" in export("after")


def test_a_baseline_under_another_name_ties_exactly() -> None:
    source = """
        TUNE = {"rate": ("log", 5e-3, 2)}
        def method(problem, rate):
            x, v, mean, count = problem.start, 0, 0, 0
            for t in range(problem.budget):
                g = problem.gradient(x)[1]
                v = 0.9 * v + g
                x -= rate * min(1, 4 * (1 - t / problem.budget)) * (g + 0.9 * v)
                if t >= 3 * problem.budget // 4:
                    count += 1
                    mean += (x - mean) / count
            return mean
    """
    result = race(write("nesterov.py", source))
    (row,) = (row for row in result["comparisons"] if row["baseline"] == "nesterov")
    assert (row["entry"], row["ratio"], row["verdict"]) == ("my-nesterov", 1, "tied")


def test_no_order_of_entries_changes_an_answer() -> None:
    problem = """
        import numpy as np
        CURVATURE = np.geomspace(1, 1000, 10)
        BUDGETS = [2]
        def start(rng): return np.ones(10)
        def loss(x): return x @ (CURVATURE * x) / 2
        def gradient(x, rng): return loss(x), CURVATURE * x
    """
    # With a single trial, the baselines would beat the starting point only by luck.
    options = ["--problem", write("bowl.py", problem, ""), "--set=trials=4", "--until-decided"]
    files = [
        write("solves.py", "def method(problem):\n    return 0 * problem.start"),
        write("rests.py", "def method(problem):\n    return problem.start"),
    ]
    first, second = race(*files, *options), race(*options, *reversed(files))
    assert first["answer"] == "Does solves beat every baseline? Yes. Does rests beat every baseline? No."
    for key in ("answer", "leaderboard", "comparisons", "warnings"):
        assert first[key] == second[key]


def test_a_global_variable_does_not_survive_a_run() -> None:
    source = """
        TUNE = {"rate": ("log", 0.1, 1)}
        runs = []
        def method(problem, rate):
            runs.append(rate)
            assert len(runs) == 1
            return problem.start
    """
    assert scores(write("remembers.py", source))["remembers"] == 0


def test_a_decoder_cannot_read_an_encoder_and_encoders_share_nothing() -> None:
    source = """
        import numpy as np
        shared = {}
        class Encoder:
            def __init__(self, problem):
                self.node = problem.node
            def encode(self, gradient):
                shared[self.node] = gradient
                assert list(shared) == [self.node]
                return b""
        class Decoder:
            def __init__(self, problem):
                self.zeros = np.zeros(problem.dimension)
            def decode(self, node, message):
                return shared.get(node, self.zeros)
    """
    assert scores(write("leaks.py", source, ""))["leaks"] == 0


def test_the_bit_packer_carries_a_working_compressor() -> None:
    found = scores(new("signs", "compression"))
    assert found["signs"] > 2 * found["dense"] > 0


@pytest.mark.parametrize(
    ("old", "mixing"),
    [("x -= problem.gossip(x)", "x[:] = x.mean(axis=0)"), ("return x", "return 0 * x + x.mean(axis=0)")],
)
def test_mixing_nodes_for_free_is_refused(old: str, mixing: str) -> None:
    file = Path(new("mixes", "decentralised"))
    file.write_text(file.read_text().replace(old, mixing))
    assert "mixes.py: refused: the method mixes nodes without communicating" in refusal("mixes.py")


def test_a_batch_can_be_repeated() -> None:
    source = """
        def method(problem):
            x = problem.start
            first, again, second = problem.gradient(x), problem.gradient(x, batch=0), problem.gradient(x)
            assert (first[1] == again[1]).all() and first[0] != second[0] == problem.gradient(x, batch=1)[0]
            return x - 0.01 * first[1]
    """
    assert scores(write("repeats.py", source))["repeats"] > 0


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("return (", r"bad.py:4: SyntaxError"),
        pytest.param(
            "import no_such_package", r"bad.py:4: no module named `no_such_package`; if it is yours", marks=FRESH
        ),
        ("problem.gradient(np.zeros(3))", r"bad.py:4: the argument of `problem.gradient` has shape \(3,\); expected"),
        ("problem.gradient(problem.start + 1j)", r"bad.py:4: .* has dtype complex128"),
        ("problem.start", r"bad.py:3: the value returned by `method` is None"),
        ("return 1 / 0", r"bad.py:4: ZeroDivisionError"),
        pytest.param("raise SystemExit", r"bad.py:4: SystemExit", marks=FRESH),
        pytest.param("import os; os._exit(0)", r"bad.py: the process exited in the middle of a run", marks=FRESH),
        pytest.param("import ctypes; ctypes.string_at(0)", r"bad.py:4: the process crashed", marks=FRESH),
        pytest.param("while True: pass", r"bad.py:4: no response for 5 s", marks=FRESH),
    ],
)
def test_a_bad_method_gets_one_message_with_its_line(body: str, message: str) -> None:
    errors = refusal(write("bad.py", f"def method(problem):\n    {body}\n"), "--timeout=5")
    assert len(re.findall(message, errors)) == 1, errors
    assert errors.startswith("error: bad.py"), errors


@pytest.mark.parametrize(
    ("source", "message"),
    [
        ("x = 1", "bad.py: `method` is not defined"),
        ('TUNE = {"rate": ("log", 0, 1)}\ndef method(problem, rate): ...', "bad.py:3: invalid range"),
        ('TUNE = {"rate": [1, 2]}\ndef method(problem, lr): ...', "bad.py:4: `method` must accept (problem, rate)"),
        ('RACE = "optimizers"\ndef method(problem): ...', "did you mean `optimisers`?"),
    ],
)
def test_a_bad_declaration_is_refused(source: str, message: str) -> None:
    assert message in refusal(write("bad.py", source))


def test_divergence_scores_zero_and_printing_is_harmless() -> None:
    write("diverges.py", 'print("banner")\ndef method(problem):\n    print("run")\n    return problem.start * np.nan')
    result = race("diverges.py")
    assert [row["score"] for row in result["leaderboard"] if row["is_entry"]] == [0]
    assert "diverges diverged in 8 of 8 runs, which score 0." in result["warnings"]


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux shows what compiled code opens")
@pytest.mark.parametrize("place", ["on import", "in a run"])
def test_a_file_that_compiled_code_reads_is_an_input_even_if_the_probe_sees_no_change(place):
    source = """
        import ctypes
        def read(c=ctypes.CDLL(None)):
            c.close(c.open(b"../" + FOLDER + b"/table.bin", 0))
        def method(problem):
            IN_RUN
            return problem.start - 0.001 * problem.gradient(problem.start)[1]
    """.replace("FOLDER", repr(os.fsencode(Path.cwd().name)))
    source = textwrap.dedent(source).replace("IN_RUN", "read()" if place == "in a run" else "pass")
    write("mine.py", source + ("read()" if place == "on import" else ""))

    def ran(name, text):
        write(name, text, "")
        return cached_and_run("mine.py")[1]

    assert ran("table.bin", "1") >= 8
    assert [ran("notes.txt", ""), ran("table.bin", "22"), ran("table.bin", "22"), ran("table.bin", "1")] == [0, 8, 0, 0]


@FRESH
def test_editing_an_imported_module_or_a_data_file_reruns_only_the_entry() -> None:
    write("step.txt", "0.001", "")
    write("settings.py", "FACTOR = 1", "")
    source = """
        STEP = float(open("step.txt").read())
        def method(problem):
            from settings import FACTOR
            return problem.start - FACTOR * STEP * problem.gradient(problem.start)[1]
    """
    seen = [scores(write("mine.py", source))["mine"]]
    for name, text in [("settings.py", "FACTOR = 2"), ("step.txt", "0.002")]:
        write(name, text, "")
        assert (
            " 8 to run"
            in subprocess.run([*race_command(), "--plan", "mine.py"], capture_output=True, check=True).stdout.decode()
        )
        seen.append(scores("mine.py")["mine"])
    assert 0 < seen[0] < seen[1] < seen[2]
    assert not Path("__pycache__").exists()

    # The results outlive the file.
    Path("mine.py").unlink()
    subprocess.run([PROGRAM, "export", "mine", "--format", "latex", "latex"], check=True)
    assert f"mine & {seen[2]:.2f}" in Path("latex/tables/leaderboard.tex").read_text()


@pytest.mark.parametrize("name", ["optimisers", "compression"])
def test_the_range_test_finds_the_scale_of_a_problem(name: str) -> None:
    shutil.copy(ROOT / "examples/races/regression.py", ".")
    found = scores(name, "--problem", "regression.py")
    # Step sizes of about 1e-6 are needed, far below the declared ranges.
    assert found["nesterov" if name == "optimisers" else "top-k"] > 0.5


def test_a_bad_problem_is_blamed_and_not_the_method() -> None:
    source = (ROOT / "examples/races/regression.py").read_text().replace("residual / 32", "residual[:, None]")
    errors = refusal(new("good", "optimisers"), "--problem", write("problem.py", source, ""))
    assert re.match(r"error: problem.py:\d+: the gradient returned by `gradient` has shape \(20, 1\)", errors), errors
    assert "has fixed problems" in refusal("decentralised", "--problem", "problem.py")


def is_alive(pid: str) -> bool:
    state = subprocess.run(["ps", "-o", "stat=", "-p", pid], capture_output=True, text=True, check=False).stdout
    return state.strip()[:1] not in ("", "Z")


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
@FRESH
def test_a_signal_leaves_no_process_and_the_race_resumes(number: int) -> None:
    source = f"""
        import os, time
        def method(problem):  # Signal {number}
            with open("runs", "a+") as log:
                log.write(f"{{os.getpid()}} {{os.getppid()}}\\n")
            if len(open("runs").readlines()) == 5:
                time.sleep(1000)
            return problem.start
    """
    process = subprocess.Popen(
        [*race_command(), "--jobs=1", write("slow.py", source)], stderr=subprocess.PIPE, text=True
    )
    log = Path("runs")
    while not log.exists() or len(log.read_text().splitlines()) < 5:
        assert process.poll() is None
        time.sleep(0.05)
    process.send_signal(number)
    assert "Traceback" not in process.communicate()[1]
    assert process.returncode in (130, -signal.SIGKILL)
    pids = log.read_text().split()
    for _ in range(600):
        if not any(map(is_alive, pids)):
            break
        time.sleep(0.05)
    assert not any(map(is_alive, pids))
    race("slow.py")
    # Each command first runs the entry once for its fingerprint, and three of the eight runs had finished. Results
    # are written in batches, so a kill may lose some.
    runs = len(log.read_text().splitlines())
    assert runs == 11 if number == signal.SIGINT else 11 <= runs <= 14


def test_until_decided_adds_replicates_up_to_the_last_look() -> None:
    result = race(new("sgd", "optimisers"), "--until-decided", "--set=problem=quadratic")
    assert result["replicates"] in (4, 8, 16)
    assert "Undecided" not in result["answer"] or result["replicates"] == 16


def test_the_entries_in_the_manual_run() -> None:
    lion, half = re.findall(r"(?s)```python\n(.*?)```", (ROOT / "docs/races.md").read_text(encoding="utf-8"))
    assert scores(write("lion.py", lion, ""))["lion"] > 0
    assert scores(write("half.py", half, ""))["half"] > 0
