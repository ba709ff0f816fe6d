"""The multi-step primal–dual method for non-smooth decentralised optimisation (Scaman et al., 2018 and 2019)."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Callable, Literal

import numpy as np

from .._program import InputError, StrPath
from ._checks import Array, check_integer, check_positive, finite_array, real_array, warn
from ._gossip import Gossip, read_graph
from ._plots import plot_history
from ._progress import show_progress

if TYPE_CHECKING:
    from matplotlib.figure import Figure

MAX_CALLS = 10**8
MAX_CHECK_CALLS = 32

Subgradient = Callable[[Array], Any]


@dataclass(frozen=True, eq=False)
class MspdResult:
    """The solution of MSPD and its cost."""

    solution: Array
    """The mean over nodes and iterations, which the theorem bounds. The counts exclude this last averaging."""
    local_solutions: Array = field(repr=False)
    """Each node's own mean over the iterations."""
    history: Array = field(repr=False)
    """`solution` after each outer iteration."""
    rounds: int
    """The communication rounds. In each, every node sends one vector to each neighbour."""
    messages: int
    """The vectors sent by all nodes together."""
    evaluations: int
    """The subgradients evaluated by each node, without the at most 64 that compare the result with the start."""
    eigengap: float
    """γ: the smallest non-zero eigenvalue of the graph's Laplacian, divided by the largest."""
    error_bound: float = math.inf
    """The theorem's bound on the excess loss of `solution` over the minimum in the ball.

    It is infinite if the theorem does not apply: an option departs from the paper, or the subgradients
    contradict `lipschitz`.
    """
    last_iterates: Array = field(default_factory=lambda: np.empty((0, 0)), repr=False)
    """Each node's last iterate. It has no guarantee, but with `decay` it is often far better than a mean."""

    def plot(self, path: StrPath | None = None) -> Figure:
        """Draws `history` against the communication rounds, and saves the figure if a path is given."""
        rounds = np.linspace(0, self.rounds, len(self.history) + 1)[1:]
        return plot_history(rounds, "communication rounds", self.history, path)


