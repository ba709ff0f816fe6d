"""A race's run on a user's model equals the plain PyTorch loop with the same settings."""

import dataclasses
import functools
import itertools
import random
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest

torch = pytest.importorskip("torch")
nn, F, DataLoader = torch.nn, torch.nn.functional, torch.utils.data.DataLoader

STEPS, SEED = 20, 3
SETTINGS = {"rate": 0.02, "momentum": 0.8}
OPTIONS = {"weight_decay": 0.1, "max_grad_norm": 0.2, "accumulation": 2}


def race_run(runtime, module, baseline="adamw", entry=None, values=(), **changes):
    """Returns the result of one scored run, with its model and its code."""
    header = {"seed": SEED, "batch_seed": 5, "method_seed": 7, "budget": STEPS, "is_final": True, "files": {}}
    header.update(validates_start=True, checkpoints=[{"step": step, "limit": None} for step in (1, 9)])
    header.update(baseline=None if entry else baseline, settings=SETTINGS, entry=entry, **changes)
    method, code = runtime.serving.method_of(header, values, runtime.workload.Options.of(module))
    training = runtime.training.Training(module, header, lambda loss: None)
    return SimpleNamespace(**training.run(method), model=training.model, code=code(training))


def adamw(model, steps, weight_decay=0):
    optimiser = torch.optim.AdamW(model.parameters(), 0.02, betas=(0.8, 0.99), weight_decay=weight_decay)
    return optimiser, torch.optim.lr_scheduler.LambdaLR(optimiser, lambda t: min((t + 1) / 2, (steps - t) / 18))


def plain_loop(module, recipe=adamw, prepare=lambda model: None, accumulation=1, max_grad_norm=None):
    torch.manual_seed(SEED)
    model, batches = module.model(), itertools.cycle(module.train)
    prepare(model)
    optimiser, scheduler = recipe(model, STEPS)
    for step in range(STEPS):
        torch.manual_seed((~5 - step) % 2**63)  # The race's dropout masks.
        optimiser.zero_grad()
        for _ in range(accumulation):
            loss = module.loss(model, next(batches)) / accumulation
            loss.backward()
        if max_grad_norm:
            nn.utils.clip_grad_norm_(model.parameters(), max_grad_norm)
        optimiser.step()
        scheduler.step()
    return model.eval()


