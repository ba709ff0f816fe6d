//! The steps that training needs, read from a complete curve of the loss.

use std::f64::consts::PI;

use harness_numerics::random::{standard_normal, uniform_below, unit};
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, near};
use kit_nets::{Network, Targets, Workspace};
use kit_training::{Examples, digits};
use path_conditioned_training::PAPER;
use path_conditioned_training::methods::Method;
use path_conditioned_training::network::{Initial, ReluNetwork, shape};
use path_conditioned_training::training::{moons, steps_to_levels};

use super::{METHODS, geometric_mean};

fn single(values: &[f64]) -> Vec<f32> {
    values.iter().map(|x| *x as f32).collect()
}

fn examples<'a>(inputs: &'a [f32], classes: &'a [u32]) -> Examples<'a, f32> {
    Examples {
        width: inputs.len() / classes.len(),
        inputs,
        targets: Targets::Classes(classes),
    }
}

/// A network that is trained in single precision.
struct Model {
    shape: Network<f32>,
    parameters: Vec<f32>,
    workspace: Workspace<f32>,
}

impl Model {
    fn new(start: &ReluNetwork) -> Self {
        Self {
            shape: shape(&start.widths),
            parameters: single(&start.parameters),
            workspace: Workspace::default(),
        }
    }

    fn loss(&mut self, data: Examples<'_, f32>) -> f64 {
        self.shape
            .forward(&self.parameters, data.inputs, &mut self.workspace);
        data.mean_loss(&mut self.workspace)
    }

    fn step(&mut self, batch: Examples<'_, f32>, step_size: f32) {
        let mut gradient = vec![0.0; self.parameters.len()];
        self.shape.add_gradient(
            &self.parameters,
            batch.inputs,
            batch.targets,
            1.0 / batch.rows() as f32,
            &mut self.workspace,
            &mut gradient,
        );
        for (parameter, derivative) in self.parameters.iter_mut().zip(gradient) {
            *parameter -= step_size * derivative;
        }
    }
}

#[test]
fn the_moons_are_two_noisy_half_circles() {
    let mut rng = Cells::new(&PAPER).stream("data");
    let (points, classes) = moons(5, &mut rng.clone());
    assert_eq!(classes, [0, 1, 0, 1, 0]);

    for (point, class) in points.chunks(2).zip(classes) {
        // The second moon is the lower half of the circle around (1, ½).
        let class = f64::from(class);
        let (sine, cosine) = libm::sincos(PI * (class + unit(&mut rng)));
        let found = [0, 1].map(|k| f64::from(point[k]) - 0.1 * standard_normal(&mut rng));
        near(&found, &[class + cosine, 0.5 * class + sine], 1e-6);
    }
}

#[test]
fn each_level_counts_the_steps_before_the_loss_first_reaches_it() {
    let (inputs, classes) = moons(13, &mut Cells::new(&PAPER).stream("data"));
    let data = examples(&inputs, &classes);
    let start = crate::random_network(&[2, 6, 5, 2], 3);

    let mut model = Model::new(&start);
    let mut losses = Vec::new();
    for _ in 0..20 {
        losses.push(model.loss(data));
        model.step(data, 0.3);
    }
    assert!(losses.is_sorted_by(|a, b| *a > b + 1e-4));

    // The third and fourth levels are passed in one step, and the last is never reached.
    let levels = [
        (0, 1e-5),
        (6, 1e-5),
        (6, -1e-5),
        (7, 1e-5),
        (19, 1e-5),
        (19, -0.2),
    ]
    .map(|(step, offset)| losses[step] + offset);
    assert_eq!(
        steps_to_levels(&start, data, 0.3, &levels, 20),
        [0, 6, 7, 7, 19, 20]
    );
    assert_eq!(
        steps_to_levels(&start, data, 1e30, &[0.1], 20),
        [20],
        "a divergence is a miss"
    );
}

#[test]
fn steps_on_the_moons_are_geometric_means_over_instances_and_levels() {
    let cells = Cells::new(&PAPER);
    let levels = [0.3, 0.25, 0.2, 0.15, 0.1];

    let mut all_counts = Vec::new();
    for (name, method) in METHODS {
        let counts = ["instance=0", "instance=1", "instance=2"].map(|instance| -> Vec<f64> {
            let (inputs, classes) = moons(21, &mut cells.substream("data", instance));
            let rng = &mut cells.substream("networks", instance);
            let network = ReluNetwork::random(&[2, 12, 12, 12, 12, 2], Initial::Uniform, 1.0, rng);
            let rng = &mut cells.substream("factors", &format!("{instance} copy=2"));
            let start = method.start(&network, 3.0, rng);

            let steps = steps_to_levels(&start, examples(&inputs, &classes), 0.3, &levels, 150);
            steps.into_iter().map(|count| count as f64).collect()
        });
        let mean_over = |used| geometric_mean(&counts.each_ref().map(|row| &row[..used]).concat());

        for (last_loss, used) in [(0.3, 1), (0.1, 5)] {
            let axes = format!(
                "width=12 examples=21 instances=3 method={name} copy=2 largest-factor=3 \
                 step-size=0.3 most-steps=150 last-loss={last_loss}"
            );
            let metrics = cells.run("moons", &axes, &[]);
            metrics.assert("steps", mean_over(used));
            metrics.assert("first-steps", mean_over(1));
        }
        all_counts.extend(counts);
    }

    let separates_levels = |row: &Vec<f64>| row.is_sorted_by(|a, b| a < b && *b < 150.0);
    assert!(all_counts.iter().any(separates_levels));
    assert!(all_counts.concat().contains(&150.0), "no level is missed");
}

/// Trains on digits until the loss on 200 training images is below 0.99 at an odd multiple of five
/// steps, and lower than at all earlier checks. Returns that step and that loss.
fn train_on_digits(cells: &Cells, method: Method, step_size: f32) -> (u32, f64) {
    let [images, _] = digits(&dataset("digits"), 1400, &mut cells.stream("data"));
    let monitored = single(&images.inputs[..200 * 64]);
    let rng = &mut cells.stream("networks");
    let network = ReluNetwork::random(&[64, 16, 16, 16, 10], Initial::Uniform, 1.0, rng);
    let mut model = Model::new(&method.start(&network, 8.0, &mut cells.stream("factors")));

    let mut rng = cells.stream("batches");
    let mut lowest = 0.99;
    for step in (5..500).step_by(5) {
        for _ in 0..5 {
            let batch = images.select(&[(); 32].map(|()| uniform_below(&mut rng, 1400)));
            model.step(examples(&single(&batch.inputs), &batch.classes), step_size);
        }

        let loss = model.loss(examples(&monitored, &images.classes[..200]));
        if loss < lowest && step % 10 == 5 {
            return (step, loss);
        }
        lowest = loss.min(lowest);
    }
    panic!("the network does not train");
}

#[test]
fn training_on_digits_stops_at_the_first_check_that_meets_the_target() {
    let cells = Cells::new(&PAPER).with_dataset(dataset("digits"));
    for (name, method) in &METHODS[..3] {
        let (step, loss) = train_on_digits(&cells, *method, 0.4);

        // A slightly lower target is missed, because the budget ends before the next check.
        let budget = step + 3;
        for (target, expected) in [(loss + 1e-5, step), (loss - 1e-5, budget)] {
            let axes = format!(
                "width=16 method={name} step-size=0.4 most-steps={budget} last-loss={target}"
            );
            cells
                .run("digits", &axes, &[])
                .assert("steps", f64::from(expected));
        }
    }
}
