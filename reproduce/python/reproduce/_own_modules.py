"""Finds the user's own modules, and the parts of them that a function uses."""

from __future__ import annotations

import dis
import functools
import glob
import importlib.util
import itertools
import os
import sys
import types
from collections.abc import Iterator
from importlib.machinery import ModuleSpec
from pathlib import Path
from typing import Dict, Optional, Set

Usage = Dict[str, Optional[Set[str]]]
"""The attributes that are used, by module name; `None` if any of them may be."""

_PACKAGE = __name__.partition(".")[0]
_STANDARD_LIBRARY = os.path.dirname(dis.__file__) + os.sep


def is_own_path(path: object) -> bool:
    """Returns whether a file or folder belongs neither to Python nor to an installed package."""
    if not isinstance(path, str) or not os.path.isabs(path) and not os.path.exists(path):
        return False
    if not {"site-packages", "dist-packages"}.isdisjoint(path.split(os.sep)) or path.startswith(_STANDARD_LIBRARY):
        return False
    return not _is_installed(path)


@functools.lru_cache(maxsize=None)
def _is_installed(path: str) -> bool:
    """Returns whether a path belongs to a package in some other folder, as after `pip install --target`."""
    folder, name = os.path.split(path)
    return bool(name) and (name in _installed_names(folder) or _is_installed(folder))


@functools.lru_cache(maxsize=None)
def _installed_names(folder: str) -> set[str]:
    records = glob.glob(os.path.join(glob.escape(folder), "*.dist-info", "RECORD"))
    lines = (line for record in records for line in Path(record).read_text(errors="replace").splitlines())
    return {line.partition(",")[0].partition("/")[0] for line in lines}


def is_own(module: object) -> bool:
    """Returns whether `module` is an imported Python module or package of the user's."""
    # Not `getattr`, which makes lazy modules load.
    attributes = vars(module) if type(module) is types.ModuleType else {}
    name, file = str(attributes.get("__name__")), attributes.get("__file__")
    if sys.modules.get(name) is not module or name.partition(".")[0] in ("__main__", _PACKAGE):
        return False
    if file is None:
        folders = _folders(attributes.get("__spec__"))
        return bool(folders) and all(map(is_own_path, folders))
    return is_own_path(file) and file.endswith(".py")


def _folders(spec: object) -> list[str]:
    """Returns the folders of a package without `__init__.py`."""
    if not isinstance(spec, ModuleSpec) or spec.origin is not None:
        return []
    return list(spec.submodule_search_locations or ())


def use(usage: Usage, module: types.ModuleType, attributes: list[str]) -> None:
    """Records the expression `module.a.b`. Without attributes, the module itself is passed around."""
    if not attributes:
        usage[module.__name__] = None
        return
    names = usage.setdefault(module.__name__, set())
    if names is not None:
        names.add(attributes[0])
    value = getattr(module, attributes[0], None)
    if isinstance(value, types.ModuleType) and is_own(value):
        use(usage, value, attributes[1:])


def use_globals(usage: Usage, function: types.FunctionType) -> None:
    """Records what a function reads from own modules that are its global variables."""
    for code in _instructions(function.__code__):
        for index, instruction in enumerate(code):
            if instruction.opname != "LOAD_GLOBAL":
                continue
            value = function.__globals__.get(instruction.argval)
            if instruction.argval in ("globals", "eval"):
                value = home(function)
            if isinstance(value, types.ModuleType) and is_own(value):
                loads = itertools.takewhile(lambda load: load.opname in ("LOAD_ATTR", "LOAD_METHOD"), code[index + 1 :])
                use(usage, value, [load.argval for load in loads])


def use_imports(usage: Usage, function: types.FunctionType) -> list[types.ModuleType]:
    """Imports the own modules that a function's body imports. Returns them with their packages."""
    modules = []
    for code in _instructions(function.__code__):
        for level, names, instruction in zip(code, code[1:], code[2:]):
            if instruction.opname != "IMPORT_NAME":
                continue
            try:
                package = function.__globals__.get("__package__")
                name = importlib.util.resolve_name("." * level.argval + instruction.argval, package)
                if not _is_own_name(name.partition(".")[0]):
                    continue
                __import__(name, fromlist=names.argval)
            except (ImportError, ValueError):
                # The function may handle the failure itself.
                continue
            parts = name.split(".")
            found = [sys.modules[".".join(parts[: end + 1])] for end in range(len(parts))]
            if all(map(is_own, found)):
                modules += found
                # `import a.b` binds `a`, and `from a.b import c` only `c`.
                for attributes in [[attribute] for attribute in names.argval or ()] or [[]]:
                    use(usage, found[-1] if attributes else found[0], attributes)
    return modules


def home(function: types.FunctionType) -> types.ModuleType | None:
    """Returns the own module that holds a function's global variables."""
    module = sys.modules.get(function.__globals__.get("__name__", ""))
    return module if is_own(module) and vars(module) is function.__globals__ else None


def _is_own_name(name: str) -> bool:
    if name in sys.modules:
        return is_own(sys.modules[name])
    spec = importlib.util.find_spec(name)
    return spec is not None and any(map(is_own_path, [spec.origin, *(spec.submodule_search_locations or ())]))


def _instructions(code: types.CodeType) -> Iterator[list[dis.Instruction]]:
    """Yields the instructions of a code object, and of each one nested in it."""
    yield [instruction for instruction in dis.get_instructions(code) if instruction.opname != "EXTENDED_ARG"]
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _instructions(constant)
