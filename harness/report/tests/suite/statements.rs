//! The front page of a paper with statements.

use std::sync::Arc;

use harness_core::claims::{Confirmation, Evidence};
use harness_core::claims::{Kind, PartState, Verdict};
use harness_core::manifest::{Manifest, parse};
use harness_core::{RunTable, Size};
use harness_report::{Context, Origin, PaperReport, Results};

use crate::synthetic::runs;

const STATEMENT: &str = r#"
[[statement]]
says = "The loss falls like 1/E."
central = true
claims = ["C1", "C3"]
measured = "exponent {C1.slope[method=sgd, data=iris]}"
"#;

fn manifest(keys: &str) -> Manifest {
    let paper = include_str!("fixtures/descent.toml").replacen(
        "[paper]\n",
        &format!("[paper]\n{keys}\n"),
        1,
    );
    parse("descent.toml", &(paper + STATEMENT)).unwrap_or_else(|problems| panic!("{problems}"))
}

fn results(manifest: &Manifest, size: Size) -> Results<'_> {
    let table = RunTable::new(runs(manifest));
    Results::measure(
        manifest,
        &PaperReport,
        &[],
        size,
        &table,
        &Context::default(),
    )
}

fn without_runs(manifest: &Manifest) -> Results<'_> {
    Results::measure(
        manifest,
        &PaperReport,
        &[],
        Size::Quick,
        &RunTable::default(),
        &Context::default(),
    )
}

/// Renders the short page and the evidence, beside a committed report at the size `also`.
fn pages(results: &Results<'_>, also: Option<Size>) -> [String; 2] {
    let origin = Origin {
        also,
        ..Origin::committed("descent", results.size)
    };
    let files = results
        .render(&PaperReport, &origin, None)
        .expect("the templates fit");
    ["README.md", "evidence.md"].map(|name| String::from_utf8_lossy(&files[name]).into_owned())
}

#[test]
fn a_claims_page_leads_with_the_row_that_its_statement_quotes() {
    for (method, name) in [("gd", "GD"), ("sgd", "SGD")] {
        let statement = STATEMENT.replace("method=sgd", &format!("method={method}"));
        let text = include_str!("fixtures/descent.toml").to_owned() + &statement;
        let manifest = parse("descent.toml", &text).expect("a valid manifest");
        let origin = Origin::committed("descent", Size::Quick);
        let files = results(&manifest, Size::Quick).render(&PaperReport, &origin, None);
        let page = String::from_utf8(files.expect("pages")["claims/C1.md"].clone()).expect("text");

        let lead = page.lines().find(|line| line.starts_with("Measured: "));
        let lead = lead.expect("a measurement").to_uppercase();
        let words: Vec<&str> = lead.split(|c: char| !c.is_alphabetic()).collect();
        assert!(words.contains(&name) && words.contains(&"IRIS"), "{page}");
    }
}

#[test]
fn a_full_size_page_offers_the_quick_run_first() {
    let quick = "just reproduce run descent --size quick\n";
    let full = "just reproduce run descent --size full\n";
    for (size, also, commands) in [
        (Size::Paper, Some(Size::Quick), [quick, full].concat()),
        // The quick report is not linked if Git ignores its pages.
        (Size::Paper, None, [quick, full].concat()),
        (Size::Quick, None, quick.to_owned()),
    ] {
        let [page, _] = pages(&results(&manifest(""), size), also);
        let section = format!("## Try it\n\n```sh\n{commands}```");
        assert!(page.contains(&section), "{page}");
    }
}

