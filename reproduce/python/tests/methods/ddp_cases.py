"""Runs every `check_` function here, in `ddp_options` and in `ddp_discards` on each rank of two processes, and then of four."""

import copy
import datetime
import faulthandler
import gc
import json
import pickle
import warnings
from pathlib import Path

import ddp_discards
import ddp_options
import numpy as np
import pytest
import torch
import torch._dynamo  # DDP imports this lazily; before the fork, that happens only once.
import torch.distributed as dist
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks.default_hooks import fp16_compress_wrapper
from torch.nn.parallel import DistributedDataParallel
from torch.nn.utils import parameters_to_vector, vector_to_parameters

from reproduce import InputError
from reproduce.methods import ErrorFeedback, TopKState, top_k_hook

RATE, SIZE, K = 0.1, 216, 11
SMALL_BUCKETS = 1e-4
CHECK_SECONDS = 300


def network(dtype):
    # The layers have equal shapes, so that a permuted residual would still fit.
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(8, 8), nn.Tanh(), nn.Linear(8, 8), nn.Tanh(), nn.Linear(8, 8)).to(dtype)


def loss(model, step, rank):
    x = torch.randn(4, 8, generator=torch.Generator().manual_seed(10 * step + rank)).to(next(model.parameters()).dtype)
    return (model(x) - x.sin()).square().mean()


class Training:
    def __init__(self, density=0.05, dtype=torch.float32, scaler=None, momentum=0, state=None, **options):
        self.model = DistributedDataParallel(network(dtype), **{"bucket_cap_mb": SMALL_BUCKETS, **options})
        self.optimiser = torch.optim.SGD(self.model.parameters(), lr=RATE, momentum=momentum)
        self.scaler = scaler or torch.amp.GradScaler("cpu", enabled=False)
        self.group, self.bucket_counts = options.get("process_group"), []
        if density is not None:
            self.state = state or TopKState(density, scaler=scaler, process_group=self.group)
            self.model.register_comm_hook(self.state, self.hook)

    def hook(self, state, bucket):
        if bucket.is_last():
            self.bucket_counts.append(bucket.index() + 1)
        return top_k_hook(state, bucket)

    def run(self, steps, factor=1.0):
        """Trains, checks that the replicas are identical, and returns their parameters."""
        for step in steps:
            self.scaler.scale(factor * loss(self.model, step, dist.get_rank())).backward()
            self.scaler.step(self.optimiser)
            self.scaler.update()
            self.optimiser.zero_grad()
        own = parameters_to_vector(self.model.parameters()).detach().double()
        replicas = [torch.empty_like(own) for _ in range(dist.get_world_size(self.group))]
        dist.all_gather(replicas, own, group=self.group)
        assert all(torch.equal(own, replica) for replica in replicas)
        return own


def recursion(steps, ranks):
    """Returns the paper's iterate, from the `ErrorFeedback` that is tested against Rust."""
    model, workers = network(torch.float64), {rank: ErrorFeedback(K, SIZE) for rank in ranks}
    x = parameters_to_vector(model.parameters()).detach().numpy()
    for step in range(steps):
        vector_to_parameters(torch.tensor(x), model.parameters())
        for rank, worker in workers.items():
            gradient = parameters_to_vector(torch.autograd.grad(loss(model, step, rank), model.parameters()))
            indices, values = worker.compress(RATE, gradient)
            x[indices] -= values / len(workers)
    return x


def check_the_recursion_survives_rebuilt_buckets(rank, ranks):
    training = Training(dtype=torch.float64)
    np.testing.assert_allclose(training.run(range(40)), recursion(40, range(ranks)), rtol=0, atol=1e-13)
    assert training.bucket_counts[0] < training.bucket_counts[-1]


def check_the_bucket_layout_changes_nothing(rank, ranks):
    expected = Training(bucket_cap_mb=25).run(range(8))
    for options in [{}, {"gradient_as_bucket_view": True}, {"find_unused_parameters": True}, {"static_graph": True}]:
        assert torch.equal(Training(**options).run(range(8)), expected), options


