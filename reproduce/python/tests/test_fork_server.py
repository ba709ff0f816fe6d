"""The stand-in interpreter of the fixture `fast_start`."""

import os
import subprocess
from pathlib import Path

import pytest


def test_a_fork_has_pytorch_and_the_surroundings_of_its_client(torch, forked_python):
    code = "import os, sys; print('torch' in sys.modules, input(), sys.argv[1], os.environ['WORD'], os.getcwd())"
    environment = {**os.environ, "WORD": "c"}
    printed = subprocess.check_output([forked_python("torch"), "-c", code, "b"], input="a", env=environment, text=True)
    assert printed == f"True a b c {os.getcwd()}\n"


def test_a_fork_ends_with_its_client(forked_python):
    code = "import time; print(flush=True); time.sleep(1000)"
    with subprocess.Popen(
        [forked_python("numpy"), "-c", code], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE
    ) as client:
        client.stdout.readline()
        client.kill()
        # The output only closes when the fork has ended too.
        assert client.communicate(timeout=60)[0] == b""


@pytest.mark.parametrize("command", [["script.py"], ["-m", "script"]])
@pytest.mark.parametrize(
    ("code", "status"),
    [
        ("assert (__name__, sys.argv[1:]) == ('__main__', ['a'])", 0),
        ("assert False", 1),
        ("sys.exit(3)", 1),
        ("os.kill(os.getpid(), 9)", 1),
    ],
)
def test_only_a_program_that_runs_to_its_end_succeeds(forked_python, command, code, status):
    Path("script.py").write_text(f"import os, sys\n{code}")
    assert subprocess.run([forked_python("numpy"), *command, "a"], check=False).returncode == status


def test_forks_do_not_share_random_numbers(forked_python):
    command = [forked_python("numpy"), "-c", "import numpy; print(numpy.random.random())"]
    assert subprocess.check_output(command) != subprocess.check_output(command)
