//! The paper's custom statistics.

use harness_cell::{Axes, Check, CheckView, Run, Value};
use libm::{log, pow};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[
    Check {
        name: "share-of-gain",
        evaluate: fraction_of_gain,
    },
    Check {
        name: "depth-gain",
        evaluate: depth_gain,
    },
];

/// The loss at which a network counts as trained: half that of guessing among ten classes.
const TRAINED_LOSS: f64 = 1.15;

fn final_loss(run: &Run) -> f64 {
    run.records
        .curves
        .get("loss")
        .and_then(|curve| curve.values.last())
        .copied()
        .unwrap_or(f64::NAN)
}

fn number(label: &Axes, axis: &str) -> f64 {
    label.get(axis).and_then(Value::as_f64).unwrap_or(f64::NAN)
}

/// Returns the final loss of the run with the given `step-sizes`.
fn loss_with(view: &CheckView<'_>, step_sizes: &str) -> f64 {
    let run = view.find(&Axes::new().with("step-sizes", step_sizes));
    run.map_or(f64::NAN, final_loss)
}

/// Returns the fraction of the gain from per-layer step sizes that one shared step size achieves.
/// Gains are differences in the log of the final loss.
fn fraction_of_gain(view: &CheckView<'_>) -> f64 {
    let fixed = loss_with(view, "fixed");
    log(fixed / loss_with(view, "shared")) / log(fixed / loss_with(view, "learned"))
}

/// Returns the largest depth that trains with learned steps, divided by that with frozen steps.
fn depth_gain(view: &CheckView<'_>) -> f64 {
    let [learned, frozen] = [true, false].map(|is_learned| {
        let mut losses: Vec<[f64; 2]> = view
            .runs
            .iter()
            .filter(|(label, _)| (number(label, "step-rate") > 0.0) == is_learned)
            .map(|(label, run)| [number(label, "depth"), final_loss(run)])
            .collect();
        losses.sort_by_key(|[depth, _]| *depth as u64);
        largest_trained_depth(&losses)
    });
    learned / frozen
}

/// Returns the largest depth at which the loss crosses [`TRAINED_LOSS`], from pairs of depth and
/// loss in order of depth. It interpolates on logarithmic axes and stays within the depths given.
fn largest_trained_depth(losses: &[[f64; 2]]) -> f64 {
    let Some(last) = losses.iter().rposition(|[_, loss]| *loss <= TRAINED_LOSS) else {
        return losses.first().map_or(f64::NAN, |[depth, _]| *depth);
    };
    let [depth, loss] = losses[last];
    let Some([next_depth, next_loss]) = losses.get(last + 1) else {
        return depth;
    };

    let fraction = log(TRAINED_LOSS / loss) / log(next_loss / loss);
    depth * pow(next_depth / depth, fraction)
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::largest_trained_depth;

    #[test]
    fn the_largest_trained_depth_is_the_last_crossing_within_the_grid() {
        let depths = [
            largest_trained_depth(&[[1.0, 0.1], [2.0, 2.3], [4.0, 0.575], [16.0, 2.3]]),
            largest_trained_depth(&[[2.0, 2.3], [4.0, 2.3]]),
            largest_trained_depth(&[[2.0, 0.1], [4.0, 0.2]]),
        ];
        near(&depths, &[8.0, 2.0, 4.0], 1e-12);
    }
}