def check_density_one_is_plain_ddp(rank, ranks):
    expected, training = Training(None).run(range(8)), Training(1)
    assert torch.equal(training.run(range(8)), expected)
    assert training.state.bytes_sent == training.state.dense_bytes
    # This sends every entry too, but with its index.
    np.testing.assert_allclose(Training(0.9999).run(range(8)), expected, rtol=0, atol=1e-6)


def check_the_bytes(rank, ranks):
    training = Training()
    training.run(range(3))
    assert training.state.bytes_sent == 3 * 8 * K * (ranks - 1)
    assert training.state.dense_bytes == 3 * 2 * 4 * SIZE * (ranks - 1) / ranks
    training.state.density = 1
    training.run([3])
    assert not training.state.state_dict()["residual"].any()


def check_a_restart_is_exact(rank, ranks):
    first, parts = Training(momentum=0.9), ["model", "optimiser", "state"]
    first.run(range(5))
    torch.save({part: getattr(first, part).state_dict() for part in parts}, f"rank-{rank}.pt")
    expected, sent = first.run(range(5, 10)), first.state.bytes_sent
    for restarted in [Training(), Training(bucket_cap_mb=25), Training(find_unused_parameters=True), first]:
        for part, saved in torch.load(f"rank-{rank}.pt", weights_only=True).items():
            getattr(restarted, part).load_state_dict(saved)
        assert torch.equal(restarted.run(range(5, 10)), expected)
        assert restarted.state.bytes_sent == sent
    if rank > 0:
        with pytest.raises(InputError, match="from rank 0.*one state per rank"):
            TopKState().load_state_dict(torch.load("rank-0.pt", weights_only=True)["state"])


def check_a_saved_density_never_replaces_another_silently(rank, ranks):
    first = Training()
    first.run([0])
    saved, state = first.state.state_dict(), TopKState(0.5)
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        TopKState(0.05).load_state_dict(saved)
        state.load_state_dict(saved, density=0.5)
    assert state.density == 0.5 and state.state_dict()["residual"].equal(saved["residual"])
    with pytest.warns(UserWarning, match=r"0.05, replaces 0.5; .*load_state_dict\(saved, density=0.5\)"):
        state.load_state_dict(saved)
    assert state.density == 0.05


def check_delayed_parameters_bypass_the_hook(rank, ranks):
    module, expected, state = network(torch.float32), network(torch.float32), TopKState(0.25)
    # The backward pass reaches the last layer before the first.
    delay = {"delay_all_reduce_named_params": [("4.weight", module[4].weight)]}
    model = DistributedDataParallel(module, **delay, param_to_hook_all_reduce=module[0].weight)
    model.register_comm_hook(state, top_k_hook)
    with pytest.warns(UserWarning, match="without compression.*param_to_hook_all_reduce"):
        loss(model, 0, rank).backward()
    dist.barrier()  # DDP does not wait for the delayed all-reduce.
    (sum(loss(expected, 0, other) for other in range(ranks)) / ranks).backward()
    torch.testing.assert_close(module[4].weight.grad, expected[4].weight.grad)
    dist.all_reduce(residual := state.state_dict()["residual"])
    sent, whole = ([it.grad for it in each.parameters() if it is not each[4].weight] for each in (module, expected))
    torch.testing.assert_close(parameters_to_vector(sent) + residual / ranks, parameters_to_vector(whole))
    assert state.dense_bytes == 2 * 4 * SIZE * (ranks - 1) / ranks
    assert state.bytes_sent == (2 * (SIZE - 64) + 2 * 4 * 64 / ranks) * (ranks - 1)


