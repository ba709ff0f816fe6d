//! A custom statistic for this paper's claims.

use harness_cell::{Check, CheckView, Value};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "growth-over-plain",
    evaluate: growth_over_plain,
}];

/// Returns the growth factor of `λ_1` with batch normalisation, divided by that without. The runs
/// are those at initialisation, which has the highest loss, and at one later loss.
fn growth_over_plain(view: &CheckView<'_>) -> f64 {
    growth(view, "normalised") / growth(view, "plain")
}

fn growth(view: &CheckView<'_>, network: &str) -> f64 {
    let mut points: Vec<(f64, f64)> = view
        .runs
        .iter()
        .filter(|(label, _)| label.get("network") == Some(&Value::from(network)))
        .filter_map(|(label, run)| {
            let loss = label.get("loss")?.as_f64()?;
            Some((loss, *run.records.scalars.get("largest")?))
        })
        .collect();
    points.sort_by(|a, b| a.0.total_cmp(&b.0));

    match points[..] {
        [(_, later), (_, start)] => later / start,
        _ => f64::NAN,
    }
}
