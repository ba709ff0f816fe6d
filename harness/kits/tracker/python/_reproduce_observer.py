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

import _reproduce_native as native

# Importing `typing` would take longer than everything else here.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
# The variable through which the first Python process tells its descendants of itself and of its supervisor.
FIRST = "REPRODUCE_OBSERVED"
# The number of paths of one kind that a script's process reports. Modules and listed folders have no limit.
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
OWN, STANDARD, PACKAGE = range(3)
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


def read_list(name: str) -> "list[str]":
    """Returns the NUL-terminated entries of a file. A relative name starts beside this one."""
    with raw_open(os.path.join(HERE, name), "rb") as file:
        return [os.fsdecode(entry) for entry in file.read().split(b"\0")[:-1]]


def append(path: str, entry: str) -> None:
    """Appends an entry in one write, since other processes append too."""
    with raw_open(path, "ab", buffering=0) as file:
        file.write(os.fsencode(entry) + b"\0")


def folders(paths: "list[str]") -> "tuple[str, ...]":
    """Returns the prefixes of these paths and of everything below them."""
    return tuple(os.path.join(os.path.realpath(path), "") for path in paths)


class Observer:
    """Appends the events of one process, and imports the project's modules from the run's copy."""

    def __init__(self) -> None:
        mode, began, self.made, self.changed, *paths = read_list("settings")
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
        # Nothing shows on whose behalf compiled code reads a file, so these folders count as the system's.
        self.system = (*self.resources, *self.caches, *folders(["/usr", "/run", "/var/cache", *prefixes]))
        # The home folder, for one, has such folders inside it, although it may be the project's.
        self.enclosed = tuple(it for it in self.system if it.startswith(self.root) and it != self.root)
        self.tools = folders([os.path.join(prefix, "bin") for prefix in [*prefixes, os.path.expanduser("~/.local")]])
        self.pid = os.getpid()
        self.reported: dict[str, set[str]] = {}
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
        except (NotAPathError, FileNotFoundError):
            pass
        except Exception:  # noqa: BLE001 (no fault here may end the script)
            # Unlike an event, a folder can be made by a process that has run out of descriptors.
            try:
                os.mkdir(os.path.join(HERE, "failed"))
            except (OSError, RecursionError):
                pass
        finally:
            self.busy.discard(thread)

    def report(self, kind: str, path: str, stamp: str = "") -> None:
        """Reports an event once."""
        reported = self.reported.setdefault(kind, set())
        if path not in reported:
            reported.add(path)
            append(os.path.join(HERE, "events"), kind + " " + stamp + path)

    def is_full(self, kind: str) -> bool:
        """Returns whether no further path of a kind is reported."""
        return (self.is_isolated or kind != "data") and len(self.reported.get(kind, ())) >= MAX_PATHS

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

    def read(self, name: "Any") -> None:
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
        kind = "module" if name.endswith((".py", ".pyc", ".so")) else "data"
        path = self.locate(name)
        if not path or path.startswith(self.store):
            return
        self.follow_links(os.path.dirname(name), path)
        if path in self.reported.get(kind, ()):
            return
        if kind == "data" and self.is_full(kind):
            self.report("truncated", "")
        elif self.is_background(path):
            self.report("hint", path)
        elif os.path.isfile(path):
            status = os.stat(path)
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
        path = self.locate(path)
        # Python looks for a module's bytecode before it writes it. `read` reports the source instead.
        if not path or "/__pycache__/" in path or is_cached_bytecode(path) or path in self.reported.get(kind, ()):
            return
        # Resolving a path only prepares it.
        if not any(frame.f_code.co_name in ("realpath", "resolve") for frame in self.callers()):
            is_direct = self.is_direct() and not self.is_within(("shutil",))
            self.incidental.update([] if is_direct else [path])
            if (is_direct or path.startswith((self.store, self.project))) and not self.is_background(path):
                self.report(kind, path)
            if not path.startswith(self.store) and not self.is_full("hint") and not os.path.isdir(path):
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
        path = self.locate(os.path.realpath(as_path(name)) if follows_link else name)
        if destroys and path in self.incidental:
            self.report("ensured", path)
        if not path or path.startswith(self.store) or "/__pycache__" in path or path in self.reported.get("made", ()):
            return
        if self.is_private(path):
            return
        status = os.stat(path) if os.path.isfile(path) and os.path.getsize(path) else None
        is_old = status and status.st_mtime_ns <= self.began
        if destroys and is_old and not (path + "/").startswith(self.shared) and path not in read_list("made"):
            self.report("refused", path)
            raise RefusedError(1, "a run of a study may not overwrite or delete this file", path)
        if (destroys or not status) and not os.path.isdir(path):
            append(self.made, path)
            self.report("made", path)
            if not os.path.exists(path):
                self.report("created", path)
        elif status and path not in self.reported.get("written", ()):
            append(self.changed, path)
        if status:
            self.report("written", path)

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

    def open_natively(self, thread: int, folder: int, address: int, flags: int) -> None:
        """Handles the system call `open`, in the supervisor."""
        try:
            name = native.requested_path(thread, folder, address)
        except OSError as error:
            if isinstance(error, PermissionError) and thread == self.pid:
                self.report("blind", "")
            return
        # The system's libraries have a version in their names.
        path = "" if is_installed(name) or "/__pycache__/" in name or ".so." in name else self.locate(name)
        if not path or path.startswith(self.store) or (path.startswith(self.system) and not self.is_in_root(path)):
            return
        # Git reads the whole working tree to describe it.
        if "/.git/" in path or os.path.basename(os.readlink(f"/proc/{thread}/exe")) == "git":
            return

        # SQLite, for one, opens every file for writing, and keeps temporary ones that several runs share.
        if flags & os.O_CREAT and not os.path.exists(path):
            self.write(path, destroys=False)
        elif flags & (os.O_WRONLY | os.O_RDWR) and os.path.isfile(path):
            if os.stat(path).st_mtime_ns > self.began and self.is_made(path):
                self.report("made", path)
            self.report("writable", path)
        if not flags & (os.O_WRONLY | os.O_TRUNC) and path not in self.reported.get("made", ()):
            self.read(name)

    def is_made(self, path: str) -> bool:
        """Returns whether any run has made a file."""
        return path in self.reported.get("made", ()) or (os.path.exists(self.made) and path in read_list(self.made))

    def notify(self, call: str, thread: int, *arguments: int) -> None:
        """Handles a system call, in the supervisor."""
        # The supervisor was forked within a handler.
        self.busy.clear()
        if call == "open":
            self.handle(self.open_natively, (thread, *arguments))
        else:
            self.handle(self.report_process, ("exited", thread, *arguments))

    def report_process(self, *words: object) -> None:
        """Reports a step in the life of a script's process. `ending.rs` describes the words."""
        if self.is_isolated:
            append(os.path.join(HERE, "events"), " ".join(map(str, ("process", *words))))

    def end(self, status: int = 0) -> None:
        """Reports that this process is ending by itself. Its forks are left to it."""
        if os.getpid() == self.pid:
            self.report_process("ended", self.pid, status, int(self.runs_own_file()))

    def runs_own_file(self) -> bool:
        """Returns whether the main module is the user's file."""
        file = (getattr(sys, "argv", None) or [""])[0]
        return os.path.isfile(file) and not os.path.realpath(file).startswith(self.tools) and bool(self.locate(file))

    def remove(self, *paths: "Any", **keywords: "Any") -> None:
        """Handles the removal of a file, or a move, which destroys both files."""
        for path in filter(None, [*paths, *keywords.values()]):
            self.write(path, follows_link=False)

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
            if name in SAVERS or name == "shutil":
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


