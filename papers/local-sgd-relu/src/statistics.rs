//! Custom statistics for this paper's claims.

use harness_cell::{Axes, Check, CheckView};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[
    Check {
        name: "extra-gain-from-width",
        evaluate: |view| extra_gain(view, "width", [50, 1000]),
    },
    Check {
        name: "extra-gain-from-averaging",
        evaluate: |view| extra_gain(view, "local-steps", [50, 1]),
    },
];

/// Returns how much more accuracy a change of `axis` gains with two classes per client than with
/// random samples.
fn extra_gain(view: &CheckView<'_>, axis: &str, [from, to]: [i32; 2]) -> f64 {
    let accuracy = |partition: &str, value: i32| {
        let label = Axes::new().with("partition", partition);
        let run = view.find(&label.with(axis, f64::from(value)));
        let last = run.and_then(|run| run.records.curves.get("accuracy")?.points().last());
        last.map_or(f64::NAN, |(_, accuracy)| accuracy)
    };
    let gain = |partition| accuracy(partition, to) - accuracy(partition, from);
    gain("two-classes") - gain("iid")
}
