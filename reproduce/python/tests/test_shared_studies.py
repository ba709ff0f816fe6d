"""Two clones of a study agree on whether its reports are stale."""

import json
import re
import shlex
import shutil

import pytest
from clones import RECORD, study
from released import PROGRAM

pytestmark = pytest.mark.usefixtures("empty_folder")
MANIFEST = "study/paper.toml"


def run_both_sizes(clone):
    clone.run()
    clone.run("run --size full")


def test_other_versions_and_line_endings_are_no_edits(tmp_path):
    author = study(tmp_path, "", keys='version = ["printenv", "RELEASE"]')
    author.env["RELEASE"] = "3.1"
    run_both_sizes(author)
    colleague = author.share("--config core.autocrlf=true")
    colleague.env["RELEASE"] = "3.1"
    assert "cannot tell" not in colleague.run("check --strict")
    colleague.env["RELEASE"] = "3.2"
    assert "run with `3.1`, and this machine has `3.2`" in colleague.run("check")

    author.edit(MANIFEST, "{seed}", "{seed} --fast")
    author.run()
    assert "reports/paper/study is stale" in author.run("check", code=1)
    author.run("report")
    author.run("verify --size full --stamp")
    author.commit()
    colleague.git("pull")
    colleague.run("check")


@pytest.mark.parametrize(
    ("file", "old", "new"), [("train.sh", "cat", "cat "), ("level", "1", "2"), (MANIFEST, "{seed}", "{seed} --fast")]
)
def test_older_cached_runs_do_not_overrule_a_pulled_report(tmp_path, file, old, new):
    author = study(tmp_path, "cat level .env >/dev/null", {"level": "1", ".env": "1"}, ".env")
    run_both_sizes(author)
    colleague = author.share()
    colleague.write({".env": "2"})
    run_both_sizes(colleague)
    assert colleague.read(RECORD) == author.read(RECORD)

    colleague.edit(file, old, new)
    colleague.run("check", code=1)
    colleague.run("check --fix")
    colleague.commit()
    author.git("pull ../colleague main")
    author.run("check")


@pytest.mark.parametrize("ignored", ["", "data"])
def test_added_and_deleted_data_is_a_change(tmp_path, ignored):
    author = study(tmp_path, "cat data/* >/dev/null", {"data/a": "1", "data/b": "1"}, ignored)
    author.run()
    author.commit()
    author.write({"data/c": "1"})
    author.run("check", code=1)
    (author.path / "data/c").unlink()
    author.run("check")

    (author.path / "data/b").unlink()
    assert "`data/b` changed" in author.run("check", code=1)
    author.share().run("check", code=0 if ignored else 1)
    author.run("check --fix")


def test_a_committed_file_above_the_script_is_compared(tmp_path):
    author = study(tmp_path, "cat ../level >/dev/null", {"level": "1"})
    author.write({"code/train.sh": author.read("train.sh")})
    author.edit(MANIFEST, '".."', '"../code"')
    author.run()
    colleague = author.share()
    colleague.write({"level": "version https://git-lfs.github.com/spec/v1\n"})
    assert "could not be found" in colleague.run("check")
    colleague.write({"level": "2"})
    assert "`../level` changed" in colleague.run("check", code=1)


@pytest.mark.parametrize("changes_numbers", [False, True])
def test_fixing_resolves_a_merge_conflict(tmp_path, changes_numbers):
    author = study(tmp_path, "first=1\n\n\n\nsecond=1\n\n")
    if changes_numbers:
        author.edit("train.sh", "1.$2", "1.$first$second$2")
    run_both_sizes(author)
    colleague = author.share()
    for clone, name in [(author, "first"), (colleague, "second")]:
        clone.edit("train.sh", f"{name}=1", f"{name}=2")
        run_both_sizes(clone)
        clone.commit()

    author.git("pull --no-rebase ../colleague main", code=1)
    assert len(re.findall("merge conflict.*--fix", author.run("check", code=1))) == 2
    author.run("check --fix")
    assert "<<<<<<<" not in author.published()


def test_the_remedy_works_when_pasted_and_names_a_changed_verdict(tmp_path):
    author = study(tmp_path, "")
    store = """--store 'my "runs"'"""
    author.run(f"run {store}")
    author.edit("train.sh", "loss 1.", "loss 9.")
    for line in ["report", "site --out ../site"]:
        assert "is stale" in author.run(f"{line} {store}")
    assert "is stale" in author.run(f"stability --seeds 1 {store}", code=2)

    remedy = re.search("`reproduce (check .*)`", author.run(f"check {store}", code=1))[1]
    checked, _ = json.JSONDecoder().raw_decode(author.run(f"check --json {store}", code=1))
    assert remedy in checked["problems"][0]
    assert "C1 was reproduced, and is now not reproduced" in author.call([PROGRAM, *shlex.split(remedy)], 0)
    assert not (author.path / "study/runs").exists()
    shutil.rmtree(author.path / "study/scratch", ignore_errors=True)
    assert "--root" not in author.published()
