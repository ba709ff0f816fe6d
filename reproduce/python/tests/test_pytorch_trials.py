"""A race runs a user's optimiser as it is written, or refuses it, whatever the names of its class and arguments."""

import functools

import pytest
from test_race_command import race, refusal, write


@pytest.fixture
def descent(torch):
    """Returns gradient descent, whose subclasses choose where the rate comes from."""

    class Descent(torch.optim.Optimizer):
        def __init__(self, params, lr=0.1):
            super().__init__(params, {"lr": lr})

        def tensors(self):
            return self.param_groups[0]["params"]

        def rate(self, parameter):
            return self.param_groups[0]["lr"]

        def step(self):
            for it in self.tensors():
                it.data -= self.rate(it) * it.grad

    return Descent


def adapt(runtime, cls, **tune):
    return runtime.classes.adapt_class(cls, tune, {name: values[0] for name, values in tune.items()})


def end_of(runtime, cls, **settings):
    """Returns the parameters after a run of 60 gradients."""
    entry = adapt(runtime, cls)
    method = runtime.stepping.as_method(entry["optimizer"], entry["__closure_use__"])
    return method(runtime.trials.Quadratic(60), **settings).tolist()


def test_a_late_ascent_gets_its_gradient_however_it_moves_and_takes_the_closure(runtime, descent):
    class Late(descent):
        count, first = 0, 20

        def shift(self, parameter, change):
            parameter.detach().add_(change)

        def step(self, closure=None):
            self.count += 1
            if self.count >= self.first and closure is not None:
                changes = [0.5 * it.grad for it in self.tensors()]
                list(map(self.shift, self.tensors(), changes))
                closure()
                list(map(self.shift, self.tensors(), [-it for it in changes]))
            super().step()

    class InPlace(Late):
        def shift(self, parameter, change):
            parameter.data.add_(change)

    class Replacing(Late):
        def shift(self, parameter, change):
            parameter.data = parameter.data + change

    class Renamed(InPlace):
        def step(self, evaluate=None):
            super().step(evaluate)

    class Forwarding(InPlace):
        def step(self, *arguments, **keywords):
            super().step(*arguments, **keywords)

    class Requiring(InPlace):
        def step(self, objective):
            super().step(objective)

    class OnMatrices(InPlace):
        def rate(self, parameter):
            assert parameter.ndim == 2
            return super().rate(parameter)

    class NeverOnMatrices(OnMatrices):
        first = 1000

    assert end_of(runtime, OnMatrices, lr=0.1) != end_of(runtime, NeverOnMatrices, lr=0.1)
    expected = end_of(runtime, Late, lr=0.1)
    assert expected != end_of(runtime, descent, lr=0.1)
    for cls in (InPlace, Replacing, Renamed, Forwarding, Requiring):
        assert end_of(runtime, cls, lr=0.1) == expected, cls


def test_a_closure_restores_a_changed_gradient_and_costs_nothing_otherwise(runtime, descent):
    class Calling(descent):
        def step(self, closure):
            self.zero_grad()
            closure()
            super().step()

    class Counting(descent):
        def step(self, epoch=None):
            assert epoch is None or epoch >= 0
            super().step()

    class Clearing(descent):
        def step(self, closure=None):
            for it in self.tensors():
                it.grad.data.zero_()
            closure()
            super().step()

    expected = end_of(runtime, descent, lr=0.1)
    assert end_of(runtime, Calling, lr=0.1) == end_of(runtime, Counting, lr=0.1) == expected
    assert end_of(runtime, Clearing, lr=0.1) != end_of(runtime, descent, lr=0)


@pytest.mark.parametrize("default", [0.1, 1, None])
def test_a_rate_is_tuned_under_any_name(runtime, descent, default):
    class Renamed(descent):
        def __init__(self, params, floor=1e-8, pace=default):
            super().__init__(params, pace or 0.1)

    entry = adapt(runtime, Renamed)
    assert list(entry["TUNE"]) == ["lr"] and "`lr` sets its `pace`" in entry["__traits__"]["note"]
    assert end_of(runtime, Renamed, lr=0.3) == end_of(runtime, descent, lr=0.3)
    assert adapt(runtime, functools.partial(Renamed, pace=0.2))["TUNE"] == {}
    assert list(adapt(runtime, Renamed, pace=[0.1, 0.2])["TUNE"]) == ["pace"]
    with pytest.raises(runtime.errors.EntryError, match='not tuned; add `"pace": '):
        adapt(runtime, Renamed, floor=[1e-8, 1e-6])


def test_a_subclass_may_rename_the_rate_and_pass_on_other_keywords(runtime, descent):
    class Renamed(descent):
        def __init__(self, params, pace=0.1, **keywords):
            super().__init__(params, lr=pace, **keywords)

    assert end_of(runtime, Renamed, lr=0.3) == end_of(runtime, descent, lr=0.3)


def test_the_rate_of_other_layers_follows_the_tuned_one(runtime, descent):
    class Split(descent):
        def __init__(self, params, lr=0.1, for_vectors=0.01):
            super().__init__(params, lr)
            self.ratio = for_vectors / lr

        def rate(self, parameter):
            return super().rate(parameter) * (self.ratio if parameter.ndim == 1 else 1)

    assert end_of(runtime, Split, lr=0.3) == end_of(runtime, descent, lr=0.3)


