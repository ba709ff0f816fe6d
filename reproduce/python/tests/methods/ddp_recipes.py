"""Runs examples/top-k on two ranks and on one. Each must train like a plain loop, from any checkpoint."""

import datetime
import faulthandler
import gc
import os
import re
from pathlib import Path

import accelerate
import lightning
import torch
import torch.distributed as dist
import transformers
from torch.nn.utils import parameters_to_vector
from torch.utils.data import DataLoader

from reproduce.methods import TopKState

ROOT = Path(__file__).parents[4]
RATE, EPOCHS = 0.1, 4
# The folder, whether to resume its second step, the recipe's density if it is used, and the densities of all steps.
ON_TWO_RANKS = [
    ("top-k", False, 0.1, [0.1] * 4),
    ("top-k", True, 0.1, [0.1] * 4),
    ("top-k", True, 0.05, [0.1, 0.1, 0.05, 0.05]),
    ("plain", False, None, [1] * 4),
    ("plain", True, 0.1, [1, 1, 0.1, 0.1]),
]


def recipe(path, density, **variables):
    """Runs a Python file, or the first example of a page, with another density."""
    code = (ROOT / path).read_text(encoding="utf-8")
    if path.endswith(".md"):
        code = re.search(r"(?s)```python\n(.*?)```", code)[1]
    assert "density=0.1" in code
    exec(code.replace("density=0.1", f"density={density}"), variables)  # noqa: S102
    return variables


class Network(lightning.LightningModule):
    """Draws its own batch for each rank, so that the frameworks' samplers do not matter."""

    def __init__(self):
        super().__init__()
        torch.manual_seed(0)
        self.layer = torch.nn.Linear(50, 6)
        self.inputs = torch.randn(2, 8, 50)[dist.get_rank() if dist.is_initialized() else 0]

    def forward(self, row):
        return {"loss": (self.layer(self.inputs) - self.inputs[:, :6]).square().mean()}

    def training_step(self, batch):
        return self(batch)["loss"]

    test_step = training_step

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), RATE)


def plain_loop(densities, model=None):
    """Trains with the manual's first example, or alone if there is no process group."""
    model, state = model or Network(), TopKState()
    optimiser = model.configure_optimizers()
    if dist.is_initialized():
        model = torch.nn.parallel.DistributedDataParallel(model)
        state = recipe("docs/top-k-hook.md", 1, model=model)["state"]
    for state.density in densities:
        optimiser.zero_grad()
        model(0)["loss"].backward()
        optimiser.step()
    return getattr(model, "module", model)


def with_lightning(folder, resumes, density):
    folder, ranks, model = f"lightning/{folder}", 2 if dist.is_initialized() else 1, Network()
    callbacks = [lightning.pytorch.callbacks.ModelCheckpoint(folder, "{step}", save_top_k=-1)]
    callbacks += [recipe("examples/top-k/with_lightning.py", density)["TopK"]()] if density else []
    quiet = {"logger": False, "enable_progress_bar": False, "enable_model_summary": False}
    devices = {"accelerator": "cpu", "devices": ranks, "strategy": "ddp" if ranks > 1 else "auto"}
    trainer = lightning.Trainer(max_epochs=EPOCHS, callbacks=callbacks, **devices, **quiet)
    rows, checkpoint = DataLoader(range(ranks)), f"{folder}/step=2.ckpt"
    trainer.fit(model, rows, ckpt_path=checkpoint if resumes else None)
    trainer.test(Network(), rows, ckpt_path=checkpoint, verbose=False)
    return model


def with_accelerate(folder, resumes, density):
    accelerator, model = accelerate.Accelerator(cpu=True), Network()
    model, optimiser = accelerator.prepare(model, model.configure_optimizers())
    if density:
        recipe("examples/top-k/with_accelerate.py", density)["use_top_k"](accelerator, model)
    if resumes:
        accelerator.load_state(f"accelerate/{folder}/2")
    for step in range(2 if resumes else 0, EPOCHS):
        optimiser.zero_grad()
        accelerator.backward(model(0)["loss"])
        optimiser.step()
        accelerator.save_state(f"accelerate/{folder}/{step + 1}")
    return model


def with_trainer(folder, resumes, density):
    folder = f"trainer/{folder}"
    sgd = {"optim": "sgd", "learning_rate": RATE, "lr_scheduler_type": "constant", "max_grad_norm": 0}
    arguments = transformers.TrainingArguments(
        folder, use_cpu=True, max_steps=EPOCHS, save_steps=2, report_to="none", disable_tqdm=True, **sgd
    )
    trainer = transformers.Trainer(Network(), arguments, train_dataset=[{"row": 0}] * 16)
    if density:
        recipe("examples/top-k/with_trainer.py", density)["use_top_k"](trainer)
    trainer.train(f"{folder}/checkpoint-2" if resumes else None)
    if (folder, resumes) == ("trainer/top-k", False) and dist.is_initialized():
        uninterrupted = weights(trainer.model)
        dist.barrier()
        trainer.train(f"{folder}/checkpoint-2")  # The same trainer can run again.
        assert torch.equal(weights(trainer.model), uninterrupted)
    return trainer.model


def weights(model):
    return parameters_to_vector(model.parameters()).detach()


def run_rank(rank):
    faulthandler.dump_traceback_later(300, exit=True)
    # The group already exists when the frameworks start, so they never use the address.
    os.environ.update(RANK=str(rank), LOCAL_RANK=str(rank), WORLD_SIZE="2", LOCAL_WORLD_SIZE="2")
    os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT="0")
    store = dist.FileStore("store", 2)
    dist.init_process_group("gloo", store=store, rank=rank, world_size=2, timeout=datetime.timedelta(minutes=3))
    for *case, densities in ON_TWO_RANKS:
        expected = weights(plain_loop(densities))
        for train in [with_lightning, with_accelerate, with_trainer]:
            os.environ["WORLD_SIZE"] = "2"  # Lightning deletes it.
            assert torch.equal(weights(train(*case)), expected), (train, case)
            dist.barrier()
    torch.save(plain_loop([0.1] * 2).state_dict(), f"passed-{rank}")


def run_on_one_device():
    """Checks that the recipes change nothing, from the start and from the checkpoint of two ranks."""
    halfway = Network()
    halfway.load_state_dict(torch.load("passed-0"))
    for folder, resumes, expected in [
        ("one", False, plain_loop([1] * 4)),
        ("top-k", True, plain_loop([1] * 2, halfway)),
    ]:
        for train in [with_lightning, with_accelerate, with_trainer]:
            assert torch.equal(weights(train(folder, resumes, 0.1)), weights(expected)), (train, folder)


if __name__ == "__main__":
    assert transformers.Trainer  # It is imported lazily; before the fork, that happens only once.
    gc.freeze()  # Shortens the hook's search for each new model.
    torch.multiprocessing.start_processes(run_rank, nprocs=2, start_method="fork")
    run_on_one_device()