def mspd(
    subgradients: Iterable[Subgradient] | Mapping[Any, Subgradient] | Subgradient,
    graph: Any,
    *,
    dimension: int,
    radius: float,
    lipschitz: float,
    accuracy: float | None = None,
    outer: int | None = None,
    inner: int | None = None,
    version: Literal["journal", "conference"] = "journal",
    step_factor: float = 1.0,
    decay: float = 0.0,
    momentum: float = 0.0,
    relaxation: float = 1.0,
    vectorised: bool = False,
) -> MspdResult:
    """Minimises the mean of the nodes' convex functions over a ball around 0, simulating the network in this process.

    The result holds the mean of all iterates, which the theorem bounds, and each node's last iterate.

    It warns if the solution is no better than the starting point 0, or if `outer` and `inner` guarantee nothing. If
    an option departs from the paper, it also checks the last iterates.

    Args:
        subgradients: For each node, a function from x to a subgradient: in the graph's order, or keyed by node.
        graph: A connected, undirected networkx graph or adjacency matrix, of at most 4,096 nodes. Weights are ignored.
        dimension: The length of x.
        radius: The radius R of the ball.
        lipschitz: A bound L on the root mean square of the functions' Lipschitz constants.
        accuracy: The excess loss ε to guarantee, which takes at least 4 (RL/ε)² subgradients per node.
        outer: The number of gossip steps T, instead of `accuracy`.
        inner: The number of subgradient steps M after each, instead of `accuracy`.
        version: "journal" gossips once per outer iteration; "conference" uses Chebyshev acceleration, and
            our correction of that paper's misprinted dual step size.
        step_factor: A factor on the theorem's primal step size. The guarantee needs 1, and much larger values
            can end worse than the start.
        decay: The power p in a further factor (1 − t/T)ᵖ for outer iteration t. The paper and its guarantee have 0.
            With p > 0, use `last_iterates`.
        momentum: The fraction β of its previous move that a node repeats after each outer iteration. The paper and
            its guarantee have 0.
        relaxation: A further factor ω on the dual step size. The paper and its guarantee have 1.
        vectorised: Whether `subgradients` is one function for all nodes, which is much faster. It takes a matrix with
            each node's x as a row, in the graph's order, and returns their subgradients in the same shape.
    """
    check_integer(1, dimension=dimension, outer=outer, inner=inner)
    check_positive(radius=radius, lipschitz=lipschitz, accuracy=accuracy, step_factor=step_factor, decay=decay or None)
    check_positive(momentum=momentum or None, relaxation=relaxation)
    if version not in ("journal", "conference"):
        raise InputError(f"version must be 'journal' or 'conference', found {version!r}")
    nodes, adjacency = read_graph(graph)
    oracle = _vectorised_oracle(subgradients) if vectorised else _node_by_node_oracle(subgradients, nodes)
    plain = Gossip.plain(adjacency)
    if accuracy is not None and outer is None and inner is None:
        outer, inner = _schedule(version, radius * lipschitz / accuracy, plain.eigengap, len(nodes))
    elif accuracy is not None or outer is None or inner is None:
        raise InputError("pass either accuracy, or both outer and inner")
    gossip = plain if version == "journal" else plain.accelerated()

    # Row i belongs to node i. `step` is the paper's η/n, and `dual` its ηY.
    step = step_factor * radius / lipschitz * math.sqrt(gossip.eigengap)
    x, previous, dual, total = np.zeros((4, len(nodes), dimension))
    history, largest_squares = np.empty((outer, dimension)), np.zeros(len(nodes))
    with show_progress("mspd", "steps", outer * inner) as progress:
        for t in range(outer):
            dual -= relaxation * (gossip.matrix @ (2 * x - previous))
            move, previous, centre = x - previous, x, x + dual
            for m in range(inner):
                g = oracle(x.copy())
                squares = _squared_norms(g)
                if not math.isfinite(squares.sum()):
                    for node, row in zip(nodes, g):
                        finite_array(f"the subgradient of node {node!r}", row)
                np.maximum(largest_squares, squares, out=largest_squares)
                x = (m * x + 2 * (centre - step * g)) / (m + 2)
                _project(x, radius)
                progress.advance()
            total += x
            if momentum:
                x += momentum * move
                _project(x, radius)
            history[t] = total.mean(axis=0) / (t + 1)
            factor = (1 - 1 / (outer - t)) ** decay
            step, dual = factor * step, factor * dual

    root_gap = math.sqrt(gossip.eigengap)
    inner_constant = root_gap if version == "journal" else 1 / root_gap
    has_guarantee = step_factor == relaxation == 1 and decay == momentum == 0
    bound = radius * lipschitz * (1 / (root_gap * outer) + inner_constant / inner) if has_guarantee else math.inf
    observed = math.sqrt(largest_squares.mean())
    if observed > lipschitz * (1 + 1e-6):
        effect = "the step size may be too large" if accuracy is None else "the accuracy is not guaranteed"
        warn(f"{effect}: the subgradients show that lipschitz is at least {observed:.4g}")
        bound = math.inf
    rounds = outer * gossip.rounds
    messages = rounds * int(adjacency.sum())
    result = MspdResult(history[-1], total / outer, history, rounds, messages, outer * inner, plain.eigengap, bound, x)
    if step_factor > 1 or relaxation > 1 or momentum:
        remedy = "reduce " + ("step_factor" if step_factor > 1 else "momentum and relaxation")
    else:
        more_work = "raise outer and inner" if accuracy is None else "ask for a smaller accuracy"
        remedy = f"standardise the data, reduce the radius, or {more_work}"
    _warn_if_useless(oracle, result, radius, remedy, is_tuned=not has_guarantee, has_own_schedule=accuracy is None)
    return result


