"""Times `reproduce.methods` against the alternatives, for reports/performance/measurements.md."""

from __future__ import annotations

import platform
import re
import warnings
from importlib import metadata
from pathlib import Path

import decentralised
import feedback
import layers
import lpi
import margin
from threadpoolctl import threadpool_limits

FOLDER = Path(__file__).resolve().parent
PAGE = FOLDER.parents[2] / "reports/performance/measurements.md"


def machine() -> str:
    """Names the processor and the packages' versions."""
    info = Path("/proc/cpuinfo")
    model = re.search(r"model name\s*: (.*)", info.read_text()) if info.exists() else None
    versions = ", ".join(f"{name} {metadata.version(name)}" for name in ["NumPy", "SciPy", "scikit-learn"])
    return f"{model[1] if model else platform.machine()}, with Python {platform.python_version()}, {versions}"


def main() -> None:
    warnings.filterwarnings("ignore", "LPI-GD saves nothing")
    warnings.filterwarnings("ignore", ".*SGD still misclassifies")
    parts = {"machine": machine()}
    with threadpool_limits(1):
        for tables in (lpi.tables, margin.tables, feedback.tables, decentralised.tables, layers.tables):
            for name, table in tables().items():
                print(table, end="\n\n", flush=True)
                parts[name] = table
    section = (FOLDER / "page.txt").read_text(encoding="utf-8").format(**parts)
    old = r"(?s)## The Python methods against.*?\n(?=\n## |\Z)"
    PAGE.write_text(re.sub(old, lambda _: section, PAGE.read_text(encoding="utf-8")), encoding="utf-8")


if __name__ == "__main__":
    main()
