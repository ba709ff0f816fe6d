"""A race runs a user's schedulers, accumulation, validation batches and sparse gradients as their own loop does."""

import itertools
from pathlib import Path

import pytest
from test_plain_loop import (
    SEED,
    STEPS,
    DataLoader,
    F,
    adamw,
    assert_same,
    masked_mean,
    nn,
    pasted,
    perceptron,
    plain_loop,
    race_run,
    squares,
    torch,
    workload,
)

schedulers = torch.optim.lr_scheduler


def recipe_with(build, interval=None):
    def recipe(model, steps):
        optimiser = torch.optim.SGD(model.parameters(), 0.5)
        scheduler = build(optimiser, steps)
        if interval:
            scheduler.interval = interval
        return optimiser, scheduler

    return recipe


def plateau(mode):
    # This threshold makes the decisions depend on the monitored values.
    return lambda it, _: schedulers.ReduceLROnPlateau(it, mode, 0.5, patience=0, threshold=0.3)


def closeness(model, batch):
    return 1 / squares(model, batch)


def epoch_loop(module, period, monitor=None):
    """Steps the scheduler after every `period` steps, with `monitor(model)` if there is one."""
    torch.manual_seed(SEED)
    model = module.model()
    optimiser, scheduler = module.recipe(model, STEPS)
    for step, batch in zip(range(1, STEPS + 1), itertools.cycle(module.batches)):
        optimiser.zero_grad()
        module.loss(model, batch).backward()
        optimiser.step()
        if scheduler and step % period == 0:
            scheduler.step(*[monitor(model).item()] if monitor else [])
    assert scheduler is None or optimiser.param_groups[0]["lr"] < 0.5
    return model


@pytest.mark.parametrize("is_generator", [False, True])
@pytest.mark.parametrize(
    ("build", "interval", "period", "monitor"),
    [
        (lambda it, _: None, None, 1, None),
        (lambda it, steps: schedulers.OneCycleLR(it, 0.5, steps), None, 1, None),
        (lambda it, _: schedulers.StepLR(it, 1, 0.5), "epoch", 3, None),
        (lambda it, _: schedulers.ExponentialLR(it, 0.5), 4, 4, None),
        (plateau("min"), None, 3, squares),
        (plateau("max"), None, 3, closeness),
        (plateau("min"), 2, 2, squares),
    ],
)
def test_a_recipe_steps_its_scheduler_as_its_own_loop_does(runtime, build, interval, period, monitor, is_generator):
    batches = list(torch.randn(5, 8, 4, generator=torch.Generator().manual_seed(1)))
    train, options = batches[:3], {"recipe": recipe_with(build, interval), "metric": closeness}
    module = workload(perceptron, batches=train, validation=batches[3:], higher_is_better=True, **options)
    module.train = (lambda: iter(train)) if is_generator else train
    (tuning,), (scoring,) = (runtime.batches.Half(module.validation, it, lambda: None, None) for it in (False, True))
    model = epoch_loop(module, period, monitor and (lambda model: monitor(model, tuning)))
    run = race_run(runtime, module, "recipe")
    assert_same(run.model, model)
    assert run.end["loss"] == pytest.approx(squares(model, scoring).item())


def test_a_recipe_may_unfreeze_layers_set_modes_and_train_the_criterion(runtime):
    criterion = nn.Linear(1, 1, bias=False)

    def recipe(model, steps):
        model.requires_grad_()[1].eval()
        nn.init.ones_(criterion.weight)
        return adamw(nn.Sequential(model, criterion), steps)

    def build():
        return nn.Sequential(nn.Linear(4, 4).requires_grad_(False), nn.Dropout(), nn.Linear(4, 1))

    module = workload(build, lambda model, batch: squares(nn.Sequential(model, criterion), batch), recipe=recipe)
    assert_same(race_run(runtime, module, "recipe").model, plain_loop(module, recipe))


