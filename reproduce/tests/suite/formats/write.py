"""Writes the files of formats.rs into the current folder."""

import numpy as np
import polars as pl

x = np.arange(40).reshape(10, 4) ** 2 % 23 - 11
y = np.arange(10) % 2
x[:, 0] = 20 * y - 10
table = np.column_stack([x, y])
np.savetxt("table.csv", table, fmt="%d", delimiter=",")
np.save("fortran.npy", np.asfortranarray(table, dtype=float))
np.savez("images.npz", y=y.astype(bool), x=x.reshape(10, 2, 2).astype(np.int8))
np.savez_compressed("compressed.npz", x.astype(np.float32), y)

works = ["film", "book", "play", "song", "meal"]
texts = [f'the {work}, was "{mood}"' for work in works for mood in ("good", "bad")]
frame = pl.DataFrame({"text": texts, "label": y})
frame.write_csv("texts.csv")
frame.with_columns(tokens=pl.col("text").str.split(" ")).write_parquet("texts.parquet")
