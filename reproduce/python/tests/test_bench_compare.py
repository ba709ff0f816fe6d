"""The scripts that time revisions against each other."""

from __future__ import annotations

import csv
import os
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[3] / "harness/performance/compare.py"
# It stands in for cargo and for the benchmark that cargo builds, whose time is read from the tree.
CARGO = """\
import json, os, pathlib, sys
if sys.argv[1] == "metadata":
    targets = [{"name": "kernels", "kind": ["bench"], "src_path": __file__}]
    package = {"name": "p", "targets": targets, "manifest_path": os.path.abspath("Cargo.toml"), "dependencies": []}
    print(json.dumps({"target_directory": os.path.abspath("target"), "packages": [package]}))
elif sys.argv[1] == "bench":
    built = pathlib.Path("benchmark").absolute()
    text = pathlib.Path(__file__).read_text().replace("TIME", pathlib.Path("time").read_text())
    built.write_text(text.replace("ELEMENTS", "2" if os.path.exists("doubled") else "1"))
    built.chmod(0o755)
    print(json.dumps({"executable": str(built), "target": {"kind": ["bench"]}}))
elif "--list" in sys.argv:
    print("p/kernel: benchmark")
else:
    folder = pathlib.Path(os.environ["CRITERION_HOME"], "new")
    folder.mkdir()
    (folder / "benchmark.json").write_text('{"throughput": {"Elements": ELEMENTS}}')
    (folder / "estimates.json").write_text('{"median": {"point_estimate": TIME}}')
"""


def commit(time: str) -> None:
    Path("time").write_text(time)
    for command in ("init -q", "add .", "-c user.name=A -c user.email=a@example.org commit -qm Time"):
        subprocess.run(["git", *command.split()], check=True)


@pytest.fixture
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    Path("cargo").write_text(f"#!{sys.executable} -S\n{CARGO}")
    Path("cargo").chmod(0o755)
    Path(".gitignore").write_text("target\n")
    Path("Cargo.toml").write_text('version = "1.0.0"')
    commit("100")


@pytest.mark.usefixtures("repository")
@pytest.mark.parametrize(("time", "code"), [("100", 0), ("200", 1), ("not JSON", 128)])
def test_only_a_regression_exits_with_1(time: str, code: int) -> None:
    Path("time").write_text(time)
    done = subprocess.run([sys.executable, SCRIPT, "HEAD", "--rounds", "5"], check=False)
    assert done.returncode == code


@pytest.mark.usefixtures("repository")
def test_another_workload_is_no_regression() -> None:
    Path("time").write_text("200")
    Path("doubled").touch()
    done = subprocess.run([sys.executable, SCRIPT, "HEAD"], check=False, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (125, "p/kernel: not compared, because its workload changed\n")


@pytest.mark.usefixtures("repository")
def test_a_mistyped_name_is_refused_before_any_build() -> None:
    done = subprocess.run([sys.executable, SCRIPT, "HEAD", "pq/kernel"], check=False, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (128, "error: no benchmark's name contains `pq`; did you mean `p`?\n")
    assert not Path("target").exists()


@pytest.mark.usefixtures("repository")
def test_the_history_is_relative_to_the_last_revision_and_needs_a_benchmark() -> None:
    Path("Cargo.toml").write_text('version = "1.1.0"')
    commit("400")
    commit("50")
    command = [sys.executable, SCRIPT.with_name("history.py"), "HEAD~2", "HEAD~", "HEAD", "--rounds", "5"]
    assert subprocess.run(command, check=False).returncode == 128
    Path("papers/p").mkdir(parents=True)
    Path("papers/p/paper.toml").write_text("[paper]\nfeatured = 1\n")
    subprocess.run(command, check=True)
    rows = list(csv.DictReader(Path("reports/performance/revisions.csv").read_text().splitlines()))
    assert [row["version"] for row in rows] == ["1.0.0", "1.1.0", "1.1.0+"]
    assert [(row["seconds"], row["ratio"]) for row in rows] == [("1e-07", "2"), ("4e-07", "8"), ("5e-08", "1")]
