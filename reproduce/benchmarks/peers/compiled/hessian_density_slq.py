"""Training a tanh network on digits to a loss of 0.6, then 120 Lanczos steps with exact Hessian–vector products."""

import math

import numpy as np
from data import digits
from scipy.linalg import eigh_tridiagonal  # type: ignore[import-untyped]
from work import Cell, Peer, Work

from compiled import F64, Ints, compiled, kernel
from compiled.shared import exp

HIDDEN, BATCH, SAMPLES, PRODUCTS, ITERATES = 16, 25, 1000, 120, 20
FIRST, SECOND, PARAMETERS = 65 * HIDDEN, (65 + HIDDEN + 1) * HIDDEN, 1482
# Activations are features × samples, with a last row of ones for the bias, so every loop is long.


@compiled
def layers(point: F64) -> tuple[F64, F64, F64]:
    first, second, third = point[:FIRST], point[FIRST:SECOND], point[SECOND:]
    return first.reshape(HIDDEN, 65), second.reshape(HIDDEN, HIDDEN + 1), third.reshape(10, HIDDEN + 1)


@kernel
def tanh(values: F64) -> None:
    for i in range(len(values)):
        values[i] = 1 - 2 / (exp(2 * values[i]) + 1)


@compiled
def forward(point: F64, x: F64) -> tuple[F64, F64, F64]:
    """Returns the hidden activations and the class probabilities."""
    w1, w2, w3 = layers(point)
    h1, h2 = np.ones((HIDDEN + 1, x.shape[1])), np.ones((HIDDEN + 1, x.shape[1]))
    tanh(np.dot(w1, x, h1[:HIDDEN]).reshape(-1))
    tanh(np.dot(w2, h1, h2[:HIDDEN]).reshape(-1))
    p, total = w3 @ h2, np.zeros(x.shape[1])
    for j in range(10):
        for n in range(len(total)):
            p[j, n] = exp(p[j, n])
            total[n] += p[j, n]
    for j in range(10):
        for n in range(len(total)):
            p[j, n] /= total[n]
    return h1, h2, p


@kernel
def through_tanh(values: F64, h: F64) -> None:
    for j in range(HIDDEN):
        for n in range(h.shape[1]):
            values[j, n] *= 1 - h[j, n] * h[j, n]


@compiled
def backward(point: F64, h1: F64, h2: F64, p: F64, classes: Ints) -> tuple[F64, F64, F64]:
    """Returns the gradients of the mean loss with respect to the pre-activations."""
    _, w2, w3 = layers(point)
    g3 = p / len(classes)
    for n in range(len(classes)):
        g3[classes[n], n] -= 1 / len(classes)
    g2 = w3[:, :HIDDEN].copy().T @ g3
    through_tanh(g2, h2)
    g1 = w2[:, :HIDDEN].copy().T @ g2
    through_tanh(g1, h1)
    return g1, g2, g3


@compiled
def gradient(point: F64, x: F64, classes: Ints) -> F64:
    h1, h2, p = forward(point, x)
    g1, g2, g3 = backward(point, h1, h2, p, classes)
    return np.concatenate(((g1 @ x.T).ravel(), (g2 @ h1.T).ravel(), (g3 @ h2.T).ravel()))


@compiled
def train(point: F64, x: F64, classes: Ints, orders: Ints) -> F64:
    """Trains in place and returns the last iterates. The loss is evaluated every ten steps."""
    iterates, rows = np.zeros((ITERATES, PARAMETERS)), x.T.copy()
    for step in range(len(orders)):
        if step % 10 == 0:
            p, loss = forward(point, x)[2], 0.0
            for n in range(SAMPLES):
                loss -= math.log(p[classes[n], n])
            if loss <= 0.6 * SAMPLES:
                break
        point -= 0.2 * gradient(point, rows[orders[step]].T, classes[orders[step]])
        iterates[step % ITERATES] = point
    return iterates


