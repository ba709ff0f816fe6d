"""Long calls show a progress bar, and the package imports only what the methods need."""

import subprocess
import sys

import numpy as np
import pytest

import reproduce
from reproduce.methods import _progress, lpi_gd, max_margin, mspd

X = np.random.default_rng(0).normal(size=(1000, 3))
CALLS = {
    "lpi_gd": lambda: lpi_gd(X[:, 0], lambda x, theta: theta - x, [0]),
    "max_margin": lambda: max_margin(X, X[:, 0] > 0, epochs=2),
    "mspd": lambda: mspd([lambda x: x - 1] * 2, np.ones((2, 2)), dimension=1, radius=1, lipschitz=2, accuracy=0.5),
}


@pytest.mark.filterwarnings("ignore:LPI-GD saves nothing", "ignore:.*SGD still misclassifies")
@pytest.mark.parametrize("name", CALLS)
@pytest.mark.parametrize("place", ["terminal", "notebook", "file"])
def test_only_a_long_call_in_a_terminal_or_notebook_has_a_bar(name, place, capsys, monkeypatch):
    monkeypatch.setattr(sys.stderr, "isatty", lambda: place == "terminal")
    monkeypatch.setitem(sys.modules, "ipykernel", None)
    if place != "notebook":
        monkeypatch.delitem(sys.modules, "ipykernel")
    for delay in (1e9, 0):
        monkeypatch.setattr(_progress, "DELAY_SECONDS", delay)
        CALLS[name]()
        assert (f"{name}: " in capsys.readouterr().err) == (delay == 0 and place != "file")


def test_the_methods_do_not_import_polars():
    code = "import sys, reproduce.methods; assert 'polars' not in sys.modules and 'race' in dir(reproduce)"
    subprocess.run([sys.executable, "-c", code], check=True)
    assert all(getattr(reproduce, name).__name__ == name for name in reproduce.__all__)
