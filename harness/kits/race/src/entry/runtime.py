"""Runs a Python entry or problem for a race; frame.rs describes the protocol.

The file is imported once. Every run then happens in a fork, so no state survives a run.
"""

from __future__ import annotations

import ast
import faulthandler
import hashlib
import importlib
import json
import os
import random
import re
import signal
import site
import socket
import struct
import sys
import sysconfig
import tempfile
import traceback
import types
from typing import TYPE_CHECKING, Any, Callable, NoReturn

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    Array = NDArray[np.float64]

HELLO, ERROR, RUN, STOP, EXIT, VALUES, ANSWER, GRADIENT, GOSSIP, LOSS, ENCODE, MESSAGE = range(1, 13)
HEADER = struct.Struct("<IId")
ROLE, FILE = sys.argv[1:3]
LIBRARIES = tuple(
    os.path.join(os.path.realpath(folder), "")
    for folder in (sysconfig.get_path("stdlib"), site.getusersitepackages(), *site.getsitepackages())
)
SOCKET = socket.socket(fileno=os.dup(0))


class EntryError(Exception):
    """A mistake in the user's file, reported without a traceback."""

    def __init__(self, message: str, source: object = None) -> None:
        super().__init__(message)
        self.code = getattr(source, "__code__", None)


# Frames


def send(kind: int, argument: float = 0, payload: bytes = b"") -> None:
    SOCKET.sendall(HEADER.pack(kind, len(payload), argument) + payload)


def read(size: int) -> bytearray:
    buffer = bytearray(size)
    view = memoryview(buffer)
    while view:
        count = SOCKET.recv_into(view, 0, socket.MSG_WAITALL)
        if count == 0:
            leave()
        view = view[count:]
    return buffer


def receive() -> tuple[int, float, bytearray]:
    kind, size, argument = HEADER.unpack(read(HEADER.size))
    if kind == STOP:
        leave()
    return kind, argument, read(size)


def leave() -> NoReturn:
    """Exits at once, so that the method cannot catch the end of its run."""
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(0)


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


# What a method sees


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
        return np.packbits(bits, bitorder="little").view(dtype).astype(np.float64)


class CompressionProblem(Problem):
    bit_writer = BitWriter
    bit_reader = BitReader

    def __init__(self, header: dict[str, Any]) -> None:
        super().__init__(header)
        self.nodes: int = header["nodes"]
        self.node: int | None = header["node"] if header["role"] == "encoder" else None
        self.steps: int = header["steps"]
        self.seed: int = header["seed"]


# Runs


def run_method(module: Any, problem: Any, settings: dict[str, Any]) -> None:
    answer = module.method(problem, **settings)
    send(ANSWER, 0, to_bytes(answer, problem.start.shape, "the value returned by `method`", module.method))
    receive()


def run_encoder(encoder: Any) -> None:
    while True:
        message = encoder.encode(np.frombuffer(receive()[2], "<f8"))
        if not isinstance(message, (bytes, bytearray)):
            found = type(message).__name__
            raise EntryError(f"`encode` returned {found}; expected bytes, such as `array.tobytes()`", encoder.encode)
        send(MESSAGE, 0, bytes(message))


def run_decoder(decoder: Any, dimension: int) -> None:
    while True:
        _, node, message = receive()
        vector = decoder.decode(int(node), bytes(message))
        send(VALUES, 0, to_bytes(vector, (dimension,), "the value returned by `decode`", decoder.decode))


