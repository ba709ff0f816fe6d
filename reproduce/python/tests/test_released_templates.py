"""The named runs, templates, examples and `--json` output of releases 0.13.0 to 0.16.0."""

import json
import shlex
import sys
from pathlib import Path

import pytest
from released import accept_grid_edge, assert_has_keys, assert_stored_runs_work, enter_copy, load, rows, succeed

pytestmark = pytest.mark.usefixtures("fast_start")

# Today's manifests lack the experiment of the first of these runs of 0.13.0, a method of the second, and an axis of the third.
ORPHANS = ["all-tuned", "journal", "mine"]
# The named runs of each release, apart from those that all have.
RUNS = {
    "7228191b7": ORPHANS,
    "177e0c11d": ["tuned", "mine"],
    "9b7445170": ["tuned", "mine", "timed"],
    "9bbaa1e09": ["tuned", "mine", "timed"],
}
PROJECTS = {"halving": "halving", "imported": "imported", "script": "script", "study": "examples/study"}


@pytest.fixture(params=RUNS)
def revision(request):
    return request.param


@pytest.fixture(autouse=True)
def disk(revision, empty_folder, tmp_path, monkeypatch):
    return enter_copy(revision, tmp_path, monkeypatch)


def smoke():
    return f"--size smoke --python {shlex.quote(sys.executable)}"


def assert_keeps_json(stored, line):
    old, new = load(Path(f"json/{stored}.json")), json.loads(succeed(f"{line} --json"))
    assert_has_keys(old, new, stored)
    return old, new


def test_stored_runs_open_compare_and_export_without_running_and_survive_cleaning(revision, disk):
    assert_stored_runs_work(disk, [*RUNS[revision], "densities", "lion", "signs", "gossip"])


@pytest.mark.parametrize(("revision", "name"), [(revision, name) for revision in RUNS for name in RUNS[revision]])
def test_a_named_run_exports_the_same_numbers(name):
    succeed(f"export {name} now --format csv")
    for table in ["cells.csv", "values.csv"]:
        old, new = rows(f"exported-{name}/{table}"), rows(f"now/{table}")
        assert old and old == [{column: row[column] for column in old[0]} for row in new]


@pytest.mark.parametrize("revision", ["9b7445170", "9bbaa1e09"])
def test_a_timed_run_keeps_its_times():
    succeed("export timed now --format csv")
    folders = ["exported-timed", "now"]
    old, new = ([row["value"] for row in rows(f"{it}/values.csv") if row["metric"] == "seconds"] for it in folders)
    assert old and old == new
    succeed("export timed tex --format latex")
    figures = [{file.name for file in Path(folder, "figures").iterdir()} for folder in ["latex-timed", "tex"]]
    assert figures[0] and figures[0] <= figures[1]


def test_the_latex_leaderboard_has_the_stored_scores():
    succeed("export lion tex --format latex")
    table = Path("tex/tables/leaderboard.tex").read_text(encoding="utf-8").replace("~", " ")
    for row in load(Path("json/race.json"))["leaderboard"]:
        assert f"& {row['score']:.2f} " in table


@pytest.mark.parametrize("name", PROJECTS)
def test_a_project_keeps_its_verdicts(revision, name):
    if revision == "7228191b7" and name in ["imported", "study"]:
        accept_grid_edge(PROJECTS[name])
    old, new = assert_keeps_json(f"run-{name}", f"--root {PROJECTS[name]} run")
    [before], [after] = ([claim["verdict"] for claim in run["papers"][0]["claims"]] for run in (old, new))
    assert after == before
    succeed(f"--root {PROJECTS[name]} check")


@pytest.mark.parametrize(("stored", "entry"), [("", "lion"), ("-compression", "signs"), ("-decentralised", "gossip")])
def test_the_template_of_an_entry_keeps_its_scores(stored, entry):
    old, new = assert_keeps_json(f"race{stored}", f"race {entry}.py {smoke()}")
    before, after = ({row["method"]: row["score"] for row in run["leaderboard"]} for run in (old, new))
    assert after.keys() == before.keys()
    # The baselines of `optimisers` now have wider ranges of step sizes.
    unchanged = [entry] if entry == "lion" else before
    assert [after[name] for name in unchanged] == pytest.approx([before[name] for name in unchanged])


@pytest.mark.parametrize("revision", ["9bbaa1e09"])
def test_the_template_for_solvers_is_accepted():
    assert "to run" in succeed("--root lasso run --plan")


def test_the_template_for_networks_is_accepted():
    assert "to run" in succeed(f"race layers.py {smoke()} --plan")


# Release 0.16.0 has the same two files as its predecessor.
@pytest.mark.parametrize("revision", ["7228191b7", "177e0c11d", "9b7445170"])
def test_the_example_entry_runs_on_the_example_problem():
    line = f"race examples/races/lion.py --problem examples/races/regression.py {smoke()} --json"
    assert "lion" in [row["method"] for row in json.loads(succeed(line))["leaderboard"]]


@pytest.mark.parametrize(
    ("stored", "line"),
    [
        ("list", "list"),
        ("show", "show d-ladmm"),
        ("show-experiment", "show mspd/demo"),
        ("search", "search error feedback"),
        ("races", "race"),
        ("data", "data list"),
        ("status", "status"),
        ("sweep", "sparsified-sgd/demo --set density=0.002,0.01,0.1 --size smoke"),
        ("compare", "compare densities densities"),
        ("export", "export densities --format csv now"),
        ("check", "--root halving check"),
        ("verify", "--root halving verify"),
        ("explain", "--root halving explain"),
        ("stability", "--root halving stability --seeds 2"),
        ("plan", "--root halving run --plan"),
        ("clean", "--root halving clean --stale"),
    ],
)
def test_json_output_keeps_its_keys(stored, line):
    # The output was recorded before the stability table, whose absence `check` lists.
    if stored == "check":
        Path("halving/reports/stability/quick/halving.csv").unlink()
    assert_keeps_json(stored, line)
