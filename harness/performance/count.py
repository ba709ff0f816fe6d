"""Counts the instructions of one iteration of each benchmark, for `reproduce bench --instructions`. Needs valgrind."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from compare import Parser, exit_with, fail
from executables import compile_targets, listed, metadata, output, select, workspace_root
from selection import expand
from timing import BenchmarkError

OPTIONS = [
    "--tool=callgrind",
    "--toggle-collect=criterion::bencher::Bencher*::iter*",
    "--dump-after=<criterion::report::Reports as criterion::report::Report>::test_pass",
]
START_UP = "start-up"


def count_start_up(root: Path, profiles: Path) -> None:
    """Writes a profile for each core paper, of a plan that loads and validates its manifest but runs nothing."""
    program = output(root, "bash", "reproduce/build-program", "reproduce-core").decode().strip()
    for slug in expand(root, ["core"]):
        folder = profiles / START_UP / slug
        folder.mkdir(parents=True)
        (folder / "name").write_text(f"{START_UP}/{slug}", encoding="utf-8")
        options = ["--tool=callgrind", "--quiet", f"--callgrind-out-file={folder}/callgrind.0.out"]
        with tempfile.TemporaryDirectory() as store:
            output(root, "valgrind", *options, program, "run", f"{slug}/demo", "--plan", "--jobs=1", "--store", store)


def count(executable: Path, package: Path, profiles: Path) -> None:
    """Writes a folder with a profile and a name for each benchmark. One run serves all, as set-ups are slow here."""
    with tempfile.TemporaryDirectory(dir=profiles) as scratch:
        command = ["valgrind", *OPTIONS, f"--callgrind-out-file={scratch}/out", str(executable), "--test"]
        done = subprocess.run(command, cwd=package, capture_output=True, errors="replace", check=False)
        names, dumps = list(listed(executable, package)), list(Path(scratch).glob("out.*"))
        if done.returncode != 0 or len(dumps) != len(names):
            raise BenchmarkError(
                f"valgrind counted {len(dumps)} of {len(names)} benchmarks of {package}:\n{done.stderr}"
            )
        for number, name in enumerate(names, 1):
            folder = profiles / executable.name / str(number)
            folder.mkdir(parents=True)
            (folder / "name").write_text(name, encoding="utf-8")
            Path(scratch, f"out.{number}").replace(folder / "callgrind.0.out")


def main() -> int:
    parser = Parser(description=__doc__)
    parser.add_argument("crates", metavar="CRATE", nargs="+", help="`core`, `all`, `start-up`, or a crate such as mspd")
    names, root = parser.parse_args().crates, workspace_root()
    crates = expand(root, others) if (others := [name for name in names if name != START_UP]) else []
    if not shutil.which("valgrind"):
        fail("counting instructions needs valgrind; on Debian and Ubuntu, run `sudo apt-get install valgrind`")
    workspace = metadata(root)
    targets = {crate: select(workspace["packages"], crate) or fail(f"`{crate}` has no benchmarks") for crate in crates}
    built = compile_targets(root, [target for selected in targets.values() for target in selected]) if crates else []
    profiles = Path(workspace["target_directory"]) / "callgrind"
    shutil.rmtree(profiles, ignore_errors=True)
    profiles.mkdir(parents=True)
    if START_UP in names:
        count_start_up(root, profiles)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        list(pool.map(lambda pair: count(pair[0], pair[1], profiles), built))
    return 0


if __name__ == "__main__":
    exit_with(main)
