"""Runs the handlers of events, and passes their findings to the harness."""

import os
from _thread import get_ident
from sys import getfilesystemencoding, is_finalizing
from time import monotonic, sleep

from .paths import HERE, Any, NotAPathError, is_installed, raw_open, read_list, status_of

# The number of paths that a process reports for each kind of look. Reads and listed folders have no limit.
MAX_PATHS = 2000
# The number of requests for each kind and extension, so that a dataset's images leave some for a model.
MAX_REQUESTS = {"text": 20, "file": 100, "folder": 100}
# The seconds for which a process waits for an answer. It may have outlived the harness.
PATIENCE = 60
OWN_FILES = (HERE, os.path.dirname(os.__file__), "<frozen")
ENCODING = getfilesystemencoding()
raw_open_descriptor = os.open
# The threads that are in a handler, whose own calls are no events.
busy: "set[int]" = set()
reported: "dict[str, set[str]]" = {"data": set(), "made": set()}
# The descriptor of the file of events, and the identity of that file.
descriptor, identity = -1, (0, 0)
exhausted: "set[tuple[str, str]]" = set()


class RefusedError(PermissionError):
    """The refusal to destroy one of the user's files."""


def handle(handler: Any, *arguments: Any) -> None:
    """Calls a handler, unless it is another handler that caused the event. Its faults do not end the script."""
    # While the interpreter exits, it sets the variables of modules to `None`.
    if busy is None or get_ident() in busy:
        return
    busy.add(get_ident())
    try:
        handler(*arguments)
    except RefusedError:
        raise
    except Exception as error:
        if not is_finalizing() and is_foreign(error):
            raise
        if not is_finalizing() and not isinstance(error, (NotAPathError, FileNotFoundError)):
            # Unlike an event, a folder can be made by a process that has run out of descriptors.
            try:
                os.mkdir(HERE + "/failed")
            except (OSError, RecursionError):
                pass
    finally:
        busy.discard(get_ident())


def is_foreign(error: Exception) -> bool:
    """Returns whether the program has raised an error within a handler, as its handler of a signal may."""
    entry = error.__traceback__
    while entry and entry.tb_frame.f_code.co_filename.startswith(OWN_FILES):
        if is_installed(entry.tb_frame.f_code.co_filename):
            return True
        entry = entry.tb_next
    return entry is not None


def append(path: str, entry: str) -> None:
    """Appends an entry to a list in one write, since other processes append too."""
    with raw_open(path, "ab", buffering=0) as file:
        file.write(os.fsencode(entry) + b"\0")


def emit(event: str) -> None:
    """Appends an event in one write. The program may have closed the descriptor, and opened another file under it."""
    global descriptor, identity
    try:
        status = os.fstat(descriptor)
        is_open = (status.st_ino, status.st_dev) == identity
    except OSError as error:
        if error.errno is None:
            raise
        is_open = False
    if not is_open:
        descriptor = raw_open_descriptor(HERE + "/events", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o666)
        status = os.fstat(descriptor)
        identity = (status.st_ino, status.st_dev)
    os.write(descriptor, (event + "\0").encode(ENCODING, "surrogateescape"))


def report(kind: str, path: str, stamp: str = "") -> None:
    """Reports an event once."""
    known = reported.setdefault(kind, set())
    if path not in known:
        known.add(path)
        emit(f"{kind} {stamp}{path}")


def is_full(kind: str) -> bool:
    """Returns whether no further path of a kind is reported."""
    return len(reported.get(kind, ())) >= MAX_PATHS


def request(kind: str, path: str) -> None:
    """Waits until the harness has prepared for the use of a real path. `scope.rs` describes the kinds."""
    extension = "" if kind == "folder" else os.path.splitext(path)[1]
    if (kind, extension) in exhausted:
        return
    if kind != "save":
        answered = [it for it in read_list("answered") if it.startswith(kind)]
        if sum(it.endswith(extension) for it in answered) >= MAX_REQUESTS[kind] or len(answered) >= MAX_PATHS:
            return exhausted.add((kind, extension))
        if f"{kind} {path}" in answered:
            return

    link, deadline = f"{HERE}/requests/{kind} {os.getpid()}-{get_ident()}-{monotonic()}", monotonic() + PATIENCE
    os.symlink(path, link)
    while status_of(link, follows_link=False):
        if kind != "save" and monotonic() > deadline:
            exhausted.add((kind, extension))
            raise TimeoutError
        sleep(0.001)
