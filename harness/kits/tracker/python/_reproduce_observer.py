"""Reports what a user's program observes, and keeps a study's run from overwriting the user's files.

`sitecustomize.py` imports this file, which needs Python 3.6, in each process; `observed.rs` reads the events.
It wraps functions, because even an empty audit hook runs at every call of `id`, which slows `copy.deepcopy`.
"""

import _io
import _signal  # type: ignore[import-not-found]
import abc
import atexit
import builtins
import io
import os
import sys
from _thread import get_ident
from importlib.machinery import SourceFileLoader
from itertools import islice, takewhile
from stat import S_ISDIR, S_ISLNK, S_ISREG

# Importing `typing` would take longer than everything else here.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
ENCODING = sys.getfilesystemencoding()
STANDARD_LIBRARY = os.path.dirname(os.__file__)
# The variable through which the first Python process tells its descendants of itself.
FIRST = "REPRODUCE_OBSERVED"
# The number of paths that a process reports for each kind of look. Reads and listed folders have no limit.
MAX_PATHS = 2000
SYSTEM = ["/dev", "/proc", "/sys", "/usr/lib", "/usr/lib64", "/usr/local/lib"]
# The folders in which packages keep their settings and resources. The project's own code may keep data there too.
RESOURCES = ["/etc", "/run/user", "/usr/share", "/usr/local/share", os.path.join(sys.prefix, "share")]
CACHES = ["XDG_CACHE_HOME", "HF_HOME", "TORCH_HOME", "TRITON_CACHE_DIR", "TORCHINDUCTOR_CACHE_DIR", "MPLCONFIGDIR"]
# The modules that maintain those caches. For all other code, they are folders like any other.
CACHE_MODULES = ["huggingface_hub.file_download", "huggingface_hub._snapshot_download", "datasets.load", "triton."]
CACHE_MODULES += ["transformers.dynamic_module_utils", "torch.hub", "torch._inductor.", "matplotlib.font_manager"]
# The modules whose function writes to its second argument from compiled code.
SAVERS = {"torch.serialization": "save", "torch.jit._serialization": "save", "safetensors.torch": "save_file"}
TRACED_MODULES = {"shutil", "subprocess", "sqlite3.dbapi2", "ctypes"}
OWN, STANDARD, PACKAGE = range(3)
READING_MODES = ("r", "rb", "rt")
# The starts of the names of functions that probably write to the path that they get.
SAVING = ("write", "save", "sink", "dump", "export", "to_")
# The same for those that read all files of a folder that they get.
LOADING = ("read", "scan", "load")
# The most that a process copies of the files that it passes to a package, unless the package saves them.
MAX_KEPT_FILES, MAX_KEPT_BYTES = 100, 256 << 20
raw_stat, raw_fspath, raw_open_descriptor = os.stat, os.fspath, os.open
raw_open = io.open
# The wrapper of each function, by the function's `id`.
wrappers: "dict[int, Traced]" = {}


class NotAPathError(Exception):
    """An argument that is a descriptor, a file object or invalid, and so is left to the wrapped function."""


class RefusedError(PermissionError):
    """The refusal to destroy one of the user's files."""


def as_path(name: "Any") -> str:
    """Returns an argument as the text of a path."""
    if not isinstance(name, (str, bytes, os.PathLike)) or "\0" in os.fsdecode(name):
        raise NotAPathError
    return os.fsdecode(name)


def is_installed(path: str) -> bool:
    """Returns whether a path is in a folder in which Python installs packages."""
    return "/site-packages/" in path or "/dist-packages/" in path


def is_cached_bytecode(path: str) -> bool:
    """Returns whether a file is the compiled form of a source file, wherever Python keeps those."""
    return path.endswith(".pyc") and f".{sys.implementation.cache_tag}." in path


def status_of(path: str, follows_link: bool = True) -> "os.stat_result | None":
    """Returns a path's status if it has one. Unlike `os.path`, it hides no `TimeoutError` of a signal's handler."""
    try:
        return raw_stat(path, follow_symlinks=follows_link)
    except OSError as error:
        if error.errno is None:
            raise
        return None


def is_folder(path: str) -> bool:
    """Returns whether a path leads to a folder."""
    status = status_of(path)
    return bool(status and S_ISDIR(status.st_mode))


def read_list(name: str) -> "list[str]":
    """Returns the NUL-terminated entries of a file. A relative name starts beside this one."""
    with raw_open(os.path.join(HERE, name), "rb") as file:
        return [os.fsdecode(entry) for entry in file.read().split(b"\0")[:-1]]


def append(path: str, entry: str) -> None:
    """Appends an entry in one write, since other processes append too."""
    with raw_open(path, "ab", buffering=0) as file:
        file.write(os.fsencode(entry) + b"\0")


def opname(code: int) -> str:
    """Returns the name of an instruction."""
    import opcode

    return opcode.opname[code]


def discards_result(frame: "Any") -> bool:
    """Returns whether the call that a frame is making is a statement of its own."""
    following = map(opname, frame.f_code.co_code[frame.f_lasti + 2 :: 2])
    return next((name for name in following if name != "CACHE"), "") == "POP_TOP"


def texts_of(frame: "Any") -> "list[str]":
    """Returns the texts and paths among the arguments of a function's frame, also in a list or behind a star."""
    if not frame or frame.f_code.co_name.startswith("<") or "importlib" in frame.f_code.co_filename:
        return []
    code, variables = frame.f_code, frame.f_locals
    stars = bin(code.co_flags & 0b1100).count("1")
    values = [variables.get(name) for name in code.co_varnames[: code.co_argcount + code.co_kwonlyargcount + stars]]
    for _ in range(2):
        groups = [[*it.values()] if type(it) is dict else it if type(it) in (list, tuple) else [it] for it in values]
        values = [value for group in groups if len(group) <= MAX_PATHS for value in group]
    return [str(value) for value in values if type(value) is str or type(value).__name__ == "PosixPath"]


