"""A progress bar for long calls, in a terminal or a notebook."""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ._checks import require

DELAY_SECONDS = 1.0


class Progress:
    """A count of work. Its bar is created only after a delay, because that takes longer than many calls."""

    def __init__(self, name: str, unit: str, total: int | None) -> None:
        self.settings = {"desc": name, "unit": f" {unit}", "total": total, "leave": False}
        self.count = 0
        self.bar: Any = None
        self.due = time.monotonic() + DELAY_SECONDS

    def advance(self, count: int = 1) -> None:
        """Adds finished work."""
        self.count += count
        if self.bar is not None:
            self.bar.update(count)
        elif time.monotonic() >= self.due:
            self.due = math.inf
            if "ipykernel" in sys.modules or (sys.stderr is not None and sys.stderr.isatty()):
                self.bar = require("tqdm", "the progress bar").tqdm(initial=self.count, **self.settings)


@contextmanager
def show_progress(name: str, unit: str, total: int | None = None) -> Iterator[Progress]:
    """Yields a count, and removes its bar at the end."""
    progress = Progress(name, unit, total)
    try:
        yield progress
    finally:
        if progress.bar is not None:
            progress.bar.close()
