//! The hinge loss of a table: its scaling, its partition across the nodes, and its minimum.

use harness_cell::{Dataset, Outcome};
use harness_numerics::kernels::{dot, norm};
use harness_numerics::random::standard_normal;
use harness_testkit::near;
use mspd::problems::hinge::{Hinge, Split, Table};
use mspd::problems::hinge_minimum::minimum;

use super::problems::{assert_functions, point};
use super::{assert_scalars, cells, run_with, stream};

/// Returns rows of three features and a label. Every third row is positive, and the classes overlap.
fn table(rows: usize) -> Dataset {
    let rng = &mut stream("network");
    let mut values = Vec::new();
    for row in 0..rows {
        let label = f64::from(row % 3 == 0);
        // The classes differ in a direction of low variance, so the minimiser is far from 0.
        let [common, noise, other] = [(); 3].map(|()| standard_normal(rng));
        values.extend([
            3.0 * common,
            3.0 * common + label + 0.5 * noise,
            2.0 + other + label,
            label,
        ]);
    }
    Dataset {
        name: "breast-cancer".into(),
        rows,
        columns: 4,
        values,
    }
}

pub(super) fn small() -> Dataset {
    table(40)
}

/// Returns the standardised features and an intercept, times the label ±1 and divided by √4.
fn signed_rows(data: &Dataset) -> Vec<[f64; 4]> {
    let n = data.rows as f64;
    let mut rows = vec![[1.0; 4]; data.rows];
    for j in 0..3 {
        let mean = (0..data.rows).map(|i| data.row(i)[j]).sum::<f64>() / n;
        let centred: Vec<f64> = (0..data.rows).map(|i| data.row(i)[j] - mean).collect();
        let deviation = norm(&centred) / n.sqrt();
        for (row, x) in rows.iter_mut().zip(centred) {
            row[j] = x / deviation;
        }
    }
    (0..data.rows)
        .map(|i| rows[i].map(|x| (2.0 * data.label(i) - 1.0) * x / 2.0))
        .collect()
}

fn hinge(split: Split) -> Hinge {
    Hinge::new(
        Table::BreastCancer,
        &small(),
        3,
        split,
        &mut stream("instance"),
    )
}

#[test]
fn every_row_has_the_same_weight_on_nodes_of_unequal_size() {
    let rows = signed_rows(&small());
    let by_node = |term: &dyn Fn(&[f64; 4]) -> f64| {
        [0..13, 13..26, 26..40].map(|range| rows[range].iter().map(term).sum::<f64>() * 3.0 / 40.0)
    };
    let x = point(4);
    let values = by_node(&|row| (1.0 - dot(row, &x)).max(0.0));
    assert_functions(&hinge(Split::InOrder), &values, &by_node(&|row| norm(row)));
}

#[test]
fn partitions_are_shuffled_and_only_one_is_sorted_by_class() {
    let rows = signed_rows(&small());
    for split in [Split::Random, Split::ByClass] {
        let index = |padded: &[f64]| {
            rows.iter()
                .position(|row| (row[0] - padded[0]).abs() < 1e-12)
        };
        let mut order: Vec<usize> = hinge(split)
            .signed_rows()
            .chunks(8)
            .filter_map(index)
            .collect();
        assert_eq!(
            order.is_sorted_by_key(|row| row % 3 == 0),
            split == Split::ByClass
        );
        assert!(!order.iter().filter(|row| *row % 3 == 0).is_sorted());
        order.sort_unstable();
        assert!(order.into_iter().eq(0..40));
    }
}

const CELL: &str = "gain graph=path nodes=3 table=breast-cancer split=random trials=54 \
                    method=one-step options=best delay=1 descent-steps=1";

#[test]
fn the_minimum_is_that_of_the_rows_and_the_ball_in_use() {
    let rows = signed_rows(&small());
    let solve =
        |rows: &[[f64; 4]], radius| minimum(rows.as_flattened(), 4, radius).expect("converges");
    let unconstrained = solve(&rows, 320.0);
    let enclosing = [5.0, 20.0, 80.0]
        .into_iter()
        .find(|radius| solve(&rows, *radius) < unconstrained + 1e-8);
    let enclosing = enclosing.expect("the minimiser is bounded");
    assert!(enclosing > 5.0);

    // 14 of 40 rows are every third one in the order by class.
    let mut by_class = rows.clone();
    by_class.sort_by_key(|row| row[3] > 0.0);
    let sample: Vec<_> = by_class.into_iter().step_by(3).collect();

    for (axis, rows, radius) in [
        ("", &rows, 5.0),
        ("ball=enclosing", &rows, enclosing),
        ("rows=14", &sample, 5.0),
    ] {
        let scalars = &run_with(&format!("{CELL} {axis}"), &[], &cells(small()))
            .records
            .scalars;
        near(
            &[scalars["minimum"], scalars["radius"]],
            &[solve(rows, radius), radius],
            2e-8,
        );
    }
}

#[test]
fn the_default_limit_is_2000_rows() {
    let [default, explicit] =
        ["", "rows=2000"].map(|axis| run_with(&format!("{CELL} {axis}"), &[], &cells(table(2100))));
    assert_scalars(
        &default,
        &[("minimum", explicit.records.scalars["minimum"])],
    );
}

#[test]
fn the_known_minimum_of_a_shipped_table_is_not_used_for_other_problems() {
    let data = harness_testkit::conformance::dataset("breast-cancer");
    let [known, larger_ball, fewer_rows] = ["", "ball=enclosing", "rows=40"].map(|axis| {
        run_with(&format!("{CELL} {axis}"), &[], &cells(data.clone()))
            .records
            .scalars["minimum"]
    });
    assert!(larger_ball < known - 1e-6 && (fewer_rows - known).abs() > 1e-6);
}

#[test]
fn images_need_both_a_four_and_a_nine() {
    for (first, second, is_usable) in [(4.0, 9.0, true), (4.0, 8.0, false), (3.0, 9.0, false)] {
        let data = Dataset {
            name: "digits".into(),
            rows: 2,
            columns: 2,
            values: vec![0.0, first, 1.0, second],
        };
        let outcome = &run_with("check-data table=digits", &[], &cells(data)).outcome;
        assert_eq!(*outcome == Outcome::Done, is_usable);
    }
}
