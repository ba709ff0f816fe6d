"""The files, folders and variables that Python reads or looks for."""

import os
import sys
from stat import S_ISREG

from . import paths
from .callers import COMMON, OWN, STANDARD, author, callers, is_background, is_direct, is_named, is_within, module_of
from .events import is_full, report, reported, request
from .paths import STORE, Any, as_path, is_installed, locate, real_folder, stamp, status_of

MODULES = (".py", ".pyc", ".so")
CONFIGURATIONS = tuple("." + extension for extension in paths.read_list("configurations"))
# The real path of each folder whose files `read` reports without further ado.
plain_folders: "dict[str, str]" = {}
followed: "set[str]" = set()
# The paths that packages have looked for, as some do before they save a file.
incidental: "set[str]" = set()
listed_variables: "dict[object, object]" = {}


def is_compiled(path: str) -> bool:
    """Returns whether a file is derived from a module's source, as Python's bytecode and numba's cache are."""
    return "__pycache__/" in path or (path.endswith(".pyc") and f".{sys.implementation.cache_tag}." in path)


def read_again(name: str, descriptor: int) -> bool:
    """Reports an open file in a folder that `read` has examined, as quickly as possible. Returns whether it could."""
    folder, _, last = name.rpartition("/")
    real = plain_folders.get(folder if name[0] == "/" else os.getcwd() + "/" + folder)
    if real is None or last.endswith(MODULES) or (last.endswith(CONFIGURATIONS) and not is_full("data")):
        return False
    if real and real + last not in reported["data"]:
        status = os.fstat(descriptor)
        if S_ISREG(status.st_mode):
            report("data", real + last, stamp(status))
    return True


def read(name: object, kind: str = "data", is_asked_for: bool = False) -> None:
    """Reports a file that was read outside the copies, where access times do not show it."""
    name = as_path(name)
    if name.endswith(".pyc") and "__pycache__/" in name:
        folder, cached = os.path.split(name)
        name = os.path.join(os.path.dirname(folder), cached.split(".")[0] + ".py")
    path = "" if is_installed(name) or is_compiled(name) else locate(name)
    kind = "module" if name.endswith(MODULES) else kind
    if path and not path.startswith(COMMON) and "/.git/" not in path or path.startswith(STORE):
        folder = name.rpartition("/")[0]
        real = "" if path.startswith(STORE) else path.rpartition("/")[0] + "/"
        if name.endswith(path.rpartition("/")[2]):
            plain_folders[folder if name[:1] == "/" else os.getcwd() + "/" + folder] = real
    if not path or path.startswith(STORE):
        return request("text", path) if path.endswith(CONFIGURATIONS) else None
    follow_links(os.path.dirname(name), path)
    if path in reported.get(kind, ()):
        return
    status = status_of(path)
    if is_background(path) and ("/.git/" in path or not (is_asked_for or is_named(path))):
        report("hint", path)
    elif status and S_ISREG(status.st_mode):
        report(kind, path, stamp(status))
        if path.endswith((".py", *CONFIGURATIONS)):
            request("text", path)


def follow_links(folder: str, file: str) -> None:
    """Reports the links on the way to a file's folder, such as `latest`, which may later lead to other files."""
    folder = folder if folder.startswith("/") else os.path.join(os.getcwd(), folder)
    while folder not in followed:
        followed.add(folder)
        link = locate(folder) if os.path.islink(folder) else ""
        # A newer link may be the program's own output. One that leads to the project differs between machines.
        is_input = (
            link and os.lstat(link).st_mtime_ns <= paths.BEGAN and not paths.ROOT.startswith(paths.folders([link]))
        )
        if is_input and not link.startswith(STORE) and not is_background(file):
            report("link", link)
        folder = os.path.dirname(folder)


def look(name: object, kind: str = "looked") -> bool:
    """Reports a path that is looked for, and returns whether by a package. Those differ between machines."""
    if is_full(kind):
        if kind == "absent":
            report("truncated", "")
        return False
    path = locate(name)
    if not path or is_compiled(path) or path in reported.get(kind, ()):
        return False
    # Resolving a path only prepares it.
    if any(frame.f_code.co_name in ("realpath", "resolve") for frame in callers()):
        return False
    is_own = is_direct() and not is_within("shutil")
    incidental.update([] if is_own else [path])
    if (is_own or path.startswith((STORE, paths.PROJECT))) and not is_background(path):
        report(kind, path)
    if not path.startswith(STORE) and not is_full("hint") and not paths.is_folder(path):
        report("hint", path)
    return not is_own


def list_folder(path: object = None) -> None:
    """Reports a folder that is listed. A search for modules or packages depends only on the name that it seeks."""
    caller = next(map(module_of, callers()), "")
    # `rmtree` lists through descriptors what it is about to remove.
    path = paths.from_descriptor("", path) if type(path) is int and caller != "shutil" else path
    folder = real_folder(as_path("." if path is None else path))
    if folder[:-1] and not is_background(folder):
        # PyTorch, for one, looks for its libraries in each folder of the search path.
        is_search = "importlib" in caller or (folder in paths.real_folders_of(sys.path) and not is_direct())
        report("searched" if is_search else "listed", folder[:-1])


def read_variable(name: Any) -> None:
    """Reports a variable, and whose code asked for it by name."""
    frame: Any = sys._getframe()
    while frame and module_of(frame).partition(".")[0] in ("os", "posixpath", "collections", __package__):
        frame = frame.f_back
    # A copy of all variables passes the very keys that it was given. Texts of one letter are always identical.
    is_listed = not (len(name) == 1 and name.isalpha()) and listed_variables.get(name) is name
    kinds = ["variable", "package-variable", "hinted-variable"]
    # `torch.compile` reads a variable on behalf of the model.
    is_model = frame and frame.f_code.co_name == "invoke_and_store_as_constant"
    reader = STANDARD if not frame or is_listed else OWN if is_model else author(frame)
    report(kinds[reader], os.fsdecode(name))