def mode_of(frame: "Any") -> str:
    """Returns the argument `mode` of a function's frame, also behind two stars; an empty text if it has none."""
    variables = frame.f_locals if frame else {}
    keywords = variables.get("kwargs")
    mode = variables.get("mode") or (keywords.get("mode") if type(keywords) is dict else "")
    return mode if type(mode) is str and len(mode) <= 3 else ""


def folders(paths: "list[str]") -> "tuple[str, ...]":
    """Returns the prefixes of these paths and of everything below them."""
    return tuple(os.path.join(os.path.realpath(path), "") for path in paths)


class Observer:
    """Appends the events of one process, and imports the project's modules from the run's copy."""

    def __init__(self) -> None:
        mode, began, self.made, self.changed, self.originals, *paths = read_list("settings")
        self.is_isolated = mode == "isolated"
        self.store, self.root, self.project, self.copy, self.directory = folders(paths)
        self.began, self.shared = int(began), folders(read_list("shared"))
        self.in_place = (self.store, *read_list("in-place"))
        prefixes = [sys.prefix, sys.base_prefix]
        installed = [os.path.join(prefix, name) for prefix in prefixes for name in ["lib", "lib64"]]
        ignored = folders([*SYSTEM, *installed, HERE])
        self.ignored = tuple(folder for folder in ignored if not self.root.startswith(folder))
        self.caches = folders([os.environ[name] for name in CACHES if os.environ.get(name)])
        home, temporary = folders([os.path.expanduser("~"), os.environ.get("TMPDIR", "/tmp")])
        self.resources = (*folders(RESOURCES), home + ".", temporary + "torchinductor_")
        self.system = (*self.resources, *self.caches)
        # The home folder, for one, has such folders inside it, although it may be the project's.
        self.enclosed = tuple(it for it in self.system if it.startswith(self.root) and it != self.root)
        self.tools = folders([os.path.join(prefix, "bin") for prefix in [*prefixes, os.path.expanduser("~/.local")]])
        self.pid = os.getpid()
        # Whether the main module is the user's file, if the command line shows that.
        self.is_own: bool | None = None
        # The status that the main thread has last asked to exit with, and its outermost frame.
        self.exit: tuple[int, Any] = (0, None)
        # The descriptor of the file of events, and the identity of that file.
        self.events, self.events_identity = -1, (0, 0)
        # The real path of each folder whose files `read` reports without further ado.
        self.plain_folders: dict[str, str] = {}
        self.kept_files = self.kept_bytes = 0
        # The files that earlier runs have made, and those that they have changed, once they are needed.
        self.earlier_made: set[str] | None = None
        self.left: set[str] | None = None
        # The paths that any run has made, and the length of the log that they come from.
        self.all_made: set[str] = set()
        self.log_length = 0
        self.reported: dict[str, set[str]] = {"data": set()}
        self.real_folders: dict[str, str] = {}
        self.followed: set[str] = set()
        self.authors: dict[str, int] = {}
        self.listed_variables: dict[object, Any] = {}
        # The paths that packages have looked for, as some do before they save a file.
        self.incidental: set[str] = set()
        # The threads that are in a handler, whose own calls are no events.
        self.busy: set[int] = set()

    def handle(self, handler: "Callable[..., None]", arguments: "Any", keywords: "Any" = None) -> None:
        """Calls a handler, unless it is another handler that caused the event. Its faults do not end the script."""
        thread = get_ident()
        if thread in self.busy:
            return
        self.busy.add(thread)
        try:
            handler(*arguments, **(keywords or {}))
        except RefusedError:
            raise
        except Exception as error:
            if self.is_foreign(error):
                raise
            if isinstance(error, (NotAPathError, FileNotFoundError)):
                return
            # Unlike an event, a folder can be made by a process that has run out of descriptors.
            try:
                os.mkdir(os.path.join(HERE, "failed"))
            except (OSError, RecursionError):
                pass
        finally:
            self.busy.discard(thread)

    def is_foreign(self, error: Exception) -> bool:
        """Returns whether the program has raised an error within a handler, as its handler of a signal may."""
        entry = error.__traceback__
        while entry and entry.tb_frame.f_code.co_filename.startswith((HERE, STANDARD_LIBRARY, "<frozen")):
            if is_installed(entry.tb_frame.f_code.co_filename):
                return True
            entry = entry.tb_next
        return entry is not None

    def emit(self, event: str) -> None:
        """Appends an event in one write. The program may have closed the descriptor, and opened another file under it."""
        try:
            status = os.fstat(self.events)
            is_open = (status.st_ino, status.st_dev) == self.events_identity
        except OSError as error:
            if error.errno is None:
                raise
            is_open = False
        if not is_open:
            self.events = raw_open_descriptor(HERE + "/events", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o666)
            status = os.fstat(self.events)
            self.events_identity = (status.st_ino, status.st_dev)
        os.write(self.events, (event + "\0").encode(ENCODING, "surrogateescape"))

    def report(self, kind: str, path: str, stamp: str = "") -> None:
        """Reports an event once."""
        reported = self.reported.setdefault(kind, set())
        if path not in reported:
            reported.add(path)
            self.emit(kind + " " + stamp + path)

    def is_full(self, kind: str) -> bool:
        """Returns whether no further path of a kind is reported."""
        return len(self.reported.get(kind, ())) >= MAX_PATHS

    def real_folder(self, folder: str) -> str:
        """Returns the real path of a folder with a final slash, or an empty text if it is installed."""
        if not folder.startswith("/"):
            folder = os.getcwd() + "/" + folder
        if folder not in self.real_folders:
            real = folder if is_installed(folder) else folders([folder])[0]
            is_system = real.startswith(self.ignored) and not real.startswith("/dev/shm/")
            self.real_folders[folder] = "" if is_system or is_installed(real) else real
        return self.real_folders[folder]

    def real_folders_of(self, search_path: "Any") -> "list[str]":
        """Returns the folders of a search path that are not installed. Python ignores entries that are no strings."""
        return list(filter(None, (self.real_folder(entry) for entry in search_path if isinstance(entry, str))))

    def locate(self, name: "Any") -> str:
        """Returns a name's path in its real folder, or an empty text if it is of no interest."""
        folder, slash, last = as_path(name).rpartition("/")
        if last in ("", ".", ".."):
            return self.real_folder(folder + slash + last)[:-1]
        folder = self.real_folder(folder + slash)
        return folder and folder + last

    def author(self, frame: "Any") -> int:
        """Returns whose code a frame runs."""
        file = frame.f_code.co_filename
        if file not in self.authors:
            is_own = not file.startswith(("<frozen", "<race")) and self.locate(file)
            self.authors[file] = OWN if is_own else PACKAGE if is_installed(file) else STANDARD
        return self.authors[file]

    def callers(self) -> "Iterator[Any]":
        """Yields the frames between the event and the project's own code, innermost first."""
        frame: Any = sys._getframe(1)
        while frame and self.author(frame) != OWN:
            if frame.f_globals is not globals():
                yield frame
            frame = frame.f_back

    def is_direct(self) -> bool:
        """Returns whether the project's own code caused the event, with at most the standard library in between."""
        return all(self.author(frame) == STANDARD for frame in self.callers())

    def is_within(self, modules: "tuple[str, ...]") -> bool:
        """Returns whether the event comes from a module whose name starts in one of these ways."""
        return any(str(frame.f_globals.get("__name__")).startswith(modules) for frame in self.callers())

    def is_in_root(self, path: str) -> bool:
        """Returns whether a path is in the program's folder, and not in a folder of the system inside it."""
        return path.startswith(self.root) and not path.startswith(self.enclosed)

    def is_private(self, path: str) -> bool:
        """Returns whether a package is using its own cache or settings."""
        if path.startswith(self.store) or self.is_in_root(path):
            return False
        if path.startswith(self.resources):
            return not self.is_direct()
        return path.startswith(self.caches) and self.is_within(tuple(CACHE_MODULES))

    def is_background(self, path: str) -> bool:
        """Returns whether a path changes too often, and matters too rarely, to be more than a hint."""
        return "/.git/" in path or self.is_private(path)

    def called(self) -> "Any":
        """Returns the frame of the function that the project's own code has called, unless that is compiled."""
        *_, frame = None, *self.callers()
        return frame

    def is_named(self, path: str) -> bool:
        """Returns whether the project's own code has passed a path, or a folder in a cache above it, to a package."""
        names = [os.path.expanduser(name) for name in texts_of(self.called())]
        return path in names or any(name.startswith(self.system) and path.startswith(name + "/") for name in names)

    def read_again(self, name: str, descriptor: int) -> bool:
        """Reports an open file in a folder that `read` has examined, as quickly as possible. Returns whether it could."""
        folder, _, last = name.rpartition("/")
        real = self.plain_folders.get(folder if name[0] == "/" else os.getcwd() + "/" + folder)
        if real is None or last.endswith((".py", ".pyc", ".so")):
            return False
        path, reported = real + last, self.reported["data"]
        if real and path not in reported:
            status = os.fstat(descriptor)
            if S_ISREG(status.st_mode):
                self.emit(f"data {status.st_size} bytes at {status.st_mtime_ns}{path}")
                reported.add(path)
        return True

    def read(self, name: "Any", kind: str = "data", is_asked_for: bool = False) -> None:
        """Reports a file that was read outside the copies, where access times do not show it."""
        name = as_path(name)
        if is_installed(name):
            return
        if name.endswith(".pyc") and "__pycache__/" in name:
            folder, cached = os.path.split(name)
            name = os.path.join(os.path.dirname(folder), cached.split(".")[0] + ".py")
        elif is_cached_bytecode(name):
            # `bypass_bytecode_folder` leaves only installed modules here.
            return
        kind = "module" if name.endswith((".py", ".pyc", ".so")) else kind
        path = self.locate(name)
        if path and not path.startswith(self.system) and "/.git/" not in path or path.startswith(self.store):
            folder = name.rpartition("/")[0]
            real = "" if path.startswith(self.store) else path.rpartition("/")[0] + "/"
            if name.endswith(path.rpartition("/")[2]):
                self.plain_folders[folder if name[:1] == "/" else os.getcwd() + "/" + folder] = real
        if not path or path.startswith(self.store):
            return
        self.follow_links(os.path.dirname(name), path)
        if path in self.reported.get(kind, ()):
            return
        status = status_of(path)
        if self.is_background(path) and ("/.git/" in path or not (is_asked_for or self.is_named(path))):
            self.report("hint", path)
        elif status and S_ISREG(status.st_mode):
            self.report(kind, path, f"{status.st_size} bytes at {status.st_mtime_ns}")

    def follow_links(self, folder: str, file: str) -> None:
        """Reports the links on the way to a file's folder, such as `latest`, which may later lead to other files."""
        folder = folder if folder.startswith("/") else os.path.join(os.getcwd(), folder)
        while folder not in self.followed:
            self.followed.add(folder)
            link = self.locate(folder) if os.path.islink(folder) else ""
            # A newer link may be the program's own output. One that leads to the project differs between machines.
            is_input = link and os.lstat(link).st_mtime_ns <= self.began and not self.root.startswith(folders([link]))
            if is_input and not link.startswith(self.store) and not self.is_background(file):
                self.report("link", link)
            folder = os.path.dirname(folder)

    def look(self, path: "Any", *_: object, kind: str = "looked", **__: object) -> None:
        """Reports a path that is looked for. What a package looks for elsewhere differs between machines."""
        if self.is_full(kind):
            if kind == "absent":
                self.report("truncated", "")
            return
        name, path = path, self.locate(path)
        # Python looks for a module's bytecode before it writes it. `read` reports the source instead.
        if not path or "/__pycache__/" in path or is_cached_bytecode(path) or path in self.reported.get(kind, ()):
            return
        # Resolving a path only prepares it.
        if not any(frame.f_code.co_name in ("realpath", "resolve") for frame in self.callers()):
            is_direct = self.is_direct() and not self.is_within(("shutil",))
            self.incidental.update([] if is_direct else [path])
            if not is_direct:
                self.mention(name)
            if (is_direct or path.startswith((self.store, self.project))) and not self.is_background(path):
                self.report(kind, path)
            if not path.startswith(self.store) and not self.is_full("hint") and not is_folder(path):
                self.report("hint", path)

    def list_folder(self, path: "Any" = None) -> None:
        """Reports a folder that is listed. A search for modules or packages depends only on the name that it seeks."""
        folder = self.real_folder(as_path("." if path is None else path))[:-1]
        if folder and not self.is_background(folder + "/"):
            caller = next((str(frame.f_globals.get("__name__")) for frame in self.callers()), "")
            # PyTorch, for one, looks for its libraries in each folder of the search path.
            is_search = "importlib" in caller or (
                folder + "/" in self.real_folders_of(sys.path) and not self.is_direct()
            )
            self.report("searched" if is_search else "listed", folder)

    def write(self, name: "Any", destroys: bool = True, follows_link: bool = True) -> None:
        """Reports a write outside the copies. Refuses to destroy a file that no run has made."""
        link = status_of(as_path(name), follows_link=False) if follows_link else None
        path = self.locate(os.path.realpath(as_path(name)) if link and S_ISLNK(link.st_mode) else name)
        if destroys and path in self.incidental:
            self.report("ensured", path)
        if not path or path.startswith(self.store) or "/__pycache__" in path or path in self.reported.get("made", ()):
            return
        if self.is_private(path):
            return
        found = status_of(path)
        status = found if found and S_ISREG(found.st_mode) and found.st_size else None
        if destroys and status and not (path + "/").startswith(self.shared) and self.is_users(path, status):
            self.report("refused", path)
            raise RefusedError(1, "a run of a study may not overwrite or delete this file", path)
        if (destroys or not status) and not (found and S_ISDIR(found.st_mode)):
            append(self.made, path)
            self.report("made", path)
            if not found:
                self.report("created", path)
        elif status and path not in self.reported.get("written", ()):
            append(self.changed, path)
            # An update that Python makes is allowed.
            if self.is_isolated and status_of(self.originals + path):
                os.unlink(self.originals + path)
        if status:
            self.report("written", path)

    def is_preparing(self, frame: "Any") -> bool:
        """Returns whether a frame that converts a path is outside the standard library."""
        file = frame.f_code.co_filename
        if file.startswith(("<frozen", HERE)) or (file.startswith(STANDARD_LIBRARY) and not is_installed(file)):
            self.authors[file] = STANDARD
            return False
        return True

    def mention(self, name: "Any", *_: object, **__: object) -> None:
        """Handles a path that is being prepared, probably for compiled code, if the project's own code has named it."""
        name = as_path(name)
        called = None if is_installed(name) else self.called()
        is_own = not called and not is_installed(name)
        texts = texts_of(called) if called and self.author(called) == PACKAGE else []
        if not is_own and name not in texts:
            return

        # Later arguments are often caches or folders of logs.
        is_first = texts[:1] == [name]
        name = os.path.expanduser(name)
        status = status_of(name)
        mode = mode_of(called)
        is_saved = mode[:1] == "w" or any(frame.f_code.co_name.startswith(SAVING) for frame in self.callers())
        if status and S_ISREG(status.st_mode):
            self.expose(name, is_read=not is_saved, is_written=is_saved or mode[:1] == "a" or "+" in mode)
        elif status:
            if is_saved:
                self.expose_folder(name, is_read=False)
            elif (
                is_first
                and any(it.f_code.co_name.startswith(LOADING) for it in self.callers())
                and not self.is_wide(name)
            ):
                self.expand(name + "/**")
        elif any(wildcard in name for wildcard in "*?["):
            self.expand(name)
        elif is_saved:
            self.write(name, destroys=False)
        else:
            self.expect(name)

    def expect(self, name: str) -> None:
        """Reports a missing file that compiled code or another program may look for or create."""
        path = self.locate(name)
        if path and not path.startswith(self.store) and not self.is_background(path) and not self.is_full("expected"):
            self.report("expected", path)

    def expose(self, name: str, is_read: bool, is_written: bool) -> None:
        """Reports a file that compiled code or another program may use. A study first keeps its contents."""
        if is_read:
            self.read(name, "mentioned")
        path = self.locate(os.path.realpath(name))
        status = path and not path.startswith(self.store) and not self.is_background(path) and status_of(path)
        if not status:
            return
        if is_written:
            self.report("writable" if is_read else "saved", path)
        self.protect(path, status, is_limited=is_read)

    def is_wide(self, folder: str) -> bool:
        """Returns whether many other programs use a folder too, or the tracker ignores it."""
        real = self.real_folder(folder)
        return not real or real.startswith(self.store) or any(it.startswith(real) for it in (self.root, *self.system))

    def expose_folder(self, folder: str, is_read: bool) -> None:
        """Reports the first files of a folder that compiled code or another program may read or fill."""
        if self.is_wide(folder) or self.real_folder(folder)[:-1] in self.reported.get("filled", ()):
            return
        real = self.real_folder(folder)[:-1]
        self.report("filled", real)
        files = (os.path.join(above, name) for above, _, names in os.walk(real) for name in names)
        for path in islice(files, MAX_KEPT_FILES):
            status = status_of(path)
            if is_read:
                self.expose(path, is_read=True, is_written=True)
            elif status and not self.is_background(path):
                self.protect(path, status, is_limited=True)

    def protect(self, path: str, status: os.stat_result, is_limited: bool) -> None:
        """Keeps the contents of a file if it is the user's, and a study may not overwrite it."""
        is_data = S_ISREG(status.st_mode) and status.st_size
        if not is_data or (path + "/").startswith(self.shared) or not self.is_users(path, status):
            return
        if self.left is None:
            self.left = set(read_list("left"))
        if is_limited and path in self.left:
            return
        self.kept_files, self.kept_bytes = self.kept_files + 1, self.kept_bytes + status.st_size
        if not is_limited or (self.kept_files <= MAX_KEPT_FILES and self.kept_bytes <= MAX_KEPT_BYTES):
            self.keep(path, status)

    def keep(self, path: str, status: os.stat_result) -> None:
        """Copies a file to the study's originals, as `originals.rs` describes."""
        copy = self.originals + path
        if status_of(copy) or not os.access(path, os.R_OK | os.W_OK):
            return
        os.makedirs(os.path.dirname(copy), exist_ok=True)
        partial = f"{copy}.{os.getpid()}-{get_ident()}.partial"
        descriptor = raw_open_descriptor(partial, os.O_WRONLY | os.O_CREAT, 0o600)
        with raw_open(descriptor, "wb") as target, raw_open(path, "rb") as source:
            target.writelines(iter(lambda: source.read(1 << 20), b""))
        os.utime(partial, ns=(status.st_atime_ns, status.st_mtime_ns))
        # Another run may have begun to overwrite the file, after keeping it.
        now = status_of(path)
        os.rename(partial, copy) if now and now.st_mtime_ns == status.st_mtime_ns else os.unlink(partial)

    def expand(self, pattern: str) -> None:
        """Reports the folders that a pattern lists, and the files that it matches."""
        if pattern in self.followed:
            return
        self.followed.add(pattern)
        import glob

        parts = pattern.split("/")
        for index, part in enumerate(parts):
            if glob.has_magic(part):
                above = "/".join([*parts[: index + (part == "**")], ""]) or "."
                for folder in glob.glob(above, recursive=True) or [above]:
                    if self.real_folder(folder):
                        self.report("listed", self.real_folder(folder)[:-1])
        for name in glob.glob(pattern, recursive=True):
            self.read(name, is_asked_for=True)

    def start_program(self, args: "Any", *_: object, **keywords: "Any") -> None:
        """Reports the files and variables that the command of a child process names."""
        if not self.is_direct():
            return
        for rest in args.split("$")[1:] if type(args) is str else []:
            variable = "".join(takewhile(lambda letter: letter.isalnum() or letter == "_", rest.lstrip("{")))
            if variable[:1].isalpha():
                self.report("variable", variable)

        text = args if type(args) in (list, tuple) else as_path(args).replace(">", " ").replace("<", " ").split()
        words = [as_path(word).rpartition("=")[2].strip("'\";") for word in text]
        # Git reads the whole working tree to describe it.
        if not words or os.path.basename(words[0]) == "git":
            return
        if "/" not in words[0]:
            programs = (os.path.join(folder, words[0]) for folder in os.get_exec_path())
            words[0] = next((it for it in programs if status_of(it)), words[0])
            words = words[1:] if words[0].startswith(self.system) else words
        for word in filter(None, words):
            self.pass_on(os.path.join(as_path(keywords.get("cwd") or ""), word), "/" in word)

    def pass_on(self, name: str, is_path: bool) -> None:
        """Reports what a word in a child's command names, if anything."""
        if name.startswith(("/bin/", "/sbin/", "/usr/bin/", "/usr/local/bin/", *self.tools)):
            return
        status = status_of(name)
        if not status:
            if is_path and is_folder(os.path.dirname(name)):
                self.expect(name)
        elif S_ISDIR(status.st_mode):
            self.expose_folder(name, is_read=True)
        elif S_ISREG(status.st_mode) and status.st_mode & 0o100 and "." not in os.path.basename(name):
            self.read(name)
        elif S_ISREG(status.st_mode):
            self.expose(name, is_read=True, is_written=True)

    def use_directly(self, name: "Any" = None, *_: object, **__: object) -> None:
        """Reports a library that the project's own code loads, or a file whose size it asks for."""
        if self.is_direct() and status_of(as_path(name)):
            self.read(name, "mentioned")

    def keep_hook(self, args: "Any", keywords: "dict[str, Any]") -> None:
        """Puts the hook back into the variables of a child's Python, if the program has replaced them."""
        given = keywords.get("env")
        variables = os.environ if given is None else given
        folders = variables.get("PYTHONPATH", "")
        program = as_path(args[0] if type(args) in (list, tuple) and args else args)
        if HERE not in folders.split(":") and (folders or os.path.basename(program).startswith("python")):
            own = {"PYTHONPATH": ":".join(filter(None, [HERE, folders])), FIRST: os.environ.get(FIRST, "")}
            keywords["env"] = {**variables, **own}

    def connect(self, database: "Any", *_: object, **__: object) -> None:
        """Handles `sqlite3.connect`, which opens a database for writing even if it is only read."""
        name = as_path(database)
        name = name[len("file:") :].partition("?")[0] if name.startswith("file:") else name
        path = "" if name in ("", ":memory:") else self.locate(name)
        if not path or path.startswith(self.store):
            return
        if not status_of(path):
            self.write(name, destroys=False)
            if not self.is_isolated and not self.is_private(path):
                self.report("absent", path)
                self.report("module", path, "0 bytes at 0")
            return

        # Recent changes may still be in the write-ahead log.
        log = status_of(path + "-wal")
        for file in [name, *([name + "-wal"] if log and log.st_size and log.st_mtime_ns <= self.began else [])]:
            self.read(file)
            self.report("writable", self.locate(file))
        for ending in ["-wal", "-shm", "-journal"]:
            self.report("ensured", path + ending)

    def request_exit(self, status: "Any" = None) -> None:
        """Notes the status of a `SystemExit`, which the interpreter shows to no hook."""
        frame = sys._getframe()
        while frame.f_back:
            frame = frame.f_back
        if frame.f_globals.get("__name__") in ("__main__", "runpy"):
            self.exit = (int(status) & 0xFF if isinstance(status, int) else int(status is not None), frame)

    def finish(self) -> None:
        """Reports the end of the interpreter, which keeps an uncaught exception as `sys.last_value`."""
        status, frame = self.exit
        # The program has caught its `SystemExit` if its outermost frame has returned.
        is_exit = status and not opname(frame.f_code.co_code[frame.f_lasti]).startswith("RETURN")
        self.end(1 if hasattr(sys, "last_value") else status if is_exit else 0)

    def is_users(self, path: str, status: os.stat_result) -> bool:
        """Returns whether a file is from before the command, and not as a run has left it."""
        if status.st_mtime_ns > self.began:
            return False
        if self.earlier_made is None:
            self.earlier_made = set(read_list("made"))
        if path in self.earlier_made:
            return False
        if status.st_ctime_ns <= self.began or not status_of(self.made):
            return True

        # A file that a run has unpacked, perhaps into a folder that it has made, has an old time of modification.
        with raw_open(self.made, "rb") as log:
            log.seek(self.log_length)
            entries = log.read().split(b"\0")[:-1]
        self.log_length += sum(len(entry) + 1 for entry in entries)
        self.all_made.update(map(os.fsdecode, entries))
        parts = path.split("/")
        return not any("/".join(parts[:end]) in self.all_made for end in range(2, len(parts) + 1))

    def open(self, file: "Any", mode: str = "r", *_: object, **__: object) -> None:
        """Handles `open` and `io.FileIO`."""
        if "r" in mode or ("+" in mode and "w" not in mode):
            self.read(file)
        if "r" not in mode or ("+" in mode and os.path.isfile(file)):
            self.write(file, "w" in mode)

    def open_descriptor(self, path: "Any", flags: int, *_: object, **__: object) -> None:
        """Handles `os.open`."""
        if not flags & (os.O_WRONLY | os.O_TRUNC):
            self.read(path)
        if flags & (os.O_WRONLY | os.O_CREAT | os.O_TRUNC):
            self.write(path, bool(flags & os.O_TRUNC))

    def report_process(self, *words: object) -> None:
        """Reports a step in the life of a script's process. `ending.rs` describes the words."""
        if self.is_isolated:
            self.emit(" ".join(map(str, ("process", *words))))

    def end(self, status: int = 0) -> None:
        """Reports that this process is ending by itself. Its forks are left to it."""
        if os.getpid() == self.pid:
            self.report_process("ended", self.pid, status, int(self.runs_own_file()))

    def is_own_file(self, file: str) -> bool:
        """Returns whether a main module's file is the user's."""
        return os.path.isfile(file) and not os.path.realpath(file).startswith(self.tools) and bool(self.locate(file))

    def runs_own_file(self) -> bool:
        """Returns whether the main module is the user's file. A spawned child imports that under another name."""
        if self.is_own is not None:
            return self.is_own
        main = sys.modules["__main__"]
        file = main.__spec__.origin if main.__spec__ else (getattr(sys, "argv", None) or [""])[0]
        return main.__name__ == "__main__" and self.is_own_file(file or "")

    def notice(self, frame: "Any", is_result: bool = False) -> None:
        """Reports that the code of a frame gets the status of a failed child, unless it discards a call's result."""
        is_passed_on = frame.f_globals.get("__name__") in ("os", "subprocess")
        if not is_passed_on and not (is_result and discards_result(frame)):
            self.report_process("noticed")

    def remove(self, *paths: "Any", **keywords: "Any") -> None:
        """Handles the removal of files."""
        for path in filter(None, [*paths, *keywords.values()]):
            self.write(path, follows_link=False)

    def move(self, src: "Any", dst: "Any", **_: object) -> None:
        """Handles a move, which destroys both files, or all files of a folder."""
        source, status = self.locate(src), status_of(as_path(src), follows_link=False)
        if status and S_ISDIR(status.st_mode) and source and not source.startswith(self.store):
            self.remove_tree(source)
        self.remove(src, dst)

    def remove_tree(self, path: "Any", *_: object, **__: object) -> None:
        """Handles `shutil.rmtree`, which removes files relative to a descriptor."""
        for folder, _folders, names in os.walk(self.locate(path)):
            for name in names:
                self.remove(os.path.join(folder, name))

    def make_folder(self, path: "Any", *_: object, **__: object) -> None:
        """Reports a folder that the run makes sure of."""
        folder = self.real_folder(as_path(path))[:-1]
        if folder and not self.is_private(folder + "/"):
            self.report("ensured", folder)
            if not folder.startswith(self.store):
                self.report("folder", folder) if os.path.isdir(folder) else append(self.made, folder)

    def save(self, _: object = None, f: "Any" = None, *__: object, **keywords: "Any") -> None:
        """Handles one of the `SAVERS`."""
        self.write(keywords.get("filename", f))

    def read_variable(self, name: "Any") -> None:
        """Reports a variable, and whose code asked for it by name."""
        frame: Any = sys._getframe(3)
        while frame and frame.f_globals.get("__name__") in ("os", "posixpath", "collections.abc"):
            frame = frame.f_back
        # A copy of all variables passes the very keys that it was given. Texts of one letter are always identical.
        is_listed = self.listed_variables.get(name, 0) is name and not (len(name) == 1 and name.isalpha())
        author = self.author(frame) if frame and not is_listed else STANDARD
        kinds = {OWN: "variable", PACKAGE: "package-variable", STANDARD: "hinted-variable"}
        self.report(kinds[author], os.fsdecode(name))

    def search(self, name: str, path: "Any") -> None:
        """Reports the files in which an import statement of the project may find a module."""
        found = self.real_folders_of(path)
        endings = [".py", "/__init__.py"] if found and self.is_direct() else []
        for folder in found:
            self.report("searched", folder[:-1])
            for ending in endings:
                self.report("sought", folder + name.rpartition(".")[2] + ending)

    def find_spec(self, name: str, path: "Any" = None, target: "Any" = None) -> "Any":
        """Finds a module as the other finders do, and takes it from the run's copy if it is the project's."""
        self.handle(self.search, (name, sys.path if path is None else path))
        spec: Any = None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            if spec is None and hasattr(finder, "find_spec"):
                spec = finder.find_spec(name, path, target)
        if spec and spec.has_location:
            self.handle(self.redirect, (spec,))
            if name in SAVERS or name in TRACED_MODULES:
                execute = spec.loader.exec_module
                spec.loader.exec_module = lambda module: trace_module(module, execute(module))
        return spec

    def redirect(self, spec: "Any") -> None:
        """Points a module of the project at the run's copy, so that the paths that it derives lead there too."""
        # A top-level module among the packages may be a link to the project.
        if not self.locate(spec.origin) and ("." in spec.name or not is_installed(spec.origin)):
            return
        real = os.path.realpath(spec.origin)
        if not self.locate(real):
            if is_installed(real):
                self.report("package", real)
        elif not real.startswith(self.project) or self.is_private(real) or (real + "/").startswith(self.in_place):
            self.read(real)
        else:
            copy = os.path.normpath(self.directory + os.path.relpath(real, self.root))
            if not os.path.isfile(copy) or not os.path.realpath(copy).startswith(self.copy):
                self.report("uncopied", real)
                raise SystemExit(real + " is not in the run's copy")
            moved = sys.modules["_frozen_importlib_external"].spec_from_file_location(spec.name, copy)
            vars(spec).update(vars(moved))


