"""Pickles the user's objects with all of their own code, to the same bytes in every process.

cloudpickle supplies the reductions of functions and classes. They are written by the pickler that is implemented in
Python, because the one in C has no hook for sets and strings.
"""

from __future__ import annotations

import copy
import dis
import functools
import hashlib
import io
import pickle
import re
import sys
import types
import typing
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import cloudpickle

from . import _rebuild
from ._own_modules import Usage, home, is_own, is_own_path, use, use_globals, use_imports

_NOTEBOOK_CELL = re.compile(r"<ipython-input-.*|.*[/\\]ipykernel_\d+[/\\]\d+\.py")
_TRACKING_ID = re.compile(r"[0-9a-f]{32}")
_CACHED_FUNCTION = type(functools.lru_cache(abs))
_DISPATCHER_CODE = functools.singledispatch(abs).__code__  # type: ignore[attr-defined]  # It is a plain function.
_IMPORT_ATTRIBUTES = {"__builtins__", "__cached__", "__doc__", "__file__", "__loader__", "__path__", "__spec__"}
# The pickler takes about a dozen frames for each function in a chain of calls.
_RECURSION_LIMIT = 5000


class Pickled:
    """An object's digest, and its pickle on demand.

    Raises:
        pickle.PicklingError: A part of the object cannot be pickled.
    """

    def __init__(self, value: object) -> None:
        self._value = value
        self._usage: Usage = {}
        before = None
        # Each pass can reach functions that use more attributes of the modules already written.
        while before != self._usage:
            before = copy.deepcopy(self._usage)
            with _own_modules_by_value():
                behaviour = _Pickler(self._usage, for_digest=True).dumps(value)
        self.digest = hashlib.sha256(behaviour).hexdigest()
        """Covers code and data, but no file names, line numbers, docstrings or unused parts of modules."""

    def dumps(self) -> bytes:
        """Returns a pickle that `pickle.loads` reads in any process of this interpreter."""
        with _own_modules_by_value():
            return _Pickler(self._usage, for_digest=False).dumps(self._value)


class _Call:
    """Loads as the result of a call."""

    def __init__(self, function: object, *arguments: object) -> None:
        self.reduction = (function, arguments)


class _Part:
    """Loads as an own module, without making all of its attributes count as used."""

    def __init__(self, module: object) -> None:
        self.module = module


def _part(value: object) -> object:
    return _Part(value) if is_own(value) else value


# The type stubs omit the methods that are overridden here.
_PythonPickler: Any = pickle._Pickler


