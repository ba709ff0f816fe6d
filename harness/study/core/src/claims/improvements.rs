//! Recognises logs that hold a value only when it is the best so far.

use harness_core::claims::audit::Member;
use harness_core::manifest::Target;
use harness_core::run::Curve;

/// Returns whether every curve improves at each checkpoint, and runs of one setting differ in their checkpoints.
pub(super) fn hold_only_improvements(target: &Target, members: &[Member<'_>]) -> bool {
    let (metric, is_higher_better) = target.curve();
    let sign = if is_higher_better { 1.0 } else { -1.0 };
    let mut curves = Vec::new();
    for &Member { label, run } in members {
        // Steps that are time stamps differ between runs anyway.
        if target.cost.is_none() && target.has_head_start(&run.records) {
            return false;
        }
        let curve = run.records.curves.get(metric);
        let points = curve.into_iter().flat_map(Curve::points);
        let points = points.filter(|(_, value)| value.is_finite());
        let (steps, values): (Vec<u64>, Vec<f64>) = points.unzip();
        if !values.is_sorted_by(|a, b| sign * a < sign * b) {
            return false;
        }
        curves.push((label, steps));
    }
    curves.windows(2).any(|pair| {
        let mut steps = pair[0].1.iter().zip(&pair[1].1);
        pair[0].0 == pair[1].0 && steps.any(|(a, b)| a != b)
    })
}
