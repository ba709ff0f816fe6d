"""Every test runs the installed package in an empty folder. All tests share one cache."""

from __future__ import annotations

import contextlib
import functools
import gc
import importlib
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

CAN_FORK = sys.platform == "linux" and hasattr(socket, "send_fds")
INTERPRETER = sys.executable


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "fresh_python: tests imports, signals or processes, so `fast_start` is off")
    config.addinivalue_line("markers", "download: downloads pretrained models")
    # PyTorch adds a million lasting objects, which frequent collections would scan again and again.
    gc.set_threshold(100_000)


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Fails the run if `REQUIRE_ALL` is set and a test or a module was skipped."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    is_worker = hasattr(session.config, "workerinput")
    if os.environ.get("REQUIRE_ALL") and not is_worker and reporter.stats.get("skipped"):
        reporter.write_line("\nREQUIRE_ALL is set, so skipped tests count as failures", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Starts with the slow tests, which need PyTorch, so that all workers end at the same time."""
    items.sort(key=lambda item: "torch" not in item.fixturenames)


@pytest.fixture(scope="session")
def shared_cache(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Returns a cache for all pytest-xdist workers, whose temporary folders have a common parent."""
    own = tmp_path_factory.getbasetemp()
    return (own.parent if hasattr(request.config, "workerinput") else own) / "cache"


@pytest.fixture(autouse=True)
def empty_folder(tmp_path: Path, shared_cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(shared_cache))
    monkeypatch.delenv("CARGO", raising=False)


@pytest.fixture
def gloo(torch: Any, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Prepares the processes that a test starts for communication over the loopback interface."""
    if sys.platform != "linux":
        pytest.skip("the ranks are forked, and the loopback interface is named `lo`")
    monkeypatch.setenv("GLOO_SOCKET_IFNAME", "lo")
    monkeypatch.setenv("OMP_NUM_THREADS", "1")
    # Gloo's network thread spins while the thread that it has preempted holds a lock. Batch threads do not preempt.
    policy, parameters = os.sched_getscheduler(0), os.sched_getparam(0)
    os.sched_setscheduler(0, os.SCHED_BATCH if policy == os.SCHED_OTHER else policy, parameters)
    yield
    os.sched_setscheduler(0, policy, parameters)


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """Returns a copy of the paper in `halving/`, whose results are known exactly."""
    tests = Path(__file__).parent
    folder = shutil.copytree(tests / "halving", tmp_path / "halving")
    shutil.copy(tests.parents[2] / "examples/python-paper/worker.py", folder)
    return folder


@pytest.fixture(scope="session")
def torch() -> Any:
    """Returns PyTorch. Without it a test is skipped."""
    return pytest.importorskip("torch")


@contextlib.contextmanager
def fork_server(library: str) -> Iterator[str]:
    """Starts a fork server that has imported `library`, and yields the path of an interpreter that uses it."""
    tests = Path(__file__).parent
    # The program sets these for its interpreters, and a fork cannot change them.
    environment = {**os.environ, "PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}
    environment.update({f"{name}_NUM_THREADS": "1" for name in ("OMP", "OPENBLAS", "MKL")})
    # The path of a socket must be short.
    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
        address, interpreter = os.path.join(folder, "socket"), Path(folder, "python")
        listener.bind(address)
        listener.listen()
        client = [INTERPRETER, "-I", "-S", str(tests / "fork_client.py"), address, str(interpreter)]
        interpreter.write_text(f'#!/bin/sh\nexec {shlex.join(client)} "$@"\n')
        interpreter.chmod(0o700)
        command = [INTERPRETER, "-B", tests / "fork_server.py", library]
        with subprocess.Popen(command, stdin=listener, env=environment, cwd=folder) as server:
            listener.close()  # If the server dies, clients must fail and not wait.
            yield str(interpreter)
            server.kill()


@pytest.fixture(scope="session")
def forked_python() -> Iterator[Callable[[str], str]]:
    """Returns a function that gives an interpreter which starts with `numpy` or `torch` imported."""
    if not CAN_FORK:
        pytest.skip("the fork server needs Linux and Python 3.9")
    with contextlib.ExitStack() as servers:
        yield functools.lru_cache(lambda library: servers.enter_context(fork_server(library)))


@pytest.fixture
def fast_start(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Makes `sys.executable` a forked interpreter, with PyTorch if the test uses it, unless `FRESH_PYTHON` is set."""
    if CAN_FORK and not os.environ.get("FRESH_PYTHON") and not request.node.get_closest_marker("fresh_python"):
        library = "torch" if "torch" in request.fixturenames else "numpy"
        if library == "torch":
            request.getfixturevalue("torch")  # Skips the test before a server fails to import it.
        monkeypatch.setattr(sys, "executable", request.getfixturevalue("forked_python")(library))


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
