"""LPI-GD against scikit-learn and closed forms, its warnings and its input checks."""

import numpy as np
import pytest
from scipy.special import expit
from sklearn.linear_model import LogisticRegression, PoissonRegressor

from reproduce import InputError
from reproduce.methods import lpi_gd

X = np.random.default_rng(0).uniform(-1, 1, 5000)


def solve(data=X, gradient=lambda x, theta: theta - np.exp(3 * x), **settings):
    return lpi_gd(data, gradient, [0], **settings)


@pytest.mark.parametrize("accelerated", [False, True])
@pytest.mark.parametrize("link", [expit, np.exp])
def test_generalised_linear_models(link, accelerated):
    rng, mean, calls = np.random.default_rng(1), link(1.5 + X), []
    y = rng.binomial(1, mean) if link is expit else rng.poisson(mean)
    model = LogisticRegression(C=1e12, tol=1e-10) if link is expit else PoissonRegressor(alpha=0, tol=1e-10)
    model.fit(X[:, None], y)

    def gradient(row, theta):
        calls.append(1)
        return (link(theta[0] + theta[1] * row[0]) - row[1]) * np.array([1, row[0]])

    result = lpi_gd(np.column_stack([X, y]), gradient, [0, 0], accuracy=1e-7, accelerated=accelerated)
    np.testing.assert_allclose(result.solution, np.append(model.intercept_, model.coef_), atol=3e-3)
    assert result.evaluations == len(calls) and result.saving > 1


def test_the_grid_follows_the_accuracy():
    sizes = []
    for accuracy in [1e-2, 1e-6, 1e-12]:
        result = solve(accuracy=accuracy)
        excess = (result.solution[0] - np.exp(3 * X).mean()) ** 2 / 2
        assert excess <= accuracy and result.excess_loss == pytest.approx(excess, rel=1e-3, abs=0)
        sizes.append(result.nodes_per_axis)
    assert sizes[0] < sizes[1] < sizes[2]
    assert solve(verify=False).evaluations == solve().evaluations - len(X)


def test_a_gradient_that_is_not_smooth_in_the_data_falls_back_to_them():
    # No grid has a node at 1, so all grids agree on a wrong answer.
    with pytest.warns(UserWarning, match="saves nothing.*exact gradients"):
        result = solve(np.tile([0, 1, np.pi], 100), lambda x, theta: theta - (x == 1))
    assert result.nodes_per_axis is None and result.solution == pytest.approx([1 / 3])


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
        ({"gradient": lambda x, theta: theta - np.sqrt(1 - x)}, "NaN.*beyond the data"),
        ({"gradient": lambda x, theta: x - theta}, "strongly convex"),
        ({"smoothness": 0.1, "convexity": 0.1}, "did not converge"),
        ({"smoothness": 1, "convexity": 2}, "cannot exceed"),
        ({"nodes_per_axis": 10**8}, "exceed the limit"),
        ({"degree": 6}, "at most 5"),
    ],
)
def test_bad_input(changes, cause):
    with pytest.raises(InputError, match=cause):
        solve(**changes)
