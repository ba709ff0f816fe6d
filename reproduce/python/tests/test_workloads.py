"""Users' PyTorch models in the real program. Each command takes seconds, so a test checks several things."""

import json
import subprocess
from pathlib import Path

import pytest
from test_race_command import PROGRAM, cached_and_run, race, race_command, write

import reproduce

MODEL = """
import torch
from torch import nn
train, validation, steps = list(torch.randn(20, 8, 3)), list(torch.randn(4, 16, 3)), 20
def model():
    return nn.Sequential(nn.Linear(3, 4), nn.Linear(4, 1))
def loss(model, batch):
    return (model(batch) - batch[:, :1]).square().mean()
"""


def problem(after="", before=""):
    return ["networks", "--jobs=1", "--problem", write("model.py", after, before + MODEL)]


def test_fine_tuning_answers_with_the_metric_the_recipe_seconds_and_code(torch, fast_start, capsys):
    def accuracy(model, batch):
        return (model(batch).argmax(1) == batch.argmax(1)).float().mean()

    batches = list(torch.randn(24, 32, 3, generator=torch.Generator().manual_seed(0)))
    workload = reproduce.Workload(
        model=lambda: torch.nn.Linear(3, 3),
        train=batches[4:],
        validation=batches[:4],
        loss=lambda model, batch: torch.nn.functional.cross_entropy(model(batch), batch.argmax(1)),
        steps=20,
        recipe=lambda model, steps: torch.optim.SGD(model.parameters(), 1e-3),
        metric=accuracy,
        higher_is_better=True,
    )
    result = reproduce.race("networks", problem=workload, baselines=["adamw"], size="smoke", replicates=5, jobs=1)
    best, recipe = result.leaderboard.rows(named=True)
    assert result.answer.startswith("Does anything beat your recipe? Yes: AdamW.")
    assert (recipe["method"], recipe["speedup"], best["speedup_above"]) == ("recipe", 1, 2)
    assert best["metric"] > 0.9 and best["seconds"] > 0
    assert result.recipe_comparisons["lead"].item() == pytest.approx(best["metric"] - recipe["metric"])
    trials = result.trials.filter(replicate=0).sort("metric", "loss", descending=[True, False], nulls_last=True)
    assert trials["rate"].min() == pytest.approx(1e-6) and trials["stopped_at"].min() == 5
    assert f"lr={trials['rate'][0]:.6g}" in result.code["adamw"]
    assert "adamw, 20 steps, trial 2, rate 1.0e-4" in capsys.readouterr().err
    page = (result.report / "README.md").read_text()
    assert "on workload" in page and "Validation accuracy" in page and "transformer" not in page


def test_identical_replicates_decide_nothing_and_a_fixed_cycle_only_loses_the_speedups(torch, fast_start):
    source = """
        def model(build=model):
            torch.manual_seed(0)
            return build()
        def recipe(model, steps):
            optimiser = torch.optim.SGD(model.parameters())
            return optimiser, torch.optim.lr_scheduler.OneCycleLR(optimiser, 0.01, 20)
    """
    result = race(*problem(source), "--baselines=adamw", "--set=trials=1")
    assert result["answer"].startswith("Does anything beat your recipe? Undecided.") and result["reference"] is None
    assert "speed-ups are left out" in result["warnings"][0] and "give identical results" in str(result["warnings"])
    claims = json.loads(Path(result["report"], "claims.json").read_text(encoding="utf-8"))["claims"]
    assert {claim["verdict"] for claim in claims} == {"inconclusive"}


def test_a_negative_loss_ranks_the_methods_and_a_failing_baseline_is_left_out(torch, fast_start):
    source = """
        def loss(model, batch, squares=loss):
            return squares(model, batch) - 0.3
        torch.linalg.svd = None
    """
    result = race(*problem(source), "--baselines=adamw,nesterov,soap", "--set=trials=1", "--no-speedups")
    first, second = result["leaderboard"]
    assert first["loss"] < 0 < second["loss"]
    assert first["score"] - second["score"] == pytest.approx(second["loss"] - first["loss"])
    assert result["warnings"][0].startswith("The baseline soap cannot train this model")


def test_finished_trials_survive_a_crash_until_the_cache_is_cleaned(torch, fast_start, monkeypatch):
    # `clean` also removes the unpacked release, which other tests are using.
    monkeypatch.setenv("XDG_CACHE_HOME", str(Path("cache").absolute()))
    source = """
        import os
        def model(build=model):
            with open("models", "a") as file:
                if file.write(".") and file.tell() == 8:
                    os._exit(1)
            return build()
    """
    command = [*race_command(), *problem(source), "--set=method=adamw", "--store=store"]
    first, second = (subprocess.run(command, capture_output=True, text=True, check=False) for _ in range(2))
    # Two inspections and one probe precede the trials.
    assert (first.returncode, second.returncode) == (2, 0)
    assert "trial 4," in first.stderr and "trial 4," not in second.stderr and "trial 5," in second.stderr
    subprocess.run([PROGRAM, "clean", "--store=store"], check=True)
    assert not Path("store/trials").exists()


def test_a_methods_own_files_outdate_no_baseline(torch, fast_start):
    source = """
        def model(build=model):
            open("scale.txt").close()
            return build()
    """
    Path("mine.py").write_text(
        "import torch\nopen('notes.txt').close()\n"
        "def optimizer(model, steps):\n    return torch.optim.SGD(model.parameters(), 0.01)\n"
    )
    arguments = ["mine.py", *problem(source), "--baselines=adamw", "--no-speedups"]

    def cached(name, text):
        Path(name).write_text(text)
        return cached_and_run(*arguments)[0]

    Path("scale.txt").write_text("1")
    assert cached("notes.txt", "1") == 0
    assert 0 < cached("notes.txt", "22") < cached("other.txt", "")
    assert cached("scale.txt", "22") == 0


def test_a_time_budget_leaves_out_the_speedups_and_the_slowest_baseline(torch, fast_start):
    source = """
        import time
        steps = 1000
        def slow_qr(matrix, qr=torch.linalg.qr):
            time.sleep(1)
            return qr(matrix)
        torch.linalg.qr = slow_qr
    """
    cells = json.dumps(race(*problem(source), "--baselines=adamw,soap", "--minutes=20", "--plan"))
    assert "method=adamw" in cells and "soap" not in cells and "factor" not in cells


def test_a_file_sets_variables_before_pytorch_loads_and_spawned_workers_see_its_data(torch):
    source = """
        X = torch.randn(8, 3)
        class Rows(list):
            def __getitem__(self, index):
                return X
        train = torch.utils.data.DataLoader(Rows(range(20)), None, num_workers=1, multiprocessing_context="spawn")
        def loss(model, batch, squares=loss):
            assert not model.training or batch.equal(X)
            return squares(model, batch)
    """
    assert race(*problem(source, "import sys; assert 'torch' not in sys.modules"), "--set=method=adamw", "--plan")[
        "cells"
    ]
