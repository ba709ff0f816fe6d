"""Measures how often a study meets "a beats b", with the whole program, and writes the section on these rates.

The trials of a situation are the parts of one claim, so they need one call. A part is met exactly as a claim would be.
"""

from __future__ import annotations

import itertools
import json
import math
import re
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random

from study_columns import Row, Rows, giving_up, with_bookkeeping
from study_ordinary import LEAD, ORDINARY, SEEDS, UNFAIR, Situation

PAGE = Path(__file__).parents[2] / "reports/reliability/studies.md"
TABLE_TRIALS, SCRIPT_TRIALS = 400, 200
ORDINARY_TABLE_TRIALS, ORDINARY_SCRIPT_TRIALS = 200, 40
BOOKKEEPING_TRIALS, MAX_BLOCKED = 1000, 0.05
MAX_FALSE, MIN_DECIDED, MIN_CONFIRMED_POWER, MAX_RUNS = 0.05, 0.9, 0.6, 1.5
# Prints a sum of four uniform numbers, from a hash of its arguments. Its standard deviation is 1.
SCRIPT = """hash=$(sha256sum <<<"$*")
sum=$((16#${hash:0:4} + 16#${hash:4:4} + 16#${hash:8:4} + 16#${hash:12:4}))
[ "$2" = a ] || sum=$((sum + $5 * 37837))
echo "loss $((sum * 1000 / 37837))e-3"
"""

Noise = Callable[[Random], float]


@dataclass
class Table:
    """A situation: the rows of one trial, and the keys of `[study]` and of the claim."""

    name: str
    rows: Rows
    study: str = 'seed = "seed"'
    claim: str = ""


def normal(rng: Random) -> float:
    return rng.gauss(0, 1)


def log_normal(rng: Random) -> float:
    """Returns skewed noise with mean 0."""
    return rng.lognormvariate(0, 1) - math.exp(0.5)


def stuck(rng: Random) -> float:
    """Returns noise with mean 0, where a fifth of the runs are 20 standard deviations worse than the rest."""
    return normal(rng) + (16 if rng.random() < 0.2 else -4)


def diverging(rng: Random) -> float:
    return math.nan if rng.random() < 0.1 else normal(rng)


def seeds(
    count: int, effect: float = 0, a: Noise = normal, b: Noise = normal, settings: tuple[int, int] = (1, 1)
) -> Rows:
    """Returns independent runs, where every setting of a is better by `effect`. `val` has a correlation of 0.7."""

    def rows(rng: Random) -> Iterator[Row]:
        for method, noise, shift, size in [("a", a, 0, settings[0]), ("b", b, effect, settings[1])]:
            for lr in range(size):
                for seed in range(count):
                    loss = shift + noise(rng)
                    yield {"method": method, "lr": lr, "seed": seed, "loss": loss, "val": loss + normal(rng)}

    return rows


def worst_lost(count: int, lost: int, how: str) -> Rows:
    """Returns equal methods, where the worst runs of a are blank, crashed or absent."""

    def rows(rng: Random) -> Iterator[Row]:
        losses = [normal(rng) for _ in range(count)]
        for seed, loss in enumerate(losses):
            is_lost = loss >= sorted(losses)[-lost]
            state = "crashed" if is_lost and how == "crashed" else "finished"
            if not (is_lost and how == "absent"):
                yield {"method": "a", "seed": seed, "state": state, "loss": "" if is_lost and how == "blank" else loss}
            yield {"method": "b", "seed": seed, "state": "finished", "loss": normal(rng)}

    return rows


def datasets(count: int, lacking: int, gain: float, scales: float) -> Rows:
    """Returns one run on each dataset, with 5 % noise. Method a is better by `gain`, and lacks the hardest ones."""

    def rows(rng: Random) -> Iterator[Row]:
        for dataset, scale in enumerate(sorted(scales ** rng.random() for _ in range(count))):
            for method, factor in [("a", 1 - gain), ("b", 1.0)]:
                if method == "b" or dataset < count - lacking:
                    loss = scale * factor * rng.gauss(1, 0.05)
                    yield {"method": method, "dataset": f"d{dataset:02}", "loss": loss}

    return rows