def test_a_rate_that_the_schedule_misses_is_refused(runtime, descent):
    class Attribute(descent):
        def __init__(self, params, lr=0.1):
            super().__init__(params, lr)
            self.kept = lr

        def rate(self, parameter):
            return self.kept

    class Partly(Attribute):
        def rate(self, parameter):
            return self.kept if parameter.ndim > 1 else self.param_groups[0]["lr"]

    class Resetting(Attribute):
        def rate(self, parameter):
            self.param_groups[0]["lr"] = self.kept
            return self.kept

    class Caching(descent):
        def rate(self, parameter):
            return self.state[parameter].setdefault("rate", super().rate(parameter))

    class Inverse(Attribute):
        def __init__(self, params, smoothness=10):
            super().__init__(params)
            self.kept = 1 / smoothness

    for cls in (Attribute, Partly, Resetting, Caching, Inverse):
        with pytest.raises(runtime.errors.EntryError, match="schedule does not reach"):
            adapt(runtime, cls)

    def scheduled(model, steps, size):
        return Attribute(model.parameters(), size)

    with pytest.raises(runtime.errors.EntryError, match="`size` sets"):
        runtime.trials.try_function(scheduled, {"size": 0.01})
    runtime.trials.try_function(lambda *arguments: (scheduled(*arguments, 0.01), None), {})


def test_a_tiny_rate_is_no_reason_for_a_refusal(runtime, torch):
    for cls in (torch.optim.LBFGS, torch.optim.SGD):
        assert list(adapt(runtime, cls, lr=[1e-7])["TUNE"]) == ["lr"]


def test_a_rate_without_an_argument_is_refused(runtime, descent):
    class Fixed(descent):
        def __init__(self, params):
            super().__init__(params, 0.1)

    with pytest.raises(runtime.errors.EntryError, match="no argument sets"):
        adapt(runtime, Fixed)


def test_a_class_that_chooses_its_steps_races_and_its_note_claims_no_schedule(runtime, torch, descent):
    class Decaying(descent):
        def step(self):
            super().step()
            self.param_groups[0]["lr"] *= 0.99

    class Normalised(descent):
        def __init__(self, params, floor=1e-12):
            super().__init__(params, None)
            self.floor = floor

        def rate(self, parameter):
            return 0.01 / (parameter.grad.norm() + self.floor)

    class Distance(descent):
        """Distance over gradients (Ivgi, Hinder and Carmon 2023), for each layer."""

        def __init__(self, params, guess=1e-4):
            super().__init__(params, None)
            self.starts = {it: (it.detach().clone(), guess, 0) for it in self.tensors()}

        def rate(self, parameter):
            start, radius, squares = self.starts[parameter]
            radius, squares = max(radius, (parameter.data - start).norm()), squares + parameter.grad.square().sum()
            self.starts[parameter] = start, radius, squares
            return radius / squares.sqrt()

    for cls, tuned in ((Decaying, ["lr"]), (torch.optim.Rprop, ["lr"]), (Normalised, []), (Distance, [])):
        entry = adapt(runtime, cls)
        assert list(entry["TUNE"]) == tuned and "warms up" not in entry["__traits__"]["note"], cls


def test_a_bug_is_shown_and_no_other_optimiser_takes_over_its_layers(runtime, descent):
    class DistributedHessian(descent):
        def rate(self, parameter):
            return super().rate(parameter) if parameter.ndim > 1 else self.misspelt

    class OnlyMatrices(descent):
        def __init__(self, params, lr=0.1):
            super().__init__(params, lr)
            if any(it.ndim != 2 for it in self.tensors()):
                raise ValueError("only matrices")

        def rate(self, parameter):
            return self.misspelt

    class Differentiating(descent):
        def step(self, closure=None):
            if closure is not None:
                closure().backward()
            super().step()

    with pytest.raises(RuntimeError, match="does not require grad"):
        adapt(runtime, Differentiating)
    with pytest.raises(AttributeError, match="misspelt"):
        adapt(runtime, DistributedHessian)
    with pytest.raises(runtime.errors.EntryError, match=r"(?s)only matrices.*misspelt"):
        adapt(runtime, OnlyMatrices)


COUNTING = """
    import torch
    calls = []
    def optimizer(model, steps):
        calls.append(steps)
        assert len(calls) == 1
        return torch.optim.SGD(model.parameters(), 0.01)
"""


def test_the_program_shows_a_librarys_error_and_its_trials_leave_no_trace(torch, fast_start):
    assert "SparseAdam does not support dense gradients" in refusal("optimisers", "torch.optim:SparseAdam")
    assert race(write("counting.py", COUNTING), "--baselines=adam", "--set=problem=quadratic")["comparisons"]


HIDDEN_RATE = """
    import torch
    class Hidden(torch.optim.Optimizer):
        def __init__(self, params, exponent=-3):
            super().__init__(params, {})
            self.size = 10**exponent
        def step(self):
            for it in self.param_groups[0]["params"]:
                it.data -= self.size * it.grad
"""


def test_a_class_whose_rate_is_not_found_races_with_a_warning(torch, fast_start):
    entry = write("hidden.py", HIDDEN_RATE) + ":Hidden"
    warnings = race("optimisers", entry, "--baselines=adam", "--set=problem=quadratic")["warnings"]
    assert any("No learning rate of" in warning for warning in warnings), warnings
