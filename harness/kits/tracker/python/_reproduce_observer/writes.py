"""The files that Python writes outside the run's copy. It may not destroy the user's."""

import os
from stat import S_ISDIR, S_ISLNK, S_ISREG

from . import paths
from .callers import is_private
from .events import RefusedError, append, report, reported, request
from .paths import MADE_LOG, STORE, as_path, locate, read_list, status_of
from .reads import incidental, read

SHARED = paths.folders(read_list("shared"))
# The lists of the files that earlier runs have made, and of those whose runs were killed, once they are needed.
lists: "dict[str, set[str]]" = {}
# The paths that any run has made, and the length of the log that they come from.
all_made: "set[str]" = set()
log_length = 0


def is_listed(path: str, name: str) -> bool:
    """Returns whether a path is in one of those lists."""
    return path in (lists[name] if name in lists else lists.setdefault(name, set(read_list(name))))


def is_protected(path: str, status: os.stat_result) -> bool:
    """Returns whether a file is the user's: not in `shared`, from before the command, and not made by a run."""
    global log_length
    if not S_ISREG(status.st_mode) or not status.st_size or (path + "/").startswith(SHARED):
        return False
    # A copy shows that it is older, even if another program or an append has changed it since.
    if (status.st_mtime_ns > paths.BEGAN and not status_of(paths.ORIGINALS + path)) or is_listed(path, "made"):
        return False
    if status.st_ctime_ns <= paths.BEGAN or not status_of(MADE_LOG):
        return True

    # A file that a run has unpacked, perhaps into a folder that it has made, has an old time of modification.
    with paths.raw_open(MADE_LOG, "rb") as log:
        log.seek(log_length)
        entries = log.read().split(b"\0")[:-1]
    log_length += sum(len(entry) + 1 for entry in entries)
    all_made.update(map(os.fsdecode, entries))
    parts = path.split("/")
    return not any("/".join(parts[:end]) in all_made for end in range(2, len(parts) + 1))


def write(name: object, destroys: bool = True, follows_link: bool = True) -> None:
    """Reports a write outside the copies. Refuses to destroy a file that no run has made."""
    link = status_of(as_path(name), follows_link=False) if follows_link else None
    path = locate(os.path.realpath(as_path(name)) if link and S_ISLNK(link.st_mode) else name)
    if destroys and path in incidental:
        report("ensured", path)
    if not path or path.startswith(STORE) or "/__pycache__" in path or path in reported["made"] or is_private(path):
        return
    found = status_of(path)
    has_data = found and S_ISREG(found.st_mode) and found.st_size
    if found and is_protected(path, found):
        report("refused" if destroys else "updated", path)
        if destroys:
            raise RefusedError(1, "a run of a study may not overwrite or delete this file", path)
        request("file", path)
    elif found and has_data and found.st_mtime_ns <= paths.BEGAN and is_listed(path, "unfinished"):
        # The user may have replaced what the killed run had left.
        report("updated", path)
        request("save", path)
    if (destroys or not has_data) and not (found and S_ISDIR(found.st_mode)):
        append(MADE_LOG, path)
        report("made", path)
        if not found:
            report("created", path)
    elif has_data and path not in reported.get("written", ()):
        append(paths.CHANGED_LOG, path)
    if has_data:
        report("written", path)


def open_file(file: "str | bytes", mode: str = "r", *_: object, **__: object) -> None:
    """Handles `open` and `io.FileIO`."""
    if "r" in mode or ("+" in mode and "w" not in mode):
        read(file)
    if "r" not in mode or ("+" in mode and os.path.isfile(file)):
        write(file, "w" in mode)


def open_descriptor(path: object, flags: int, *_: object, **__: object) -> None:
    """Handles `os.open`."""
    if not flags & (os.O_WRONLY | os.O_TRUNC):
        read(path)
    if flags & (os.O_WRONLY | os.O_CREAT | os.O_TRUNC) or (flags & os.O_RDWR and status_of(as_path(path))):
        write(path, bool(flags & os.O_TRUNC))


def remove(path: object) -> None:
    """Handles the removal of a file."""
    write(path, follows_link=False)


def remove_tree(path: object, *_: object, **__: object) -> None:
    """Handles `shutil.rmtree`, before it has removed anything."""
    for folder, _folders, names in os.walk(locate(path)):
        for name in names:
            remove(os.path.join(folder, name))


def move(src: object, dst: object) -> None:
    """Handles a move, which destroys both files, or all files of a folder."""
    source, status = locate(src), status_of(as_path(src), follows_link=False)
    if status and S_ISDIR(status.st_mode) and source and not source.startswith(STORE):
        remove_tree(source)
    remove(src)
    remove(dst)


def make_folder(path: object, *_: object, **__: object) -> None:
    """Reports a folder that the run makes sure of."""
    folder = paths.real_folder(as_path(path))[:-1]
    if folder and not is_private(folder + "/"):
        report("ensured", folder)
        if not folder.startswith(STORE):
            report("folder", folder) if os.path.isdir(folder) else append(MADE_LOG, folder)
