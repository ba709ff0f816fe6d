"""What a peer says of the work that it does."""

from dataclasses import dataclass


@dataclass(frozen=True)
class Work:
    """One cell of an experiment at size quick, and the number by which both programs are compared."""

    experiment: str
    cell: str
    """Its axes, as `cargo reproduce show PAPER/EXPERIMENT --cells` prints them."""
    metric: str
    """A column of the committed table of this experiment."""
    within: float
    """How far the peer's number may be from the committed median, as a share of it: its random numbers are others."""
    replicates: int = 1
    """How many are measured together: short ones differ in length."""
