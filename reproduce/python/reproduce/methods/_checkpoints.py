"""Reads layers from models and checkpoints, without executing code from a file."""

from __future__ import annotations

import json
import os
import re
import zipfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np

from .._program import InputError
from ._checks import Array, finite_array, require, warn
from ._layer_names import match_layers

INDEX = "model.safetensors.index.json"


def read_layers(model: Any, pattern: str | None = None) -> list[Array]:
    """Returns one tensor per layer, in float64 and in numerical order. Warns if layers seem to be missing.

    No code in a checkpoint is executed, so a `torch.save` file needs PyTorch 2.6 or later.

    Args:
        model: A PyTorch module, a state dictionary, or the path of a safetensors file, a folder of safetensors
            shards, an .npz file or a `torch.save` file. Without a pattern, a sequence of arrays.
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
        named = _from_safetensors(_shards(path, pattern), pattern) if path.is_dir() else _from_file(path, pattern)
    except InputError as error:
        raise InputError(f"{path}: {error}") from error.__cause__
    return {f"{name} in {path}": tensor for name, tensor in named.items()}


def _from_file(path: Path, pattern: str) -> dict[str, Any]:
    """Reads a file in the format that its contents show."""
    _warn_of_missing_shards([path])
    try:
        with path.open("rb") as file:
            start = file.read(9)
    except OSError as error:
        raise InputError(f"cannot read the file: {error.strerror}") from None
    if path.suffix == ".safetensors" or start[8:] == b"{":
        return _from_safetensors([path], pattern)
    if path.suffix == ".npz" or _is_npz(path):
        return _from_npz(path, pattern)
    # `torch.save` writes a zip archive, and formerly a pickle.
    if start.startswith((b"PK", b"\x80")):
        return _from_dictionary(_load_torch(path), pattern)
    raise InputError("not a safetensors, .npz or `torch.save` file; load it yourself and pass its arrays")


def _shards(folder: Path, pattern: str) -> list[Path]:
    """Returns the safetensors files of a folder: those that its index lists for the pattern, or else all."""
    if not (folder / INDEX).is_file():
        paths = sorted(folder.glob("*.safetensors"))
        if not paths:
            raise InputError("the folder has no .safetensors file; pass the checkpoint's own path")
        _warn_of_missing_shards(paths)
        return paths
    try:
        files = {name: folder / file for name, file in json.loads((folder / INDEX).read_bytes())["weight_map"].items()}
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        raise InputError(f"{INDEX} has no readable weight_map; download it again") from None
    for name in match_layers(list(files), pattern, check=False):
        if not files[name].is_file():
            raise InputError(f"{files[name].name} is missing, and {INDEX} lists {name} in it; download that shard")
    return sorted(path for path in set(files.values()) if path.is_file())


def _warn_of_missing_shards(paths: list[Path]) -> None:
    totals = [int(match[1]) for path in paths if (match := re.search(r"-\d+-of-(\d+)\.\w+$", path.name))]
    if totals and len(totals) < totals[0]:
        warn(f"{paths[0]}: only {len(totals)} of {totals[0]} shards are read, so layers may be missing")


def _from_dictionary(tensors: Any, pattern: str) -> dict[str, Any]:
    if not isinstance(tensors, Mapping):
        raise InputError(f"expected a model, a state dictionary or a path, found {type(tensors).__name__}")
    flat = _flatten(tensors, "")
    return {name: flat[name] for name in match_layers(list(flat), pattern)}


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
        sources: dict[str, tuple[Path, str]] = {}
        aliases: dict[str, str] = {}
        for path in paths:
            with safetensors.safe_open(path, "numpy") as file:
                if repeated := sources.keys() & file.keys():
                    raise InputError(f"several files contain {min(repeated)}; pass one model's file")
                sources.update({name: (path, name) for name in file.keys()})  # noqa: SIM118 (not iterable)
                aliases.update(file.metadata() or {})
        # `save_model` stores tied tensors once, and their other names as metadata.
        sources = {**{alias: sources[name] for alias, name in aliases.items() if name in sources}, **sources}
        return {name: read(*sources[name]) for name in match_layers(list(sources), pattern)}
    except (safetensors.SafetensorError, OSError) as error:
        raise InputError(f"not a readable safetensors file: {error}") from None


def _is_npz(path: Path) -> bool:
    try:
        with zipfile.ZipFile(path) as archive:
            return all(name.endswith(".npy") for name in archive.namelist())
    except zipfile.BadZipFile:
        return False


def _from_npz(path: Path, pattern: str) -> dict[str, Any]:
    try:
        with np.load(path, allow_pickle=False) as file:
            return {name: file[name] for name in match_layers(file.files, pattern)}
    except (InputError, Warning):
        raise
    except Exception as error:  # The archive, its compression and the arrays' headers each have their own errors.
        raise InputError("not a readable .npz file of numeric arrays; pickled objects are not loaded") from error


def _load_torch(path: Path) -> Any:
    torch = require("torch", f"reading {path}")
    # `torch.__version__` compares as a version, not as text.
    if torch.__version__ < "2.6":
        raise InputError("PyTorch before 2.6 cannot load this file safely; upgrade it or use safetensors")
    try:
        return torch.load(path, map_location="cpu", weights_only=True)
    except Exception as error:  # A damaged pickle can raise almost any exception.
        raise InputError(
            "the file is not an intact `torch.save` file, or loading it would execute code; "
            "save `model.state_dict()` or use safetensors"
        ) from error