class Traced:
    """Replaces a function by one that first calls a handler. Like a built-in function, it never binds as a method."""

    def __init__(self, owner: "Any", name: str, handler: "Callable[..., None]", looks: bool = False) -> None:
        self.__wrapped__, self.handler, self.looks = getattr(owner, name), handler, looks
        self.__module__, self.__name__, self.__doc__ = owner.__name__, name, self.__wrapped__.__doc__
        setattr(owner, name, self)
        wrappers[id(self.__wrapped__)] = self
        for supported in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
            supported.update([self] if self.__wrapped__ in supported else [])

    def __getattr__(self, name: str) -> "Any":
        return getattr(self.__wrapped__, name)

    def __reduce__(self) -> str:
        return self.__name__

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """Lets `isinstance` see a function, which libraries such as PyTorch require."""
        return type(self.__wrapped__)

    def __call__(self, *arguments: "Any", **keywords: "Any") -> "Any":
        # While the interpreter exits, it sets the variables of modules to `None`.
        if not observer or (keywords and keywords.get("dir_fd") is not None):
            return self.__wrapped__(*arguments, **keywords)
        observer.handle(self.handler, arguments, keywords)
        try:
            return self.__wrapped__(*arguments, **keywords)
        except FileNotFoundError as error:
            if self.looks:
                observer.handle(observer.look, (error.filename,), {"kind": "absent"})
            raise