def run_problem(module: Any, seed: int) -> None:
    start = module.start(np.random.default_rng(seed))
    shape = (max(int(np.prod(np.shape(start))), 1),)
    vector = to_bytes(start, shape, "the value returned by `start`", module.start)
    shapes = [[int(n) for n in tensor] for tensor in getattr(module, "SHAPES", [shape])]
    if sum(int(np.prod(tensor)) for tensor in shapes) != shape[0]:
        raise EntryError(f"SHAPES does not add up to the {shape[0]} parameters that `start` returns", module.start)
    send(MESSAGE, 0, json.dumps(shapes).encode())
    send(VALUES, 0, vector)
    minimum = float(getattr(module, "MINIMUM", 0.0))
    while True:
        kind, batch_seed, payload = receive()
        x = np.frombuffer(payload, "<f8")
        if kind == LOSS:
            loss = to_float(module.loss(x), "the value returned by `loss`", module.loss)
            if loss < minimum - 1e-9 * max(abs(minimum), 1.0):
                raise EntryError(f"`loss` returned {loss}, below MINIMUM = {minimum}; lower MINIMUM", module.loss)
            send(VALUES, loss - minimum)
            continue
        result = module.gradient(x, np.random.default_rng(int(batch_seed)))
        if not isinstance(result, (tuple, list)) or len(result) != 2:
            raise EntryError("`gradient` must return a pair: (loss, gradient)", module.gradient)
        loss = to_float(result[0], "the loss returned by `gradient`", module.gradient)
        send(VALUES, loss, to_bytes(result[1], shape, "the gradient returned by `gradient`", module.gradient))


def run(module: Any, header: dict[str, Any]) -> None:
    values, data = (np.frombuffer(receive()[2], "<f8") for _ in range(2))
    tune = getattr(module, "TUNE", {}) if ROLE == "method" else {}
    settings = {
        name: value if is_range(spec) else list(spec)[int(value)]
        for (name, spec), value in zip(tune.items(), values.tolist())
    }
    seed_globals(header["seed"] + header["node"])
    role = header["role"]
    if role == "problem":
        run_problem(module, header["seed"])
    elif role == "optimiser":
        run_method(module, OptimiserProblem(header, data), settings)
    elif role == "network":
        run_method(module, NetworkProblem(header, data), settings)
    elif role == "encoder":
        run_encoder(construct(module.Encoder, CompressionProblem(header), settings))
    else:
        problem = CompressionProblem(header)
        run_decoder(construct(module.Decoder, problem, settings), problem.dimension)


def construct(cls: Any, problem: Problem, settings: dict[str, Any]) -> Any:
    return cls() if cls.__init__ is object.__init__ else cls(problem, **settings)


def seed_globals(seed: int) -> None:
    """Seeds the global generators, so that code that ignores `problem.rng` is still reproducible."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(seed % 2**63)


# Loading the file


def is_local(path: str) -> bool:
    real = os.path.realpath(path)
    return os.path.isfile(real) and not real.startswith((*LIBRARIES, "/proc/", "/sys/", "/etc/", "/usr/share/"))


def is_range(spec: Any) -> bool:
    return isinstance(spec, (tuple, list)) and len(spec) == 3 and spec[0] in ("log", "linear") and spec[1] != "linear"


def load() -> tuple[Any, set[str]]:
    """Imports the user's file and returns it with the local files that the import read."""
    opened: set[str] = set()
    is_loading = True

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        # Only files that the user's own code asks for: libraries also probe the system on import.
        if is_loading and event == "open" and isinstance(arguments[0], (str, os.PathLike)):
            frames = [frame.f_code for frame, _ in traceback.walk_stack(sys._getframe(1))]
            importer = next((code.co_filename for code in frames if code.co_name == "<module>"), "")
            if arguments[2] & os.O_ACCMODE == os.O_RDONLY and is_local(importer):
                opened.add(os.fspath(arguments[0]))

    sys.dont_write_bytecode = True
    sys.path.insert(0, os.path.dirname(os.path.abspath(FILE)))
    sys.argv = [FILE]
    module = sys.modules["__entry__"] = types.ModuleType("__entry__")
    module.__file__ = FILE
    with open(FILE, "rb") as file:
        source = file.read()
    code = compile(source, FILE, "exec", dont_inherit=True)
    sys.addaudithook(audit)
    exec(code, module.__dict__)
    import_deferred(FILE, {FILE})
    is_loading = False
    return module, {path for path in opened if is_local(path) and not path.endswith((".py", ".pyc"))}


