"""Runs the manual's recipes on two ranks. Each must train like a plain loop, before and after a restart."""

import datetime
import faulthandler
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

from reproduce.methods import TopKState, top_k_hook

PAGE = Path(__file__).parents[4] / "docs/top-k-hook.md"
RATE, EPOCHS = 0.1, 4


def recipe(word, **variables):
    (code,) = (it for it in re.findall(r"(?s)```python\n(.*?)```", PAGE.read_text(encoding="utf-8")) if word in it)
    variables = {**globals(), **variables}
    exec(code, variables)  # noqa: S102
    return variables


class Network(lightning.LightningModule):
    """Draws its own batch for each rank, so that the frameworks' samplers do not matter."""

    def __init__(self):
        super().__init__()
        torch.manual_seed(0)
        self.layer = torch.nn.Linear(50, 6)
        self.inputs = torch.randn(2, 8, 50)[dist.get_rank()]

    def forward(self, row):
        return {"loss": (self.layer(self.inputs) - self.inputs[:, :6]).square().mean()}

    def training_step(self, batch):
        return self(batch)["loss"]

    def configure_optimizers(self):
        return torch.optim.SGD(self.parameters(), RATE)


def plain_loop():
    model = torch.nn.parallel.DistributedDataParallel(Network())
    model.register_comm_hook(TopKState(0.01), top_k_hook)
    optimiser = model.module.configure_optimizers()
    for _ in range(EPOCHS):
        optimiser.zero_grad()
        model(0)["loss"].backward()
        optimiser.step()
    return model


def with_lightning(resumes):
    saver = lightning.pytorch.callbacks.ModelCheckpoint("lightning", "{step}", save_top_k=-1)
    callbacks, model = [recipe("lightning")["TopK"](), saver], Network()
    quiet = {"logger": False, "enable_progress_bar": False, "enable_model_summary": False}
    trainer = lightning.Trainer(
        accelerator="cpu", devices=2, strategy="ddp", max_epochs=EPOCHS, callbacks=callbacks, **quiet
    )
    trainer.fit(model, DataLoader([0, 1]), ckpt_path="lightning/step=2.ckpt" if resumes else None)
    return model


def with_accelerate(resumes):
    accelerator, model = accelerate.Accelerator(cpu=True), Network()
    model, optimiser = accelerator.prepare(model, model.configure_optimizers())
    recipe("register_save_state_pre_hook", accelerator=accelerator, model=model)
    if resumes:
        accelerator.load_state("accelerate/2")
    for step in range(2 if resumes else 0, EPOCHS):
        optimiser.zero_grad()
        accelerator.backward(model(0)["loss"])
        optimiser.step()
        accelerator.save_state(f"accelerate/{step + 1}")
    return model


def with_trainer(resumes):
    sgd = {"optim": "sgd", "learning_rate": RATE, "lr_scheduler_type": "constant", "max_grad_norm": 0}
    arguments = transformers.TrainingArguments(
        "trainer", use_cpu=True, max_steps=EPOCHS, save_steps=2, report_to="none", disable_tqdm=True, **sgd
    )
    trainer = transformers.Trainer(Network(), arguments, train_dataset=[{"row": 0}] * 16)
    recipe("transformers", trainer=trainer)
    trainer.train("trainer/checkpoint-2" if resumes else None)
    return trainer.model


def run_rank(rank):
    faulthandler.dump_traceback_later(300, exit=True)
    # The group already exists when the frameworks start, so they never use the address.
    os.environ.update(RANK=str(rank), LOCAL_RANK=str(rank), WORLD_SIZE="2", LOCAL_WORLD_SIZE="2")
    os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT="0")
    store = dist.FileStore("store", 2)
    dist.init_process_group("gloo", store=store, rank=rank, world_size=2, timeout=datetime.timedelta(minutes=3))
    expected = parameters_to_vector(plain_loop().parameters())
    for train in [with_lightning, with_accelerate, with_trainer]:
        for resumes in [False, True]:
            assert torch.equal(parameters_to_vector(train(resumes).parameters()), expected), (train, resumes)
            dist.barrier()
    Path(f"passed-{rank}").touch()


if __name__ == "__main__":
    assert transformers.Trainer  # It is imported lazily; before the fork, that happens only once.
    torch.multiprocessing.start_processes(run_rank, nprocs=2, start_method="fork")
