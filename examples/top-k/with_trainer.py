"""The top-k hook for Hugging Face's `Trainer`. Call `use_top_k(trainer)` before `trainer.train()`.

It looks for residuals only in `output_dir`, so keep your checkpoints there.
"""

from __future__ import annotations

from pathlib import Path

import torch
from transformers import Trainer, TrainerCallback, TrainerState, TrainingArguments

from reproduce.methods import TopKState, top_k_hook


def use_top_k(trainer: Trainer) -> None:
    if trainer.args.world_size > 1:
        trainer.add_callback(TopK(trainer))


def residual_path(args: TrainingArguments, state: TrainerState) -> Path:
    return Path(args.output_dir, f"checkpoint-{state.global_step}", f"top-k-{args.process_index}.pt")


class TopK(TrainerCallback):  # type: ignore[misc]  # transformers is optional, so mypy does not know its classes.
    def __init__(self, trainer: Trainer) -> None:
        self.trainer = trainer
        self.model: torch.nn.Module | None = None

    def on_train_begin(self, args: TrainingArguments, state: TrainerState, control: object, **_: object) -> None:
        if self.model is not self.trainer.model_wrapped:  # A second train() reuses the model and its hook.
            self.model = self.trainer.model_wrapped
            self.hook = TopKState(density=0.1, scaler=self.trainer.accelerator.scaler)
            self.model.register_comm_hook(self.hook, top_k_hook)
        path = residual_path(args, state)
        if path.exists() and (saved := torch.load(path))["world_size"] == args.world_size:
            self.hook.load_state_dict(saved, density=self.hook.density)

    def on_save(self, args: TrainingArguments, state: TrainerState, control: object, **_: object) -> None:
        torch.save(self.hook.state_dict(), residual_path(args, state))
