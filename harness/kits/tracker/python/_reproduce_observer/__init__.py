"""Reports what a user's program observes, and keeps a study's run from overwriting the user's files.

`sitecustomize.py` imports this package, which needs Python 3.6, in each process; `observed.rs` reads the events.
It wraps functions, because even an empty audit hook runs at every call of `id`, which slows `copy.deepcopy`.
"""

import _io
import abc
import builtins
import io
import os
import sys
from importlib.machinery import SourceFileLoader

from . import exits, handover, imports, reads, writes
from .callers import OWN, PACKAGE
from .events import handle, report
from .paths import HERE, IS_ISOLATED, Any, as_path
from .wrappers import Traced, TracedOpen, TracedPath, converting, look_for, precede, replace, untraced, wrappers


def trace_files() -> None:
    """Wraps the functions of `io` and `os`."""
    vars(builtins)["open"] = vars(_io)["open"] = TracedOpen(io, "open", writes.open_file, looks=True)
    Traced(os, "open", writes.open_descriptor, looks=True)
    TracedPath(os, "fspath", None)
    Traced(os.path, "getsize", handover.use_directly)
    Traced(os, "system", handover.start_program, after=exits.notice)
    Traced(os, "truncate", lambda path, length: writes.write(path))
    handlers: dict[str, Any] = {"stat lstat access": look_for, "listdir scandir": reads.list_folder}
    handlers.update({"remove unlink": writes.remove, "rename replace": writes.move}, mkdir=writes.make_folder)
    for names, handler in handlers.items():
        for name in names.split():
            Traced(os, name, handler, looks="stat" in names)
    trace_conversions(os.path, join=OWN, abspath=OWN, expandvars=OWN, expanduser=PACKAGE)
    trace_conversions(os, fsencode=OWN)
    raw = io.FileIO

    class AnyFileIO(abc.ABCMeta):
        """Lets the files that `open` makes count as instances."""

        def __instancecheck__(cls, instance: object) -> bool:
            return type.__instancecheck__(raw if cls is io.FileIO else cls, instance)

    vars(io)["FileIO"] = AnyFileIO("FileIO", (raw,), {"__module__": "io"})
    precede(io.FileIO, "__init__", writes.open_file)


def trace_conversions(owner: Any, **furthest: int) -> None:
    """Wraps functions that return the text of a path."""
    for name, author in furthest.items():
        replace(owner, name, converting(getattr(owner, name), author))


def keep_hook(args: Any, keywords: "dict[str, Any]") -> None:
    """Puts the hook back into the variables of a child's Python, if the program has replaced them."""
    variables = os.environ if keywords.get("env") is None else keywords["env"]
    folders = variables.get("PYTHONPATH", "")
    program = as_path(args[0] if type(args) in (list, tuple) and args else args)
    if HERE not in folders.split(":") and (folders or os.path.basename(program).startswith("python")):
        own = {"PYTHONPATH": ":".join(filter(None, [HERE, folders])), exits.FIRST: os.environ.get(exits.FIRST, "")}
        keywords["env"] = {**variables, **own}


def trace_children(subprocess: Any) -> None:
    """Wraps the start of a child process."""
    precede(subprocess.Popen, "__init__", handover.start_program)
    start = subprocess.Popen.__init__

    def traced(self: object, args: Any, *arguments: Any, **keywords: Any) -> None:
        # The variables are the eleventh argument.
        if len(arguments) < 10:
            handle(keep_hook, args, keywords)
        start(self, args, *arguments, **keywords)

    replace(subprocess.Popen, "__init__", traced)
    if IS_ISOLATED:
        exits.trace_statuses(subprocess)


def trace_saver(module: Any) -> None:
    """Wraps a module's function that writes to its second argument from compiled code."""
    name = "save" if module.__name__.startswith("torch") else "save_file"
    Traced(module, name, lambda _=None, f=None, *__, **keywords: writes.write(keywords.get("filename", f)))


TRACERS: "dict[str, Any]" = {
    "shutil": lambda it: Traced(it, "rmtree", writes.remove_tree),
    "pathlib": lambda it: trace_conversions(it.Path, __str__=PACKAGE, __fspath__=PACKAGE, as_posix=OWN, as_uri=OWN),
    "subprocess": trace_children,
    "asyncio.subprocess": exits.trace_asyncio,
    "ctypes": lambda it: precede(it.CDLL, "__init__", handover.use_directly),
    "sqlite3.dbapi2": lambda it: Traced(it, "connect", handover.connect),
    **dict.fromkeys(["torch.serialization", "torch.jit._serialization", "safetensors.torch"], trace_saver),
}


def trace_aliases() -> None:
    """Replaces the original functions in the modules that `.pth` files have imported, and in their classes."""
    modules = [it for name, it in sys.modules.items() if name.partition(".")[0] not in ("posix", __package__)]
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
    iterate, get = environ.__iter__, environ.__getitem__

    note_read = untraced(lambda name: handle(reads.read_variable, name))
    note_listed = untraced(lambda name: reads.listed_variables.update({name: name}))

    def names(self: object) -> Any:
        for name in iterate(self):
            note_listed(name)
            yield name

    def value(self: object, name: object) -> Any:
        if handle is not None:
            note_read(name)
        return get(self, name)

    replace(environ, "__getitem__", value)
    replace(environ, "__iter__", names)


handle(exits.trace_process)
handle(imports.search, "sitecustomize", list(sys.path_importer_cache))
handle(reads.read, getattr(sys, "argv", [""])[0])
trace_files()
trace_variables()
for imported in TRACERS.keys() & sys.modules.keys():
    TRACERS[imported](sys.modules[imported])
replace(SourceFileLoader, "path_stats", imports.path_stats)
handle(trace_aliases)
sys.meta_path.insert(0, imports.Finder(TRACERS))
report("started", "")
