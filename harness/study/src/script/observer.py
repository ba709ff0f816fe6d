"""Reports what a run of a study observes, and keeps it from overwriting the user's files.

Each Python process of the run imports a copy of this file as `sitecustomize`; `observer.rs` reads the events.
It wraps functions, because even an empty audit hook runs at every call of `id`, which slows `copy.deepcopy`.
"""

import _io
import abc
import builtins
import io
import os
import sys
from _thread import get_ident

# Importing `typing` would take longer than everything else here.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
# The number of paths of one kind that a process reports. Modules and listed folders have no limit.
MAX_PATHS = 2000
SYSTEM = ["/dev", "/proc", "/sys", "/run/user", "/etc", "/usr/lib", "/usr/share", "/usr/local/lib", "/usr/local/share"]
CACHES = ["XDG_CACHE_HOME", "HF_HOME", "TORCH_HOME", "TRITON_CACHE_DIR", "TORCHINDUCTOR_CACHE_DIR", "MPLCONFIGDIR"]
# The modules that maintain those caches. For all other code, they are folders like any other.
CACHE_MODULES = ["huggingface_hub.file_download", "huggingface_hub._snapshot_download", "datasets.load", "triton."]
CACHE_MODULES += ["transformers.dynamic_module_utils", "torch.hub", "torch._inductor.", "matplotlib.font_manager"]
# The modules whose function writes to its second argument from compiled code.
SAVERS = {"torch.serialization": "save", "torch.jit._serialization": "save", "safetensors.torch": "save_file"}
OWN, STANDARD, PACKAGE = range(3)
raw_open = io.open


