"""Times `top_k_hook` against plain DDP and PyTorch's hooks, and prints the numbers in reports/performance/measurements.md.

Two processes train a character-level language model on the text of Python's built-in help. Each moves into a network
namespace of its own, which ends with it, so the host's network is never changed. Needs Linux, iproute2 and root.
"""

from __future__ import annotations

import argparse
import ctypes
import math
import os
import subprocess
import sys
import tempfile
import time
import timeit
from pathlib import Path
from pydoc_data.topics import topics
from statistics import median

import torch
import torch.distributed as dist
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import debugging_hooks, default_hooks, powerSGD_hook

from reproduce.methods import TopKState, top_k, top_k_hook

PLAIN, HALF, POWER, TOP_K, ALONE = METHODS = ("Plain DDP", "float16", "PowerSGD, rank 4", "Top-k, 1 %", "One worker")
LINKS = {"100 Mbit/s": "100mbit", "1 Gbit/s": "1gbit", "Unlimited": None}
CONTEXT, EMBEDDING, WIDTH, BATCH, SYMBOLS = 8, 32, 1600, 64, 128
RATES, SEEDS, TARGET, EVALUATE_EVERY = (0.25, 0.5, 0.125), 3, 2.6, 10
CLONE_NEWNET = 0x40000000


class Training:
    """One rank's model, hook and data."""

    def __init__(self, method: str, rate: float, seed: int) -> None:
        text = " ".join(" ".join(topics.values()).split()).encode("ascii", "ignore")
        windows = torch.frombuffer(bytearray(text), dtype=torch.uint8).unfold(0, CONTEXT + 1, 1)
        self.windows, self.sample = windows, windows[:: len(windows) // 1024][:1024]
        torch.manual_seed(seed)
        layers = [nn.Embedding(SYMBOLS, EMBEDDING), nn.Flatten(), nn.Linear(CONTEXT * EMBEDDING, WIDTH), nn.Tanh()]
        network = nn.Sequential(*layers, nn.Linear(WIDTH, WIDTH), nn.Tanh(), nn.Linear(WIDTH, SYMBOLS))
        # PowerSGD can hang on gloo with several buckets. An explicit size gives it one.
        self.model = nn.parallel.DistributedDataParallel(network, bucket_cap_mb=100 if method == POWER else None)
        hooks = {
            HALF: (None, default_hooks.fp16_compress_hook),
            POWER: (powerSGD_hook.PowerSGDState(None, 4, start_powerSGD_iter=2), powerSGD_hook.powerSGD_hook),
            TOP_K: (TopKState(density=0.01), top_k_hook),
            ALONE: (None, debugging_hooks.noop_hook),
        }
        if method != PLAIN:
            self.model.register_comm_hook(*hooks[method])
        # Without communication, both ranks repeat the same worker.
        self.rng = torch.Generator().manual_seed(2 * seed + (0 if method == ALONE else dist.get_rank()))
        self.optimiser = torch.optim.SGD(network.parameters(), lr=rate)

    def run(self, steps: int) -> None:
        for _ in range(steps):
            self.optimiser.zero_grad()
            loss(self.model, self.windows[torch.randint(len(self.windows), (BATCH,), generator=self.rng)]).backward()
            self.optimiser.step()

    def steps_to_target(self, limit: float) -> float:
        for step in range(EVALUATE_EVERY, int(limit) + 1, EVALUATE_EVERY):
            self.run(EVALUATE_EVERY)
            with torch.no_grad():
                value = loss(self.model.module, self.sample[dist.get_rank() :: 2]) / 2
            dist.all_reduce(value)
            if value <= TARGET:
                return step
            if not value.isfinite():
                break
        return math.inf


def loss(model: nn.Module, windows: torch.Tensor) -> torch.Tensor:
    return nn.functional.cross_entropy(model(windows[:, :-1].long()), windows[:, -1].long())


def call(command: str) -> None:
    subprocess.run(command.split(), check=True)


def report(*cells: object) -> None:
    if dist.get_rank() == 0:
        print(*cells, sep=" | ", flush=True)


def connect(rank: int, folder: str) -> None:
    """Moves this process into a new network namespace, and joins it to the other rank's by a virtual cable."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        sys.exit("cannot create a network namespace; run this as root or under `unshare --map-root-user`")
    store = dist.FileStore(f"{folder}/store", 2)
    store.set(f"pid-{rank}", str(os.getpid()))
    if rank == 0:
        call(f"ip link add name wire type veth peer name wire netns {int(store.get('pid-1'))}")
        store.set("wire", "ready")
    store.wait(["wire"])
    call(f"ip address add 192.0.2.{rank + 1}/24 dev wire")
    call("ip link set dev wire up")
    call("ip link set dev lo up")
    store.set(f"up-{rank}", "ready")
    store.wait(["up-0", "up-1"])
    os.environ["GLOO_SOCKET_IFNAME"] = "wire"
    dist.init_process_group("gloo", store=store, rank=rank, world_size=2)


def uploaded_bytes() -> int:
    return int(Path("/proc/self/net/dev").read_text().split("wire:")[1].split()[8])


def time_selection(training: Training, rounds: int) -> None:
    gradient = torch.cat([parameter.grad.flatten() for parameter in training.model.parameters()])
    k = round(0.01 * len(gradient))
    selectors = [lambda: top_k(gradient.numpy(), k), lambda: gradient.abs().topk(k, sorted=False)]
    ours, theirs = map(median, zip(*([timeit.timeit(each, number=1) for each in selectors] for _ in range(rounds))))
    report(f"Selecting 1 % of {len(gradient):,}: top_k {1e3 * ours:.1f} ms, torch.topk {1e3 * theirs:.1f} ms")


def time_steps(rounds: int) -> dict[str, list[float]]:
    """Returns each method's median seconds per step on each link. The methods alternate, two steps at a time."""
    trainings = {method: Training(method, min(RATES), 0) for method in METHODS}
    for training in trainings.values():
        training.run(4)
    time_selection(trainings[PLAIN], 2 * rounds)
    seconds: dict[str, list[float]] = {method: [] for method in METHODS}
    report("\nLink", "Method", "Step, ms [range]", "CPU, ms", "Upload, MB")
    for link, rate in LINKS.items():
        shape = f"replace dev wire root tbf rate {rate} burst 32kb latency 100ms" if rate else "del dev wire root"
        call(f"tc qdisc {shape}")
        samples: dict[str, list[list[float]]] = {method: [] for method in METHODS}
        counters = (time.perf_counter, time.process_time, uploaded_bytes)
        for method in METHODS * rounds:
            dist.barrier()
            before = [counter() for counter in counters]
            trainings[method].run(2)
            dist.barrier()
            samples[method].append([(counter() - start) / 2 for counter, start in zip(counters, before)])
        for method in METHODS:
            wall, cpu, sent = zip(*samples[method])
            seconds[method].append(median(wall))
            step = f"{1e3 * median(wall):.0f} [{1e3 * min(wall):.0f}, {1e3 * max(wall):.0f}]"
            report(link, method, step, f"{1e3 * median(cpu):.0f}", f"{median(sent) / 1e6:.3f}")
    return seconds


def run_rank(rank: int, folder: str, rounds: int, max_steps: int) -> None:
    torch.set_num_threads(1)
    connect(rank, folder)
    report(f"Python {sys.version.split()[0]}, PyTorch {torch.__version__}, load average {os.getloadavg()[0]:.1f}")
    seconds = time_steps(rounds)
    # The iterates do not depend on the link, so the steps are counted once, on the fastest.
    report("\nMethod", "Learning rate", f"Steps to loss {TARGET}", *(f"{link}, s" for link in LINKS))
    for method in METHODS:
        tuning: dict[float, float] = {}
        for rate in RATES:
            tuning[rate] = Training(method, rate, 0).steps_to_target(min([max_steps, *tuning.values()]))
        best = min(RATES, key=tuning.__getitem__)
        steps = [tuning[best], *(Training(method, best, seed).steps_to_target(max_steps) for seed in range(1, SEEDS))]
        report(method, best, steps, *(f"{median(steps) * step:.1f}" for step in seconds[method]))
    dist.barrier()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=10, help="timed pairs of steps per method and link")
    parser.add_argument("--max-steps", type=int, default=250, help="steps after which a run has missed the target")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        arguments = (scratch, options.rounds, options.max_steps)
        torch.multiprocessing.start_processes(run_rank, arguments, 2, start_method="fork")
