//! Tests against closed-form examples and the shapes of the bundled datasets.

use harness_cell::Dataset;
use harness_scheduler::Datasets;
use harness_testkit::conformance::datasets_folder;
use kit_tables::{
    Labelled, Moments, Scaling, View, every_nth, one_hot, shuffled, unit_rows, views,
};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn table(columns: usize, values: &[f64]) -> Dataset {
    Dataset {
        name: "toy".into(),
        rows: values.len() / columns,
        columns,
        values: values.to_vec(),
    }
}

#[test]
fn columns_are_standardised_and_constant_ones_vanish() {
    let mut values = vec![1.0, 5.0, 3.0, 5.0, 5.0, 5.0, 7.0, 5.0];
    let moments = Moments::of(2, values.chunks_exact(2));
    assert_eq!(moments.means, [4.0, 5.0]);
    assert_eq!(moments.deviations, [5.0_f64.sqrt(), 1.0]);
    let mut centred = values.clone();
    moments.centre(&mut centred);
    assert_eq!(centred, [-3.0, 0.0, -1.0, 0.0, 1.0, 0.0, 3.0, 0.0]);
    moments.standardise(&mut values);
    let of = |x: f64| x / 5.0_f64.sqrt();
    assert_eq!(
        values,
        [of(-3.0), 0.0, of(-1.0), 0.0, of(1.0), 0.0, of(3.0), 0.0]
    );
}

#[test]
fn rows_get_unit_length_unless_they_are_zero() {
    let mut rows = [3.0, -4.0, 0.0, 0.0];
    unit_rows(&mut rows, 2);
    assert_eq!(rows.to_vec(), [0.6, -0.8, 0.0, 0.0]);
}

#[test]
fn views_choose_sign_and_scale() {
    let data = table(3, &[2.0, 1.0, 0.0, 4.0, 3.0, 1.0, 6.0, 5.0, 2.0]);
    let view = View {
        positive: 2.0,
        negative: Some(0.0),
        scaling: Scaling::Divided(2.0),
        bias: true,
    };
    let two = view.of(&data);
    assert_eq!((two.width, two.signs.clone()), (3, vec![-1.0, 1.0]));
    assert_eq!(two.inputs, [1.0, 0.5, 1.0, 3.0, 2.5, 1.0]);
    assert_eq!(two.absorbed(), [-1.0, -0.5, -1.0, 3.0, 2.5, 1.0]);
    let rest = View {
        negative: None,
        scaling: Scaling::Raw,
        bias: false,
        ..view
    };
    assert_eq!(rest.of(&data).signs, [-1.0, -1.0, 1.0]);
    // The moments cover all rows, including those that the view excludes.
    let standard = View {
        scaling: Scaling::Standardised,
        ..view
    };
    let unit = 2.0 / (8.0_f64 / 3.0).sqrt();
    assert_eq!(
        standard.of(&data).inputs,
        [-unit, -unit, 1.0, unit, unit, 1.0]
    );
}

#[test]
fn views_of_the_shipped_sets_have_their_sizes() {
    let sets = Datasets::new(datasets_folder());
    for (name, view, positive, rows, width) in [
        ("iris", views::IRIS_SETOSA, 50, 150, 4),
        ("digits", views::DIGITS_ZERO_ONE, 178, 360, 64),
        ("digits", views::DIGITS_FOUR_NINE, 181, 361, 64),
        ("wine", views::WINE, 59, 178, 14),
        ("breast-cancer", views::BREAST_CANCER, 357, 569, 31),
    ] {
        let two = view.of(&sets.load(name).expect("the data are committed"));
        let found = two.signs.iter().filter(|sign| **sign > 0.0).count();
        assert_eq!(
            (found, two.signs.len(), two.width),
            (positive, rows, width),
            "{name}"
        );
        assert_eq!(two.inputs.len(), rows * width);
    }
}

#[test]
fn labelled_rows_are_selected_pooled_and_coded() {
    let mut values: Vec<f64> = (0..16).map(f64::from).collect();
    values.push(2.0);
    values.extend((0..16).map(|x| f64::from(16 - x)));
    values.push(0.0);
    let all = Labelled::of(&table(17, &values), 2.0);
    assert_eq!(
        (all.rows(), all.width, all.classes.clone()),
        (2, 16, vec![2, 0])
    );
    assert_eq!(all.row(0)[5].to_bits(), 2.5_f64.to_bits());
    let pooled = all.select(&[1, 0, 0]).pooled(2);
    assert_eq!((pooled.rows(), pooled.width), (3, 4));
    assert_eq!(pooled.classes, [0, 2, 2]);
    // Means of (0, 1, 4, 5), (2, 3, 6, 7), (8, 9, 12, 13), (10, 11, 14, 15), halved.
    assert_eq!(pooled.row(1), [1.25, 2.25, 5.25, 6.25]);
    assert_eq!(pooled.row(0), [6.75, 5.75, 2.75, 1.75]);
    assert_eq!(one_hot(&[1, 0], 3), [0.0, 1.0, 0.0, 1.0, 0.0, 0.0]);
}

#[test]
fn splits_take_every_row_once() {
    let (training, testing) = every_nth(12, 5);
    assert_eq!(testing, [4, 9]);
    assert_eq!(training, [0, 1, 2, 3, 5, 6, 7, 8, 10, 11]);
    let mut order = shuffled(100, &mut ChaCha8Rng::seed_from_u64(1));
    assert!(!order.is_sorted());
    order.sort_unstable();
    assert_eq!(order, (0..100).collect::<Vec<u32>>());
}

#[test]
fn a_constant_column_becomes_zero_even_if_its_sum_is_rounded() {
    for constant in [0.1, 0.5, -1e-7, 1e100] {
        let mut column = [constant; 30];
        let moments = Moments::of(1, column.chunks_exact(1));
        assert_eq!(moments.deviations, [1.0]);
        moments.standardise(&mut column);
        assert_eq!(column.map(f64::to_bits), [0; 30]);
    }
}