@pytest.mark.parametrize(
    ("build", "interval", "warning", "about_speedups"),
    [
        (lambda it, steps: schedulers.CosineAnnealingLR(it, steps), None, "", ""),
        (lambda it, steps: schedulers.OneCycleLR(it, 0.1, steps), None, "", ""),
        (plateau("min"), None, "", ""),
        (plateau("max"), None, "negative validation loss", ""),
        (lambda it, steps: schedulers.CosineAnnealingLR(it, steps // 6 + 1), "step", "", ""),
        (lambda it, _: schedulers.ExponentialLR(it, 0.8), "step", "", "cut short"),
        (lambda it, _: schedulers.ExponentialLR(it, 0.8), "epoch", "", "cut short"),
        (lambda it, _: schedulers.OneCycleLR(it, 0.1, STEPS), None, "", "left out"),
        (lambda it, n: schedulers.OneCycleLR(it, 0.1, epochs=n // 10, steps_per_epoch=10), None, "", "left out"),
    ],
)
def test_a_schedule_that_the_race_would_distort_is_named(runtime, build, interval, warning, about_speedups):
    found = inspect_recipe(runtime, build, interval)
    warnings = [it for it in found["warnings"] if "recipe" in it]
    assert len(warnings) == bool(warning) and warning in "".join(warnings)
    assert bool(found["speedup_warning"]) == bool(about_speedups) and about_speedups in (found["speedup_warning"] or "")
    assert found["has_fixed_length"] == (about_speedups == "left out")


def inspect_recipe(runtime, build, interval=None):
    module = workload(perceptron, recipe=recipe_with(build, interval))
    module.validation *= 2
    return runtime.inspecting.inspect_workload(module)


def test_a_schedule_that_may_count_epochs_needs_an_interval(runtime):
    with pytest.raises(runtime.errors.EntryError, match="once per epoch"):
        inspect_recipe(runtime, lambda it, _: schedulers.ExponentialLR(it, 0.8))


def test_a_fixed_cycle_is_blamed_for_a_longer_run(runtime):
    module = workload(perceptron, recipe=recipe_with(lambda it, _: schedulers.OneCycleLR(it, 0.1, STEPS)))
    with pytest.raises(runtime.errors.EntryError, match="40 steps instead of 20.*--no-speedups"):
        race_run(runtime, module, "recipe", budget=40)


def test_accumulation_with_declared_weights_equals_one_large_batch(runtime):
    generator = torch.Generator().manual_seed(0)
    labels = [torch.where(torch.arange(4) < count, count % 3, -100) for count in (1, 4, 0, 3, 2, 2)]
    batches = [(torch.randn(4, 4, generator=generator), it) for it in labels]
    joined = [tuple(map(torch.cat, zip(*batches[start : start + 2]))) for start in (0, 2, 4)]
    module = workload(lambda: nn.Linear(4, 3), masked_mean, train=batches, validation=batches[:1], accumulation=2)
    expected = plain_loop(workload(module.model, lambda model, batch: masked_mean(model, batch)[0], train=joined))
    run = race_run(runtime, module)
    assert_same(run.model, expected, 1e-6)
    assert_same(pasted(module, run.code, 2), expected, 1e-6)


def test_the_batches_of_an_unshuffled_loader_stay_whole(runtime):
    def listwise(model, batch):
        return -model(batch).log_softmax(0)[0, 0]

    rows = torch.randn(38, 4, generator=torch.Generator().manual_seed(0))
    for sampler in (None, range(37, -1, -1)):
        loader = DataLoader(rows, 5, sampler=sampler)
        tuning, scoring = (list(runtime.batches.Half(loader, it, None, None)) for it in (False, True))
        assert sorted(it.tolist() for it in tuning + scoring) == sorted(it.tolist() for it in loader)
        run = race_run(runtime, workload(perceptron, listwise, validation=loader))
        total = sum(len(it) * listwise(run.model, it).item() for it in scoring)
        assert run.end["loss"] == pytest.approx(total / sum(map(len, scoring)))


def test_sorted_classes_reach_both_halves_or_cause_a_warning(runtime):
    def warnings(size):
        loader = DataLoader([(torch.ones(4), row // 32) for row in range(64)], size)
        module = workload(lambda: nn.Linear(4, 2), lambda model, it: F.cross_entropy(model(it[0]), it[1]))
        module.train = module.validation = loader
        return str(runtime.inspecting.inspect_workload(module)["warnings"])

    assert "sorted by class" in warnings(32) and "sorted by class" not in warnings(16)


def factorisation(model, batch):
    return (model((3 * batch).long() % 5).prod(1) - 1).square().mean()


def table(is_sparse=True):
    return nn.Embedding(5, 2, sparse=is_sparse)


def test_sparse_gradients_reach_the_optimisers_that_expect_them(runtime):
    def recipe(model, steps):
        optimiser = torch.optim.SparseAdam(list(model.parameters()), 0.1)
        return optimiser, schedulers.ConstantLR(optimiser, 1)

    module = workload(table, factorisation, recipe=recipe)
    source = "import torch\ndef optimizer(model, steps): return torch.optim.SparseAdam([model.weight], 0.1), None"
    Path("entry.py").write_text(source)
    for run in [race_run(runtime, module, "recipe"), race_run(runtime, module, entry="entry.py")]:
        assert_same(run.model, plain_loop(module, recipe))


def test_sparse_gradients_are_clipped_and_baselines_get_dense_ones(runtime):
    recipe = recipe_with(lambda it, steps: schedulers.CosineAnnealingLR(it, steps))
    module = workload(table, factorisation, recipe=recipe, max_grad_norm=0.2)
    dense = workload(lambda: table(False), factorisation)
    assert_same(race_run(runtime, module, "recipe").model, plain_loop(dense, recipe, max_grad_norm=0.2), 1e-5)
    run, expected = race_run(runtime, module), plain_loop(dense, max_grad_norm=0.2)
    assert_same(run.model, expected, 1e-5)
    assert_same(pasted(module, run.code), expected, 1e-5)
