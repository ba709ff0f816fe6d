"""The roles and modes of a PyTorch model's layers."""

from __future__ import annotations

import re
from typing import Any


def kind_of(name: str, parameter: Any, owner: Any) -> str:
    """Infers the role of a parameter other than the head from its module, name and shape."""
    if "norm" in type(owner).__name__.lower() or parameter.squeeze().ndim < 2 and not name.endswith("weight"):
        return "gain" if re.search(r"(weight|gain|scale|gamma|\bg)$", name) else "bias"
    if parameter.ndim < 2:
        return "gain"
    is_table = not name.endswith("weight") and re.search(r"emb|pos|token", name.rpartition(".")[2])
    return "embedding" if is_table else "matrix"


def label_parameters(model: Any) -> dict[str, Any]:
    """Gives each trainable parameter a `kind`, unless it has one. Returns them by name, tied ones once."""
    from torch import nn

    modules = list(model.modules())
    tables = [it for it in modules if isinstance(it, (nn.Embedding, nn.EmbeddingBag))]
    outputs = [it for it in modules if isinstance(it, nn.Linear)]
    outputs = outputs or [it for it in modules if isinstance(it, nn.modules.conv._ConvNd)]
    # A head that is tied to an embedding stays an embedding.
    kinds = {id(it): "head" for output in outputs[-1:] for it in output.parameters() if it.ndim > 1}
    for table in tables:
        kinds[id(table.weight)] = "embedding"
    owners = {id(it): module for module in modules for it in module.parameters(recurse=False)}
    parameters = {name: it for name, it in model.named_parameters() if it.requires_grad}
    for name, it in parameters.items():
        if not hasattr(it, "kind"):
            it.kind = kinds.get(id(it)) or kind_of(name, it, owners[id(it)])
    return parameters


def has_statistics(module: Any) -> bool:
    return bool(getattr(module, "track_running_stats", False))


def kept_in_eval(model: Any) -> list[Any]:
    """Returns the modules of a new model that stay in evaluation mode during training."""
    modules = [it for it in model.modules() if not it.training]
    if model.training:
        return modules
    # `from_pretrained` returns a whole model in evaluation mode, which must still train.
    return [it for it in modules if has_statistics(it) and {p.requires_grad for p in it.parameters()} == {False}]


def as_real(tensor: Any) -> Any:
    """Returns a view of a tensor in which a complex number is two real ones, as in PyTorch's optimisers."""
    import torch

    return torch.view_as_real(tensor.detach().resolve_conj()) if tensor.is_complex() else tensor.detach()
