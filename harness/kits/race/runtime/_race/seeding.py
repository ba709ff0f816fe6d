"""Seeds every generator that a user's code may use without seeding it."""

from __future__ import annotations

import contextlib
import functools
import importlib.machinery
import random
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import numpy as np

from .errors import LIBRARIES, importer

# Replaces the operating system's entropy for generators that are created without a seed.
ENTROPY = random.Random(0)
# A library is imported only once, so its draws must not shift those of a file that is executed again.
LIBRARY_ENTROPY = random.Random(1)


class TorchSeeder:
    """Seeds PyTorch when it is imported, which may happen after `seed_globals` and through any module."""

    seed = 0

    @classmethod
    def find_spec(cls, name: str, path: Any = None, target: Any = None) -> Any:
        spec: Any = importlib.machinery.PathFinder.find_spec(name) if name == "torch" else None
        if spec is not None and spec.origin is not None:
            execute = spec.loader.exec_module

            def execute_and_seed(module: Any) -> None:
                execute(module)
                seed_torch(cls.seed)

            spec.loader.exec_module = execute_and_seed
            return spec
        return None


def entropy(bits: int) -> int:
    return (LIBRARY_ENTROPY if importer().startswith(LIBRARIES) else ENTROPY).getrandbits(bits)


def replace_entropy() -> None:
    """Makes `np.random.default_rng()`, `random.Random()` and a later `import torch` follow `seed_globals`."""
    sys.meta_path.insert(0, TorchSeeder)
    seed = random.Random.seed

    def seed_from_entropy(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, entropy(128) if a is None else a, version)

    random.Random.seed = seed_from_entropy  # type: ignore[method-assign]
    vars(np.random.bit_generator)["randbits"] = entropy
    # Names of temporary files and semaphores must not repeat, because those of a killed run are never removed.
    vars(tempfile)["_Random"] = random.SystemRandom


def seed_globals(seed: int) -> None:
    """Seeds the global generators, so that code that ignores `problem.rng` is still reproducible."""
    ENTROPY.seed(~seed)
    random.seed(seed)
    np.random.seed(seed % 2**32)
    TorchSeeder.seed = seed
    seed_torch(seed)


def seed_torch(seed: int) -> None:
    torch = sys.modules.get("torch")
    if torch is not None:
        # `torch.manual_seed` also seeds the devices, but takes a millisecond without any. Looking for them starts
        # their driver, which must wait until the user's file has set its environment variables.
        has_none = finds_accelerator.cache_info().currsize and not finds_accelerator()
        (torch.default_generator.manual_seed if has_none else torch.manual_seed)(seed % 2**63)


@contextlib.contextmanager
def seeded(seed: int) -> Iterator[None]:
    """Seeds the global generators for a block, and then restores those of the CPU for the method's own use."""
    generator = sys.modules["torch"].default_generator
    states = ENTROPY.getstate(), random.getstate(), np.random.get_state(), generator.get_state()
    seed_globals(seed % 2**63)
    try:
        yield
    finally:
        ENTROPY.setstate(states[0])
        random.setstate(states[1])
        np.random.set_state(states[2])
        generator.set_state(states[3])


def has_device() -> bool:
    """Returns whether PyTorch is imported and sees an accelerator."""
    return "torch" in sys.modules and finds_accelerator()


def rounded(values: Any) -> bytes:
    """Summarises values so coarsely that the order of a device's sums rarely matters."""
    return f"{np.abs(values).sum():.3g}".encode()


@functools.lru_cache(maxsize=None)
def finds_accelerator() -> bool:
    torch = sys.modules["torch"]
    backends = (torch.cuda, getattr(torch.backends, "mps", None), getattr(torch, "xpu", None))
    return any(backend is not None and backend.is_available() for backend in backends)