/// Returns the right cell of the only row, for these phrases of a statement that C1 and C3 decide.
fn measured_cell(phrases: &str, edit: impl Fn(&mut Results<'_>)) -> String {
    let (statement, _) = STATEMENT.split_once("measured").expect("a key");
    let paper = include_str!("fixtures/descent.toml");
    let text = format!("{paper}{statement}measured = {phrases}");
    let manifest = parse("descent.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    let mut results = results(&manifest, Size::Quick);
    edit(&mut results);
    let [page, _] = pages(&results, None);
    let (_, rest) = page.split_once("** (main result) | ").expect("a row");
    rest.split_once(" |\n").expect("its end").0.to_owned()
}

const SLOPE: &str = "{C1.slope[method=sgd, data=iris]}[no CI]";
const SPREAD: &str = "{C3.spread over batches[sampler=reshuffled]}[no CI]";

#[test]
fn a_threshold_follows_only_a_sentence_whose_numbers_all_have_it() {
    let threshold = "The test passes from −1.05 to −0.95.";
    let cell = measured_cell(&format!("'It was {SLOPE}. That is fast.'"), |_| {});
    let end = format!(". {threshold} That is fast. [Test](claims/C1.md)");
    assert!(
        cell.starts_with("✅ It was −") && cell.ends_with(&end),
        "{cell}"
    );

    let cell = measured_cell(&format!("'It was {SLOPE}, or {SPREAD}'"), |_| {});
    let end = ". Tests: [1](claims/C1.md), [2](claims/C3.md)";
    assert!(!cell.contains("The test") && cell.ends_with(end), "{cell}");
}

#[test]
fn a_comparison_shows_a_threshold_only_in_its_own_unit() {
    let phrase = "'It was {C3.spread over batches[sampler=reshuffled]:more|less}'";
    for (limit, threshold) in [(0.4, Some("at least 2.5× less")), (0.8, None), (1.0, None)] {
        let cell = measured_cell(phrase, |results| {
            for part in &mut results.claims[2].finding.parts {
                [part.estimate, part.low, part.high] = [0.25, 0.2, 0.3];
                part.criterion.high = limit;
            }
        });
        assert!(
            cell.starts_with("✅ It was 4.0× [3.3, 5.0] less."),
            "{cell}"
        );
        assert_eq!(cell.contains("The test"), threshold.is_some(), "{cell}");
        assert!(threshold.is_none_or(|text| cell.contains(text)), "{cell}");
    }
}

#[test]
fn a_failed_row_starts_with_its_failure() {
    let fail = |results: &mut Results<'_>| {
        let finding = &mut results.claims[2].finding;
        finding.verdict = Verdict::NotReproduced;
        for part in &mut finding.parts {
            part.state = PartState::Missed;
        }
    };
    let cell = measured_cell(&format!("['Slope {SLOPE}', 'Spread {SPREAD}']"), fail);
    assert!(cell.starts_with("❌ Failed. Spread "), "{cell}");
    assert_eq!(cell.matches("The test ").count(), 1, "{cell}");
    assert!(!cell.contains("−1.05"), "{cell}");

    let cell = measured_cell(&format!("'Slope {SLOPE}'"), fail);
    let (failure, rest) = cell.split_once("Slope −").expect("the phrase");
    assert!(
        failure.contains("passes if") && !failure.contains("claim"),
        "{cell}"
    );
    assert!(
        rest.ends_with("Tests: [1](claims/C3.md), [2](claims/C1.md)"),
        "{cell}"
    );
}

#[test]
fn the_text_places_the_table_and_a_figure() {
    let keys = r#"discussion = "Before.\n<!-- table -->\nAfter.\n\n## More\n\n<!-- figure batches/rate -->""#;
    let [page, _] = pages(&results(&manifest(keys), Size::Quick), None);
    for part in [
        "## What we found\n\nBefore.\n\n| The paper says | We measured [confidence interval] |\n",
        "|\n\nAfter.\n\n## More\n\n<picture>",
    ] {
        assert_eq!(page.matches(part).count(), 1, "{part}\n{page}");
    }
    assert_eq!(page.matches("<picture>").count(), 1, "{page}");
    assert_eq!(page.matches("| The paper says").count(), 1, "{page}");
}

#[test]
fn a_series_of_points_has_no_line_in_the_figure_or_its_legend() {
    let with_keys = |keys: &str| {
        let series = "series = \"sampler\"";
        let text =
            include_str!("fixtures/descent.toml").replacen(series, &format!("{series}{keys}"), 1);
        parse("descent.toml", &text).map_err(|problems| problems.to_string())
    };
    let count = |keys: &str, class: &str| {
        let manifest = with_keys(keys).expect("a valid manifest");
        let origin = Origin::committed("descent", Size::Quick);
        let files = results(&manifest, Size::Quick).render(&PaperReport, &origin, None);
        let files = files.expect("the templates fit");
        let svg = String::from_utf8_lossy(&files["figures/batches-rate.svg"]).into_owned();
        svg.matches(&format!("<path class=\"{class} ")).count()
    };
    let points = ", points = \"reshuffled\"";
    assert_eq!(count(points, "mark"), count("", "mark"));
    assert_eq!(count(points, "band"), count("", "band") - 1);
    assert!(count(points, "line") < count("", "line"));

    let problems = with_keys(", points = \"reshufled\"").expect_err("a misspelt series");
    assert!(
        problems.contains("did you mean `reshuffled`?"),
        "{problems}"
    );
}

#[test]
fn a_comparison_does_not_hide_that_its_test_failed() {
    let manifest = manifest(&format!("against-baseline = 'Yes, by {SPREAD}.'"));
    let mut results = results(&manifest, Size::Quick);
    results.claims[2].finding.verdict = Verdict::NotReproduced;
    let [page, _] = pages(&results, None);
    let warning = "## Against other methods\n\n⚠️ A test of this comparison failed. Yes, by ";
    assert!(page.contains(warning), "{page}");
}

#[test]
fn the_answer_on_use_is_optional() {
    let paper = include_str!("fixtures/descent.toml");
    let (before, rest) = paper.split_once("[paper.answers.use]").expect("an answer");
    let (_, after) = rest.split_once("\n\n").expect("its end");
    let text = [before, after, STATEMENT].concat();
    let manifest = parse("descent.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    for page in pages(&results(&manifest, Size::Quick), None) {
        assert!(page.contains("**How large is the effect?**"), "{page}");
        assert!(
            !page.contains("use it?") && !page.contains("****"),
            "{page}"
        );
    }
}

const PROSE: &str = r#"
found = "A slope of {C1.slope[method=sgd, data=iris]}. Fast."
result = "It converged. The slope was {C1.slope[method=sgd, data=iris]}."
why = """
Steps descend.

```math
\\sum_{t<T} x_t
```"""
discussion = """
A remark.

## Slopes

It fell as follows:

- As t^{C1.slope[method=sgd, data=iris]}.

## Advice

| Method | Slope |
| :-- | --: |
| SGD | {C1.slope[method=sgd, data=iris]} |

Use it."""
"#;

#[test]
fn the_sections_follow_in_order() {
    let [page, _] = pages(&results(&manifest(PROSE), Size::Quick), None);
    let mut rest = page.as_str();
    for part in [
        "It converged. The slope was −1.",
        "<picture>",
        "## Why it works\n\nSteps descend.\n\n```math\n\\sum_{t< T} x_t\n```\n\n## What we found",
        "|\n\nA remark.\n\n## Slopes\n\nIt fell as follows:\n\n- As t<sup>−",
        "| SGD | −",
        "## How far to trust this",
        "## Try it",
    ] {
        (_, rest) = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("{part}\n{page}"));
    }
    assert!(
        !page.contains("leaves out") && !page.contains("it gain?"),
        "{page}"
    );
}

