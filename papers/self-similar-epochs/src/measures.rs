//! The paper's measures of quality on a block matrix (Section 6.3). Both ignore the biases.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::products::{View, add_product};

use crate::associations::{COLUMNS, ROWS};
use crate::embeddings::{Embeddings, axpy, dot};

/// The number k of nearest columns.
const NEAREST: usize = 10;

/// Returns the mean cosine of a row and a column of the same block, minus that of different blocks
/// (Equation 4). It covers all pairs, because a sum of cosines is a product of sums of unit vectors.
pub fn cosine_gap(embeddings: &Embeddings, blocks: usize) -> f64 {
    let width = embeddings.width;
    let entities = embeddings.sides[ROWS].len() / width;
    let size = entities / blocks;
    let [rows, columns] = embeddings.sides.each_ref().map(|side| {
        let mut sums = vec![0.0; blocks * width];
        vectorised_call(
            #[inline(always)]
            || {
                for (block, sum) in side.chunks(size * width).zip(sums.chunks_mut(width)) {
                    for vector in block.chunks_exact(width) {
                        axpy(1.0 / dot(vector, vector).sqrt(), vector, sum);
                    }
                }
            },
        );
        sums
    });

    let within = f64::from(dot(&rows, &columns));
    let products = rows
        .chunks(width)
        .flat_map(|row| columns.chunks(width).map(|column| dot(row, column)));
    let all: f64 = products.map(f64::from).sum();
    within / (entities * size) as f64 - (all - within) / (entities * (entities - size)) as f64
}

/// Returns the fraction of a row's ten nearest columns, by cosine, that are in its block. It is the
/// mean over `queries` evenly spaced rows.
pub fn precision(embeddings: &Embeddings, blocks: usize, queries: usize) -> f64 {
    /// The number of columns whose scores are held at once.
    const STRIP: usize = 32;

    let width = embeddings.width;
    let entities = embeddings.sides[ROWS].len() / width;
    let size = entities / blocks;
    let rows: Vec<usize> = (0..queries)
        .map(|query| query * entities / queries)
        .collect();
    let transposed: Vec<f32> = (0..width)
        .flat_map(|k| {
            rows.iter()
                .map(move |row| embeddings.sides[ROWS][row * width + k])
        })
        .collect();

    // Each row's best (score, column) pairs, in increasing order.
    let mut nearest = vec![[(f32::NEG_INFINITY, 0); NEAREST]; queries];
    let mut scores = Vec::new();
    for (strip, columns) in embeddings.sides[COLUMNS].chunks(STRIP * width).enumerate() {
        scores.clear();
        scores.resize(columns.len() / width * queries, 0.0);
        add_product(
            View::rows(columns, width),
            &transposed,
            width,
            queries,
            &mut scores,
        );

        for (offset, (vector, scores)) in columns
            .chunks(width)
            .zip(scores.chunks(queries))
            .enumerate()
        {
            let scale = 1.0 / dot(vector, vector).sqrt();
            for (score, best) in scores.iter().zip(&mut nearest) {
                if score * scale > best[0].0 {
                    best[0] = (score * scale, strip * STRIP + offset);
                    best.sort_by(|a, b| a.0.total_cmp(&b.0));
                }
            }
        }
    }

    let hits = rows.iter().zip(&nearest).map(|(row, best)| {
        best.iter()
            .filter(|(_, column)| column / size == row / size)
            .count()
    });
    hits.sum::<usize>() as f64 / (NEAREST * queries) as f64
}
