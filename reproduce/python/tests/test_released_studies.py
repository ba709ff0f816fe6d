"""The studies and checkpoints of someone who had installed revision fe5cef6a, moved to another folder."""

import csv
import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from released import accept_grid_edge, assert_has_keys, enter_copy, succeed

STUDIES = [("script/study", "study", 1), ("imported", "imported", 2)]

# Takes one step of top-k SGD on one rank, after `save` or `load`. The first wrote top-k.pt under that revision.
TOP_K = """
import sys, torch, torch.distributed as dist
from reproduce.methods import TopKState, top_k_hook

dist.init_process_group("gloo", store=dist.HashStore(), rank=0, world_size=1)
model = torch.nn.parallel.DistributedDataParallel(torch.nn.Linear(4, 1, bias=False))
state = TopKState(0.25 if sys.argv[1] == "save" else 1)
if sys.argv[1] == "load":
    state.load_state_dict(torch.load("top-k.pt", weights_only=True))
model.register_comm_hook(state, top_k_hook)
model(torch.tensor([[1.0, 2, 3, 4]])).backward()
if sys.argv[1] == "save":
    torch.save(state.state_dict(), "top-k.pt")
print(model.module.weight.grad[0].tolist())
dist.destroy_process_group()
"""


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    return enter_copy("fe5cef6a", tmp_path, monkeypatch)


def rows(path):
    with path.open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


def python(*arguments):
    done = subprocess.run([sys.executable, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


@pytest.mark.parametrize(("root", "slug", "claims"), STUDIES)
@pytest.mark.parametrize("command", ["report", "run --jobs 1"])
def test_a_study_keeps_its_verdicts_keys_and_columns(command, root, slug, claims):
    has_edge = root == "script/study"
    if has_edge:
        accept_grid_edge(root)
    new = Path(root, "reports/quick", slug)
    old = shutil.copytree(new, Path("old"))
    succeed(f"--root {root} {command}")
    assert (new / "README.md").exists()
    for file in old.glob("*.json"):
        before, after = (json.loads((folder / file.name).read_text(encoding="utf-8")) for folder in (old, new))
        assert_has_keys(before, after, file.name)
    for file in old.rglob("*.csv"):
        assert set(rows(file)[0]) <= set(rows(new / file.relative_to(old))[0]), file
    assert rows(new / "claims.csv") == rows(old / "claims.csv")
    found = json.loads((new / "claims.json").read_text(encoding="utf-8"))["claims"]
    assert [(claim["verdict"], bool(claim["reason"])) for claim in found] == [("reproduced", has_edge)] * claims


def test_the_cache_and_the_kept_logs_open_and_survive_a_run():
    files = [file for file in Path("script/study/runs").rglob("*") if file.suffix == ".log" or file.name == "log.txt"]
    before = [file.read_bytes() for file in files]
    succeed("--root script/study run --jobs 1")
    assert [file.read_bytes() for file in files] == before
    cleaned = json.loads(succeed("--root script/study clean --stale --json"))
    assert cleaned["kept"] >= 20
    assert json.loads(succeed("--root script/study run --json"))["cells"]["ran"] == 0


def test_a_top_k_checkpoint_restores_its_density_and_residual(torch, fast_start):
    # The residual (1, 2, 3, 0) plus the gradient is largest in its third entry.
    assert python("-c", TOP_K, "load") == "[0.0, 0.0, 6.0, 0.0]"
