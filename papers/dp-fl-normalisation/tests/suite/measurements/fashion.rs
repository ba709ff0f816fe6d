//! The test accuracy of federated softmax regression, on synthetic images in place of Fashion-MNIST.

use dp_fl_normalisation::PAPER;
use harness_numerics::kernels::{axpy, norm, transposed_vector};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform_below, unit};
use harness_testkit::Cells;
use kit_tables::shuffled;
use libm::{exp, pow};

use super::federation::{Rule, add, local_update, mean};
use crate::seeded_rng;

const PIXELS: usize = 4;
const CLASSES: usize = 3;
const WEIGHTS: usize = (PIXELS + 1) * CLASSES;
const TRAINING_IMAGES: usize = 1800;
const TEST_IMAGES: usize = 300;
/// Their 5 × 23 shards of 15 images leave 75 training images unused.
const CLIENTS: usize = 23;

struct Image {
    /// The pixels, followed by 1.
    x: Vec<f64>,
    class: usize,
}

impl Image {
    fn probabilities(&self, w: &[f64]) -> [f64; CLASSES] {
        let mut logits = [0.0; CLASSES];
        transposed_vector(w, &self.x, &mut logits);
        let odds = logits.map(exp);
        let total: f64 = odds.iter().sum();
        odds.map(|odds| odds / total)
    }
}

/// Draws classes that overlap widely, so that a small change of the weights changes some prediction.
fn images() -> Vec<Image> {
    let rng = &mut seeded_rng(1);
    let images = (0..TRAINING_IMAGES + TEST_IMAGES).map(|_| {
        let class = uniform_below(rng, CLASSES as u32) as usize;
        let mut x = normal_vector(rng, 0.5, PIXELS);
        x[class] += 0.3;
        x.push(1.0);
        Image { x, class }
    });
    images.collect()
}

fn partition<'a>(cells: &Cells, training: &'a [Image]) -> Vec<Vec<&'a Image>> {
    let rng = &mut cells.stream("images");
    let mut by_class = vec![Vec::new(); CLASSES];
    for row in shuffled(training.len(), rng) {
        let image = &training[row as usize];
        by_class[image.class].push(image);
    }

    let sorted = by_class.concat();
    let mut clients = vec![Vec::new(); CLIENTS];
    for (index, shard) in shuffled(5 * CLIENTS, rng).into_iter().enumerate() {
        clients[index / 5].extend(&sorted[15 * shard as usize..][..15]);
    }
    clients
}

fn gradient(client: &[&Image], w: &[f64]) -> Vec<f64> {
    let mut gradient = vec![0.0; WEIGHTS];
    for image in client {
        let mut residuals = image.probabilities(w);
        residuals[image.class] -= 1.0;
        for (row, x) in gradient.chunks_mut(CLASSES).zip(&image.x) {
            axpy(x / client.len() as f64, &residuals, row);
        }
    }
    gradient
}

/// Returns the weights after each round, with the settings of deviation D10.
fn train(
    cells: &Cells,
    clients: &[Vec<&Image>],
    rule: Rule,
    sigma: f64,
    rounds: u32,
) -> Vec<Vec<f64>> {
    let (sampling, noise) = (&mut cells.stream("clients"), &mut cells.stream("noise"));
    let mut iterates = vec![vec![0.0; WEIGHTS]];
    let mut velocity = vec![0.0; WEIGHTS];
    let mut norms = Vec::new();
    for round in 0..rounds {
        let w = &iterates[round as usize];
        let eta = 0.7 * pow(0.99, round.into());
        let mut sum = normal_vector(noise, sigma * rule.bound, WEIGHTS);
        for client in clients {
            if unit(sampling) < 0.2 {
                let update = local_update(w, eta, 3, |v| gradient(client, v));
                axpy(rule.factor(&update), &update, &mut sum);
                norms.push(norm(&update));
            }
        }
        velocity = add(&sum, 0.8, &velocity);
        iterates.push(add(w, -eta / (0.2 * CLIENTS as f64), &velocity));
    }

    let clipped = mean(&norms, |norm| f64::from(*norm > rule.bound));
    assert!((0.05..0.95).contains(&clipped), "{clipped} are clipped");
    iterates
}

#[test]
fn the_accuracy_is_measured_on_the_test_images_in_the_last_five_rounds() {
    let images = images();
    let rows: Vec<_> = images
        .iter()
        .map(|image| [&image.x[..PIXELS], &[image.class as f64]].concat())
        .collect();
    let cells = Cells::new(&PAPER).with_rows("fashion-mnist", &rows);
    let (training, test) = images.split_at(TRAINING_IMAGES);
    let clients = partition(&cells, training);

    // Opacus 1.6 gives this σ for ε = 5, 100 rounds and a participation of 0.2.
    for (epsilon, sigma, rounds) in [
        ("5", 2.364_549_040, 100),
        ("infinite", 0.0, 7),
        ("infinite", 0.0, 16),
    ] {
        for method in ["clip", "normalise"] {
            let iterates = train(&cells, &clients, Rule { method, bound: 0.8 }, sigma, rounds);
            let accuracy = mean(&iterates[iterates.len() - 5..], |w| {
                mean(test, |image| {
                    let p = image.probabilities(w);
                    f64::from(p.iter().all(|other| *other <= p[image.class]))
                })
            });

            let axes = format!(
                "method={method} bound=0.8 step-size=0.7 epsilon={epsilon} clients={CLIENTS} \
                 participation=0.2 local-steps=3 rounds={rounds}"
            );
            cells
                .run("fashion", &axes, &[])
                .assert("test-accuracy", accuracy);
        }
    }
}
