"""The commands of the tutorial and the README print the numbers that those pages show."""

import re
import shlex
import subprocess
from pathlib import Path

import pytest
from released import PROGRAM, link_tables

ROOT = Path(__file__).parents[3]
TUTORIAL = (ROOT / "docs/tutorial.md").read_text(encoding="utf-8")
STEP = r"(?m)^\$ just reproduce (.*)\n((?:[^$`\n].*\n)*)"
NUMBER = r"\d+\.\d+"


def blocks(page, language):
    return re.findall(rf"(?s)```{language}\n(.*?)```", page)


def assert_shows(printed, excerpt):
    """Checks that the excerpt's rows are printed in order. The last digits of faer's results depend on the processor."""
    rows = iter(printed.splitlines())
    for line in excerpt.splitlines():
        words = re.sub(NUMBER, " ", line).split()
        row = next((row for row in rows if set(words) <= set(re.sub(NUMBER, " ", row).split())), None)
        assert row is not None, f"no line `{line}` in:\n{printed}"
        numbers = [[float(number) for number in re.findall(NUMBER, text)] for text in (row, line)]
        assert numbers[0] == pytest.approx(numbers[1], rel=0.01), line


def test_the_tutorial(capsys):
    steps = re.findall(STEP, TUTORIAL)
    # No axis removes the error feedback from the whole paper, so that run needs the compiled edit.
    steps = [(line, excerpt) for line, excerpt in steps if "Changed verdicts" not in excerpt]
    assert len(steps) == 7
    # The tutorial leaves the output of its sweep to the README.
    [sweep] = re.findall(STEP, (ROOT / "README.md").read_text(encoding="utf-8"))
    assert (sweep[0], "") in steps
    steps = [sweep if line == sweep[0] else (line, excerpt) for line, excerpt in steps]
    for line, excerpt in steps:
        # This test cannot compile the edit, so it uses the axis that has the same effect.
        edit = ["--set", "error-feedback=false"] if line.endswith("--name after") else []
        # For the same reason, it leaves out the added method.
        words = shlex.split(line.replace(",random-k", ",dense"))
        done = subprocess.run([PROGRAM, *words, *edit], capture_output=True, text=True, check=True)
        rows = re.sub(r".*random-k.*\n", "", excerpt)
        assert_shows(done.stdout.replace("the release", "the committed report"), rows)
        if line.endswith("--name densities"):
            link_tables(done.stdout, "runs/tables/quick/variant-densities/sparsified-sgd")

    [export] = re.findall(r"(?m)^just reproduce (export .*)", TUTORIAL)
    subprocess.run([PROGRAM, *export.split()], check=True)
    [latex] = blocks(TUTORIAL, "latex")
    for name in re.findall(r"\\input\{(.*?)\}", latex):
        assert Path(export.split()[-1], f"{name}.tex").is_file(), name

    [code] = blocks(TUTORIAL, "python")
    exec(code, {})  # noqa: S102
    [table] = (block for block in blocks(TUTORIAL, "text") if block.startswith("│"))
    printed = capsys.readouterr().out.splitlines()
    assert_shows("\n".join(row for row in printed if re.search(rf"density|{NUMBER}", row)), table)


def test_the_edited_line_exists_once():
    [edit] = blocks(TUTORIAL, "diff")
    source = (ROOT / "papers/sparsified-sgd/src/method/plain.rs").read_text(encoding="utf-8")
    assert source.splitlines().count(edit.splitlines()[0][1:]) == 1
