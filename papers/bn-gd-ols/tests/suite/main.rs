//! Tests of invalid axis values, and of the network against a naive one with finite-difference
//! gradients.

mod descent;
mod measurements;
mod reference;

use bn_gd_ols::PAPER;
use bn_gd_ols::digits::{Student, Training};
use harness_core::manifest::parse;
use harness_core::{Dataset, Value};
use harness_numerics::random::{standard_normal, unit};
use harness_testkit::one::point;
use kit_tables::Labelled;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

#[test]
fn nonsense_is_refused_by_name() {
    let cases: &[(&str, &str, &[&str])] = &[
        ("any-rate", "method", &["product", "sgd", "1"]),
        ("any-rate", "scale-rate-least", &["0", "-1", "word"]),
        ("any-rate", "scale-rate-most", &["0", "0.01", "inf"]),
        ("any-rate", "decades-below", &["-1", "10", "0.5"]),
        ("any-rate", "decades-above", &["-1", "10", "0.5"]),
        ("any-rate", "dimension", &["2", "1.5"]),
        ("any-rate", "condition", &["1", "1e7"]),
        ("any-rate", "outlier-share", &["0.5", "1.1"]),
        ("linear", "method", &["held", "one-rate", "product"]),
        ("linear", "dimension", &["2", "0", "-8", "1.5", "1e9"]),
        ("linear", "condition", &["1", "0", "-30"]),
        ("linear", "rate", &["0", "-1", "nan"]),
        ("outlier", "method", &["held", "plain"]),
        ("outlier", "dimension", &["2", "7.5"]),
        ("outlier", "condition", &["0.5", "-1"]),
        ("outlier", "outlier-share", &["-0.1", "1.1"]),
        ("outlier", "start-scale", &["0", "-1"]),
        ("windows", "method", &["plain", "one-rate"]),
        ("windows", "start", &["origin"]),
        ("windows", "draws", &["0", "-1"]),
        ("windows", "per-decade", &["0", "101"]),
        ("effective", "method", &["plain"]),
        ("effective", "small-rate", &["0", "-1"]),
        ("digits", "method", &["product"]),
        ("digits", "hidden", &["0", "1e6"]),
        ("digits", "samples", &["49", "1798"]),
        ("digits", "steps", &["0"]),
        ("digits", "per-half-decade", &["0", "1.5"]),
    ];
    let manifest = parse("paper.toml", PAPER.manifest).expect("a valid manifest");
    for (experiment, axis, values) in cases {
        let spec = manifest.experiment(experiment).expect("it is declared");
        let schedule = spec.schedule_axis();
        let runner = PAPER.runner(&spec.runs).expect("the code has it");
        let fine = point(&PAPER, experiment, &[]);
        assert_eq!((runner.validate)(&fine, schedule), Ok(()), "{experiment}");
        for value in *values {
            let mut axes = fine.clone();
            axes.set(*axis, Value::parse(value));
            let error = (runner.validate)(&axes, schedule).expect_err(&format!("{axis} = {value}"));
            assert_eq!(error.axis.as_deref(), Some(*axis), "{value}: {error}");
        }
    }
}

const ROWS: usize = 50;
const HIDDEN: usize = 3;
/// The offsets of the naive network's weights, scales and shifts in both layers.
const PARTS: [usize; 7] = [0, 192, 195, 198, 228, 238, 248];

fn images() -> Dataset {
    let mut rng = ChaCha8Rng::seed_from_u64(5);
    let entry = |index: usize| match index % 65 {
        64 => (index / 65 % 10) as f64,
        _ => 16.0 * unit(&mut rng),
    };
    Dataset {
        name: "noise".into(),
        rows: ROWS,
        columns: 65,
        values: (0..ROWS * 65).map(entry).collect(),
    }
}

fn normalise(rows: &mut [Vec<f64>], scale: &[f64], shift: &[f64], normalised: bool) {
    for unit in 0..scale.len() {
        let mean = rows.iter().map(|row| row[unit]).sum::<f64>() / ROWS as f64;
        let square = |row: &Vec<f64>| (row[unit] - mean) * (row[unit] - mean);
        let deviation = (rows.iter().map(square).sum::<f64>() / ROWS as f64).sqrt();
        for row in rows.iter_mut() {
            row[unit] = if normalised {
                scale[unit] * (row[unit] - mean) / deviation + shift[unit]
            } else {
                row[unit] + shift[unit]
            };
        }
    }
}

fn times(rows: &[Vec<f64>], weights: &[f64], units: usize) -> Vec<Vec<f64>> {
    let entry = |row: &Vec<f64>, unit: usize| {
        let terms = row
            .iter()
            .enumerate()
            .map(|(i, x)| x * weights[i * units + unit]);
        terms.sum::<f64>()
    };
    rows.iter()
        .map(|row| (0..units).map(|unit| entry(row, unit)).collect())
        .collect()
}

