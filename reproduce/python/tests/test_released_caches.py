"""The caches and the recorded versions of someone who had installed release 0.14.0."""

import json
from pathlib import Path

import pytest
from released import assert_latex_keeps_its_names, check, enter_copy, load, rows, succeed

PASSWORD = "pass42word"


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("177e0c11d", tmp_path, monkeypatch)


@pytest.mark.parametrize(("project", "name", "cells"), [("halving", "faster", 16), ("script", "reseeded", 10)])
def test_a_named_run_of_a_worker_or_a_script_opens_without_a_run(project, name, cells):
    assert f"variant-{name}" in succeed(f"--root {project} open {name}")
    assert f"wrote {cells} cells" in succeed(f"--root {project} export {name} tables")


@pytest.mark.parametrize("project", ["halving", "script"])
def test_a_worker_and_a_script_give_their_stored_values(project):
    # With the same Python and NumPy, this reads the cache. Otherwise it runs the cells again.
    succeed(f"--root {project} run")
    succeed(f"--root {project} export {project} --format csv now")
    old, new = rows(f"exported-{project}/values.csv"), rows("now/values.csv")
    assert old and [row["cell"] for row in new] == [row["cell"] for row in old]
    assert [float(row["value"]) for row in new] == pytest.approx([float(row["value"]) for row in old], rel=1e-12)


def test_the_export_of_a_race_keeps_its_files_labels_and_styles():
    assert_latex_keeps_its_names("lion")


def test_the_output_of_version_is_removed_from_existing_reports(monkeypatch):
    def files_with_password():
        files = [file for folder in ["reports", "scratch"] for file in Path(folder).rglob("*") if file.is_file()]
        return sorted(file.name for file in files if PASSWORD.encode() in file.read_bytes())

    monkeypatch.chdir("packages")
    provenance = Path("reports/paper/packages/provenance.json")
    before = load(provenance)
    assert files_with_password() == ["measured-with.toml", "provenance.json"]
    assert "may hold secrets" in check()

    succeed("check --fix")
    assert files_with_password() == []
    assert {**load(provenance), "toolchain": ""} == {**before, "toolchain": ""}
    assert check() == ""
    comparison = json.loads(succeed("compare reports/quick/packages reseeded --json"))
    assert "toolchain" not in str(comparison)
