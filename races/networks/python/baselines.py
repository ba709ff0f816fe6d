"""The built-in optimisers for a user's PyTorch model. `src/baselines` documents the algorithms."""

from __future__ import annotations

import math
from typing import Any, Callable

import torch
from _race.layers import as_real

BETA_2 = 0.99
EPSILON = 1e-8
MAX_NORM = 0.25

STRONG_BETA_2 = 0.95
# NAdam's momentum is constant if its schedule decays at once.
MOMENTUM_DECAY = 1e6

NEWTON_SCHULZ = (3.4445, -4.7750, 2.0315)
NEWTON_SCHULZ_STEPS = 5

SOAP_BETA_2 = 0.95
SOAP_FREQUENCY = 10
SOAP_MAX_ORDER = 10_000


def trainable(model: Any) -> list[Any]:
    return [parameter for parameter in model.parameters() if parameter.requires_grad]


def is_matrix(parameter: Any) -> bool:
    """Returns whether a tensor has several rows and columns, with all axes but the first flattened."""
    return bool(parameter.ndim > 1 and 1 < len(parameter) < parameter.numel())


def widened(tensor: Any) -> Any:
    """Returns a tensor in at least single precision."""
    return tensor.to(torch.promote_types(tensor.dtype, torch.float32))


class Optimiser:
    """An optimiser that updates one parameter at a time. Weight decay has the form of the authors' code."""

    def __init__(self, parameters: list[Any], rate: float, momentum: float, weight_decay: float) -> None:
        self.param_groups: list[dict[str, Any]] = [{"params": parameters, "lr": rate}]
        self.beta, self.weight_decay = momentum, weight_decay
        self.state: dict[Any, Any] = {}

    def step(self) -> None:
        (group,) = self.param_groups
        with torch.no_grad():
            for parameter in group["params"]:
                if parameter.grad is not None:
                    x = as_real(parameter)
                    x.grad = as_real(parameter.grad)
                    if parameter not in self.state:
                        self.state[parameter] = self.initial_state(x)
                    self.update(x, self.state[parameter], group["lr"])

    def initial_state(self, parameter: Any) -> Any:
        return torch.zeros_like(parameter)

    def update(self, x: Any, state: Any, rate: float) -> None:
        raise NotImplementedError

    def shrink(self, x: Any, rate: float) -> None:
        if self.weight_decay:
            x.mul_(1 - rate * self.weight_decay)

    def penalised(self, direction: Any, x: Any) -> Any:
        return direction.add_(x, alpha=self.weight_decay) if self.weight_decay else direction


class Nesterov(Optimiser):
    def step(self) -> None:
        torch.nn.utils.clip_grad_norm_(self.param_groups[0]["params"], MAX_NORM)
        super().step()

    def update(self, x: Any, state: Any, rate: float) -> None:
        state.mul_(self.beta).add_(self.penalised(x.grad, x))
        x.sub_(x.grad.add_(state, alpha=self.beta), alpha=rate)


class Lion(Optimiser):
    def update(self, x: Any, state: Any, rate: float) -> None:
        self.shrink(x, rate)
        x.sub_(x.grad.lerp(state, self.beta**2).sign_(), alpha=rate)
        state.lerp_(x.grad, 1 - self.beta)


class ScheduleFree(Optimiser):
    """The parameters hold y during training, and x after `eval`."""

    def initial_state(self, parameter: Any) -> Any:
        return {"z": parameter.clone(), "v": torch.zeros_like(parameter), "steps": 0, "total_weight": 0.0}

    def update(self, x: Any, state: Any, rate: float) -> None:
        state["steps"] += 1
        state["total_weight"] += rate * rate
        weight = rate * rate / state["total_weight"]
        state["v"].mul_(BETA_2).addcmul_(x.grad, x.grad, value=1 - BETA_2)
        direction = x.grad.div_(state["v"].div(1 - BETA_2 ** state["steps"]).sqrt_().add_(EPSILON))
        direction = self.penalised(direction, x)
        # The update of y = βx + (1 − β)z, with x eliminated.
        x.lerp_(state["z"], weight).sub_(direction, alpha=rate * (1 - self.beta * (1 - weight)))
        state["z"].sub_(direction, alpha=rate)

    def train(self) -> None:
        """Does nothing: a run starts with y = x, and never resumes."""

    def eval(self) -> None:
        for parameter, state in self.state.items():
            as_real(parameter).lerp_(state["z"], 1 - 1 / self.beta)


class Muon(Optimiser):
    def update(self, x: Any, state: Any, rate: float) -> None:
        state.lerp_(x.grad, 1 - self.beta)
        matrix = widened(x.grad.lerp(state, self.beta)).flatten(1)
        is_tall = matrix.shape[0] > matrix.shape[1]
        wide = (matrix.T if is_tall else matrix) / matrix.norm().clamp(min=1e-7)
        a, b, c = NEWTON_SCHULZ
        for _ in range(NEWTON_SCHULZ_STEPS):
            gram = wide @ wide.T
            wide = torch.addmm(wide, torch.addmm(gram, gram, gram, beta=b, alpha=c), wide, beta=a)
        self.shrink(x, rate)
        x.sub_((wide.T if is_tall else wide).reshape(x.shape), alpha=rate * 0.2 * math.sqrt(max(matrix.shape)))


