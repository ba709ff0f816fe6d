"""Exponents and smoothness of constructed weights, and the checkpoint readers."""

import json
import os
import re
from pathlib import Path

import numpy as np
import pytest
from safetensors.numpy import save_file
from scipy import stats

from reproduce import InputError
from reproduce.methods import depth_scaling, layer_smoothness, read_layers

DEPTHS = [16, 32, 64, 128, 256]


def smooth(depth):
    return np.sin(np.arange(depth)[:, None] / depth + np.arange(100))


def noise(depth):
    return np.random.default_rng(depth).normal(size=(depth, 100))


@pytest.mark.parametrize(
    ("weights", "alpha", "beta", "regime"),
    [
        (smooth, 1, 0, "neural ODE"),
        (np.ones, 1, 0, "neural ODE"),
        (smooth, 0.7, 0.2, "linear ODE"),
        (smooth, 1, 0.5, "identity"),
        (smooth, 0.5, 0, "unbounded"),
        (noise, 0, 0.5, "diffusive"),
        (noise, 1, 0, "rough"),
    ],
)
def test_regimes(weights, alpha, beta, regime):
    fit = depth_scaling((weights(depth) / depth**beta for depth in DEPTHS), scale=lambda depth: depth**-alpha)
    assert (fit.alpha.value, fit.beta.value) == pytest.approx((alpha, beta), abs=0.05)
    assert fit.regime == regime


def test_two_models_decide_nothing():
    fit = depth_scaling([smooth(8), smooth(16)])
    assert fit.regime == "inconclusive" and fit.beta.high == np.inf


@pytest.mark.parametrize("count", [3, 4, 40])
def test_intervals_agree_with_scipy(count):
    fit = depth_scaling({depth: noise(depth) for depth in range(2, 2 + count)})
    line = stats.linregress(np.log(fit.depths), np.log(fit.measurements["maximum norm"]))
    assert fit.beta[1:] == pytest.approx(stats.t.interval(0.95, count - 2, -line.slope, line.stderr), rel=1e-5)


def test_a_constant_scale():
    models = [np.ones(depth) / depth for depth in DEPTHS]
    fit = depth_scaling(models, scale=0.5)
    assert fit.measurements["scale"].tolist() == [0.5] * len(DEPTHS)
    assert (fit.alpha.value, fit.beta.value) == pytest.approx((0, 1))


def test_the_shuffles_are_those_of_a_plain_loop():
    layers, rng = np.random.default_rng(0).normal(size=(40, 3)), np.random.default_rng(5)
    mean = 2 * len(layers) * layers.var(axis=0).sum()
    control = [(np.diff(rng.permutation(layers), axis=0) ** 2).sum() / mean for _ in range(2000)]
    result = layer_smoothness(list(layers), shuffles=2000, seed=5)
    assert result.shuffled == pytest.approx(np.quantile(control, [0.025, 0.975]), rel=1e-12)
    assert result.p_value == (1 + np.sum(np.array(control) <= result.roughness)) / 2001


def test_the_plot_shows_the_fit():
    figure = depth_scaling([np.ones(depth) / depth for depth in DEPTHS]).plot("fit.png")
    points, line = figure.axes[1].lines
    np.testing.assert_allclose(points.get_xydata(), line.get_xydata())
    assert Path("fit.png").is_file()


def test_smoothness_of_a_line_and_of_noise():
    line = layer_smoothness(100 + np.arange(4))
    assert line.roughness == pytest.approx(6 / (4 * 5))
    assert line.p_value == pytest.approx(2 / 24, abs=0.01)  # Only the reversed order is as smooth.
    control = layer_smoothness(noise(30))
    assert control.shuffled[0] < control.roughness < control.shuffled[1] < 1.1


def test_shards_are_read_in_numerical_order():
    for shard in range(2):
        save_file({f"h.{k}.w": np.full(2, k, np.float16) for k in range(shard, 12, 2)}, f"{shard}.safetensors")
    assert [layer[0] for layer in read_layers(".", "h.*.w")] == list(range(12))
    save_file({"h.0.w": np.ones(2)}, "other.safetensors")
    with pytest.raises(InputError, match="several files contain h.0.w"):
        read_layers(".", "h.*.w")