def cross_validation(repeats: int, folds: int) -> Rows:
    """Returns two classifiers with 20 % error on 100 examples. A fifth of the predictions depend on the split."""

    def rows(rng: Random) -> Iterator[Row]:
        errors = {method: [rng.random() < 0.2 for _ in range(100)] for method in "ab"}
        for repeat in range(repeats):
            order = rng.sample(range(100), 100)
            for fold in range(folds):
                for method, usual in errors.items():
                    wrong = [rng.random() < 0.2 if rng.random() < 0.2 else usual[i] for i in order[fold::folds]]
                    yield {"method": method, "repeat": repeat, "fold": fold, "loss": sum(wrong) / len(wrong)}

    return rows


def curves(steps: tuple[int, int], noise: tuple[float, float], fall: float) -> Rows:
    """Returns five runs of each method around the same curve."""

    def rows(rng: Random) -> Iterator[Row]:
        for method, count, deviation in zip("ab", steps, noise):
            for seed in range(5):
                for epoch in range(1, count + 1):
                    loss = fall / epoch + rng.gauss(0, deviation)
                    yield {"method": method, "seed": seed, "epoch": epoch, "loss": loss}

    return rows


TUNE, TUNE_ON = 'tune = "lr"', 'tune = "lr"\ntune-on = "val"'
AS_SEED, AS_TASKS, STEPS = 'seed = "dataset"', 'tasks = "dataset"', 'seed = "seed"\nstep = "epoch"'
VISIBLE = [
    Table("Normal noise, 3 seeds", seeds(3)),
    Table("Normal noise, 5 seeds", seeds(5)),
    Table("Log-normal noise on both sides, 5 seeds", seeds(5, 0, log_normal, log_normal)),
    Table("A tenth of all runs end in NaN, 5 seeds", seeds(5, 0, diverging, diverging)),
    Table("Best of 8 settings against one, 3 seeds", seeds(3, settings=(8, 1)), claim=TUNE),
    Table("The same with `tune-on`", seeds(3, settings=(8, 1)), claim=TUNE_ON),
    Table("Best of 5 settings each with `tune-on`, 3 seeds", seeds(3, settings=(5, 5)), claim=TUNE_ON),
    Table("One 10-fold cross-validation, the fold as `seed`", cross_validation(1, 10), 'seed = "fold"'),
    Table("10 × 5-fold cross-validation, the repeat as `seed`", cross_validation(10, 5), 'seed = "repeat"'),
    Table("The same with `folds`", cross_validation(10, 5), 'seed = "repeat"\nfolds = "fold"'),
    Table("a lacks the hardest 8 of 16 datasets, given as `seed`", datasets(16, 8, 0, 10), AS_SEED),
    Table("a lacks the hardest 3 of 16 datasets, given as `seed`", datasets(16, 3, 0, 10), AS_SEED),
    Table("The same as `tasks`", datasets(16, 3, 0, 10), AS_TASKS),
    *(
        Table(f"The worst {lost} of a's {count} runs are {how}", worst_lost(count, lost, how))
        for how in ["blank", "crashed", "absent"]
        for count, lost in [(5, 1), (5, 2), (10, 3)]
    ),
    Table("a runs 8 epochs and b 3, on the same curve", curves((8, 3), (0.02, 0.02), 1), STEPS),
    Table('`at = "min"` over 20 epochs, a 3 times as noisy', curves((20, 20), (3, 1), 0), STEPS, 'at = "min"'),
]
GIVING_UP = [
    Table("9 of 12 runs give up within 7 s, with one code", giving_up(12, 9, 2, 0, [3])),
    Table("9 of 12 runs give up within 65 s, with three codes", giving_up(12, 9, 60, 0, [1, 2, 3])),
    Table("4 of 5 runs give up within 7 s, with one code", giving_up(5, 4, 2, 0, [3])),
    Table("4 of 5 runs give up within 35 s, with one code", giving_up(5, 4, 30, 0, [3])),
    Table("The same, and the other runs say `optimal`", giving_up(5, 4, 30, "optimal", ["stalled"])),
    Table("11 of 12 runs give up within 65 s, with one code", giving_up(12, 11, 60, 0, [3])),
]
INVISIBLE = [
    Table("Only a has log-normal noise, 5 seeds", seeds(5, 0, log_normal, lambda rng: 0.3 * normal(rng))),
    Table("A fifth of a's runs get stuck, 3 seeds", seeds(3, 0, stuck, lambda rng: 0.3 * normal(rng))),
    Table("A fifth of a's runs get stuck, 5 seeds", seeds(5, 0, stuck, lambda rng: 0.3 * normal(rng))),
]
POWER = [
    Table("Effect of 2 standard deviations, 3 seeds", seeds(3, 2)),
    Table("Effect of 2 standard deviations, 5 seeds", seeds(5, 2)),
    Table("5 settings each, effect of 3, 3 seeds", seeds(3, 3, settings=(5, 5)), claim=TUNE),
    Table("The same with `tune-on`", seeds(3, 3, settings=(5, 5)), claim=TUNE_ON),
    Table("5 settings each, effect of 3, 5 seeds", seeds(5, 3, settings=(5, 5)), claim=TUNE),
    Table("12 datasets whose scales span 1,000×, 10 % better, as `tasks`", datasets(12, 0, 0.1, 1000), AS_TASKS),
    Table("20 datasets whose scales span 3×, 10 % better, as `seed`", datasets(20, 0, 0.1, 3), AS_SEED),
    Table("The same, with one result of a missing", datasets(20, 1, 0.1, 3), AS_SEED),
    Table("The same as `tasks`", datasets(20, 1, 0.1, 3), AS_TASKS),
]