def import_deferred(path: str, seen: set[str]) -> None:
    """Imports what functions would import later, so that it enters the digest and loads only once."""
    with open(path, "rb") as file:
        tree = ast.parse(file.read())
    functions = (node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef))
    for node in (node for function in functions for node in ast.walk(function)):
        names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
        if isinstance(node, ast.ImportFrom) and node.module and not node.level:
            names = [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
        for name in names:
            try:
                importlib.import_module(name)
            except ImportError:
                pass  # Reported if the function reaches the import.
    for other in local_modules():
        if other not in seen and other.endswith(".py"):
            seen.add(other)
            import_deferred(other, seen)


def module_files() -> dict[str, str]:
    files = {name: getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())}
    return {name: path for name, path in files.items() if isinstance(path, str)}


def local_modules() -> list[str]:
    return [path for path in module_files().values() if is_local(path)]


def package_versions() -> dict[str, str]:
    versions = {"python": sys.version.split()[0]}
    for name, path in module_files().items():
        if "." not in name and not name.startswith("_") and re.search(r"/(site|dist)-packages/", path):
            version = vars(sys.modules[name]).get("__version__")
            if not isinstance(version, str):
                from importlib import metadata

                version = next((found.version for found in metadata.distributions(name=name)), None)
            if version:
                versions[name] = str(version)
    return versions


def line_of(name: str) -> str:
    """Returns FILE:LINE of a top-level assignment."""
    with open(FILE, errors="replace") as file:
        lines = (number for number, line in enumerate(file, 1) if re.match(rf"{name}\b", line))
        return next((f"{FILE}:{number}" for number in lines), FILE)


def tuned_parameters(tune: Any) -> list[dict[str, Any]]:
    usage = 'write TUNE = {"rate": ("log", 1e-3, 3)}, with ("log", low, high), ("linear", low, high) or a list'
    if not isinstance(tune, dict):
        fail(f"{line_of('TUNE')}: TUNE is not a dict; {usage}")
    parameters = []
    for name, spec in tune.items():
        search: dict[str, list[str]] = {}
        if is_range(spec):
            if all(isinstance(bound, (int, float)) for bound in spec[1:]):
                low, high = map(float, spec[1:])
                if (0 if spec[0] == "log" else -np.inf) < low < high < np.inf:
                    search = {spec[0]: [repr(low), repr(high)]}
        elif isinstance(spec, (list, range)) and 0 < len(spec) <= 1000:
            search = {"choice": [str(getattr(choice, "__name__", choice)).split(" at 0x")[0] for choice in spec]}
        if not (search and isinstance(name, str) and name.isidentifier()):
            fail(f"{line_of('TUNE')}: invalid range {spec!r} for {name!r}; {usage} (0 < low < high for log)")
        parameters.append({"name": name, "range": search})
    return parameters


def check_signature(function: Callable[..., Any], name: str, tune: dict[str, Any]) -> None:
    import inspect

    try:
        inspect.signature(function).bind(None, **tune)
    except TypeError as error:
        expected = ", ".join(["problem", *tune])
        source = function.__init__ if isinstance(function, type) else function  # type: ignore[misc]
        raise EntryError(f"`{name}` must accept ({expected}) to match TUNE: {error}", source) from None


