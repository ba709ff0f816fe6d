"""`layer_smoothness` on pretrained models, against SciPy's distances and permutation test."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

import numpy as np
from huggingface_hub import hf_hub_download
from measure import Array, alternate, digits, ratio, table
from scipy import spatial, stats

from reproduce.methods import layer_smoothness, read_layers

RESNET = "resnet.encoder.stages.2.layers.*.layer."
MODELS = {
    "microsoft/resnet-50": [
        ("3×3 convolution", [RESNET + "1.convolution.weight"]),
        ("last 1×1 convolution", [RESNET + "2.convolution.weight"]),
        ("last normalisation's gain", [RESNET + "2.normalization.weight"]),
    ],
    "openai-community/gpt2": [
        ("`mlp.c_fc.weight`", ["h.*.mlp.c_fc.weight"]),
        ("`mlp.c_fc.weight @ mlp.c_proj.weight`", ["h.*.mlp.c_fc.weight", "h.*.mlp.c_proj.weight"]),
        ("`ln_2.weight`", ["h.*.ln_2.weight"]),
        ("`mlp.c_proj.bias`", ["h.*.mlp.c_proj.bias"]),
    ],
    "sentence-transformers/all-MiniLM-L12-v2": [
        ("`intermediate.dense.weight`", ["encoder.layer.*.intermediate.dense.weight"]),
        ("`output.LayerNorm.weight`", ["encoder.layer.*.output.LayerNorm.weight"]),
    ],
}


def scipy_roughness(layers: list[Array]) -> float:
    distances = spatial.distance.pdist([layer.ravel() for layer in layers], "sqeuclidean")
    matrix = spatial.distance.squareform(distances / distances.mean())

    def roughness(order: Array) -> float:
        return matrix[order[:-1], order[1:]].mean()

    orders = [np.arange(len(layers))]
    return stats.permutation_test(orders, roughness, permutation_type="pairings", alternative="less").statistic


def rows() -> Iterator[list[str]]:
    for model, tensors in MODELS.items():
        path = hf_hub_download(model, "model.safetensors")
        for name, patterns in tensors:
            factors = zip(*(read_layers(path, pattern) for pattern in patterns))
            layers = [layer[0] if len(layer) == 1 else layer[0] @ layer[1] for layer in factors]
            calls = partial(layer_smoothness, layers), partial(scipy_roughness, layers)
            (ours, result), (theirs, roughness) = alternate(*calls)
            if abs(result.roughness - roughness) > 1e-9:
                raise SystemExit(f"{model}, {name}: SciPy's roughness is {roughness}, not {result.roughness}")
            yield [
                *(f"`{model}`, {name}", str(result.depth), f"{result.roughness:.3f}"),
                digits(result.p_value),
                ratio(ours, theirs),
            ]


def tables() -> dict[str, str]:
    return {"layers": table(["Tensor", "Layers", "Roughness", "p", "Our time ÷ SciPy's"], rows())}