def read_list(name: str) -> "list[str]":
    """Returns the NUL-terminated entries of a file beside this one."""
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
        began, self.written, *paths = read_list("settings")
        self.store, self.root, self.project, self.copy, self.directory = folders(paths)
        self.began, self.shared = int(began), folders(read_list("shared"))
        self.in_place = (self.store, *read_list("in-place"))
        prefixes = [sys.prefix, sys.base_prefix]
        installed = [os.path.join(prefix, name) for prefix in prefixes for name in ["lib", "lib64", "share"]]
        self.bytecode = getattr(sys, "pycache_prefix", None)
        ignored = folders([*SYSTEM, *installed, HERE, self.bytecode or HERE])
        self.ignored = tuple(folder for folder in ignored if not self.root.startswith(folder))
        self.caches = folders([os.environ[name] for name in CACHES if os.environ.get(name)])
        self.hidden = folders([os.path.expanduser("~")])[0] + "."
        self.reported: dict[str, set[str]] = {}
        self.real_folders: dict[str, str] = {}
        self.authors: dict[str, int] = {}
        self.listed_variables: dict[object, Any] = {}
        # The paths that packages have looked for, as some do before they save a file.
        self.incidental: set[str] = set()
        # The threads that are in a handler, whose own calls are no events.
        self.busy: set[int] = set()

    def handle(self, handler: "Callable[..., None]", /, *arguments: "Any", **keywords: "Any") -> None:
        """Calls a handler, unless it is another handler that caused the event."""
        thread = get_ident()
        if thread not in self.busy:
            self.busy.add(thread)
            try:
                handler(*arguments, **keywords)
            except (TypeError, ValueError, FileNotFoundError):
                pass  # The wrapped function reports invalid arguments itself.
            finally:
                self.busy.discard(thread)

    def report(self, kind: str, path: str) -> None:
        """Reports an event once."""
        reported = self.reported.setdefault(kind, set())
        if path not in reported:
            reported.add(path)
            append(os.path.join(HERE, "events"), kind + " " + path)

    def is_full(self, kind: str) -> bool:
        """Returns whether no further path of a kind is reported."""
        return len(self.reported.get(kind, ())) >= MAX_PATHS

    def real_folder(self, folder: str) -> str:
        """Returns the real path of a folder with a final slash, or an empty text if it is installed."""
        if not folder.startswith("/"):
            folder = os.getcwd() + "/" + folder
        if folder not in self.real_folders:
            real = folder if "-packages/" in folder else folders([folder])[0]
            is_ignored = "-packages/" in real or "/torchinductor_" in real or real.startswith(self.ignored)
            self.real_folders[folder] = "" if is_ignored else real
        return self.real_folders[folder]

    def locate(self, name: "Any") -> str:
        """Returns a name's path in its real folder, or an empty text if it is of no interest."""
        folder, slash, last = os.fsdecode(name).rpartition("/")
        if last in ("", ".", ".."):
            return self.real_folder(folder + slash + last)[:-1]
        folder = self.real_folder(folder + slash)
        return folder and folder + last

    def author(self, frame: "Any") -> int:
        """Returns whose code a frame runs."""
        file = frame.f_code.co_filename
        if file not in self.authors:
            is_own = not file.startswith("<frozen") and self.locate(file)
            self.authors[file] = OWN if is_own else PACKAGE if "-packages/" in file else STANDARD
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

    def is_private(self, path: str) -> bool:
        """Returns whether a package is using its own cache or settings."""
        if path.startswith((self.store, self.root)):
            return False
        if path.startswith(self.hidden):
            return not self.is_direct()
        return path.startswith(self.caches) and self.is_within(tuple(CACHE_MODULES))

    def read(self, name: "Any") -> None:
        """Reports a file that was read outside the copies, where access times do not show it."""
        name = os.fsdecode(name)
        if "-packages/" in name or (name.startswith(self.ignored) and not self.bytecode):
            return
        if name.endswith(".pyc"):
            folder, cached = os.path.split(name[len(self.bytecode) :] if self.bytecode else name)
            name = os.path.join(folder if self.bytecode else os.path.dirname(folder), cached.split(".")[0] + ".py")
        kind = "module" if name.endswith((".py", ".so")) else "data"
        path = self.locate(name)
        if not path or path.startswith(self.store) or path in self.reported.get(kind, ()):
            return
        if kind == "data" and self.is_full(kind):
            self.report("truncated", "")
        elif os.path.isfile(path) and path not in self.reported.get("made", ()) and not self.is_private(path):
            self.report(kind, path)

    def look(self, path: "Any", *_: object, kind: str = "looked", **__: object) -> None:
        """Reports a path that is looked for. What a package looks for elsewhere differs between machines."""
        if self.is_full(kind):
            if kind == "absent":
                self.report("truncated", "")
            return
        path = self.locate(path)
        if not path or path in self.reported.get(kind, ()) or self.is_private(path):
            return
        # Resolving a path only prepares it.
        if not any(frame.f_code.co_name in ("realpath", "resolve") for frame in self.callers()):
            is_direct = self.is_direct() and not self.is_within(("shutil",))
            self.incidental.update([] if is_direct else [path])
            if is_direct or path.startswith((self.store, self.project)):
                self.report(kind, path)
            if not path.startswith(self.store) and not self.is_full("hint") and not os.path.isdir(path):
                self.report("hint", path)

    def list_folder(self, path: "Any" = None) -> None:
        """Reports a folder that is listed. A search for modules or packages depends only on the name that it seeks."""
        folder = self.real_folder(os.fsdecode(path or "."))[:-1]
        if folder and not self.is_private(folder + "/"):
            caller = next((str(frame.f_globals.get("__name__")) for frame in self.callers()), "")
            self.report("searched" if "importlib" in caller or "pkg_resources" in caller else "listed", folder)

    def write(self, name: "Any", destroys: bool = True, follows_link: bool = True) -> None:
        """Reports a write outside the copies. Refuses to destroy a file that no run has made."""
        path = self.locate(os.path.realpath(name) if follows_link else name)
        if destroys and path in self.incidental:
            self.report("ensured", path)
        if not path or path.startswith(self.store) or "__pycache__" in path or path in self.reported.get("made", ()):
            return
        if self.is_private(path):
            return
        status = os.stat(path) if os.path.isfile(path) and os.path.getsize(path) else None
        is_old = status and status.st_mtime_ns <= self.began
        if destroys and is_old and not (path + "/").startswith(self.shared) and path not in read_list("made"):
            self.report("refused", path)
            raise PermissionError(1, "a run of a study may not overwrite or delete this file", path)
        if status:
            self.report("written", path)
        if (destroys or not status) and not os.path.isdir(path):
            append(self.written, path)
            self.report("made", path)

    def open(self, file: "Any", mode: str = "r", *_: object, **__: object) -> None:
        """Handles `open` and `io.FileIO`."""
        self.read(file) if "r" in mode else self.write(file, "w" in mode)

    def open_descriptor(self, path: "Any", flags: int, *_: object, **__: object) -> None:
        """Handles `os.open`."""
        is_written = flags & (os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        self.write(path, bool(flags & os.O_TRUNC)) if is_written else self.read(path)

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
        folder = self.real_folder(os.fsdecode(path))[:-1]
        if folder and not self.is_private(folder + "/"):
            self.report("ensured", folder)
            if not folder.startswith(self.store):
                self.report("folder", folder) if os.path.isdir(folder) else append(self.written, folder)

    def save(self, _: object = None, f: "Any" = None, *__: object, **keywords: "Any") -> None:
        """Handles one of the `SAVERS`."""
        self.write(keywords.get("filename", f))

    def spawn(self, *_: object, **__: object) -> None:
        """Reports that the project's code starts a program, whose reads may be unseen."""
        if self.is_direct():
            self.report("spawned", "")

    def read_variable(self, name: "Any") -> None:
        """Reports a variable, and whether the project's code asked for it by name."""
        frame: Any = sys._getframe(3)
        while frame and frame.f_globals.get("__name__") in ("os", "posixpath", "collections.abc"):
            frame = frame.f_back
        # A copy of all variables passes the very keys that it was given. Texts of one letter are always identical.
        is_listed = self.listed_variables.get(name, 0) is name and not (len(name) == 1 and name.isalpha())
        is_named = frame and not is_listed and self.author(frame) == OWN
        self.report("variable" if is_named else "hinted-variable", os.fsdecode(name))

    def search(self, name: str, path: "Any") -> None:
        """Reports the files in which an import statement of the project may find a module."""
        found = list(filter(None, map(self.real_folder, path)))
        endings = [".py", "/__init__.py"] if found and self.is_direct() else []
        for folder in found:
            self.report("searched", folder[:-1])
            for ending in endings:
                self.report("sought", folder + name.rpartition(".")[2] + ending)

    def find_spec(self, name: str, path: "Any" = None, target: "Any" = None) -> "Any":
        """Finds a module as the other finders do, and takes it from the run's copy if it is the project's."""
        self.handle(self.search, name, sys.path if path is None else path)
        spec: Any = None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1 :]:
            if spec is None and hasattr(finder, "find_spec"):
                spec = finder.find_spec(name, path, target)
        if spec and spec.has_location:
            self.handle(self.redirect, spec)
            if name in SAVERS or name in ("shutil", "subprocess"):
                execute = spec.loader.exec_module
                spec.loader.exec_module = lambda module: trace_module(module, execute(module))
        return spec

    def redirect(self, spec: "Any") -> None:
        """Points a module of the project at the run's copy, so that the paths that it derives lead there too."""
        # A top-level module among the packages may be a link to the project.
        if not self.locate(spec.origin) and ("." in spec.name or "-packages/" not in spec.origin):
            return
        real = os.path.realpath(spec.origin)
        if not self.locate(real):
            if "-packages/" in real:
                self.report("hint", real)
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
        for supported in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
            supported.update([self] if self.__wrapped__ in supported else [])

    def __getattr__(self, name: str) -> "Any":
        return getattr(self.__wrapped__, name)

    def __reduce__(self) -> str:
        return self.__name__

    def __call__(self, /, *arguments: "Any", **keywords: "Any") -> "Any":
        if keywords and keywords.get("dir_fd") is not None:
            return self.__wrapped__(*arguments, **keywords)
        observer.handle(self.handler, *arguments, **keywords)
        try:
            return self.__wrapped__(*arguments, **keywords)
        except FileNotFoundError as error:
            if self.looks:
                observer.handle(observer.look, error.filename, kind="absent")
            raise


