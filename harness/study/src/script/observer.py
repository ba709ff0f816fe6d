"""Reports the files that a run of a study opens, and keeps it from overwriting the user's own.

Each Python process of the run imports a copy of this file as `sitecustomize`; `observer.rs` reads the events.
"""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
# The number of data files that one process reports. Modules have no limit.
MAX_DATA_FILES = 2000
SYSTEM = ["/dev", "/proc", "/sys", "/run", "/etc", "/usr/lib", "/usr/share", "/usr/local/lib", "/usr/local/share"]
CACHES = ["XDG_CACHE_HOME", "HF_HOME", "TORCH_HOME", "TRITON_CACHE_DIR", "TORCHINDUCTOR_CACHE_DIR", "MPLCONFIGDIR"]


def read_list(path: str) -> "list[str]":
    """Returns the NUL-terminated entries of a file."""
    with open(path, "rb") as file:
        return [os.fsdecode(entry) for entry in file.read().split(b"\0")[:-1]]


def append(path: str, entry: str) -> None:
    """Appends an entry in one write, since other processes append too."""
    with open(path, "ab", buffering=0) as file:
        file.write(os.fsencode(entry) + b"\0")


def folders(paths: "list[str]") -> "tuple[str, ...]":
    """Returns the prefixes of these paths and of everything below them."""
    return tuple(os.path.join(os.path.realpath(path), "") for path in paths)


class Observer:
    """An audit hook that appends one event for each file outside the run's copy and the installed packages."""

    def __init__(self) -> None:
        began, self.written, store, root, *shared = read_list(os.path.join(HERE, "settings"))
        self.began, self.shared, self.root = int(began), folders(shared), folders([root])
        prefixes = [sys.prefix, sys.base_prefix]
        installed = [os.path.join(prefix, name) for prefix in prefixes for name in ["lib", "lib64", "share"]]
        caches = [os.environ[name] for name in CACHES if os.environ.get(name)]
        caches += [sys.pycache_prefix] if sys.pycache_prefix else []
        # Tools keep their caches and settings in the hidden folders of the home folder.
        tools = [*folders([*SYSTEM, *installed, *caches]), folders([os.path.expanduser("~")])[0] + "."]
        self.ignored = (*folders([store]), *(tool for tool in tools if not self.root[0].startswith(tool)))
        self.reported: set[str] = set()
        self.own: set[str] = set()
        self.data_files = 0
        self.report("started", "")

    def report(self, kind: str, path: str) -> None:
        """Reports an event once."""
        event = kind + " " + path
        if event not in self.reported:
            self.reported.add(event)
            append(os.path.join(HERE, "events"), event)

    def locate(self, name: object, follows_link: bool = True) -> str:
        """Returns the real path of a name, or an empty text if it is of no interest."""
        if not isinstance(name, (str, bytes, os.PathLike)):
            return ""
        path = os.fsdecode(name)
        if "-packages/" in path or "/torchinductor_" in path or path.startswith(HERE):
            return ""
        folder, last = os.path.split(path)
        path = os.path.realpath(path) if follows_link else os.path.join(os.path.realpath(folder), last)
        return "" if (path + "/").startswith(self.ignored) else path

    def read(self, name: object, is_module: bool = False) -> None:
        """Reports a file that is read."""
        if isinstance(name, str) and os.path.basename(os.path.dirname(name)) == "__pycache__":
            folder, cached = os.path.split(name)
            name = os.path.join(os.path.dirname(folder), cached.split(".")[0] + ".py")
        elif isinstance(name, str) and sys.pycache_prefix and name.startswith(sys.pycache_prefix):
            folder, cached = os.path.split(name[len(sys.pycache_prefix) :])
            name = os.path.join("/", folder, cached.split(".")[0] + ".py")
        if is_module or str(name).endswith(".py"):
            path = self.locate(name)
            if os.path.isfile(path):
                self.report("module", path)
        elif self.data_files < MAX_DATA_FILES:
            path = self.locate(name)
            if os.path.isfile(path) and path not in self.own and "data " + path not in self.reported:
                self.data_files += 1
                self.report("data", path)
        else:
            self.report("truncated", "")

    def write(self, path: str, destroys: bool) -> None:
        """Reports a write to an existing file. Refuses to destroy one that no run has made."""
        if not path or "__pycache__" in path or path in self.own:
            return
        status = os.stat(path) if os.path.isfile(path) and os.path.getsize(path) else None
        if status and destroys and status.st_mtime_ns <= self.began and not self.may_destroy(path):
            self.report("refused", path)
            raise PermissionError(1, "a run of a study may not overwrite or delete this file", path)
        if destroys or not status:
            append(self.written, path)
            self.own.add(path)
        if status:
            self.report("written", path)

    def may_destroy(self, path: str) -> bool:
        """Returns whether the study shares a file, or a run of an earlier command has made it."""
        return (path + "/").startswith(self.shared) or path in read_list(self.written)

    def __call__(self, event: str, arguments: "tuple[object, ...]") -> None:
        """Handles one of Python's audit events."""
        if event == "open":
            name, flags = arguments[0], arguments[2] if isinstance(arguments[2], int) else 0
            if flags & (os.O_WRONLY | os.O_CREAT | os.O_TRUNC):
                self.write(self.locate(name), bool(flags & os.O_TRUNC))
            else:
                self.read(name)
        elif event == "import":
            self.read(arguments[1], is_module=True)
        elif event == "os.remove" and arguments[1] == -1:
            self.write(self.locate(arguments[0], follows_link=False), True)
        elif event == "os.rename":
            for name in arguments[:2]:
                self.write(self.locate(name, follows_link=False), True)
        elif event == "shutil.rmtree":
            for folder, _, names in os.walk(self.locate(arguments[0], follows_link=False)):
                for name in names:
                    self.write(os.path.join(folder, name), True)
        elif event == "os.mkdir" and os.path.isdir(path := self.locate(arguments[0])):
            self.report("folder", path)


def start() -> None:
    """Installs the hook, and imports the `sitecustomize` that this file hides, if there is one."""
    sys.path[:] = [folder for folder in sys.path if folder != HERE]
    sys.addaudithook(Observer().__call__)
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


start()
