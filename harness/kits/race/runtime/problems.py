"""The `problem` objects that methods receive."""

from __future__ import annotations

import struct
from typing import TYPE_CHECKING, Any

import numpy as np

from .errors import EntryError
from .frames import GOSSIP, GRADIENT, receive, send

if TYPE_CHECKING:
    from numpy.typing import NDArray

    Array = NDArray[np.float64]


def to_bytes(value: Any, shape: tuple[int, ...], what: str, source: object = None) -> bytes:
    """Returns the float64 bytes of an array or tensor, after checking its shape and dtype."""
    if value is None:
        raise EntryError(f"{what} is None; expected an array of shape {shape}", source)
    try:
        array = np.asarray(value.detach() if hasattr(value, "detach") else value)
    except (TypeError, ValueError) as error:
        raise EntryError(f"{what} is not an array of shape {shape}: {error}", source) from None
    if array.dtype.kind not in "fiu":
        raise EntryError(f"{what} has dtype {array.dtype}; expected real numbers", source)
    if array.shape != shape:
        raise EntryError(f"{what} has shape {array.shape}; expected {shape}", source)
    return array.astype("<f8", copy=False).tobytes()


def to_float(value: Any, what: str, source: object) -> float:
    return float(struct.unpack("<d", to_bytes(value, (), what, source))[0])


def call(kind: int, argument: float, x: Any, shape: tuple[int, ...], name: str) -> tuple[float, Array]:
    send(kind, argument, to_bytes(x, shape, f"the argument of `problem.{name}`"))
    _, reply, payload = receive()
    return reply, np.frombuffer(payload, "<f8").reshape(shape)


class Problem:
    """The attributes that all races provide."""

    def __init__(self, header: dict[str, Any]) -> None:
        self.budget: int = header["budget"]
        self.shapes = [tuple(shape) for shape in header["shapes"]]
        self.dimension = sum(int(np.prod(shape)) for shape in self.shapes)
        self.rng = np.random.default_rng([header["seed"], header["node"]])


class OptimiserProblem(Problem):
    def __init__(self, header: dict[str, Any], data: Array) -> None:
        super().__init__(header)
        self._start = data

    @property
    def start(self) -> Array:
        return self._start.copy()

    def gradient(self, x: Any, batch: int | None = None) -> tuple[float, Array]:
        if batch is not None and not (isinstance(batch, (int, np.integer)) and 0 <= batch < 2**53):
            raise EntryError(f"`batch` is {batch!r}; expected a non-negative integer")
        return call(GRADIENT, -1 if batch is None else batch, x, (self.dimension,), "gradient")


class NetworkProblem(Problem):
    def __init__(self, header: dict[str, Any], data: Array) -> None:
        super().__init__(header)
        self.nodes: int = header["nodes"]
        self.delay: int = header["delay"]
        self.gap, self.radius, self.lipschitz = data.tolist()

    @property
    def start(self) -> Array:
        return np.zeros((self.nodes, self.dimension))

    def subgradients(self, x: Any) -> Array:
        return call(GRADIENT, 0, x, (self.nodes, self.dimension), "subgradients")[1]

    def gossip(self, x: Any) -> Array:
        return call(GOSSIP, 0, x, (self.nodes, self.dimension), "gossip")[1]


class BitWriter:
    """Packs unsigned integers of any width into bytes, least significant bit first."""

    def __init__(self) -> None:
        self._bits = [np.zeros(0, np.uint8)]

    def write(self, values: Any, width: int) -> None:
        array = np.ravel(values)
        if array.size and (array.dtype.kind not in "biu" or array.min() < 0 or int(array.max()) >> width):
            raise EntryError(f"`write` expects integers from 0 to 2**{width} - 1")
        bits = np.unpackbits(array.astype("<u8").view(np.uint8).reshape(-1, 8), 1, width, "little")
        self._bits.append(bits.ravel())

    def write_floats(self, values: Any, dtype: Any = "float32") -> None:
        self._bits.append(np.unpackbits(np.ravel(values).astype(dtype).view(np.uint8), bitorder="little"))

    def finish(self) -> bytes:
        return np.packbits(np.concatenate(self._bits), bitorder="little").tobytes()


class BitReader:
    """Reads what a BitWriter wrote, in the same order."""

    def __init__(self, message: bytes) -> None:
        self._bits = np.unpackbits(np.frombuffer(message, np.uint8), bitorder="little")

    def _take(self, count: int) -> NDArray[np.uint8]:
        if count > self._bits.size:
            raise EntryError(f"reading {count} bits, but the message has only {self._bits.size} left")
        taken, self._bits = self._bits[:count], self._bits[count:]
        return taken

    def read(self, count: int, width: int) -> NDArray[np.int64]:
        values: NDArray[np.int64] = self._take(count * width).reshape(count, width) @ (1 << np.arange(width))
        return values

    def read_floats(self, count: int, dtype: Any = "float32") -> Array:
        bits = self._take(count * 8 * np.dtype(dtype).itemsize)
        values: Array = np.packbits(bits, bitorder="little").view(dtype).astype(np.float64)
        return values


class CompressionProblem(Problem):
    bit_writer = BitWriter
    bit_reader = BitReader

    def __init__(self, header: dict[str, Any]) -> None:
        super().__init__(header)
        self.nodes: int = header["nodes"]
        self.node: int | None = header["node"] if header["role"] == "encoder" else None
        self.steps: int = header["steps"]
        self.seed: int = header["seed"]
