"""Reads layers from models and checkpoints, without executing code from a file."""

from __future__ import annotations

import difflib
import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from .._program import InputError
from ._checks import Array, finite_array, require


def read_layers(model: Any, pattern: str | None = None) -> list[Array]:
    """Returns one tensor per layer, in float64 and in numerical order.

    Args:
        model: A PyTorch module, a state dictionary, or the path of a safetensors file, a folder of safetensors
            shards or a `torch.save` file. Without a pattern, a sequence of arrays.
        pattern: The tensors' name, with `*` for the layer number, such as "blocks.*.linear.weight".
    """
    if pattern is not None:
        named = _read_matches(model, pattern)
    elif isinstance(model, Iterable) and not isinstance(model, (str, Mapping)) and not hasattr(model, "state_dict"):
        named = {f"layer {index}": layer for index, layer in enumerate(model)}
    else:
        raise InputError("pass a pattern for the layers' names, such as 'blocks.*.weight'")
    layers = [finite_array(name, tensor) for name, tensor in named.items()]
    for name, layer in zip(named, layers):
        if layer.shape != layers[0].shape:
            raise InputError(
                f"{name} has shape {layer.shape}, but {next(iter(named))} has {layers[0].shape}; "
                "select layers of one shape, such as those of one stage"
            )
    return layers


def _read_matches(model: Any, pattern: str) -> dict[str, Any]:
    if not isinstance(model, (str, os.PathLike)):
        return _from_dictionary(model.state_dict() if hasattr(model, "state_dict") else model, pattern)
    path = Path(model).expanduser()
    if not path.exists():
        raise InputError(f"{path}: no such file; download a hub's model first, and pass its path")
    try:
        if path.is_dir() or path.suffix == ".safetensors":
            named = _from_safetensors(sorted(path.glob("*.safetensors")) if path.is_dir() else [path], pattern)
        else:
            named = _from_dictionary(_load_torch(path), pattern)
    except InputError as error:
        raise InputError(f"{path}: {error}") from error.__cause__
    return {f"{name} in {path}": tensor for name, tensor in named.items()}


def _matches(names: list[str], pattern: str) -> list[str]:
    regex = re.compile(re.escape(pattern).replace(r"\*", r"(\d+)"))
    found = sorted((list(map(int, match.groups())), name) for name in names if (match := regex.fullmatch(name)))
    if not found:
        patterns = {re.sub(r"\b\d+\b", "*", name) for name in names}
        closest = ", ".join(map(repr, difflib.get_close_matches(pattern, patterns, cutoff=0)))
        raise InputError(f"no tensor matches {pattern!r}; " + (f"try {closest}" if names else "there are no tensors"))
    return [name for _, name in found]


def _from_dictionary(tensors: Any, pattern: str) -> dict[str, Any]:
    if not isinstance(tensors, Mapping):
        raise InputError(f"expected a model, a state dictionary or a path, found {type(tensors).__name__}")
    flat = _flatten(tensors, "")
    return {name: flat[name] for name in _matches(list(flat), pattern)}


def _flatten(tree: Mapping[Any, Any], prefix: str) -> dict[str, Any]:
    flat: dict[str, Any] = {}
    for key, value in tree.items():
        flat.update(_flatten(value, f"{prefix}{key}.") if isinstance(value, Mapping) else {f"{prefix}{key}": value})
    return flat


def _from_safetensors(paths: list[Path], pattern: str) -> dict[str, Any]:
    safetensors = require("safetensors", "reading this checkpoint")

    def read(path: Path, name: str) -> Any:
        with safetensors.safe_open(path, "numpy") as file:
            dtype = file.get_slice(name).get_dtype()
            if not dtype.startswith(("BF", "F8")):
                return file.get_tensor(name)
        require("torch", f"reading {dtype} tensors")
        with safetensors.safe_open(path, "torch") as file:
            return file.get_tensor(name)

    try:
        shards: dict[str, Path] = {}
        for path in paths:
            with safetensors.safe_open(path, "numpy") as file:
                if repeated := shards.keys() & file.keys():
                    raise InputError(f"several files contain {min(repeated)}; pass one model's file")
                shards.update(dict.fromkeys(file.keys(), path))
        return {name: read(shards[name], name) for name in _matches(list(shards), pattern)}
    except (safetensors.SafetensorError, OSError) as error:
        raise InputError(f"not a readable safetensors file: {error}") from None


def _load_torch(path: Path) -> Any:
    torch = require("torch", f"reading {path}, whose name does not end in .safetensors,")
    # `torch.__version__` compares as a version, not as text.
    if torch.__version__ < "2.6":
        raise InputError("PyTorch before 2.6 cannot load this file safely; upgrade it or use safetensors")
    try:
        return torch.load(path, map_location="cpu", weights_only=True)
    except Exception as error:  # A damaged pickle can raise almost any exception.
        message = "the file is damaged, or loading it would execute code; save `model.state_dict()` or use safetensors"
        raise InputError(message) from error