class _Pickler(_PythonPickler):  # type: ignore[misc]
    dispatch_table = cloudpickle.Pickler.dispatch_table

    def __init__(self, usage: Usage, for_digest: bool, open_sets: tuple[int, ...] = ()) -> None:
        self._file = io.BytesIO()
        super().__init__(self._file, protocol=4)
        self._usage, self._for_digest, self._open_sets = usage, for_digest, open_sets
        self._cloudpickle = cloudpickle.Pickler(io.BytesIO(), protocol=4)
        self._strings: dict[object, object] = {}

    def dumps(self, value: object) -> bytes:
        self.dump(value)
        return self._file.getvalue()

    def save(self, obj: Any, save_persistent_id: bool = True) -> None:
        if type(obj) in (str, bytes):
            # Whether equal strings are one object depends on how their code was compiled.
            obj = self._strings.setdefault(obj, obj)
        elif type(obj) is _Part:
            obj = obj.module
        elif type(obj) is types.ModuleType and is_own(obj):
            use(self._usage, obj, [])
        super().save(obj, save_persistent_id)

    def memoize(self, obj: Any) -> None:
        # The same holds for constant tuples and sets.
        if type(obj) not in (tuple, frozenset):
            super().memoize(obj)

    def save_global(self, obj: Any, name: str | None = None) -> None:
        """Writes an object that can only be imported, such as a compiled function."""
        module_name = getattr(obj, "__module__", None) or ""
        if module_name == "__main__":
            raise pickle.PicklingError(f"`{name}` can only be imported; define it in a module")
        file = getattr(sys.modules.get(module_name), "__file__", None)
        if file and is_own_path(file) and not module_name.startswith(f"{__package__}."):
            self.save(_import_path(module_name, Path(file)))
            self.write(pickle.POP)
        super().save_global(obj, name)

    def reducer_override(self, obj: Any) -> Any:
        kind = type(obj)
        if kind in (str, bytes, int, float, bool, tuple, list, dict):
            return NotImplemented
        if kind is _Call:
            return obj.reduction
        if issubclass(kind, (set, frozenset)) and kind.__reduce__ in (set.__reduce__, frozenset.__reduce__):
            return kind, (self._sorted(obj),), obj.__reduce__()[2]
        if kind is types.CodeType:
            return self._code(obj)
        if kind is types.ModuleType and is_own(obj):
            return self._module(obj)
        if kind is typing.TypeVar:
            return _untracked(self.dispatch_table[kind](obj))
        reduction = _library_object(obj) or self._cloudpickle.reducer_override(obj)
        if reduction is NotImplemented or len(reduction) < 6:
            return reduction
        return self._function(obj, reduction) if kind is types.FunctionType else self._class(reduction)

    def _sorted(self, items: set[object] | frozenset[object]) -> list[object]:
        """Orders a set by the pickles of its items, since their hashes differ between processes."""
        if id(items) in self._open_sets:
            return []
        if {type(item) for item in items} in ({str}, {int}):
            return sorted(items)  # type: ignore[type-var]  # Checked above.
        open_sets = (*self._open_sets, id(items))
        return sorted(items, key=lambda item: _Pickler(self._usage, True, open_sets).dumps(item))

    def _code(self, code: types.CodeType) -> Any:
        if self._for_digest:
            loaded = {
                instruction.arg for instruction in dis.get_instructions(code) if instruction.opcode in dis.hasconst
            }
            # A constant that is never loaded is the docstring.
            constants = [value if index in loaded else None for index, value in enumerate(code.co_consts)]
            signature = (code.co_argcount, code.co_posonlyargcount, code.co_kwonlyargcount, code.co_flags)
            names = (code.co_names, code.co_varnames, code.co_freevars, code.co_cellvars)
            return tuple, ((signature, names, code.co_code, constants, getattr(code, "co_exceptiontable", None)),)
        # Tracebacks need the file name, which newer versions of cloudpickle drop. That of a notebook cell holds the
        # kernel's process id.
        file = "notebook cell" if _NOTEBOOK_CELL.fullmatch(code.co_filename) else code.co_filename
        constructor, fields = self.dispatch_table[types.CodeType](code)
        files = (code.co_filename, "<dynamic-code>")
        return constructor, tuple(file if isinstance(item, str) and item in files else item for item in fields)

    def _module(self, module: types.ModuleType) -> Any:
        names = self._usage.get(module.__name__, set())
        if names is None:
            state = {name: value for name, value in sorted(vars(module).items()) if name not in _IMPORT_ATTRIBUTES}
        else:
            state = {name: _part(getattr(module, name)) for name in sorted(names) if hasattr(module, name)}
        return types.ModuleType, (module.__name__,), {**state, "__package__": module.__package__}

    def _function(self, function: types.FunctionType, reduction: Any) -> Any:
        constructor, (code, namespace, *arguments), (attributes, slots), *rest = reduction
        use_globals(self._usage, function)
        slots["__globals__"] = {name: _part(value) for name, value in slots["__globals__"].items()}
        # cloudpickle loads and discards this list. It fills it with the submodules that happen to be imported.
        key = "_cloudpickle_submodules"
        submodules = [] if self._for_digest else [module for module in slots[key] if not is_own(module)]
        imported = use_imports(self._usage, function)
        slots[key] = sorted(submodules, key=lambda module: module.__name__)
        slots[key] += [_Call(_rebuild.make_importable, _Part(module)) for module in imported]
        # A function that reads these has them among its global variables.
        namespace.pop("__file__", None)
        namespace.pop("__path__", None)
        module = home(function)
        if module is not None:
            namespace = _Call(vars, _Part(module))
        if self._for_digest:
            slots["__doc__"] = None
        return (constructor, (code, namespace, *arguments), (attributes, slots), *rest)

    def _class(self, reduction: Any) -> Any:
        attributes = reduction[2][0]
        # Python and PyTorch add these when the class is first used.
        attributes.pop("__slotnames__", None)
        if not attributes.get("__annotations__"):
            attributes.pop("__annotations__", None)
        if getattr(attributes.get("step"), "hooked", False):
            attributes["step"] = attributes["step"].__wrapped__
        if self._for_digest:
            attributes.pop("__doc__", None)
            attributes.pop("__firstlineno__", None)
        return _untracked(reduction)