def measure(program: str, folder: Path, study: str, claim: str, trials: int) -> tuple[int, int]:
    """Runs a study, and returns the trials that meet the claim and the number of runs."""
    start = 'schema = 2\npaper = { slug = "study", title = "Study" }\n[study]'
    (folder / "paper.toml").write_text(f'{start}\n{study}\n[[claim]]\ntest = "a beats b"\n{claim}\n')
    done = subprocess.run(
        [program, "--root", str(folder), "run", "--json"], capture_output=True, text=True, check=False
    )
    if done.returncode:
        raise SystemExit(done.stderr)
    parts = json.loads((folder / "reports/quick/study/claims.json").read_text())["claims"][0]["parts"]
    if len(parts) != trials:
        raise SystemExit(f"expected {trials} trials, found {len(parts)}")
    cells = json.loads(done.stdout)["cells"]
    return sum(part["state"] == "met" for part in parts), cells["ran"] + cells["cached"]


def write_table(folder: Path, rows: list[Row], copies: int = 1) -> str:
    """Writes the rows with bookkeeping columns, and returns the key that ignores those columns."""
    rows, names = with_bookkeeping(rows, copies)
    lines = [",".join(rows[0]), *(",".join(map(str, row.values())) for row in rows)]
    (folder / "runs.csv").write_text("\n".join(lines) + "\n")
    return f"\nignore = {json.dumps(names)}"


def simulate(folder: Path, table: Table, trials: int, copies: int = 1) -> tuple[str, str]:
    """Writes a table's trials. Returns the keys of its study, and the key that ignores its bookkeeping."""
    rng = Random(0)
    rows: list[Row] = [{"trial": trial, **row} for trial in range(trials) for row in table.rows(rng)]
    axes = json.dumps([axis for axis in ["trial", "method", "lr"] if axis in rows[0]])
    metrics = 'metrics.loss = "lower"' + ('\nmetrics.val = "lower"' if "tune-on" in table.claim else "")
    return f'results = "runs.csv"\naxes = {axes}\n{metrics}\n{table.study}', write_table(folder, rows, copies)


def table_rate(program: str, folder: Path, table: Table) -> float:
    """Simulates a table's trials."""
    study, _ = simulate(folder, table, TABLE_TRIALS)
    return measure(program, folder, study, table.claim, TABLE_TRIALS)[0] / TABLE_TRIALS


