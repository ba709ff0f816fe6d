"""Learning the mechanisms of eight nodes from samples, one layer for each node, and all effects between them."""

import math

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "learning",
    "method=gnn most-parents=5 network=additive nodes=8 samples=1000 steps=400 units=8",
    "error",
    within=0.25,
    replicates=20,
)
Array = NDArray[np.floating]
STATES = np.indices((2,) * 8).reshape(8, -1).T


def sigmoid(logits: Array) -> Array:
    return 1 / (1 + np.exp(-logits))


def messages(parents: int) -> Array:
    """Returns all configurations of a node's parents, as signs."""
    return 2.0 * np.indices((2,) * parents).reshape(parents, 2**parents).T - 1


def fit(rows: Array, seen: Array, rng: np.random.Generator) -> Array:
    """Fits P(1 | message) with a layer of eight units. `seen` holds the counts of 0 and 1."""
    inputs = rows.shape[1]
    both = rng.standard_normal((inputs + 1, 8)) / math.sqrt(inputs + 1)
    parameters = [both[:-1], both[-1], rng.standard_normal(8) / math.sqrt(8), np.zeros(1)]
    moments = [(np.zeros_like(part), np.zeros_like(part)) for part in parameters]
    weights, bias, readout, last = parameters
    for step in range(1, 401):
        hidden = np.tanh(rows @ weights + bias)
        gradients = (seen.sum(axis=0) * sigmoid(hidden @ readout + last) - seen[1]) / 1000
        inner = gradients[:, None] * readout * (1 - hidden**2)
        found = [rows.T @ inner, inner.sum(axis=0), hidden.T @ gradients, gradients.sum(keepdims=True)]
        size = 0.025 * (1 + math.cos(math.pi * (step - 1) / 400)) / (1 - 0.9**step)
        for part, slope, (mean, square) in zip(parameters, found, moments, strict=True):
            mean += 0.1 * (slope - mean)
            square += 0.01 * (slope**2 - square)
            part -= size * mean / (np.sqrt(square / (1 - 0.99**step)) + 1e-8)
    return sigmoid(np.tanh(rows @ weights + bias) @ readout + last)


def factors(tables: list[Array], places: list[NDArray[np.intp]]) -> Array:
    """Returns the probability of each node's value in each state of all nodes."""
    ones = np.array([table[index] for table, index in zip(tables, places, strict=True)])
    return np.where(STATES.T, ones, 1 - ones)


def effects(tables: list[Array], places: list[NDArray[np.intp]]) -> Array:
    """Returns P(j=1|do(i=1)) − P(j=1|do(i=0)) for all i and j."""
    found, all_factors = [], factors(tables, places)
    for cause in range(8):
        law = np.delete(all_factors, cause, axis=0).prod(axis=0)
        fractions = [(law * (STATES[:, cause] == x)) @ STATES / law[STATES[:, cause] == x].sum() for x in (0, 1)]
        found.append(fractions[1] - fractions[0])
    return np.array(found)[~np.eye(8, dtype=bool)]


def run(rng: np.random.Generator) -> float:
    """Returns the root-mean-square error of all effects."""
    tables: list[Array] = [rng.uniform(0.1, 0.9, 1)]
    places, learnt = [np.zeros(256, np.intp)], list[Array]()
    for node in range(1, 8):
        own = np.flatnonzero(rng.random(node) < 0.6)
        own = rng.permutation(own if len(own) else [rng.integers(node)])[:5]
        sizes = 1.5 / math.sqrt(len(own)) * rng.standard_normal(len(own))
        tables.append(sigmoid(messages(len(own)) @ sizes + 0.5 * rng.standard_normal()))
        places.append(STATES[:, own] @ 2 ** np.arange(len(own))[::-1])
    counts = rng.multinomial(1000, factors(tables, places).prod(axis=0))
    for node, table in enumerate(tables):
        of_values = [counts * (STATES[:, node] == x) for x in (0, 1)]
        seen = np.array([np.bincount(places[node], of_value, len(table)) for of_value in of_values], float)
        rows = messages(len(table).bit_length() - 1)
        learnt.append(fit(rows, seen, rng) if node else seen[1] / 1000)
    errors = effects(learnt, places) - effects(tables, places)
    return float(np.sqrt((errors**2).mean()))