fn loss(data: &Dataset, parameters: &[f64], normalised: bool) -> f64 {
    let part = |index: usize| &parameters[PARTS[index]..PARTS[index + 1]];
    let image = |row: usize| data.features(row).iter().map(|x| x / 16.0).collect();
    let inputs: Vec<Vec<f64>> = (0..ROWS).map(image).collect();
    let mut hidden = times(&inputs, part(0), HIDDEN);
    normalise(&mut hidden, part(1), part(2), normalised);
    hidden.iter_mut().flatten().for_each(|y| *y = y.max(0.0));
    let mut outputs = times(&hidden, part(3), 10);
    normalise(&mut outputs, part(4), part(5), normalised);
    let wanted = |row: usize, class: usize| f64::from(class == data.label(row) as usize);
    let error = |(row, class): (usize, usize)| outputs[row][class] - wanted(row, class);
    let entries = (0..ROWS).flat_map(|row| (0..10).map(move |class| (row, class)));
    0.5 * entries
        .map(|entry| error(entry) * error(entry))
        .sum::<f64>()
        / ROWS as f64
}

fn lengths(weights: &[f64], units: usize) -> Vec<f64> {
    let column = |unit: usize| weights.iter().skip(unit).step_by(units);
    (0..units)
        .map(|unit| column(unit).map(|w| w * w).sum::<f64>().sqrt())
        .collect()
}

/// Trains with finite-difference gradients.
fn naive(data: &Dataset, training: &Training, normalised: bool) -> f64 {
    let mut rng = ChaCha8Rng::seed_from_u64(9);
    let mut parameters = vec![0.0; PARTS[6]];
    for (layer, variance) in [(0, 2.0 / 64.0_f64), (3, 1.0 / HIDDEN as f64)] {
        for weight in &mut parameters[PARTS[layer]..PARTS[layer + 1]] {
            *weight = variance.sqrt() * standard_normal(&mut rng);
        }
        parameters[PARTS[layer + 1]..PARTS[layer + 2]].fill(1.0);
    }
    let first = parameters.clone();
    let width = 1e-6;
    for _ in 0..training.steps {
        let derivative = |index: usize| {
            let moved = |by: f64| {
                let mut moved = parameters.clone();
                moved[index] += by;
                loss(data, &moved, normalised)
            };
            (moved(width) - moved(-width)) / (2.0 * width)
        };
        let derivatives: Vec<f64> = (0..PARTS[6]).map(derivative).collect();
        for (index, derivative) in derivatives.iter().enumerate() {
            let is_weight = index < PARTS[1] || (PARTS[3]..PARTS[4]).contains(&index);
            let rate = if is_weight || !normalised {
                training.rate
            } else {
                training.scale_rate
            };
            parameters[index] -= rate * derivative;
        }
        if training.held {
            for (from, to, units) in [(PARTS[0], PARTS[1], HIDDEN), (PARTS[3], PARTS[4], 10)] {
                let wanted = lengths(&first[from..to], units);
                let found = lengths(&parameters[from..to], units);
                for (index, weight) in parameters[from..to].iter_mut().enumerate() {
                    *weight *= wanted[index % units] / found[index % units];
                }
            }
        }
    }
    loss(data, &parameters, normalised)
}

#[test]
fn the_network_follows_the_gradient_of_its_loss() {
    let data = images();
    for (normalised, held, rate, scale_rate) in [
        (true, false, 0.5, 0.1),
        (true, false, 3.0, 0.3),
        (true, true, 0.5, 0.1),
        (false, false, 0.1, 0.0),
    ] {
        let training = Training {
            rate,
            scale_rate,
            held,
            adaptive: false,
            batch: ROWS,
            steps: 3,
        };
        let samples = Labelled::of(&data, 16.0);
        let mut rng = ChaCha8Rng::seed_from_u64(9);
        let student = Student::new(&samples, HIDDEN, normalised, &mut rng);
        let fast = student.scores(&training, &mut rng).loss;
        let slow = naive(&data, &training, normalised);
        assert!(
            (fast / slow - 1.0).abs() < 1e-6,
            "{training:?}: {fast}, not {slow}"
        );
        let still = Training {
            steps: 0,
            ..training
        };
        let start = naive(&data, &still, normalised);
        assert!((fast / start - 1.0).abs() > 1e-3, "nothing was learnt");
    }
}

#[test]
fn test_images_are_normalised_by_the_moments_of_the_samples() {
    let samples = Labelled::of(&images(), 16.0);
    let training = Training {
        rate: 0.5,
        scale_rate: 0.1,
        held: false,
        adaptive: false,
        batch: ROWS,
        steps: 20,
    };
    let error = |rows: &[u32]| {
        let mut rng = ChaCha8Rng::seed_from_u64(9);
        let student = Student::new(&samples, HIDDEN, true, &mut rng);
        let student = student.tested_on(samples.select(rows));
        student.scores(&training, &mut rng).error
    };
    // A prediction must not depend on the other test images.
    let all: Vec<u32> = (0..ROWS as u32).collect();
    let singly = all.chunks(1).map(error).sum::<f64>() / ROWS as f64;
    assert!(
        (error(&all) - singly).abs() < 1e-9 && singly < 80.0,
        "{singly}"
    );
    assert!(error(&[]).is_nan());
}
