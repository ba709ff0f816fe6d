"""Every report that a user of an earlier release has committed still verifies, unless one of its results is edited."""

import json
import re
from pathlib import Path

import pytest
from released import RELEASED, check, commit, edited, enter_copy, succeed

# Variants, which are in `scratch`, and exports are left out: `verify` reads only a project's own reports.
# One report of 0.12.0 is stored without its `claims.json`, and is left out too. So is the Python example,
# which multiplies matrices with NumPy, and which versions 0.13.0 and 0.14.0 do not verify either.
# `test_released_curves.py` runs a paper with published curves, whose figures a new run judges by today's rule.
REPORTS = sorted(
    str(claims.parent.relative_to(RELEASED))
    for size in ["quick", "paper"]
    for claims in RELEASED.glob(f"*/work/**/reports/{size}/*/claims.json")
    if claims.parent.name not in ["fista", "curves", "published-figure"]
)
OTHER_RECORDS = "a run of a script now records more about its output, and its digest covers that"
UNVERIFIABLE = {
    "fe5cef6a/work/script/study/reports/quick/study": OTHER_RECORDS,
    "210e506b/work/script/study/reports/quick/study": OTHER_RECORDS,
    "d15149c7/work/shared-data/script/study/reports/quick/study": "its first run noted that it wrote a shared file",
}
AIMS = "f098c3fd/work/aims/reports/paper/aims"
# These claims were reproduced although a tuned baseline still improved at the edge of its grid.
CORRECTED = {
    AIMS: "C2",
    "f098c3fd/work/aims/reports/quick/aims": "C2",
    "7228191b7/work/examples/study/reports/quick/study": "C1",
    "7228191b7/work/imported/reports/quick/imported": "C1",
}
LOGS = "7e71da22/work/logs/reports/quick/logs"


@pytest.fixture
def enter(empty_folder, tmp_path, monkeypatch):
    """Returns a function that enters a copy of a report's project, and returns the report's folder."""

    def enter_project(report):
        revision, root, folder = re.fullmatch(r"(\w+)/work/(.*)/(reports/.*)", report).groups()
        enter_copy(revision, tmp_path, monkeypatch)
        monkeypatch.chdir(root)
        return Path(folder)

    return enter_project


def verify(folder, code=0):
    return json.loads(succeed(f"verify {folder.name} --size {folder.parent.name} --jobs 1 --json", code))


def test_every_release_with_projects_has_a_report():
    assert set(UNVERIFIABLE) < set(REPORTS)
    verified = {report.split("/")[0] for report in REPORTS if report not in UNVERIFIABLE}
    # The four earliest disks hold only variants.
    assert {disk.name for disk in RELEASED.iterdir()} - verified == {"f50c675", "0f4b328", "9408df16", "8a7bd516"}


@pytest.mark.parametrize("report", [report for report in REPORTS if report not in [*UNVERIFIABLE, *CORRECTED]])
def test_an_unchanged_report_has_no_differences(report, enter):
    verified = verify(enter(report))
    assert verified["differences"] == []
    assert verified["cells"] > 0 and verified["files"] >= 3


@pytest.mark.parametrize("report", UNVERIFIABLE)
def test_the_other_reports_differ_only_in_the_digests_of_their_cells(report, enter):
    differences = verify(enter(report), 1)["differences"]
    files = [line for line in differences if not line.endswith("results differ")]
    if UNVERIFIABLE[report] == OTHER_RECORDS:
        # Their baselines also still improve at the edge of their grids, which changes their verdicts.
        files = [line for line in files if "edge of its grid" not in line and ".json: " not in line]
    assert files == ["reports/quick/study/cells.csv: contents differ"], UNVERIFIABLE[report]


@pytest.mark.parametrize("report", CORRECTED)
def test_a_corrected_verdict_is_explained(report, enter):
    folder = enter(report)
    explanation, *files = verify(folder, 1)["differences"]
    change = "is stored as reproduced, but on the same runs this version finds it inconclusive: "
    assert f"{CORRECTED[report]} {change}" in explanation and "edge of its grid" in explanation
    assert all(line.endswith(".json: contents differ") for line in files)

    # A changed verdict gives exit code 1, except in a study.
    succeed(re.findall(r"`reproduce (run .*)`", explanation)[-1], int(folder.name == "aims"))
    assert verify(folder)["differences"] == []


def remove_digests(folder):
    """Removes what the reports of version 0.13.0 and earlier lack."""
    (folder / "digests.json").unlink(missing_ok=True)
    conclusion = folder / "conclusion.json"
    conclusion.write_bytes(conclusion.read_bytes().replace(b'  "report_format": 2,\n', b""))


