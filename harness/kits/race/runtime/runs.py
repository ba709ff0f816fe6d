"""Performs runs. The file is imported once and every run happens in a fork, so no state survives a run."""

from __future__ import annotations

import faulthandler
import json
import os
import signal
import sys
import tempfile
from typing import Any, NoReturn

import numpy as np

from .errors import ROLE, EntryError, fail, last_location, report, report_hang
from .frames import ANSWER, EXIT, HELLO, LOSS, MESSAGE, VALUES, receive, send
from .loading import declare, is_range, load, seed_globals
from .problems import CompressionProblem, NetworkProblem, OptimiserProblem, Problem, to_bytes, to_float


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
                except BaseException as error:  # noqa: BLE001 - reported to the race
                    report(error)
            _, status, usage = os.wait4(child, 0)
            if os.WIFSIGNALED(status):
                dump.seek(0)
                location, number = last_location(dump.read()), os.WTERMSIG(status)
                crash = f"{location}: the process crashed ({signal.strsignal(number)})"
                fail(location if number == signal.SIGUSR1 else crash)
            send(EXIT, usage.ru_utime + usage.ru_stime)


def main() -> NoReturn:
    signal.signal(signal.SIGUSR1, report_hang)
    faulthandler.enable()
    # Overflow is expected while tuning; the race counts the runs that diverge.
    np.seterr(all="ignore")
    module, data_files = load()
    send(HELLO, 0, json.dumps(declare(module, data_files)).encode())
    serve(module)
