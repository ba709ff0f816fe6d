"""The scripts that time revisions against each other."""

from __future__ import annotations

import csv
import importlib
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

SCRIPT = Path(__file__).parents[3] / "harness/performance/compare.py"
# It stands in for cargo and for the benchmark that cargo builds, whose time is read from the tree.
CARGO = """\
import json, os, pathlib, sys
if sys.argv[1] == "-vV":
    print("cargo 1")
elif sys.argv[1] == "metadata":
    targets = [{"name": "kernels", "kind": ["bench"], "src_path": __file__}]
    package = {"name": "p", "targets": targets, "manifest_path": os.path.abspath("Cargo.toml"), "dependencies": []}
    packages = [{**package, "name": path.name} for path in pathlib.Path().glob("papers/*")] or [package]
    print(json.dumps({"target_directory": os.path.abspath("target"), "packages": packages}))
elif sys.argv[1] == "tree":
    print(pathlib.Path("tools").read_text())
elif sys.argv[1] == "bench":
    print("cargo", *sys.argv[1:], file=sys.stderr)
    if pathlib.Path("time").read_text() == "broken":
        sys.exit(101)
    built = pathlib.Path("benchmark").absolute()
    text = pathlib.Path(__file__).read_text().replace("TIME", pathlib.Path("time").read_text())
    built.write_text(text.replace("ELEMENTS", "2" if os.path.exists("doubled") else "1"))
    built.chmod(0o755)
    print(json.dumps({"executable": str(built), "target": {"kind": ["bench"]}}))
elif "--list" in sys.argv:
    for name in sorted(os.listdir("papers")) if os.path.isdir("papers") else ["p"]:
        print(f"{name}/kernel: benchmark")
else:
    folder = pathlib.Path(os.environ["CRITERION_HOME"], "new")
    folder.mkdir()
    (folder / "benchmark.json").write_text('{"throughput": {"Elements": ELEMENTS}}')
    (folder / "sample.json").write_text('{"iters": [1, 1], "times": [TIME, 1e9]}')
"""


def commit(time: str) -> None:
    Path("time").write_text(time)
    for command in ("init -q", "add .", "-c user.name=A -c user.email=a@example.org commit -qm Time"):
        subprocess.run(["git", *command.split()], check=True)


@pytest.fixture
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    # A `#!` line cannot name a path with a space. To Python, the shell's line is a string.
    start = f"'''exec' {shlex.quote(sys.executable)} -S \"$0\" \"$@\"\n' '''"
    Path("cargo").write_text(f"#!/bin/sh\n{start}\n{CARGO}")
    Path("cargo").chmod(0o755)
    Path(".gitignore").write_text("target\nreports\n")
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
@pytest.mark.parametrize(("tools", "declarations"), [("criterion v0.8.0", 1), ("mimalloc v0.1.0", 0)])
def test_every_revision_gets_the_allocator_once(tools, declarations, monkeypatch):
    monkeypatch.syspath_prepend(SCRIPT.parent)
    Path("tools").write_text(tools)
    sources = {"a": "use harness_tools::criterion::*; criterion_main!(a);", "plain": "criterion::criterion_main!(b);"}
    sources["b"] = sources["a"]
    for name, text in sources.items():
        Path(name).write_text(text)
    targets = [{"name": name, "src_path": name} for name in sources]
    packages = [{"name": "p", "manifest_path": "Cargo.toml", "targets": targets}]

    importlib.import_module("executables").declare_allocator(Path.cwd(), packages, [("p", name) for name in sources])
    counts = [Path(name).read_text().count("global_allocator") for name in ("a", "b", "plain")]
    assert counts == [declarations, declarations, 0]
    assert Path("Cargo.toml").read_text().count("mimalloc") == declarations


