"""MSPD against linear programming, its error bound and its input checks."""

import re
import warnings

import networkx as nx
import numpy as np
import pytest
from scipy.optimize import linprog
from sklearn.datasets import load_diabetes

from reproduce import InputError
from reproduce.methods import mspd

FUNCTIONS = [lambda x, c=c: np.sign(x - c) for c in [-0.5, 0.3, 0.9]]


def solve(subgradients=FUNCTIONS, **changes):
    settings = {"graph": nx.path_graph(3), "dimension": 1, "radius": 1, "lipschitz": 1, "accuracy": 0.2}
    return mspd(subgradients, **{**settings, **changes})


@pytest.mark.parametrize("version", ["journal", "conference"])
def test_least_absolute_deviations(version):
    rng = np.random.default_rng(0)
    A = rng.normal(size=(8, 2))
    A /= np.linalg.norm(A, axis=1, keepdims=True)
    b = A @ [0.6, -0.5] + 0.1 * rng.normal(size=8)
    minimum = -linprog(-b / 8, A_eq=A.T, b_eq=[0, 0], bounds=(-1, 1), method="highs").fun  # The dual problem.
    functions = [lambda x, i=i: np.sign(A[i] @ x - b[i]) * A[i] for i in range(8)]
    result = solve(functions, graph=nx.cycle_graph(8), dimension=2, accuracy=0.05, version=version)
    assert 0 <= np.abs(A @ result.solution - b).mean() - minimum <= 0.05 < np.abs(b).mean() - minimum
    assert result.eigengap == pytest.approx(np.sin(np.pi / 8) ** 2)
    assert np.abs(A @ result.solution - b).mean() - minimum <= result.error_bound <= 0.05


@pytest.mark.filterwarnings("error")
def test_the_error_bound_is_the_theorems():
    # The path of three nodes has the eigengap 1/3.
    schedule = {"accuracy": None, "outer": 40, "inner": 20, "radius": 2}
    assert solve(**schedule).error_bound == pytest.approx(2 * (3**0.5 / 40 + 3**-0.5 / 20))
    assert solve(**schedule, version="conference").error_bound == pytest.approx(2 * 3**0.5 * (1 / 40 + 1 / 20))
    assert solve(**schedule, step_factor=0.5).error_bound == np.inf


def test_the_last_iterates_are_the_last_term_of_each_nodes_mean():
    shorter, longer = (solve(accuracy=None, outer=outer, inner=20) for outer in [39, 40])
    assert longer.last_iterates == pytest.approx(40 * longer.local_solutions - 39 * shorter.local_solutions)
    assert longer.last_iterates == pytest.approx(np.full((3, 1), 0.3), abs=0.05)


@pytest.mark.parametrize(("momentum", "relaxation"), [(0, 1), (0.4, 1.2)])
def test_our_options_follow_their_definitions_and_void_the_bound(momentum, relaxation) -> None:
    laplacian = nx.laplacian_matrix(nx.path_graph(3)).toarray() / 3
    x = previous = dual = np.zeros(3)  # Here the dual variable is in units of subgradients.
    for t in range(40):
        step = 3**-0.5 * (1 - t / 40) ** 2
        dual, previous, move = dual - relaxation * laplacian @ (2 * x - previous) / step, x, x - previous
        for m in range(20):
            x = np.clip((m * x + 2 * (previous + step * (dual - np.sign(x - [-0.5, 0.3, 0.9])))) / (m + 2), -1, 1)
        x = np.clip(x + momentum * move, -1, 1)
    result = solve(accuracy=None, outer=40, inner=20, decay=2, momentum=momentum, relaxation=relaxation)
    assert result.last_iterates[:, 0] == pytest.approx(x, abs=1e-9)
    assert x == pytest.approx(0.3, abs=0.01)
    assert result.error_bound == np.inf
    with pytest.raises(InputError, match="decay"):
        solve(decay=-1)


def test_a_solution_that_is_worse_than_the_start_is_reported():
    X, y = load_diabetes(return_X_y=True, scaled=False)

    def regression(X, radius):
        X = np.column_stack([X, np.ones(len(X))])
        A, b = X.reshape(34, 13, 11), y.reshape(34, 13)
        result = mspd(
            lambda x: np.einsum("nmd,nm->nd", A, np.sign(np.einsum("nmd,nd->nm", A, x) - b)) / 13,
            nx.karate_club_graph(),
            dimension=11,
            radius=radius,
            lipschitz=np.linalg.norm(X, axis=1).max(),
            outer=200,
            inner=10,
            vectorised=True,
        )
        return np.abs(X @ result.solution - y).mean() - np.abs(y).mean()

    with pytest.warns(UserWarning, match="higher than that of the starting point 0.*standardise") as caught:
        change = regression(X, 1000)
    assert 0.9 * change <= float(re.search(r"at least (\S+)", str(caught[0].message))[1]) <= 1.01 * change
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert regression((X - X.mean(axis=0)) / X.std(axis=0), 1000) < -100


