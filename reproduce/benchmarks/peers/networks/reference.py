"""Print PyTorch's losses and gradients in double precision, for `harness/kits/layers/tests/suite/pytorch.csv`.

Each tensor has the norm of its gradient, and the gradient's inner product with a random direction.
"""

import math

import torch
from torch_models import problem
from workloads import ODD, RACE, noise


def main() -> None:
    print("workload,loss,tensor,shape,norm,projection")
    for name, workload in (RACE | ODD).items():
        loss, tensors, inputs, targets = problem(workload, torch.float64)
        value = loss(tensors, inputs, targets)
        for tensor, gradient in zip(tensors, torch.autograd.grad(value, list(tensors.values())), strict=True):
            flat, shape = gradient.flatten().numpy(), "x".join(map(str, gradient.shape))
            norm, projection = math.sqrt(flat @ flat), flat @ noise(4, len(flat))
            print(f"{name},{value.item():.9f},{tensor},{shape},{norm:.8e},{projection:.8e}")


if __name__ == "__main__":
    main()