def check_a_pickled_state_resumes(rank, ranks):
    first = Training(process_group=dist.new_group())
    first.run(range(3))
    weights, pickled = copy.deepcopy(first.model.state_dict()), pickle.dumps(first.state)
    restarted = Training(state=pickle.loads(pickled))
    restarted.model.load_state_dict(weights)
    assert torch.equal(restarted.run(range(3, 6)), first.run(range(3, 6)))

    dist.broadcast_object_list(of_rank_0 := [pickled])
    with pytest.raises((InputError, RuntimeError), match=r"state_dict\(\)"):
        Training(state=pickle.loads(of_rank_0[0])).run([0])
    with pytest.raises((InputError, RuntimeError), match="set state.scaler again"):
        Training(state=copy.deepcopy(TopKState(scaler=torch.amp.GradScaler("cpu")))).run([0])


def check_a_restart_may_change_the_memory_format(rank, ranks):
    def step(memory_format, state, factor):
        torch.manual_seed(0)
        model = DistributedDataParallel(nn.Conv2d(3, 4, 2).to(memory_format=memory_format))
        model.register_comm_hook(state, top_k_hook)
        x = torch.randn(2, 3, 5, 5, generator=torch.Generator().manual_seed(rank))
        (factor * model(x).square().sum()).backward()
        return model.module.weight.grad.contiguous()

    def residual(memory_format, saved):
        state = TopKState(1)
        state.load_state_dict(saved, density=1)
        return step(memory_format, state, 0)

    for formats in [(torch.contiguous_format, torch.channels_last), (torch.channels_last, torch.contiguous_format)]:
        state = TopKState(0.1)
        expected = step(formats[0], TopKState(1), 1) - step(formats[0], state, 1)
        saved, unpickled = state.state_dict(), pickle.loads(pickle.dumps(state))
        unpickled.density = 1
        torch.testing.assert_close(residual(formats[1], saved), expected)
        torch.testing.assert_close(step(formats[1], unpickled, 0), expected)
        del saved["strides"]  # As in version 0.4.
        torch.testing.assert_close(residual(formats[0], saved), expected)


def check_a_checkpoint_of_version_0_2_loads(rank, ranks):
    # That version stored the parts in the order of DDP's first buckets, which group equal dtypes.
    parts = torch.arange(40.0).view(5, 8)
    saved = {"rank": rank, "world_size": ranks, "density": 0.01, "shapes": [[8]] * 5, "bytes_sent": 1, "dense_bytes": 2}
    saved["residual"] = parts[[0, 1, 3, 2, 4]].flatten()
    model, state = DistributedDataParallel(ddp_options.Linear(ddp_options.MIXED)), TopKState()
    model.register_comm_hook(state, top_k_hook)
    for _ in ["before the first step", "after it"]:
        state.load_state_dict(saved)
        model.zero_grad()
        (0 * model(0, rank, ddp_options.USAGE["all"])).backward()
        assert state.state_dict()["residual"].tolist() == [*range(39), 0]


def check_a_changing_loss_scale_changes_nothing(rank, ranks):
    results = []
    for scaler in [None, torch.amp.GradScaler("cpu", init_scale=4, growth_interval=2)]:
        training = Training(scaler=scaler)
        training.run(range(3))
        training.state.density = 1
        results.append(training.run([3]))
    assert torch.equal(*results)
    scaler = torch.amp.GradScaler("cpu", init_scale=4, growth_interval=2)
    assert torch.equal(Training(scaler=scaler).run(range(10)), Training().run(range(10)))
    assert scaler.get_scale() == 128


def check_an_overflow_on_one_rank_skips_one_step(rank, ranks):
    expected = Training().run([0, 1, 2, 4, 5, 6])
    for overflow, density in [(np.inf, 0.05), (np.nan, 0.05), (np.inf, 1)]:
        training = Training(scaler=torch.amp.GradScaler("cpu"))
        training.run([0, 1, 2])
        bias = training.model.module[2].bias
        poison = torch.tensor([0.0] * 7 + [overflow if rank == 1 else 0.0])
        with bias.register_hook(poison.add):
            training.state.density = density
            training.run([3])
            training.state.density = 0.05
        assert torch.equal(training.run([4, 5, 6]), expected)


def check_gradient_accumulation(rank, ranks):
    training = Training()
    for step in range(4):
        with training.model.no_sync():
            (0.5 * loss(training.model, step, rank)).backward()
        result = training.run([step], factor=0.5)
    assert torch.equal(result, Training().run(range(4)))