class TracedOpen(Traced):
    """Replaces `open`, with a short cut for the many files of a dataset."""

    def __call__(self, *arguments: "Any", **keywords: "Any") -> "Any":
        mode = arguments[1] if len(arguments) > 1 else keywords.get("mode", "r")
        kind = type(arguments[0]) if observer and arguments and mode in READING_MODES else None
        if kind is not str and getattr(kind, "__name__", "") != "PosixPath" or "opener" in keywords:
            return super().__call__(*arguments, **keywords)

        try:
            file = self.__wrapped__(*arguments, **keywords)
        except FileNotFoundError as error:
            observer.handle(observer.look, (error.filename,), {"kind": "absent"})
            raise
        try:
            is_reported = not observer.busy and observer.read_again(str(arguments[0]), file.fileno())
        except OSError as error:
            if observer.is_foreign(error):
                raise
            is_reported = False
        if not is_reported:
            observer.handle(self.handler, arguments, keywords)
        return file


class TracedPath(Traced):
    """Replaces `os.fspath`, which most functions of the standard library call too."""

    def __call__(self, path: "Any") -> "Any":
        name = raw_fspath(path)
        # An exit handler has no caller.
        caller = observer and sys._getframe().f_back
        if caller and observer.authors.get(caller.f_code.co_filename) != STANDARD and observer.is_preparing(caller):
            observer.handle(self.handler, (name,))
        return name


