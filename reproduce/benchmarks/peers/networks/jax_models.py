"""Both models in JAX, with the whole step under one `jit`."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

import jax
import numpy as np
from jax import Array, lax
from jax import numpy as jnp
from workloads import EPSILON, RATE, ConvNet, Transformer, Workload, parameters

Tensors = dict[str, Array]
# The parameters, Adam's two moments and the number of steps.
State = tuple[Tensors, Tensors, Tensors, Array]


def transformer(model: Transformer, p: Tensors, tokens: Array) -> Array:
    cos, sin = (function(model.angles()).astype(np.float32) for function in (np.cos, np.sin))
    causal = np.tri(model.context, dtype=bool)

    def rotate(x: Array) -> Array:
        pairs = x.reshape(*x.shape[:-1], -1, 2)
        a, b = pairs[..., 0], pairs[..., 1]
        return jnp.concatenate((a * cos - b * sin, a * sin + b * cos), -1)

    def norm(x: Array, gain: Array) -> Array:
        return x * lax.rsqrt(jnp.mean(x * x, -1, keepdims=True) + EPSILON) * gain

    x = 8 * p["embedding"][tokens.reshape(-1)]
    for index in range(model.layers):
        attention, mlp = f"blocks.{index}.attention", f"blocks.{index}.mlp"
        h = norm(x, p[f"{attention}.gain"])
        q, k, v = (
            (h @ p[f"{attention}.{name}"].T).reshape(*tokens.shape, model.heads, -1).swapaxes(1, 2)
            for name in ("query", "key", "value")
        )
        scores = rotate(q) @ rotate(k).swapaxes(2, 3) / q.shape[-1] ** 0.5
        h = jax.nn.softmax(jnp.where(causal, scores, -jnp.inf)) @ v
        x = x + h.swapaxes(1, 2).reshape(x.shape) @ p[f"{attention}.output"].T
        x = x + jax.nn.relu(norm(x, p[f"{mlp}.gain"]) @ p[f"{mlp}.up"].T) @ p[f"{mlp}.down"].T
    return norm(x, p["gain"]) @ p["head"].T


def convnet(model: ConvNet, p: Tensors, images: Array) -> Array:
    x = images.transpose(0, 2, 3, 1)
    for index in range(len(model.channels)):
        if index > 0:
            # This is faster than `reduce_window`, whose gradient is not vectorised.
            height, width = x.shape[1] // 2, x.shape[2] // 2
            x = x[:, : 2 * height, : 2 * width].reshape(len(x), height, 2, width, 2, -1).max((2, 4))
        weights = p[f"blocks.{index}.convolution"].transpose(2, 3, 1, 0)
        x = lax.conv_general_dilated(x, weights, (1, 1), "SAME", dimension_numbers=("NHWC", "HWIO", "NHWC"))
        x = x - x.mean((0, 1, 2))
        slope = p[f"blocks.{index}.gain"] * lax.rsqrt((x * x).mean((0, 1, 2)) + EPSILON)
        x = jax.nn.relu(x * slope + p[f"blocks.{index}.bias"])
    return x.mean((1, 2)) @ p["head"].T + p["bias"]


def stepper(workload: Workload) -> Callable[[], float]:
    """Return a function that takes a step of Adam and returns the loss before it."""

    def loss(p: Tensors, x: Array, targets: Array) -> Array:
        logits = transformer(workload, p, x) if isinstance(workload, Transformer) else convnet(workload, p, x)
        return -jnp.take_along_axis(jax.nn.log_softmax(logits), targets.reshape(-1, 1), 1).mean()

    @partial(jax.jit, donate_argnums=0)
    def update(state: State, x: Array, targets: Array) -> tuple[State, Array]:
        p, m, v, steps = state
        value, g = jax.value_and_grad(loss)(p, x, targets)
        rate, correction = RATE / (1 - 0.9 ** (steps + 1)), 1 / (1 - 0.999 ** (steps + 1))
        m = {name: 0.9 * m[name] + 0.1 * g[name] for name in p}
        v = {name: 0.999 * v[name] + 0.001 * g[name] ** 2 for name in p}
        p = {name: p[name] - rate * m[name] / (jnp.sqrt(v[name] * correction) + 1e-8) for name in p}
        return (p, m, v, steps + 1), value

    tensors = {name: jnp.array(x) for name, x in parameters(workload).items()}
    first, second = (jax.tree.map(jnp.zeros_like, tensors) for _ in range(2))
    state = (tensors, first, second, jnp.float32(0))
    batch = [jnp.array(x) for x in workload.batch()]

    def step() -> float:
        nonlocal state
        state, value = update(state, *batch)
        return float(value)

    return step
