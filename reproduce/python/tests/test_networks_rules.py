"""The rules of `networks`: strong Adam, several scored runs and the confirmation."""

import csv
import re
import subprocess
from pathlib import Path

import pytest
from test_race_command import PROGRAM, ROOT, new, race, refusal, write

pytestmark = pytest.mark.usefixtures("fast_start")

IDLE = "def method(problem): return problem.start"


def test_the_answer_starts_with_strong_adam():
    answer = race("networks", write("idle.py", IDLE), "--replicates=4")["answer"]
    assert answer == "Does idle beat strong Adam? No. Does idle beat every baseline? No."


def test_a_replicate_averages_runs_on_different_seeds():
    source = """
        def method(problem):
            with open("starts.txt", "a") as file:
                print(problem.start[0], file=file)
            return problem.start * np.nan
    """
    options = ["--baselines=adamw", "--no-speedups"]
    result = race("networks", write("broken.py", source), "--set=runs=3", *options)
    assert len(set(Path("starts.txt").read_text().split())) == 6
    assert "broken diverged in 6 of 6 runs, which score 0." in result["warnings"]
    mean, single = result["leaderboard"][0], race("networks", *options)["leaderboard"][0]
    for key in ("loss", "score"):
        assert mean[key] != single[key] and mean[key] == pytest.approx(single[key], rel=0.2)


def test_a_confirmation_takes_eight_times_the_steps_and_has_its_own_report():
    result = race(new("mine", "networks"), "--confirm", "--baselines=adamw")
    assert {row["budget"] for row in result["settings"]} == {64}
    assert (result["name"], result["reference"]) == ("mine-confirmation", None)
    assert "--confirm" in Path(result["report"], "README.md").read_text(encoding="utf-8")
    assert "both set the steps" in refusal("mine.py", "--confirm", "--set=budget=4")
    assert "needs the race `networks`" in refusal("optimisers", "--confirm")


def test_a_workload_is_confirmed_at_eight_times_its_own_steps(torch):
    source = """
        import torch
        train = validation = [torch.ones(2, 2), -torch.ones(2, 2)]
        steps = 3
        def model(): return torch.nn.Linear(2, 1)
        def loss(model, batch): return model(batch).square().mean()
    """
    result = race("networks", "--problem", write("model.py", source, ""), "--confirm", "--baselines=strong-adam")
    assert {row["budget"] for row in result["settings"]} == {24}


def test_other_initial_scales_are_other_rules_and_no_regression():
    for scales in ("standard", "tuned"):
        race("networks", write("idle.py", IDLE), "--baselines=adamw", f"--set=initialisation={scales}", "--out", scales)
    command = [PROGRAM, "compare", "standard", "tuned", "--fail-on-regression"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "rules" in done.stdout and "fell" not in done.stdout


@pytest.fixture
def page(tmp_path):
    """Returns the race's page at size quick, which is written from the recorded results."""
    subprocess.run([PROGRAM, "run", "networks", "--quiet", "--out", "out"], cwd=tmp_path, check=True)
    return (tmp_path / "out/networks/README.md").read_text(encoding="utf-8").replace("\xa0", " ")


def test_the_published_leaderboard_has_the_current_baselines(page):
    rows = csv.DictReader((ROOT / "reports/published/optimisers.csv").read_text(encoding="utf-8").splitlines())
    published = {row["optimiser"]: row["speedup_text"] for row in rows if not row["package"]}
    assert "strong-adam" in published and all(f"| {text} |" in page for text in published.values())


def test_the_stated_resolution_and_correlations_are_the_measured_ones(page):
    manifest = (ROOT / "races/networks/paper.toml").read_text(encoding="utf-8")
    percent = int(re.search(r"resolution-percent = (\d+)", manifest)[1])
    assert f"cheap changes has a speed-up of {1 + percent / 100:.2f}×" in page
    published = (ROOT / "reports/published/README.md").read_text(encoding="utf-8")
    shared, without = re.findall(r"(?m)^\| (?:All shared|Without Muon).*?\| (\S+)", published)
    assert f"is {shared} over seven methods, and {without} without" in page.split("**Which method is best?**")[0]


def test_sgd_is_marked_only_at_the_tuned_scales():
    for scales, count in [("tuned", 1), ("standard", 0)]:
        report = race("networks", "--baselines=adamw,nesterov", f"--set=initialisation={scales}")["report"]
        assert Path(report, "README.md").read_text(encoding="utf-8").count("momentum (handicapped)") == count


def test_reports_cite_the_version_of_the_package():
    version = re.search(r'(?m)^version = "(.*)"', (ROOT / "reproduce/Cargo.toml").read_text(encoding="utf-8"))[1]
    assert race("networks", "--baselines=adamw")["version"] == version
