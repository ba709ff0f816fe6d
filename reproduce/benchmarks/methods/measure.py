"""CPU times and Markdown tables."""

from __future__ import annotations

import time
from collections.abc import Iterable
from functools import partial
from typing import Any, Callable, TypeVar

from numpy.typing import NDArray

T = TypeVar("T")
Array = NDArray[Any]

ROUNDS = 5


def timed(function: Callable[..., T], *arguments: Any, **keywords: Any) -> tuple[float, T]:
    """Returns the least CPU time of five calls, or of as many as start within a CPU second, and the result."""
    return alternate(partial(function, *arguments, **keywords))[0]


def alternate(*calls: Callable[[], Any]) -> list[tuple[float, Any]]:
    """Like `timed`, for calls that take turns, so that a change in the machine's speed affects them alike."""
    seconds: list[list[float]] = [[] for _ in calls]
    results: list[Any] = [None] * len(calls)
    for _ in range(ROUNDS):
        for index, call in enumerate(calls):
            if sum(seconds[index]) < 1:
                start = time.process_time()
                results[index] = call()
                seconds[index].append(time.process_time() - start)
    return list(zip(map(min, seconds), results))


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
