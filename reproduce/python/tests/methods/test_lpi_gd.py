"""LPI-GD against scikit-learn and closed forms, its warnings and its input checks."""

import math
from pathlib import Path

import numpy as np
import pytest
from scipy.optimize import minimize
from scipy.special import expit
from sklearn.linear_model import LogisticRegression, PoissonRegressor

from reproduce import InputError
from reproduce.methods import _interpolation, lpi_gd

X = np.random.default_rng(0).uniform(-1, 1, 5000)


def solve(data=X, gradient=lambda x, theta: theta - np.exp(3 * x), **settings):
    return lpi_gd(data, gradient, [0], **settings)


@pytest.mark.parametrize("accelerated", [False, True, "catalyst", "similar-triangles"])
@pytest.mark.parametrize("link", [expit, np.exp])
def test_generalised_linear_models(link, accelerated):
    rng, mean, calls = np.random.default_rng(1), link(1.5 + X), []
    y = rng.binomial(1, mean) if link is expit else rng.poisson(mean)
    model = LogisticRegression(C=1e12, tol=1e-10) if link is expit else PoissonRegressor(alpha=0, tol=1e-10)
    model.fit(X[:, None], y)

    def gradient(rows, theta):
        calls.append(len(rows))
        features = np.column_stack([np.ones(len(rows)), rows[:, 0]])
        return (link(features @ theta) - rows[:, 1])[:, None] * features

    result = lpi_gd(np.column_stack([X, y]), gradient, [0, 0], accuracy=1e-7, accelerated=accelerated, vectorised=True)
    np.testing.assert_allclose(result.solution, np.append(model.intercept_, model.coef_), atol=3e-3)
    assert result.evaluations == sum(calls) and result.saving > 1


@pytest.mark.parametrize("features", [X[:, None], np.column_stack([X, X[::-1]]), np.sign(X)[:, None]])
def test_mean_labels_give_the_same_solution_with_fewer_nodes(features):
    y = np.random.default_rng(1).normal(3 + features.sum(axis=1) ** 3)
    design = np.column_stack([np.ones(len(y)), features])

    def gradient(rows, theta):
        inputs = np.column_stack([np.ones(len(rows)), rows[:, :-1]])
        return (inputs @ theta - rows[:, -1])[:, None] * inputs

    data, start = np.column_stack([features, y]), np.zeros(design.shape[1])
    results = [lpi_gd(data, gradient, start, nodes_per_axis=6, mean_labels=flag, vectorised=True) for flag in (0, 1)]
    np.testing.assert_allclose(results[1].solution, np.linalg.lstsq(design, y, rcond=None)[0], atol=3e-3)
    assert len(results[1].nodes) <= 6 ** features.shape[1] < len(results[0].nodes)
    with pytest.raises(InputError, match="a column of features"):
        solve(mean_labels=True)


def test_the_grid_follows_the_accuracy():
    sizes = []
    for accuracy in [1e-2, 1e-6, 1e-12]:
        result = solve(accuracy=accuracy)
        excess = (result.solution[0] - np.exp(3 * X).mean()) ** 2 / 2
        assert excess <= accuracy and result.excess_loss == pytest.approx(excess, rel=1e-3, abs=0)
        sizes.append(result.nodes_per_axis)
    assert sizes[0] < sizes[1] < sizes[2]
    assert solve(verify=False).evaluations < len(X) < solve().evaluations


def test_a_gradient_that_is_not_smooth_in_the_data_falls_back_to_them():
    # No grid has a node at 1, so all grids agree on a wrong answer.
    with pytest.warns(UserWarning, match="saves nothing.*exact gradients"):
        result = solve(np.tile([0, 1, np.pi], 100), lambda x, theta: theta - (x == 1))
    assert result.nodes_per_axis is None and result.solution == pytest.approx([1 / 3])


# Each loss and its derivative, in the linear prediction z.
LOSSES = {
    "logistic": (lambda z, y: np.logaddexp(0, z) - y * z, lambda z, y: expit(z) - y),
    "poisson": (lambda z, y: np.exp(z) - y * z, lambda z, y: np.exp(z) - y),
    "huber": (lambda z, y: np.hypot(1, z - y), lambda z, y: (z - y) / np.hypot(1, z - y)),
}
FEATURES = {
    "normal": lambda u: u,
    "skewed": np.exp,
    "outlier": lambda u: np.append(u[1:], 30),
    "income": lambda u: 5e4 + 2e4 * u,
    "timestamp": lambda u: 1.7e12 + 3e9 * u,
}


def regression(loss, feature):
    rng = np.random.default_rng(0)
    x = FEATURES[feature](rng.normal(size=4000))
    u = np.clip((x - x.mean()) / x.std(), -3, 3)
    y = {
        "logistic": rng.binomial(1, expit(u)),
        "poisson": rng.poisson(np.exp(4 + u / 2)),
        "huber": 100 + 20 * u + rng.standard_t(2, len(u)),
    }[loss]

    def gradient(rows, theta):
        features = np.column_stack([np.ones(len(rows)), rows[:, 0]])
        return LOSSES[loss][1](features @ theta, rows[:, 1])[:, None] * features

    return np.column_stack([x, y]), gradient


