//! The data of the tiny cells, and the quality of embeddings as a mean over explicit pairs.

use std::collections::BTreeSet;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::random::{shuffle, uniform_below};
use harness_testkit::Cells;
use self_similar_epochs::PAPER;
use self_similar_epochs::associations::{Associations, COLUMNS, Instance, ROWS};

use crate::seeded_rng;

/// The axes of [`instance`], apart from `data`.
pub(super) const SHAPE: &str = "entities=24 classes=3 degree=13";

/// The embeddings of one side.
pub(super) type Vectors = [Vec<f32>];

pub(super) fn mean(values: impl IntoIterator<Item = f64>) -> f64 {
    let values = Vec::from_iter(values);
    values.iter().sum::<f64>() / values.len() as f64
}

pub(super) fn instance(cells: &Cells, data: &str) -> Instance {
    let rng = &mut cells.stream("data");
    match data {
        "blocks" => Instance::blocks(24, 3, 13, rng),
        _ => Instance::ratings(24, 3, 13, rng),
    }
}

/// Returns the cosine, or 0 if either vector is zero.
pub(super) fn cosine(x: &[f32], y: &[f32]) -> f64 {
    let [x, y] = [x, y].map(|vector| vector.iter().copied().map(f64::from).collect::<Vec<_>>());
    let norms = norm(&x) * norm(&y);
    if norms > 0.0 {
        dot(&x, &y) / norms
    } else {
        0.0
    }
}

/// Returns the mean cosine within classes minus that between them, averaged over rows and columns.
pub(super) fn class_contrast(instance: &Instance, sides: [&Vectors; 2]) -> f64 {
    mean(
        sides
            .iter()
            .zip(&instance.classes)
            .map(|(vectors, classes)| {
                let mut cosines = [Vec::new(), Vec::new()];
                for (i, x) in vectors.iter().enumerate() {
                    for (k, y) in vectors[..i].iter().enumerate() {
                        cosines[usize::from(classes[i] == classes[k])].push(cosine(x, y));
                    }
                }
                let [between, within] = cosines.map(mean);
                within - between
            }),
    )
}

/// Returns rows of (user, film, rating, time), newest first. Users prefer the films of one of three genres.
fn rating_table() -> Vec<Vec<f64>> {
    let rng = &mut seeded_rng(1);
    let mut rows = Vec::new();
    for user in 0..21 {
        // The last film has no other viewer, so it may be missing from the training pairs.
        for film in (0..26).chain([30 + user]) {
            let rating = if user % 3 == film % 3 {
                2 + uniform_below(rng, 4)
            } else {
                1 + uniform_below(rng, 2)
            };
            let time = 1000 - rows.len() as u32;
            rows.push(
                [2 * user + 5, 3 * film + 1, rating, time]
                    .map(f64::from)
                    .to_vec(),
            );
        }
    }
    rows
}

/// Synthetic film ratings, split as deviation D6 describes.
pub(super) struct Films {
    pub(super) cells: Cells,
    pub(super) training: Associations,
    held_out: Vec<[u32; 2]>,
    unrelated: Vec<[u32; 2]>,
}

impl Films {
    pub(super) fn new() -> Self {
        let table = rating_table();
        let cells = Cells::new(&PAPER)
            .with_rows("movielens-100k", &table)
            .with_tolerance(1e-5, 1e-6);
        let rng = &mut cells.stream("data");
        let liked = table.iter().rev().filter(|row| row[2] > 2.5);
        let mut liked: Vec<_> = liked.map(|row| [row[0] as u32, row[1] as u32]).collect();
        shuffle(rng, &mut liked);
        let (test, training) = liked.split_at(liked.len() / 5);

        let [users, films] = [ROWS, COLUMNS].map(|side| {
            training
                .iter()
                .map(|pair| pair[side])
                .collect::<BTreeSet<_>>()
        });
        let indices = |[user, film]: &[u32; 2]| {
            let row = users.iter().position(|id| id == user)?;
            let column = films.iter().position(|id| id == film)?;
            Some([row as u32, column as u32])
        };
        let [held_out, training] =
            [test, training].map(|pairs| pairs.iter().filter_map(indices).collect::<Vec<_>>());
        assert!(held_out.len() < test.len(), "no held-out film is new");

        let sizes = [users.len(), films.len()];
        let mut unrelated: Vec<_> = held_out
            .iter()
            .map(|_| sizes.map(|size| uniform_below(rng, size as u32)))
            .collect();
        for associated in [&training, &held_out] {
            assert!(unrelated.iter().any(|pair| associated.contains(pair)));
            unrelated.retain(|pair| !associated.contains(pair));
        }

        Self {
            cells,
            training: Associations::new(training, sizes),
            held_out,
            unrelated,
        }
    }

    pub(super) fn cosine_gap(&self, [users, films]: [&Vectors; 2]) -> f64 {
        let of_pair =
            |&[user, film]: &[u32; 2]| cosine(&users[user as usize], &films[film as usize]);
        mean(self.held_out.iter().map(of_pair)) - mean(self.unrelated.iter().map(of_pair))
    }
}