def pasted(module, code, accumulation=1):
    """Returns the model that the code to paste trains, with the race's dropout masks."""

    def batches():
        for number, batch in enumerate(itertools.cycle(module.train)):
            if number % accumulation == 0:
                torch.manual_seed((~5 - number // accumulation) % 2**63)
            yield batch

    torch.manual_seed(SEED)
    model = module.model()
    exec(code, {"model": model, "loss": module.loss, "batches": batches()})  # noqa: S102
    return model


def assert_same(model, expected, tolerance=0):
    torch.testing.assert_close(model.state_dict(), expected.state_dict(), rtol=0, atol=tolerance)


def squares(model, batch):
    return (model(batch) - batch.flatten(1)[:, :1]).square().mean()


def workload(model, loss=squares, shape=(8, 4), **more):
    batches = list(torch.randn(7, *shape, generator=torch.Generator().manual_seed(0)))
    variables = {"model": model, "loss": loss, "train": batches[1:], "validation": batches[:1], "steps": STEPS}
    return SimpleNamespace(**{**variables, **more})


def perceptron():
    return nn.Sequential(nn.Linear(4, 4), nn.Tanh(), nn.Linear(4, 1))


def backbone():
    return nn.Sequential(nn.Linear(4, 4, bias=False), nn.BatchNorm1d(4), nn.Dropout(0.2))


def convolutional(memory_format=torch.channels_last):
    layers = nn.Conv2d(2, 3, 2, bias=False), nn.BatchNorm2d(3), nn.Tanh(), nn.Flatten(), nn.Linear(12, 1)
    return nn.Sequential(*layers).to(memory_format=memory_format)


def tied():
    model = nn.Sequential(nn.Embedding(5, 4), nn.TransformerEncoderLayer(4, 2, 8), nn.Linear(4, 5))
    model[2].weight = model[0].weight
    return model


def next_token(model, batch):
    tokens = (3 * batch).long() % 5
    return F.cross_entropy(model(tokens[:-1]).flatten(0, 1), tokens[1:].flatten(), ignore_index=0)


def derivative(model, batch):
    x = batch.clone().requires_grad_()
    return (torch.autograd.grad(model(x).sum(), x, create_graph=True)[0] - x.cos()).square().mean()


class KeepsFirstInEval(nn.Sequential):
    def train(self, mode=True):
        super().train(mode)[0].eval()
        return self


def partly_frozen():
    model = nn.Sequential(backbone().eval(), backbone())
    model[0][2].train()
    return model


MODELS = {
    "dropout and batch normalisation": workload(backbone),
    "channels last": workload(convolutional, shape=(8, 2, 3, 3)),
    "frozen backbone": workload(lambda: nn.Sequential(backbone().requires_grad_(False).eval(), nn.Linear(4, 1))),
    "pretrained": workload(lambda: backbone().eval(), prepare=nn.Module.train),
    "pretrained and frozen": workload(
        lambda: nn.Sequential(backbone().requires_grad_(False), backbone()).eval(),
        prepare=lambda model: model.train()[0][1].eval(),
    ),
    "one layer trains in a frozen block": workload(partly_frozen),
    "own modes": workload(lambda: KeepsFirstInEval(backbone(), nn.Linear(4, 1)), prepare=KeepsFirstInEval.train),
    "time first": workload(lambda: nn.LSTM(1, 1), lambda m, x: F.mse_loss(m(x[:-1])[0], x[1:]), (9, 4, 1)),
    "tied transformer": workload(tied, next_token),
    "autograd in the loss": workload(perceptron, derivative),
    "negative loss": workload(perceptron, lambda m, x: squares(m, x) - 9),
    "double precision": workload(lambda: perceptron().double(), lambda m, x: squares(m, x.double())),
    "complex": workload(
        lambda: nn.Sequential(nn.Linear(4, 4, dtype=torch.cfloat), nn.Linear(4, 4, dtype=torch.cfloat)),
        lambda m, x: (m(x + 0j) - 1j).abs().square().mean(),
    ),
}


@pytest.mark.parametrize("name", MODELS)
def test_adamw_gives_the_weights_statistics_and_loss_of_the_plain_loop(runtime, name):
    module = MODELS[name]
    run, model = race_run(runtime, module), plain_loop(module, prepare=getattr(module, "prepare", id))
    assert_same(run.model, model)
    assert_same(pasted(module, run.code), model, 1e-6)
    assert run.end["loss"] == pytest.approx(module.loss(model, module.validation[0]).item(), rel=1e-6)


def test_weight_decay_clipping_and_accumulation_are_those_of_the_plain_loop(runtime):
    module = workload(backbone, **OPTIONS)
    model = plain_loop(module, functools.partial(adamw, weight_decay=0.1), accumulation=2, max_grad_norm=0.2)
    assert_same(race_run(runtime, module).model, model)


@pytest.mark.parametrize("name", ["adamw", "lion", "muon", "nesterov", "schedule-free", "soap", "strong-adam", "class"])
@pytest.mark.parametrize("is_convolutional", [False, True])
def test_the_code_to_paste_trains_like_the_race(runtime, name, is_convolutional):
    pytest.importorskip("pytorch_optimizer"), pytest.importorskip("schedulefree")
    module = workload(lambda: nn.Sequential(nn.Linear(4, 4), nn.Tanh(), nn.Linear(4, 4)), **OPTIONS)
    if is_convolutional:
        module = workload(lambda: convolutional(torch.contiguous_format).eval(), shape=(8, 2, 3, 3), **OPTIONS)
    Path("sgd.py").write_text("import functools, torch\noptimizer = functools.partial(torch.optim.SGD, nesterov=True)")
    run = race_run(runtime, module, name, "sgd.py" if name == "class" else None, [0.05, 1])
    model = pasted(module, run.code, 2)
    if name == "soap" and is_convolutional:
        assert "Unlike the baseline" in run.code
    else:
        # The published versions of Muon compute in bfloat16.
        assert_same(run.model, model, 5e-3 if name == "muon" else 1e-4)


def test_every_baseline_trains_complex_weights(runtime):
    for name in runtime.baselines.BASELINES:
        run = race_run(runtime, MODELS["complex"], name)
        assert run.end["loss"] < 0.9 * run.start["loss"], name


def test_a_matrix_class_updates_convolutions_in_any_memory_format(runtime):
    layouts = (torch.channels_last, torch.contiguous_format)
    modules = [workload(functools.partial(convolutional, it), shape=(8, 2, 3, 3)) for it in layouts]
    assert_same(*(race_run(runtime, it, entry="torch.optim:Muon", values=[0.02, 1]).model for it in modules), 5e-3)


def test_a_batch_is_one_function_and_the_method_keeps_its_own_random_numbers(runtime):
    def draw():
        return np.random.rand() + random.random() + np.random.default_rng().random() + torch.rand(()).item()

    it = runtime.workload.Workload(workload(perceptron, lambda m, x: draw() * squares(m, x)), 0, 0, True, lambda: None)
    batches = it.next_batches()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(np.random.bit_generator, "randbits", runtime.seeding.ENTROPY.getrandbits)
        losses, draws = zip(*((it.backward(batches, number), draw()) for number in (0, 1, 0)))
    assert losses[0] == losses[2] != losses[1] and len(set(draws)) == 3


def masked_mean(model, batch):
    losses = F.cross_entropy(model(batch[0]), batch[1], reduction="none")
    return losses.sum() / (batch[1] >= 0).sum(), (batch[1] >= 0).sum()


@pytest.mark.parametrize("loss", [lambda model, batch: nn.CrossEntropyLoss()(model(batch[0]), batch[1]), masked_mean])
def test_validation_averages_over_tokens_and_skips_masked_batches(runtime, loss):
    batches = [(torch.randn(4, 4), torch.where(torch.arange(4) < count % 3, 1, -100)) for count in range(24)]
    module = workload(lambda: nn.Linear(4, 3), loss, validation=batches, metric=masked_mean, higher_is_better=False)
    it = runtime.workload.Workload(module, 0, 0, True, lambda: None)
    x, y = map(torch.cat, zip(*it.half))
    assert {int((labels >= 0).sum()) for _, labels in it.half} == {0, 1, 2}
    assert [it.validation_loss(), it.validation_metric()[0]] == pytest.approx(
        [F.cross_entropy(it.model(x), y).item()] * 2
    )
    it.function = lambda model, batch: masked_mean(model, batch)[0]
    assert np.isnan(it.validation_loss()) and it.validation_loss(is_start=True) == it.validation_loss()


def test_the_standard_error_of_equal_batches_is_that_of_their_mean(runtime):
    pairs = [(1.0, 5), (2.0, 5), (6.0, 5), (float("nan"), 0)]
    assert runtime.workload.standard_error(pairs) == pytest.approx((7 / 3) ** 0.5)


def test_a_metric_can_read_all_batches_at_once(runtime):
    def rows(model, batches):
        return len(torch.cat(list(batches)))

    module = workload(perceptron, validation=DataLoader(torch.ones(32, 4), 4), metric=rows, higher_is_better=True)
    assert race_run(runtime, module).end["metric"] == 16


def test_the_split_makes_no_batch_of_one(runtime):
    for count in (count for count in range(2, 50) if count % 8 != 1):
        halves = (runtime.batches.Half(DataLoader(range(count), 8, True), it, None, None) for it in (False, True))
        assert min(len(batch) for half in halves for batch in half) > 1


def test_a_function_may_draw_one_batch_or_never_end(runtime):
    def get_batch():
        x = torch.randn(2, 4)
        return x, x[:, :1]

    for source in (get_batch, lambda: iter(get_batch, None)):
        module = workload(
            perceptron, lambda m, batch: F.mse_loss(m(batch[0]), batch[1]), train=source, validation=source
        )
        run = race_run(runtime, module)
        assert run.end["loss"] < 0.7 * run.start["loss"]


def test_a_trial_stops_at_the_first_limit_that_it_exceeds(runtime):
    run = race_run(runtime, workload(perceptron), checkpoints=[{"step": 5, "limit": 99}, {"step": 10, "limit": 0}])
    assert (run.stopped_at, len(run.curve), hasattr(run, "end")) == (10, 2, False)


def test_batches_move_to_a_device_as_pytorch_documents(runtime):
    @dataclasses.dataclass(frozen=True)
    class Batch:
        packed: object
        rest: dict

    batch = Batch(nn.utils.rnn.pack_sequence([torch.ones(2)]), {"scale": [torch.tensor(1.0), "text"]})
    moved = runtime.batches.moved(batch, torch.device("meta"))
    assert moved.packed.data.is_meta and moved.rest["scale"][0].is_meta
    assert moved.packed.batch_sizes.is_cpu and batch.packed.data.is_cpu


def test_the_fingerprint_sees_one_changed_number_in_a_later_batch(runtime):
    module = workload(perceptron)
    with pytest.raises(runtime.errors.EntryError, match="single batch"):
        runtime.inspecting.inspect_workload(module)
    module.validation *= 2
    first = runtime.inspecting.inspect_workload(module)
    assert runtime.inspecting.inspect_workload(module)["fingerprint"] == first["fingerprint"]
    module.train[-1][0, 0] += 1e-5
    assert runtime.inspecting.inspect_workload(module)["fingerprint"] != first["fingerprint"]
