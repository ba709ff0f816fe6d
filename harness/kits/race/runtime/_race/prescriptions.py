"""The settings of published optimisers whose defaults assume a long run or no warm-up."""

from __future__ import annotations

from typing import Any

# Prodigy's authors recommend the first with any warm-up, and the second along with it.
WITH_WARM_UP = {"safeguard_warmup": True, "use_bias_correction": True}
# AdEMAMix warms up its slow average over the whole run.
SLOW_WARM_UPS = ("t_alpha_beta3", "beta3_warmup", "alpha_warmup")
# A shorter run gives AdEMAMix's slow average less weight.
LONG_RUN = 1000

REMARKS = {
    "ademamix": "Its averages are shortened to fit the run, and the slow one warms up.",
    "adopt": "Its second moment is shortened to fit the run.",
    "prodigy": "`safeguard_warmup` and `use_bias_correction` are on.",
    "adammini": "It partitions parameters by their names, and does badly unless it recognises those of the model.",
}


def family(cls: type) -> str:
    return cls.__name__.lower().replace("_", "")


def prescribed(cls: type, defaults: dict[str, Any], steps: int) -> dict[str, Any]:
    """Returns the arguments that replace a class's defaults in a run of this length."""
    name, betas, steps = family(cls), defaults.get("betas"), max(steps, 1)
    found: dict[str, Any] = dict(WITH_WARM_UP) if name == "prodigy" else {}
    if name in ("ademamix", "adopt") and isinstance(betas, (tuple, list)):
        limits = (1, max(0.99, 1 - 2.5 / steps), max(0.98, 1 - 5 / steps))
        found["betas"] = tuple(map(min, betas, limits))
    if name == "ademamix":
        found.update(dict.fromkeys(SLOW_WARM_UPS, steps), **({"alpha": 2.0} if steps < LONG_RUN else {}))
    return {key: value for key, value in found.items() if key in defaults}


def is_lion(cls: type) -> bool:
    """Returns whether a class keeps its momentum with `betas[1]`, and only mixes the update with `betas[0]`."""
    return any("Lion" in base.__name__ for base in cls.__mro__)
