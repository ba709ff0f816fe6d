"""How the weights of residual networks h ← h + δ σ(A h + b) scale with the depth L (Cohen et al., 2021)."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from numbers import Real
from typing import TYPE_CHECKING, Any, Callable

import numpy as np

from .._program import InputError, StrPath
from ._checkpoints import read_layers
from ._checks import Array, check_integer, finite_array
from ._plots import new_figure
from ._power_law import Exponent, fit_exponent

if TYPE_CHECKING:
    from matplotlib.figure import Figure

# Our conventions for naming a regime. The paper reads α = 0.7 and β = 0.2 as α + β = 1 with β > 0.
TOLERANCE = 0.2
ZERO_BETA = 0.1
SHUFFLE_ENTRIES = 2**16


@dataclass(frozen=True, eq=False)
class Scaling:
    """The exponents of power laws in the depth. All norms are Frobenius norms.

    The weights are *smooth* if `increment_slope` is below −0.2, and *rough* if it is above. A condition counts only if
    it holds for the whole confidence interval. The thresholds are ours, not the paper's. `regime` is one of these:

    - "neural ODE": smooth, α + β = 1 ± 0.2 and β = 0 ± 0.1.
    - "linear ODE": smooth, α + β = 1 ± 0.2 and β > 0.1. With ReLU, the limit stays non-linear.
    - "ODE": smooth and α + β = 1 ± 0.2, but β meets neither condition, or δ differs between layers.
    - "identity": smooth, and α + β > 1.2.
    - "unbounded": smooth, and α + β < 0.8.
    - "diffusive": rough, and δ (Σ ‖Aₖ‖²)^½ has the exponent 0 ± 0.2. A stochastic limit needs this scaling, but does
      not follow from it.
    - "smooth" or "rough": no other condition is met.
    - "inconclusive": the interval of `increment_slope` contains −0.2. Add depths or seeds.
    """

    regime: str
    """The limit that the confidence intervals support, or "inconclusive"."""
    alpha: Exponent
    """α in δ ∝ L^−α."""
    beta: Exponent
    """β in max ‖A‖ ∝ L^−β."""
    alpha_plus_beta: Exponent
    increment_slope: Exponent
    """The exponent of max ‖Aₖ₊₁ − Aₖ‖ / max ‖Aₖ‖: −1 for smooth weights, 0 for noise and NaN for equal layers."""
    squares_slope: Exponent
    """The exponent of (Σ ‖Aₖ‖²)^½, which is 0 for Brownian increments."""
    depths: Array
    measurements: dict[str, Array] = field(repr=False)
    """The four fitted quantities, with one value per model."""

    def plot(self, path: StrPath | None = None) -> Figure:
        """Draws each quantity against the depth, with its fit, and saves the figure if a path is given."""
        with new_figure(path, height=6) as figure:
            figure.suptitle(f"Regime: {self.regime}")
            depths = np.sort(self.depths)
            for axes, (name, values) in zip(figure.subplots(2, 2).flat, self.measurements.items()):
                slope = fit_exponent(self.depths, values)
                axes.plot(self.depths, values, "o")
                if values.all():
                    factor = np.exp(np.log(values / self.depths**slope.value).mean())
                    axes.semilogy(depths, factor * depths**slope.value)
                    axes.set_ylim(values.min() / 2, values.max() * 2)
                axes.set_xscale("log", base=2)
                axes.set(xlabel="depth L", ylabel=name, title=f"slope {slope}")
        return figure


def depth_scaling(
    models: Iterable[Any], pattern: str | None = None, *, scale: float | str | Callable[[int], float] | None = None
) -> Scaling:
    """Fits the paper's exponents to trained networks of several depths. Intervals need at least three networks.

    Args:
        models: Models, state dictionaries or checkpoint paths, as for `read_layers`. Depths may repeat.
        pattern: The name of the weights A, with `*` for the layer number.
        scale: The factor δ: a number, a tensor's name or pattern, or a function of the depth. The default is 1.
            If δ differs between layers, |δₖ| Aₖ is measured as in the paper, so that α is 0 and β includes δ.
    """
    if isinstance(models, Mapping) and all(hasattr(tensor, "shape") for tensor in models.values()) and pattern:
        models = [models]
    if isinstance(models, (str, os.PathLike)) or hasattr(models, "state_dict"):
        models = [models]
    rows, is_layered = [], False
    for model in models.values() if isinstance(models, Mapping) else models:
        layers = _layer_matrix(model, pattern, minimum=2)
        deltas = _deltas(model, scale, len(layers))
        is_layered |= bool(np.ptp(deltas) > 0)
        layers *= deltas[:, None]
        if not layers.any():
            raise InputError(f"the weights or the scale of the model of depth {len(layers)} are zero; train it first")
        rows.append([len(layers), deltas[0], *_norms(layers)])
    if len(distinct := {row[0] for row in rows}) < 2:
        raise InputError(f"expected at least 2 depths, found {len(distinct)}; use layer_smoothness for one model")

    # So far, the norms include δ.
    depths, delta, largest, increment, squares = np.array(rows).T
    delta = np.ones(len(rows)) if is_layered else delta
    alpha, beta, total = (fit_exponent(1 / depths, values) for values in (delta, largest / delta, largest))
    increment_slope, squares_slope = fit_exponent(depths, increment), fit_exponent(depths, squares / delta)
    if increment_slope.high < -TOLERANCE or not increment.any():
        regime = _smooth_regime(total, None if is_layered else beta)
    elif increment_slope.low > -TOLERANCE:
        regime = "diffusive" if _is_near(fit_exponent(depths, squares), 0, TOLERANCE) else "rough"
    else:
        regime = "inconclusive"
    measurements = {
        "scale": delta,
        "maximum norm": largest / delta,
        "increment ratio": increment,
        "root sum of squares": squares / delta,
    }
    return Scaling(regime, alpha, beta, total, increment_slope, squares_slope, depths.astype(int), measurements)


@dataclass(frozen=True)
class Smoothness:
    """How much neighbouring layers of one model resemble each other, with shuffled layers as the control."""

    depth: int
    roughness: float
    """Σ ‖Aₖ₊₁ − Aₖ‖², divided by its mean over all orders: near 0 if smooth, and 1 if the order does not matter."""
    shuffled: tuple[float, float]
    """The range of `roughness` in the central 95 % of the shuffles."""
    p_value: float
    """The fraction of orders that are at least as smooth as the model's own."""
    increment_ratio: float
    """The paper's max ‖Aₖ₊₁ − Aₖ‖ / max ‖Aₖ‖, which is about √2 for independent layers of mean zero."""


