"""The Lasso benchmark of `new --python --solvers`. No test here reads how long anything takes."""

import bz2
import json
import re
import runpy
from pathlib import Path

import numpy as np
import polars as pl
import pytest
from released import succeed

pytest.importorskip("sklearn")

EXAMPLE = Path(__file__).parents[3] / "examples/python-solvers"

OTHERS = """
@iterative
def direct(problem, report):
    report(Lasso(problem.lam, fit_intercept=False, tol=1e-12).fit(problem.A, problem.b).coef_.reshape(-1, 1))


@iterative
def loose(problem, report):
    for _ in range(15):
        report(np.zeros(problem.A.shape[1]))


@iterative
def rescaling(problem, report):
    problem.A /= 2
    problem.b /= 2
    problem.lam /= 4
    ista(problem, report)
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


@pytest.fixture
def read():
    return runpy.run_path(str(EXAMPLE / "datafiles.py"))["read"]


@pytest.mark.parametrize(
    "text",
    [
        "a,b,y\n1.5,0,3\n4,1,6\n",
        "1.5,0,3\n4,1,6\n",
        "# a,b,y\n1.5,0,3\n4,1,6\n",
        "# Measured in May\n1.5,0,3\n4,1,6\n",
        "# a b y\n1.5e0  0 3\n  4 1 6\n",
        '"a","b","y"\n"1.5","0","3"\n"4","1","6"\n',
        "\ufeffa, b, y\r\n1.5, False, 3\r\n\r\n4, True, 6\r\n\r\n",
        "a;b;y\n1,5;0;3\n4;1;6\n",
        "a\tb\ty\n1.5\t0\t3\n4\t1\t6\n",
        "a,b,y,\n1.5,0,3,\n4,1,6,\n",
        ",a,b,y\nfirst,1.5,0,3\nsecond,4,1,6\n",
        ",0,1,2\n0,1.5,0,3\n1,4,1,6\n",
    ],
)
def test_the_usual_forms_of_a_table_give_the_same_numbers(read, text):
    Path("mine.txt").write_bytes(text.encode())
    features, response = read("mine.txt")
    assert (features.tolist(), response.tolist()) == ([[1.5, 0], [4, 1]], [3, 6])


def test_a_parquet_file_has_a_chosen_response_and_no_index(read):
    pl.DataFrame({"y": [3, 6], "a": [1.5, 4], "b": [False, True], "__index_level_0__": [7, 9]}).write_parquet("mine")
    features, response = read("mine:label=y")
    assert (features.tolist(), response.tolist()) == ([[1.5, 0], [4, 1]], [3, 6])
    with pytest.raises(ValueError, match="mine: expected a column `z`, but found y, a, b"):
        read("mine:label=z")


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("", "rows of numbers"),
        ("a,b,y\n1,2,3\n4,nan,6\n", "row 2 of the column `b`, but found `nan`"),
        ("a,b,y\n1,,3\n4,5,6\n", "row 1 of the column `b`, but found nothing"),
        ("a,b,y\n1,2,3\n4,5,3\n", "a response that varies"),
        ("1 1:2 2:inf\n0 2:1\n", "finite numbers"),
    ],
)
def test_an_unusable_file_is_refused_with_its_name(read, text, problem):
    Path("mine.csv").write_text(text)
    with pytest.raises(ValueError, match=rf"mine\.csv: expected .*{problem}"):
        read("mine.csv")


def test_a_compressed_libsvm_file_stays_sparse_like_the_problem_of_the_warm_up(lasso):
    Path("mine.bz2").write_bytes(bz2.compress(b"1 1:2 900:1\n-1 2:3\n0.5 1:1\n"))
    problem, _ = lasso["load"]("file:mine.bz2", 0.1, 0)
    assert (problem.A.shape, problem.A.nnz) == ((3, 900), 4)
    small = lasso["tiny"](True)
    assert (type(small.A), small.A.indices.dtype) == (type(problem.A), problem.A.indices.dtype)


def test_each_kind_of_solver_is_added_as_one_function_and_ranked_on_a_table():
    succeed("new lasso --python --solvers")
    readme = Path("lasso/README.md").read_text()
    with Path("lasso/solvers.py").open("a") as file:
        file.write("\n\n".join([*re.findall(r"```python\n(.*?)```", readme, re.DOTALL), OTHERS]))
    [case] = re.findall(r"```toml\n(.*?)```", readme, re.DOTALL)
    others = '{ method = ["random-descent", "direct", "loose", "rescaling"] },'
    manifest = Path("lasso/paper.toml")
    text = manifest.read_text().replace("\n]\ntune = [", f'\n{case}{others}\n]\ntune = ["relaxation", ')
    manifest.write_text(text.replace("quick = 5000", "quick = 200"))

    rng = np.random.default_rng(0)
    features = rng.normal(size=(40, 5))
    table = np.column_stack([features @ np.arange(5) + rng.normal(size=40), features])
    np.savetxt("lasso/mine.csv", table, delimiter=",", header="y,a,b,c,d,e")

    settings = "--set data=file:lasso/mine.csv:label=y --set penalty=0.1"
    run = json.loads(succeed(f"--root lasso run --time=1 --jobs 1 --json {settings}"))
    rows = run["papers"][0]["table"]
    ranks = {row["axis.method"]: row.get("rank") for row in rows if row["metric"] == "seconds-needed"}
    assert len(ranks) == 10
    assert [method for method, rank in ranks.items() if rank is None] == ["loose"]
    steps = {row["axis.method"]: row["median"] for row in rows if row["metric"] == "steps-needed"}
    assert steps["rescaling"] == steps["ista"] > 1
    page = Path(run["reports"], "lasso")
    assert "target 10⁻⁶" in next(page.glob("figures/*suboptimality.svg")).read_text()
    assert "Does it hold" not in (page / "README.md").read_text()
