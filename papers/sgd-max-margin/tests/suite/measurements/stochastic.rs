//! Every metric of SGD on eight random datasets, from one naive run per dataset.

use harness_cell::Outcome;
use harness_numerics::kernels::{dot, norm};
use harness_numerics::random::standard_normal;
use harness_testkit::synthetic::parse_axes;
use libm::log;
use serde::Deserialize;
use sgd_max_margin::problems::data::Instance;
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};

use super::naive::{
    add, direction_gap, distance, epoch, practical_step, predicted_weights, relative_margin,
    smallest_margin, step_limit, total_loss, with_norm,
};
use super::{assert_recorded, datasets, run, stream};
use crate::close;

/// The values of the axes that a cell leaves out.
const DEFAULTS: &str =
    "loss=logistic batch=1 scaling=proportional schedule=constant start=0 time=0";

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Settings {
    loss: Loss,
    sampler: Order,
    batch: usize,
    scaling: String,
    schedule: String,
    step_unit: String,
    step_factor: f64,
    start: f64,
    time: u64,
}

impl Settings {
    /// Returns the first step size per sample. The predictions use that for a batch of 1.
    fn step(&self, set: &Instance, batch: usize) -> f64 {
        let unit = match self.step_unit.as_str() {
            "limit" => step_limit(set, self.loss, self.sampler, self.batch),
            "practical" => practical_step(set, self.loss),
            "printed" => {
                step_limit(set, self.loss, Order::WithReplacement, 1) * set.sigma * set.sigma
            }
            _ => 1.0,
        };
        let divisor = if self.scaling == "fixed" { batch } else { 1 };
        self.step_factor * unit / divisor as f64
    }

    /// Returns the epochs until a checkpoint. With `time`, every dataset must reach sEγ² ≥ checkpoint.
    fn epochs(&self, sets: &[Instance], checkpoint: u64) -> usize {
        if self.time == 0 {
            return checkpoint as usize;
        }
        let needed = sets.iter().map(|set| {
            let w_hat = &set.separator.weights;
            (checkpoint as f64 * dot(w_hat, w_hat) / self.step(set, self.batch)).ceil() as usize
        });
        needed.max().expect("eight datasets")
    }

    /// Returns the weights after 0, 1, …, `epochs` epochs.
    fn train(&self, set: &Instance, order: Order, start: &[f64], epochs: usize) -> Vec<Vec<f64>> {
        let count = set.rows.count();
        let batch = if order == Order::FullBatch {
            count
        } else {
            self.batch
        };
        let mut sampler = Sampler::new(order, count, batch, stream("order"));
        let mut path = vec![start.to_vec()];
        for t in 1..=epochs {
            let w = &path[t - 1];
            let mut rows = sampler.next_epoch().to_vec();
            if order == Order::Adverse {
                let margin = |row: &u32| dot(set.rows.row(*row as usize), w);
                rows.sort_by(|a, b| margin(b).total_cmp(&margin(a)));
            }
            let mut s = self.step(set, batch);
            if self.schedule == "decaying" {
                s /= (t as f64).sqrt();
            }
            path.push(epoch(set, self.loss, s, batch, &rows, w));
        }
        path
    }

