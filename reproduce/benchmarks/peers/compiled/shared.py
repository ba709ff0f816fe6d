"""Vectorisable elementary functions and random numbers. numba's own `exp` and `tanh` are scalar calls to libm."""

import math

import numpy as np

from compiled import F32, F64, Ints, Words, kernel

f32 = np.float32
LANES = 64
TAYLOR = tuple(1 / math.factorial(power) for power in range(13))


@kernel
def exp(x: float) -> float:
    """Returns eˣ to a relative error of about 1e-15 for moderate x."""
    x = min(max(x, -700.0), 700.0)
    k = np.floor(x * (1 / math.log(2)) + 0.5)
    r = x - k * math.log(2)
    c, r2 = TAYLOR, r * r
    r4 = r2 * r2
    low = c[0] + c[1] * r + (c[2] + c[3] * r) * r2
    middle = c[4] + c[5] * r + (c[6] + c[7] * r) * r2
    high = c[8] + c[9] * r + (c[10] + c[11] * r) * r2 + c[12] * r4
    return (low + (middle + high * r4) * r4) * float(np.int64((np.int64(np.int32(k)) + 1023) << 52).view(np.float64))


@kernel
def sigmoid(x: float) -> float:
    """Returns 1 / (1 + e⁻ˣ). As in our program, a rational approximation of eʳ lets one division serve both."""
    x = min(max(x, -700.0), 64.0)
    k = np.floor(0.5 - x * (1 / math.log(2)))
    r = -x - k * math.log(2)
    square = r * r
    even = 1 + square * (0.11110789540903851 + square * 0.0009917419657173956)
    odd = r * (0.5 + square * (0.013887281037853989 + square * 3.304200739576927e-5))
    power = float(np.int64((np.int64(np.int32(k)) + 1023) << 52).view(np.float64))
    return (even - odd) / (power * (even + odd) + (even - odd))


@kernel
def exp32(x: np.float32) -> np.float32:
    """Returns eˣ in single precision, for x < 88."""
    x = max(x, f32(-80))
    k = np.floor(x * f32(1 / math.log(2)) + f32(0.5))
    r = x - k * f32(math.log(2))
    tail = f32(TAYLOR[3]) + r * (f32(TAYLOR[4]) + r * (f32(TAYLOR[5]) + r * f32(TAYLOR[6])))
    return (f32(1) + r * (f32(1) + r * (f32(0.5) + r * tail))) * np.int32((np.int32(k) + 127) << 23).view(np.float32)


@kernel
def tanh32(x: np.float32) -> np.float32:
    """Returns tanh x in single precision, by the [9/8] Padé approximant. The absolute error is below 1e-5."""
    x = min(max(x, f32(-6.3)), f32(6.3))
    s = x * x
    above = f32(34459425) + s * (f32(4729725) + s * (f32(135135) + s * (f32(990) + s)))
    below = f32(34459425) + s * (f32(16216200) + s * (f32(945945) + s * (f32(13860) + s * f32(45))))
    return x * above / below


@kernel
def softmax_gradient(outputs: F32, classes: Ints, factor: np.float32) -> None:
    """Replaces rows of ten logits with `factor` times the gradient of the cross-entropy."""
    flat = outputs.reshape(-1)
    for row in range(len(outputs)):
        largest = outputs[row, 0]
        for j in range(1, 10):
            largest = max(largest, outputs[row, j])
        for j in range(10):
            outputs[row, j] -= largest
    for i in range(len(flat)):
        flat[i] = exp32(flat[i])
    for row in range(len(outputs)):
        total = f32(0)
        for j in range(10):
            total += outputs[row, j]
        for j in range(10):
            outputs[row, j] *= factor / total
        outputs[row, classes[row]] -= factor


@kernel
def broadcast(bias: F32 | F64, out: F32 | F64) -> None:
    """Adds `bias` to each row of `out`."""
    for row in range(len(out)):
        for j in range(len(bias)):
            out[row, j] += bias[j]


@kernel
def column_sums(matrix: F32 | F64, out: F32 | F64) -> None:
    out[:] = 0
    for row in range(len(matrix)):
        for j in range(len(out)):
            out[j] += matrix[row, j]


@kernel
def gather(table: F32, classes: Ints, rows: Ints, batch: F32, labels: Ints) -> None:
    for index in range(len(rows)):
        row = rows[index]
        labels[index] = classes[row]
        for j in range(table.shape[1]):
            batch[index, j] = table[row, j]


def seeds(rng: np.random.Generator) -> Words:
    """Returns the state of `fill_uniform`."""
    return rng.integers(2**32, size=4 * LANES, dtype=np.uint32)


@kernel
def fill_uniform(state: Words, out: F32) -> None:
    """Fills `out`, whose length is a multiple of `LANES`, from U[0, 1) with xoshiro128+ in SIMD lanes."""
    for start in range(0, len(out), LANES):
        block = out[start : start + LANES]
        for i in range(LANES):
            a, b, c, d = state[i], state[LANES + i], state[2 * LANES + i], state[3 * LANES + i]
            block[i] = f32(np.int32(np.uint32(a + d) >> 8)) * f32(2.0**-24)
            c, d = np.uint32(c ^ a), np.uint32(d ^ b)
            state[i], state[LANES + i] = a ^ d, b ^ c
            state[2 * LANES + i], state[3 * LANES + i] = c ^ (b << 9), (d << 11) | (d >> 21)
