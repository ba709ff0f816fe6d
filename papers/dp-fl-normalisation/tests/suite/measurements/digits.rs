//! The training loss and accuracy of the classifier of odd and even digits.

use dp_fl_normalisation::PAPER;
use harness_cell::Dataset;
use harness_numerics::kernels::{axpy, dot, norm};
use harness_numerics::statistics::median;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_tables::shuffled;
use libm::{exp, log1p};

use super::federation::{Federation, Rule, doubling, local_update, mean, noise};
use crate::epsilon;

const SHAPE: &str = "clients=9 images-per-client=5 local-steps=3 rounds=4 draws=2";
/// The noise also covers the padding that follows the 64 pixels and the constant feature.
const DIMENSION: usize = 72;

/// Images x of unit norm, with y = 1 for even digits and −1 for odd ones.
struct Parity(Vec<(Vec<f64>, f64)>);

impl Parity {
    fn draw(cells: &Cells, data: &Dataset, images: &str) -> Self {
        let mut rows = shuffled(data.rows, &mut cells.stream("images"))[..9 * 5].to_vec();
        if images == "sorted" {
            rows.sort_by_key(|row| data.label(*row as usize) as u8);
        }

        let examples = rows.iter().map(|&row| {
            // The constant feature is as bright as the brightest possible pixel.
            let x = [data.features(row as usize), &[16.0]].concat();
            let y = [1.0, -1.0][data.label(row as usize) as usize % 2];
            (x.iter().map(|pixel| pixel / norm(&x)).collect(), y)
        });
        Self(examples.collect())
    }
}

impl Federation for Parity {
    fn start(&self) -> Vec<f64> {
        vec![0.0; DIMENSION]
    }

    fn updates(&self, w: &[f64]) -> Vec<Vec<f64>> {
        let updates = self.0.chunks(5).map(|client| {
            local_update(w, 4.0, 3, |v| {
                let mut gradient = vec![0.0; DIMENSION];
                for (x, y) in client {
                    axpy(-y / (1.0 + exp(y * dot(x, v))) / 5.0, x, &mut gradient);
                }
                gradient
            })
        });
        updates.collect()
    }

    fn loss(&self, w: &[f64]) -> f64 {
        mean(&self.0, |(x, y)| log1p(exp(-y * dot(x, w))))
    }
}

#[test]
fn loss_and_accuracy_belong_to_the_step_size_with_the_lowest_loss() {
    let data = dataset("digits");
    let cells = Cells::new(&PAPER).with_dataset(data.clone());
    let noise = noise(&cells, Some(epsilon(20.0)), 9, [2, 4, DIMENSION]);
    let reaches = doubling(1.0 / 64.0, 11);

    for images in ["mixed", "sorted"] {
        let parity = Parity::draw(&cells, &data, images);
        let unit = median(&parity.update_norms(&parity.start()));
        for (method, threshold, bound) in [
            ("normalise", "any", unit),
            ("clip", "1.1", 1.1 * unit),
            ("clip", "noise-level", epsilon(20.0).level(9, 65) * unit),
            ("clip", "longest", 3.0),
        ] {
            let best = parity.best(Rule { method, bound }, &reaches, &noise);
            assert!(threshold == "longest" || (1..10).contains(&best.index));

            let axes = format!(
                "{SHAPE} images={images} method={method} threshold={threshold} epsilon=20 \
                 least-reach=-6 most-reach=4"
            );
            let metrics = cells.run("digits", &axes, &[]);
            let accuracy = |w: &Vec<f64>| mean(&parity.0, |(x, y)| f64::from(y * dot(x, w) > 0.0));
            metrics.assert("loss", best.loss);
            metrics.assert("accuracy", mean(&best.ends, accuracy));
            metrics.assert("reach", reaches[best.index]);
        }
    }
}

#[test]
fn a_large_threshold_shifts_the_grid_only_without_noise() {
    let cells = Cells::new(&PAPER).with_dataset(dataset("digits"));
    // The first three grids have only steps that are too short, and the last only steps that are too long.
    for (setting, least, reach) in [
        ("threshold=4 epsilon=infinite", -6, 0.25),
        ("threshold=0.25 epsilon=infinite", -6, 0.0625),
        ("threshold=4 epsilon=1000", -6, 0.0625),
        ("threshold=4 epsilon=0.1", 2, 4.0),
    ] {
        let most = least + 2;
        let axes = format!(
            "{SHAPE} images=mixed method=clip {setting} least-reach={least} most-reach={most}"
        );
        cells.run("digits", &axes, &[]).assert("reach", reach);
    }
}
