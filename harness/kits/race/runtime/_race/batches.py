"""The data of a user's workload: an endless stream for training, and two halves for validation."""

from __future__ import annotations

import copy
import dataclasses
import hashlib
import inspect
import itertools
import random
from collections.abc import Iterable, Iterator, Mapping, Sized
from typing import Any, Callable

import numpy as np

from .errors import EntryError
from .seeding import seeded

# The validation batches that are taken from an iterator, which may be endless, and from a function that draws one.
MAX_ITERATED_BATCHES = 1000
DRAWN_BATCHES = 100
MAX_ARRAYS_IN_BATCH = 8
END = object()


def is_record(value: object) -> bool:
    return dataclasses.is_dataclass(value) and not isinstance(value, type)


def moved(batch: Any, device: Any) -> Any:
    """Returns a batch on a device. An object with a method `to`, such as a `PackedSequence`, moves itself."""
    if callable(getattr(batch, "to", None)):
        result = batch.to(device)
        return batch if result is None else result
    if is_record(batch):
        batch = copy.copy(batch)
        for field in dataclasses.fields(batch):
            object.__setattr__(batch, field.name, moved(getattr(batch, field.name), device))
    elif isinstance(batch, Mapping):
        mapped = {key: moved(value, device) for key, value in batch.items()}
        return mapped if isinstance(batch, dict) else type(batch)(mapped)  # type: ignore[call-arg]
    elif isinstance(batch, (tuple, list)):
        return getattr(batch, "_make", type(batch))([moved(item, device) for item in batch])
    return batch


def leaves(batch: Any) -> Iterator[Any]:
    """Yields the items of nested tuples, lists, dictionaries and dataclasses."""
    if is_record(batch):
        batch = [getattr(batch, field.name) for field in dataclasses.fields(batch)]
    if isinstance(batch, (Mapping, tuple, list)):
        for item in batch.values() if isinstance(batch, Mapping) else batch:
            yield from leaves(item)
    else:
        yield batch


def size_of(batch: Any) -> int:
    """Returns the number of examples: the length of the first array, or 1 without any."""
    return next((len(it) for it in leaves(batch) if getattr(it, "ndim", 0)), 1)


def batch_digest(batch: Any) -> str:
    """Returns a digest of the dense arrays, numbers and texts in a batch."""
    import torch

    hasher = hashlib.sha256()
    for it in leaves(batch):
        if type(it) is torch.Tensor and it.layout == torch.strided and not (it.is_quantized or it.is_nested):
            it = torch.empty(it.numel(), dtype=it.dtype, device="cpu").copy_(it.detach().reshape(-1))
            hasher.update(it.view(torch.uint8).numpy() if len(it) else b"")
        elif isinstance(it, np.ndarray) and not it.dtype.hasobject:
            hasher.update(it.tobytes())
        elif isinstance(it, (str, bytes, int, float)):
            hasher.update(ascii(it).encode())
    return hasher.hexdigest()


def seed_loader(loader: Any, seed: int) -> None:
    """Seeds the generators that a data loader and its samplers have of their own."""
    sampler, batch_sampler = (getattr(loader, name, None) for name in ("sampler", "batch_sampler"))
    for owner in (loader, sampler, batch_sampler, getattr(batch_sampler, "sampler", None)):
        generator = getattr(owner, "generator", None)
        if hasattr(generator, "manual_seed"):
            generator.manual_seed(seed % 2**63)  # type: ignore[union-attr]


class Draws:
    """The endless batches of a function that returns one for each call, like nanoGPT's `get_batch`."""

    def __init__(self, first: Any, function: Callable[[], Any]) -> None:
        self.first, self.function = first, function

    def __iter__(self) -> Iterator[Any]:
        yield self.first
        while True:
            yield self.function()


def opened(source: Any, name: str, is_batch: Callable[[Any], bool]) -> Any:
    """Returns the batches of `train` or `validation`. `is_batch` decides whether a few arrays are one batch."""
    batches = source
    if callable(source) and not isinstance(source, Iterable):
        try:
            inspect.signature(source).bind()
        except TypeError:
            raise EntryError(f"`{name}` must take no arguments, as in `lambda: get_batch(…)`", source) from None
        batches = source()
        is_few = isinstance(batches, (tuple, list)) and len(batches) <= MAX_ARRAYS_IN_BATCH
        is_ambiguous = is_few and all(hasattr(it, "ndim") for it in batches)
        is_single = isinstance(batches, Mapping) or hasattr(batches, "ndim") or is_record(batches)
        if is_single or (is_ambiguous and is_batch(batches)):
            return Draws(batches, source)
    if not isinstance(batches, Iterable) or isinstance(batches, (str, Mapping)) or hasattr(batches, "ndim"):
        expected = "a DataLoader, a list of batches, or a function that returns a batch or an iterable of batches"
        raise EntryError(f"`{name}` gives {type(batches).__name__}; expected {expected}", source)
    return batches


