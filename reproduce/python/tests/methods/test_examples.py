"""The Python examples of the core pages and of the manual run as printed. The Rust ones are documentation tests."""

import re
import socket
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest

ROOT = Path(__file__).parents[4]


def blocks(page):
    return re.findall(r"(?s)```python\n(.*?)```", (ROOT / page).read_text(encoding="utf-8"))


def example(paper):
    return blocks(f"papers/{paper}/EXAMPLE.md")[0]


def manual(word, page="docs/methods.md"):
    return next(block for block in blocks(page) if word in block)


def run(code):
    variables = {}
    exec(code, variables)  # noqa: S102
    return variables


def test_mspd():
    variables = run(example("mspd"))
    data = np.array(variables["data"])
    assert np.abs(data - variables["result"].solution).mean() <= np.abs(data - np.median(data)).mean() + 0.02


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("outer", [100, 1000])
def test_the_advised_options_of_mspd_beat_its_mean(outer):
    [advice] = re.findall(r"start from `(.*?)`", (ROOT / "docs/methods.md").read_text(encoding="utf-8"))
    plain, advised = (
        run(example("mspd").replace("accuracy=0.02", f"outer={outer}, {options}")) for options in ("inner=4", advice)
    )
    error = abs(plain["result"].solution[0] - 0.4)
    assert np.abs(advised["result"].last_iterates - 0.4).max() < error / 10


def test_lpi_gd():
    variables = run(example("lpi-gd"))
    result, data = variables["result"], variables["data"]
    error = result.solution[::-1] - np.polyfit(data, np.exp(data), 2)
    assert np.mean(np.polyval(error, data) ** 2) / 2 <= 1e-8
    # Nearly all evaluations belong to the one pass that verifies the solution.
    assert result.evaluations < 1.05 * len(data) and result.saving > 5


def test_sgd_max_margin():
    result = run(example("sgd-max-margin"))["result"]
    assert result.angles[-1] < result.angles[9] and result.margins[9] < result.margins[-1] < result.margin


@pytest.mark.download
def test_resnet_scaling(capsys):
    hub = pytest.importorskip("huggingface_hub")
    try:
        run(example("resnet-scaling"))
    except (hub.errors.LocalEntryNotFoundError, hub.errors.HfHubHTTPError) as error:
        pytest.skip(f"the models cannot be downloaded: {error}")
    roughness = [float(line.split()[0]) for line in capsys.readouterr().out.splitlines()]
    assert roughness == pytest.approx([0.997, 0.986, 0.447], abs=1e-3)  # As in the benchmark's report.


def test_scaling_with_depth():
    assert run(manual("depth_scaling"))["fit"].regime == "linear ODE"


def test_sparsified_sgd_under_torchrun(torch, gloo, fast_start):
    *training, shutdown = example("sparsified-sgd").splitlines()
    checks = "assert loss < 0.05 and state.bytes_sent == 500 * 10 * 8"
    checkpoints = manual("parts.items()", "docs/top-k-hook.md")
    Path("train.py").write_text("\n".join([*training, checkpoints, checks, shutdown]), encoding="utf-8")
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
    options = ["--nproc-per-node=2", "--master-addr=127.0.0.1", f"--master-port={port}"]
    command = [sys.executable, "-m", "torch.distributed.run", *options, "train.py"]
    subprocess.run(command, check=True, timeout=600)
    first, second = (torch.load(f"rank-{rank}.pt", weights_only=True) for rank in range(2))
    assert torch.equal(first["model"]["module.weight"], second["model"]["module.weight"])
    assert not torch.equal(first["hook"]["residual"], second["hook"]["residual"])
