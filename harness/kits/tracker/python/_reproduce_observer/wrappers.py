"""The replacements of functions, which call a handler and otherwise behave like the originals."""

import os
from sys import _getframe

from .callers import OWN, PACKAGE, author, authors, is_within
from .events import busy, handle, is_foreign
from .handover import mention
from .paths import Any, from_descriptor
from .reads import look, read_again

# The wrapper of each built-in function, by the function's `id`.
wrappers: "dict[int, Traced]" = {}


def call(handler: Any, arguments: Any, keywords: "dict[str, Any]") -> None:
    """Calls a handler with a function's arguments, and with paths in place of names relative to descriptors."""
    if keywords:
        keywords = dict(keywords)
        first, source, target = (keywords.pop(name, None) for name in ["dir_fd", "src_dir_fd", "dst_dir_fd"])
        folders = [source if first is None else first, target]
        # `rmtree` is handled as a whole.
        if folders != [None, None] and is_within("shutil"):
            return
        arguments = [*map(from_descriptor, arguments, folders), *arguments[2:]]
    handler(*arguments, **keywords)


def look_for(path: object, *_: object, kind: str = "looked", **__: object) -> None:
    """Handles a look at a path. A package may be about to hand it to compiled code."""
    if look(path, kind):
        mention(path)


class Traced:
    """Replaces a function by one with handlers before and after it. Like a built-in one, it never binds as a method."""

    def __init__(self, owner: Any, name: str, before: Any, after: Any = None, looks: bool = False) -> None:
        self.__wrapped__, self.before, self.after, self.looks = getattr(owner, name), before, after, looks
        self.__module__, self.__name__, self.__doc__ = owner.__name__, name, self.__wrapped__.__doc__
        setattr(owner, name, self)
        wrappers[id(self.__wrapped__)] = self
        for supported in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
            supported.update([self] if self.__wrapped__ in supported else [])

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__wrapped__, name)

    def __reduce__(self) -> str:
        return self.__name__

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        """Lets `isinstance` see a function, which libraries such as PyTorch require."""
        return type(self.__wrapped__)

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        # While the interpreter exits, it sets the variables of modules to `None`.
        if self.before and busy is not None:
            handle(call, self.before, arguments, keywords)
        try:
            result = self.__wrapped__(*arguments, **keywords)
        except FileNotFoundError as error:
            if self.looks and busy is not None:
                handle(call, look_for, [error.filename], {"dir_fd": keywords.get("dir_fd"), "kind": "absent"})
            raise
        if self.after and result and busy is not None:
            handle(self.after, result, _getframe().f_back)
        return result


class TracedOpen(Traced):
    """Replaces `open`, with a short cut for the many files of a dataset."""

    def __call__(self, *arguments: Any, **keywords: Any) -> Any:
        mode = arguments[1] if len(arguments) > 1 else keywords.get("mode", "r")
        kind = type(arguments[0]) if busy is not None and arguments and mode in ("r", "rb", "rt") else None
        if kind is not str and getattr(kind, "__name__", "") != "PosixPath" or "opener" in keywords:
            return super().__call__(*arguments, **keywords)

        try:
            file = self.__wrapped__(*arguments, **keywords)
        except FileNotFoundError as error:
            handle(call, look_for, [error.filename], {"kind": "absent"})
            raise
        try:
            is_reported = not busy and read_again(str(file.name), file.fileno())
        except OSError as error:
            if is_foreign(error):
                raise
            is_reported = False
        if not is_reported:
            handle(call, self.before, arguments, keywords)
        return file


def replace(owner: Any, name: str, wrapper: Any) -> None:
    """Puts a wrapper in the place of a Python function or a method."""
    function = getattr(owner, name)
    for attribute in ["__module__", "__name__", "__qualname__", "__doc__"]:
        setattr(wrapper, attribute, getattr(function, attribute, None))
    wrapper.__wrapped__ = function
    setattr(owner, name, wrapper)


def precede(owner: Any, name: str, handler: Any) -> None:
    """Makes a method first pass its arguments to a handler."""
    method = getattr(owner, name)

    def traced(self: object, *arguments: Any, **keywords: Any) -> Any:
        if busy is not None:
            handle(call, handler, arguments, keywords)
        return method(self, *arguments, **keywords)

    replace(owner, name, traced)


def untraced(function: Any) -> Any:
    """Makes `torch.compile` call a function once while it compiles, since it cannot trace what a handler does."""
    function._dynamo_marked_constant = True
    return function


@untraced
def converted(path: object, furthest: int) -> None:
    """Handles the text of a path, unless the author of the code that has asked for it is beyond `furthest`."""
    # An exit handler has no caller.
    caller = _getframe(1).f_back
    if caller and authors.get(caller.f_code.co_filename, OWN) <= furthest:
        handle(lambda: mention(path) if author(caller) <= furthest else None)


def converting(function: Any, furthest: int) -> Any:
    """Wraps a function that returns the text of a path."""

    def traced(*arguments: Any, **keywords: Any) -> Any:
        path = function(*arguments, **keywords)
        if converted is not None:
            converted(path, furthest)
        return path

    return traced


class TracedPath(Traced):
    """Replaces `os.fspath`, which most functions of the standard library call too."""

    __call__ = staticmethod(converting(os.fspath, PACKAGE))
