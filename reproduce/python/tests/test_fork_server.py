"""The stand-in interpreter of the fixture `fast_start`."""

import os
import subprocess


def test_a_fork_has_pytorch_and_the_surroundings_of_its_client(forked_python):
    code = "import os, sys; print('torch' in sys.modules, input(), sys.argv[1], os.environ['WORD'], os.getcwd())"
    environment = {**os.environ, "WORD": "c"}
    printed = subprocess.check_output([forked_python, "-c", code, "b"], input="a", env=environment, text=True)
    assert printed == f"True a b c {os.getcwd()}\n"


def test_a_fork_ends_with_its_client(forked_python):
    code = "import time; print(flush=True); time.sleep(1000)"
    with subprocess.Popen([forked_python, "-c", code], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
        client.stdout.readline()
        client.kill()
        # The output only closes when the fork has ended too.
        assert client.communicate(timeout=60)[0] == b""