#[test]
fn a_missing_number_takes_its_passage_and_its_heading_along() {
    let [page, _] = pages(&without_runs(&manifest(PROSE)), None);
    assert!(
        page.contains("A remark.\n\n## Advice\n\nUse it.\n"),
        "{page}"
    );
    assert!(
        page.contains("It converged.") && !page.contains("The slope was"),
        "{page}"
    );
    assert!(
        page.contains("leaves out some passages") && !page.contains("<picture>"),
        "{page}"
    );
}

/// Returns the evidence of a smaller run that knows the full-size report.
fn with_full_size(manifest: &Manifest) -> Arc<Evidence> {
    Arc::new(Evidence {
        full_size: Some(results(manifest, Size::Quick).as_full_size()),
        ..Evidence::default()
    })
}

#[test]
fn a_quick_run_has_a_sheet_without_the_text_of_the_full_size_page() {
    let whole = manifest(PROSE);
    let mut smaller = results(&whole, Size::Quick);
    smaller.evidence = with_full_size(&whole);
    let [page, _] = pages(&smaller, Some(Size::Paper));
    for part in [
        ": a quick run\n\n> **All 2 tests that ran here passed.**",
        "[The full-size report](../../paper/descent/README.md) explains the paper, and gives our answer: ✅",
        "| **The loss falls like 1/E** | *This run:* ✅ exponent −",
        ". [Test](claims/C1.md)<br><br>*Full size:* ✅ exponent −",
        "| :-- | :-- |\n",
        "** Drawn at the quick size. ",
    ] {
        assert!(page.contains(part), "{part}\n{page}");
    }
    assert_eq!(page.matches("batches-rate.svg").count(), 1, "{page}");

    let found = smaller.found().expect("this run's number");
    assert!(
        found.starts_with("A slope of −") && !found.contains("Fast"),
        "{found}"
    );
    for text in ["It converged", "Steps descend", "A remark", "##"] {
        assert!(!page.contains(text), "{text}\n{page}");
    }
}

