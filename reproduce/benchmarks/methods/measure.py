"""CPU times and Markdown tables."""

from __future__ import annotations

import time
from collections.abc import Iterable
from typing import Any, Callable, TypeVar

from numpy.typing import NDArray

T = TypeVar("T")
Array = NDArray[Any]


def timed(function: Callable[..., T], *arguments: Any, **keywords: Any) -> tuple[float, T]:
    """Returns the least CPU time of five calls, or of as many as start within a CPU second, and the result."""
    seconds: list[float] = []
    while len(seconds) < 5 and sum(seconds) < 1:
        start = time.process_time()
        result = function(*arguments, **keywords)
        seconds.append(time.process_time() - start)
    return min(seconds), result


def digits(value: float) -> str:
    """Rounds to two significant digits."""
    return f"{float(f'{value:.2g}'):,g}"


def ratio(ours: float, theirs: float) -> str:
    """Formats our time divided by an alternative's, so that above 1 is slower."""
    return f"{digits(ours / theirs)}×"


def ms(seconds: float) -> str:
    """Formats a time in milliseconds."""
    return digits(1000 * seconds)


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    """Returns a table whose first column is text."""
    lines = [header, [":--", *["--:"] * (len(header) - 1)], *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
