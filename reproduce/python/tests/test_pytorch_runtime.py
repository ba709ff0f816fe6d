"""The PyTorch parts of the race runtime, imported into this process."""

from __future__ import annotations

import functools
import types
from pathlib import Path
from typing import Any

import numpy as np
import pytest

ROOT = Path(__file__).parents[3]


class Linear:
    """The problem of races/networks/tests/reference.rs, in double precision."""

    budget = 24

    def __init__(self, torch: Any, layers: list[tuple[str, tuple[int, ...]]]) -> None:
        self.torch, self.spent, self.index = torch, 0, torch.arange(23, dtype=torch.float64)
        self.sizes = [int(np.prod(shape)) for _, shape in layers]
        self.model = torch.nn.ParameterList()
        for (kind, shape), start in zip(layers, (1 - self.index**2 / 128).split(self.sizes)):
            self.model.append(start.reshape(shape).clone())
            self.model[-1].kind = kind
        self.parameters = list(self.model)

    def point(self) -> Any:
        return self.torch.cat([it.detach().flatten() for it in self.parameters])

    def backward(self, batch: int) -> Any:
        i, self.spent = self.index, self.spent + 1
        gradient = (1 + i % 7) * self.point() / 4 - (i - 11) / 16 + ((3 * batch + i * i + batch * i) % 11 - 5) / 10
        for parameter, part in zip(self.parameters, gradient.split(self.sizes)):
            parameter.grad = part.reshape(parameter.shape).clone()
        return self.torch.tensor(0.0)


LAYERS = [("matrix", (3, 3)), ("matrix", (2, 3)), ("head", (3, 2)), ("bias", (2,))]
SQUARE_LAYERS = [("matrix", (3, 3)), ("head", (3, 3)), ("bias", (5,))]


@pytest.mark.parametrize("name", ["adamw", "nesterov", "lion", "schedule-free", "muon", "soap", "strong-adam"])
def test_a_baseline_matches_the_reference_of_its_rust_version(runtime: Any, torch: Any, name: str) -> None:
    rows = (ROOT / "races/networks/tests/reference.csv").read_text(encoding="utf-8").splitlines()
    _, layers, tolerance, expected = next(row for row in rows if row.startswith(name)).split(",")
    task = Linear(torch, SQUARE_LAYERS if layers == "square" else LAYERS)
    runtime.stepping.optimise(task, runtime.baselines.BASELINES[name], {"rate": 0.05, "momentum": 0.8})
    assert task.point().tolist() == pytest.approx([float(it) for it in expected.split()], abs=float(tolerance))


def test_a_class_gets_the_search_and_policy_of_the_baselines(runtime: Any, torch: Any) -> None:
    entry = runtime.classes.adapt_class(functools.partial(torch.optim.AdamW), {}, {})
    assert entry["TUNE"] == {"lr": ("log", 1e-6, 100), "momentum": [0.6, 0.8, 0.9, 0.95, 0.98]}
    group = entry["optimizer"](Linear(torch, LAYERS).model, 24, lr=0.05, momentum=0.8)[0].param_groups[0]
    assert (group["lr"], group["betas"], group["weight_decay"]) == (0.05, (0.8, 0.999), 0)
    assert "rate only" in runtime.classes.adapt_class(torch.optim.Adagrad, {}, {})["__traits__"]["note"]


def test_the_class_of_lion_equals_the_baseline(runtime, torch):
    cls = pytest.importorskip("pytorch_optimizer").Lion
    ours, theirs = Linear(torch, LAYERS), Linear(torch, LAYERS)
    runtime.stepping.optimise(ours, runtime.baselines.BASELINES["lion"], {"rate": 0.05, "momentum": 0.8})
    runtime.stepping.optimise(theirs, runtime.classes.ClassFactory(cls), {"lr": 0.05, "momentum": 0.8})
    assert theirs.point().tolist() == pytest.approx(ours.point().tolist())


def test_slow_averages_fit_the_run_unless_the_user_fixes_them(runtime):
    cls = pytest.importorskip("pytorch_optimizer").AdEMAMix

    def arguments(steps, **fixed):
        found = runtime.classes.ClassFactory(functools.partial(cls, **fixed)).arguments(steps, {"momentum": 0.6})
        return found["betas"], found.get("alpha"), found["t_alpha_beta3"]

    assert arguments(100) == ((0.6, 0.99, 0.98), 2, 100)
    assert arguments(10**6) == ((0.6, 0.999, 0.9999), None, 10**6)
    assert arguments(100, betas=(0.6, 0.5, 0.4), alpha=8) == ((0.6, 0.5, 0.4), 8, 100)


