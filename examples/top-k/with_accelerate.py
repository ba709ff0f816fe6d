"""The top-k hook for Accelerate. Call `use_top_k(accelerator, model)` after `accelerator.prepare`.

Call `save_state` and `load_state` on all ranks. Do not use `register_for_checkpointing`, which saves only the first
rank's residual.
"""

from __future__ import annotations

from pathlib import Path

import accelerate
import torch

from reproduce.methods import TopKState, top_k_hook


def use_top_k(accelerator: accelerate.Accelerator, model: torch.nn.Module) -> None:
    hook = TopKState(density=0.1, scaler=accelerator.scaler)
    hook_file = f"top-k-{accelerator.process_index}.pt"

    def save_hook(models: object, weights: object, folder: str) -> None:
        torch.save(hook.state_dict(), Path(folder, hook_file))

    def load_hook(models: object, folder: str) -> None:
        path = Path(folder, hook_file)
        if path.exists() and (saved := torch.load(path))["world_size"] == accelerator.num_processes:
            hook.load_state_dict(saved, density=hook.density)

    if accelerator.num_processes > 1:
        model.register_comm_hook(hook, top_k_hook)
        accelerator.register_save_state_pre_hook(save_hook)
        accelerator.register_load_state_pre_hook(load_hook)
