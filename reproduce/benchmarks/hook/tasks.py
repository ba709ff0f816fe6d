"""The two training tasks. Their texts come with Python, so only the pretrained model is downloaded."""

from __future__ import annotations

import ast
import copy
import random
import sysconfig
from pathlib import Path
from pydoc_data.topics import topics
from typing import Protocol

import torch
import transformers
from torch import Tensor, nn

Batch = tuple[Tensor, Tensor]


class Task(Protocol):
    """A model and its data. Tuning sees only `validation`, and the reported results only `test`."""

    validation: Batch
    test: Batch

    def model(self) -> nn.Module:
        """Returns a new model, which maps inputs to one row of logits per label."""

    def batch(self, rng: torch.Generator) -> Batch:
        """Draws one rank's inputs and labels."""


class Characters:
    """Predicts the next character of Python's built-in help, from scratch."""

    CONTEXT, BATCH = 32, 8

    def __init__(self) -> None:
        text = " ".join(" ".join(topics.values()).split()).encode("ascii", "ignore")
        windows = torch.frombuffer(bytearray(text), dtype=torch.uint8).long().unfold(0, *[self.CONTEXT + 1] * 2)
        windows = windows[torch.randperm(len(windows), generator=torch.Generator().manual_seed(0))]
        self.validation, self.test, self.training = (
            self.split(windows[:400]),
            self.split(windows[400:800]),
            windows[800:],
        )

    def model(self) -> nn.Module:
        return Transformer(self.CONTEXT)

    def batch(self, rng: torch.Generator) -> Batch:
        return self.split(self.training[torch.randint(len(self.training), (self.BATCH,), generator=rng)])

    @staticmethod
    def split(windows: Tensor) -> Batch:
        return windows[:, :-1], windows[:, 1:]


class Transformer(nn.Module):  # type: ignore[misc]
    """A causal transformer with two layers."""

    def __init__(self, context: int, width: int = 64, symbols: int = 128) -> None:
        super().__init__()
        self.symbols, self.positions = nn.Embedding(symbols, width), nn.Embedding(context, width)
        self.layers = nn.ModuleList(
            nn.TransformerEncoderLayer(width, 2, 4 * width, dropout=0, batch_first=True, norm_first=True)
            for _ in range(2)
        )
        self.head = nn.Sequential(nn.LayerNorm(width), nn.Linear(width, symbols))
        self.mask = nn.Transformer.generate_square_subsequent_mask(context)

    def forward(self, inputs: Tensor) -> Tensor:
        hidden = 0.2 * (self.symbols(inputs) + self.positions.weight)
        for layer in self.layers:
            hidden = layer(hidden, self.mask, is_causal=True)
        return self.head(hidden).flatten(0, 1)


class Docstrings:
    """Fine-tunes the top two layers of MiniLM to name the standard library package that a docstring comes from."""

    MODEL, FROZEN, TOKENS, BATCH = "sentence-transformers/all-MiniLM-L6-v2", 4, 14, 8
    PACKAGES = ("asyncio", "email", "importlib", "logging", "tkinter", "unittest", "xml", "_pydecimal.py")
    PER_PACKAGE = 250

    def __init__(self) -> None:
        rng = random.Random(0)
        rows = []
        for label, package in enumerate(self.PACKAGES):
            lines = sorted(set(first_lines(package)))
            rows += [(line, label) for line in rng.sample(lines, min(len(lines), self.PER_PACKAGE))]
        rng.shuffle(rows)
        tokenise = transformers.AutoTokenizer.from_pretrained(self.MODEL)
        texts, labels = [text for text, _ in rows], torch.tensor([label for _, label in rows])
        tokens = tokenise(texts, padding="max_length", truncation=True, max_length=self.TOKENS, return_tensors="pt")
        bert = transformers.AutoModel.from_pretrained(self.MODEL)
        self.layers, bert.encoder.layer = bert.encoder.layer[self.FROZEN :], bert.encoder.layer[: self.FROZEN]
        with torch.no_grad():
            # The frozen layers run only once. The attention mask travels as a last feature.
            parts = zip(tokens["input_ids"].split(64), tokens["attention_mask"].split(64))
            inputs = torch.cat([torch.cat([bert(ids, mask)[0], mask[..., None]], dim=2) for ids, mask in parts])
        self.validation, self.test, self.training = zip(*(it.tensor_split([250, 650]) for it in (inputs, labels)))

    def model(self) -> nn.Module:
        return Classifier(copy.deepcopy(self.layers), len(self.PACKAGES))

    def batch(self, rng: torch.Generator) -> Batch:
        inputs, labels = self.training
        rows = torch.randint(len(labels), (self.BATCH,), generator=rng)
        return inputs[rows], labels[rows]


class Classifier(nn.Module):  # type: ignore[misc]
    """Pretrained layers without dropout, mean pooling and a new linear head."""

    def __init__(self, layers: nn.ModuleList, classes: int, width: int = 384) -> None:
        super().__init__()
        self.layers, self.head = layers, nn.Linear(width, classes)

    def forward(self, inputs: Tensor) -> Tensor:
        hidden, mask = inputs[..., :-1].contiguous(), inputs[..., -1:]
        for layer in self.layers:
            hidden = layer(hidden, mask.bool()[:, None, None, :, 0])
        return self.head((hidden * mask).sum(dim=1) / mask.sum(dim=1))


def first_lines(package: str) -> list[str]:
    """Returns the first line of each docstring in a package or module of the standard library."""
    root = Path(sysconfig.get_path("stdlib"), package)
    paths = [root] if root.is_file() else [path for path in root.rglob("*.py") if "test" not in path.parts]
    nodes = (node for path in paths for node in ast.walk(ast.parse(path.read_bytes())))
    texts = (ast.get_docstring(node) for node in nodes if isinstance(node, (ast.FunctionDef, ast.ClassDef)))
    return [text.splitlines()[0] for text in texts if text]
