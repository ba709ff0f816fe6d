//! Custom statistics, each of which reduces a replicate's runs to one number.

use std::collections::BTreeMap;

use harness_cell::{Axes, Check, CheckView, Run, Value};
use libm::{exp, log};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[
    Check {
        name: "error-with-corrector",
        evaluate: error_with_corrector,
    },
    Check {
        name: "shift-of-best-noise",
        evaluate: shift_of_best_noise,
    },
];

/// Methods with a corrector.
const METHODS_WITH_CORRECTOR: [&str; 5] = ["p1-c2", "p2-c2", "p2-c3", "p3-c4", "sa-solver"];

fn error(run: &Run) -> f64 {
    run.records
        .scalars
        .get("error")
        .copied()
        .unwrap_or(f64::NAN)
}

fn number(axes: &Axes, axis: &str) -> f64 {
    axes.get(axis).and_then(Value::as_f64).unwrap_or(f64::NAN)
}

/// Returns the ratio of the minimum error with a corrector to that without, as a geometric mean
/// over the step counts.
fn error_with_corrector(view: &CheckView<'_>) -> f64 {
    let mut min_errors: BTreeMap<u64, [f64; 2]> = BTreeMap::new();
    for (axes, run) in &view.runs {
        let has_corrector = METHODS_WITH_CORRECTOR
            .iter()
            .any(|name| axes.get("method") == Some(&Value::from(*name)));
        let steps = number(axes, "steps") as u64;
        let [plain, corrected] = min_errors.entry(steps).or_insert([f64::INFINITY; 2]);
        let min_error = if has_corrector { corrected } else { plain };
        *min_error = min_error.min(error(run));
    }

    let logarithms = min_errors
        .values()
        .map(|[plain, corrected]| log(corrected / plain));
    exp(logarithms.sum::<f64>() / min_errors.len() as f64)
}

/// Returns the best noise level τ at the largest step count minus the best τ at the smallest.
fn shift_of_best_noise(view: &CheckView<'_>) -> f64 {
    let mut best: BTreeMap<u64, [f64; 2]> = BTreeMap::new();
    for (axes, run) in &view.runs {
        let steps = number(axes, "steps") as u64;
        let [min_error, best_noise] = best.entry(steps).or_insert([f64::INFINITY, f64::NAN]);
        if error(run) < *min_error {
            *min_error = error(run);
            *best_noise = number(axes, "noise-level");
        }
    }

    match (best.values().next(), best.values().next_back()) {
        (Some([_, at_min_steps]), Some([_, at_max_steps])) => at_max_steps - at_min_steps,
        _ => f64::NAN,
    }
}
