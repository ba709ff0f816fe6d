"""The connection to the race. `frame.rs` describes the protocol."""

from __future__ import annotations

import os
import socket
import struct
import sys
from typing import NoReturn

HELLO, ERROR, RUN, STOP, EXIT, VALUES, ANSWER, GRADIENT, GOSSIP, LOSS, ENCODE, MESSAGE = range(1, 13)
HEADER = struct.Struct("<IId")

# The socket arrives as standard input. The user's code gets an empty one.
SOCKET = socket.socket(fileno=os.dup(0))
os.dup2(os.open(os.devnull, os.O_RDONLY), 0)


def send(kind: int, argument: float = 0, payload: bytes = b"") -> None:
    SOCKET.sendall(HEADER.pack(kind, len(payload), argument) + payload)


def read(size: int) -> bytearray:
    buffer = bytearray(size)
    view = memoryview(buffer)
    while view:
        count = SOCKET.recv_into(view, 0, socket.MSG_WAITALL)
        if count == 0:
            leave()
        view = view[count:]
    return buffer


def receive() -> tuple[int, float, bytearray]:
    kind, size, argument = HEADER.unpack(read(HEADER.size))
    if kind == STOP:
        leave()
    return kind, argument, read(size)


def leave() -> NoReturn:
    """Exits at once, so that the method cannot catch the end of its run."""
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(0)