@pytest.mark.filterwarnings("ignore:LPI-GD saves nothing")
@pytest.mark.parametrize("feature", FEATURES)
@pytest.mark.parametrize("loss", LOSSES)
def test_raw_data_cost_at_most_three_exact_descents(loss, feature):
    data, gradient = regression(loss, feature)
    result = lpi_gd(data, gradient, [0, 0], vectorised=True)
    x, y = data.T
    z, u = result.solution[0] + result.solution[1] * x, (x - x.mean()) / x.std()
    improved = minimize(lambda step: LOSSES[loss][0](z + step[0] + step[1] * u, y).mean(), [0, 0], tol=1e-9)
    assert LOSSES[loss][0](z, y).mean() - improved.fun <= 1e-6

    # One row whose gradient is that of all rows leaves nothing to interpolate.
    passes = lpi_gd([0], lambda _, theta: gradient(data, theta).mean(axis=0), [0, 0]).evaluations
    assert result.evaluations <= 3 * passes * len(data)
    assert result.saving <= 1.5 * passes * len(data) / result.evaluations
    assert result.nodes_per_axis is not None or result.saving <= 1


@pytest.mark.filterwarnings("ignore:LPI-GD saves nothing")
@pytest.mark.parametrize("noise", [1, 0.18, 0.05, 0.01])
@pytest.mark.parametrize(("loss", "slope"), [("logistic", 1), ("logistic", 5), ("poisson", 0.5)])
def test_correlated_raw_columns_cost_at_most_five_times_the_passes_of_lbfgs(loss, slope, noise):
    rng, (value, derivative), losses = np.random.default_rng(0), LOSSES[loss], []
    size = rng.normal(5.7, 1.1, 1500)
    A = np.column_stack([np.ones(len(size)), size[:, None] * [1, 1, 0.6] + rng.normal(0, noise, (len(size), 3))])
    y = rng.binomial(1, expit(slope * (size - 6.4))) if loss == "logistic" else rng.poisson(np.exp(slope * size))

    def gradient(rows, theta):
        features = np.column_stack([np.ones(len(rows)), rows[:, :3]])
        return derivative(features @ theta, rows[:, 3])[:, None] * features

    def evaluate(theta):
        losses.append(value(A @ theta, y).mean())
        return losses[-1], derivative(A @ theta, y) @ A / len(y)

    minimum = minimize(evaluate, np.zeros(4), jac=True, method="L-BFGS-B", options={"ftol": 1e-14, "gtol": 1e-9}).fun
    passes = 1 + np.argmax(np.array(losses) <= minimum + 1e-6)
    result = lpi_gd(np.column_stack([A[:, 1:], y]), gradient, np.zeros(4), vectorised=True)
    assert value(A @ result.solution, y).mean() <= minimum + 1e-6
    assert result.evaluations <= 5 * passes * len(y)


def test_grids_that_mislead_the_probe_exhaust_the_budget():
    # One row in 20,000 has a gradient of its own, which no sample and no grid shows.
    data = np.append(np.random.default_rng(0).uniform(-1, 1, 19_999), 0.123)
    with pytest.warns(UserWarning, match="cost more than exact descent"):
        result = solve(data, lambda x, theta: theta - 1 - 2e4 * (x == 0.123)[:, None], vectorised=True)
    assert result.solution == pytest.approx([2]) and result.evaluations <= 3 * 5 * len(data)


@pytest.mark.parametrize("root", [np.sqrt, math.sqrt])
def test_a_gradient_that_is_undefined_beyond_the_data_falls_back_to_them(root):
    with pytest.warns(UserWarning, match="NaN or infinite beyond the data"):
        result = solve(gradient=lambda x, theta: theta - root(1 - x))
    assert result.solution == pytest.approx([np.sqrt(1 - X).mean()])


@pytest.mark.parametrize(
    ("columns", "per_axis", "degree"), [(1, 40, 9), (1, 40, 5), (2, 15, 3), (3, 9, 2), (4, 5, 1), (2, 3, 0)]
)
@pytest.mark.parametrize("labels", [0, 1, 2])
def test_the_weights_are_those_of_weighted_least_squares(columns, per_axis, degree, labels):
    data = np.random.default_rng(0).normal(size=(150, columns)) ** 3
    data[:, :labels] = data[:, :labels] > 0
    low, high = data.min(axis=0), data.max(axis=0)
    grid = np.array(list(np.ndindex((per_axis,) * columns))) + 1
    exponents = np.array([powers for powers in np.ndindex((degree + 1,) * columns) if sum(powers) <= degree])
    expected = np.zeros(len(grid))
    for position in per_axis * (0.1 + 0.8 * (data - low) / (high - low)):
        v = (grid - position) / (degree + 2)
        root = np.sqrt(np.maximum(1 - v * v, 0).prod(axis=1))
        expected += root * np.linalg.pinv(root[:, None] * (v[:, None] ** exponents).prod(axis=2))[0] / len(data)
    nodes, weights = _interpolation.weighted_nodes(data, per_axis, degree, low, high)
    found = np.zeros((per_axis,) * columns)
    found[tuple(np.rint(per_axis * (0.1 + 0.8 * (nodes - low) / (high - low)) - 1).astype(int).T)] = weights
    # The tables hold polynomials of degree 5 × `degree` + 2, whose rounding errors grow exponentially with it.
    np.testing.assert_allclose(found.ravel(), expected, rtol=0, atol=1e-11 if degree <= 5 else 1e-8)