class SoapState:
    """Adam's moments in the eigenbases of a matrix's two preconditioners. A vector has no bases."""

    def __init__(self, parameter: Any) -> None:
        gradient = widened(parameter.grad)
        self.steps = -1
        self.preconditioners: list[Any] = []
        self.bases: list[Any] = []
        if is_matrix(gradient) and max(gradient.flatten(1).shape) <= SOAP_MAX_ORDER:
            gradient = gradient.flatten(1)
            left, _, right = torch.linalg.svd(gradient)
            self.bases = [left, right.T]
            self.preconditioners = [torch.zeros_like(basis) for basis in self.bases]
        self.m, self.v = torch.zeros_like(gradient), torch.zeros_like(gradient)

    def forward(self, matrix: Any) -> Any:
        return self.bases[0].T @ matrix @ self.bases[1] if self.bases else matrix

    def back(self, matrix: Any) -> Any:
        return self.bases[0] @ matrix @ self.bases[1].T if self.bases else matrix

    def refine(self) -> None:
        """Sorts the eigenvectors and takes one step of orthogonal iteration."""
        m = self.back(self.m)
        for axis, preconditioner in enumerate(self.preconditioners):
            product = preconditioner @ self.bases[axis]
            ranking = (product * self.bases[axis]).sum(0).argsort(descending=True, stable=True)
            self.bases[axis] = torch.linalg.qr(product[:, ranking])[0]
            self.v = self.v.index_select(axis, ranking)
        self.m = self.forward(m)


class Soap(Optimiser):
    def initial_state(self, parameter: Any) -> Any:
        return SoapState(parameter)

    def update(self, x: Any, state: Any, rate: float) -> None:
        gradient = widened(x.grad).reshape(state.m.shape)
        state.steps += 1
        # The first gradient only initialises the bases.
        if state.steps > 0:
            rotated = state.forward(gradient)
            state.m.lerp_(rotated, 1 - self.beta)
            state.v.mul_(SOAP_BETA_2).addcmul_(rotated, rotated, value=1 - SOAP_BETA_2)
            step = rate * math.sqrt(1 - SOAP_BETA_2**state.steps) / (1 - self.beta**state.steps)
            x.sub_(state.back(state.m / state.v.sqrt().add_(EPSILON)).reshape(x.shape), alpha=step)
            self.shrink(x, rate)
        if state.bases:
            for preconditioner, side in zip(state.preconditioners, (gradient, gradient.T)):
                preconditioner.addmm_(side, side.T, beta=SOAP_BETA_2, alpha=1 - SOAP_BETA_2)
            if state.steps > 0 and state.steps % SOAP_FREQUENCY == 0:
                state.refine()


def adam(parameters: list[Any], rate: float, momentum: float, weight_decay: float) -> Any:
    return torch.optim.AdamW(parameters, rate, betas=(momentum, BETA_2), eps=EPSILON, weight_decay=weight_decay)


def strong_adam_arguments(rate: float, momentum: float, weight_decay: float) -> dict[str, Any]:
    # Older versions of PyTorch have no decoupled weight decay.
    decay = {"weight_decay": weight_decay, "decoupled_weight_decay": True} if weight_decay else {}
    return {"lr": rate, "betas": (momentum, STRONG_BETA_2), "momentum_decay": MOMENTUM_DECAY, **decay}


class ClippedNAdam(torch.optim.NAdam):  # type: ignore[misc]
    def step(self) -> None:
        torch.nn.utils.clip_grad_norm_(self.param_groups[0]["params"], MAX_NORM)
        super().step()


def strong_adam(model: Any, steps: int, rate: float, momentum: float, weight_decay: float = 0.0) -> Any:
    def factor(step: int) -> float:
        return min((step + 1) / max(steps // 100, 1), 1, 2 * (steps - step) / steps)

    optimiser = ClippedNAdam(trainable(model), **strong_adam_arguments(rate, momentum, weight_decay))
    return optimiser, torch.optim.lr_scheduler.LambdaLR(optimiser, factor)


def is_hidden(parameter: Any) -> bool:
    return parameter.kind == "matrix" and is_matrix(parameter)


def muon(model: Any, steps: int, rate: float, momentum: float, weight_decay: float = 0.0) -> Any:
    hidden, others = ([it for it in trainable(model) if is_hidden(it) == wanted] for wanted in (True, False))
    return [Muon(hidden, rate, momentum, weight_decay), *([adam(others, rate, 0.9, weight_decay)] if others else [])]


def on_all_parameters(build: Callable[[list[Any], float, float, float], Any]) -> Callable[..., Any]:
    return lambda model, steps, rate, momentum, weight_decay=0.0: build(trainable(model), rate, momentum, weight_decay)


BASELINES: dict[str, Callable[..., Any]] = {
    "adamw": on_all_parameters(adam),
    "lion": on_all_parameters(Lion),
    "muon": muon,
    "nesterov": on_all_parameters(Nesterov),
    "schedule-free": on_all_parameters(ScheduleFree),
    "soap": on_all_parameters(Soap),
    "strong-adam": strong_adam,
}