#[test]
fn a_sheet_takes_no_number_of_this_run_from_the_full_size_report() {
    let whole = manifest(PROSE);
    let mut smaller = without_runs(&whole);
    smaller.evidence = with_full_size(&whole);
    let [page, _] = pages(&smaller, Some(Size::Paper));
    assert!(
        page.contains("*This run:* Needs the full size<br><br>*Full size:* ✅ exponent −"),
        "{page}"
    );
    assert!(
        page.contains("No test of the paper’s results has a verdict"),
        "{page}"
    );
    assert!(!page.contains(".svg"), "{page}");
    assert_eq!(smaller.found(), None);
}

#[test]
fn a_sheet_shows_no_figure_that_the_page_lacks() {
    let mut whole = manifest(PROSE);
    whole.paper.lead = None;
    let mut smaller = results(&whole, Size::Quick);
    smaller.evidence = with_full_size(&whole);
    let [page, _] = pages(&smaller, Some(Size::Paper));
    assert!(!page.contains(".svg"), "{page}");
}

#[test]
fn display_formulas_are_fenced_and_keep_their_references() {
    let keys = r"why = '''
$$\|x^*\| \le \max\{a, b\}$$

$$
f(x)
+ \frac{L}{2} t^{C1.slope[method=sgd, data=iris]}
$$
'''";
    let [page, _] = pages(&results(&manifest(keys), Size::Quick), None);
    let fences =
        "\n```math\n\\|x^*\\| \\le \\max\\{a, b\\}\n```\n\n```math\nf(x)\n+ \\frac{L}{2} t^{−";
    assert!(page.contains(fences) && !page.contains('$'), "{page}");
}

#[test]
fn the_count_of_main_claims_includes_those_that_failed_and_were_reclassified() {
    let mut manifest = manifest(PROSE);
    manifest.claims[1].kind = Kind::Secondary;
    manifest.claims[1].reclassified = Some("It tests a side remark.".into());
    let [_, evidence] = pages(&results(&manifest, Size::Quick), None);
    assert!(
        evidence.contains("; 1 more failed and was reclassified.**"),
        "{evidence}"
    );
}

#[test]
fn a_sheet_starts_with_a_failure_and_omits_a_stale_report() {
    let manifest = manifest(PROSE);
    let mut results = results(&manifest, Size::Quick);
    Arc::make_mut(&mut results.evidence).is_full_size_stale = true;
    results.claims[2].finding.verdict = Verdict::NotReproduced;

    let [page, _] = pages(&results, Some(Size::Paper));
    for part in [
        ": a quick run\n\n> ❌ **A test failed in this run.** [C3](claims/C3.md)",
        "> **Of 2 tests that ran here, 1 passed and 1 failed.**",
        "it is out of date",
        "| **The loss falls like 1/E** | ❌ [C3](claims/C3.md) failed: ",
        "**A test of these runs failed,**",
    ] {
        assert!(page.contains(part), "{part}\n{page}");
    }
    assert!(
        !page.contains("Full size") && !page.contains("Yes") && !page.contains("exponent −"),
        "{page}"
    );
}

#[test]
fn the_comparison_opens_its_section() {
    let comparison = "against-baseline = \"Its slope was {C1.slope[method=sgd, data=iris]}.\"";
    let discussion = r#"discussion = "First.\n\n## Against other methods\n\nDetails.""#;
    for (keys, next) in [
        (comparison.to_owned(), "## How far to trust this"),
        (format!("{comparison}\n{discussion}"), "Details."),
    ] {
        let [page, _] = pages(&results(&manifest(&keys), Size::Quick), None);
        let (before, section) = page.split_once("\n## Against other methods\n\n").unwrap();
        let paragraphs: Vec<&str> = section.split("\n\n").collect();
        assert!(!before.contains("Its slope was"), "{page}");
        assert!(paragraphs[0].starts_with("Its slope was −1"), "{page}");
        assert_eq!(paragraphs[1], next);
    }
}

#[test]
fn a_judgement_is_followed_by_five_reasons_and_the_evidence_has_the_others() {
    let limits = "limits = [\"L1.\", \"L2.\", \"L3.\", \"L4.\", \"L5.\", \"L6.\"]";
    let section = |keys: &str| {
        let [page, evidence] = pages(&results(&manifest(keys), Size::Quick), None);
        assert!(
            (1..=6).all(|n| evidence.contains(&format!("L{n}."))),
            "{evidence}"
        );
        let (_, section) = page
            .split_once("## How far to trust this\n\n")
            .expect("a section");
        section.to_owned()
    };

    let judged = section(&format!("trust = \"Rely on it.\"\n{limits}"));
    assert!(
        judged.starts_with("Rely on it.\n\n- ") && judged.contains("\n- L1.\n- L2.\n"),
        "{judged}"
    );
    assert_eq!(judged.matches("\n- ").count(), 5, "{judged}");
    assert!(section(limits).contains("- L5.\n- L6.\n"));
}

#[test]
fn a_failed_self_test_comes_first_in_the_box() {
    let mut manifest = manifest(PROSE);
    manifest.claims[1].kind = Kind::SelfTest;
    let mut results = results(&manifest, Size::Quick);
    results.claims[1].finding.verdict = Verdict::NotReproduced;
    for page in pages(&results, None) {
        let first = page
            .lines()
            .find(|line| line.starts_with('>'))
            .expect("a box");
        assert!(
            first.starts_with("> ❌ **A test of the implementation failed"),
            "{page}"
        );
        assert!(first.contains("[C2](claims/C2.md) checks this: "), "{page}");
    }
}

#[test]
fn a_new_failure_is_not_covered_by_the_text_for_a_success() {
    let manifest = manifest(PROSE);
    let mut results = results(&manifest, Size::Quick);
    Arc::make_mut(&mut results.evidence).confirmation = Some(Confirmation {
        verdicts: [("C3".into(), Verdict::Reproduced)].into(),
        ..Confirmation::default()
    });
    results.claims[2].finding.verdict = Verdict::NotReproduced;

    let [page, _] = pages(&results, None);
    for part in [
        "Failed: “The loss falls like 1/E”.",
        "**A test of these runs failed,**",
    ] {
        assert!(page.contains(part), "{part}\n{page}");
    }
    assert!(!page.contains("It converged."), "{page}");
}

#[test]
fn the_references_of_the_page_are_checked() {
    for (keys, message) in [
        ("found = \"{C9.slope}\"", "unknown claim `C9`"),
        ("why = \"a } b\"", "unmatched brace"),
        (
            "why = \"<!-- figure batches/rates -->\"",
            "names no figure of the page",
        ),
        (
            "why = \"<!-- table -->\"\ndiscussion = \"<!-- table -->\"",
            "`<!-- table -->` appears twice",
        ),
        ("discussion = \"- {C1.slopes}\"", "has no test `slopes`"),
        (
            "result = \"{C1.slope[method=sgd, data=iris, run=second]}\"",
            "has no second run",
        ),
        (
            "limits = \"{C1.slope[held-out=Wine]}\"",
            "unknown held-out problem",
        ),
    ] {
        let paper = include_str!("fixtures/descent.toml").replacen(
            "[paper]\n",
            &format!("[paper]\n{keys}\n"),
            1,
        );
        let problems = parse("descent.toml", &(paper + STATEMENT))
            .expect_err(keys)
            .to_string();
        assert!(problems.contains(message), "{problems}");
    }
}

#[test]
fn a_criterion_names_its_number_unless_that_is_the_last() {
    let statement = STATEMENT.replace(r#"["C1", "C3"]"#, r#""C1""#).replace(
        "iris]}",
        "iris]}, and {C3.spread over batches[sampler=reshuffled]}",
    );
    let text = [include_str!("fixtures/descent.toml"), &statement].concat();
    let manifest = parse("descent.toml", &text).expect("a valid manifest");
    let row = &results(&manifest, Size::Quick).statements()[0];
    let (_, note) = row.measured.rsplit_once(" (").expect("a criterion");
    assert!(
        note.starts_with('−') && note.contains(" passes if between −1.05"),
        "{note}"
    );
}

#[test]
fn no_section_precedes_the_first_table_of_claims() {
    let mut manifest =
        parse("descent.toml", include_str!("fixtures/descent.toml")).expect("a valid manifest");
    for claim in &mut manifest.claims {
        claim.kind = Kind::Secondary;
    }
    let files = results(&manifest, Size::Quick).render(
        &PaperReport,
        &Origin::committed("descent", Size::Quick),
        None,
    );
    let files = files.expect("the templates fit");
    let page = String::from_utf8_lossy(&files["README.md"]);
    let (before, _) = page.split_once("| | Claim |").expect("a table");
    assert!(!before.contains("\n## "), "{page}");
}