@pytest.mark.parametrize(
    ("options", "warning"),
    [
        ({"step_factor": 30}, "solution's loss is at least .* point 0; reduce step_factor$"),
        ({"step_factor": 30, "decay": 2, "momentum": 0.4}, "last_iterates is better; use that, or reduce step_factor$"),
        ({"step_factor": 5, "outer": 70}, "loss of last_iterates is at least .* use solution"),
    ],
)
def test_a_step_size_that_is_too_large_is_named(options, warning):
    data = np.array([[-0.9], [-0.7], [0.4], [0.5], [0.6]])
    settings = {"graph": nx.path_graph(5), "accuracy": None, "outer": 500, "inner": 4, "vectorised": True, **options}
    with pytest.warns(UserWarning, match=warning) as caught:
        result = solve(lambda x: np.sign(x - data), **settings)
    start, mean, last = (np.abs(x - data).mean() for x in (0, result.solution, result.last_iterates.mean()))
    message = str(caught[0].message)
    assert (mean < start, last < start) == ("use solution" in message, "use that" in message)


def test_the_plot_shows_the_history():
    result = solve(version="conference", graph=nx.path_graph(3))
    [line] = result.plot().axes[0].lines
    assert line.get_xdata()[-1] == result.rounds and line.get_ydata()[-1] == result.solution[0]


def test_a_schedule_that_guarantees_nothing_is_reported():
    with pytest.warns(UserWarning, match=r"the error bound, 0.539, is no better than .* 0, 0.333; .*raise outer"):
        solve(accuracy=None, outer=5, inner=3)


def test_all_forms_of_a_graph_agree():
    expected, named = solve().history, nx.path_graph("cab")
    for graph in [named, nx.adjacency_matrix(named), [[1, 2, 0], [2, 0, 1], [0, 1, 0]]]:
        np.testing.assert_array_equal(solve(graph=graph).history, expected)
    np.testing.assert_array_equal(solve(dict(sorted(zip("cab", FUNCTIONS))), graph=named).history, expected)


@pytest.mark.filterwarnings("ignore:the error bound")
def test_a_schedule_of_your_own():
    result = solve(accuracy=None, outer=5, inner=3)
    assert (result.rounds, result.messages, result.evaluations, result.history.shape) == (5, 20, 15, (5, 1))


def all_nodes(x):
    x -= [[-0.5], [0.3], [0.9]]  # A callback may overwrite its argument.
    return np.sign(x)


def test_a_vectorised_callback_gives_the_same_steps():
    np.testing.assert_array_equal(solve(all_nodes, vectorised=True).history, solve().history)


@pytest.mark.parametrize("schedule", [{}, {"accuracy": None, "outer": 5, "inner": 3}])
@pytest.mark.parametrize("callback", [{}, {"subgradients": all_nodes, "vectorised": True}])
def test_an_understated_lipschitz_constant_is_reported(schedule, callback):
    with pytest.warns(UserWarning, match="lipschitz is at least 1") as caught:
        assert solve(lipschitz=0.5, **schedule, **callback).error_bound == np.inf
    assert caught[0].filename == __file__


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"graph": nx.Graph({"a": ["b"], "c": []})}, "disconnected.*'a' and 'c'"),
        ({"graph": nx.path_graph(3, nx.DiGraph)}, "undirected"),
        ({"graph": np.ones((3, 2))}, r"shape \(3, 2\)"),
        ({"graph": np.full((3, 3), np.nan)}, "NaN"),
        ({"graph": nx.path_graph(5000)}, "2 to 4096 nodes"),
        ({"graph": nx.path_graph(4)}, "4 nodes, found 3"),
        ({"subgradients": [np.sign, np.sign, lambda x: np.nan]}, "node 2 contains NaN"),
        ({"subgradients": [np.sign, np.sum, np.sign], "dimension": 2}, "node 1 has shape"),
        ({"subgradients": all_nodes}, "pass vectorised=True"),
        ({"vectorised": True}, "one function for all nodes"),
        ({"subgradients": np.ravel, "vectorised": True}, r"shape \(3,\); expected \(3, 1\)"),
        ({"subgradients": lambda x: x + [[0], [np.inf], [0]], "vectorised": True}, "node 1 contains NaN"),
        ({"radius": -1}, "radius must be"),
        ({"accuracy": 1e-300}, "above the limit"),
        ({"outer": 3}, "either accuracy"),
        ({"version": "2019"}, "version must be"),
    ],
)
def test_bad_input(changes, cause):
    with pytest.raises(InputError, match=cause):
        solve(**changes)
