"""Starts `python -c` as a fork of a process that has imported PyTorch, which saves about five seconds each time.

`fork_server.py` serves on the listening socket that is its standard input. `fork_server.py SOCKET -c CODE ...` is the
client, which stands in for the interpreter. It does not pass on signals or the exit code. Linux only.
"""

import fcntl
import marshal
import os
import socket
import sys

STANDARD_STREAMS = [0, 1, 2]


def request(address, arguments):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(address)
        socket.send_fds(connection, [b"."], STANDARD_STREAMS)
        connection.sendall(marshal.dumps((arguments, os.getcwd(), dict(os.environ))))
        os.close(0)
        connection.recv(1)  # Returns when the fork and its children have ended.


def run(connection):
    """Takes over the client's streams, folder and environment, and executes its code."""
    os.setpgid(0, 0)
    for number, stream in enumerate(socket.recv_fds(connection, 1, len(STANDARD_STREAMS))[1]):
        os.dup2(stream, number)
        os.close(stream)
    with connection.makefile("rb") as file:
        (flag, code, *arguments), folder, environment = marshal.load(file)
    assert flag == "-c"
    # If the client is killed, its socket closes, and SIGIO ends this process group.
    fcntl.fcntl(connection, fcntl.F_SETOWN, -os.getpid())
    fcntl.fcntl(connection, fcntl.F_SETFL, os.O_ASYNC)
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    sys.argv, sys.path[0] = [flag, *arguments], ""
    exec(code, {"__name__": "__main__"})  # noqa: S102


def serve():
    import gc
    import signal

    gc.disable()
    import torch

    torch.optim.SGD([torch.zeros(1)], lr=0.0).step()  # The first step imports much more.
    gc.freeze()
    gc.enable()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    listener = socket.socket(fileno=os.dup(0))
    while True:
        with listener.accept()[0] as connection:
            if os.fork() == 0:
                listener.close()
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                return run(connection)


if __name__ == "__main__":
    if sys.argv[1:]:
        request(sys.argv[1], sys.argv[2:])
    else:
        serve()
