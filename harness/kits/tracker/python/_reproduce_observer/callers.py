"""Finds out whose code has caused an event, and so which files are a package's own business."""

import os
import sys

from .events import MAX_PATHS
from .paths import ROOT, STORE, Any, folders, is_installed, locate

OWN, PACKAGE, STANDARD = range(3)
HOME, TEMPORARY = folders([os.path.expanduser("~"), os.environ.get("TMPDIR", "/tmp")])
# The folders in which packages keep their settings and resources. The project's own code may keep data there too.
RESOURCES = folders(["/etc", "/run/user", "/usr/share", "/usr/local/share", os.path.join(sys.prefix, "share")])
RESOURCES += (HOME + ".", TEMPORARY + "torchinductor_")
VARIABLES = ["XDG_CACHE_HOME", "HF_HOME", "TORCH_HOME", "TRITON_CACHE_DIR", "TORCHINDUCTOR_CACHE_DIR", "MPLCONFIGDIR"]
CACHES = folders([os.environ[name] for name in VARIABLES if os.environ.get(name)])
# The modules that maintain those caches. For all other code, they are folders like any other.
CACHE_MODULES = ["huggingface_hub.file_download", "huggingface_hub._snapshot_download", "datasets.load", "triton."]
CACHE_MODULES += ["transformers.dynamic_module_utils", "torch.hub", "torch._inductor.", "matplotlib.font_manager"]
COMMON = (*RESOURCES, *CACHES)
# The home folder, for one, has such folders inside it, although it may be the project's.
ENCLOSED = tuple(it for it in COMMON if it.startswith(ROOT) and it != ROOT)
authors: "dict[str, int]" = {}


def author(frame: Any) -> int:
    """Returns whose code a frame runs."""
    file = frame.f_code.co_filename
    if file not in authors:
        is_own = not file.startswith(("<frozen", "<race")) and locate(file)
        authors[file] = OWN if is_own else PACKAGE if is_installed(file) else STANDARD
    return authors[file]


def module_of(frame: Any) -> str:
    """Returns the name of a frame's module."""
    return str(frame.f_globals.get("__name__"))


def callers() -> Any:
    """Yields the frames between the event and the project's own code, innermost first."""
    frame: Any = sys._getframe(1)
    while frame and author(frame) != OWN:
        if frame.f_globals.get("__package__") != __package__:
            yield frame
        frame = frame.f_back


def called() -> Any:
    """Returns the frame of the function that the project's own code has called, unless that is compiled."""
    return [None, *callers()][-1]


def is_direct() -> bool:
    """Returns whether the project's own code caused the event, with at most the standard library in between."""
    return all(author(frame) == STANDARD for frame in callers())


def is_within(*modules: str) -> bool:
    """Returns whether the event comes from a module whose name starts in one of these ways."""
    return any(module_of(frame).startswith(modules) for frame in callers())


def texts_of(frame: Any) -> "list[str]":
    """Returns the texts and paths among the arguments of a function's frame, also in a list or behind a star."""
    if not frame or frame.f_code.co_name.startswith("<") or "importlib" in frame.f_code.co_filename:
        return []
    code, variables = frame.f_code, frame.f_locals
    stars = bin(code.co_flags & 0b1100).count("1")
    values = [variables.get(name) for name in code.co_varnames[: code.co_argcount + code.co_kwonlyargcount + stars]]
    for _ in range(2):
        groups = [[*it.values()] if type(it) is dict else it if type(it) in (list, tuple) else [it] for it in values]
        values = [value for group in groups if len(group) <= MAX_PATHS for value in group]
    texts = [str(value) for value in values if type(value) is str or type(value).__name__ == "PosixPath"]
    return [os.path.expanduser(text) if text.startswith("~/") else text for text in texts]


def is_private(path: str) -> bool:
    """Returns whether a package is using its own cache or settings."""
    if path.startswith(STORE) or (path.startswith(ROOT) and not path.startswith(ENCLOSED)):
        return False
    if path.startswith(RESOURCES):
        return not is_direct()
    return path.startswith(CACHES) and is_within(*CACHE_MODULES)


def is_background(path: str) -> bool:
    """Returns whether a path changes too often, and matters too rarely, to be more than a hint."""
    return "/.git/" in path or is_private(path)


def is_named(path: str) -> bool:
    """Returns whether the project's own code has passed a path, or a folder in a cache above it, to a package."""
    names = texts_of(called())
    return path in names or any(name.startswith(COMMON) and path.startswith(name + "/") for name in names)
