"""Every test runs the installed package in an empty folder. The tests of one pytest-xdist worker share a cache."""

from __future__ import annotations

import importlib
import os
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Fails the run if `FAIL_ON_SKIP` is set and a test or a module was skipped."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    is_worker = hasattr(session.config, "workerinput")
    if os.environ.get("FAIL_ON_SKIP") and not is_worker and reporter.stats.get("skipped"):
        reporter.write_line("\nFAIL_ON_SKIP is set, so the skipped tests below count as failures", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.fixture(autouse=True)
def empty_folder(tmp_path: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.getbasetemp() / "cache"))
    monkeypatch.delenv("CARGO", raising=False)


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """Returns a copy of the paper in `halving/`, whose results are known exactly."""
    tests = Path(__file__).parent
    folder = shutil.copytree(tests / "halving", tmp_path / "halving")
    shutil.copy(tests.parents[2] / "examples/python-paper/worker.py", folder)
    return folder


@pytest.fixture(scope="session")
def torch() -> Any:
    """Returns PyTorch. Without it a test is skipped, or fails if `REQUIRE_TORCH` is set."""
    return importlib.import_module("torch") if os.environ.get("REQUIRE_TORCH") else pytest.importorskip("torch")


@pytest.fixture(scope="session")
def runtime(torch):
    """Returns the package `_race` with the modules of the `networks` race, imported into this process."""
    root = Path(__file__).parents[3]
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(root / "harness/kits/race/runtime")
        patch.setattr(sys, "dont_write_bytecode", True)
        package = importlib.import_module("_race")
        package.__path__.append(str(root / "races/networks/python"))
        package.install_module("optimisers", (root / "races/optimisers/protocol.py").read_text(encoding="utf-8"))
        for name in ("serving", "inspecting"):
            importlib.import_module(f"_race.{name}")
    return package
