"""Finds and calls the `reproduce` program."""

from __future__ import annotations

import json
import os
import re
import select
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path
from typing import IO, Any, Union

StrPath = Union[str, "os.PathLike[str]"]

_ESTIMATE_LINE = re.compile(r"[\d,]+ cells?: .* to run, (about|at least) ")
_PROGRESS_LINE = re.compile(r"\S+: \d+/\d+ cells")
_RUN_LINE = re.compile(r"\S+, \d+ steps, (trial|replicate) \d+[,:]")
_USAGE_ERROR = 2
# polars installs a signal handler that restarts system calls, so a wait without a timeout would not see Ctrl-C.
_POLL_SECONDS = 0.1


class ReproduceError(Exception):
    """An error of the program, with its message."""


class InputError(ReproduceError, ValueError):
    """The program refused an argument or a file."""


class RunError(ReproduceError):
    """A cell failed, or the program could not finish. Finished cells stay in the cache."""


def find_program() -> Path:
    """Returns `$REPRODUCE_PROGRAM`, else the program installed with this package, else the one on the path."""
    chosen = os.environ.get("REPRODUCE_PROGRAM")
    if chosen:
        return Path(chosen)
    try:
        files = metadata.files("reproduce") or []
    except metadata.PackageNotFoundError:
        files = []
    installed = [str(file.locate()) for file in files if file.name == "reproduce"]
    for candidate in [*installed, shutil.which("reproduce")]:
        if candidate and os.path.isfile(candidate):
            return Path(os.path.abspath(candidate))
    raise ReproduceError("the `reproduce` program was not found; install the wheel or set REPRODUCE_PROGRAM")


@dataclass(frozen=True)
class Reply:
    """What a command printed."""

    document: dict[str, Any]
    messages: str
    succeeded: bool


def options(**values: object) -> list[str]:
    """Returns `--name=value` for each value, a bare flag for `True`, and nothing for `None` and `False`."""
    words = []
    for name, value in values.items():
        flag = "--" + name.rstrip("_").replace("_", "-")
        if value is True:
            words.append(flag)
        elif value is not None and value is not False:
            words.append(f"{flag}={os.fspath(value) if isinstance(value, os.PathLike) else value}")
    return words


def data_options(data: Mapping[str, StrPath] | None) -> list[str]:
    """Returns the `--data` options. A string is passed as it is, so that it can end in `,label=COLUMN`."""
    files = (data or {}).items()
    return [f"--data={name}={file if isinstance(file, str) else escape(os.fspath(file))}" for name, file in files]


def escape(text: str) -> str:
    """Escapes the commas that would separate values on the command line."""
    return text.replace(",", "\\,")


def call(command: str, flags: Iterable[str] = (), operands: Iterable[StrPath] = (), progress: bool = False) -> Reply:
    """Runs a command with `--json`. Raises unless it printed a result, which it also does on finding differences."""
    program = find_program()
    arguments = [str(program), command, "--json", *flags, "--", *(os.fspath(word) for word in operands)]
    environment = {**os.environ, "NO_COLOR": "1", "REPRODUCE_PROGRESS": "1" if progress else ""}
    with tempfile.TemporaryFile() as output:
        try:
            # In a session of its own, the program gets exactly one signal for each Ctrl-C: ours.
            process = subprocess.Popen(
                arguments,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.PIPE,
                env=environment,
                start_new_session=True,
            )
        except OSError as error:
            raise ReproduceError(f"cannot start {program}: {error.strerror}") from None
        with process:
            assert process.stderr is not None
            try:
                messages = _relay(_lines(process.stderr), progress)
                code = process.wait()
            except BaseException:
                _stop(process)
                raise
        output.seek(0)
        printed = output.read()
    if code in (0, 1) and printed.startswith(b"{"):
        return Reply(json.loads(printed), messages, code == 0)
    message = re.sub(r"(?m)^error: ", "", messages) or f"`reproduce {command}` ended with exit code {code}"
    raise (InputError if code == _USAGE_ERROR else RunError)(message)


def _lines(pipe: IO[bytes]) -> Iterator[str]:
    """Yields the lines of a pipe as they arrive."""
    poller = select.poll()
    poller.register(pipe, select.POLLIN)
    pending = b""
    while True:
        if not poller.poll(1000 * _POLL_SECONDS):
            continue
        chunk = os.read(pipe.fileno(), 1 << 16)
        *complete, pending = (pending + (chunk or b"\n")).split(b"\n")
        yield from (line.decode(errors="replace") for line in complete)
        if not chunk:
            return


def _relay(lines: Iterable[str], progress: bool) -> str:
    """Reads standard error to its end, and returns all but the progress lines, which overwrite each other."""
    messages = []
    width = 0
    try:
        for line in lines:
            if progress and _RUN_LINE.match(line):
                print("\r" + line.ljust(width), file=sys.stderr, flush=True)
            elif not _PROGRESS_LINE.match(line):
                messages.append(line)
                if progress and _ESTIMATE_LINE.match(line):
                    print(line, file=sys.stderr, flush=True)
            elif progress:
                print("\r" + line.ljust(width), end="", file=sys.stderr, flush=True)
                width = len(line)
    finally:
        if width:
            print(file=sys.stderr)
    return "\n".join(messages).strip()


def _stop(process: subprocess.Popen[bytes]) -> None:
    """Lets the program stop at its next checkpoint. A second interrupt ends it at once."""
    while process.poll() is None:
        with suppress(KeyboardInterrupt):
            # Not SIGINT, which a background job inherits as ignored.
            process.terminate()
            while process.poll() is None:
                with suppress(subprocess.TimeoutExpired):
                    process.communicate(timeout=_POLL_SECONDS)
