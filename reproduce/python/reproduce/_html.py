"""HTML for notebooks. All text is escaped."""

from __future__ import annotations

import base64
from html import escape
from pathlib import Path

import polars as pl


def summary(title: str, sentence: str, figure: Path | None, table: pl.DataFrame, report: Path) -> str:
    """Returns a result as a heading, a sentence, a figure and a table."""
    image = ""
    if figure is not None and figure.is_file():
        # An image, not inline SVG, whose style sheet would apply to the whole notebook.
        source = base64.b64encode(figure.read_bytes()).decode("ascii")
        image = f'<img alt="{escape(figure.stem)}" style="max-width:100%" src="data:image/svg+xml;base64,{source}">'
    header = "".join(f"<th>{escape(name)}</th>" for name in table.columns)
    rows = "".join(f"<tr>{''.join(map(_cell, row))}</tr>" for row in table.iter_rows())
    return (
        f"<div><p><b>{escape(title)}</b><br>{escape(sentence)}</p>{image}"
        f"<table><thead><tr>{header}</tr></thead><tbody>{rows}</tbody></table>"
        f"<p>Report: <code>{escape(str(report))}</code></p></div>"
    )


def _cell(value: object) -> str:
    if isinstance(value, float):
        return f"<td>{value:.3g}</td>"
    return f'<td style="text-align:left">{"" if value is None else escape(str(value))}</td>'


def lead_figure(report: Path) -> Path | None:
    """Returns the figure at the top of a report's page, else its first."""
    figures = sorted(report.glob("figures/*.svg"), key=lambda path: (not path.stem.endswith("-wide"), path))
    return figures[0] if figures else None
