"""Runs Python programs as forks of a process that has imported NumPy or PyTorch. Linux only.

`fork_server.py numpy|torch` serves on the listening socket that is its standard input. `fork_client.py` sends the
requests. A fork saves a third of a second with NumPy, and about five seconds with PyTorch.
"""

import fcntl
import functools
import gc
import importlib
import marshal
import os
import pkgutil  # noqa: F401 - `runpy` would import it in every fork
import runpy
import signal
import socket
import sys
import types
from pathlib import Path

STANDARD_STREAMS = 3
RUNTIME = Path(__file__).parents[3] / "harness/kits/race/runtime/_race"
# What the races' runtime imports.
MODULES = "ast dataclasses difflib hashlib inspect json multiprocessing.spawn numpy.random sysconfig tempfile traceback"

compile_once = functools.lru_cache(maxsize=None)(compile)


def preload(library):
    gc.disable()
    for name in MODULES.split():
        importlib.import_module(name)
    for file in RUNTIME.glob("*.py"):
        compile_once(file.read_text(encoding="utf-8"), f"<race {file.stem}>", "exec")
    if library == "torch":
        torch = importlib.import_module("torch")
        torch.optim.SGD([torch.zeros(1)], lr=0.0).step()  # The first step imports much more.
    gc.freeze()
    gc.enable()


def become_client(connection):
    """Takes over the client's streams, folder, environment and scheduling policy, and returns its command line."""
    os.setpgid(0, 0)
    for number, stream in enumerate(socket.recv_fds(connection, 1, STANDARD_STREAMS)[1]):
        os.dup2(stream, number)
        os.close(stream)
    with connection.makefile("rb") as file:
        arguments, folder, environment, policy = marshal.load(file)
    # If the client is killed, its socket closes, and SIGIO ends this process group.
    fcntl.fcntl(connection, fcntl.F_SETOWN, -os.getpid())
    fcntl.fcntl(connection, fcntl.F_SETFL, os.O_ASYNC)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    if policy != os.sched_getscheduler(0):
        os.sched_setscheduler(0, policy, os.sched_getparam(0))
    # Generators that were inherited would hide a missing seed.
    sys.modules["numpy"].random.seed()
    if "torch" in sys.modules:
        sys.modules["torch"].default_generator.seed()
    return arguments


def execute(client, *arguments):
    """Does what the interpreter does with `-c CODE`, `-m MODULE` or a script."""
    first, *rest = arguments[1:] if arguments[0] in ("-B", "-u") else arguments
    main = sys.modules["__main__"] = types.ModuleType("__main__")
    if first == "-c":
        sys.argv, sys.path[0], main.compile = [first, *rest[1:]], "", compile_once
        exec(rest[0], vars(main))  # noqa: S102
        return
    sys.executable = client  # The program's own races and ranks start from forks too.
    if first == "-m":
        sys.argv, sys.path[0] = rest, os.getcwd()
        runpy.run_module(rest[0], run_name="__main__", alter_sys=True)
    else:
        sys.argv, sys.path[0] = [first, *rest], str(Path(first).absolute().parent)
        runpy.run_path(first, run_name="__main__")


def serve():
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    listener = socket.socket(fileno=os.dup(0))
    while True:
        with listener.accept()[0] as connection:
            if os.fork() == 0:
                listener.close()
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                try:
                    execute(*become_client(connection))
                    sys.stdout.flush()
                    connection.sendall(b".")
                except BaseException:  # noqa: BLE001 - printed as the interpreter would
                    sys.excepthook(*sys.exc_info())
                    sys.stdout.flush()
                os._exit(0)


if __name__ == "__main__":
    preload(sys.argv[1])
    serve()