def returning_status(function: "Any") -> "Any":
    """Wraps a function that returns a child's exit status."""

    def traced(*arguments: "Any", **keywords: "Any") -> "Any":
        status = function(*arguments, **keywords)
        if status and observer:
            observer.handle(observer.notice, (sys._getframe(1), True))
        return status

    for name in ["__module__", "__name__", "__qualname__", "__doc__"]:
        setattr(traced, name, getattr(function, name))
    vars(traced)["__wrapped__"] = function
    return traced


class TracedSystem(Traced):
    """Replaces `os.system`."""

    def __call__(self, *arguments: "Any", **keywords: "Any") -> "Any":
        if observer:
            observer.handle(observer.start_program, arguments)
        status = self.__wrapped__(*arguments, **keywords)
        if status and observer:
            observer.handle(self.handler, (sys._getframe(1), True))
        return status


def trace_children(popen: "Any") -> None:
    """Wraps the start of a child process."""
    start = preceded(popen.__init__, observer.start_program)

    def traced(self: object, args: "Any", *arguments: "Any", **keywords: "Any") -> None:
        # The variables are the eleventh argument.
        if observer and len(arguments) < 10:
            observer.handle(observer.keep_hook, (args, keywords))
        start(self, args, *arguments, **keywords)

    vars(traced)["__wrapped__"] = start
    popen.__init__ = traced


