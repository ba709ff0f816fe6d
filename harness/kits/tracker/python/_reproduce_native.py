"""Has Linux report the files that a process opens, whichever library opens them.

A seccomp filter pauses each `open` of the process and its descendants. A supervisor process notes the path, and lets
the call continue unchanged. See `seccomp_unotify(2)`.
"""

import _socket
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

# For each processor: its audit number, and the numbers of `seccomp`, `exit_group`, `openat` and `open`.
PROCESSORS = {"x86_64": (0xC000003E, 317, 231, 257, 2), "aarch64": (0xC00000B7, 277, 94, 56, 56)}
# From this version on, the supervisor learns that the last process has ended.
MIN_LINUX = (5, 8)
PR_SET_NO_NEW_PRIVS, PR_SET_PTRACER = 38, 0x59616D61
SET_MODE_FILTER, SPEC_ALLOW, NEW_LISTENER, WAIT_KILLABLE_RECV = 1, 4, 8, 32
RECEIVE, SEND, SET_FLAGS, CONTINUE, SYNC_WAKE_UP = 0xC0502100, 0xC0182101, 0x40082104, 1, 1
# The layouts of `seccomp_notif` and `seccomp_notif_resp`.
REQUEST, RESPONSE = "QIIiIQ6Q", "QqiI"
AT_FDCWD, PATH_MAX = -100, 4096


def call(function: str, *arguments: int) -> int:
    """Calls a function of the C library whose arguments are all words."""
    import ctypes

    words = [*arguments, 0, 0, 0, 0][:5]
    return int(getattr(ctypes.CDLL(None), function)(*map(ctypes.c_ulong, words)))


def allow(supervisor: int) -> None:
    """Lets the supervisor read paths from this process. Some distributions allow that only to its ancestors."""
    call("prctl", PR_SET_PTRACER, supervisor)


def install_filter(version: "tuple[int, ...]") -> int:
    """Installs the filter. Returns the descriptor that receives the paused calls, or -1."""
    import ctypes
    import struct

    processor, seccomp, exit_group, openat, open_ = PROCESSORS[os.uname().machine]
    load, jump, if_equal, if_any, answer = 0x20, 0x05, 0x15, 0x45, 0x06
    # Each instruction has a code, the numbers of instructions to skip if true and if false, and an operand.
    program = [
        (load, 0, 0, 4),
        (if_equal, 0, 10, processor),
        (load, 0, 0, 0),
        (if_equal, 7, 0, exit_group),
        (if_equal, 0, 2, openat),
        (load, 0, 0, 32),  # The flags of `openat`.
        (jump, 0, 0, 2),
        (if_equal, 0, 4, open_),
        (load, 0, 0, 24),  # The flags of `open`.
        (if_any, 2, 0, os.O_DIRECTORY | os.O_PATH),
        (if_any, 1, 0, os.O_APPEND),  # The observer appends its own events.
        (answer, 0, 0, 0x7FC00000),  # Pause the call.
        (answer, 0, 0, 0x7FFF0000),  # Allow it.
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *instruction) for instruction in program))
    header = ctypes.create_string_buffer(struct.pack("HP", len(program), ctypes.addressof(code)))

    # Without `SPEC_ALLOW`, a filter can switch on mitigations that slow all computation.
    flags = NEW_LISTENER | SPEC_ALLOW | (WAIT_KILLABLE_RECV if version >= (5, 19) else 0)
    call("prctl", PR_SET_NO_NEW_PRIVS, 1)
    return call("syscall", seccomp, SET_MODE_FILTER, flags, ctypes.addressof(header))


def requested_path(thread: int, folder: int, address: int) -> str:
    """Returns the absolute path that a paused thread is opening, relative to the descriptor `folder`."""
    memory = os.open(f"/proc/{thread}/mem", os.O_RDONLY)
    try:
        path = os.fsdecode(os.pread(memory, PATH_MAX, address).partition(b"\0")[0])
    finally:
        os.close(memory)
    if path.startswith("/"):
        return path
    descriptor = folder & 0xFFFFFFFF
    link = "cwd" if descriptor == AT_FDCWD & 0xFFFFFFFF else f"fd/{descriptor}"
    return os.path.join(os.readlink(f"/proc/{thread}/{link}"), path)


def supervise(connection: "Any", notify: "Callable[..., None]") -> None:
    """Receives the filter's descriptor, and answers the paused calls until the last process has ended."""
    import fcntl
    import select
    import struct

    # The script's output and connections must close when it ends.
    for descriptor in map(int, os.listdir("/proc/self/fd")):
        if descriptor != connection.fileno():
            os.closerange(descriptor, descriptor + 1)
    connection.send(str(os.getpid()).encode())
    (listener,) = struct.unpack("i", connection.recvmsg(1, _socket.CMSG_LEN(4))[1][0][2])
    try:
        fcntl.ioctl(listener, SET_FLAGS, SYNC_WAKE_UP)
    except OSError:
        pass  # Before Linux 6.6, each call only takes longer.

    _, _, exit_group, openat, _ = PROCESSORS[os.uname().machine]
    waiting = select.poll()
    waiting.register(listener, select.POLLIN)
    while not waiting.poll()[0][1] & select.POLLHUP:
        try:
            request = fcntl.ioctl(listener, RECEIVE, bytes(struct.calcsize(REQUEST)))
            identifier, thread, _, number, _, _, *arguments = struct.unpack(REQUEST, request)
            if number == exit_group:
                notify("exit", thread, arguments[0] & 0xFF)
            else:
                notify("open", thread, *(arguments if number == openat else [AT_FDCWD, *arguments])[:3])
            fcntl.ioctl(listener, SEND, struct.pack(RESPONSE, identifier, 0, 0, CONTINUE))
        except OSError:
            pass  # A signal has ended the call.


def start(notify: "Callable[..., None]") -> int:
    """Starts a supervisor that calls `notify`, which must not raise. Returns its process id, or 0 if there is none."""
    system = os.uname()
    if sys.platform != "linux" or system.machine not in PROCESSORS or sys.maxsize < 1 << 32:
        return 0
    version = tuple(int(part) for part in system.release.replace("-", ".").split(".")[:2])
    if version < MIN_LINUX:
        return 0

    ours, theirs = _socket.socketpair()
    child = os.fork()
    if child == 0:
        try:
            # It must be no child that the script could wait for, and must outlive any daemon that the script starts.
            os.setsid()
            if os.fork() == 0:
                supervise(theirs, notify)
        finally:
            os._exit(0)
    theirs.close()
    try:
        os.waitpid(child, 0)
        supervisor = int(ours.recv(16))
        allow(supervisor)
        listener = install_filter(version)
        if listener < 0:
            return 0
        ours.sendmsg([b"."], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, listener.to_bytes(4, sys.byteorder))])
        os.close(listener)
        return supervisor
    finally:
        ours.close()