def trace_module(module: "Any", _: None = None) -> None:
    """Wraps the function of a module that has just been imported."""
    if module.__name__ == "shutil":
        Traced(module, "rmtree", observer.remove_tree)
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
    vars(builtins)["open"] = vars(_io)["open"] = Traced(io, "open", observer.open, looks=True)
    Traced(os, "open", observer.open_descriptor, looks=True)
    Traced(os, "truncate", lambda path, length: observer.write(path))
    handlers: dict[str, Any] = {"stat lstat access": observer.look, "listdir scandir": observer.list_folder}
    handlers.update({"remove unlink rename replace": observer.remove}, mkdir=observer.make_folder)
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
    if "shutil" in sys.modules:
        trace_module(sys.modules["shutil"])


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


def trace_system_calls(supervisor: int) -> None:
    """Joins the supervisor of the first Python process, or starts one in that process."""
    if not supervisor:
        try:
            supervisor = native.start(observer.notify)
        except (ImportError, OSError, ValueError):
            supervisor = 0
    if not supervisor:
        observer.report("blind", "")
        return
    native.allow(supervisor)
    if hasattr(os, "register_at_fork"):
        os.register_at_fork(after_in_child=lambda: native.allow(supervisor))
    os.environ[FIRST] += f" {supervisor}"


def trace_process() -> None:
    """Reports the start of this process, and prepares to report its system calls and its end."""
    hook, _, ancestor = os.environ.get(FIRST, "").rpartition(":")
    first, _, supervisor = ancestor.partition(" ") if hook == HERE else (str(observer.pid), "", "")
    os.environ[FIRST] = f"{HERE}:{first}"
    trace_system_calls(int(supervisor or 0))

    arguments = getattr(sys, "orig_argv", None) or getattr(sys, "argv", [])
    # A module's file is unknown until it runs.
    is_own = getattr(sys, "argv", [])[:1] == ["-m"] or observer.runs_own_file()
    # A shell makes its background jobs ignore Ctrl-C.
    is_background = _signal.getsignal(_signal.SIGINT) == _signal.SIG_IGN
    place = "nested" if int(first) != observer.pid else "background" if is_background else "foreground"
    observer.report_process("began", observer.pid, place, int(is_own), ascii(arguments))

    # The interpreter keeps an uncaught exception under this name.
    atexit.register(lambda: observer.handle(observer.end, (int(hasattr(sys, "last_value")),)))
    Traced(os, "_exit", observer.end)
    for name in ["execv", "execve"]:
        Traced(os, name, lambda *_, **__: observer.end())


observer = Observer()
# The supervisor is a fork, which must keep the original functions.
observer.handle(trace_process, ())
observer.handle(observer.search, ("sitecustomize", list(sys.path_importer_cache)))
observer.handle(observer.read, (getattr(sys, "argv", [""])[0],))
trace_files()
trace_variables()
bypass_bytecode_folder()
observer.handle(trace_aliases, ())
sys.meta_path.insert(0, observer)
observer.report("started", "")
