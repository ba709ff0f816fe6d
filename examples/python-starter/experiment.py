"""SGD with and without iterate averaging on f(x) = ‖x‖²/2, with noisy gradients."""

import numpy as np

import worker


def descent(cell: worker.Cell, method: str, step_size: float, steps: int) -> None:
    """Runs one cell of the experiment `descent`. The arguments after `cell` are its axes in paper.toml."""
    rng = np.random.default_rng(cell.seeds["noise"])
    x, average = np.ones(20), np.zeros(20)
    for step in range(1, steps + 1):
        with cell.timed():  # the method's own work, which `--time` measures
            x -= step_size * (x + rng.standard_normal(20))
            if method == "averaged":
                average += (x - average) / step
        if step in cell.checkpoints:
            answer = average if method == "averaged" else x
            cell.at(step, loss=np.sum(answer**2) / 2)  # the last bits of `@` would depend on the processor


if __name__ == "__main__":
    worker.serve(descent)
