"""Compares the tables of an earlier release with those that the program writes."""

import polars as pl

# Identifiers, sentences and intervals are not stored formats.
IDENTIFIERS = {"cell", "key", "identity"}
SENTENCES = {"says", "measured", "criterion", "reason", "warnings"}
MAY_DIFFER = IDENTIFIERS | SENTENCES | {"low", "high", "ci_low", "ci_high", "margin", "seconds"}


def assert_same_columns(old, new, real_axes=()):
    """Checks that `new` has every column of `old`, with its type. The release stored some real axes as integers."""
    old, new = pl.read_parquet_schema(old), pl.read_parquet_schema(new)
    assert {name: new.get(name) for name in old} == {**old, **dict.fromkeys(real_axes, pl.Float64)}


def assert_same_table(old, new, corrected=()):
    """Checks that `new` has every column and row of `old`, apart from pilots, the audit and `corrected` verdicts."""
    if old.suffix == ".parquet":
        assert_same_columns(old, new)
    read = pl.read_parquet if old.suffix == ".parquet" else lambda path: pl.read_csv(path, infer_schema=False)
    old_table, new_table = read(old), read(new)
    assert set(old_table.columns) <= set(new_table.columns), old
    if corrected and "verdict" in old_table.columns:
        old_table = old_table.filter(~pl.col("claim").is_in(corrected))
    if "pilot" in old_table.columns:
        old_table = old_table.filter(~pl.col("pilot"))
    if "ablation" in old_table.columns:
        old_table = old_table.filter(~pl.col("ablation").fill_null("").str.starts_with("audit: "))

    columns = [name for name in old_table.columns if name not in MAY_DIFFER]
    kept = set(map(repr, new_table.select(columns).rows()))
    assert old_table.height > 0 and set(map(repr, old_table.select(columns).rows())) <= kept, old
