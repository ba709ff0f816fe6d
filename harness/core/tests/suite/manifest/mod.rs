//! Tests of the manifest parser: valid input, invalid input and error messages.

mod annotations;
mod answers;
mod binding;
mod criteria;
mod evidence;
mod hostile;
mod own_papers;
mod plugins;
mod refused;
mod refused_claims;
mod refused_experiments;
mod refused_tests;
mod statements;
mod valid;

use harness_core::Diagnostics;
use harness_core::manifest::parse;

/// A manifest that uses every key.
const TOY: &str = include_str!("../fixtures/toy.toml");

/// A mistake: its description, and the edits of the toy manifest that cause it.
type Slip = (&'static str, &'static [(&'static str, &'static str)]);

/// The toy manifest with the first occurrence of each text replaced.
fn edited(edits: &[(&str, &str)]) -> String {
    let mut text = TOY.to_owned();
    for (old, new) in edits {
        assert!(text.contains(old), "the toy manifest lacks {old:?}");
        text = text.replacen(old, new, 1);
    }
    text
}

/// Returns the concatenated error messages for these mistakes.
fn messages(slips: &[Slip]) -> String {
    refusals(slips, |text| parse("toy.toml", text).err())
}

/// Returns the concatenated messages of `judge` for these mistakes, each of which it must reject.
fn refusals(slips: &[Slip], judge: impl Fn(&str) -> Option<Diagnostics>) -> String {
    let mut report = String::new();
    for (title, edits) in slips {
        let problems = judge(&edited(edits)).unwrap_or_else(|| panic!("accepted: {title}"));
        assert!(!problems.0.is_empty());
        report += &["## ", title, "\n\n", &problems.to_string(), "\n\n"].concat();
    }
    report
}
