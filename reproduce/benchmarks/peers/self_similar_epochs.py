"""Embeddings of users and items from independent examples with negative samples: six trainings side by side."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "ratings",
    "arrangement=independent classes=5 data=ratings degree=30 dimension=10 entities=200 every=250 examples=13000 "
    "level=0.3 moves=one rate=0.28 trainings=6",
    "needed-early",
    within=0.2,
    replicates=10,
)
Array = NDArray[np.floating]
ENTITIES, CLASSES, DEGREE, DIMENSION, EVERY, TRAININGS, RATE = 200, 5, 30, 10, 250, 6, 0.28


def contrast(vectors: Array, classes: NDArray[np.integer]) -> float:
    """Returns the mean cosine within classes minus that between classes."""
    vectors = vectors / np.linalg.norm(vectors, axis=-1, keepdims=True)
    cosines = (vectors @ vectors.swapaxes(1, 2)).mean(axis=0)
    alike = classes[:, None] == classes
    within = (cosines[alike].sum() - ENTITIES) / (alike.sum() - ENTITIES)
    return float(within - cosines[~alike].mean())


def run(rng: np.random.Generator) -> float:
    """Returns the number of examples until the quality is two thirds of 0.3."""
    size = ENTITIES // CLASSES
    popularity = 1 / np.arange(1, size + 1)
    tastes = rng.dirichlet(np.full(CLASSES, 0.1), ENTITIES)
    pairs = []
    for user, taste in enumerate(tastes):
        topics = rng.choice(CLASSES, p=taste, size=DEGREE)
        items = topics * size + rng.choice(size, p=popularity / popularity.sum(), size=DEGREE)
        pairs += [(user, item) for item in np.unique(items)]
    seen = np.array(pairs)
    classes = tastes.argmax(axis=1), np.arange(ENTITIES) // size
    laws = np.stack([np.bincount(side, minlength=ENTITIES) ** 0.75 for side in seen.T])
    laws /= laws.sum(axis=1, keepdims=True)
    embeddings = rng.standard_normal((2, TRAININGS, ENTITIES, DIMENSION)).astype(np.float32) / np.sqrt(DIMENSION)
    trainings, before, needed = np.arange(TRAININGS), 0.0, 13_000.0
    for start in range(0, 13_000, EVERY):
        focus = rng.integers(2, size=(EVERY, TRAININGS))
        drawn = seen[rng.integers(len(seen), size=focus.shape)]
        others = np.empty((EVERY, TRAININGS, 6), int)
        for side in (0, 1):
            here = focus == 1 - side
            others[here, 0] = drawn[here, side]
            others[here, 1:] = rng.choice(ENTITIES, p=laws[side], size=(here.sum(), 5))
        entities = np.take_along_axis(drawn, focus[..., None], axis=2)[..., 0]
        for own, entity, other in zip(focus, entities, others, strict=True):
            vectors = embeddings[1 - own[:, None], trainings[:, None], other]
            old = embeddings[own, trainings, entity]
            weights = -RATE / (1 + np.exp(-np.einsum("tkd,td->tk", vectors, old)))
            weights[:, 0] += RATE
            embeddings[own, trainings, entity] = old + np.einsum("tk,tkd->td", weights, vectors)
        quality = sum(contrast(side, of) for side, of in zip(embeddings, classes, strict=True)) / 2
        if before < 0.2 <= quality:
            needed = min(needed, start + EVERY * (0.2 - before) / (quality - before))
        if quality >= 0.3:
            break
        before = quality
    return needed
