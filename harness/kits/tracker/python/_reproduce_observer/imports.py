"""Reports the modules that a program imports, and takes the project's own from the run's copy."""

import os
import sys
from importlib.machinery import SourceFileLoader

from .callers import is_direct, is_private
from .events import handle, report
from .paths import COPY, DIRECTORY, PROJECT, ROOT, STORE, Any, is_installed, locate, read_list, real_folders_of
from .reads import read

IN_PLACE = (STORE, *read_list("in-place"))
raw_path_stats = SourceFileLoader.path_stats


class Finder:
    """The first finder of modules. It calls a function of `tracers` once the module of that name is imported."""

    def __init__(self, tracers: "dict[str, Any]") -> None:
        self.tracers = tracers

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        """Finds a module as the other finders do."""
        handle(search, name, sys.path if path is None else path)
        spec: Any = None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            if spec is None and hasattr(finder, "find_spec"):
                spec = finder.find_spec(name, path, target)
        if spec and spec.has_location:
            handle(redirect, spec)
            if name in self.tracers:
                execute = spec.loader.exec_module
                spec.loader.exec_module = lambda module: execute(module) or self.tracers[name](module)
        return spec


def search(name: str, path: "list[str]") -> None:
    """Reports the files in which an import statement of the project may find a module."""
    found = real_folders_of(path)
    endings = [".py", "/__init__.py"] if found and is_direct() else []
    for folder in found:
        report("searched", folder[:-1])
        for ending in endings:
            report("sought", folder + name.rpartition(".")[2] + ending)


def redirect(spec: Any) -> None:
    """Points a module of the project at the run's copy, so that the paths that it derives lead there too."""
    # A top-level module among the packages may be a link to the project.
    if not locate(spec.origin) and ("." in spec.name or not is_installed(spec.origin)):
        return
    real = os.path.realpath(spec.origin)
    if not locate(real):
        if is_installed(real):
            report("package", real)
    elif not real.startswith(PROJECT) or is_private(real) or (real + "/").startswith(IN_PLACE):
        read(real)
    else:
        copy = os.path.normpath(DIRECTORY + os.path.relpath(real, ROOT))
        if not os.path.isfile(copy) or not os.path.realpath(copy).startswith(COPY):
            report("uncopied", real)
            raise SystemExit(real + " is not in the run's copy")
        moved = sys.modules["_frozen_importlib_external"].spec_from_file_location(spec.name, copy)
        vars(spec).update(vars(moved))


def path_stats(self: SourceFileLoader, path: str) -> Any:
    """Makes Python compile the user's modules from their source if it keeps bytecode under `sys.pycache_prefix`.

    That bytecode outlives a run's copy, whose files all have one time, so it would hide both a read and an edit.
    """
    if getattr(sys, "pycache_prefix", None) and locate(path):
        # Without the source's time, Python neither reads nor writes bytecode.
        raise OSError
    return raw_path_stats(self, path)
