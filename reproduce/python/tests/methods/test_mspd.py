"""MSPD against linear programming, and its input checks."""

import networkx as nx
import numpy as np
import pytest
from scipy.optimize import linprog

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


def test_all_forms_of_a_graph_agree():
    expected, named = solve().history, nx.path_graph("cab")
    for graph in [named, nx.adjacency_matrix(named), [[1, 2, 0], [2, 0, 1], [0, 1, 0]]]:
        np.testing.assert_array_equal(solve(graph=graph).history, expected)
    np.testing.assert_array_equal(solve(dict(sorted(zip("cab", FUNCTIONS))), graph=named).history, expected)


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
        solve(lipschitz=0.5, **schedule, **callback)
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