def trace_module(module: "Any", _: None = None) -> None:
    """Wraps the function of a module that has just been imported."""
    if module.__name__ == "shutil":
        Traced(module, "rmtree", observer.remove_tree)
    elif module.__name__ == "subprocess":
        module.Popen.__init__ = preceded(module.Popen.__init__, observer.spawn)
    elif module.__name__ in SAVERS:
        Traced(module, SAVERS[module.__name__], observer.save)


def preceded(method: "Any", handler: "Callable[..., None]") -> "Any":
    """Returns a method that first passes its arguments to a handler."""

    def traced(self: object, /, *arguments: "Any", **keywords: "Any") -> "Any":
        observer.handle(handler, *arguments, **keywords)
        return method(self, *arguments, **keywords)

    vars(traced)["__wrapped__"] = method
    return traced


def trace_files() -> None:
    """Wraps the functions through which Python reaches files."""
    vars(builtins)["open"] = vars(_io)["open"] = Traced(io, "open", observer.open, looks=True)
    Traced(os, "open", observer.open_descriptor, looks=True)
    Traced(os, "truncate", lambda path, length: observer.write(path))
    handlers: dict[str, Any] = {"stat lstat access": observer.look, "listdir scandir": observer.list_folder}
    handlers.update(
        {"remove unlink rename replace": observer.remove}, mkdir=observer.make_folder, system=observer.spawn
    )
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
    # Modules that `.pth` files have imported hold the functions themselves.
    accessor = getattr(sys.modules.get("pathlib"), "_NormalAccessor", None)
    for name, function in dict(vars(accessor) if accessor else {}).items():
        for module in (os, io):
            if function is getattr(getattr(module, name, None), "__wrapped__", accessor):
                setattr(accessor, name, getattr(module, name))
    for name in {"shutil", "subprocess"} & set(sys.modules):
        trace_module(sys.modules[name])


def trace_variables() -> None:
    """Wraps the methods on which all reads of `os.environ` rest."""
    environ: Any = type(os.environ)
    iterate = environ.__iter__

    def names(self: object) -> "Iterator[object]":
        for name in iterate(self):
            observer.listed_variables[name] = name
            yield name

    environ.__getitem__, environ.__iter__ = preceded(environ.__getitem__, observer.read_variable), names


def start() -> None:
    """Starts to trace, and imports the `sitecustomize` that this file hides, if there is one."""
    sys.path[:] = [folder for folder in sys.path if folder != HERE]
    observer.report("started", "")
    observer.search("sitecustomize", list(sys.path_importer_cache))
    observer.read(getattr(sys, "argv", [""])[0])
    trace_files()
    trace_variables()
    sys.meta_path.insert(0, observer)
    own = sys.modules.pop("sitecustomize")
    try:
        __import__("sitecustomize")
    except ModuleNotFoundError as error:
        if error.name != "sitecustomize":
            raise
    finally:
        sys.modules.setdefault("sitecustomize", own)
        # Keeps this module alive if the other has taken its name.
        sys.modules["_reproduce_observer"] = own


observer = Observer()
start()
