"""The maximum margin against scikit-learn and linear programming, and its input checks."""

import tracemalloc
import warnings
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
from scipy import sparse
from scipy.optimize import linprog, nnls
from scipy.special import expit
from sklearn.datasets import load_digits, load_wine
from sklearn.feature_extraction.text import TfidfTransformer
from sklearn.svm import SVC

from reproduce import InputError
from reproduce.methods import _hard_margin, _logistic_sgd, _signed_rows, _sparse_newton, max_margin

pytestmark = pytest.mark.filterwarnings("ignore:.*SGD still misclassifies")


def test_the_direction_is_that_of_a_hard_margin_svm():
    X, y = load_digits(n_class=2, return_X_y=True)
    # Mirroring the data makes the SVM's intercept zero.
    svm = SVC(kernel="linear", C=1e6, tol=1e-8).fit(np.vstack([X, -X]), np.append(y, 1 - y))
    result = max_margin(X, y, [svm.coef_])
    assert result.angles[0] < 1e-4
    assert result.margin == pytest.approx(1 / np.linalg.norm(svm.coef_), rel=1e-5)
    assert set(result.support) == set(svm.support_ % len(X))


@pytest.mark.parametrize("scales", [1, [1e12, 1, 1e-6, 1e5, 1]])
def test_separability_agrees_with_linear_programming(scales):
    rng, y, outcomes = np.random.default_rng(0), np.tile([-1, 1], 5), set()
    for trial in range(100):
        X = rng.normal(size=(10, 5)).round(trial % 2 * 8)  # Integers give ties and dependent rows.
        program = linprog(np.zeros(5), -y[:, None] * X, -np.ones(10), bounds=(None, None), method="highs")
        outcomes.add(program.success)
        if program.success:
            result = max_margin(X * scales, y, [program.x / scales])
            assert (y * (X * scales @ result.direction)).min() == pytest.approx(result.margin)
            assert result.margins[0] <= result.margin * (1 + 1e-9)
        else:
            with pytest.raises(InputError, match="not linearly separable"):
                max_margin(X * scales, y)
    assert outcomes == {False, True}


@pytest.mark.parametrize(("count", "dimension", "rank"), [(400, 8, 8), (60, 50, 50), (40, 300, 300), (60, 200, 10)])
@pytest.mark.parametrize("form", [np.array, sparse.coo_matrix])
def test_the_margin_is_that_of_non_negative_least_squares(count, dimension, rank, form):
    rng = np.random.default_rng(0)
    X = rng.normal(size=(count, rank)) @ rng.normal(size=(rank, dimension))
    X[-5:] = X[:5]
    y = np.sign(X @ rng.normal(size=dimension))
    z = nnls(np.vstack([X.T * y, np.ones(count)]), np.append(np.zeros(dimension), 1))[0]
    result = max_margin(form(X), y, epochs=0)
    np.testing.assert_allclose(result.margin * result.direction, X.T * y @ z / z.sum(), atol=1e-8)
    np.testing.assert_allclose((y * (X @ result.direction))[result.support], result.margin)
    assert result.iterates.shape == (0, dimension)


@pytest.mark.parametrize("noise_columns", [0, 100])
def test_a_timestamp_does_not_hide_the_margin(noise_columns):
    rng, y = np.random.default_rng(0), np.repeat([-1, 1], 20)
    X = np.column_stack([y * rng.uniform(1, 2, 40), rng.normal(size=(40, noise_columns))])
    times = 1.7 + rng.uniform(0, 0.03, 40)
    result = max_margin(np.column_stack([X, 1e12 * times]), y, intercept=True, epochs=0)
    # From about this scale on, the timestamp's weight adds nothing to the norm.
    expected = max_margin(np.column_stack([X, 1e4 * times]), y, intercept=True, epochs=0)
    assert result.margin == pytest.approx(expected.margin, rel=1e-6) and result.margin >= 1


def test_a_margin_below_rounding_is_not_called_overlap():
    with pytest.raises(InputError, match="are separable, but rounding"):
        max_margin(1.7e15 + np.arange(6)[:, None], [0, 0, 0, 1, 1, 1], intercept=True)