@pytest.mark.parametrize(("per_axis", "degree"), [(5, 3), (12, 1), (40, 3), (40, 5)])
@pytest.mark.parametrize("label", ["none", "column", "mean"])
def test_moments_change_little_of_the_interpolation_error(per_axis, degree, label, monkeypatch):
    x = np.random.default_rng(0).normal(size=8000)
    y = (x + np.random.default_rng(1).normal(size=len(x)) > 0).astype(float)
    data = np.column_stack([y, x]) if label == "column" else x[:, None]

    def errors():
        limits = data.min(axis=0), data.max(axis=0)
        nodes, weights = _interpolation.weighted_nodes(data, per_axis, degree, *limits, y if label == "mean" else None)
        at, labels = {"none": (nodes[:, 0], 1), "column": nodes.T[::-1], "mean": nodes.T}[label]
        exact = 1 if label == "none" else y
        return [weights @ (labels * f(at)) - np.mean(exact * f(x)) for f in (lambda x: x ** (degree - 1), np.exp)]

    polynomial, condensed = errors()
    monkeypatch.setattr(_interpolation, "MOMENTS", len(x))  # No cell has enough rows to be condensed.
    row_by_row = errors()[1]
    assert abs(polynomial) < 1e-9 and 0 < abs(condensed - row_by_row) < 1e-3 * abs(row_by_row)


@pytest.mark.parametrize("columns", [1, 2])
def test_blocks_of_rows_give_the_same_weights(columns, monkeypatch):
    rng = np.random.default_rng(0)
    data, labels = rng.uniform(size=(7001, columns)), rng.uniform(size=7001)
    arguments = data, 8, 2, data.min(axis=0), data.max(axis=0), labels
    whole = _interpolation.weighted_nodes(*arguments)
    monkeypatch.setattr(_interpolation, "BLOCK_ROWS", 1000)
    for found, expected in zip(_interpolation.weighted_nodes(*arguments), whole):
        np.testing.assert_allclose(found, expected, rtol=1e-8)


def test_the_plot_shows_the_history():
    result = solve()
    left, right = result.plot("steps.png").axes
    np.testing.assert_array_equal(left.lines[0].get_ydata(), result.history[:, 0])
    assert right.lines[0].get_ydata()[0] == abs(result.solution[0]) and Path("steps.png").is_file()


def test_a_vectorised_gradient_gives_the_same_steps():
    result = solve(gradient=lambda x, theta: theta - np.exp(3 * x)[:, None], vectorised=True)
    np.testing.assert_allclose(result.history, solve().history)


def test_a_grid_that_costs_more_than_the_data_is_reported():
    with pytest.warns(UserWarning, match="saves nothing here"):
        assert solve(X[:50], nodes_per_axis=200).saving < 1


def test_a_coarse_fixed_grid_is_reported():
    with pytest.warns(UserWarning, match="raise or omit nodes_per_axis"):
        solve(nodes_per_axis=6)


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"data": [1, np.nan]}, "data contains NaN"),
        ({"data": []}, "data is empty"),
        ({"data": np.ones((9, 5))}, "1 to 4 columns"),
        ({"gradient": lambda x, theta: [1, 2]}, r"gradient has shape \(2,\)"),
        ({"gradient": lambda x, theta: None}, "found None"),
        ({"gradient": lambda x, theta: theta - np.sqrt(1 - x), "nodes_per_axis": 9}, "NaN.*beyond the data"),
        ({"gradient": lambda x, theta: theta - np.sqrt(x)}, r"NaN or infinite at the point -[\d.]+$"),
        ({"smoothness": 1, "convexity": 1e-12}, "above the limit"),
        ({"accelerated": "adam"}, "one of 'nesterov'"),
        ({"gradient": lambda x, theta: x - theta}, "strongly convex"),
        ({"smoothness": 0.1, "convexity": 0.1}, "did not converge"),
        ({"smoothness": 1, "convexity": 2}, "cannot exceed"),
        ({"nodes_per_axis": 10**8}, "exceed the limit"),
        ({"degree": 10}, "at most 9"),
    ],
)
def test_bad_input(changes, cause):
    with pytest.raises(InputError, match=cause):
        solve(**changes)
