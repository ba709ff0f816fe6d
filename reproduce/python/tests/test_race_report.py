"""The pages, exports and comparisons of races, at size smoke."""

from __future__ import annotations

import json
import math
import os
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

import reproduce

pytestmark = pytest.mark.usefixtures("fast_start")

PROGRAM = os.environ.get("REPRODUCE_PROGRAM", "reproduce")


def small() -> list[str]:
    return ["--size=smoke", f"--python={sys.executable}", "--set=problem=logistic"]


ENTRY = """
RACE = "optimisers"
def method(problem):
    x = problem.start
    for _ in range(problem.budget):
        x -= {rate} * problem.gradient(x)[1]
    return x
"""


def program(*arguments: str, code: int = 0) -> str:
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


def entry(name: str, rate: float) -> str:
    Path(name).write_text(ENTRY.format(rate=rate))
    return name


@pytest.mark.parametrize("target", [["race", "sgd.py", *small()], ["run", "optimisers", "--size=smoke", "--claim=R1"]])
def test_every_command_on_the_pages_is_accepted(target: list[str]) -> None:
    entry("sgd.py", 0.5)
    program(*target, "--out=pages")
    pages = list(Path("pages").rglob("*.md"))
    lines = {line for page in pages for line in page.read_text().splitlines() if line.startswith("reproduce ")}
    assert len(pages) >= 3
    assert lines
    for line in lines:
        _, verb, *words = shlex.split(line, comments=True)
        extra = {"race": ["--plan", f"--python={sys.executable}"], "run": ["--plan"]}
        program(verb, *words, *extra.get(verb, []))


def test_the_page_and_every_export_name_the_version_and_the_overrides() -> None:
    report = json.loads(program("race", entry("sgd.py", 0.5), *small(), "--seed=7", "--json"))["report"]
    sentence = f"reproduce {program('--version').split()[1]} and `--seed 7 --set problem=logistic`."
    assert sentence in Path(report, "README.md").read_text()
    for kind in ("latex", "csv", "parquet", "json", "ro-crate"):
        program("export", "sgd", kind, "--format", kind)
        assert sentence in Path(kind, "about.txt").read_text()
        assert Path(kind, "reproduce.bib").read_text().startswith("@misc{reproduce,")
    graph = json.loads(Path("ro-crate/ro-crate-metadata.json").read_text())["@graph"]
    files = {node["@id"] for node in graph if node["@type"] == "File"}
    assert {"paper.toml", "report/figures/leaderboard-chart.svg"} <= files
    assert all(Path("ro-crate", name).is_file() for name in files)
    assert str(Path.cwd()) not in Path("ro-crate/paper.toml").read_text()


def test_compare_fails_on_a_regression_or_if_it_compares_nothing() -> None:
    options = [f"--python={sys.executable}", "--set=problem=logistic", "--set=budget=16", "--set=trials=1"]
    for folder, name, rate in [("good", "sgd.py", 0.5), ("bad", "sgd.py", 0.001), ("other", "renamed.py", 0.5)]:
        program("race", entry(name, rate), *options, "--out", folder)
    flag = "--fail-on-regression"
    assert "the score of sgd fell from" in program("compare", "good", "bad", flag, "--quiet", code=1)
    assert "No regression" in program("compare", "bad", "good", flag)
    assert "No regression" in program("compare", "good", "good", flag)
    assert "has no runs of sgd" in program("compare", "good", "other", flag, code=1)
    program("run", "sgd-max-margin", "--size=smoke", "--claim=C2", "--out=paper")
    program("compare", "good", "paper", flag, code=1)


def test_a_race_and_its_regression_name_an_entry_as_its_user_does() -> None:
    options = [f"--python={sys.executable}", "--size=smoke", "--set=method=adamw"]
    printed = program("race", "networks", entry("löwe-β.py", 0.05), *options)
    program("race", "networks", entry("löwe-β.py", 0), *options, "--name=broken")
    printed += program("compare", "löwe-β", "broken", "--fail-on-regression", code=1)
    assert "open löwe-β" in printed and "the score of löwe-β" in printed
    # Only the table of differing inputs has the stored ids, NAME+DIGEST.
    assert all("+" in word for word in printed.split() if "l-we" in word)


def test_a_slurm_task_runs_the_requested_jobs_however_many_cpus_it_gets() -> None:
    script = program("submit", "slurm", "networks", "--size=smoke", "--shards=2", "--jobs=1", "--plan", "--store=new")
    assert "--jobs 1" in script and "SLURM_CPUS_ON_NODE" not in script


def test_a_merged_race_has_the_bytes_of_one_run_although_its_entry_was_edited_since() -> None:
    race = ["optimisers", entry("sharded.py", 0.5), *small()]
    script = program("submit", "slurm", *race, "--shards=1", "--plan", "--out=merged")
    plan = script.split("--plan ")[1].split()[0]
    program("work", "--plan", plan, "--shard=1/1")
    program("race", *race, "--out=plain")

    entry("sharded.py", 0.1)
    program("merge", "--plan", plan)
    merged, plain = (
        {path.relative_to(folder): path.read_bytes() for path in Path(folder).rglob("*.*")}
        for folder in ("merged", "plain")
    )
    assert b'"sharded.py"' in plain[Path("optimisers/measured-with.toml")]
    assert merged == plain


def test_the_order_of_the_entries_changes_no_number_and_no_figure() -> None:
    files = [entry("slow.py", 0.001), entry("fast.py", 0.5)]
    found = []
    for folder in ("one", "other"):
        program("race", *files, *small(), "--out", folder)
        # The pages quote the command, and `digests.json` covers the pages.
        paths = [path for path in Path(folder).rglob("*.*") if path.suffix != ".md" and path.name != "digests.json"]
        found.append({path.relative_to(folder): path.read_bytes() for path in paths})
        files.reverse()
    assert found[0] == found[1] != {}


def test_compare_fails_if_a_reproduced_claim_is_refuted() -> None:
    for folder, verdict in [("yes", "reproduced"), ("no", "not reproduced"), ("untested", "untested")]:
        Path(folder).mkdir()
        Path(folder, "claims.csv").touch()
        claims = {"paper": "mine", "size": "quick", "claims": [{"id": "C1", "verdict": verdict}]}
        Path(folder, "claims.json").write_text(json.dumps(claims))
    flag = "--fail-on-regression"
    assert "claim C1 is no longer reproduced" in program("compare", "yes", "no", flag, code=1)
    program("compare", "no", "yes", flag)
    assert "Nothing was compared" in program("compare", "yes", "untested", flag, code=1)


def test_the_chosen_settings_are_those_of_the_best_trial() -> None:
    def descent(problem: Any, rate: float, batches: int) -> Any:
        x = problem.start
        for _ in range(problem.budget // batches):
            x -= rate * sum(problem.gradient(x)[1] for _ in range(batches))
        return x

    tune = {"rate": ("log", 1e-3, 1), "batches": [1, 2]}
    result = reproduce.race("optimisers", descent, tune=tune, size="smoke", progress=False)
    settings = result.settings.filter(method="descent")
    assert settings.height == 4 * result.replicates
    for chosen in settings.iter_rows(named=True):
        trials = result.trials.filter(method="descent", problem=chosen["problem"], replicate=chosen["replicate"])
        best = trials.sort("loss", "trial").row(0, named=True)
        assert math.isfinite(best["loss"])
        assert (best["rate"], best["batches"]) == (chosen["rate"], chosen["batches"])
        assert isinstance(chosen["batches"], int)
