"""An entry of the `compression` race: scaled signs with error feedback. Run it with `reproduce race FILE.py`."""

from typing import Any

import numpy as np

RACE = "compression"
# The race tunes SGD's step size. Names in TUNE become arguments of both constructors.
TUNE = {"feedback": ("linear", 0.8, 1.0)}


class Encoder:
    """One node. It may send `problem.budget` bytes in all, in at most `problem.steps` messages."""

    def __init__(self, problem: Any, feedback: float) -> None:
        self.problem, self.feedback = problem, feedback
        self.residual = np.zeros(problem.dimension)

    def encode(self, gradient: Any) -> Any:
        corrected = gradient + self.feedback * self.residual
        scale, is_negative = np.abs(corrected).mean(), corrected < 0
        self.residual = corrected - np.where(is_negative, -scale, scale)
        writer = self.problem.bit_writer()
        writer.write_floats(scale)
        writer.write(is_negative, 1)
        return writer.finish()


class Decoder:
    """The server. It runs in another process and sees only the messages."""

    def __init__(self, problem: Any, feedback: float) -> None:
        self.problem = problem

    def decode(self, node: int, message: bytes) -> Any:
        reader = self.problem.bit_reader(message)
        scale = reader.read_floats(1)
        return np.where(reader.read(self.problem.dimension, 1), -scale, scale)