class Stream:
    """The training batches, epoch after epoch. They do not depend on the method's use of the global generators."""

    def __init__(self, source: Any, seed: int, is_batch: Callable[[Any], bool]) -> None:
        self.source, self.seed, self.is_batch = source, seed, is_batch
        self.count = 0
        self.started_epochs = self.first_epoch_length = 0
        self.ahead: list[Any] = []
        self.loader: Any = None
        self.epoch: Iterator[Any] = iter(())

    def next(self) -> Any:
        if self.ahead:
            return self.ahead.pop()
        with seeded(self.seed + self.count):
            return self.draw()

    def finished_epochs(self) -> int:
        """Counts the completed passes. Only the next batch shows whether the current one is complete."""
        self.ahead = [self.next()]
        return self.started_epochs - 1

    def draw(self) -> Any:
        batch = next(self.epoch, END)
        if batch is END:
            self.loader = opened(self.source, "train", self.is_batch)
            seed_loader(self.loader, self.seed + self.count)
            if hasattr(getattr(self.loader, "sampler", None), "set_epoch"):
                self.loader.sampler.set_epoch((self.seed + self.count) % 2**31)
            self.epoch = iter(self.loader)
            self.started_epochs += 1
            self.first_epoch_length = self.first_epoch_length or self.count
            batch = next(self.epoch, END)
        if batch is END:
            remedy = "; an iterator runs only once, so pass a function that returns it" if self.count else ""
            raise EntryError(f"`train` has no batches after {self.count} steps{remedy}", self.source)
        self.count += 1
        return batch

    def close(self) -> None:
        """Ends the loader's workers."""
        self.epoch = iter(())
        if getattr(self.loader, "persistent_workers", False):
            self.loader._iterator = None


def shuffled(items: Iterable[Any]) -> list[Any]:
    """Returns items in a fixed random order, so that sorted or periodic data is split evenly."""
    generator = random.Random(0)
    return sorted(items, key=lambda _: generator.random())


def index_batches(loader: Any) -> list[list[Any]]:
    """Returns a loader's batches of indices, in an order whose even and odd positions form the two halves."""
    from torch.utils.data import RandomSampler, SubsetRandomSampler, WeightedRandomSampler

    if isinstance(loader.sampler, (RandomSampler, SubsetRandomSampler, WeightedRandomSampler)):
        return regrouped(loader)
    # A batch may be a unit, such as one query's candidates. Neighbours go to different halves, in case of sorted data.
    batches, generator = list(loader.batch_sampler), random.Random(1)
    pairs = [generator.sample(batches[start : start + 2], 2) for start in range(0, len(batches) - 1, 2)]
    return [*itertools.chain.from_iterable(shuffled(pairs)), *batches[2 * len(pairs) :]]


def regrouped(loader: Any) -> list[list[Any]]:
    """Groups a loader's examples at random, into batches of its own sizes unless it has fewer than two full ones."""
    examples, size = shuffled(dict.fromkeys(loader.sampler)), loader.batch_size
    if len(examples) < 2 * size:
        return [examples[::2], examples[1::2]] if len(examples) >= 4 else list(loader.batch_sampler)
    batches = [examples[start : start + size] for start in range(0, len(examples), size)]
    return [batch for batch in batches if len(batch) == size or not loader.drop_last]


class Half:
    """The half of the validation data that scores a run (`is_final`), or the half that tunes."""

    def __init__(self, source: Any, is_final: bool, beat: Callable[[], None], is_batch: Callable[[Any], bool]) -> None:
        from torch.utils.data import DataLoader, IterableDataset

        self.warnings: list[str] = []
        with seeded(0):
            loader = opened(source, "validation", is_batch)
            seed_loader(loader, 0)
            is_plain = (
                type(loader) is DataLoader and loader.batch_size and not isinstance(loader.dataset, IterableDataset)
            )
            batches = index_batches(loader) if is_plain else shuffled(self.read(loader, beat))
        if not batches:
            raise EntryError("`validation` has no batches", source)
        self.is_single_batch = len(batches) == 1
        halves: list[Iterable[Any]] = [batches[start::2] or batches for start in (0, 1)]
        if is_plain:
            names = ("num_workers", "collate_fn", "worker_init_fn", "multiprocessing_context")
            options = {name: getattr(loader, name) for name in names}
            halves = [DataLoader(loader.dataset, batch_sampler=half, **options) for half in halves]
        self.batches, self.tuning_batches = halves[is_final], halves[0]

    def read(self, loader: Any, beat: Callable[[], None]) -> list[Any]:
        """Returns all batches. They are kept, because another pass might come in another order."""
        is_drawn = isinstance(loader, Draws)
        is_finite = isinstance(getattr(loader, "dataset", loader), Sized)
        batches: list[Any] = []
        for batch in itertools.islice(loader, DRAWN_BATCHES if is_drawn else None):
            if len(batches) == MAX_ITERATED_BATCHES and not is_finite:
                self.warnings.append(
                    f"only the first {len(batches)} batches of `validation` are used; a list has no limit."
                )
                break
            batches.append(batch)
            beat()
        return batches[:1] if is_drawn and len(set(map(batch_digest, batches))) == 1 else batches

    def __iter__(self) -> Iterator[Any]:
        return iter(self.batches)
