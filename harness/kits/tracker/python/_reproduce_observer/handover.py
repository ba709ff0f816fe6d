"""The paths that a program builds or hands to a package or a child process, which may then use them unseen."""

import os
import sys
from stat import S_ISDIR, S_ISREG

from . import paths
from .callers import COMMON, PACKAGE, author, called, callers, is_background, is_direct, is_private, texts_of
from .events import MAX_PATHS, append, handle, is_full, report, reported, request
from .paths import STORE, Any, as_path, from_uri, locate, stamp, status_of
from .reads import follow_links, followed, read
from .writes import is_protected, write

# The starts of the names of functions that probably write to the path that they get.
SAVING = ("write", "save", "sink", "dump", "export", "to_")
# The same for those that read all files of a folder that they get.
LOADING = ("read", "scan", "load")
WIDE = paths.read_list("wide")
built: "set[str]" = set()


def outside(name: str) -> str:
    """Returns the real path of a name if that is tracked, and not in the run's copy."""
    path = locate(os.path.realpath(name))
    return "" if path.startswith(STORE) or is_background(path) else path


def build(name: str) -> None:
    """Handles a path that the project's own code has built. Beyond a limit, only its folder is watched."""
    path = locate(name if len(built) < MAX_PATHS else name.rpartition("/")[0])
    if not path or path in built or path.startswith(STORE) or path in reported["made"] or is_background(path):
        return
    built.add(path)
    status = status_of(path)
    if not status:
        expect(name)
    elif S_ISDIR(status.st_mode):
        request("folder", path)
    elif S_ISREG(status.st_mode):
        follow_links(os.path.dirname(name), path)
        report("built", path)
        request("file", path)


def mention(path: object) -> None:
    """Handles a path that is being prepared, probably for compiled code, if the project's own code has named it."""
    name = as_path(path)
    if paths.is_installed(name):
        return
    frame = called()
    if not frame:
        return build(from_uri(name))
    texts = texts_of(frame) if author(frame) == PACKAGE else []
    if name not in texts:
        return

    keywords = frame.f_locals.get("kwargs")
    mode = frame.f_locals.get("mode") or (keywords.get("mode") if type(keywords) is dict else "")
    mode = mode if type(mode) is str and len(mode) <= 3 else ""
    savers = [frame] if mode[:1] == "w" else [it for it in callers() if it.f_code.co_name.startswith(SAVING)]
    # Later arguments are often caches or folders of logs.
    is_loaded = texts[0] == name and any(it.f_code.co_name.startswith(LOADING) for it in callers())
    name = from_uri(name)
    status = status_of(name)
    if not status:
        write(name, destroys=False) if savers else expect(name)
    elif S_ISDIR(status.st_mode):
        folder = expose_folder(name, is_written=bool(savers))
        if folder and is_loaded and not savers:
            expand(name + "/**")
    elif S_ISREG(status.st_mode):
        save(outside(name), status, savers[-1]) if savers else expose(name, mode[:1] == "a" or "+" in mode)


def bytes_written() -> int:
    """Returns the number of bytes that this process has written, or 0 if the system does not count them."""
    if not status_of("/proc/self/io"):
        return 0
    with paths.raw_open("/proc/self/io", "rb") as counters:
        return int(counters.read().split(b"wchar:")[1].split()[0])


def save(path: str, status: os.stat_result, frame: Any) -> None:
    """Has a file copied that a function is about to save, and notes in the journal if that call changes it."""

    def compare() -> None:
        now = status_of(path)
        # Another program may have changed a file that the function only reads.
        if now and stamp(now) != stamp(status) and bytes_written() - before >= max(now.st_size, 1):
            append(paths.ORIGINALS + "/.overwritten", stamp(now) + path)

    def profile(current: object, event: str, _: object) -> None:
        if current is frame and event == "return":
            sys.setprofile(None)
            handle(compare)

    if path:
        report("saved", path)
    if path and is_protected(path, status):
        request("save", path)
        before = bytes_written()
        if not sys.getprofile():
            sys.setprofile(profile)


def expect(name: str) -> None:
    """Reports a pattern, or a missing file that compiled code or another program may look for or create."""
    path = locate(name)
    if any(wildcard in name for wildcard in "*?["):
        expand(name)
    elif path and not path.startswith(STORE) and not is_background(path) and not is_full("expected"):
        report("expected", path)