@pytest.mark.usefixtures("repository")
def test_a_mistyped_name_is_refused_before_any_build() -> None:
    done = subprocess.run([sys.executable, SCRIPT, "HEAD", "pq/kernel"], check=False, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (128, "error: no benchmark's name contains `pq`; did you mean `p`?\n")
    assert not Path("target").exists()


@pytest.mark.usefixtures("repository")
def test_a_range_is_narrowed_to_the_commit_that_is_slower():
    for time in ["101", "100", "115", "116", "115"]:
        commit(time)
    command = [sys.executable, SCRIPT, "HEAD~5..HEAD", "--rounds", "5"]
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    culprit = subprocess.check_output(["git", "log", "-1", "--format=%h %s", "HEAD~2"], text=True)
    assert done.returncode == 1 and f"p/kernel became slower at {culprit}" in done.stdout


@pytest.mark.usefixtures("repository")
def test_the_history_follows_a_paper_and_times_only_new_changes():
    def history():
        command = [sys.executable, SCRIPT.with_name("history.py"), "--rounds", "5"]
        done = subprocess.run(command, check=True, capture_output=True, text=True)
        rows = list(csv.DictReader(Path("reports/performance/revisions.csv").read_text().splitlines()))
        return done.stdout.count("p at "), [row["change"] for row in rows], [row["version"] for row in rows]

    def edit(time):
        Path("papers/p/benches/kernels.rs").write_text(time)
        commit(time)

    assert subprocess.run([sys.executable, SCRIPT.with_name("history.py")], check=False).returncode == 128
    Path("papers/p/benches").mkdir(parents=True)
    Path("papers/p/paper.toml").touch()
    for time in ["200", "400", "50"]:
        edit(time)
    timed, changes, labels = history()
    assert (timed, changes, len(set(labels))) == (3, ["", "2", "0.125"], 3)
    edit("100")
    assert history()[:2] == (1, ["", "2", "0.125", "2"])
    Path(".ci").mkdir()
    Path(".ci/releases.txt").write_text("HEAD~2 1.0\n")
    _, changes, labels = history()
    assert (changes, labels[1]) == (["", "2", "0.125", "2"], "1.0")


def history_of(*times: str) -> tuple[str, list[dict[str, str]]]:
    """Commits a paper with each of these times, and returns the output and the rows of its history."""
    Path("papers/p/benches").mkdir(parents=True, exist_ok=True)
    for index, time in enumerate(times):
        Path("papers/p/benches/kernels.rs").write_text(f"{index} {time}")
        commit(time)
    output = subprocess.check_output([sys.executable, SCRIPT.with_name("history.py"), "p"], text=True)
    return output, list(csv.DictReader(Path("reports/performance/revisions.csv").read_text().splitlines()))


@pytest.mark.usefixtures("repository")
def test_the_baseline_stays_fixed_and_a_broken_commit_is_skipped() -> None:
    # A signature's check would otherwise precede every answer of `git log`.
    subprocess.run(["git", "config", "log.showSignature", "true"], check=True)
    output, rows = history_of("100", "broken", "200", "200")
    assert "Time: it does not build" in output and "identical executables" in output
    assert [(row["change"], row["ratio"]) for row in rows] == [("", "0.5"), ("2", "1"), ("1", "1")]
    assert (rows[-1]["baseline"], rows[-1]["since"], rows[-1]["rounds"]) == (rows[0]["revision"], "2", "0")


@pytest.mark.usefixtures("repository")
def test_bisection_names_the_commits_that_it_could_not_time() -> None:
    for time in ["101", "broken", "150", "151"]:
        commit(time)
    done = subprocess.run([sys.executable, SCRIPT, "HEAD~4..HEAD"], check=False, capture_output=True, text=True)
    culprit, broken = subprocess.check_output(["git", "rev-parse", "HEAD~1", "HEAD~2"], text=True).split()
    assert done.returncode == 1 and f"slower at {culprit[:7]}" in done.stdout and broken[:10] in done.stdout


@pytest.mark.usefixtures("repository")
def test_symbolic_links_reach_the_build() -> None:
    Path("time").rename("linked")
    Path("time").symlink_to("linked")
    commit("100")
    Path("linked").write_text("200")
    assert subprocess.run([sys.executable, SCRIPT, "HEAD"], check=False).returncode == 1


@pytest.mark.parametrize(
    ("ratios", "rounds", "verdict"),
    [
        ([1.0], 6, ""),
        ([1.25], 6, "SLOWER"),
        ([1.15], 24, "SLOWER"),
        ([1.15] * 6 + [1.0] * 24, 15, ""),
        ([0.85, 1.15], 9, ""),
        ([0.9, 1.3], 30, "undecided"),
    ],
)
def test_rounds_continue_until_the_interval_decides(
    ratios: list[float], rounds: int, verdict: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(SCRIPT.parent)
    timing = importlib.import_module("timing")
    old, new = (timing.Benchmark(Path(), f"{name} {ratios}", Path()) for name in ("old", "new"))
    monkeypatch.setattr(timing, "rounds", lambda *_: ((1.0, ratio) for ratio in ratios * 100))
    found = timing.compare(old, new, 0.1, timing.Budget(6, 30, 0.1))
    assert (found.rounds, found.verdict(0.1)) == (rounds, verdict)


def git(command: str) -> str:
    identity = ["-c", "user.name=A", "-c", "user.email=a@example.org"]
    return subprocess.check_output(["git", *identity, *command.split()], text=True).strip()


def run(command: str, code: int = 0) -> str:
    """Runs one of the scripts, and returns its errors followed by its output."""
    name, *arguments = command.split()
    words = ["bash" if name == "bench" else sys.executable, SCRIPT.with_name(name), *arguments]
    done = subprocess.run(words, check=False, capture_output=True, text=True)
    assert done.returncode == code, done
    return done.stderr + done.stdout


def recorded(column: str) -> list[str]:
    rows = csv.DictReader(Path("reports/performance/revisions.csv").read_text().splitlines())
    return [row[column] for row in rows if row["bench"] == "p/kernel"]


@pytest.fixture
def released(repository: None) -> None:
    """Releases the core paper `p` as 1.0, with a paper whose name contains `all`, `core` and `p`."""
    for slug, manifest in [("p", "featured = 1"), ("small-score-p", "")]:
        Path("papers", slug, "benches").mkdir(parents=True)
        Path("papers", slug, "benches/kernels.rs").write_text("criterion")
        Path("papers", slug, "paper.toml").write_text(manifest)
    Path("Cargo.toml").write_text("p = { incremental = true, codegen-units = 256 }")
    commit("100")
    git("branch -M main")
    Path(".ci").mkdir()
    Path(".ci/releases.txt").write_text(f"{git('rev-parse HEAD')} 1.0\n")


@pytest.mark.usefixtures("released")
@pytest.mark.parametrize(
    ("names", "papers"),
    [("core", ["p"]), ("p", ["p"]), ("all", ["p", "small-score-p"]), ("core small-score-p", ["p", "small-score-p"])],
)
def test_the_three_recipes_select_the_same_papers_and_build_them_alike(names, papers):
    outputs = [run(f"{script} {names}") for script in ("bench", "history.py", "compare.py 1.0")]
    assert re.findall(r" -p (\S+)", outputs[0]) == re.findall(r"(?m)^(\S+) at 1.0", outputs[1]) == papers
    assert outputs[2].splitlines()[-2].endswith(f"): {', '.join(papers)}")
    assert all("package.p.codegen-units=1" in text and "package.p.incremental=false" in text for text in outputs)


@pytest.mark.usefixtures("repository")
@pytest.mark.parametrize("command", ["bench", "compare.py", "history.py --render false"])
def test_help_builds_nothing_and_repeats_the_users_command(command, monkeypatch):
    monkeypatch.delenv("REPRODUCE_CALL", raising=False)
    assert re.match(rf"usage: (bash|python3) .*/{command.split()[0]}\s", run(f"{command} --help"))
    monkeypatch.setenv("REPRODUCE_CALL", "just reproduce")
    assert run(f"{command} --help").startswith("usage: just bench")


@pytest.mark.usefixtures("released")
def test_an_uncommitted_paper_is_refused_before_any_build() -> None:
    shutil.copytree("papers/p", "papers/mine")
    for name in ["mine", "mine/kernel"]:
        remedy = "commit them, or choose a later revision"
        assert (
            run(f"compare.py HEAD {name}", 128)
            == f"error: the benchmarks of mine are not committed in HEAD; {remedy}\n"
        )
    assert not Path("target").exists()
    assert "No: 0 of" in run("compare.py HEAD all")


@pytest.mark.usefixtures("released")
def test_the_newest_commit_of_an_upcoming_release_has_its_name() -> None:
    Path("CITATION.cff").write_text("version: 1.1\n")
    commit("101")
    run("history.py p")
    assert recorded("version") == ["1.0", "1.1"]

    commit("102")
    run("history.py p")
    assert recorded("version") == ["1.0", git("rev-parse HEAD~")[:7], "1.1"]
    assert recorded("baseline")[-1] == recorded("revision")[0]


@pytest.mark.usefixtures("released")
def test_a_range_starts_at_the_merge_base():
    commit("101")
    commit("50")
    assert "identical" in run("compare.py :/Time p")
    git("branch mine HEAD~1")
    assert run("compare.py 1.0.. p").endswith("1 faster by more than 10 %\n")
    git("switch -q mine")
    commit("102")
    assert "No: 0 of 1" in run("compare.py main..HEAD p")
    commit("200")
    for span in ["main...HEAD", "HEAD^!"]:
        assert f"slower at {git('rev-parse --short HEAD')}" in run(f"compare.py {span} p", 1)
    assert "has no commits" in run("compare.py HEAD..1.0 p", 128)


@pytest.mark.usefixtures("released")
def test_executables_are_reused_only_with_the_same_compiler_and_flags(monkeypatch):
    assert "building" in run("history.py p") and "building" not in run("history.py p")
    monkeypatch.setenv("RUSTFLAGS", "-Copt-level=1")
    assert "building" in run("history.py p")
    Path(".cargo").mkdir()
    Path(".cargo/config.toml").write_text("[build]")
    assert "building" in run("history.py p")
    Path("cargo").write_text(Path("cargo").read_text().replace("cargo 1", "cargo 2"))
    assert "building" in run("history.py p")


@pytest.mark.usefixtures("released")
def test_a_change_of_cargos_settings_gets_a_warning():
    warning = "may miss the change of .cargo/config.toml"
    Path(".cargo").mkdir()
    Path(".cargo/config.toml").write_text("[build]")
    assert warning in run("compare.py HEAD p")
    commit("101")
    assert warning in run("compare.py HEAD~1..HEAD p")
    assert warning not in run("compare.py HEAD p")
    Path(".cargo/config.toml").write_text('[build]\nrustflags = ["-Copt-level=0"]')
    assert warning in run("compare.py HEAD p")


@pytest.mark.usefixtures("released")
def test_the_history_only_grows():
    commit("50")
    commit("200")
    run("history.py p")
    run("history.py p HEAD~1")
    assert (recorded("change"), recorded("ratio")) == (["", "0.5", "2"], ["0.5", "0.25", "1"])
    git("commit -q --amend -m Rebased")
    run("history.py p")
    assert recorded("change") == ["", "0.5", "2", "4"]
    commit("broken")
    assert "no working benchmark" in run("history.py p", 128)
    shutil.rmtree(".git")
    commit("300")
    assert "lacks their commits: 1.0, " in run("history.py p")
    assert (recorded("change"), recorded("version")[0]) == (["", "0.5", "2", "4", ""], "1.0")


@pytest.mark.usefixtures("released")
def test_a_slowdown_of_a_release_is_not_attributed_to_later_commits() -> None:
    run("history.py p")
    commit("200")
    Path(".ci/releases.txt").write_text(f"{git('rev-parse HEAD~')} 1.0\n{git('rev-parse HEAD')} 1.1\n")
    commit("200")
    assert "it became slower in 1.0..1.1" in run("history.py p HEAD")
    assert recorded("change") == ["", "2", "1"]


@pytest.mark.usefixtures("released")
def test_identical_executables_are_counted_and_the_answer_names_the_slow_benchmarks() -> None:
    output = run("compare.py HEAD all")
    assert "Unchanged: 2 with identical executables, in p, small-score-p" in output and "µs" not in output
    Path("time").write_text("200")
    assert run("compare.py HEAD p", 1).endswith("; slowest: `p/kernel` (+100 %)\n")


@pytest.mark.usefixtures("released")
def test_an_old_table_is_kept_and_a_damaged_one_is_refused():
    table = Path("reports/performance/revisions.csv")
    table.parent.mkdir(parents=True)
    rows = "p/kernel,2020-01-30,aaaa,4,4,4,4,8,Toy\np/kernel,2020-01-31,bbbb,1,1,1,1,8,Toy\n"
    table.write_text(f"bench,date,revision,seconds,ratio,low,high,rounds,cpu\n{rows}")
    run("history.py p")
    assert recorded("change") == ["", "0.25", ""]
    damaged = table.read_text() + "=======\n"
    table.write_text(damaged)
    assert "line 5" in run("history.py p", 128) and table.read_text() == damaged


@pytest.mark.usefixtures("released")
def test_the_baseline_is_the_release_with_the_highest_number():
    commit("200")
    Path(".ci/releases.txt").write_text(f"{git('rev-parse HEAD~')} 0.9.0\n{git('rev-parse HEAD')} 0.10.0\n")
    commit("201")
    run("history.py p")
    assert recorded("version")[:2] == ["0.9.0", "0.10.0"]
    assert recorded("baseline")[-1] == recorded("revision")[1]


@pytest.mark.usefixtures("released")
def test_accepting_a_slowdown_changes_the_baseline_of_one_paper():
    commit("200")
    run("history.py --accept", 128)
    run("history.py p --accept")
    assert not git("status --porcelain")
    commit("201")
    assert re.findall(r"Is (\S+) .* slower\? (\w+)", run("history.py all")) == [("p", "No"), ("small-score-p", "Yes")]


@pytest.mark.usefixtures("repository")
def test_a_copy_has_submodules_and_unexported_files_and_reaches_outside_crates(tmp_path_factory, monkeypatch):
    monkeypatch.syspath_prepend(SCRIPT.parent)
    executables = importlib.import_module("executables")
    root, solver = Path.cwd(), tmp_path_factory.mktemp("solver")
    monkeypatch.chdir(solver)
    commit("old")
    monkeypatch.chdir(root)
    subprocess.run(["git", "-c", "protocol.file.allow=always", "submodule", "add", solver, "vendor"], check=True)
    Path(".gitattributes").write_text("time export-ignore\n")
    commit("100")
    Path("vendor/time").write_text("new")

    assert executables.files_at(root, None)["vendor/time"].content == b"new"
    committed = executables.files_at(root, "HEAD")
    assert (committed["vendor/time"].content, committed["time"].content) == (b"old", b"100")

    manifest = executables.File(b'a = { path = "../../vendor" }\nb = { path = "../../../beside" }\n')
    copied = executables.anchored(root, "papers/p/Cargo.toml", manifest).content.decode()
    assert copied == f'a = {{ path = "../../vendor" }}\nb = {{ path = "{root.parent}/beside" }}\n'