@pytest.mark.parametrize("gram_rows", [2500, 100])
def test_sparse_data_stay_sparse(gram_rows, monkeypatch):
    monkeypatch.setattr(_signed_rows, "MAX_SPARSE_GRAM", gram_rows)
    rng, y = np.random.default_rng(0), np.tile([-1, 1], 250)
    X = sparse.csr_matrix((np.ones(10_000), (np.arange(10_000) // 20, rng.zipf(1.2, 10_000) % 50_000)), (500, 50_000))
    tracemalloc.start()
    try:
        result = max_margin(X, y, intercept=True, epochs=50)
        with pytest.raises(InputError, match="not linearly separable"):
            max_margin(sparse.vstack([X, X[7]]), np.append(y, -y[7]))
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < 2 * result.iterates.nbytes  # A dense X would take ten times as much.
    used = np.unique(X.indices)
    monkeypatch.setattr(_signed_rows, "MAX_SPARSE_DENSITY", 0)
    expected = max_margin(X[:, used].toarray(), y, intercept=True, epochs=50)
    np.testing.assert_allclose([result.margin, result.step_size], [expected.margin, expected.step_size], rtol=1e-7)
    np.testing.assert_allclose(result.angles, expected.angles, rtol=1e-6)


def short_texts(count=1200):
    """Returns the word counts of messages of which many are so short that they repeat or depend on each other."""
    rng, frequency = np.random.default_rng(0), 1 / np.arange(1, 5001)
    y = np.where(rng.random(count) < 0.15, 1, -1)
    rows = np.repeat(np.arange(count), np.where(y > 0, rng.integers(15, 40, count), rng.integers(0, 12, count)))
    words = rng.choice(5000, len(rows), p=frequency / frequency.sum())
    words += 5000 * ((y[rows] > 0) & (rng.random(len(rows)) < 1 / 3))
    return sparse.csr_matrix((np.ones(len(rows)), (rows, words))), y


TEXT_FEATURES = {
    "counts": lambda X: X,
    "TF-IDF": lambda X: TfidfTransformer().fit_transform(X),
    "an array": lambda X: X.toarray(),
    "more rows than columns": lambda X: X[:, np.r_[:200, 5000:5400]],
    "a column of large numbers": lambda X: sparse.hstack([X, 1000 * np.asarray(X.sum(axis=1))]),
}


@pytest.mark.parametrize("features", TEXT_FEATURES)
@pytest.mark.parametrize("passes", [_hard_margin.PASSES_PER_DIGIT, 1])
def test_short_texts_need_no_dense_solver(features, passes, monkeypatch):
    monkeypatch.setattr(_hard_margin, "PASSES_PER_DIGIT", passes)  # With one pass, Newton steps take over.
    if passes > 1 and features in ("counts", "TF-IDF"):
        monkeypatch.delattr(_hard_margin, "augmented_lagrangian")
    monkeypatch.delattr(_hard_margin, "dual_active_set")
    monkeypatch.delattr(_hard_margin, "_block_pivoting")
    monkeypatch.setattr(_sparse_newton, "MAX_NEWTON_STEPS", 150)
    X, y = short_texts()
    X = TEXT_FEATURES[features](X)
    result = max_margin(X, y, intercept=True, epochs=0)
    rows = sparse.csr_matrix(sparse.diags(1.0 * y) @ sparse.hstack([sparse.csr_matrix(X), np.ones((len(y), 1))]))
    assert (rows @ result.direction).min() == pytest.approx(result.margin, rel=1e-8)
    # No margin exceeds the distance from 0 to the convex hull of any rows.
    support = rows[result.support]
    support = support[:, np.unique(support.indices)].toarray()
    z = nnls(np.vstack([support.T, np.ones(len(support))]), np.append(np.zeros(support.shape[1]), 1))[0]
    assert np.linalg.norm(z @ support) / z.sum() == pytest.approx(result.margin, rel=1e-6)


def test_contradictory_short_texts_need_no_dense_solver(monkeypatch):
    monkeypatch.delattr(_hard_margin, "dual_active_set")
    X, y = short_texts()
    with pytest.raises(InputError, match="through the origin; try intercept=True"):
        max_margin(X, y, epochs=0)  # Some messages are empty.
    with pytest.raises(InputError, match="not linearly separable"):
        max_margin(sparse.vstack([X, X[:20]]), np.append(y, -y[:20]), intercept=True, epochs=0)


def test_the_dense_solver_takes_over_with_a_warning(monkeypatch):
    X, y = short_texts(300)
    expected = max_margin(X, y, intercept=True, epochs=0)
    monkeypatch.setattr(_hard_margin, "PASSES_PER_DIGIT", 1)
    monkeypatch.setattr(_sparse_newton, "MAX_NEWTON_STEPS", 2)
    monkeypatch.setattr(_hard_margin, "MAX_QUICK_SIDE", 100)
    with pytest.warns(UserWarning, match="continues with a dense solver"):
        result = max_margin(X, y, intercept=True, epochs=0)
    np.testing.assert_allclose(result.direction, expected.direction, rtol=0, atol=1e-7)


@pytest.mark.parametrize("scale", [1e-30, 1, 1e30])
@pytest.mark.parametrize("shape", [(300, 500), (500, 300)])
def test_the_spectral_norm_of_a_sparse_matrix(shape, scale):
    X = sparse.random(*shape, 0.02, "csr", random_state=0)
    X.data -= 0.5  # No singular value then stands out.
    norm = _signed_rows.SignedRows(scale * X).spectral_norm()
    assert norm / scale == pytest.approx(np.linalg.norm(X.toarray(), 2), rel=1e-12)


@pytest.mark.parametrize("count", [1, 4, 11])
def test_the_margins_of_your_own_iterates_on_sparse_rows(count):
    X, y = short_texts(100)
    X = sparse.hstack([X, np.ones((len(y), 1))])
    iterates = np.asfortranarray(np.random.default_rng(0).normal(size=(count, X.shape[1])))
    expected = (y[:, None] * (X @ iterates.T)).min(axis=0) / np.linalg.norm(iterates, axis=1)
    np.testing.assert_allclose(max_margin(X, y, iterates).margins, expected, rtol=1e-12)


def test_a_sparse_data_frame():
    frame = pd.DataFrame([[2.0, 0], [0, -2]]).astype(pd.SparseDtype(float, 0))
    assert max_margin(frame, [1, 0], epochs=1).margin == pytest.approx(np.sqrt(2))


@pytest.mark.parametrize("batch", [1, 3, 50, 1000])
@pytest.mark.parametrize("step_size", [None, 0.3])
@pytest.mark.parametrize(("dimension", "form"), [(5, np.array), (320, np.array), (5, sparse.csr_matrix)])
def test_sgd_is_the_plain_loop(batch, step_size, dimension, form):
    X = np.random.default_rng(0).normal(size=(300, dimension))
    y = np.sign(X[:, 0])
    result = max_margin(form(X), y, epochs=3, batch=batch, step_size=step_size, seed=1)
    rng, w = np.random.default_rng(1), np.zeros(dimension)
    step_size = step_size or 4 / np.linalg.norm(X, 2) ** 2
    for iterate in result.iterates:
        for rows in np.split(rng.permutation(y[:, None] * X), range(batch, len(X), batch)):
            w = w + step_size * expit(-rows @ w) @ rows
        np.testing.assert_allclose(iterate, w, rtol=0, atol=1e-10 * np.linalg.norm(w))


def test_slices_and_memory_layouts_do_not_change_the_result(monkeypatch):
    X = np.random.default_rng(0).normal(size=(30, 4)).round(1)
    y, coo = X[:, 0] > -0.05, sparse.coo_matrix(X)
    expected = max_margin(X, y, intercept=True, epochs=20)
    # Each entry is stored as two halves, in descending order of the columns.
    halves = np.repeat(X[:, ::-1] / 2, 2), np.tile([3, 3, 2, 2, 1, 1, 0, 0], 30), 8 * np.arange(31)
    unsorted = sparse.csr_matrix(halves)
    monkeypatch.setattr(_logistic_sgd, "SLICE_ENTRIES", 450)
    for form in [np.asfortranarray(X), np.repeat(X, 2, axis=1)[:, ::2], X.astype(">f8"), coo, unsorted]:
        result = max_margin(form, y, intercept=True, epochs=20)
        for name in ("direction", "iterates", "angles", "margins"):
            np.testing.assert_allclose(getattr(result, name), getattr(expected, name), rtol=0, atol=1e-10)
    np.testing.assert_array_equal(unsorted.toarray(), X)
    assert unsorted.nnz == 2 * X.size


def test_a_last_iterate_that_misclassifies_rows_is_reported():
    X, y = load_wine(return_X_y=True)
    with pytest.warns(UserWarning, match="misclassifies .* of 178 rows.*standardise") as caught:
        result = max_margin(X, y == 1, intercept=True)
    wrong = np.sum((X @ result.iterates[-1, :-1] + result.iterates[-1, -1] > 0) != (y == 1))
    assert f"misclassifies {wrong} of" in str(caught[0].message)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert max_margin((X - X.mean(axis=0)) / X.std(axis=0), y == 1, intercept=True).margins[-1] > 0


def test_the_plot_shows_angles_and_margins():
    result = max_margin([[1], [3]], [0, 1], intercept=True)
    left, right = result.plot("margin.png").axes
    np.testing.assert_array_equal(
        [left.lines[0].get_ydata(), right.lines[0].get_ydata()], [result.angles, result.margins]
    )
    assert Path("margin.png").is_file()
    with pytest.raises(InputError, match="no iterates"):
        max_margin([[1], [-1]], [0, 1], epochs=0).plot()


def test_tiny_angles_are_accurate():
    result = max_margin([[2, 0], [-3, 0]], [1, 0], [[1, 1e-12], [1, 2e-3]])
    np.testing.assert_allclose(result.angles, np.arctan([1e-12, 2e-3]), rtol=1e-9)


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
        ((sparse.csr_matrix([[1, 0], [0, np.inf]]), [0, 1]), r"X contains NaN.*\[1, 1\]"),
        ((sparse.eye(2, 2_000_000), [0, 1]), "pass fewer epochs"),
        (([[1], [-1]], [0, np.nan]), "y contains NaN"),
        (([[1], [-1]], ["a", None]), "missing labels"),
        (([["a"], ["b"]], [0, 1]), "X must be an array of real numbers"),
        (([1, -1], [0, 1]), "X has shape"),
        (([[1], [-1]], [0, 1, 1]), "each of the 2 rows"),
        ((np.eye(2), [True, True]), "2 classes in y, found 1"),
        ((np.eye(3), [0, 1, 2]), "2 classes in y, found 3"),
        ((np.eye(2), [0, 1], np.eye(3)), r"iterates has shape \(3, 3\); expected \(any, 2\)"),
    ],
)
def test_bad_input(arguments, cause):
    with pytest.raises(InputError, match=cause):
        max_margin(*arguments)


@pytest.mark.parametrize("intercept", [False, True])
def test_empty_columns_change_nothing(intercept):
    rng = np.random.default_rng(0)
    X, y, columns = rng.normal(size=(6, 8)), np.arange(6) % 2, np.arange(8) * 1000 + 3
    wide = np.zeros((6, 9000))
    wide[:, columns] = X
    found, expected = (max_margin(it, y, intercept=intercept, epochs=50) for it in (sparse.csr_matrix(wide), X))
    kept = np.append(columns, 9000) if intercept else columns
    np.testing.assert_allclose(found.direction[kept], expected.direction, atol=1e-9)
    np.testing.assert_allclose(found.iterates[:, kept], expected.iterates, atol=1e-9)
    np.testing.assert_allclose(found.angles, expected.angles, atol=1e-9)
    assert np.count_nonzero(found.iterates[-1]) == len(kept)

    # A user's iterate may have weights in empty columns, which count towards its norm.
    iterate = found.direction + (np.arange(len(found.direction)) == 0)
    own = max_margin(sparse.csr_matrix(wide), y, [iterate], intercept=intercept)
    assert (own.angles[0], own.margins[0]) == pytest.approx((np.pi / 4, found.margin / np.sqrt(2)))


def test_too_many_hashed_features_are_refused():
    rows, width = np.arange(300), 2**31 - 1
    X = sparse.csr_matrix((np.ones(300), (rows, width - 1 - rows)), shape=(300, width))
    with pytest.raises(InputError, match="2,147,483,647 columns.*hash to fewer features"):
        max_margin(X, rows % 2, epochs=0)
