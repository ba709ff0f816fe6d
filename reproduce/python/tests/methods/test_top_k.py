"""Selection, and the hook on two and four gloo processes."""

import importlib.util
import json
import os
import pickle
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy as np
import pytest

from reproduce import InputError, methods

CASES = Path(__file__).with_name("ddp_cases.py")


@pytest.mark.parametrize("size", [1, 50, 20_000])
def test_selection_equals_a_stable_sort(size):
    normal, index = np.random.default_rng(0).normal(size=size), np.arange(size)
    misleading_sample = np.where(index % 127 == 0, 100, 1) * normal
    overflowed = np.where(normal > 2, np.nan, normal)
    for values in [normal, normal.round(), normal * (normal > 2), 0 * normal, misleading_sample, overflowed]:
        order = np.argsort(-np.nan_to_num(np.abs(values), nan=np.inf), kind="stable")
        for k in [1, 7, 200, 2000, size, size + 1]:
            np.testing.assert_array_equal(methods.top_k(values, k), np.sort(order[:k]))


@pytest.mark.parametrize("dtype", ["int8", "int64", "float16", "float32", ">f4", ">f8"])
def test_selection_in_every_type(dtype):
    values = np.array([5, 0, 127, 0, -128, 0, -6], dtype)
    assert methods.top_k(values, 1).tolist() == [4] and methods.top_k(values[::2], 3).tolist() == [1, 2, 3]


@pytest.mark.parametrize("dtype", [np.float32, np.float64])
def test_error_feedback_is_the_plain_loop_in_the_gradients_precision(dtype):
    worker, residual = methods.ErrorFeedback(20, 5000), np.zeros(5000, dtype)
    gradients = np.random.default_rng(0).standard_normal((5000, 6), dtype).T
    for step, gradient in enumerate(gradients):
        residual += 0.1 * gradient
        expected = np.sort(np.argsort(-np.abs(residual), kind="stable")[:20])
        indices, values = worker.compress(0.1, gradient.copy() if step % 2 else gradient)
        np.testing.assert_array_equal([indices, values], [expected, residual[expected]])
        residual[expected] = 0
        np.testing.assert_array_equal(worker.residual, residual)
        assert values.dtype == worker.residual.dtype == dtype
        worker = pickle.loads(pickle.dumps(worker)) if step == 3 else worker


def test_threads_that_share_a_worker_lose_nothing():
    worker, gradient = methods.ErrorFeedback(1000, 200_000), np.arange(200_000.0) % 7
    with ThreadPoolExecutor(4) as pool:
        updates = list(pool.map(lambda _: worker.compress(1, gradient), range(100)))
    total = worker.residual.copy()
    for indices, values in updates:
        total[indices] += values
    np.testing.assert_array_equal(total, 100 * gradient)


def test_a_residual_never_loses_digits():
    worker = methods.ErrorFeedback(1, 2)
    for gradient in (np.float32([4, 1]), np.array([4, 1e-12]), np.float32([4, 0])):
        worker.compress(1, gradient)
    assert worker.residual.tolist() == [0, 1 + 1e-12]


def test_error_feedback_takes_tensors(torch):
    for dtype, expected in [(torch.bfloat16, np.float32), (torch.float32, np.float32), (torch.float64, np.float64)]:
        _, values = methods.ErrorFeedback(1, 2).compress(0.5, torch.tensor([1, -3], dtype=dtype, requires_grad=True))
        assert values.tolist() == [-1.5] and values.dtype == expected


@pytest.mark.parametrize(("gradient", "cause"), [([1, np.nan], r"NaN.*index \[1\]"), ([1], r"expected \(2,\)")])
def test_a_bad_gradient_leaves_the_residual(gradient, cause):
    worker = methods.ErrorFeedback(1, 2)
    with pytest.raises(InputError, match=cause):
        worker.compress(0.1, gradient)
    assert not worker.residual.any()


def test_only_the_hook_needs_pytorch():
    code = "import sys; sys.modules['torch'] = None\nfrom reproduce.methods import *\n"
    code += "from reproduce.methods import top_k_hook"
    process = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert "top_k_hook needs torch: pip install torch" in process.stderr


@pytest.mark.parametrize("density", [0, 5, float("nan"), "1%", None])
def test_the_density_is_a_fraction(torch, density):
    with pytest.raises(InputError, match="density must be a fraction"):
        methods.TopKState(density)


def test_the_hook_on_two_and_four_processes(gloo, fast_start):
    subprocess.run([sys.executable, CASES], check=True, timeout=900)
    passed = [json.loads(path.read_text()) for path in Path().glob("passed-*.json")]
    count = sum(path.read_text().count("\ndef check_") for path in CASES.parent.glob("ddp_*.py"))
    assert [len(names) for names in passed] == [count] * (2 + 4)


def test_the_recipes_for_lightning_accelerate_and_the_trainer(gloo, fast_start):
    if not all(map(importlib.util.find_spec, ["accelerate", "lightning", "transformers"])):
        pytest.skip("the packages of requirements-pytorch.txt are missing")
    environment = {**os.environ, "HF_HUB_OFFLINE": "1"}
    subprocess.run([sys.executable, CASES.with_name("ddp_recipes.py")], env=environment, check=True, timeout=900)
    assert len(list(Path().glob("passed-*"))) == 2


def test_signs_only_sends_one_magnitude_and_keeps_the_rounding_error() -> None:
    worker = methods.ErrorFeedback(2, 4, signs_only=True)
    indices, values = worker.compress(1, [1, -4, 0.5, 2])
    assert (indices.tolist(), values.tolist()) == ([1, 3], [-3, 3])
    assert worker.residual.tolist() == [1, -1, 0.5, -1]
