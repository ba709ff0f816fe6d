//! Follows an author's text from the manifest to the page and the site.

use std::path::Path;
use std::sync::LazyLock;

use harness_core::manifest::parse;
use harness_core::markdown::parser;
use harness_core::{RunTable, Size};
use harness_report::PaperReport;
use harness_report::{Context, Origin, Results};
use harness_testkit::proptest::prelude::*;
use harness_testkit::proptest::sample::select;
use harness_testkit::proptest::test_runner::RngSeed;
use pulldown_cmark::Event;

use crate::{Pictures, html, markdown};

/// A paper in which `{fit/width}` is 42, and `{C1.error}` is not measured. Each text is a placeholder.
const MANIFEST: &str = r#"
schema = 2

[paper]
title = "A small error"
intro = INTRO
result = RESULT
scope = { stand-ins = SCOPE }
against-baseline = BASELINE
why = WHY
discussion = DISCUSSION
trust = TRUST
limits = LIMITS
try = TRY

[[statement]]
says = SAYS
central = true
claims = "C1"

[[experiment]]
name = "fit"
axes = { width = 42 }
replicates = 3
scalars = { error = "the final error" }

[[claim]]
id = "C1"
says = "The error is small."
experiment = "fit"
estimand = "deterministic"
all = [{ name = "error", metric = "error", at-most = 1 }]
"#;

/// The placeholders. The first three take no references.
const KEYS: [&str; 10] = [
    "INTRO",
    "SCOPE",
    "SAYS",
    "RESULT",
    "BASELINE",
    "WHY",
    "DISCUSSION",
    "TRUST",
    "LIMITS",
    "TRY",
];

/// Pieces of text, in which each `@` becomes a word of its own.
const PIECES: [&str; 38] = [
    "@",
    "@. @",
    "@ et al. @:",
    "`@'",
    "``@",
    r"\`@",
    "`@ = { @ = [1] } <@>`",
    "``@`<@>``",
    "`@|@`",
    "@<@ @ >0",
    "<@>",
    "</@>",
    "<!-- @ -->",
    "<?@?>",
    r"\<@>",
    "Vec<@::@>",
    "2*@*@",
    "*@* **@**",
    "|@|",
    "$5 @, not $10",
    "$5-$10 @",
    r"$\frac{@}{@}$",
    "$@<@ @>0$",
    r"$\|@\|^* 5 % @$",
    r"$$\operatorname{tr}_t @$$",
    "<https://example.org/@>",
    "[@ `@`](<https://example.org/a b>)",
    "@{fit/width}",
    "`@{fit/width}`",
    r"\{@\} @^2",
    "\n\n```sh\n## @\n\n<@> {@}\n```\n",
    "\n\n~~~\n<@>\n~~~\n",
    "\n\n```math\n@<@\n```\n",
    "\n\n## @\n",
    "\n\n- @\n- <@>\n\n  @",
    "\n\n    <@>\n",
    "\n\n> <div> @",
    "\n\n| @ | @ |\n|-|-|\n| `@|<@>` | $|@|$ |\n\n",
];

/// The HTML that the template itself writes.
static OWN_TAGS: LazyLock<String> = LazyLock::new(|| read(&page("", "").unwrap()).1);

/// Returns the page of the paper with one text, or the manifest's problems.
fn page(key: &str, text: &str) -> Result<String, String> {
    let mut manifest = MANIFEST.to_owned();
    for other in KEYS {
        // A lone backtick that reached this text would turn its code into a tag.
        let text = if other == key { text } else { "See `<i>`." };
        manifest = manifest.replace(other, &format!("'''{text} '''"));
    }
    let manifest = parse("small/paper.toml", &manifest).map_err(|problems| problems.to_string())?;
    let results = Results::measure(
        &manifest,
        &PaperReport,
        &[],
        Size::Quick,
        &RunTable::default(),
        &Context::default(),
    );
    let files = results
        .render(&PaperReport, &Origin::committed("small", Size::Quick), None)
        .unwrap();
    Ok(String::from_utf8_lossy(&files["README.md"]).into_owned())
}

/// Returns what a reader of the Markdown sees, and its HTML apart from exponents.
fn read(page: &str) -> (String, String) {
    let mut words = String::new();
    let mut tags = String::new();
    for event in parser(page) {
        match event {
            Event::Text(text)
            | Event::Code(text)
            | Event::InlineMath(text)
            | Event::DisplayMath(text) => words.push_str(&text),
            Event::Html(tag) | Event::InlineHtml(tag) if !tag.ends_with("sup>") => {
                tags.push_str(&tag);
            }
            _ => {}
        }
    }
    (words, tags)
}

fn site(page: &str) -> String {
    markdown::convert(Path::new("nowhere"), "page.md", page, &Pictures::new()).html
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_mixture_keeps_its_words_and_never_becomes_html(
        key in 0..KEYS.len(),
        pieces in prop::collection::vec((select(&PIECES[..]), select(&[" ", " ", "\n", "\n\n"][..])), 1..8),
    ) {
        let template: String = pieces.iter().flat_map(|(piece, gap)| [*piece, *gap]).collect();
        let mut text = String::from("First ");
        let mut expected = Vec::new();
        let mut parts = template.split('@');
        text.extend(parts.next());
        for (index, part) in parts.enumerate() {
            let word = format!("w{index}z");
            text.extend([&word, part]);
            let has_number = key >= 3 && part.starts_with("{fit/width}");
            expected.push(if has_number { word + "42" } else { word });
        }

        let written = match page(KEYS[key], &text) {
            Ok(written) => written,
            // A lone backtick pairs with the next one, so the braces after that are outside code.
            Err(problems) => {
                let has_lone_backtick = pieces.iter().any(|(piece, _)| ["`@'", "``@"].contains(piece));
                prop_assert!(has_lone_backtick && problems.contains("literal brace"), "{}", problems);
                return Ok(());
            }
        };
        let (words, tags) = read(&written);
        prop_assert_eq!(&tags, &*OWN_TAGS, "{}", written);

        let site = site(&written);
        let shown: String = html::pieces(&site).into_iter().map(|(text, _)| text).collect();
        for mut rest in [words.as_str(), shown.as_str()] {
            for word in &expected {
                let position = rest.find(word.as_str());
                prop_assert!(position.is_some(), "{} is lost:\n{}\n{}", word, written, site);
                rest = &rest[position.unwrap_or_default()..];
            }
        }
    }
}

#[test]
fn a_sentence_without_its_number_is_left_out_whole() {
    let text = "It beats Smith et al. only by `{C1.error}`. The width is {fit/width}.";
    let page = page("RESULT", text).unwrap();
    assert!(
        page.contains(" The width is 42.") && !page.contains("Smith"),
        "{page}"
    );
}

#[test]
fn code_stays_whole_and_its_other_braces_stay_text() {
    let code = "```sh\necho {fit/width}\n## The second step\n```";
    let text =
        format!("Set `a = {{ b = {{fit/width}} }}` in $L^{{1/2}}$:\n\n{code}\n\n## Then\n\nStop.");
    let expected =
        format!("Set `a = {{ b = 42 }}` in $`L^{{1/2}}`$:\n\n{code}\n\n## Then\n\nStop.");
    let page = page("DISCUSSION", &text).unwrap();
    assert!(page.contains(&expected), "{page}");
}

#[test]
fn a_reference_in_code_is_validated_like_any_other() {
    let problems = page("WHY", "`{C1.error[width=1]}`").unwrap_err();
    assert!(problems.contains("has no groups by `width`"), "{problems}");
}