@pytest.mark.parametrize(
    ("names", "pattern", "missing"),
    [
        ("h.0.w h.1.w h.4.w h.5.w", "h.*.w", "h.2.w"),
        ("h.4.w h.5.w h.6.w", "h.*.w", "h.3.w"),
        ("h.0.w h.0.b h.1.b h.2.w h.2.b", "h.*.w", "h.1.w"),
        ("h.0.w h.1.w h.2.b", "h.*.w", "h.2.w"),
        ("s.0.0.w s.0.1.w s.1.0.w s.1.1.w s.1.3.w", "s.*.*.w", "s.1.2.w"),
        ("s.0.0.w s.1.0.w s.3.0.w", "s.*.*.w", "s.2.*.w"),
    ],
)
def test_missing_layers_are_reported(names, pattern, missing):
    with pytest.warns(UserWarning, match=re.escape(f"{missing} is missing")) as caught:
        read_layers(dict.fromkeys(names.split(), 1), pattern)
    assert caught[0].filename == __file__


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("numbers", [[0, 1, 2], [1, 2, 3], [0, 2, 4], [1, 4, 7], [3, 6, 9]])
def test_evenly_numbered_layers_are_complete(numbers):
    assert len(read_layers({f"{k}.w": 1 for k in numbers}, "*.w")) == 3


def test_a_missing_last_shard_is_reported():
    files = {f"h.{k}.w": f"model-0000{k + 1}-of-00003.safetensors" for k in range(3)}
    for name in ["h.0.w", "h.1.w"]:
        save_file({name: np.ones(2)}, files[name])
    for source, found in [(".", 2), (files["h.0.w"], 1)]:
        with pytest.warns(UserWarning, match=f"only {found} of 3 shards"):
            read_layers(source, "h.*.w")
    Path("model.safetensors.index.json").write_text(json.dumps({"weight_map": files}))
    with pytest.raises(InputError, match="00003-of-00003.safetensors is missing"):
        read_layers(".", "h.*.w")
    save_file({"h.2.w": np.ones(2)}, files["h.2.w"])
    save_file({name: np.ones(2) for name in files}, "consolidated.safetensors")
    assert len(read_layers(".", "h.*.w")) == 3


def test_tied_layers_keep_their_depth(torch):
    from safetensors.torch import save_model

    layers = [torch.nn.Linear(2, 2) for _ in range(4)]
    model = torch.nn.Sequential(*(layers[k // 2] for k in range(8)))
    save_model(model, "model.safetensors")
    np.testing.assert_array_equal(read_layers("model.safetensors", "*.weight"), read_layers(model, "*.weight"))


@pytest.mark.parametrize("save", [np.savez, np.savez_compressed])
@pytest.mark.parametrize("name", ["model.npz", "model.ckpt"])
def test_numpy_archives(save, name):
    with open(name, "wb") as file:
        save(file, *smooth(12), settings={"pickled": "but not read"})
    np.testing.assert_array_equal(read_layers(name, "arr_*"), smooth(12))
    with pytest.raises(InputError, match=r"try 'arr_\*'"):
        read_layers(name, "arr.*")
    with pytest.raises(InputError, match="pickled objects are not loaded"):
        read_layers(name, "settings")


def test_all_forms_of_a_model_agree(torch):
    from safetensors.torch import save_model

    model = torch.nn.Sequential(*(torch.nn.Linear(2, 2) for _ in range(3))).bfloat16()
    save_model(model, "model.safetensors")
    torch.save(model.state_dict(), "model.pt")
    for source in [model, model.state_dict(), "model.safetensors", Path("model.pt")]:
        np.testing.assert_array_equal(read_layers(source, "*.weight"), [layer.weight.tolist() for layer in model])


def test_a_checkpoint_is_not_executed(torch):
    class MakesFolder:
        def __reduce__(self):
            return os.mkdir, ("executed",)

    torch.save({"0.weight": MakesFolder()}, "model.pt")
    with pytest.raises(InputError, match="model.pt.*execute code"):
        read_layers("model.pt", "*.weight")
    assert not Path("executed").exists()


@pytest.mark.parametrize(
    ("model", "cause"),
    [
        ({"h.0.weight": 1}, r"try 'h\.\*\.weight'"),
        ({"h.0.w": [1], "h.1.w": [1, 2]}, r"h.1.w has shape \(2,\)"),
        ({"h.0.w": 1, "h.1.w": np.nan}, "h.1.w contains NaN"),
        ({"h.0.w": 0, "h.1.w": 0}, "are zero"),
        ({"h.0.w": 1}, "at least 2 layers"),
        ({"h.0.w": 1, "h.1.w": 2}, "use layer_smoothness"),
        ("absent.safetensors", "no such file"),
        ("damaged.safetensors", "damaged.safetensors: not a readable"),
        ("damaged.npz", "damaged.npz: not a readable"),
        ("model.h5", "model.h5: not a safetensors, .npz or `torch.save` file"),
    ],
)
def test_bad_input(model, cause):
    for name in ["damaged.safetensors", "damaged.npz", "model.h5"]:
        Path(name).write_text("version 1")
    with pytest.raises(InputError, match=cause):
        depth_scaling([model], "h.*.w")
