"""The methods of the five core papers, for your own problem. See docs/methods.md.

They run in this process, in NumPy and in the papers' Rust code. Only `TopKState` and `top_k_hook` import PyTorch.
"""

from typing import TYPE_CHECKING

from ._checkpoints import read_layers
from ._lpi_gd import LpiResult, lpi_gd
from ._mspd import MspdResult, mspd
from ._power_law import Exponent
from ._resnet_scaling import Scaling, Smoothness, depth_scaling, layer_smoothness
from ._sgd_max_margin import MarginResult, max_margin
from ._sparsified_sgd import ErrorFeedback, top_k

if TYPE_CHECKING:
    from ._ddp import TopKState as TopKState
    from ._ddp import top_k_hook as top_k_hook
else:

    def __getattr__(name: str) -> object:
        if name not in ("TopKState", "top_k_hook"):
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from ._checks import require

        require("torch", name)
        from . import _ddp

        return getattr(_ddp, name)


# The hook is left out, so that `import *` works without PyTorch.
__all__ = [
    "ErrorFeedback",
    "Exponent",
    "LpiResult",
    "MarginResult",
    "MspdResult",
    "Scaling",
    "Smoothness",
    "depth_scaling",
    "layer_smoothness",
    "lpi_gd",
    "max_margin",
    "mspd",
    "read_layers",
    "top_k",
]
