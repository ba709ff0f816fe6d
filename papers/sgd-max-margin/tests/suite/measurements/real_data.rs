//! The loss and margin on real data, from the raw table.

use harness_cell::{Dataset, Outcome};
use harness_numerics::kernels::{dot, norm};
use harness_testkit::conformance::dataset;
use harness_testkit::synthetic::parse_axes;
use serde::Deserialize;
use sgd_max_margin::problems::data::{Change, Instance};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};
use sgd_max_margin::problems::separator::Rows;

use super::naive::{add, epoch, practical_step, relative_margin, step_limit, total_loss};
use super::{assert_recorded, run, stream};
use crate::close;

/// The values of the axes that a cell leaves out.
const DEFAULTS: &str = "loss=logistic step-factor=1 schedule=constant divided=false momentum=0";

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Settings {
    loss: Loss,
    sampler: Order,
    batch: usize,
    step_factor: f64,
    schedule: String,
    divided: bool,
    momentum: f64,
}

/// Returns the rows y·x with their separator.
pub(super) fn instance(rows: &[Vec<f64>]) -> Instance {
    let rows = Rows {
        dimension: rows[0].len(),
        values: rows.concat(),
    };
    Instance::new(rows, Change::None, &mut stream("instance")).expect("separable")
}

/// Returns y·x for class 0 against the rest, with standardised columns.
fn standardised_rows(data: &Dataset, has_intercept: bool) -> Vec<Vec<f64>> {
    let n = data.rows as f64;
    let mut columns: Vec<Vec<f64>> = Vec::new();
    for j in 0..data.columns - 1 {
        let mean = (0..data.rows).map(|i| data.row(i)[j]).sum::<f64>() / n;
        let centred: Vec<f64> = (0..data.rows).map(|i| data.row(i)[j] - mean).collect();
        let deviation = norm(&centred) / n.sqrt();
        columns.push(centred.iter().map(|x| x / deviation).collect());
    }
    if has_intercept {
        columns.push(vec![1.0; data.rows]);
    }
    (0..data.rows)
        .map(|i| {
            columns
                .iter()
                .map(|column| sign(data, i) * column[i])
                .collect()
        })
        .collect()
}

fn sign(data: &Dataset, row: usize) -> f64 {
    if data.label(row) < 0.5 { 1.0 } else { -1.0 }
}

/// Checks a cell on `data`, which must train on `rows`.
fn assert_metrics(axes: &str, data: &Dataset, rows: &[Vec<f64>]) {
    let checkpoints = [1, 2, 7];
    let run = run(&format!("real-data {axes}"), &checkpoints, Some(data));
    let settings: Settings = parse_axes(&format!("{DEFAULTS} {axes}"))
        .fill_part()
        .expect("valid axes");
    let Settings {
        loss,
        sampler: order,
        ..
    } = settings;

    let set = instance(rows);
    let batch = if order == Order::FullBatch {
        rows.len()
    } else {
        settings.batch
    };
    let s = if settings.divided {
        settings.step_factor / rows.iter().map(|x| dot(x, x)).fold(0.0, f64::max)
    } else {
        settings.step_factor * practical_step(&set, loss)
    };
    let over_limit = s / step_limit(&set, loss, order, batch);
    assert!(
        close(run.records.scalars["over-limit"], over_limit, 1e-8),
        "{axes}"
    );

    let mut sampler = Sampler::new(order, rows.len(), batch, stream("order"));
    let mut w = vec![0.0; set.rows.dimension];
    let mut previous = w.clone();
    for t in 1..=7 {
        let ahead = add(&w, settings.momentum, &add(&w, -1.0, &previous));
        let mut size = s;
        if settings.schedule == "decaying" {
            size /= (t as f64).sqrt();
        }
        if settings.divided {
            size /= total_loss(&set, loss, &ahead);
        }
        previous = w;
        w = epoch(&set, loss, size, batch, sampler.next_epoch(), &ahead);

        if checkpoints.contains(&t) {
            let predicted_loss =
                dot(&set.separator.weights, &set.separator.weights) / (s * t as f64);
            let expected = [
                ("loss", total_loss(&set, loss, &w)),
                ("loss-constant", total_loss(&set, loss, &w) / predicted_loss),
                ("margin-share", relative_margin(&set, &w)),
                ("margin-shortfall", 1.0 - relative_margin(&set, &w)),
            ];
            assert_recorded(&run, t, &expected);
        }
    }
}

