"""Compares the import of restarted runs with both of TensorBoard's readers: `events.py PROGRAM`.

Exits with 1 if a curve differs.
"""

from __future__ import annotations

import csv
import logging
import os
import random
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path

from tensorboard import context
from tensorboard.backend.event_processing.event_accumulator import EventAccumulator
from tensorboard.compat.proto.event_pb2 import Event, SessionLog
from tensorboard.compat.proto.summary_pb2 import Summary
from tensorboard.data import server_ingester
from tensorboard.summary.writer.record_writer import RecordWriter
from tensorboard.util import grpc_util

RUNS, TAGS = 100, ["loss", "accuracy"]
MANIFEST = """schema = 2
paper = { slug = "study", title = "Study" }
[study]
results = "logs/{name}"
axes = ["name"]
step = "step"
metrics = { loss = "lower", accuracy = "higher" }
"""
# The steps and values of each run and tag.
Curves = dict[tuple[str, str], list[tuple[int, float]]]


def write_run(rng: random.Random, folder: Path, has_purge_step: bool) -> None:
    """Writes up to four attempts. Without `purge_step`, steps may also repeat. A file may end in zeros."""
    folder.mkdir(parents=True)
    for attempt in range(rng.randint(1, 4)):
        start = rng.randint(1, 15) if attempt else 0
        events = [Event(wall_time=1, file_version="brain.Event:2")]
        if attempt and has_purge_step:
            events.append(Event(wall_time=1, step=start, session_log=SessionLog(status=SessionLog.START)))
        for step in range(start, start + rng.randint(1, 15)):
            tags = rng.sample(TAGS, rng.randint(0, 2)) if has_purge_step else rng.choices(TAGS, k=2)
            for tag in tags if step else TAGS:
                value = Summary.Value(tag=tag, simple_value=rng.randrange(1024) / 4)
                events.append(Event(wall_time=1, step=step, summary=Summary(value=[value])))
        with (folder / f"events.out.tfevents.{1_700_000_000 + attempt}.host").open("wb") as file:
            for event in events:
                RecordWriter(file).write(event.SerializeToString())
            file.write(bytes(rng.choice([0, 0, 100])))


def with_accumulator(logs: Path) -> Curves:
    """Reads as `EventAccumulator` does, which follows `purge_step`."""
    readers = {run.name: EventAccumulator(str(run)).Reload() for run in logs.iterdir()}
    return {
        (run, tag): [(point.step, point.value) for point in reader.Scalars(tag)]
        for run, reader in readers.items()
        for tag in TAGS
    }


def with_data_server(logs: Path) -> Curves:
    """Reads as the `tensorboard` command does, which notices steps that go back."""
    server = server_ingester.SubprocessServerDataIngester(
        server_ingester.get_server_binary(),
        str(logs),
        reload_interval=0,
        channel_creds_type=grpc_util.ChannelCredsType.LOCAL,
    )
    server.start()
    deadline, runs = time.monotonic() + 60, {}
    while len(runs) < RUNS and time.monotonic() < deadline:
        time.sleep(1)
        options = {"experiment_id": "", "plugin_name": "scalars", "downsample": 1000}
        runs = server.data_provider.read_scalars(context.RequestContext(), **options)
    return {(run, tag): [(point.step, point.value) for point in runs[run][tag]] for run in runs for tag in TAGS}


def ours(program: str, folder: Path) -> Curves:
    """Imports the runs, and reads their curves back from an export."""
    (folder / "paper.toml").write_text(MANIFEST)
    export = [program, "--root", str(folder), "export", "study", str(folder / "export"), "--format", "csv", "--quiet"]
    subprocess.run(export, check=True, stdout=subprocess.DEVNULL)
    cells, values = (
        csv.DictReader((folder / f"export/{name}.csv").read_text().splitlines()) for name in ["cells", "values"]
    )
    names = {row["cell"]: row["axis.name"] for row in cells}
    curves: Curves = defaultdict(list)
    for row in values:
        curves[names[row["cell"]], row["metric"]].append((int(row["step"]), float(row["value"])))
    return curves


def main() -> None:
    # Both readers warn about every restart or damaged file.
    logging.disable(logging.WARNING)
    os.environ["RUST_LOG"] = "error"
    rng, differences = random.Random(0), 0
    for reader in [with_accumulator, with_data_server]:
        with tempfile.TemporaryDirectory() as folder:
            for run in range(RUNS):
                write_run(rng, Path(folder, f"logs/run-{run}"), reader is with_accumulator)
            expected, found = reader(Path(folder, "logs")), ours(sys.argv[1], Path(folder))
        equal = sum(found[key] == curve for key, curve in expected.items())
        print(f"{reader.__name__}: {equal} of {RUNS * len(TAGS)} curves are equal")
        differences += RUNS * len(TAGS) - equal
    sys.exit(differences > 0)


if __name__ == "__main__":
    main()
