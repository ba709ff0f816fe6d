"""Turns exceptions, crashes and hangs into one message with the user's file and line."""

from __future__ import annotations

import os
import re
import site
import sys
import sysconfig
import traceback
from typing import Any, ClassVar, NoReturn

from . import ARGUMENTS
from .frames import ERROR, leave, send

ROLE, FILE = ARGUMENTS
# The folder of the hook that tracks what the user's code reads. It wraps functions such as `open`.
HOOK = os.environ.get("REPRODUCE_HOOK", os.devnull)
LIBRARIES = tuple(
    os.path.join(os.path.realpath(folder), "")
    for folder in (sysconfig.get_path("stdlib"), site.getusersitepackages(), *site.getsitepackages(), HOOK)
)
SYSTEM = ("/proc/", "/sys/", "/etc/", "/usr/share/", "/private/etc/", "/System/", "/Library/")


class EntryError(Exception):
    """A mistake in the user's file, reported without a traceback."""

    def __init__(self, message: str, source: object = None) -> None:
        super().__init__(message)
        code = getattr(source, "__code__", None)
        self.code = None if code is None or code.co_filename.startswith("<race ") else code


class Subject:
    """What the current run is about. On a workload, it is an entry other than this process's file."""

    file = FILE
    settings: ClassVar[dict[str, Any]] = {}


def is_local(path: str) -> bool:
    real = os.path.realpath(path)
    return os.path.isfile(real) and not real.startswith((*LIBRARIES, *SYSTEM))


def importer() -> str:
    """Returns the file of the innermost module that is being imported."""
    codes = (frame.f_code for frame, _ in traceback.walk_stack(sys._getframe(1)))
    return next((code.co_filename for code in codes if code.co_name == "<module>"), "")


def fail(message: str) -> NoReturn:
    send(ERROR, 0, message[:20_000].encode(errors="replace"))
    leave()


def describe(error: BaseException, context: str = "") -> str:
    """Returns one message that starts with the user's file and line."""
    frames = [it for it in traceback.extract_tb(error.__traceback__) if not it.filename.startswith(("<", HOOK))]
    own = [frame for frame in frames if is_local(frame.filename)]
    # A notebook's cells are not files.
    own = own or [frame for frame in frames if frame.filename == FILE or not frame.filename.startswith(LIBRARIES)]
    location = f"{own[-1].filename}:{own[-1].lineno}" if own else Subject.file
    if isinstance(error, EntryError):
        return (
            f"{error.code.co_filename}:{error.code.co_firstlineno}: {error}" if error.code else f"{location}: {error}"
        )
    if isinstance(error, SyntaxError):
        return f"{error.filename or FILE}:{error.lineno or 1}: {type(error).__name__}: {error.msg}"
    if isinstance(error, ModuleNotFoundError) and error.name:
        # No `pip install NAME`: for a user's own module, that would fetch a stranger's package.
        remedy = f"if it is yours, put it beside your file; otherwise install its package for {sys.executable}"
        return f"{location}: no module named `{error.name}`; {remedy}, or choose another `--python`"
    stack = "".join(traceback.format_list(frames[-10:])).rstrip()
    return f"{location}: {type(error).__name__}: {error}{context}\n{stack}".rstrip()


def report(error: BaseException) -> NoReturn:
    fail(describe(error))


def last_location(dump: str) -> str:
    """Returns the innermost FILE:LINE of the user's code in a faulthandler dump."""
    frames = re.findall(r'File "(.*)", line (\d+)', dump)
    return next((f"{path}:{line}" for path, line in frames if is_local(path)), FILE)


def is_numerical(error: BaseException) -> bool:
    """Returns whether an exception is what diverging iterates cause."""
    if isinstance(error, ArithmeticError) or type(error).__name__.endswith("LinAlgError"):
        return True
    symptoms = (
        r"(?i)\b(nans?|infs?|infinit[ey]|(non|not|be)[- ]finite|overflow|math domain|positive[- ]definite|singular)\b"
    )
    return isinstance(error, (ValueError, RuntimeError, AssertionError)) and bool(re.search(symptoms, str(error)))