#[test]
fn every_method_and_option_on_iris() {
    let data = dataset("iris");
    for (table, has_intercept) in [("iris", false), ("with-intercept", true)] {
        for axes in [
            "sampler=with-replacement batch=1",
            "sampler=with-replacement batch=10 step-factor=3 schedule=decaying",
            "sampler=reshuffled batch=40 loss=polynomial-tail momentum=0.6",
            "sampler=reshuffled batch=500",
            "sampler=full-batch batch=1 loss=exponential step-factor=4",
            "sampler=full-batch batch=1 loss=exponential divided=true",
            "sampler=full-batch batch=1 loss=exponential divided=true step-factor=3 momentum=0.9",
            "sampler=full-batch batch=1 loss=exponential divided=true schedule=decaying",
        ] {
            assert_metrics(
                &format!("data={table} {axes}"),
                &data,
                &standardised_rows(&data, has_intercept),
            );
        }
    }
}

#[test]
fn wine_is_standardised_and_has_an_intercept() {
    let data = dataset("wine");
    let rows = standardised_rows(&data, true);
    assert_metrics("data=wine sampler=with-replacement batch=1", &data, &rows);
}

#[test]
fn a_run_that_misclassifies_a_row_has_no_separating_margin() {
    // One step of gradient descent leaves some wines on the wrong side.
    let data = dataset("wine");
    let cell = "real-data data=wine sampler=full-batch batch=1";
    let short = run(cell, &[1], Some(&data));
    assert!(short.value_at(1, "margin-share") < 0.0);
    assert!(short.value("separating-margin") < f64::MIN);

    let long = run(cell, &[2000], Some(&data));
    assert!(long.value("separating-margin") > 0.0);
    long.assert("separating-margin", long.value_at(2000, "margin-share"));
}

#[test]
fn images_are_all_the_zeros_and_ones() {
    // The small digits replace MNIST, which needs a download. Its pixels are used as they are.
    for (table, name, divisor) in [("digits", "digits", 16.0), ("mnist", "mnist-10k", 1.0)] {
        let data = Dataset {
            name: name.into(),
            ..dataset("digits")
        };
        let rows: Vec<Vec<f64>> = (0..data.rows)
            .filter(|&i| data.label(i) < 1.5)
            .map(|i| {
                data.features(i)
                    .iter()
                    .map(|x| sign(&data, i) * x / divisor)
                    .collect()
            })
            .collect();
        assert_metrics(
            &format!("data={table} sampler=with-replacement batch=1 rows=20"),
            &data,
            &rows,
        );
    }
}

#[test]
fn a_long_table_keeps_evenly_spaced_rows_and_its_support_vectors() {
    let mut values = Vec::new();
    for row in 0..2000 {
        let label = f64::from(row % 3 == 0);
        let phase = f64::from(row);
        values.extend([
            3.0 * label + libm::cos(phase),
            label + libm::sin(1.7 * phase),
            label,
        ]);
    }
    let data = Dataset {
        name: "iris".into(),
        rows: 2000,
        columns: 3,
        values,
    };
    let all = standardised_rows(&data, true);
    let support = instance(&all).separator.support;

    for (limit, spacing) in [("", 2), ("rows=40", 50)] {
        let rows: Vec<Vec<f64>> = (0..2000)
            .filter(|i| (i + 1) % spacing == 0 || support.iter().any(|(row, _)| row == i))
            .map(|i| all[i].clone())
            .collect();
        assert_metrics(
            &format!("data=with-intercept sampler=cyclic batch=3 {limit}"),
            &data,
            &rows,
        );
    }
}

#[test]
fn divergence_and_inseparable_tables_are_reported() {
    let mut data = dataset("iris");
    let cell = "real-data data=iris sampler=full-batch batch=1 loss=squared step-factor=1000";
    assert!(matches!(
        run(cell, &[200], Some(&data)).outcome,
        Outcome::Diverged { .. }
    ));

    let check = |data: &Dataset| {
        run("check-data data=with-intercept", &[], Some(data))
            .outcome
            .clone()
    };
    assert_eq!(check(&data), Outcome::Done);
    // Give the first flower the features of one from another class.
    data.values.copy_within(500..504, 0);
    assert!(matches!(check(&data), Outcome::Skipped { .. }));
}
