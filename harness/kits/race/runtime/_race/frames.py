"""The connection to the race. `frame.rs` describes the protocol."""

from __future__ import annotations

import contextlib
import functools
import os
import socket
import struct
import sys
from typing import NoReturn

HELLO, ERROR, RUN, STOP, EXIT, VALUES, ANSWER, GRADIENT, GOSSIP, LOSS, ENCODE, MESSAGE = range(1, 13)
HEADER = struct.Struct("<IId")


@functools.lru_cache(maxsize=None)
def connection() -> socket.socket:
    """Takes over the socket, which arrives as standard input. The user's code gets an empty one."""
    taken = socket.socket(fileno=os.dup(0))
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    return taken


class RunEnded(BaseException):
    """Unwinds a run that has no process of its own."""


class State:
    is_forked = False
    """Whether the current run has a process of its own, which ends with it."""
    has_ended = False
    """Whether the race has ended the current run."""
    replies = 0
    """The number of frames received during the current run."""


def send(kind: int, argument: float = 0, payload: bytes = b"") -> None:
    if State.has_ended:
        # The method has caught the end of its run.
        retire()
    try:
        connection().sendall(HEADER.pack(kind, len(payload), argument) + payload)
    except OSError:
        leave()


def read(size: int) -> bytearray:
    buffer = bytearray(size)
    view = memoryview(buffer)
    while view:
        try:
            count = connection().recv_into(view, 0, socket.MSG_WAITALL)
        except OSError:
            count = 0
        if count == 0:
            leave()
        view = view[count:]
    return buffer


def receive() -> tuple[int, float, bytearray]:
    kind, size, argument = HEADER.unpack(read(HEADER.size))
    if kind == STOP:
        if State.is_forked:
            leave()
        State.has_ended = True
        raise RunEnded
    State.replies += 1
    return kind, argument, read(size)


def retire() -> NoReturn:
    """Reports the end of a run, and that this process cannot perform another."""
    State.has_ended = False
    send(EXIT, 0, b"retired")
    leave()


def leave() -> NoReturn:
    """Exits at once, so that the method cannot catch the end of its run."""
    with contextlib.suppress(OSError, ValueError):
        sys.stdout.flush()
        sys.stderr.flush()
    os._exit(0)
