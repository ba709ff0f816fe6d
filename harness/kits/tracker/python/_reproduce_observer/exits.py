"""Reports how a script's processes end, and whether a parent looks at that. `ending.rs` describes the events."""

import _signal  # type: ignore[import-not-found]
import atexit
import builtins
import os
import sys

from .callers import module_of
from .events import emit, handle
from .paths import HERE, IS_ISOLATED, TOOLS, Any, locate, raw_open
from .wrappers import Traced, precede, replace

# The variable through which the first Python process tells its descendants of itself.
FIRST = "REPRODUCE_OBSERVED"
PID = os.getpid()
# The modules that only pass a child's status on.
RELAYS = ("subprocess", "asyncio.subprocess", "asyncio.base_subprocess", "asyncio.unix_events")
# The instructions between an `await` and the use of its result.
AWAITING = ("YIELD_VALUE", "RESUME", "JUMP_BACKWARD_NO_INTERRUPT", "END_SEND")
# Whether the main module is the user's file, if the command line shows that.
is_own: "bool | None" = None
# The status that the main thread has last asked to exit with, and its outermost frame.
last_exit: "tuple[int, Any]" = (0, None)


def report_process(*words: object) -> None:
    """Reports a step in the life of a script's process."""
    if IS_ISOLATED:
        emit(" ".join(map(str, ("process", *words))))


def instruction(frame: Any, offset: int, skipped: "tuple[str, ...]" = ()) -> str:
    """Returns the name of a frame's first instruction from some bytes after its present one."""
    from opcode import opname

    names = (opname[code] for code in frame.f_code.co_code[frame.f_lasti + offset :: 2])
    return next((name for name in names if name not in ("CACHE", *skipped)), "")


def request_exit(status: object = None) -> None:
    """Notes the status of a `SystemExit`, which the interpreter shows to no hook."""
    global last_exit
    frame = sys._getframe()
    while frame.f_back:
        frame = frame.f_back
    if module_of(frame) in ("__main__", "runpy"):
        last_exit = (int(status) & 0xFF if isinstance(status, int) else int(status is not None), frame)


def finish() -> None:
    """Reports the end of the interpreter, which keeps an uncaught exception as `sys.last_value`."""
    status, frame = last_exit
    # The program has caught its `SystemExit` if its outermost frame has returned.
    is_exit = status and not instruction(frame, 0).startswith("RETURN")
    end(1 if hasattr(sys, "last_value") else status if is_exit else 0)


def end(status: int = 0) -> None:
    """Reports that this process is ending by itself. Its forks are left to it."""
    if os.getpid() == PID:
        report_process("ended", PID, status, int(runs_own_file() if is_own is None else is_own))


def is_own_file(file: str) -> bool:
    """Returns whether a main module's file is the user's."""
    return os.path.isfile(file) and not os.path.realpath(file).startswith(TOOLS) and bool(locate(file))


def runs_own_file() -> bool:
    """Returns whether the main module is the user's file. A spawned child imports that under another name."""
    main = sys.modules["__main__"]
    file = main.__spec__.origin if main.__spec__ else (getattr(sys, "argv", None) or [""])[0]
    return main.__name__ == "__main__" and is_own_file(file or "")


def notice(_: object, frame: Any, skipped: "tuple[str, ...] | None" = ()) -> None:
    """Reports that a frame gets the status of a failed child, unless it discards that. `None` marks an attribute."""
    is_discarded = skipped is not None and instruction(frame, 2, skipped) == "POP_TOP"
    if module_of(frame) not in ("os", *RELAYS) and not is_discarded:
        report_process("noticed")


def notice_wait(result: Any, frame: Any) -> None:
    """Handles the result of `os.waitpid` or its like, on which all other ways to run a child rest."""
    if getattr(result, "si_status", result[1]) and not module_of(frame).startswith((*RELAYS, "multiprocessing")):
        report_process("noticed")


def noticing(function: Any, skipped: "tuple[str, ...] | None" = ()) -> Any:
    """Wraps a function that returns a child's exit status."""

    def traced(*arguments: Any, **keywords: Any) -> Any:
        status = function(*arguments, **keywords)
        if status and PID:
            handle(notice, status, sys._getframe(1), skipped)
        return status

    return traced


def trace_statuses(subprocess: Any) -> None:
    """Finds out whether a script looks at the failure of its child, which is then left to it."""
    get = noticing(lambda self: vars(self).get("returncode"), None)
    for owner in (subprocess.Popen, subprocess.CompletedProcess):
        owner.returncode = property(get, lambda self, status: vars(self).update(returncode=status))
    pipe = vars(os)["_wrap_close"]
    for owner, name in [(subprocess.Popen, "wait"), (subprocess.Popen, "poll"), (subprocess, "call"), (pipe, "close")]:
        replace(owner, name, noticing(getattr(owner, name)))
    # The script either catches this error or fails itself.
    precede(subprocess.CalledProcessError, "__init__", lambda *_, **__: report_process("noticed"))


def trace_asyncio(module: Any) -> None:
    """Does the same for `asyncio.subprocess`."""
    wait = module.Process.wait

    async def traced(self: object) -> Any:
        status = await wait(self)
        if status:
            handle(notice, status, sys._getframe(1), AWAITING)
        return status

    replace(module.Process, "wait", traced)
    module.Process.returncode = property(noticing(module.Process.returncode.fget, None))


def trace_exits(file: "str | None") -> None:
    """Wraps the ways in which a script asks for an exit status. `file` is its main module, if that is the user's."""
    Traced(sys, "exit", request_exit)
    for name in filter(vars(os).get, ["wait", "waitpid", "waitid", "wait3", "wait4"]):
        Traced(os, name, None, after=notice_wait)
    quitter = type(getattr(builtins, "exit", None))
    if quitter.__name__ == "Quitter":
        precede(quitter, "__call__", request_exit)

    def system_exit(*arguments: object) -> SystemExit:
        handle(request_exit, *arguments[:1])
        return SystemExit(*arguments)

    if file:
        with raw_open(file, "rb") as script:
            text = script.read()
        # A function can replace the class only where no `except` needs it.
        if text.count(b"SystemExit") == text.count(b"raise SystemExit(") > 0:
            vars(sys.modules["__main__"])["SystemExit"] = system_exit


def trace_process() -> None:
    """Reports the start of this process, and prepares to report its end."""
    global is_own
    hook, _, first = os.environ.get(FIRST, "").rpartition(":")
    first = first if hook == HERE else str(PID)
    os.environ[FIRST] = f"{HERE}:{first}"

    arguments = getattr(sys, "orig_argv", None) or getattr(sys, "argv", [])
    # A module's file is unknown until it runs. Before Python 3.8, so are the arguments.
    file = getattr(sys, "argv", [None])[0]
    is_own = None if file is None or file == "-m" else is_own_file(file)
    # A shell makes its background jobs ignore Ctrl-C.
    is_background = _signal.getsignal(_signal.SIGINT) == _signal.SIG_IGN
    place = "nested" if int(first) != PID else "background" if is_background else "foreground"
    report_process("began", PID, place, int(file == "-m" or bool(is_own)), ascii(arguments))

    atexit.register(handle, finish)
    if IS_ISOLATED:
        trace_exits(file if is_own else None)
    Traced(os, "_exit", end)
    for name in ["execv", "execve"]:
        Traced(os, name, lambda *_, **__: end())