def _untracked(reduction: Any) -> Any:
    """Removes the random id of a class or type variable, which only matters across several pickles."""
    arguments = (None if isinstance(item, str) and _TRACKING_ID.fullmatch(item) else item for item in reduction[1])
    return (reduction[0], tuple(arguments), *reduction[2:])


def _library_object(obj: Any) -> Any:
    """Reduces objects whose own pickle fails, or holds an address or a passing state. Returns `None` for others."""
    kind = type(obj)
    if kind is _CACHED_FUNCTION and not _is_importable(obj):
        added = {name: value for name, value in vars(obj).items() if name[:2] != "__" and name != "cache_parameters"}
        return _rebuild.cached, (obj.__wrapped__, obj.cache_parameters()), added
    if kind is types.FunctionType and obj.__code__ is _DISPATCHER_CODE and not _is_importable(obj):
        return _rebuild.dispatcher, (dict(obj.registry),)
    if kind is functools.cached_property:
        return kind, (obj.func,), {"attrname": obj.attrname}
    if kind is typing.NewType:
        return kind, (obj.__name__, obj.__supertype__)
    if kind in (types.BuiltinMethodType, types.MethodType):
        # These are methods of the global generator, which must not be copied.
        for module in (sys.modules.get("random"), sys.modules.get("numpy.random")):
            name = getattr(obj, "__name__", "")
            if getattr(module, name, None) is obj:
                return getattr, (module, name)
    torch = sys.modules.get("torch")
    if torch and kind is torch.Tensor and obj.layout == torch.strided and not (obj.is_quantized or obj.is_meta):
        flat = torch.empty(obj.numel(), dtype=obj.dtype, device="cpu").copy_(obj.detach().reshape(-1))
        data = flat.view(torch.uint8).numpy().tobytes() if obj.numel() else b""
        arguments = (torch, data, obj.dtype, tuple(obj.shape), str(obj.device), obj.requires_grad)
        return _rebuild.tensor, arguments
    return None


def _is_importable(function: Any) -> bool:
    """Returns whether an installed module offers a decorated function under its name."""
    module = sys.modules.get(getattr(function, "__module__", ""))
    if module is None or module.__name__ == "__main__" or is_own(module):
        return False
    return getattr(module, getattr(function, "__qualname__", ""), None) is function


def _import_path(name: str, file: Path) -> _Call:
    """Returns the call that makes the module in `file` importable."""
    folder = file.absolute().parents[name.count(".") + (file.stem == "__init__")]
    return _Call(_rebuild.extend_path, str(folder), hashlib.sha256(file.read_bytes()).hexdigest())


@contextmanager
def _own_modules_by_value() -> Iterator[None]:
    """Embeds the user's own modules. Pickled by name, an edit of them would not invalidate cached results."""
    registered, limit = cloudpickle.list_registry_pickle_by_value(), sys.getrecursionlimit()
    modules = [_rebuild, *(module for module in list(sys.modules.values()) if is_own(module))]
    by_name = {module.__name__: module for module in modules if module.__name__ not in registered}
    for module in by_name.values():
        cloudpickle.register_pickle_by_value(module)
    sys.setrecursionlimit(max(limit, _RECURSION_LIMIT))
    try:
        yield
    except (TypeError, ValueError, AttributeError, RuntimeError) as error:
        raise pickle.PicklingError(str(error)) from error
    finally:
        sys.setrecursionlimit(limit)
        for module in by_name.values():
            cloudpickle.unregister_pickle_by_value(module)