@kernel
def second_order(out: F64, other: F64, h: F64, tangent: F64, curvature: F64) -> None:
    """Sets out ← (out + other) tanh′ + curvature · tangent."""
    for j in range(HIDDEN):
        for n in range(SAMPLES):
            out[j, n] = (out[j, n] + other[j, n]) * (1 - h[j, n] * h[j, n]) + curvature[j, n] * tangent[j, n]


@compiled
def lanczos(point: F64, x: F64, classes: Ints, probe: F64) -> tuple[F64, F64, F64]:
    """Returns the Lanczos basis, reorthogonalised twice, and the tridiagonal matrix."""
    h1, h2, p = forward(point, x)
    _, g2, g3 = backward(point, h1, h2, p, classes)
    _, w2, w3 = layers(point)
    w2, w3 = w2[:, :HIDDEN].copy(), w3[:, :HIDDEN].copy()
    c1, c2 = -2 * h1[:HIDDEN] * (w2.T @ g2), -2 * h2[:HIDDEN] * (w3.T @ g3)
    t1, t2, d1, d2, other, zero = [np.zeros((HIDDEN, SAMPLES)) for _ in range(6)]
    d3, mean = np.zeros((10, SAMPLES)), np.zeros(SAMPLES)
    basis, diagonal, beside = np.zeros((PRODUCTS + 1, PARAMETERS)), np.zeros(PRODUCTS), np.zeros(PRODUCTS)
    basis[0] = probe / np.linalg.norm(probe)
    for k in range(PRODUCTS):
        v1, v2, v3 = layers(basis[k])
        through_tanh(np.dot(v1, x, t1), h1)
        second_order(np.dot(v2, h1, t2), np.dot(w2, t1, other), h2, zero, zero)
        np.dot(v3, h2, d3)
        np.dot(w3, t2, other[:10])
        mean[:] = 0
        for j in range(10):
            for n in range(SAMPLES):
                d3[j, n] += other[j, n]
                mean[n] += p[j, n] * d3[j, n]
        for j in range(10):
            for n in range(SAMPLES):
                d3[j, n] = p[j, n] * (d3[j, n] - mean[n]) / SAMPLES
        second_order(np.dot(w3.T, d3, d2), np.dot(v3[:, :HIDDEN].copy().T, g3, other), h2, t2, c2)
        second_order(np.dot(w2.T, d2, d1), np.dot(v2[:, :HIDDEN].copy().T, g2, other), h1, t1, c1)
        image = basis[k + 1]
        r1, r2, r3 = layers(image)
        np.dot(d1, x.T, r1)
        np.dot(d2, h1.T, r2)[:, :HIDDEN] += g2 @ t1.T
        np.dot(d3, h2.T, r3)[:, :HIDDEN] += g3 @ t2.T
        diagonal[k] = image @ basis[k]
        for _ in range(2):
            image -= (basis[: k + 1] @ image) @ basis[: k + 1]
        beside[k] = np.linalg.norm(image)
        image /= beside[k]
    return basis[:PRODUCTS], diagonal, beside[:-1]


def run(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the fraction of the last gradients' energy in the span of the top ten eigenvectors."""
    images, classes = digits(rng, SAMPLES)
    x, point = np.vstack([images.T, np.ones(SAMPLES)]).copy(), np.zeros(PARAMETERS)
    for layer in layers(point):
        layer[:, :-1] = rng.normal(0, (layer.shape[1] - 1) ** -0.5, layer[:, :-1].shape)
    orders = rng.permuted(np.tile(np.arange(SAMPLES), (10, 1)), axis=1).reshape(-1, BATCH)
    iterates = train(point, x, classes, orders)
    basis, diagonal, beside = lanczos(point, x, classes, rng.standard_normal(PARAMETERS))
    top = eigh_tridiagonal(diagonal, beside)[1][:, -10:].T @ basis
    gradients = np.array([gradient(iterate, x, classes) for iterate in iterates])
    return float(((gradients @ top.T) ** 2).sum() / (gradients**2).sum())


CELL = "inputs=raw loss=0.6 network=plain noise=on parameters=1482 pixels=64 products=120 samples=1000 step-size=0.2"
PEERS = [Peer(Work("evolution", CELL, "concentration", 0.15, replicates=5, size="full", case="full"), run)]
