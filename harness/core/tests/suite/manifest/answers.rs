//! The keys for the top of a paper's page.

use harness_core::Size;
use harness_core::manifest::{Format, Manifest, Piece, Quantity, override_axis, parse};
use harness_tools::insta::assert_snapshot;

use super::TOY;

/// Additions to the toy manifest, kept separate so that other tests report only their own errors.
const PAGE: &str = r#"
[paper.formula]
latex = '\|w_t - w^*\| \le \frac{C}{t}'
says = "Here w* is the minimum and C a constant."

[paper.answers.holds]
claims = ["C1", "C2"]
says = [
  "The loss falls as t^{C1.slope of the loss[sampler=wr, data=asym]}.",
  "It ends at {rates/loss[samples=10, sampler=wr, data=asym]}.",
]

[paper.answers.gain]
question = "How large is the effect?"
claims = "C1"
says = "The first order ends {C1.orders agree[data=iris]:higher|lower}."

[paper.answers.use]
claims = "C3"
says = "With small steps."
"#;

/// The whole manifest with the first occurrence of each text replaced.
fn with(edits: &[(&str, &str)]) -> String {
    let lead = "slug = \"toy\"\nlead = \"rates/loss\"";
    let mut text = TOY.replacen("slug = \"toy\"", lead, 1) + PAGE;
    for (old, new) in edits {
        assert!(text.contains(old), "the manifest lacks {old:?}");
        text = text.replacen(old, new, 1);
    }
    text
}

fn valid(edits: &[(&str, &str)]) -> Manifest {
    parse("toy.toml", &with(edits)).unwrap_or_else(|problems| panic!("\n{problems}"))
}

#[test]
fn answers_are_parsed_with_their_references() {
    let manifest = valid(&[]);
    assert_eq!(manifest.paper.lead, Some(("rates".into(), "loss".into())));
    let formula = manifest.paper.formula.expect("it is given");
    assert!(formula.latex.starts_with(r"\|w_t"));
    let answers = manifest.paper.answers.expect("they are given");
    let questions = answers.all().map(|answer| answer.question.as_str());
    let asked = [
        "Does it hold?",
        "How large is the effect?",
        "When should I use it?",
    ];
    assert_eq!(questions, asked);
    assert_eq!(answers.holds.claims, ["C1", "C2"]);
    let Some(Piece::Number(number)) = answers.gain.says[0].0.get(1) else {
        panic!("{:?}", answers.gain.says);
    };
    assert!(matches!(&number.quantity, Quantity::Estimate { test, .. } if test == "orders agree"));
    assert!(matches!(&number.format, Format::Compared { less, .. } if less == "lower"));
}

#[test]
fn answers_do_not_outlive_their_grid() {
    let mut manifest = valid(&[]);
    let values = vec![30.into()];
    override_axis(&mut manifest, Size::Quick, "rates", "samples", values).expect("an axis");
    assert_eq!(manifest.paper.answers, None);
}

#[test]
fn a_test_says_its_number_in_words() {
    let name = "name = \"small\"";
    let manifest = valid(&[(name, "name = \"small\"\nmeasured = \"a loss of {}\"")]);
    let measured = manifest.claims[1].tests[0].measured.as_ref();
    assert_eq!(measured.map(|sentence| sentence.0.len()), Some(2));
}

/// Mistakes: a description, the text to replace and its replacement.
const SLIPS: &[(&str, &str, &str)] = &[
    (
        "a claim that there is not",
        "claims = \"C3\"\nsays",
        "claims = \"C9\"\nsays",
    ),
    ("no claim", "claims = \"C3\"\nsays", "claims = []\nsays"),
    (
        "four sentences",
        "says = \"With small steps.\"",
        "says = [\"One.\", \"Two.\", \"Three.\", \"Four.\"]",
    ),
    (
        "a number of a claim that there is not",
        "{C1.slope of",
        "{C8.slope of",
    ),
    (
        "a number of an untested claim",
        "With small steps",
        "With {C4.steps} steps",
    ),
    ("a test that there is not", "{C1.slope of", "{C1.slop of"),
    ("several groups", "[sampler=wr, data=asym]", "[data=asym]"),
    (
        "a group that there is not",
        "[sampler=wr, data=asym]",
        "[sampler=wr, data=mnist]",
    ),
    (
        "an axis without groups",
        "[sampler=wr, data=asym]",
        "[samples=10]",
    ),
    (
        "an experiment that there is not",
        "{rates/loss",
        "{rate/loss",
    ),
    ("a metric that there is not", "{rates/loss", "{rates/losses"),
    (
        "a metric that no table shows",
        "{rates/loss",
        "{rates/distance",
    ),
    ("several rows", "[samples=10, sampler", "[sampler"),
    (
        "an axis that there is not",
        "[samples=10, sampler",
        "[sample=10, sampler",
    ),
    ("half a brace", "With small steps", "With {small steps"),
    ("a name alone", "With small steps", "With {small} steps"),
    (
        "a number without a name",
        "With small steps",
        "With {} steps",
    ),
    ("an unknown format", ":higher|lower}", ":higher}"),
    (
        "a lead figure that there is not",
        "lead = \"rates/loss\"",
        "lead = \"rates/losses\"",
    ),
    (
        "a lead figure of no experiment",
        "lead = \"rates/loss\"",
        "lead = \"loss\"",
    ),
    (
        "a lead figure with seven lines at one size",
        "lead = \"rates/loss\"",
        "lead = \"rates/distance\"",
    ),
    (
        "a formula in dollars",
        "'\\|w_t - w^*\\| \\le \\frac{C}{t}'",
        "'$w_t$'",
    ),
    (
        "a number of another test",
        "name = \"small\"",
        "name = \"small\"\nmeasured = \"{C1.orders agree}\"",
    ),
    (
        "a test in words without its number",
        "name = \"small\"",
        "name = \"small\"\nmeasured = \"small\"",
    ),
];

#[test]
fn slips_are_told() {
    let mut report = String::new();
    for (title, old, new) in SLIPS {
        // One more line gives the second figure too many lines to be the lead figure at size quick.
        let more = (
            "y = \"distance\"\n",
            "y = \"distance\"\nlines = [{ coefficient = 1, exponent = -1, label = \"1/t\" }]\n",
        );
        let text = with(&[more, (old, new)]);
        let problems = parse("toy.toml", &text).err();
        let problems = problems.unwrap_or_else(|| panic!("accepted: {title}"));
        report += &["## ", title, "\n\n", &problems.to_string(), "\n\n"].concat();
    }
    assert_snapshot!("slips", report);
}
