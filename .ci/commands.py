"""Fails if a released flag, recipe, experiment, axis or claim id no longer works: `commands.py PROGRAM`.

Recipes and manifests are read from each revision of releases.txt. Flags would need a build of the release, so they are
kept in released-flags.txt, to which `commands.py PROGRAM --record` adds the current ones.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import tomli  # The manifests are TOML 1.1, which tomllib cannot read.

ROOT = Path(__file__).resolve().parents[1]
FLAGS = ROOT / ".ci/released-flags.txt"


def run(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)


def git(*arguments: str) -> str:
    done = run("git", *arguments)
    if done.returncode != 0:
        sys.exit(f"error: {done.stderr.strip()}; a shallow clone needs `git fetch --unshallow`")
    return done.stdout


@cache
def answer(program: str, *arguments: str) -> dict[str, Any]:
    """Returns the JSON that a command prints, or nothing if it fails."""
    done = run(program, *arguments, "--json")
    return dict(json.loads(done.stdout)) if done.returncode == 0 else {}


def current_flags(program: str, *command: str) -> Iterator[str]:
    """Yields a line with the flags of a command, and one for each of its subcommands."""
    text = run(program, *command, "--help").stdout
    options = re.findall(r"(?m)^ +(?:(-\w), )?(--[\w-]+)", text.partition("Options:")[2])
    yield " ".join([*command, *sorted(flag for pair in options for flag in pair if flag)])
    listing = text.partition("Commands:")[2].partition("Options:")[0]
    for subcommand in re.findall(r"(?m)^  ([a-z]+)  ", listing):
        if subcommand != "help":
            yield from current_flags(program, *command, subcommand)


def missing_flags(program: str) -> Iterator[str]:
    for line in FLAGS.read_text(encoding="utf-8").splitlines():
        command = [word for word in line.split() if not word.startswith("-")]
        for flag in line.split()[len(command) :]:
            # `--help` ends the command, or is refused as the flag's value, before anything runs.
            done = run(program, *command, flag, "--help")
            if done.returncode != 0 and "a value is required" not in done.stderr:
                yield f"the flag `{' '.join([*command, flag])}`"


def recipes(justfile: str) -> set[str]:
    return set(re.findall(r"(?m)^(?:alias )?([a-z][\w-]*)(?: [^:\n]*)?:(?!= *[\"'])", justfile))


def manifests(revision: str) -> Iterator[tuple[str, list[dict[str, Any]]]]:
    """Yields the slug of each paper and race of a revision, with the files of its manifest."""
    for path in git("ls-tree", "-r", "--name-only", revision, "papers", "races").splitlines():
        if re.fullmatch(r"[^/]+/[^/]+/paper\.toml", path):
            folder = Path(path).parent
            main = tomli.loads(git("show", f"{revision}:{path}"))
            included = [git("show", f"{revision}:{folder / name}") for name in main.get("include", [])]
            yield folder.name, [main, *map(tomli.loads, included)]


def parts(experiment: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns the tables of an experiment's grid and cases. An axis that is only named has no values."""
    grid = experiment.get("axes", [])
    listed = [*(grid if isinstance(grid, list) else [grid]), *experiment.get("cases", [])]
    return [{part: []} if isinstance(part, str) else part for part in listed]


def axes(experiment: dict[str, Any], earlier: dict[str, dict[str, Any]]) -> set[str]:
    """Returns the axes of an experiment's grid and cases, with those that it inherits."""
    names = {name for part in parts(experiment) for name in part}
    if "like" not in experiment:
        return names
    # Its own cases replace the inherited ones.
    replaced: dict[str, Any] = {"cases": []} if "cases" in experiment else {}
    return names | axes(earlier[experiment["like"]] | replaced, earlier)


def values(axis: object) -> str:
    """Returns the values of an axis at the first of its sizes, as `--set` spells them."""
    if isinstance(axis, dict):
        return values(next(iter(axis.values())))
    return ",".join(json.dumps(value).strip('"') for value in (axis if isinstance(axis, list) else [axis]))


def missing_names(program: str, slug: str, files: list[dict[str, Any]]) -> Iterator[str]:
    listed = answer(program, "list", slug).get("papers", [{}])[0]
    claims = {claim["id"] for claim in listed.get("claims", [])}
    for file in files:
        for claim in file.get("claim", []):
            if "id" in claim and claim["id"] not in claims:
                yield f"the claim {claim['id']} of {slug}"
    released = {experiment["name"]: experiment for file in files for experiment in file.get("experiment", [])}
    for name, experiment in released.items():
        shown = answer(program, "show", f"{slug}/{name}")
        if not shown:
            yield f"the experiment {slug}/{name}"
            continue
        for axis in sorted(axes(experiment, released) - {axis["axis"] for axis in shown["axes"]}):
            yield f"the axis `{axis}` of {slug}/{name}"


def missing_on_own_data(program: str, slug: str, files: list[dict[str, Any]]) -> Iterator[str]:
    """Yields the settings that the experiment on a user's table refuses. `show` does not know that experiment."""
    for experiment in [file["own-data"]["experiment"] for file in files if "own-data" in file]:
        name = f"{slug}/{experiment['name']}"
        with tempfile.TemporaryDirectory() as folder:
            table = Path(folder, "table.csv")
            table.write_text("x,y,class\n" + "".join(f"{row},{row * 7 % 11},{row // 30}\n" for row in range(60)))
            plan = ["run", name, "--size=smoke", "--plan", f"--data={table}", f"--store={folder}/store"]
            # The values of one case may be valid only together.
            for part in parts(experiment):
                settings = [f"--set={axis}={values(part[axis])}" for axis in part if part[axis] != []]
                if run(program, *plan, *settings).returncode != 0:
                    yield f"the run `{name} {' '.join(settings)}` on a user's table"


def main(program: str, *options: str) -> None:
    if options == ("--record",):
        lines = {*current_flags(program), *FLAGS.read_text(encoding="utf-8").splitlines()}
        FLAGS.write_text("".join(f"{line}\n" for line in sorted(lines)), encoding="utf-8")
        return
    missing = dict.fromkeys(missing_flags(program), "a release")
    current = recipes((ROOT / "justfile").read_text(encoding="utf-8"))
    papers = 0
    for line in (ROOT / ".ci/releases.txt").read_text(encoding="utf-8").splitlines():
        revision, label = line.split()
        gone = [f"the recipe `{name}`" for name in recipes(git("show", f"{revision}:justfile")) - current]
        for slug, files in manifests(revision):
            gone += [*missing_names(program, slug, files), *missing_on_own_data(program, slug, files)]
            papers += 1
        missing |= dict.fromkeys(gone, f"release {label}")
    if papers == 0 or not FLAGS.stat().st_size:
        sys.exit("error: no released manifest or flag was found, so nothing was checked")
    if missing:
        sys.exit("\n".join(f"error: {name}, which {release} had, is gone" for name, release in missing.items()))
    print("Every released flag, recipe, experiment, axis and claim id works.")


if __name__ == "__main__":
    main(*sys.argv[1:])
