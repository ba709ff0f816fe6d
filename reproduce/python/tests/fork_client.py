"""Stands in for the interpreter: `fork_client.py SOCKET OWN_PATH ARGUMENTS...` has `fork_server.py` run the arguments.

It exits with 0 only if the program ran to its end, and does not pass on signals.
"""

import _socket  # `socket` would double the time to start.
import marshal
import os
import sys

connection = _socket.socket(_socket.AF_UNIX)
connection.connect(sys.argv[1])
streams = b"".join(number.to_bytes(4, sys.byteorder) for number in range(3))
connection.sendmsg([b"."], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, streams)])
connection.sendall(marshal.dumps((sys.argv[2:], os.getcwd(), dict(os.environ), os.sched_getscheduler(0))))
os.close(0)
# The socket closes when the fork and its children have ended.
os._exit(0 if connection.recv(1) else 1)
