"""The methods agree with the snapshots that each paper's `tests/suite/vectors.rs` writes and checks."""

import json
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest
from numpy.testing import assert_allclose, assert_array_equal

from reproduce.methods import ErrorFeedback, depth_scaling, lpi_gd, max_margin, mspd


def vectors(paper, case):
    path = Path(__file__).parents[4] / f"papers/{paper}/tests/suite/snapshots/suite__vectors__{case}.snap"
    lines = path.read_text(encoding="utf-8").split("---\n")[2].splitlines()
    return SimpleNamespace(**{name: json.loads(value) for name, value in (line.split(" = ") for line in lines)})


def test_sparsified_sgd():
    rust = vectors("sparsified-sgd", "top_k")
    worker = ErrorFeedback(3, len(rust.residual))
    indices, values = zip(*(worker.compress(0.1, gradient) for gradient in rust.gradients))
    assert_array_equal(indices, rust.indices)
    assert_array_equal(values, rust.values)
    assert_array_equal(worker.residual, rust.residual)


@pytest.mark.parametrize("delta", ["shared", "layered"])
def test_resnet_scaling(delta):
    rust = vectors("resnet-scaling", delta)
    models = [{"A": dict(enumerate(layers)), "delta": scales} for layers, scales in zip(rust.weights, rust.scales)]
    fit = depth_scaling(models, "A.*", scale="delta")
    exponents = [fit.alpha, fit.beta, fit.increment_slope, fit.squares_slope]
    assert_allclose([exponent.value for exponent in exponents], rust.exponents, rtol=0, atol=1e-12)


@pytest.mark.parametrize("version", ["journal", "conference"])
def test_mspd(version):
    rust = vectors("mspd", version)
    graph = np.zeros((7, 7))
    graph[tuple(np.transpose(rust.edges))] = 1
    functions = [lambda x, c=c: np.sign(x - c) for c in rust.centres]
    result = mspd(functions, graph + graph.T, dimension=2, radius=0.8, lipschitz=1.5, accuracy=0.23, version=version)
    assert [result.evaluations, result.rounds] == rust.counts
    assert result.messages == 2 * len(rust.edges) * result.rounds
    assert_allclose(result.local_solutions.ravel(), rust.averages, rtol=0, atol=1e-8)
    assert_allclose(result.solution, rust.mean, rtol=0, atol=1e-8)


def lpi_history(rust, columns, accelerated):
    def gradient(x, theta):
        return [theta[0] - np.sin(x.sum()), 0.1 * theta[1] - np.cos(x[0] * x[-1])]

    settings = {"smoothness": 2, "convexity": 0.1, "degree": rust.degree, "nodes_per_axis": rust.per_axis}
    data = np.reshape(rust.data, (-1, columns))
    return lpi_gd(data, gradient, [0, 0], accuracy=1e-12, accelerated=accelerated, **settings).history


@pytest.mark.filterwarnings("ignore:LPI-GD saves nothing", "ignore:the excess loss")
@pytest.mark.parametrize("columns", [1, 2, 3, 4])
def test_lpi_gd(columns):
    rust = vectors("lpi-gd", f"columns_{columns}")
    for accelerated, theta in enumerate(rust.iterates):
        assert_allclose(lpi_history(rust, columns, accelerated)[10], theta, rtol=1e-10)


@pytest.mark.filterwarnings("ignore:LPI-GD saves nothing", "ignore:the excess loss")
@pytest.mark.parametrize("name", ["catalyst", "similar-triangles"])
def test_lpi_gd_accelerations(name):
    rust = vectors("lpi-gd", "accelerations")
    assert_allclose(lpi_history(rust, 2, name)[30], getattr(rust, name.replace("-", "_")), rtol=1e-10)


@pytest.mark.filterwarnings("ignore:.*SGD still misclassifies")
def test_sgd_max_margin():
    rust = vectors("sgd-max-margin", "cyclic")
    X = np.reshape(rust.inputs, (len(rust.labels), -1))
    result = max_margin(X, rust.labels, epochs=50, batch=3, shuffle=False)
    full_batch = max_margin(X, rust.labels, epochs=1, batch=len(X))
    assert_allclose(result.direction / result.margin, rust.svm, rtol=1e-10)
    assert_allclose(result.iterates[-1], rust.weights, rtol=1e-8)
    assert_allclose([result.angles[-1], result.margins[-1]], [rust.angle, rust.margin], rtol=1e-8)
    assert_allclose([result.step_limit, result.step_limit_with_replacement, full_batch.step_limit], rust.limits)