@pytest.fixture
def aims(enter):
    """Returns the folder of a report that has today's verdicts, but no digests."""
    folder = enter(AIMS)
    succeed("report aims")
    remove_digests(folder)
    assert verify(folder)["differences"] == []
    return folder


def test_an_edited_number_or_verdict_is_a_difference(aims):
    folder = aims
    interval_end = r"(?m)(?<=,)(?=\d[^,\n]*,[^,\n]*$)"
    for name, old, new in [
        ("claims.csv", r"(?<=,number,)", "1"),
        ("claims.csv", r"(?m)^C1,,.*\n", ""),
        ("claims.csv", r"(?m)^C1,audit: highest costs.*\n", ""),
        ("cells.csv", r"(?<=,done,,,)\w{4}", "0000"),
        ("figures/descent-distance.csv", interval_end, "1"),
        ("tables/descent.candidates.csv", interval_end, "1"),
        ("tables/descent.candidates.csv", r".*\n\Z", ""),
        ("claims.json", r'(?<="verdict": ")', "not "),
        ("claims.json", r'(?<="value": )0', "1"),
        ("claims.json", r"\}\n\Z", ""),
        ("conclusion.json", r'(?<="answer": ")[^"]*', "No"),
        ("conclusion.json", r'(?<="result": ")held', "failed"),
        ("claims.json", r"(?s).+", "{}"),
        ("claims.json", r'"verdict": "reproduced",', ""),
        ("conclusion.json", r"(?s).+", "{}"),
        ("tables/descent-costs.csv", r"(?s)(?<=\n).+", ""),
        ("tables/descent.tuning.csv", r".*\n\Z", ""),
    ]:
        text = (folder / name).read_text(encoding="utf-8")
        with edited(folder / name, text, re.sub(old, new, text, count=1)):
            assert f"{folder}/{name}: contents differ" in verify(folder, 1)["differences"], old


def test_a_missing_file_of_results_is_a_difference(aims):
    folder = aims
    names = ["claims.json", "conclusion.json", "figures/descent-distance.csv", "tables/descent.tuning.csv"]
    for name in names:
        (folder / name).unlink()
    assert verify(folder, 1)["differences"] == [f"{folder}/{name}: not committed" for name in names]


def test_an_edited_number_in_a_sentence_and_a_page_that_is_cut_off_are_differences(aims):
    folder = aims
    for name, old, new in [
        ("conclusion.json", "a ratio of 0.25", "a ratio of 0.15"),
        ("README.md", "0.25", "0.15"),
        ("README.md", "(?s)0.25.*", "0."),
        ("README.md", "(?s).+", ""),
    ]:
        text = (folder / name).read_text(encoding="utf-8")
        with edited(folder / name, text, re.sub(old, new, text, count=1)):
            assert verify(folder, 1)["differences"] == [f"{folder}/{name}: contents differ"], old


def make_older(folder):
    """Rewords a report and removes a key and some kinds of row, as if an earlier version had written it."""
    for name, old, new in [
        ("claims.csv", r"(?m)^lost,audit: runs that reached the target at a known cost.*\n", ""),
        ("tables/runs-means.csv", "Some runs lack a cost", "A cost is missing"),
        ("claims.json", r'(?<="reason": ")', "In other words, "),
        ("conclusion.json", r'  "reservations": \[\],\n', ""),
        ("README.md", "Do the claims hold", "Are the claims true"),
    ]:
        text, count = re.subn(old, new, (folder / name).read_text(encoding="utf-8"))
        assert count > 0, old
        (folder / name).write_text(text, encoding="utf-8")
    remove_digests(folder)


def test_wording_and_additions_are_named_but_are_no_difference(enter):
    folder = enter(LOGS)
    succeed("run")
    assert verify(folder)["not_compared"] == []

    make_older(folder)
    [line] = verify(folder)["not_compared"]
    assert "README.md" in line and "report logs" in line
    check()
    succeed("report --check", 1)
    commit()
    assert "Identical results" in succeed("run")
    succeed("compare HEAD --fail-on-regression")


def test_a_run_notices_an_edited_measurement_in_an_older_report(enter):
    folder = enter(LOGS)
    make_older(folder)
    text = (folder / "claims.csv").read_text(encoding="utf-8")
    (folder / "claims.csv").write_text(text.replace(",number,", ",number,1", 1), encoding="utf-8")
    check(1)
    assert "Changed measurements" in succeed("run")
