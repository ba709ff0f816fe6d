"""Checks on the working folders and caches of earlier releases, which are in `reproduce/tests/released`."""

import atexit
import csv
import functools
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path
from typing import Any

PROGRAM = os.environ.get("REPRODUCE_PROGRAM", "reproduce")


def unpack_disks():
    """Returns a temporary folder with one folder for each released revision."""
    folder = Path(tempfile.mkdtemp())
    atexit.register(shutil.rmtree, folder)
    for archive in (Path(__file__).parents[2] / "tests/released").glob("*.tar.gz"):
        subprocess.run(["tar", "-xzf", archive, "-C", folder], check=True)
    return folder


RELEASED = unpack_disks()


@functools.lru_cache(maxsize=None)
def unpacked_release():
    """Returns the folder in the tests' shared cache into which the program unpacks its reports and datasets."""
    succeed("list")
    (release,) = Path(os.environ["XDG_CACHE_HOME"], "reproduce").glob("release-*")
    return release


def tables_folder(printed):
    """Returns the folder of Parquet tables that a run has printed."""
    [folder] = re.findall(r"(?m)^Parquet tables: (.*)$", printed)
    return Path(folder)


def link_tables(printed, path):
    """Gives a run's tables the path that they have in a clone. An installed program keeps them in its cache."""
    Path(path).parent.mkdir(parents=True)
    Path(path).symlink_to(tables_folder(printed))


def enter_copy(revision, tmp_path, monkeypatch):
    """Enters a copy of a release's disk in `tmp_path`, which is made unless it is there."""
    folder = tmp_path / "disk"
    if not folder.exists():
        shutil.copytree(RELEASED / revision, folder)
        # Unpacking takes longer than most of these tests. `released.rs` tests it in an old cache.
        cache = folder / "cache/reproduce"
        cache.mkdir(parents=True, exist_ok=True)
        (cache / unpacked_release().name).symlink_to(unpacked_release())
    monkeypatch.chdir(folder / "work")
    monkeypatch.setenv("XDG_CACHE_HOME", str(folder / "cache"))
    monkeypatch.setenv("BROWSER", "true")
    # The stored starters use BLAS and declare no tolerance, so they need the kernels that computed their reports.
    monkeypatch.setenv("OPENBLAS_CORETYPE", "Haswell")
    return folder


def succeed(line: str, code: int = 0) -> str:
    done = subprocess.run([PROGRAM, *shlex.split(line)], capture_output=True, text=True, check=False)
    assert done.returncode == code, f"{line}: {done.stderr}"
    return done.stdout


def assert_has_keys(old: Any, new: Any, path: str) -> None:
    if isinstance(old, dict):
        for key, value in old.items():
            assert key in new, f"{path}.{key}"
            assert_has_keys(value, new[key], f"{path}.{key}")
    elif isinstance(old, list):
        if old and path.split(".")[-1] != "warnings":
            assert_has_keys(old[0], new[0], path)
    elif not ("speedup" in path and None in (old, new)):
        assert type(old) is type(new) or {type(old), type(new)} <= {int, float}, path


def header(path):
    with path.open(encoding="utf-8", newline="") as file:
        return set(next(csv.reader(file)))


def load(path):
    return json.loads(path.read_text(encoding="utf-8"))


def rows(path):
    with Path(path).open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def figure_points(path):
    """Returns the rows of a figure's CSV file, without the label that releases up to 0.14 did not write."""
    return [{name: field for name, field in row.items() if name != "x_label"} for row in rows(path)]


def export_without_a_run(name, store):
    """Exports a named run to `tables`, and returns its cells."""
    segments = Path(store, "segments")
    before = {file: file.read_bytes() for file in segments.iterdir()}
    succeed(f"export {name} tables --format csv --store {store}")
    assert {file: file.read_bytes() for file in segments.iterdir()} == before
    return rows("tables/cells.csv")


def check(code=0):
    """Returns the warnings and problems of a check without the cache, as in a clone."""
    checked = json.loads(succeed("check --json --store ../../empty", code))
    return "\n".join(checked["warnings"] + checked["problems"])


def commit():
    """Commits the current folder, in a new repository if it has none."""
    git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org"]
    for line in ["init --quiet", "add --all", "commit --quiet --allow-empty --message=Start"]:
        subprocess.run(git + line.split(), check=True)


@contextmanager
def edited(name, old, new):
    before = Path(name).read_bytes()
    assert old.encode() in before
    Path(name).write_bytes(before.replace(old.encode(), new.encode()))
    yield
    Path(name).write_bytes(before)


def first_value(cells, method, metric, step=None):
    cell = next(cell["cell"] for cell in cells if cell["axis.method"] == method)
    values = [row for row in rows("tables/values.csv") if row["cell"] == cell and row["metric"] == metric]
    return next(float(row["value"]) for row in values if step in (None, row["step"]))


def accept_grid_edge(root):
    """Takes the upgrade step for a study whose baseline still improves at the edge of its grid."""
    manifest = Path(root, "paper.toml")
    text = manifest.read_text(encoding="utf-8")
    text, count = re.subn(r'(?m)^accept = (".*")$', r'accept = [\1, "grid-edge"]', text)
    if not count:
        text = text.replace("[[claim]]", '[[claim]]\naccept = "grid-edge"')
    manifest.write_text(text, encoding="utf-8")


def assert_report_is_kept(command, root, slug):
    """Checks that a study with one reproduced claim keeps its verdict, estimate, keys and columns."""
    new = Path(root, "reports/quick", slug)
    old = shutil.copytree(new, Path("old"))
    succeed(f"--root {root} {command}")
    assert (new / "README.md").exists()
    for file in old.glob("*.json"):
        assert_has_keys(load(file), load(new / file.name), file.name)
    for file in old.rglob("*.csv"):
        assert header(file) <= header(new / file.relative_to(old)), file
    [before], [after] = (load(folder / "claims.json")["claims"] for folder in (old, new))
    assert after["verdict"] == "reproduced"
    assert after["parts"][0]["value"] == before["parts"][0]["value"]


def assert_stored_runs_work(disk, runs):
    segments = disk / "cache/reproduce/runs/segments"
    before = {file.name: file.read_bytes() for file in segments.iterdir()}
    for name in runs:
        assert f"variant-{name}" in succeed(f"open {name}")
        assert "reports compared: 1" in succeed(f"compare {name} {name}")
        assert re.search(r"wrote [1-9]\d* cells", succeed(f"export {name} first-{name}"))
    assert {file.name: file.read_bytes() for file in segments.iterdir()} == before
    assert json.loads(succeed("clean --stale --json"))["removed"] == 0
    for name in runs:
        succeed(f"export {name} second-{name} --format latex")


def assert_latex_keeps_its_names(run):
    succeed(f"export {run} tex --format latex")
    names = r"\\label\{[^}]*\}|\\definecolor\{[^}]*\}|[\w ]+(?=/\.style)"
    for old in Path("latex").rglob("*.tex"):
        new_text = Path("tex", old.relative_to("latex")).read_text(encoding="utf-8")
        assert set(re.findall(names, old.read_text(encoding="utf-8"))) <= set(re.findall(names, new_text)), old
    for old in Path("latex").rglob("*"):
        assert Path("tex", old.relative_to("latex")).exists(), old