    /// Compares SGD's path with the theory at the last of the `recorded` epochs.
    fn against_theory(
        &self,
        set: &Instance,
        path: &[Vec<f64>],
        recorded: &[usize],
    ) -> Vec<(&'static str, f64)> {
        let now = recorded[recorded.len() - 1];
        let w = &path[now];
        let w_hat = &set.separator.weights;
        let s = self.step(set, 1);
        let time = s * now as f64 / dot(w_hat, w_hat);
        let loss = total_loss(set, self.loss, w);
        let predicted = predicted_weights(set, s, now as f64);
        let log_error = |of: &dyn Fn(&[f64]) -> f64| (log(of(w)) - log(of(&predicted))).abs();

        // Checkpoints are rounded, so factors of 9 and 90 count as one and two decades.
        let earlier = |factor: usize| {
            recorded
                .iter()
                .copied()
                .filter(|then| then * factor <= now)
                .max()
        };
        let increment_error = earlier(9).map_or(1.0, |then| {
            let growth = log(now as f64 / then as f64);
            distance(w, &add(&path[then], growth, w_hat)) / (growth * norm(w_hat))
        });
        let fall = earlier(90).map_or(1.0, |then| loss / total_loss(set, self.loss, &path[then]));

        vec![
            ("time", time),
            ("loss", loss),
            ("fall", fall),
            ("smallest-margin", smallest_margin(set, w)),
            ("log-time", dot(w, w_hat) / dot(w_hat, w_hat)),
            ("log-epochs", log(now as f64)),
            ("direction-gap", direction_gap(set, w)),
            ("angle-gap", 1.0 - dot(w, w_hat) / (norm(w) * norm(w_hat))),
            ("margin-gap", (1.0 - relative_margin(set, w)) / norm(w_hat)),
            ("direction-gap-expected", direction_gap(set, &predicted)),
            ("constant-error", (loss * time - 1.0).abs()),
            ("increment-error", increment_error),
            ("path-error", distance(w, &predicted) / norm(w_hat)),
            ("direction-error", log_error(&|w| direction_gap(set, w))),
            (
                "margin-error",
                log_error(&|w| 1.0 - relative_margin(set, w)),
            ),
            (
                "cosine-error",
                log_error(&|w| 1.0 - dot(w, w_hat) / (norm(w) * norm(w_hat))),
            ),
        ]
    }