def trace_statuses(subprocess: "Any") -> None:
    """Finds out whether a script looks at the failure of its child, which is then left to it."""

    def get(self: "Any") -> "Any":
        status = vars(self).get("returncode")
        if status and observer:
            observer.handle(observer.notice, (sys._getframe(1),))
        return status

    for owner in (subprocess.Popen, subprocess.CompletedProcess):
        owner.returncode = property(get, lambda self, status: vars(self).update(returncode=status))
    for owner, name in [(subprocess.Popen, "wait"), (subprocess, "call")]:
        setattr(owner, name, returning_status(getattr(owner, name)))
    # The script either catches this error or fails itself.
    error = subprocess.CalledProcessError
    error.__init__ = preceded(error.__init__, lambda *_, **__: observer.report_process("noticed"))


def trace_module(module: "Any", _: None = None) -> None:
    """Wraps the function of a module that has just been imported."""
    if module.__name__ == "shutil":
        Traced(module, "rmtree", observer.remove_tree)
    elif module.__name__ == "subprocess":
        trace_children(module.Popen)
        if observer.is_isolated:
            trace_statuses(module)
    elif module.__name__ == "ctypes":
        module.CDLL.__init__ = preceded(module.CDLL.__init__, observer.use_directly)
    elif module.__name__ == "sqlite3.dbapi2":
        Traced(module, "connect", observer.connect)
    elif module.__name__ in SAVERS:
        Traced(module, SAVERS[module.__name__], observer.save)