def layer_smoothness(model: Any, pattern: str | None = None, *, shuffles: int = 9999, seed: int = 0) -> Smoothness:
    """Tests whether one model's weights change smoothly across layers. `read_layers` describes the first arguments.

    One depth gives no exponent and no limit. Weights that are indexed by a block's hidden units can look rough even
    if all blocks compute the same function, because the order of those units is arbitrary.
    """
    check_integer(1, shuffles=shuffles)
    layers = _layer_matrix(model, pattern, minimum=3)
    if (layers == layers[0]).all():
        raise InputError("all layers are equal, so shuffling changes nothing; are they tied or untrained?")
    depth, (_, increment_ratio, _) = len(layers), _norms(layers)
    layers -= layers.mean(axis=0)
    gram = layers @ layers.T

    squares = gram.diagonal()
    distances = ((squares[:, None] - 2 * gram + squares) / (2 * gram.trace())).ravel()

    def roughness(orders: Array) -> Array:
        return np.asarray(distances.take(depth * orders[:, :-1] + orders[:, 1:]).sum(axis=1))

    own, rng = float(roughness(np.arange(depth)[None])[0]), np.random.default_rng(seed)
    control, size = np.empty(shuffles), max(1, SHUFFLE_ENTRIES // depth)
    for part in np.split(control, range(size, shuffles, size)):
        orders = np.tile(np.arange(depth), (len(part), 1))
        part[:] = roughness(rng.permuted(orders, axis=1, out=orders))
    low, high = np.quantile(control, [0.025, 0.975]).tolist()
    p_value = (1 + int(np.sum(control <= own + 1e-12))) / (1 + shuffles)
    return Smoothness(depth, own, (low, high), p_value, increment_ratio)


def _layer_matrix(model: Any, pattern: str | None, minimum: int) -> Array:
    layers = read_layers(model, pattern)
    if len(layers) < minimum:
        raise InputError(f"expected at least {minimum} layers, found {len(layers)}; `*` stands for the layer number")
    return np.array([layer.ravel() for layer in layers])


def _norms(layers: Array) -> tuple[float, float, float]:
    """Returns the maximum norm, the maximum increment divided by it, and the root sum of squares."""
    largest = max(float(np.linalg.norm(layer)) for layer in layers)
    increment = max(float(np.linalg.norm(b - a)) for a, b in zip(layers, layers[1:]))
    return largest, increment / largest, float(np.linalg.norm(layers))


def _deltas(model: Any, scale: float | str | Callable[[int], float] | None, depth: int) -> Array:
    if scale is None:
        return np.ones(1)
    if not isinstance(scale, (str, Real)) and not callable(scale):
        raise InputError(f"scale must be a number, a tensor's name or a function of the depth, found {scale!r}")
    values = read_layers(model, scale) if isinstance(scale, str) else scale(depth) if callable(scale) else scale
    deltas = finite_array("scale", values).ravel()
    if len(deltas) not in (1, depth):
        raise InputError(f"scale has {len(deltas)} entries; expected one, or one for each of the {depth} layers")
    return np.asarray(np.abs(deltas))


def _is_near(exponent: Exponent, value: float, tolerance: float) -> bool:
    return value - tolerance <= exponent.low and exponent.high <= value + tolerance


def _smooth_regime(total: Exponent, beta: Exponent | None) -> str:
    if total.low > 1 + TOLERANCE:
        return "identity"
    if total.high < 1 - TOLERANCE:
        return "unbounded"
    if not _is_near(total, 1, TOLERANCE):
        return "smooth"
    if beta is not None and _is_near(beta, 0, ZERO_BETA):
        return "neural ODE"
    return "linear ODE" if beta is not None and beta.low > ZERO_BETA else "ODE"
