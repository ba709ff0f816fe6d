use harness_numerics::kernels::{dot, norm};
use harness_numerics::spectrum::symmetric_eigenvalues;
use kit_tables::View;
use kit_tables::views::IRIS_SETOSA;
use sgd_max_margin::problems::data::{Change, Instance, planted};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::Order;
use sgd_max_margin::problems::separator::{NoSeparator, Rows, nonnegative_least_squares, separate};
use sgd_max_margin::problems::theory::{distance, limit};

use crate::{close, fixed, seeded_rng, vectors_close};

#[test]
fn fixed_instance() {
    let set = fixed();
    let separator = &set.separator;
    assert!(vectors_close(&separator.weights, &[0.5, 0.5], 1e-14));
    let multipliers: Vec<f64> = separator.support.iter().map(|(_, alpha)| *alpha).collect();
    assert!(vectors_close(&multipliers, &[0.1, 0.4], 1e-13));
    assert!(close(set.sigma, 8.080_925_669_7, 1e-9));
    let offset = separator.offset(0.05);
    assert!(vectors_close(
        &offset,
        &[-1.178_350_206_95, -0.623_832_462_50],
        1e-10
    ));
    let path = set.path(0.05, libm::log(1e5));
    assert!(vectors_close(
        &path,
        &[4.578_112_525_6, 5.132_630_270_0],
        1e-10
    ));
    for (order, known) in [
        (Order::FullBatch, 0.122_508_935),
        (Order::WithReplacement, 0.003_752_109_76),
        (Order::Cyclic, 0.000_390_836_453),
    ] {
        assert!(close(limit(&set, Loss::Logistic, order, 1), known, 1e-8));
    }
}

/// Planted sets have the separator, multipliers and curvatures that they were made with.
#[test]
fn planted_conditions_are_found_again() {
    for seed in 0..40 {
        let d = 2 + seed as usize % 5;
        let k = if seed % 2 == 0 {
            d
        } else {
            1 + seed as usize % (d - 1)
        };
        let rows = planted([d, k, 8], [0.5, 2.0], &mut seeded_rng(seed));
        let set = Instance::new(rows, Change::None, &mut seeded_rng(0)).expect("separable");
        let support = &set.separator.support;
        assert_eq!(
            support.iter().map(|(row, _)| *row).collect::<Vec<_>>(),
            (0..k).collect::<Vec<_>>()
        );
        let mut margins = set.rows.margins(&set.separator.weights);
        assert!(margins.drain(k..).all(|margin| margin >= 2.0 - 1e-9));
        assert!(margins.iter().all(|margin| close(*margin, 1.0, 1e-9)));
        // √(αᵢαⱼ) xᵢ·xⱼ has the eigenvalues of Σ αₙxₙxₙᵀ: 1 along ŵ, and the planted ones.
        let entry = |index: usize| {
            let ((a, alpha), (b, beta)) = (support[index / k], support[index % k]);
            (alpha * beta).sqrt() * dot(set.rows.row(a), set.rows.row(b))
        };
        let gram: Vec<f64> = (0..k * k).map(entry).collect();
        let curvatures = symmetric_eigenvalues(&gram, k).expect("finite");
        assert!(
            curvatures
                .iter()
                .all(|value| (0.5 - 1e-8..=2.0 + 1e-8).contains(value))
        );
        assert!(curvatures.iter().any(|value| close(*value, 1.0, 1e-7)));
    }
}

#[test]
fn data_that_cannot_be_separated_have_no_margin() {
    let set = Instance::new(fixed().rows, Change::Contradicted, &mut seeded_rng(0))
        .expect("before the change");
    let Err(NoSeparator::Combination(z)) = separate(&set.rows) else {
        panic!("nothing separates them");
    };
    assert!(z.iter().all(|z| *z >= 0.0) && close(z.iter().sum(), 1.0, 1e-9));
    let column = |axis: usize| {
        set.rows
            .each()
            .zip(&z)
            .map(|(row, z)| z * row[axis])
            .sum::<f64>()
    };
    assert!(column(0).abs() < 1e-8 && column(1).abs() < 1e-8);
    // Whatever the weights, some margin is not positive.
    for turn in 0..360 {
        let (sine, cosine) = libm::sincos(f64::from(turn).to_radians());
        assert!(set.place(&[cosine, sine]).smallest <= 0.0);
    }
}

/// A row on the margin without multiplier leaves the separator where it is.
#[test]
fn touching_rows_have_multiplier_zero() {
    let rows = planted([4, 2, 8], [0.5, 2.0], &mut seeded_rng(3));
    let set = Instance::new(rows, Change::Touching, &mut seeded_rng(4)).expect("separable");
    let margins = set.rows.margins(&set.separator.weights);
    assert!(close(margins[set.replaced], 1.0, 1e-9));
    assert!(set.separator.is_optimal(&set.rows));
    let within = set.separator.project(&set.rows, set.rows.row(set.replaced));
    assert!(
        distance(&within, set.rows.row(set.replaced)) > 0.2,
        "it is off the support's span"
    );
}

#[test]
fn iris_has_the_known_separator() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../datasets");
    let data = harness_scheduler::Datasets::new(folder)
        .load("iris")
        .expect("shipped");
    let rows = |view: View| {
        let classes = view.of(&data);
        Rows {
            dimension: classes.width,
            values: classes.absorbed(),
        }
    };
    let separator = separate(&rows(IRIS_SETOSA)).expect("separable");
    assert!(close(separator.margin, 0.223_799_392_1, 2e-9));
    let known = [0.377_383_28, 2.028_985_36, -2.643_416_02, -2.952_751_97];
    assert!(vectors_close(&separator.weights, &known, 1e-8));
    let support: Vec<usize> = separator.support.iter().map(|(row, _)| *row).collect();
    assert_eq!(support, [50, 64, 85, 95]);
    let virginica = View {
        positive: 2.0,
        bias: true,
        ..IRIS_SETOSA
    };
    assert!(matches!(
        separate(&rows(virginica)),
        Err(NoSeparator::Combination(_))
    ));
}

/// Gradients vanish where z > 0 and point away where z = 0.
#[test]
fn nonnegative_least_squares_is_optimal() {
    let rows = planted([6, 6, 13], [0.5, 2.0], &mut seeded_rng(2));
    let columns: Vec<Vec<f64>> = rows
        .each()
        .map(|row| row.iter().map(|x| x - 0.4).collect())
        .collect();
    let (columns, target) = (&columns[..12], &columns[12]);
    let solution = nonnegative_least_squares(columns, target).expect("it ends");
    let mut rest = target.clone();
    for (column, value) in columns.iter().zip(&solution) {
        rest.iter_mut()
            .zip(column)
            .for_each(|(rest, x)| *rest -= value * x);
    }
    assert!(norm(&rest) > 1e-3 && solution.iter().any(|value| *value > 0.0));
    for (column, value) in columns.iter().zip(&solution) {
        let gradient = dot(column, &rest);
        assert!(*value >= 0.0 && gradient < 1e-12 && (*value <= 0.0 || gradient > -1e-12));
    }
}