def preceded(method: "Any", handler: "Callable[..., None]") -> "Any":
    """Returns a method that first passes its arguments to a handler."""

    def traced(self: object, *arguments: "Any", **keywords: "Any") -> "Any":
        if observer:
            observer.handle(handler, arguments, keywords)
        return method(self, *arguments, **keywords)

    vars(traced)["__wrapped__"] = method
    return traced


def trace_files() -> None:
    """Wraps the functions through which Python reaches files."""
    vars(builtins)["open"] = vars(_io)["open"] = TracedOpen(io, "open", observer.open, looks=True)
    Traced(os, "open", observer.open_descriptor, looks=True)
    TracedPath(os, "fspath", observer.mention)
    Traced(os.path, "expanduser", observer.mention)
    Traced(os.path, "getsize", observer.use_directly)
    TracedSystem(os, "system", observer.notice)
    Traced(os, "truncate", lambda path, length: observer.write(path))
    handlers: dict[str, Any] = {"stat lstat access": observer.look, "listdir scandir": observer.list_folder}
    handlers.update({"remove unlink": observer.remove, "rename replace": observer.move}, mkdir=observer.make_folder)
    for names, handler in handlers.items():
        for name in names.split():
            Traced(os, name, handler, looks="stat" in names)
    raw = io.FileIO

    class AnyFileIO(abc.ABCMeta):
        """Lets the files that `open` makes count as instances."""

        def __instancecheck__(cls, instance: object) -> bool:
            return type.__instancecheck__(raw if cls is io.FileIO else cls, instance)

    members = {"__init__": preceded(raw.__init__, observer.open), "__module__": "io"}
    vars(io)["FileIO"] = AnyFileIO("FileIO", (raw,), members)
    for name in TRACED_MODULES & set(sys.modules):
        trace_module(sys.modules[name])