def _warn_if_useless(
    oracle: Callable[[Array], Array],
    result: MspdResult,
    radius: float,
    remedy: str,
    is_tuned: bool,
    has_own_schedule: bool,
) -> None:
    def subgradient(x: Array) -> Array:
        return np.asarray(oracle(np.tile(x, (len(result.last_iterates), 1))).mean(axis=0))

    def failure(x: Array) -> str | None:
        low, high = _loss_change(lambda t: float(subgradient(t * x) @ x), float(first @ x))
        verdict = f"at least {low:.3g} higher than" if low > 0 else "about the same as"
        return f"{verdict} that of the starting point 0" if high >= 0 else None

    first, bound = subgradient(np.zeros_like(result.solution)), result.error_bound
    # By convexity, no point of the ball improves on 0 by more than this.
    initial = radius * float(np.linalg.norm(first))
    if initial == 0:
        return
    # Also by convexity, some node's last iterate is at least as bad as their mean.
    of_solution, of_last = failure(result.solution), failure(result.last_iterates.mean(axis=0)) if is_tuned else None
    if of_solution and is_tuned and not of_last:
        warn(f"the solution's loss is {of_solution}, but the mean of last_iterates is better; use that, or {remedy}")
    elif of_solution:
        guarantee = f", and its error bound is {bound:.3g}" if bound < math.inf else ""
        warn(f"the solution's loss is {of_solution}{guarantee}; {remedy}")
    elif of_last:
        warn(f"the loss of last_iterates is {of_last}; use solution, or {remedy}")
    elif has_own_schedule and initial <= bound < math.inf:
        warn(f"the error bound, {bound:.3g}, is no better than that of the starting point 0, {initial:.3g}; {remedy}")


def _loss_change(derivative: Callable[[float], float], first: float) -> tuple[float, float]:
    """Returns bounds on f(1) − f(0) for a convex f whose derivative at 0 is `first`.

    The derivative increases, so its left and right Riemann sums enclose its integral. They are refined until the change
    is certainly negative.
    """
    points, values = np.array([0.0, 1.0]), np.array([first, derivative(1)])
    while values[1:] @ np.diff(points) >= 0 and len(points) < MAX_CHECK_CALLS:
        worst = int((np.diff(points) * np.diff(values)).argmax())
        middle = float(points[worst : worst + 2].mean())
        points, values = np.insert(points, worst + 1, middle), np.insert(values, worst + 1, derivative(middle))
    return float(values[:-1] @ np.diff(points)), float(values[1:] @ np.diff(points))


def _schedule(version: str, ratio: float, eigengap: float, nodes: int) -> tuple[int, int]:
    """Returns the published T and M for `ratio` = RL/ε."""
    root_gap = math.sqrt(eigengap)
    outer, inner = (2 * ratio / root_gap, 2 * ratio * root_gap) if version == "journal" else (4 * ratio, 4 * ratio)
    if (calls := nodes * outer * max(inner, 1)) > MAX_CALLS:
        raise InputError(
            f"this accuracy needs {calls:.1e} subgradients, above the limit of {MAX_CALLS:.0e}; "
            "standardise the data, reduce the radius, allow a larger error, or pass outer and inner instead"
        )
    # Rounding in the eigengap must not add an iteration.
    return math.ceil(outer * (1 - 1e-12)), math.ceil(inner * (1 - 1e-12))


def _project(rows: Array, radius: float) -> None:
    rows *= (radius / np.maximum(radius, np.sqrt(_squared_norms(rows))))[:, None]


def _squared_norms(rows: Array) -> Array:
    return np.asarray(np.einsum("ij,ij->i", rows, rows))


def _vectorised_oracle(function: Any) -> Callable[[Array], Array]:
    if not callable(function):
        raise InputError("with vectorised=True, subgradients must be one function for all nodes")
    return lambda x: real_array("the matrix of subgradients", function(x), x.shape)


def _node_by_node_oracle(subgradients: Any, nodes: list[Any]) -> Callable[[Array], Array]:
    """Joins the nodes' functions into one that maps a row per node to a subgradient per node."""
    functions = list(subgradients) if isinstance(subgradients, Iterable) else [subgradients]
    if len(functions) != len(nodes):
        hint = "; pass vectorised=True if one function serves all nodes" if len(functions) == 1 else ""
        raise InputError(
            f"expected one subgradient function for each of {len(nodes)} nodes, found {len(functions)}{hint}"
        )
    if isinstance(subgradients, Mapping):
        functions = [subgradients.get(node) for node in nodes]
    for node, function in zip(nodes, functions):
        if not callable(function):
            raise InputError(f"node {node!r} has no subgradient function")
    names = [f"the subgradient of node {node!r}" for node in nodes]

    def oracle(x: Array) -> Array:
        g = np.empty_like(x)
        for i, (name, function, row) in enumerate(zip(names, functions, x)):
            g[i] = real_array(name, function(row), row.shape)
        return g

    return oracle