def expose(name: str, is_written: bool) -> None:
    """Reports a file that compiled code or another program may read. A study first keeps its contents."""
    read(name, "mentioned")
    path = outside(name)
    if path:
        report("writable" if is_written else "passed", path)
        request("file", path)


def expose_folder(name: str, is_written: bool) -> str:
    """Has a folder watched that compiled code or another program may use. Returns it, unless it is not."""
    folder = outside(name)
    if not folder or folder in WIDE or folder + "/" in COMMON:
        return ""
    if is_written:
        report("filled", folder)
    request("folder", folder)
    return folder


def expand(pattern: str) -> None:
    """Reports the folders that a pattern lists, and the files that it matches."""
    if pattern in followed:
        return
    followed.add(pattern)
    import glob

    parts = pattern.split("/")
    for index, part in enumerate(parts):
        if glob.has_magic(part):
            above = "/".join([*parts[: index + (part == "**")], ""]) or "."
            for folder in filter(None, map(paths.real_folder, glob.glob(above, recursive=True) or [above])):
                report("listed", folder[:-1])
    for name in glob.glob(pattern, recursive=True):
        read(name, "mentioned", is_asked_for=True) if called() else build(name)


def start_program(args: Any, *_: object, **keywords: Any) -> None:
    """Reports the files and variables that the command of a child process names."""
    if not is_direct():
        return
    is_list = type(args) in (list, tuple)
    words = [as_path(word) for word in (args if is_list else [args])]
    if words and (type(args) is str or (len(words) == 3 and words[0].endswith("sh") and words[1] == "-c")):
        import shlex

        report("command", words[-1])
        lexer = shlex.shlex(words[-1], posix=True, punctuation_chars=True)
        lexer.whitespace_split = True
        try:
            words = [os.path.expanduser(os.path.expandvars(word)) for word in lexer]
        except ValueError:  # A here-document, for one, may have an unmatched quote.
            words = words[-1].split()
    # Git reads the whole working tree to describe it.
    if not words or os.path.basename(words[0]) == "git":
        return
    if "/" not in words[0]:
        programs = (os.path.join(folder, words[0]) for folder in os.get_exec_path())
        words[0] = next((it for it in programs if status_of(it)), words[0])
    for word in filter(None, (word.rpartition("=")[2] for word in words)):
        name = os.path.join(as_path(keywords.get("cwd") or ""), word)
        if not name.startswith(paths.TOOLS) and not (word == words[0] and name.startswith(COMMON)):
            pass_on(name, is_path="/" in word)


def pass_on(name: str, is_path: bool) -> None:
    """Reports what a word in a child's command names, if anything."""
    status = status_of(name)
    if not status:
        if is_path and paths.is_folder(os.path.dirname(name)):
            expose_folder(os.path.dirname(name), is_written=True) if "*" in name else expect(name)
    elif S_ISDIR(status.st_mode):
        expose_folder(name, is_written=True)
    elif S_ISREG(status.st_mode):
        is_program = status.st_mode & 0o100 and "." not in os.path.basename(name)
        read(name) if is_program else expose(name, is_written=True)


def use_directly(name: object = None, *_: object, **__: object) -> None:
    """Reports a library that the project's own code loads, or a file whose size it asks for."""
    if is_direct() and status_of(as_path(name)):
        read(name, "mentioned")


def connect(database: object, *_: object, **__: object) -> None:
    """Handles `sqlite3.connect`, which opens a database for writing even if it is only read."""
    name = from_uri(as_path(database))
    path = "" if name in ("", ":memory:") or "mode=memory" in as_path(database) else locate(name)
    if not path or path.startswith(STORE):
        return
    if not status_of(path):
        write(name, destroys=False)
        if not paths.IS_ISOLATED and not is_private(path):
            report("absent", path)
            report("module", path, stamp(None))
        return

    # Recent changes may still be in the write-ahead log.
    log = status_of(path + "-wal")
    for file in [name, *([name + "-wal"] if log and log.st_size and log.st_mtime_ns <= paths.BEGAN else [])]:
        read(file)
        report("updated", outside(file))
        expose(file, is_written=True)
    for ending in ["-wal", "-shm", "-journal"]:
        report("ensured", path + ending)
