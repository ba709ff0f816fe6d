"""The places of the run, as `observer.rs` has written them, and the real paths behind a program's names."""

import io
import os
import sys
from stat import S_ISDIR

# Importing `typing` would take longer than everything else here.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any as Any  # noqa: PLC0414 (the other modules import it from here)
else:
    Any = object

HERE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
raw_stat, raw_open = os.stat, io.open


class NotAPathError(Exception):
    """An argument that is a descriptor, a file object or invalid, and so is left to the wrapped function."""


def read_list(name: str) -> "list[str]":
    """Returns the NUL-terminated entries of a file. A relative name starts in the hook's folder."""
    with raw_open(os.path.join(HERE, name), "rb") as file:
        return [os.fsdecode(entry) for entry in file.read().split(b"\0")[:-1]]


def folders(paths: "list[str]") -> "tuple[str, ...]":
    """Returns the prefixes of these paths and of everything below them."""
    return tuple(os.path.join(os.path.realpath(path), "") for path in paths)


mode, began, MADE_LOG, CHANGED_LOG, ORIGINALS, *places = read_list("settings")
IS_ISOLATED, BEGAN = mode == "isolated", int(began)
STORE, ROOT, PROJECT, COPY, DIRECTORY = folders(places)
PREFIXES = [sys.prefix, sys.base_prefix]
LIBRARIES = [os.path.join(prefix, name) for prefix in PREFIXES for name in ["lib", "lib64"]]
IGNORED = tuple(it for it in folders([*read_list("system"), *LIBRARIES, HERE]) if not ROOT.startswith(it))
TOOLS = folders([os.path.join(prefix, "bin") for prefix in [*PREFIXES, os.path.expanduser("~/.local")]])
real_folders: "dict[str, str]" = {}


def as_path(name: object) -> str:
    """Returns an argument as the text of a path."""
    if not isinstance(name, (str, bytes, os.PathLike)):
        raise NotAPathError
    text = name if type(name) is str else os.fsdecode(name)
    if "\0" in text:
        raise NotAPathError
    return text


def from_descriptor(name: object, folder: "int | None") -> object:
    """Returns the path of a name that is relative to an open folder. Only Linux shows that."""
    return name if folder is None else os.path.join(os.readlink(f"/proc/self/fd/{folder}"), as_path(name))


def from_uri(name: str) -> str:
    """Returns the path in a `file:` URI, or else the name itself."""
    if not name.startswith("file:"):
        return name
    from urllib.parse import unquote_to_bytes, urlsplit

    return as_path(unquote_to_bytes(os.fsencode(urlsplit(name).path)))


def is_installed(path: str) -> bool:
    """Returns whether a path is in a folder in which Python installs packages."""
    return "/site-packages/" in path or "/dist-packages/" in path


def status_of(path: str, follows_link: bool = True) -> "os.stat_result | None":
    """Returns a path's status if it has one. Unlike `os.path`, it hides no `TimeoutError` of a signal's handler."""
    try:
        return raw_stat(path, follow_symlinks=follows_link)
    except OSError as error:
        if error.errno is None:
            raise
        return None


def stamp(status: "os.stat_result | None") -> str:
    """Returns a file's stamp, as `fingerprint.rs` writes it."""
    return f"{status.st_size} bytes at {status.st_mtime_ns}" if status else "0 bytes at 0"


def is_folder(path: str) -> bool:
    """Returns whether a path leads to a folder."""
    status = status_of(path)
    return bool(status and S_ISDIR(status.st_mode))


def real_folder(folder: str) -> str:
    """Returns the real path of a folder with a final slash, or an empty text if it is installed."""
    if not folder.startswith("/"):
        folder = os.getcwd() + "/" + folder
    if folder not in real_folders:
        real = folder if is_installed(folder) else folders([folder])[0]
        is_system = real.startswith(IGNORED) and not real.startswith("/dev/shm/")
        real_folders[folder] = "" if is_system or is_installed(real) else real
    return real_folders[folder]


def real_folders_of(search_path: "list[str]") -> "list[str]":
    """Returns the folders of a search path that are not installed. Python ignores entries that are no strings."""
    return list(filter(None, (real_folder(entry) for entry in search_path if isinstance(entry, str))))


def locate(name: object) -> str:
    """Returns a name's path in its real folder, or an empty text if it is of no interest."""
    folder, slash, last = as_path(name).rpartition("/")
    if last in ("", ".", ".."):
        return real_folder(folder + slash + last)[:-1]
    folder = real_folder(folder + slash)
    return folder and folder + last
