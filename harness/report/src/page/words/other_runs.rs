//! Looks up the estimates of recorded runs: the confirmation, and held-out problems.

use harness_core::axes::Axes;
use harness_core::claims::Test;
use harness_core::manifest::{Model, OtherRun, Quantity, Sentence};

use super::references::{declared_test, own_part};
use crate::number::parse_rounded;
use crate::results::{Results, TypedResults};

/// Returns the key of an estimate among the confirmation's numbers.
fn key(claim: &str, test: &str, group: &Axes) -> String {
    format!("{claim}.{test}[{group}]")
}

/// Returns the estimates that the page quotes from the confirmation, whose results these are, with their keys.
pub(in crate::page) fn quoted_estimates(results: &TypedResults<'_>) -> Vec<(String, String)> {
    let explanation = &results.manifest.annotations().explanation;
    let mut passages = explanation.limits();
    passages.extend(explanation.passages().into_iter().map(|(_, text)| text));

    let quantities = passages.iter().flat_map(Sentence::quantities);
    let estimates = quantities.filter_map(|quantity| {
        let Quantity::Estimate { claim, test, group } = quantity else {
            return None;
        };
        let (run, group) = OtherRun::of(group, &declared_test(results, claim, test)?.each)?;
        let part = own_part(results, claim, test, &group).filter(|_| run == OtherRun::Second)?;
        let text = format!("{} [{}, {}]", part.estimate, part.low, part.high);
        Some((key(claim, test, &group), text))
    });
    estimates.collect()
}

/// Returns a test's estimate in a recorded run with the ends of its interval; `None` unless that run is current.
pub(super) fn recorded_estimate(
    results: &Results<'_>,
    run: &OtherRun,
    claim: &str,
    test: &Test,
    group: &Axes,
) -> Option<[f64; 3]> {
    let model = Model::new(results.manifest);
    match run {
        OtherRun::Second => {
            let (numbers, _) = &model.annotations().second_numbers;
            model.annotations().second_run.get(claim)?;
            parse_estimate(numbers.get(&key(claim, &test.name, group))?)
        }
        OtherRun::HeldOut(name) => {
            let summary = results.typed(&model).held_out()?;
            let mut current = summary.entries.iter().filter(|entry| entry.is_current());
            let entry = current.find(|entry| OtherRun::short_name(&entry.name) == name)?;
            let run = if entry.is_corrected() {
                entry.runs.last()
            } else {
                entry.runs.first()
            };
            let mut tests = run?.tests.iter();
            parse_estimate(&tests.find(|one| one.name.is(claim, &test.name))?.measured)
        }
    }
}

/// Reads a recorded estimate, such as `1.45 [1.39, 1.51], n = 20`. A count of runs or an infinite estimate gives `None`.
fn parse_estimate(text: &str) -> Option<[f64; 3]> {
    // An infinite estimate is recorded as the range of its runs, which may start with a number.
    if text.contains(" over n = ") {
        return None;
    }
    let words = text
        .trim_start_matches("worst ")
        .split([' ', ',', '[', ']']);
    let mut numbers = words.filter(|word| !word.is_empty()).map(parse_rounded);
    let value = numbers.next()??;
    if text.contains('[') {
        Some([value, numbers.next()??, numbers.next()??])
    } else {
        Some([value; 3])
    }
}

#[cfg(test)]
mod tests {
    use super::parse_estimate;

    #[test]
    fn recorded_estimates_are_read_back() {
        for (text, numbers) in [
            ("1.451 [1.392, 1.511], n = 20", Some([1.451, 1.392, 1.511])),
            ("−2.5×10⁻¹² [−3×10⁻¹², 0]", Some([-2.5e-12, -3e-12, 0.0])),
            ("worst 0.4 (0.3 … 0.4), n = 6", Some([0.4; 3])),
            ("3, the same in all 6", Some([3.0; 3])),
            ("9 of 10 meet it [55 %, 100 %]", None),
            ("0.3 … ∞ over n = 6 (∞ stands for a run)", None),
            ("–", None),
        ] {
            assert_eq!(parse_estimate(text), numbers, "{text}");
        }
    }
}