    /// Compares SGD's weights w with gradient descent's weights v.
    fn against_descent(&self, set: &Instance, w: &[f64], v: &[f64]) -> [(&'static str, f64); 4] {
        [
            (
                "loss-beside",
                log(total_loss(set, self.loss, w) / total_loss(set, self.loss, v)).abs(),
            ),
            (
                "distance-beside",
                distance(w, v) / norm(&set.separator.weights),
            ),
            ("share-beside", distance(w, v) / norm(v)),
            (
                "direction-beside",
                log(direction_gap(set, w) / direction_gap(set, v)).abs(),
            ),
        ]
    }
}

/// Aggregates eight values as the metric's description in the manifest says.
fn aggregate(metric: &str, mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    match metric {
        "smallest-margin" => values[1],
        "fall" | "loss-beside" | "distance-beside" | "share-beside" => values[6],
        _ if metric.ends_with("-error") => values[6],
        _ => f64::midpoint(values[3], values[4]),
    }
}

fn assert_metrics(axes: &str, checkpoints: &[u64]) {
    let settings: Settings = parse_axes(&format!("{DEFAULTS} {axes}"))
        .fill_part()
        .expect("valid axes");
    let sets = datasets(axes, 0);
    let epochs: Vec<usize> = checkpoints
        .iter()
        .map(|checkpoint| settings.epochs(&sets, *checkpoint))
        .collect();

    let rng = &mut stream("start");
    let mut paths = Vec::new();
    for set in &sets {
        let direction: Vec<f64> = (0..set.rows.dimension)
            .map(|_| standard_normal(rng))
            .collect();
        let start = with_norm(settings.start * norm(&set.separator.weights), &direction);
        paths.push(
            [settings.sampler, Order::FullBatch]
                .map(|order| settings.train(set, order, &start, epochs[epochs.len() - 1])),
        );
    }

    // With one support vector, the predicted gaps are 0 up to rounding, and their ratios mean nothing.
    let has_zero_gaps = sets.iter().any(|set| set.separator.support.len() == 1);
    let gap_ratios = ["direction-error", "margin-error", "cosine-error"];

    for runner in ["stochastic", "plain-stochastic", "beside-gradient-descent"] {
        let run = run(&format!("{runner} {axes}"), checkpoints, None);
        for (index, &now) in epochs.iter().enumerate() {
            let mut by_dataset = Vec::new();
            for (set, [sgd, descent]) in sets.iter().zip(&paths) {
                let mut metrics = settings.against_theory(set, sgd, &epochs[..=index]);
                if runner == "beside-gradient-descent" {
                    metrics.extend(settings.against_descent(set, &sgd[now], &descent[now]));
                }
                assert_eq!(
                    metrics.len(),
                    run.records.curves.len(),
                    "every metric is tested"
                );
                if has_zero_gaps {
                    metrics.retain(|(metric, _)| !gap_ratios.contains(metric));
                }
                by_dataset.push(metrics);
            }
            for (column, &(metric, _)) in by_dataset[0].iter().enumerate() {
                let values = by_dataset.iter().map(|metrics| metrics[column].1).collect();
                assert_recorded(
                    &run,
                    checkpoints[index],
                    &[(metric, aggregate(metric, values))],
                );
            }
        }

        let Settings {
            loss,
            sampler,
            batch,
            ..
        } = settings;
        let ratios = sets
            .iter()
            .map(|set| settings.step(set, batch) / step_limit(set, loss, sampler, batch));
        assert!(
            close(
                run.records.scalars["over-limit"],
                aggregate("over-limit", ratios.collect()),
                1e-9
            ),
            "{axes}"
        );
    }
}

const PLANTED: &str = "data=planted dimension=4 rows=6 step-unit=practical step-factor=0.7";
/// These lie on both sides of the factors 9 and 90.
const EPOCHS: &[u64] = &[1, 2, 3, 17, 18, 25, 179, 180, 300];

#[test]
fn the_settings_of_the_plain_form_from_the_origin() {
    let data = "data=planted-part dimension=5 rows=6 step-unit=practical step-factor=0.7";
    for batches in ["with-replacement", "with-replacement batch=3", "full-batch"] {
        assert_metrics(&format!("{data} sampler={batches}"), EPOCHS);
    }
}

#[test]
fn every_sampling_order_from_a_random_start() {
    for sampler in [
        "with-replacement",
        "reshuffled",
        "cyclic",
        "skewed",
        "adverse",
        "full-batch",
    ] {
        for unit in ["practical", "limit"] {
            assert_metrics(
                &format!("{PLANTED} sampler={sampler} step-unit={unit} start=0.6"),
                EPOCHS,
            );
        }
    }
}

#[test]
fn other_losses_and_step_sizes() {
    for axes in [
        "loss=probit",
        "loss=sigmoid",
        "loss=smooth-exponential step-unit=limit step-factor=30",
        "loss=polynomial-tail",
        "step-unit=printed",
        "step-unit=one step-factor=0.03",
    ] {
        assert_metrics(
            &format!("{PLANTED} sampler=with-replacement {axes}"),
            EPOCHS,
        );
    }
}

#[test]
fn batches_with_a_proportional_or_a_fixed_step_size() {
    for sampler in ["with-replacement", "reshuffled step-unit=limit"] {
        for axes in ["batch=2", "batch=3 scaling=fixed", "batch=6"] {
            assert_metrics(&format!("{PLANTED} sampler={sampler} {axes}"), EPOCHS);
        }
    }
}

#[test]
fn a_fixed_and_a_decaying_step_size_on_other_data() {
    for data in ["gaussian dimension=9", "planted-part dimension=6 rows=9"] {
        for schedule in ["constant", "decaying"] {
            let step = "step-unit=practical step-factor=3";
            assert_metrics(
                &format!("data={data} sampler=with-replacement {step} schedule={schedule}"),
                EPOCHS,
            );
        }
    }
}

#[test]
fn checkpoints_in_rescaled_time_wait_for_the_slowest_dataset() {
    for axes in ["", "batch=2 scaling=fixed"] {
        assert_metrics(
            &format!("{PLANTED} sampler=reshuffled time=100 {axes}"),
            &[1, 3, 10, 100],
        );
    }
}

#[test]
fn a_run_diverges_only_if_all_datasets_do() {
    // Gradient descent on the squared loss diverges for step sizes above 2/σ².
    let mut limits: Vec<f64> = datasets(PLANTED, 0)
        .iter()
        .map(|set| 2.0 / (set.sigma * set.sigma))
        .collect();
    limits.sort_by(f64::total_cmp);
    for (step, expected) in [
        (0.9 * limits[7], Outcome::Done),
        (2.0 * limits[7], Outcome::Diverged { step: 2000 }),
    ] {
        assert!(step > 2.0 * limits[0]);
        let cell = format!(
            "stochastic {PLANTED} loss=squared sampler=full-batch step-unit=one step-factor={step}"
        );
        assert_eq!(run(&cell, &[2, 2000], None).outcome, expected);
    }
}
