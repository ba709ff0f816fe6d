"""Writes functions and classes of the running interpreter as entry files of a race.

The program caches an entry's results under the bytes of its file. The file must therefore hold all of the user's
code, and stay the same when that code does, even in a new process.
"""

from __future__ import annotations

import base64
import hashlib
import io
import os
import pickle
import re
import sys
import tempfile
import textwrap
import types
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import cloudpickle

from ._program import InputError

_FOLDER = ".reproduce-entries"
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]*")
_NOTEBOOK_CELL = re.compile(r"<ipython-input-.*|.*[/\\]ipykernel_\d+[/\\]\d+\.py")
_CLASS_ID = re.compile(r"[0-9a-f]{32}")
_TEMPLATE = '''\
"""Written by `reproduce.race` for Python {version}."""

import os
import sys

# This file must not shadow a module of the same name, such as `copy` or `random`.
sys.path[:] = [path for path in sys.path if path != os.path.dirname(os.path.abspath(__file__))]

import base64
import pickle

RACE = {race!r}
TUNE = {tune!r}

_PICKLED = """
{pickled}
"""
({names},) = pickle.loads(base64.b64decode(_PICKLED))
'''


def write_entry(race: str, name: str, objects: Mapping[str, object], tune: Mapping[str, object]) -> Path:
    """Writes an entry file that defines `objects`, below the working directory, and returns its path."""
    if not _NAME.fullmatch(name):
        raise InputError(f"`{name}` cannot name an entry; pass a dictionary such as {{'my-method': function}}")
    try:
        pickled = _dumps(tuple(objects.values()))
    except (TypeError, pickle.PicklingError) as error:
        raise InputError(f"entry `{name}` uses an object that cannot be sent to another process: {error}") from error
    source = _TEMPLATE.format(
        version="{}.{}".format(*sys.version_info),
        race=race,
        tune={parameter: _literal(parameter, values) for parameter, values in tune.items()},
        pickled=textwrap.fill(base64.b64encode(pickled).decode("ascii"), 120),
        names=", ".join(objects),
    ).encode()
    path = Path(_FOLDER, hashlib.sha256(source).hexdigest()[:16], f"{name}.py")
    path.parent.mkdir(parents=True, exist_ok=True)
    Path(_FOLDER, ".gitignore").write_text("*\n")
    if not path.is_file() or path.read_bytes() != source:
        with tempfile.NamedTemporaryFile(dir=path.parent, suffix=".tmp", delete=False) as file:
            file.write(source)
        os.replace(file.name, path)
    return path


def _literal(parameter: str, value: Any) -> object:
    """Returns a tuning range in built-in types, whose `repr` is valid source."""
    if hasattr(value, "tolist"):
        value = value.tolist()
    if isinstance(value, (tuple, list, range)):
        items = [_literal(parameter, item) for item in value]
        return tuple(items) if isinstance(value, tuple) else items
    if isinstance(value, (bool, int, str)) or (isinstance(value, float) and abs(value) < float("inf")):
        return value
    raise InputError(f"tune[{parameter!r}] holds {value!r}; expected finite numbers, strings or booleans")


class _StablePickler(cloudpickle.Pickler):  # type: ignore[misc]  # cloudpickle has no annotations.
    """Leaves out what differs between two sessions with the same code."""

    def reducer_override(self, obj: object) -> Any:
        if isinstance(obj, types.CodeType):
            # Tracebacks need the file name, which newer versions of cloudpickle drop. That of a notebook
            # cell holds the kernel's process id.
            file = "notebook cell" if _NOTEBOOK_CELL.fullmatch(obj.co_filename) else obj.co_filename
            constructor, fields = self.dispatch_table[types.CodeType](obj)
            names = (obj.co_filename, "<dynamic-code>")
            return constructor, tuple(file if isinstance(item, str) and item in names else item for item in fields)
        reduced = super().reducer_override(obj)
        if isinstance(obj, type) and isinstance(reduced, tuple):
            # cloudpickle tags each class with a random id, which only matters across several pickles.
            arguments = (None if isinstance(item, str) and _CLASS_ID.fullmatch(item) else item for item in reduced[1])
            return (reduced[0], tuple(arguments), *reduced[2:])
        return reduced


def _dumps(value: object) -> bytes:
    file = io.BytesIO()
    with _local_modules_by_value():
        _StablePickler(file, protocol=4).dump(value)
    return file.getvalue()


@contextmanager
def _local_modules_by_value() -> Iterator[None]:
    """Embeds the user's own modules. Pickled by name, an edit of them would not invalidate cached results."""
    registered = cloudpickle.list_registry_pickle_by_value()
    modules = [module for name, module in list(sys.modules.items()) if name not in registered and _is_local(name)]
    for module in modules:
        cloudpickle.register_pickle_by_value(module)
    try:
        yield
    finally:
        for module in modules:
            cloudpickle.unregister_pickle_by_value(module)


def _is_local(name: str) -> bool:
    module = sys.modules[name]
    # Not `getattr`, which makes lazy modules load.
    attributes = vars(module) if type(module) is types.ModuleType else {}
    file = attributes.get("__file__")
    if not isinstance(file, str) or not file.endswith(".py") or attributes.get("__name__") != name:
        return False
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(file.split(os.sep))
    is_standard = file.startswith(os.path.dirname(pickle.__file__) + os.sep)
    return not (is_installed or is_standard or name == "__main__")
