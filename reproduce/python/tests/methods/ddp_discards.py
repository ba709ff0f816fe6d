"""Checks that a backward pass whose gradients are discarded leaves no trace in the hook."""

import itertools
import pickle

import torch
from torch import nn
from torch.nn.parallel import DistributedDataParallel
from torch.nn.utils import parameters_to_vector

from reproduce.methods import TopKState, top_k_hook


def train(rank, actions, update="optimiser", set_to_none=True, **options):
    """Repeats a loop, and returns the weights, the residual and the sum of the gradients that were read.

    The actions are: `a` and `b`, two passes; `x`, a pass to be discarded; `z`, `zero_grad()`; `s`, an update of all
    weights; `1` and `2`, an update of one layer; `r`, a reading of the gradients.
    """
    torch.manual_seed(0)
    module = nn.Sequential(nn.Linear(4, 8), nn.Tanh(), nn.Linear(8, 2)).double()
    model, state = DistributedDataParallel(module, **options), TopKState(0.05)
    model.register_comm_hook(state, top_k_hook)
    parts = {"s": model, "1": module[0], "2": module[2]} if update == "optimiser" else {}
    optimisers = {name: torch.optim.SGD(part.parameters(), lr=0.1) for name, part in parts.items() if name in actions}
    total = 0
    for step, action in itertools.product(range(4), actions):
        if action in "abx":
            seed = 1000 * ord(action) + 10 * step + rank
            model(torch.randn(3, 4, generator=torch.Generator().manual_seed(seed)).double()).square().sum().backward()
        elif action == "z":
            model.zero_grad(set_to_none)
        elif action == "r":
            total += parameters_to_vector(it.grad for it in model.parameters())
        elif update == "optimiser":
            optimisers[action].step()
        else:
            for parameter in model.parameters():
                parameter.data -= 0.1 * parameter.grad
    residual = state.state_dict()["residual"]
    assert residual.any() and residual.equal(pickle.loads(pickle.dumps(state)).state_dict()["residual"])
    return parameters_to_vector(model.parameters()).detach(), residual, torch.as_tensor(total)


def assert_equal(found, expected, case):
    assert all(one.equal(other) for one, other in zip(found, expected)), case


def check_discarded_passes_change_nothing(rank, ranks):
    expected = train(rank, "zas")
    for actions in ["zasx", "zaszx", "zxzas", "zasxzxx"]:
        for options in [{}, {"set_to_none": False, "gradient_as_bucket_view": True}]:
            assert_equal(train(rank, actions, **options), expected, (actions, options))
    assert_equal(train(rank, "zabsx"), train(rank, "zabs"), "after accumulation")


def check_discarded_passes_without_an_optimiser(rank, ranks):
    expected = train(rank, "zas", "by hand")
    for actions in ["zasx", "zaszx"]:
        assert_equal(train(rank, actions, "by hand"), expected, actions)
    assert_equal(train(rank, "zarx"), train(rank, "zar"), "at fixed weights")


def check_each_optimiser_keeps_its_own_passes(rank, ranks):
    # The second layer's gradients of `a` are discarded, and so are the first layer's of `b`.
    _, residual, _ = train(rank, "za1zb2za1")
    _, later, _ = train(rank, "za1zb2za1zx")
    assert residual.equal(later)
    assert residual[:40].any() and residual[40:].any()


def check_accumulation_without_no_sync_loses_nothing(rank, ranks):
    class Constant(nn.Module):
        def __init__(self):
            super().__init__()
            # No entry of the second gradient is large enough to be sent.
            self.parts = nn.ParameterList([torch.zeros(4), torch.zeros(4)])

        def forward(self):
            return 64 * self.parts[0].sum() + self.parts[1].sum()

    for has_optimiser, set_to_none in itertools.product([True, False], repeat=2):
        model, state = DistributedDataParallel(Constant()), TopKState(0.25)
        model.register_comm_hook(state, top_k_hook)
        optimiser = torch.optim.SGD(model.parameters(), lr=1) if has_optimiser else None
        for _ in range(3):
            model.zero_grad(set_to_none)
            model().backward()
            model().backward()
            if optimiser:
                optimiser.step()
            else:
                for parameter in model.parameters():
                    parameter.data -= parameter.grad
        total = state.state_dict()["residual"] - parameters_to_vector(model.parameters())
        assert total.tolist() == [6 * 64] * 4 + [6] * 4, (has_optimiser, set_to_none)
