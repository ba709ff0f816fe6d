"""Tracks the local data files that a user's code reads, on import and during runs."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import sys
import threading
from collections.abc import Container
from typing import Any

from .errors import importer, is_local

# A run identifies a larger file by its size and modification time alone.
MAX_HASHED_BYTES = 256 << 20
NOT_DATA = re.compile(r"\.(pyc?|lock)$|^/dev/(?!shm/)|/torchinductor_|/\.triton/")


def file_digest(path: str) -> str:
    """Returns the SHA-256 digest of a file, which may be larger than the memory."""
    hasher = hashlib.sha256()
    with open(path, "rb") as file:
        while piece := file.read(1 << 20):
            hasher.update(piece)
    return hasher.hexdigest()


def opened_path(event: str, arguments: tuple[Any, ...]) -> str | None:
    """Returns the path if an audit event opens a file that may hold data."""
    if event != "open" or not isinstance(arguments[0], (str, bytes, os.PathLike)):
        return None
    path = os.path.abspath(os.fsdecode(arguments[0]))
    return None if NOT_DATA.search(path) else path


def is_reading(flags: int) -> bool:
    # `numpy.memmap` opens for reading and writing by default.
    return not flags & (os.O_WRONLY | os.O_CREAT)


class OpenedFiles:
    """Collects the files that the user's own code reads or creates while it is imported."""

    def __init__(self) -> None:
        self.read: set[str] = set()
        self.created: set[str] = set()
        self.is_active = True
        sys.addaudithook(self.audit)

    def audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        # Libraries also probe the system on import, so the importing module must be the user's.
        if self.is_active and (path := opened_path(event, arguments)) and is_local(importer()):
            if is_reading(arguments[2]):
                self.read.add(path)
            elif not os.path.exists(path):
                self.created.add(path)

    def finish(self) -> set[str]:
        self.is_active = False
        return set(filter(is_local, self.read))


class ReadLog:
    """Appends the files that runs read to a list in the cache. The next command checks whether they have changed.

    Each line is `[path, size, modification time in nanoseconds, digest]`. All of a problem's processes share the list.
    """

    current: ReadLog | None = None
    # The files of the method that runs on the problem, which have a digest of their own.
    ignored: Container[str] = ()

    def __init__(self, path: str) -> None:
        self.path, self.offset = path, 0
        self.known: set[tuple[Any, ...]] = set()
        self.thread = threading.local()

    @classmethod
    def start(cls, path: str | None) -> None:
        if path and (cls.current is None or cls.current.path != path):
            cls.current = cls(path)
            sys.addaudithook(cls.current.audit)

    def audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        path = opened_path(event, arguments)
        if path and is_reading(arguments[2]) and self is self.current and not getattr(self.thread, "is_busy", False):
            self.thread.is_busy = True
            try:
                if path not in self.ignored and is_local(path):
                    self.add(path)
            finally:
                self.thread.is_busy = False

    def add(self, path: str) -> None:
        status = os.stat(path)
        stamp = (path, status.st_size, status.st_mtime_ns)
        if stamp in self.known:
            return
        with open(self.path, "a+b") as log:
            log.seek(self.offset)
            for line in log:
                with contextlib.suppress(ValueError, TypeError):
                    self.known.add(tuple(json.loads(line)[:3]))
            self.offset = log.tell()
            if stamp not in self.known:
                digest = file_digest(path) if status.st_size <= MAX_HASHED_BYTES else ""
                # The leading line break separates it from a line that a kill has cut short.
                log.write(b"\n" + json.dumps([*stamp, digest]).encode())
                self.known.add(stamp)