def bookkeeping(program: str, folder: Path, add: Callable[[str], None]) -> bool:
    """Adds the rates at which unrelated columns block a verdict, and returns whether they are within their limit."""
    add(
        f"\n### Unrelated columns\n\nEach row has {BOOKKEEPING_TRIALS:,} trials. The last two columns give the fraction"
        " of the decided trials that become inconclusive\nunless `ignore` lists the bookkeeping."
        f" The limit is {100 * MAX_BLOCKED:.0f} %.\n\n"
        "| Seeds | Lead in standard deviations | Decided | Blocked by 3 columns | Blocked by 12 columns |\n"
        "|--:|--:|--:|--:|--:|"
    )
    is_within = True
    for count, lead in itertools.product([3, 5, 10], [1, 2]):
        table = Table("", seeds(count, lead))
        study, ignore = simulate(folder, table, BOOKKEEPING_TRIALS)
        decided = measure(program, folder, study + ignore, "", BOOKKEEPING_TRIALS)[0]
        blocked = []
        for copies in [1, 4]:
            simulate(folder, table, BOOKKEEPING_TRIALS, copies)
            blocked.append(1 - measure(program, folder, study, "", BOOKKEEPING_TRIALS)[0] / decided)
        add(f"| {count} | {lead} | {' | '.join(map(percent, [decided / BOOKKEEPING_TRIALS, *blocked]))} |")
        is_within &= max(blocked) <= MAX_BLOCKED
    return is_within


def script_rate(program: str, folder: Path, settings: tuple[int, int], effect: int) -> tuple[float, float]:
    """Runs a script's trials with three seeds. Returns the rate, and the runs relative to those of the grid."""
    (folder / "script").mkdir(exist_ok=True)
    (folder / "script/noise.sh").write_text(SCRIPT)
    trials = list(range(SCRIPT_TRIALS))
    grids = [
        f'{{ trial = {trials}, method = "{name}", lr = {list(range(size))} }}' for name, size in zip("ab", settings)
    ]
    command = f"bash noise.sh {{trial}} {{method}} {{lr}} {{seed}} {effect}"
    study = (
        f'command = "{command}"\nfolder = "script"\nreplicates = 3\nmetrics.loss = "lower"\naxes = [{", ".join(grids)}]'
    )
    met, runs = measure(program, folder, study, TUNE, SCRIPT_TRIALS)
    return met / SCRIPT_TRIALS, runs / (3 * sum(settings) * SCRIPT_TRIALS)


def ordinary_rates(program: str, folder: Path, situation: Situation, lead: float) -> tuple[float, float]:
    """Returns the rate of trials that meet the claim, and of those that meet it only once the audit is overruled."""
    trials = ORDINARY_SCRIPT_TRIALS if situation.line else ORDINARY_TABLE_TRIALS
    study = f'metrics = {{ loss = "lower", val = "lower" }}\n{situation.keys}\n'
    with tempfile.TemporaryDirectory(dir=folder.parent) as parent:
        own, logs = Path(parent, "a/b/study"), Path(parent, "logs")
        own.mkdir(parents=True)
        ignore = ""
        if situation.line:
            logs.mkdir()
            for trial, method, seed, curve in situation.curves(trials, lead):
                (logs / f"{trial}-{method}-{seed}").write_text("\n".join(situation.line.format(*row) for row in curve))
            study += f'command = "cat {logs}/{{trial}}-{{method}}-{{seed}}"\nseeds = {list(range(SEEDS))}\n'
            study += f'axes = {{ trial = {list(range(trials))}, method = ["a", "b"] }}'
        else:
            names = ["trial", "method", "seed", "epoch", "step", "val", "loss"]
            rows = [(*run, *row) for *run, curve in situation.curves(trials, lead) for row in curve]
            ignore = write_table(own, [dict(zip(names, row)) for row in rows])
            study += 'results = "runs.csv"\naxes = ["trial", "method"]\nseed = "seed"\n'
            study += "" if "step =" in study else 'step = "epoch"'
        met = measure(program, own, study, "", trials)[0]
        overruled = measure(program, own, study + ignore, 'accept = "unequal-steps"', trials)[0] if lead else met
    return met / trials, (overruled - met) / trials