def check_half_precision_has_a_single_precision_residual(rank, ranks):
    training = Training(dtype=torch.bfloat16)
    start = training.run([])
    assert torch.cosine_similarity(training.run(range(20)) - start, Training().run(range(20)) - start, dim=0) > 0.9
    assert training.state.state_dict()["residual"].dtype == torch.float32


def check_subgroups(rank, ranks):
    group, _ = dist.new_subgroups(ranks // 2)
    for state in [None, TopKState(0.05)]:
        result = Training(dtype=torch.float64, state=state, process_group=group).run(range(5))
        np.testing.assert_allclose(result, recursion(5, dist.get_process_group_ranks(group)), rtol=0, atol=1e-13)


def check_a_wrapped_hook_finds_its_model_among_frozen_objects(rank, ranks):
    training, state = Training(None), TopKState(0.05)
    wrapped = fp16_compress_wrapper(top_k_hook)
    training.model.register_comm_hook(None, lambda _, bucket: wrapped(state, bucket))
    gc.freeze()
    np.testing.assert_allclose(training.run(range(3)), Training().run(range(3)), rtol=0, atol=1e-4)


def check_an_unused_parameter_loses_nothing(rank, ranks):
    class Branches(nn.Module):
        def __init__(self):
            super().__init__()
            self.branches = nn.ParameterList([torch.zeros(4), torch.zeros(4)])

        def forward(self, branch):
            return self.branches[branch].sum()

    model, state = DistributedDataParallel(Branches(), find_unused_parameters=True), TopKState(0.25)
    model.register_comm_hook(state, top_k_hook)
    optimiser = torch.optim.SGD(model.parameters(), lr=1)
    for step in range(6):
        optimiser.zero_grad()
        model(step % 2).backward()
        optimiser.step()
    assert (state.state_dict()["residual"] - parameters_to_vector(model.parameters())).tolist() == [3] * 8


def check_misuse_is_named(rank, ranks):
    training, loaded = Training(), TopKState()
    training.run([0])
    loaded.load_state_dict(training.state.state_dict())
    for state, sparse, cause in [
        (training.state, False, "another model"),
        (loaded, False, "other parameter shapes"),
        (None, False, "registered with a TopKState"),
        (TopKState(), True, "sparse=False"),
    ]:
        model = DistributedDataParallel(nn.Embedding(3, 2, sparse=sparse))
        model.register_comm_hook(state, top_k_hook)
        with pytest.raises((InputError, RuntimeError), match=cause):
            model(torch.tensor([0])).sum().backward()


def check_all_ranks_refuse_what_would_hang(rank, ranks):
    for cause, density, options in [
        ("equal on all ranks", 0.5 if rank else 1, {}),
        ("equal on all ranks", 0.5 if rank else 0.25, {}),
        ("skip_all_reduce_unused_params", 0.5, {"find_unused_parameters": True, "skip_all_reduce_unused_params": True}),
    ]:
        with pytest.raises((InputError, RuntimeError), match=cause):
            Training(density, **options).run([0])


def run_rank(rank, ranks):
    gc.freeze()  # Shortens the hook's search for each new model.
    store = dist.FileStore(f"store-{ranks}", ranks)
    dist.init_process_group("gloo", store=store, rank=rank, world_size=ranks, timeout=datetime.timedelta(minutes=3))
    names = {**globals(), **vars(ddp_options), **vars(ddp_discards)}
    checks = {name: check for name, check in names.items() if name.startswith("check_")}
    for check in checks.values():
        # The group's time-out does not end a wait for a future.
        faulthandler.dump_traceback_later(CHECK_SECONDS, exit=True)
        check(rank, ranks)
    dist.barrier()
    Path(f"passed-{rank}-of-{ranks}.json").write_text(json.dumps(list(checks)))


if __name__ == "__main__":
    for count in [2, 4]:
        torch.multiprocessing.start_processes(run_rank, (count,), count, start_method="fork")