def bypass_bytecode_folder() -> None:
    """Makes Python compile the user's modules from their source if it keeps bytecode under `sys.pycache_prefix`.

    That bytecode outlives a run's copy, whose files all have one time, so it would hide both a read and an edit.
    """
    loader: Any = SourceFileLoader
    original = loader.path_stats

    def path_stats(self: object, path: str) -> "Any":
        if observer and getattr(sys, "pycache_prefix", None) and observer.locate(path):
            # Without the source's time, Python neither reads nor writes bytecode.
            raise OSError
        return original(self, path)

    loader.path_stats = path_stats


def trace_aliases() -> None:
    """Replaces the original functions in the modules that `.pth` files have imported, and in their classes."""
    modules = [module for name, module in sys.modules.items() if name not in ("posix", __name__)]
    # Any other kind of module, such as a lazy one, may run code when it is inspected.
    for module in (module for module in modules if type(module) is type(sys)):
        for owner in [module, *(value for value in vars(module).values() if type(value) is type)]:
            for name, value in list(vars(owner).items()):
                function = value.__func__ if type(value) is staticmethod else value
                if id(function) in wrappers:
                    setattr(owner, name, wrappers[id(function)])


def trace_variables() -> None:
    """Wraps the methods on which all reads of `os.environ` rest."""
    environ: Any = type(os.environ)
    iterate = environ.__iter__

    def names(self: object) -> "Iterator[object]":
        for name in iterate(self):
            observer.listed_variables[name] = name
            yield name

    environ.__getitem__, environ.__iter__ = preceded(environ.__getitem__, observer.read_variable), names


def trace_exits(file: "str | None") -> None:
    """Wraps the ways in which a script asks for an exit status. `file` is its main module, if that is the user's."""
    Traced(sys, "exit", observer.request_exit)
    quitter: Any = type(getattr(builtins, "exit", None))
    if quitter.__name__ == "Quitter":
        quitter.__call__ = preceded(quitter.__call__, observer.request_exit)

    def system_exit(*arguments: object) -> SystemExit:
        observer.handle(observer.request_exit, arguments[:1])
        return SystemExit(*arguments)

    if file:
        with raw_open(file, "rb") as script:
            text = script.read()
        # A function can replace the class only where no `except` needs it.
        if text.count(b"SystemExit") == text.count(b"raise SystemExit(") > 0:
            vars(sys.modules["__main__"])["SystemExit"] = system_exit


def trace_process() -> None:
    """Reports the start of this process, and prepares to report its end."""
    hook, _, first = os.environ.get(FIRST, "").rpartition(":")
    first = first if hook == HERE else str(observer.pid)
    os.environ[FIRST] = f"{HERE}:{first}"

    arguments = getattr(sys, "orig_argv", None) or getattr(sys, "argv", [])
    # A module's file is unknown until it runs. Before Python 3.8, so are the arguments.
    file = getattr(sys, "argv", [None])[0]
    if file is not None and file != "-m":
        observer.is_own = observer.is_own_file(file)
    is_own = file == "-m" or bool(observer.is_own)
    # A shell makes its background jobs ignore Ctrl-C.
    is_background = _signal.getsignal(_signal.SIGINT) == _signal.SIG_IGN
    place = "nested" if int(first) != observer.pid else "background" if is_background else "foreground"
    observer.report_process("began", observer.pid, place, int(is_own), ascii(arguments))

    atexit.register(lambda: observer.handle(observer.finish, ()))
    if observer.is_isolated:
        trace_exits(file if observer.is_own else None)
    Traced(os, "_exit", observer.end)
    for name in ["execv", "execve"]:
        Traced(os, name, lambda *_, **__: observer.end())


observer = Observer()
observer.handle(trace_process, ())
observer.handle(observer.search, ("sitecustomize", list(sys.path_importer_cache)))
observer.handle(observer.read, (getattr(sys, "argv", [""])[0],))
trace_files()
trace_variables()
bypass_bytecode_folder()
observer.handle(trace_aliases, ())
sys.meta_path.insert(0, observer)
observer.report("started", "")