def test_every_class_of_pytorch_descends_or_is_refused(runtime: Any, torch: Any) -> None:
    names = {name for name, it in vars(torch.optim).items() if isinstance(it, type)} - {"Optimizer", "SparseAdam"}
    assert len(names) > 10
    for name in sorted(names):
        entry = runtime.classes.adapt_class(getattr(torch.optim, name), {}, {})
        problem = runtime.trials.Quadratic(24)
        method = runtime.stepping.as_method(entry["optimizer"], entry["__closure_use__"])
        distances = [np.linalg.norm(problem.start - problem.target)]
        distances.append(np.linalg.norm(method(problem, lr=1e3 * entry["TUNE"]["lr"][1]) - problem.target))
        assert distances[1] < distances[0], name

    class Wrapper:
        def __init__(self, params: Any, base_optimizer: Any) -> None: ...
        def step(self) -> None: ...

    for cls, reason in ((Wrapper, "wraps another"), (dict, "no `step`")):
        with pytest.raises(runtime.errors.EntryError, match=reason):
            runtime.classes.adapt_class(cls, {}, {})


@pytest.mark.parametrize("moves_through_data", [False, True])
def test_a_closure_at_another_point_costs_a_gradient_of_the_same_batch(
    runtime: Any, torch: Any, moves_through_data: bool
) -> None:
    task = Linear(torch, LAYERS)
    changes = []

    class Perturbing:
        param_groups: tuple[object, ...] = ()

        def step(self, closure: Any = None) -> None:
            first = task.parameters[0]
            before = float(first.grad[0, 0])
            (first.data if moves_through_data else first.detach()).add_(4)
            closure()
            changes.append(float(first.grad[0, 0]) - before)

    runtime.stepping.optimise(task, lambda model, steps: Perturbing(), {})
    assert changes == pytest.approx([1] * 12)


def test_a_transposed_layer_has_the_layout_of_pytorch(runtime: Any) -> None:
    layers = [runtime.problems.Layer("a.b", "matrix", (2, 3), slice(0, 6), True)]
    problem = types.SimpleNamespace(budget=1, start=np.arange(6.0), layers=layers, gradient=lambda x, _: (0.0, 2 * x))
    task = runtime.stepping.OracleTask(problem)
    task.backward(0)
    ((name, weights),) = task.model.named_parameters()
    assert (name, weights.tolist(), weights.is_contiguous()) == ("a.b", [[0, 3], [1, 4], [2, 5]], True)
    assert weights.grad.equal(2 * weights) and task.point().tolist() == list(range(6))


def test_kinds_follow_the_modules(runtime: Any, torch: Any) -> None:
    nn = torch.nn
    model = nn.Sequential(nn.Embedding(5, 4), nn.Conv1d(4, 4, 1), nn.LayerNorm((2, 4)), nn.Linear(4, 5, bias=False))
    model[1].bias.requires_grad = False
    model.position = nn.Parameter(torch.zeros(1, 2, 4))
    kinds = {name: it.kind for name, it in runtime.layers.label_parameters(model).items()}
    expected = {"0.weight": "embedding", "1.weight": "matrix", "2.weight": "gain", "2.bias": "bias", "3.weight": "head"}
    assert kinds == {**expected, "position": "embedding"}

    tied = nn.Sequential(nn.Embedding(5, 4), nn.Linear(4, 4, bias=False), nn.Linear(4, 5, bias=False))
    tied[2].weight = tied[0].weight
    assert [it.kind for it in runtime.layers.label_parameters(tied).values()] == ["embedding", "matrix"]


def sources(torch: Any) -> dict[str, Any]:
    rows, loader = torch.arange(21), torch.utils.data.DataLoader
    return {
        "shuffled": loader(rows, 4, shuffle=True),
        "own generator": loader(rows, 4, shuffle=True, generator=torch.Generator()),
        "workers": loader(rows, 4, shuffle=True, num_workers=1, persistent_workers=True),
        "function": lambda: iter(torch.randperm(21).split(4)),
        "NumPy": lambda: np.array_split(np.random.permutation(21), 6),
    }


def test_the_halves_partition_the_validation_data(runtime: Any, torch: Any) -> None:
    for name, source in sources(torch).items():
        halves = [runtime.batches.Half(source, is_final, lambda: None, lambda _: False) for is_final in (False, True)]
        tuning, scoring = ([int(row) for batch in half for row in batch] for half in halves)
        assert sorted(tuning + scoring) == list(range(21)) and abs(len(tuning) - len(scoring)) <= 3, name


def test_training_batches_depend_only_on_the_seed(runtime: Any, torch: Any) -> None:
    def rows(source: Any, seed: int, draws: int) -> list[int]:
        runtime.seeding.seed_globals(seed)
        stream = runtime.batches.Stream(source, seed, lambda _: False)
        found: list[int] = []
        while len(found) < 42:
            found += stream.next().tolist()
            torch.rand(draws), np.random.rand(draws)
        stream.close()
        return found

    for name, source in sources(torch).items():
        first = rows(source, 1, 0)
        assert first == rows(source, 1, 5) != rows(source, 1000, 0), name
        assert sorted(first[:21]) == sorted(first[21:]) and first[:21] != first[21:], name
