"""Turns exceptions, crashes and hangs into one message with the user's file and line."""

from __future__ import annotations

import os
import re
import site
import sys
import sysconfig
import traceback
import types
from typing import NoReturn

from .frames import ERROR, leave, send

ROLE, FILE = sys.argv[1:3]
LIBRARIES = tuple(
    os.path.join(os.path.realpath(folder), "")
    for folder in (sysconfig.get_path("stdlib"), site.getusersitepackages(), *site.getsitepackages())
)


class EntryError(Exception):
    """A mistake in the user's file, reported without a traceback."""

    def __init__(self, message: str, source: object = None) -> None:
        super().__init__(message)
        self.code = getattr(source, "__code__", None)


def is_local(path: str) -> bool:
    real = os.path.realpath(path)
    return os.path.isfile(real) and not real.startswith((*LIBRARIES, "/proc/", "/sys/", "/etc/", "/usr/share/"))


def fail(message: str) -> NoReturn:
    send(ERROR, 0, message[:20_000].encode(errors="replace"))
    leave()


def describe(error: BaseException) -> str:
    """Returns one message that starts with the user's file and line."""
    frames = [frame for frame in traceback.extract_tb(error.__traceback__) if not frame.filename.startswith("<")]
    own = [frame for frame in frames if is_local(frame.filename)] or frames
    location = f"{own[-1].filename}:{own[-1].lineno}" if own else FILE
    if isinstance(error, EntryError):
        return (
            f"{error.code.co_filename}:{error.code.co_firstlineno}: {error}" if error.code else f"{location}: {error}"
        )
    if isinstance(error, SyntaxError):
        return f"{error.filename or FILE}:{error.lineno or 1}: {type(error).__name__}: {error.msg}"
    if isinstance(error, ModuleNotFoundError) and error.name:
        package = error.name.split(".")[0]
        remedy = f"install it with `{sys.executable} -m pip install {package}`, or choose another `--python`"
        return f"{location}: no module named `{error.name}`; {remedy}"
    stack = "".join(traceback.format_list(frames[-10:])).rstrip()
    return f"{location}: {type(error).__name__}: {error}\n{stack}".rstrip()


def report(error: BaseException) -> NoReturn:
    fail(describe(error))


def last_location(dump: str) -> str:
    """Returns the innermost FILE:LINE of the user's code in a faulthandler dump."""
    frames = re.findall(r'File "(.*)", line (\d+)', dump)
    return next((f"{path}:{line}" for path, line in frames if is_local(path)), FILE)


def report_hang(_signal: int, frame: types.FrameType | None) -> None:
    frames = [frame for frame in traceback.extract_stack(frame) if is_local(frame.filename)]
    fail(f"{frames[-1].filename}:{frames[-1].lineno}" if frames else FILE)
