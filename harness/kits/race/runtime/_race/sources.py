"""Finds the modules and packages of a user's program, and starts to track its other inputs."""

from __future__ import annotations

import ast
import hashlib
import importlib
import os
import re
import sys
from pathlib import Path
from typing import Any

from .errors import HOOK, is_local

PACKAGE_FOLDER = re.compile(r"(.*/(?:site|dist)-packages)/([^/.]+)")


def start_tracking() -> None:
    """Installs the hook of `kit-tracker`, also for the Python processes that this one starts."""
    sys.path.insert(0, HOOK)
    importlib.import_module("_reproduce_observer")
    sys.path.remove(HOOK)
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [HOOK, os.environ.get("PYTHONPATH")]))


def import_deferred() -> None:
    """Imports what local functions would import later, so that it enters the digest and loads only once."""
    seen: set[str] = set()
    while paths := sorted({path for path in local_modules().values() if path.endswith(".py")} - seen):
        seen.update(paths)
        trees = [ast.parse(Path(path).read_bytes()) for path in paths]
        functions = (node for tree in trees for node in ast.walk(tree) if isinstance(node, ast.FunctionDef))
        for node in (node for function in functions for node in ast.walk(function)):
            names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
            if isinstance(node, ast.ImportFrom) and node.module and not node.level:
                names = [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
            for name in names:
                try:
                    importlib.import_module(name)
                except ImportError:
                    pass  # Reported if the function reaches the import.


def module_files() -> dict[str, str]:
    files = {name: getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())}
    return {name: path for name, path in files.items() if isinstance(path, str)}


def local_modules() -> dict[str, str]:
    """Returns the files of the imported modules that are not installed packages, by module name."""
    return {name: path for name, path in module_files().items() if not PACKAGE_FOLDER.match(path) and is_local(path)}


def installation(folder: str, package: str) -> Path | None:
    """Returns the `.dist-info` folder of the distribution that installed a top-level package."""
    candidates = sorted(Path(folder).glob("*.dist-info"))
    named = [info for info in candidates if info.name.lower().startswith(f"{package.lower()}-")]
    listed = re.compile(rb"(?m)^%s[/.]" % re.escape(os.fsencode(package)))
    records = (info for info in [*named, *candidates] if (info / "RECORD").is_file())
    return next((info for info in records if listed.search((info / "RECORD").read_bytes())), None)


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def file_digest(path: str) -> str:
    return digest(Path(path).read_bytes())


def describe_sources() -> dict[str, Any]:
    """Returns the versions of Python and the imported packages, and a digest of those and of the local modules."""
    versions = {"python": sys.version.split()[0]}
    files = {os.path.abspath(path): file_digest(path) for path in local_modules().values()}
    digests = list(files.values())
    for name, path in module_files().items():
        installed = PACKAGE_FOLDER.match(path)
        if installed and "." not in name and not name.startswith("_"):
            info = installation(*installed.groups())
            version = vars(sys.modules[name]).get("__version__")
            if isinstance(version, str) or info:
                versions[name] = version if isinstance(version, str) else str(info and info.stem).rpartition("-")[2]
            # RECORD lists a hash of every file, which also tells apart two builds of one version.
            tracked = info / "RECORD" if info else Path(path)
            digests.append(digest(tracked.read_bytes()) if tracked.is_file() else name)
    packaged = (name for name, path in module_files().items() if PACKAGE_FOLDER.match(path))
    return {
        "sources": digest(" ".join(sorted(digests)).encode()),
        "versions": versions,
        "files": files,
        "imports": [name for name in packaged if name.count(".") < 2 and "._" not in f".{name}"],
    }
