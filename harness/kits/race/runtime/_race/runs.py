"""Performs runs, none of which sees the global variables of another.

The file is imported once, and each run is a fork. A fork would lose other threads and the connection to a device, so
if there are any, runs happen in this process and the user's modules are executed again after each.
"""

from __future__ import annotations

import contextlib
import faulthandler
import gc
import json
import os
import signal
import sys
import tempfile
import time
from functools import partial
from typing import IO, Any, Callable, NoReturn

import numpy as np

from . import install_module
from .declaring import declare
from .errors import FILE, ROLE, EntryError, Subject, describe, fail, is_numerical, last_location, report
from .frames import ERROR, EXIT, HELLO, RunEnded, State, connection, leave, receive, retire, send
from .loading import load, reload
from .ranges import choice_name, is_outside_ranges, settings_of
from .seeding import has_device, replace_entropy, seed_globals
from .sources import describe_sources, start_tracking
from .workers import support_spawning

# Libraries keep caches and threads for every execution of a file, so a process does not live for ever.
MAX_RELOADS = 200
# Imports create many lasting objects, so garbage is collected less often during them.
IMPORT_GC_THRESHOLD = 100_000


def run(module: Any, protocol: Any, header: dict[str, Any]) -> None:
    """Performs one run, and waits until the race ends it."""
    values, data = (np.frombuffer(receive()[2], "<f8") for _ in range(2))
    # A problem that trains a model receives the settings of the method, and names them itself.
    settings = settings_of(module, values.tolist()) if ROLE == "method" else {}
    Subject.file, Subject.settings = FILE, settings
    seed_globals(header["seed"] + header.get("node", 0))
    State.replies = 0
    try:
        protocol.run(module, header, settings, data if ROLE == "method" else values)
    except RunEnded:
        raise
    except BaseException as error:  # noqa: BLE001 - reported to the race
        if State.has_ended:
            return
        # Before the first reply nothing can have diverged. A range test goes beyond the declared range.
        is_divergence = (is_numerical(error) and State.replies > 0) or is_outside_ranges(module, settings)
        shown = ", ".join(f"{name}={choice_name(value)}" for name, value in Subject.settings.items())
        message = describe(error, f" (with {shown})" if shown else "")
        if isinstance(error, EntryError) or not is_divergence:
            fail(message)
        send(ERROR, 1, message.partition("\n")[0][:2000].encode(errors="replace"))
    while not State.has_ended:
        receive()


def can_fork() -> bool:
    try:
        return not has_device() and len(os.listdir("/proc/self/task")) == 1
    except OSError:
        return False  # No other system makes a fork safe.


def supervise(action: Callable[[], object], dump: IO[str]) -> float:
    """Calls `action` in a fork and returns its CPU time. Reports the line at which it crashes or hangs."""
    sys.stdout.flush()
    child = os.fork()
    if child == 0:
        # The race sends this signal to a process that hangs.
        signal.signal(signal.SIGUSR1, signal.SIG_DFL)
        faulthandler.enable(dump)
        faulthandler.register(signal.SIGUSR1, dump, chain=True)
        try:
            action()
        except BaseException as error:  # noqa: BLE001 - reported to the race
            report(error)
        leave()
    _, status, usage = os.wait4(child, 0)
    if os.WIFSIGNALED(status):
        dump.seek(0)
        location, number = last_location(dump.read()), os.WTERMSIG(status)
        fail(location if number == signal.SIGUSR1 else f"{location}: the process crashed ({signal.strsignal(number)})")
    return usage.ru_utime + usage.ru_stime


def run_forked(perform: Callable[[], None], dump: IO[str]) -> float:
    def in_child() -> None:
        State.is_forked = True
        # A garbage collection would otherwise scan the parent's objects, and so copy their pages.
        gc.freeze()
        perform()

    faulthandler.unregister(signal.SIGUSR1)
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)
    seconds = supervise(in_child, dump)
    signal.signal(signal.SIGUSR1, signal.SIG_DFL)
    faulthandler.register(signal.SIGUSR1, dump, chain=True)
    return seconds


def serve(dump: IO[str]) -> NoReturn:
    start_tracking()
    thresholds = gc.get_threshold()
    gc.set_threshold(IMPORT_GC_THRESHOLD)
    module = load()
    gc.set_threshold(*thresholds)
    declaration = {**declare(module), **describe_sources()}
    if ROLE == "problem":
        support_spawning()
    send(HELLO, 0, json.dumps(declaration).encode())
    reloads = 0
    while True:
        header = json.loads(receive()[2])
        protocol: Any = [install_module(*source) for source in header["protocol"]][-1]
        if hasattr(protocol, "prepare"):
            protocol.prepare(header)
        if can_fork():
            send(EXIT, run_forked(partial(run, module, protocol, header), dump))
            continue
        started = time.process_time()
        with contextlib.suppress(RunEnded):
            run(module, protocol, header)
        State.has_ended, module, reloads = False, None, reloads + 1
        try:
            module = reload()
        except Exception:  # noqa: BLE001 - some imports work only once in a process; the next one starts afresh
            retire()
        if reloads == MAX_RELOADS:
            retire()
        send(EXIT, time.process_time() - started)


def main() -> NoReturn:
    connection()
    sys.dont_write_bytecode = True
    sys.argv = [FILE]
    replace_entropy()
    # Overflow is expected while tuning; the race counts the runs that diverge.
    np.seterr(all="ignore")
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)
    with tempfile.TemporaryFile("w+") as dump:
        # This fork is safe everywhere, since none of the user's code has run.
        supervise(partial(serve, dump), dump)
    leave()
