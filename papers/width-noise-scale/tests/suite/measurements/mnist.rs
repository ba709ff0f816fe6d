//! The runner `mnist`: its grid, its training time and its best noise scale.

use harness_testkit::Cells;
use width_noise_scale::PAPER;

use super::dense::{FIRST_TEST_IMAGE, NTK, STANDARD, Sweep, digits};
use super::peak::{argmax, centre};

#[test]
fn all_rates_of_a_sweep_get_the_same_training_time() {
    STANDARD.assert_matches();
    NTK.assert_matches();
}

#[test]
fn three_hidden_layers_get_the_rates_of_their_parameterisation() {
    for sweep in [STANDARD, NTK] {
        Sweep {
            hidden_layers: 3,
            centre: sweep.centre / 3.0,
            rates: 4,
            ..sweep
        }
        .assert_matches();
    }
}

#[test]
fn an_enlarged_batch_keeps_the_learning_rate_and_the_steps() {
    Sweep {
        enlarged: 3,
        rates: 1,
        ..STANDARD
    }
    .assert_matches();
    Sweep {
        enlarged: 3,
        rates: 1,
        hidden_layers: 2,
        ..NTK
    }
    .assert_matches();
}

#[test]
fn the_scalars_describe_the_peak_of_the_test_accuracy() {
    let mut cells = Cells::new(&PAPER).with_dataset(digits());
    let mut better_ends = [false; 2];
    for (replicate, sweep) in (0..).zip([STANDARD, NTK].repeat(10)) {
        cells = cells.with_replicate(replicate);
        let metrics = Sweep {
            centre: sweep.centre / 4.0,
            ..sweep
        }
        .run(&cells);
        let [scales, accuracies] =
            ["scale", "accuracy"].map(|name| &metrics.records.curves[name].values);

        let best = argmax(accuracies);
        let best_scale = centre(scales, accuracies, 0.005);
        let [over_first, over_last] = [0, 4].map(|end| accuracies[best] - accuracies[end]);
        metrics.assert("best-scale", best_scale);
        metrics.assert("best-ratio", sweep.ratio(best_scale));
        metrics.assert("best-accuracy", accuracies[best]);
        metrics.assert("margin", over_first.min(over_last));

        let has_plateau = (best_scale / scales[best] - 1.0).abs() > 0.01;
        better_ends[usize::from(over_last < over_first)] |= has_plateau && (1..4).contains(&best);
    }
    assert_eq!(
        better_ends, [true; 2],
        "each end must be the better one beside an inner plateau"
    );
}

#[test]
fn the_training_accuracy_belongs_to_the_best_test_accuracy() {
    let [best, best_in_training] = Sweep {
        centre: 0.35,
        ..STANDARD
    }
    .assert_matches();
    assert!((1..4).contains(&best) && best != best_in_training);
}

#[test]
fn a_divergence_counts_as_chance() {
    let cells = Cells::new(&PAPER).with_dataset(digits());
    for hidden_layers in [1, 3] {
        let metrics = Sweep {
            hidden_layers,
            centre: 1e30,
            rates: 1,
            ..STANDARD
        }
        .run(&cells);
        metrics.assert("best-accuracy", 0.1);
        metrics.assert("training-accuracy", 0.1);
    }
}

#[test]
fn tied_outputs_count_as_errors() {
    let mut data = digits();
    for row in data.values.chunks_mut(65).skip(FIRST_TEST_IMAGE) {
        row[..64].fill(0.0);
    }

    let cells = Cells::new(&PAPER).with_dataset(data);
    for hidden_layers in [1, 3] {
        let metrics = Sweep {
            hidden_layers,
            centre: 0.6,
            rates: 1,
            ..STANDARD
        }
        .run(&cells);
        metrics.assert("best-accuracy", 0.0);
    }
}
