"""The top-k hook for Lightning. Pass `callbacks=[TopK()]` and `strategy="ddp"` to the `Trainer`.

Lightning's own option `ddp_comm_hook` has no effect on CPUs.
"""

from __future__ import annotations

from typing import Any

import lightning
import torch

from reproduce.methods import TopKState, top_k_hook


class TopK(lightning.Callback):  # type: ignore[misc]  # Lightning is optional, so mypy does not know its classes.
    def setup(self, trainer: lightning.Trainer, module: lightning.LightningModule, stage: str) -> None:
        self.hook = TopKState(density=0.1, scaler=getattr(trainer.precision_plugin, "scaler", None))

    def on_train_start(self, trainer: lightning.Trainer, module: lightning.LightningModule) -> None:
        if trainer.world_size > 1:
            trainer.strategy.model.register_comm_hook(self.hook, top_k_hook)

    def on_save_checkpoint(
        self, trainer: lightning.Trainer, module: lightning.LightningModule, checkpoint: dict[str, Any]
    ) -> None:
        if trainer.world_size > 1:
            checkpoint["top_k"] = [None] * trainer.world_size
            torch.distributed.all_gather_object(checkpoint["top_k"], self.hook.state_dict())

    def on_load_checkpoint(
        self, trainer: lightning.Trainer, module: lightning.LightningModule, checkpoint: dict[str, Any]
    ) -> None:
        if len(checkpoint.get("top_k", [])) == trainer.world_size:
            self.hook.load_state_dict(checkpoint["top_k"][trainer.global_rank], density=self.hook.density)
