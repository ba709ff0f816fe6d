"""A PyTorch script runs under the tracker as it does alone."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from released import PROGRAM

SCRIPT = """
import os, pathlib, sys, torch

class Rows(torch.utils.data.Dataset):
    def __len__(self):
        return 4

    def __getitem__(self, index):
        return float(pathlib.Path(os.environ["DATA"], f"{index}.txt").read_text())

@torch.compile(fullgraph=True, backend="eager")
def forward(x):
    return x.relu() if os.path.join(os.environ.get("LAYER", ""), "on") == "relu/on" else x.tanh()

print("loss", sum(forward(x).sum() for x in torch.utils.data.DataLoader(Rows(), 2, num_workers=2)).item())
"""


@pytest.mark.usefixtures("torch")
def test_a_compiled_model_and_loaders_are_tracked(tmp_path):
    study, data = tmp_path / "one/two/study", tmp_path / "data"
    study.mkdir(parents=True)
    data.mkdir()
    for index in range(4):
        (data / f"{index}.txt").write_text(str(index - 1))
    (study / "train.py").write_text(SCRIPT)
    (study / "paper.toml").write_text(
        f'schema = 2\npaper.title = "Layers"\n[study]\ncommand = "{sys.executable} train.py {{method}} {{seed}}"\n'
        'axes = { method = ["a"] }\nreplicates = 1\nmetrics = { loss = "lower" }\n'
    )

    def run(*options, layer="relu"):
        variables = {**os.environ, "DATA": str(data), "LAYER": layer}
        command = [PROGRAM, "run", "--root", study, *options]
        output = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
        assert output.returncode == 0, output.stderr
        return output.stdout + output.stderr

    assert "not fully traced" not in run()
    assert {log.read_text().splitlines()[-1] for log in Path(study).glob("runs/script-runs/*/*/log.txt")} == {
        "loss 3.0"
    }
    assert "0 to run" in run("--plan")
    assert "1 to run" in run("--plan", layer="tanh")
    (data / "3.txt").write_text("10")
    assert "1 to run" in run("--plan")
