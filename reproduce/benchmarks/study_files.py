"""Measures the import of one file per run, for `studies.py`."""

from __future__ import annotations

import itertools
import os
import random
import struct
import subprocess
import sys
from pathlib import Path

MAX_SECONDS, MAX_BYTES = 10, 10**9
METHODS, TASKS, SEEDS, STEPS = "abcd", 25, 10, 1000
METRICS = ["loss", "accuracy"]


def crc_of_byte(value: int) -> int:
    """Returns one entry of the table for CRC-32C."""
    for _ in range(8):
        value = value >> 1 ^ 0x82F63B78 * (value & 1)
    return value


CRC_TABLE = [crc_of_byte(value) for value in range(256)]


def checked(data: bytes) -> bytes:
    """Appends TensorBoard's masked checksum."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    crc ^= 0xFFFFFFFF
    return data + struct.pack("<I", ((crc >> 15 | crc << 17) + 0xA282EAD8) & 0xFFFFFFFF)


def event(step: int, tag: str, value: float) -> bytes:
    """Encodes one scalar as PyTorch's `SummaryWriter` does. The step must be below 2**14."""
    entry = bytes([0x0A, len(tag)]) + tag.encode() + b"\x15" + struct.pack("<f", value)
    message = bytes([0x10, step & 0x7F | 0x80, step >> 7, 0x2A, len(entry) + 2, 0x0A, len(entry)]) + entry
    return checked(struct.pack("<Q", len(message))) + checked(message)


def csv_run(rng: random.Random) -> bytes:
    """Returns the CSV file of one run."""
    rows = [f"{step},{rng.random()},{rng.random()}\n" for step in range(STEPS)]
    return f"step,{','.join(METRICS)}\n{''.join(rows)}".encode()


def event_run(rng: random.Random) -> bytes:
    """Returns the event file of one run."""
    return b"".join(event(step, tag, rng.random()) for step in range(STEPS) for tag in METRICS)


def measure(command: list[str], folder: Path) -> tuple[float, int]:
    """Runs a command, and returns its CPU seconds and peak memory in bytes."""
    process = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit("the study failed")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024)


def files(program: str, folder: Path) -> bool:
    """Times `new` and `run` on 1,000 files of 1,000 steps, as CSV and as events."""
    rng, is_within, program = random.Random(0), True, os.path.abspath(program)
    for slug, name, write in [("tables", "metrics.csv", csv_run), ("events", "events.out.tfevents.0", event_run)]:
        # Encoding a thousand different runs in Python would take longer than importing them.
        contents = [write(rng) for _ in range(40)]
        pattern = "logs/{method}/task-{task}/seed-{seed}/" + name
        for method, task, seed in itertools.product(METHODS, range(TASKS), range(SEEDS)):
            path = folder / pattern.format(method=method, task=task, seed=seed)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(rng.choice(contents))
        costs = {"new": measure([program, "new", slug, "--results", pattern], folder)}
        with (folder / slug / "paper.toml").open("a") as manifest:
            manifest.write('[[claim]]\ntest = "a beats b"\n')
        costs["run"] = measure([program, "--root", slug, "run", "--quiet"], folder)
        for command, (seconds, memory) in costs.items():
            print(f"1,000 × {name}, {command}: {seconds:.1f} CPU seconds, {memory / 1e6:.0f} MB")
            is_within &= seconds <= MAX_SECONDS and memory <= MAX_BYTES
    return is_within
