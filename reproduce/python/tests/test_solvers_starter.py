"""The Lasso benchmark of `new --python --solvers`. No test here reads how long anything takes."""

import json
import re
import runpy
from pathlib import Path

import numpy as np
import pytest
from released import succeed

pytest.importorskip("sklearn")

EXAMPLE = Path(__file__).parents[3] / "examples/python-solvers"

DIRECT = """
@iterative
def direct(problem, report):
    report(Lasso(problem.lam, fit_intercept=False, tol=1e-12).fit(problem.A, problem.b).coef_)


@iterative
def loose(problem, report):
    for _ in range(15):
        report(np.zeros(problem.A.shape[1]))
"""


@pytest.fixture
def lasso(monkeypatch):
    """Returns the names in the starter's problem.py."""
    monkeypatch.syspath_prepend(EXAMPLE)
    return runpy.run_path(str(EXAMPLE / "problem.py"), run_name="__main__")


def test_the_minimum_of_an_orthogonal_design_is_that_of_soft_thresholding(lasso):
    # With A = 2I and n = 4, f(x) = ‖x − b/2‖²/2 + λ‖x‖₁, whose minimum is the Huber loss of b/2.
    problem = lasso["Problem"](2 * np.eye(4), np.array([6.0, -4.0, 1.0, 0.0]), 1.0)
    assert problem.minimum() == pytest.approx(2.5 + 1.5 + 0.125)
    assert problem.lower_bound(np.zeros(4)) < problem.minimum() < problem.value(np.zeros(4))


@pytest.mark.parametrize("text", ["", "1,2\n3,4\n5,7\n", "a;b\n1;2\n3;4\n", "a,b\n1,nan\n3,4\n", "a,b\n1,2\n3,2\n"])
def test_an_unclear_table_is_refused_by_its_name(lasso, text):
    Path("mine.csv").write_text(text)
    with pytest.raises(ValueError, match=r"mine\.csv: expected"):
        lasso["read_table"]("mine.csv")


def test_each_kind_of_solver_is_added_as_one_function_and_timed_on_a_table():
    succeed("new lasso --python --solvers")
    examples = re.findall(r"```python\n(.*?)```", Path("lasso/README.md").read_text(), re.DOTALL)
    with Path("lasso/solvers.py").open("a") as file:
        file.write("\n\n".join([*examples, DIRECT]))
    rng = np.random.default_rng(0)
    features = rng.normal(size=(40, 5))
    table = np.column_stack([features, features @ np.arange(5) + rng.normal(size=40)])
    np.savetxt("mine.csv", table, delimiter=",", header="a,b,c,d,e,y", comments="")

    methods = "ista,fista,lbfgsb,coordinate-descent,averaged-ista,random-descent,direct,loose"
    settings = f"--set data=file:mine.csv --set penalty=0.1 --set method={methods}"
    run = json.loads(succeed(f"--root lasso run --time=1 --jobs 1 --json {settings}"))
    rows = [row for row in run["papers"][0]["table"] if row["metric"] == "seconds-needed"]
    assert [row["axis.method"] for row in rows] == methods.split(",")
    assert [row["axis.method"] for row in rows if row["median"] == "inf"] == ["loose"]
    page = Path(run["reports"], "lasso")
    assert "target 1e-6" in next(page.glob("figures/*suboptimality.svg")).read_text()
    assert "without a prediction" not in (page / "README.md").read_text()
