"""Writes objects of the running interpreter as Python files, such as the entries of a race.

The program caches results under the bytes of such a file. It names a pickle by its digest, which must therefore hold all
of the user's code, and stay the same while that code behaves the same, even in a new process.
"""

from __future__ import annotations

import hashlib
import os
import pickle
import re
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from ._pickling import Pickled
from ._program import InputError, ReproduceError, StrPath

_FOLDER = ".reproduce-entries"
_NAME = re.compile(r"[^\W_][\w.-]*")
_FAILED = ".failed"
_HEAD = '''\
"""Written by `reproduce.race` for Python {version}."""

import os
import sys

# This file must not shadow a module of the same name, such as `copy` or `random`.
sys.path[:] = [path for path in sys.path if path != os.path.dirname(os.path.abspath(__file__))]

import pickle

{constants}
'''
_LOAD = """\
with open(os.path.join(os.path.dirname(__file__), "{digest}.pickle"), "rb") as _file:
    ({names},) = pickle.load(_file)
"""


def write_entry(race: str, name: str, objects: Mapping[str, object], tune: Mapping[str, object]) -> Path:
    """Writes an entry file that defines `objects`, and returns its path."""
    if not _NAME.fullmatch(name):
        raise InputError(f"`{name}` cannot name an entry; pass a dictionary such as {{'my-method': function}}")
    ranges = {parameter: _literal(parameter, values) for parameter, values in tune.items()}
    return write_module("entry", name, objects, {"RACE": race, "TUNE": ranges})


def write_module(kind: str, name: str, objects: Mapping[str, object], constants: Mapping[str, object]) -> Path:
    """Writes a file `name.py` below the working directory, and returns its path.

    An earlier file with the same behaviour is kept as it is, even if the code has moved to other lines since.

    Args:
        kind: What messages call the file, such as `entry` or `problem`.
        name: The file's name, without a suffix.
        objects: The variables to define, at least one: functions, classes, instances or data.
        constants: Further variables, which are written as their `repr`.
    """
    if not _NAME.fullmatch(name):
        raise InputError(f"`{name}` cannot name the {kind}; use letters, digits, `-`, `_` and `.`")
    head = _HEAD.format(
        version="{}.{}".format(*sys.version_info),
        constants="".join(f"{variable} = {value!r}\n" for variable, value in constants.items()),
    ).encode()
    names = ", ".join(objects)
    try:
        pickled = Pickled(tuple(objects.values()))
        path = Path(_FOLDER, hashlib.sha256(head + f"{names} {pickled.digest}".encode()).hexdigest()[:16], f"{name}.py")
        if path.with_suffix(_FAILED).exists() or not _is_intact(path):
            content = pickled.dumps()
            digest = hashlib.sha256(content).hexdigest()
            _write(path.with_name(f"{digest}.pickle"), content)
            source = head + _LOAD.format(digest=digest, names=names).encode()
            _write(path, source + _checksum(source))
    except pickle.PicklingError as error:
        raise InputError(f"{kind} `{name}` uses an object that cannot be sent to another process: {error}") from error
    return path


def write_file(name: str, content: bytes) -> Path:
    """Writes a data file below the working directory, and returns its path, which depends on its content."""
    path = Path(_FOLDER, hashlib.sha256(content).hexdigest()[:16], name)
    _write(path, content)
    return path


@contextmanager
def rewritten_after_failure(files: Iterable[StrPath]) -> Iterator[None]:
    """Has written files replaced next time if the block fails, so that tracebacks show the current line numbers."""
    try:
        yield
    except ReproduceError:
        for path in map(Path, files):
            if path.parent.parent == Path(_FOLDER):
                with suppress(OSError):
                    path.with_suffix(_FAILED).touch()
        raise


def _checksum(source: bytes) -> bytes:
    return f"# {hashlib.sha256(source).hexdigest()}\n".encode()


def _is_intact(path: Path) -> bool:
    content, length = path.read_bytes() if path.is_file() else b"", len(_checksum(b""))
    named = re.findall(rb'"(\w{64}\.pickle)"', content)
    if content[-length:] != _checksum(content[:-length]) or not named:
        return False
    pickled = path.with_name(named[-1].decode())
    return pickled.is_file() and hashlib.sha256(pickled.read_bytes()).hexdigest() == pickled.stem


def _write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    Path(_FOLDER, ".gitignore").write_text("*\n")
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        Path(folder, path.name).write_bytes(content)
        os.replace(Path(folder, path.name), path)
    path.with_suffix(_FAILED).unlink(missing_ok=True)


def _literal(parameter: str, value: Any) -> object:
    """Returns a tuning range in built-in types, whose `repr` is valid source."""
    if hasattr(value, "tolist"):
        value = value.tolist()
    if isinstance(value, (tuple, list, range)):
        items = [_literal(parameter, item) for item in value]
        return tuple(items) if isinstance(value, tuple) else items
    if value is None or isinstance(value, (bool, int, str)) or (isinstance(value, float) and abs(value) < float("inf")):
        return value
    raise InputError(f"tune[{parameter!r}] holds {value!r}; expected finite numbers, strings, booleans or None")