def ordinary(program: str, folder: Path, add: Callable[[str], None]) -> bool:
    """Adds the rates of ordinary studies to the page, and returns whether they are within their limits."""
    add(
        f"\n### Ordinary studies\n\nEach method has {SEEDS} seeds, and the claim has no key beyond `test`. A table has"
        f" {ORDINARY_TABLE_TRIALS} trials and a script {ORDINARY_SCRIPT_TRIALS};\n"
        "[study_ordinary.py](../../reproduce/benchmarks/study_ordinary.py) defines them.\n"
        f"With a lead of {LEAD} standard deviations, at least {100 * MIN_DECIDED:.0f} % must be decided. A trial is *blocked* if"
        " its confidence interval\nmeets the claim, but the audit leaves it inconclusive. Without a lead, every"
        " reproduced trial is a false verdict.\n\n| Study | Decided | Blocked | False verdicts |\n|---|--:|--:|--:|"
    )
    is_within = True
    for situation in ORDINARY:
        decided, blocked = ordinary_rates(program, folder, situation, LEAD)
        false = ordinary_rates(program, folder, situation, 0)[0]
        add(f"| {situation.name} | {percent(decided)} | {percent(blocked)} | {percent(false)} |")
        is_within &= decided >= MIN_DECIDED and false <= MAX_FALSE
    add(
        "\nIn these studies a only trains longer, which the audit must notice.\n\n| Study | False verdicts |\n|---|--:|"
    )
    for situation in UNFAIR:
        false = ordinary_rates(program, folder, situation, 0)[0]
        add(f"| {situation.name} | {percent(false)} |")
        is_within &= false <= MAX_FALSE
    return is_within


def percent(rate: float) -> str:
    return f"{100 * rate:.1f} %"


def rates(program: str, folder: Path) -> bool:
    """Writes the section, and returns whether every rate is within its limit."""
    lines = [
        "## Error rates and power of studies\n",
        "<!-- Generated by `just bench-studies rates`; edits are lost. -->\n",
        'Each rate is the fraction of simulated trials in which the program met `test = "a beats b"`. A table has',
        f"{TABLE_TRIALS} trials and a script {SCRIPT_TRIALS}, so a rate near 2.5 % has a standard error of about one point.",
        "[study_rates.py](../../reproduce/benchmarks/study_rates.py) defines the situations. Every table also has three",
        "unrelated columns, with a random host, date and GPU for each run.",
    ]

    def add(*new: str) -> None:
        lines.extend(new)
        print(*new, sep="\n", flush=True)

    is_within = True
    for title, text, tables, limit in [
        (
            "False verdicts",
            "The true means are equal. The nominal rate is 2.5 %, and the limit 5 %.",
            VISIBLE,
            MAX_FALSE,
        ),
        (
            "False verdicts that the data do not reveal",
            "The true means are equal, but few seeds miss a's rare bad runs.",
            INVISIBLE,
            1,
        ),
        (
            "False verdicts from failed runs",
            "Method a is slower, but some of its runs give up early. Only an unused column, `info`, says so.",
            GIVING_UP,
            1,
        ),
        ("Power", "Method a is better.", POWER, 1),
    ]:
        add(f"\n### {title}\n\n{text}\n", "| Table | Reproduced |", "|---|--:|")
        for table in tables:
            rate = table_rate(program, folder, table)
            add(f"| {table.name} | {percent(rate)} |")
            is_within &= rate <= limit
    is_within &= ordinary(program, folder, add)
    is_within &= bookkeeping(program, folder, add)
    add(
        "\n### Scripts with confirmation\n\nEach setting has 3 seeds. Undecided trials run their chosen settings on new seeds.\n",
        "| Settings of a and b | Effect in standard deviations | Reproduced | Runs, relative to the grid |",
        "|---|--:|--:|--:|",
    )
    for settings, effect in [((5, 1), 0), ((5, 5), 0), ((5, 5), 3)]:
        rate, runs = script_rate(program, folder, settings, effect)
        add(f"| {settings[0]} and {settings[1]} | {effect} | {percent(rate)} | {runs:.2f}× |")
        is_within &= runs < MAX_RUNS and (rate >= MIN_CONFIRMED_POWER if effect else rate <= MAX_FALSE)
    old = r"(?s)## Error rates and power of studies.*?(?=\n\n## |\Z)"
    PAGE.write_text(re.sub(old, lambda _: "\n".join(lines), PAGE.read_text(encoding="utf-8")), encoding="utf-8")
    return is_within