def declare(module: Any, data_files: set[str]) -> dict[str, Any]:
    digests = []
    for path in {*local_modules(), *data_files, FILE}:
        with open(path, "rb") as file:
            digests.append(hashlib.sha256(file.read()).hexdigest())
    declaration: dict[str, Any] = {
        "sources": hashlib.sha256(" ".join(sorted(digests)).encode()).hexdigest(),
        "versions": package_versions(),
    }
    race = getattr(module, "RACE", None)
    if ROLE == "problem":
        required = ["start", "gradient", "loss"]
    elif race == "compression" or (race is None and hasattr(module, "Encoder") and not hasattr(module, "method")):
        race, required = "compression", ["Encoder", "Decoder"]
    else:
        required = ["method"]
    for name in required:
        if not callable(getattr(module, name, None)):
            fail(f"{FILE}: `{name}` is not defined; a {ROLE} file defines {', '.join(required)} (see docs/races.md)")
    if ROLE == "problem":
        budgets = getattr(module, "BUDGETS", [])
        if not isinstance(budgets, (list, tuple)) or not all(type(n) is int and 0 < n <= 10**9 for n in budgets):
            fail(f"{line_of('BUDGETS')}: BUDGETS must be a list of integers from 1 to 10**9, such as [500]")
        if not isinstance(getattr(module, "MINIMUM", 0.0), (int, float, np.floating)):
            fail(f"{line_of('MINIMUM')}: MINIMUM must be a number")
        return {**declaration, "budgets": sorted(set(budgets))}
    tune = getattr(module, "TUNE", {})
    declaration.update(race=None if race is None else str(race), tune=tuned_parameters(tune))
    for name in required:
        function = getattr(module, name)
        if not (isinstance(function, type) and function.__init__ is object.__init__):  # type: ignore[misc]
            check_signature(function, name, tune)
    return declaration


# Errors


def fail(message: str) -> NoReturn:
    send(ERROR, 0, message[:20_000].encode(errors="replace"))
    leave()


def describe(error: BaseException) -> str:
    """Returns one message that starts with the user's file and line."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not frame.filename.startswith("<")]
    own = [frame for frame in frames if is_local(frame.filename)] or frames
    location = f"{own[-1].filename}:{own[-1].lineno}" if own else FILE
    if isinstance(error, EntryError):
        return f"{error.code.co_filename}:{error.code.co_firstlineno}: {error}" if error.code else f"{location}: {error}"
    if isinstance(error, SyntaxError):
        return f"{error.filename or FILE}:{error.lineno or 1}: {type(error).__name__}: {error.msg}"
    if isinstance(error, ModuleNotFoundError) and error.name:
        package = error.name.split(".")[0]
        remedy = f"install it with `{sys.executable} -m pip install {package}`, or choose another `--python`"
        return f"{location}: no module named `{error.name}`; {remedy}"
    stack = "".join(traceback.format_list(frames[-10:])).rstrip()
    return f"{location}: {type(error).__name__}: {error}\n{stack}".rstrip()


def last_location(dump: str) -> str:
    """Returns the innermost FILE:LINE of the user's code in a faulthandler dump."""
    frames = re.findall(r'File "(.*)", line (\d+)', dump)
    return next((f"{path}:{line}" for path, line in frames if is_local(path)), FILE)


def report_hang(_signal: int, frame: types.FrameType | None) -> None:
    frames = [frame for frame in traceback.extract_stack(frame) if is_local(frame.filename)]
    fail(f"{frames[-1].filename}:{frames[-1].lineno}" if frames else FILE)


def serve(module: Any) -> NoReturn:
    """Forks for each run, and reports how the child ended."""
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)
    with tempfile.TemporaryFile("w+") as dump:
        while True:
            header = json.loads(receive()[2])
            sys.stdout.flush()
            child = os.fork()
            if child == 0:
                signal.signal(signal.SIGUSR1, signal.SIG_DFL)
                faulthandler.enable(dump)
                faulthandler.register(signal.SIGUSR1, dump, chain=True)
                try:
                    run(module, header)
                except BaseException as error:
                    fail(describe(error))
            _, status, usage = os.wait4(child, 0)
            if os.WIFSIGNALED(status):
                dump.seek(0)
                location, number = last_location(dump.read()), os.WTERMSIG(status)
                crash = f"{location}: the process crashed ({signal.strsignal(number)})"
                fail(location if number == signal.SIGUSR1 else crash)
            send(EXIT, usage.ru_utime + usage.ru_stime)


if __name__ == "__main__":
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    signal.signal(signal.SIGUSR1, report_hang)
    faulthandler.enable()
    try:
        import numpy as np

        # Overflow is expected while tuning; the race counts the runs that diverge.
        np.seterr(all="ignore")
        seed_globals(0)
        entry, read_files = load()
        send(HELLO, 0, json.dumps(declare(entry, read_files)).encode())
    except BaseException as problem:
        fail(describe(problem))
    serve(entry)
