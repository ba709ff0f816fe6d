"""The maximum margin against scikit-learn and linear programming, and its input checks."""

import numpy as np
import pytest
from scipy.optimize import linprog
from sklearn.datasets import load_digits
from sklearn.svm import SVC

from reproduce import InputError
from reproduce.methods import max_margin


def test_the_direction_is_that_of_a_hard_margin_svm():
    X, y = load_digits(n_class=2, return_X_y=True)
    # Mirroring the data makes the SVM's intercept zero.
    svm = SVC(kernel="linear", C=1e6, tol=1e-8).fit(np.vstack([X, -X]), np.append(y, 1 - y))
    result = max_margin(X, y, [svm.coef_])
    assert result.angles[0] < 1e-4
    assert result.margin == pytest.approx(1 / np.linalg.norm(svm.coef_), rel=1e-5)
    assert set(result.support) == set(svm.support_ % len(X))


def test_separability_agrees_with_linear_programming():
    rng, y, outcomes = np.random.default_rng(0), np.tile([-1, 1], 5), set()
    for trial in range(100):
        X = rng.normal(size=(10, 5)).round(trial % 2 * 8)  # Integers give ties and dependent rows.
        program = linprog(np.zeros(5), -y[:, None] * X, -np.ones(10), bounds=(None, None), method="highs")
        outcomes.add(program.success)
        if program.success:
            result = max_margin(X, y, [program.x])
            assert (y * (X @ result.direction)).min() == pytest.approx(result.margin)
            assert result.margins[0] <= result.margin + 1e-9
        else:
            with pytest.raises(InputError, match="not linearly separable"):
                max_margin(X, y)
    assert outcomes == {False, True}


def test_your_own_iterates():
    result = max_margin([[2, 0], [-3, 0]], ["yes", "no"], [[0, 0], [1, 1], [-1, 0]])
    np.testing.assert_allclose(result.angles, [np.nan, np.pi / 4, np.pi])
    np.testing.assert_allclose(result.margins, [np.nan, np.sqrt(2), -3])


def test_an_intercept():
    result = max_margin([[1], [3]], [0, 1], intercept=True)
    np.testing.assert_allclose(result.direction / result.margin, [1, -2])
    assert result.angles[-1] < result.angles[100] < result.angles[10]


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        (([[1], [3]], [0, 1]), "through the origin; try intercept=True"),
        (([[0], [0]], [0, 1]), "not linearly separable"),
        (([[1], [np.nan]], [0, 1]), r"X contains NaN.*\[1, 0\]"),
        (([[1], [-1]], [0, np.nan]), "y contains NaN"),
        (([[1], [-1]], ["a", None]), "missing labels"),
        (([["a"], ["b"]], [0, 1]), "X must be an array of real numbers"),
        (([1, -1], [0, 1]), "X has shape"),
        (([[1], [-1]], [0, 1, 1]), "each of the 2 rows"),
        ((np.eye(3), [0, 1, 2]), "2 classes in y, found 3"),
        ((np.eye(2), [0, 1], np.eye(3)), r"iterates has shape \(3, 3\); expected \(any, 2\)"),
    ],
)
def test_bad_input(arguments, cause):
    with pytest.raises(InputError, match=cause):
        max_margin(*arguments)
