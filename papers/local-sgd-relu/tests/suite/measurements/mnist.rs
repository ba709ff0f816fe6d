//! The experiment on MNIST, repeated on small digits with the dense network of `kit-vision`.

use harness_cell::{Dataset, Outcome};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{shuffle, uniform_below};
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_vision::{Batch, Images, Sequential};

use super::cells;

const CLIENTS: usize = 50;
const BATCH: usize = 3;
const LOCAL_STEPS: usize = 2;
const STEP_SIZE: f32 = 0.125;
const ROUNDS: usize = 15;

fn digits() -> Dataset {
    let mut data = dataset("digits");
    data.name = "mnist".into();
    for row in data.values.chunks_mut(65) {
        row[..64].iter_mut().for_each(|pixel| *pixel /= 16.0);
    }
    data
}

/// Returns the server's parameters at the start and after each round.
fn train(
    cells: &Cells,
    images: &Images<'_>,
    model: &mut Sequential,
    initial: Vec<f32>,
    axes: &str,
) -> Vec<Vec<f32>> {
    let mut rows: Vec<u32> = (0..images.rows() as u32).collect();
    if axes.contains("iid") {
        shuffle(&mut cells.stream("images"), &mut rows);
    } else {
        rows.sort_by_key(|row| images.label(*row as usize));
    }
    let shard = |k: usize| &rows[k * rows.len() / 100..(k + 1) * rows.len() / 100];
    let mut rngs: Vec<_> = (0..CLIENTS)
        .map(|k| cells.substream("batches", &format!("client={k}")))
        .collect();

    let mut copies = vec![initial.clone(); CLIENTS];
    let mut gradient = initial.clone();
    let mut batch = Batch::default();
    let mut history = vec![initial];
    for _ in 0..ROUNDS {
        for (k, (copy, rng)) in copies.iter_mut().zip(&mut rngs).enumerate() {
            let own = [shard(k), shard(k + 50)].concat();
            for _ in 0..LOCAL_STEPS {
                let drawn = [(); BATCH].map(|()| uniform_below(rng, own.len() as u32));
                images.gather(&drawn.map(|index| own[index as usize]), &mut batch);
                model.gradient(copy, &batch, &mut gradient);
                for (weight, derivative) in copy.iter_mut().zip(&gradient) {
                    *weight -= STEP_SIZE * derivative;
                }
            }
        }
        let mean = |index: usize| copies.iter().map(|w| w[index]).sum::<f32>() / CLIENTS as f32;
        let average: Vec<f32> = (0..gradient.len()).map(mean).collect();
        if !axes.contains("once") {
            copies.fill(average.clone());
        }
        history.push(average);
    }
    history
}

fn check(hidden: &[usize], further_axes: &str) {
    let data = digits();
    let cells = cells(0).with_dataset(data.clone());
    let axes = format!(
        "depth={} width={} local-steps={LOCAL_STEPS} step-size={STEP_SIZE} batch={BATCH} {further_axes}",
        hidden.len(),
        hidden[0]
    );
    let metrics = cells.run("mnist", &axes, &[2, 6, 30]);

    let widths = [&[64], hidden, &[10]].concat();
    let mut model = Sequential::dense(&widths);
    let mut initial = model.initial(&mut cells.stream("weights"));
    if axes.contains("=he") {
        let rng = &mut cells.stream("weights");
        initial.fill(0.0);
        for (layer, fan_in) in widths[..=hidden.len()].iter().enumerate() {
            let weights = &mut initial[model.weights(2 * layer)];
            let normals = normal_vector(rng, 1.0, weights.len());
            for (weight, z) in weights.iter_mut().zip(normals) {
                *weight = (z * (2.0 / *fan_in as f64).sqrt()) as f32;
            }
        }
    }
    let images = Images::of(&data)
        .expect("square images")
        .normalised(0.1307, 0.3081);
    let [training, test] = images.split();
    let history = train(&cells, &training, &mut model, initial, &axes);

    // The last digit of an image's row says which round of the window scores it.
    for (step, window) in [(2, 0..1), (6, 0..3), (30, 5..15)] {
        let [(loss, _), (_, accuracy)] = [&training, &test].map(|set| {
            let (mut loss, mut correct, mut count) = (0.0, 0.0, 0.0);
            for round in window.clone() {
                for row in (0..set.rows()).filter(|row| row % 10 == round % 10) {
                    let score = model.evaluate(&history[round], &set.slice(row..row + 1));
                    loss += score.loss;
                    correct += score.accuracy;
                    count += 1.0;
                }
            }
            (loss / count, correct / count)
        });
        metrics.assert_at(step, "loss", loss);
        metrics.assert_at(step, "accuracy", accuracy);
    }
    let last = model.evaluate(&history[ROUNDS], &test);
    assert!(last.accuracy > 0.2);
    metrics.assert("last-accuracy", last.accuracy);
}

#[test]
fn the_sparse_network_trains_like_the_dense_one_on_both_partitions() {
    check(&[9], "partition=iid initialisation=uniform");
    check(&[9], "partition=two-classes initialisation=uniform");
}

/// The width 70 needs several tiles, and the last is padded.
#[test]
fn a_deep_network_trains_like_the_dense_one() {
    check(&[70, 70], "partition=iid initialisation=he");
}

#[test]
fn clients_that_average_once_continue_from_their_own_weights() {
    check(&[9], "partition=iid initialisation=uniform averages=once");
}

#[test]
fn a_table_with_fewer_images_than_shards_is_refused() {
    let cells = cells(0).with_rows("mnist", &vec![vec![0.5, 1.0]; 115]);
    let axes =
        "depth=1 width=2 local-steps=1 step-size=0.1 batch=1 partition=iid initialisation=he";
    let metrics = cells.run("mnist", axes, &[1]);
    assert!(matches!(metrics.outcome, Outcome::Skipped { .. }));
}
