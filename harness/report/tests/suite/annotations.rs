//! Pages with scope, revisions and published numbers, and pages of a manifest that documents nothing.

use harness_core::claims::{Basis, Measured, Measurement, RowKind, judge_at};
use harness_core::manifest::{Manifest, parse};
use harness_core::{Axes, RunTable};
use harness_report::{
    BeforeReading, Context, Files, IndexEntry, Origin, Overview, PaperList, PaperReport, Report,
    Results, SeedsByPaper, search,
};
use harness_tools::insta;

use crate::synthetic::{SIZE, paper, rendered, runs};

fn annotated() -> Manifest {
    let keys = r#"
topic = "Implicit bias"
keywords = ["quantisation", "top-k"]
races = "optimisers"
intro = "Gradient descent follows the negative gradient."
scope = { stand-ins = "Formulas stand in for MNIST." }
validated = "The slope matches a closed form to 3 digits."
lead ="#;
    let revised = r#"id = "C1"
revised = { change = "The limit was widened.", earlier-result = "not reproduced" }"#;
    let published = r#"
[[published]]
what = "Exponent of the loss"
source = "Figure 2"
value = "−1"
ours = "{C1.slope[method=sgd, data=iris]}"
"#;
    let text = include_str!("fixtures/descent.toml")
        .replacen("\nlead =", keys, 1)
        .replacen("id = \"C1\"", revised, 1)
        .replacen(
            "id = \"C2\"",
            "id = \"C2\"\nreclassified = \"Lemma 2 claims less.\"",
            1,
        );
    parse("descent.toml", &(text + published)).unwrap_or_else(|problems| panic!("{problems}"))
}

fn results(manifest: &Manifest) -> Results<'_> {
    let table = RunTable::new(runs(manifest));
    Results::measure(
        manifest,
        &PaperReport,
        &[],
        SIZE,
        &table,
        &Context::default(),
    )
}

fn text<'a>(files: &'a Files, name: &str) -> &'a str {
    std::str::from_utf8(&files[name]).expect("UTF-8")
}

#[test]
fn every_output_gives_the_same_answer_and_marks_revisions() {
    let mut manifest = annotated();
    manifest.paper.example = "Call `descend`.".into();
    let results = results(&manifest);
    let files = results
        .render(&PaperReport, &Origin::committed("descent", SIZE), None)
        .expect("the templates fit");
    let answer =
        "Yes, on smaller problems, with reservations: we removed a failed test. Formulas stand in";
    assert!(results.answer().starts_with(answer), "{}", results.answer());
    let page = text(&files, "README.md");
    for expected in [
        "**Does it hold? Yes, on smaller problems, with reservations.** We removed a failed test. Formulas stand in for MNIST. With SGD",
        "1 failed main claim was reclassified: [C2](claims/C2.md).",
        "**Main claims: 2 of 2 reproduced (1 revised after first results); 1 more failed and was reclassified.**",
        "| ✅&nbsp;[C1](claims/C1.md)† |",
        "| Exponent of the loss | −1 | −1 | Figure 2 |",
        "## Use the method\n\nCall `descend`.\n\nThe [optimisers race](../optimisers/README.md)",
        "**Independent validation.** The slope matches",
    ] {
        assert!(page.contains(expected), "{expected}\n{page}");
    }
    let revision = "widened. Earlier criterion: not recorded. Earlier result: not reproduced.";
    assert!(text(&files, "claims/C1.md").contains(revision));
    assert!(text(&files, "claims/C2.md").contains("Lemma 2 claims less."));
    insta::assert_snapshot!("conclusion_json", text(&files, "conclusion.json"));

    let mut featured = paper();
    featured.paper.featured = Some(1);
    let plain = paper();
    let entries = [&plain, &manifest, &featured].map(|manifest| IndexEntry {
        manifest,
        results: [(SIZE, self::results(manifest))].into(),
        provenance: None,
    });
    let table = PaperList::new(&entries, &SeedsByPaper::new())
        .overview(Overview::Papers)
        .expect("the template fits");
    assert!(
        table.contains(
            "with reservations: we removed a failed test | 2 of 2 (1 revised; 1 failed and reclassified) |"
        ),
        "{table}"
    );
    let headings = ["**Core papers**", "**Implicit bias**", "**Other papers**"];
    let offsets = headings.map(|heading| table.find(heading).expect(heading));
    assert!(offsets.is_sorted(), "{table}");
}

#[test]
fn a_benchmark_is_listed_apart_and_enters_no_count() {
    let [mut featured, plain, mut benchmark] = [paper(), paper(), paper()];
    featured.paper.featured = Some(1);
    benchmark.paper.is_benchmark = true;
    let entries = [&featured, &plain, &benchmark].map(|manifest| IndexEntry {
        manifest,
        results: [(SIZE, results(manifest))].into(),
        provenance: None,
    });

    let seeds = SeedsByPaper::new();
    let [without, with] = [&entries[..2], &entries].map(|some| PaperList::new(some, &seeds));
    assert_eq!(with.limits().unwrap(), without.limits().unwrap());
    assert!(with.folders().unwrap().contains("## Benchmarks"));
}

#[test]
fn unread_papers_are_marked_and_read_ones_are_compared_with_their_earlier_results() {
    let mark = r#"tolerance = "Rounding."
misread = { source = "Lemma 2", because = "The lemma bounds the mean.", successor = "C3" }"#;
    let statement =
        "\n[[statement]]\nsays = \"It falls.\"\ncentral = true\nclaims = [\"C1\", \"C3\"]\n";
    let text = include_str!("fixtures/descent.toml").replace(r#"tolerance = "Rounding.""#, mark);
    let [mut read, mut unread] =
        [(); 2].map(|()| parse("descent.toml", &(text.clone() + statement)).unwrap());
    (read.paper.featured, unread.paper.featured) = (Some(1), Some(2));
    read.paper.basis = vec![Basis::FullText];
    unread.paper.basis = vec![Basis::Abstract];
    unread.paper.slug = "unread".into();
    let entries = [&read, &unread].map(|manifest| IndexEntry {
        manifest,
        results: [(SIZE, results(manifest))].into(),
        provenance: None,
    });

    let seeds = SeedsByPaper::new();
    let list = |answer: &str| {
        let table = format!(
            "paper,answer,passed,failed\ndescent,\"{answer}\",C3 deleted,C2\nunread,No,C2,\n"
        );
        let earlier = BeforeReading::parse("before.csv".as_ref(), table.as_bytes()).unwrap();
        PaperList::new(&entries, &seeds).compared_with(earlier)
    };
    let index = list("Perhaps").overview(Overview::Index).unwrap();
    let counts = "0 of 2 passed and 1 of 1 failed main tests had misread the paper. Since then, 1 answer changed.";
    assert!(index.contains(counts), "{index}");
    let same = list(results(&read).conclusion().answer.name());
    assert!(
        same.overview(Overview::Index)
            .unwrap()
            .contains("0 answers changed")
    );

    let table = same.overview(Overview::Papers).unwrap();
    assert!(table.contains("(`descent`)") && table.contains("(`unread`, *text not read*)"));
}

#[test]
fn search_ranks_keywords_above_claims() {
    let (mut plain, annotated) = (paper(), annotated());
    plain.claims[1].says = "Quantized top k updates converge.".into();
    let found = |query: &str| -> Vec<(bool, usize)> {
        let hits = search(&[&plain, &annotated], query).into_iter();
        hits.map(|hit| (*hit.manifest == annotated, hit.claims.len()))
            .collect()
    };
    assert_eq!(found("top-k"), [(true, 0), (false, 1)]);
    assert_eq!(found("quantization"), [(true, 0)]);
    assert_eq!(found("author exponent"), [(false, 0), (true, 0)]);
    assert_eq!(found("transformer"), []);
}

#[test]
fn search_finds_an_arxiv_number() {
    let mut manifest = paper();
    manifest
        .paper
        .links
        .insert("arxiv".into(), "2031.04567".into());
    for (query, hits) in [
        ("2031.04567", 1),
        ("arXiv:2031.04567", 1),
        ("2031.04568", 0),
    ] {
        assert_eq!(search(&[&manifest], query).len(), hits, "{query}");
    }
}

/// Renders a manifest without documentation, whose claim has two parts with these numbers in each.
fn minimal(looks: u32, values: &[f64]) -> Files {
    let text = format!(
        r#"
schema = 2
paper = {{ title = "Mine" }}
[[experiment]]
name = "e"
replicates = 4
looks = {looks}
axes = {{ n = [1, 2] }}
scalars = {{ loss = "the loss" }}
[[claim]]
id = "C1"
says = "The loss is small."
all = [{{ experiment = "e", each = "n", metric = "loss", estimand = "mean", at-most = 0 }}]
"#
    );
    let manifest = parse("mine.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    let mut report = Report::default();
    for n in [1, 2] {
        let rows = (0..).zip(values).map(|(replicate, value)| Measurement {
            claim: "C1".into(),
            test: manifest.claims[0].tests[0].name.clone(),
            group: Axes::new().with("n", n),
            kind: RowKind::Claim,
            replicate,
            value: Measured::Number(*value),
        });
        report.measurements.extend(rows);
    }
    let findings = judge_at(&manifest, SIZE, &report.measurements);
    rendered(&manifest, SIZE, &report, &findings)
}

#[test]
fn an_undocumented_manifest_asserts_nothing_more() {
    let files = minimal(1, &[-1.0, -1.1, -1.2, -1.3]);
    let pages = ["README.md", "claims/C1.md", "experiments/e.md"].map(|name| text(&files, name));
    insta::assert_snapshot!("minimal", pages.join("\n"));
    assert!(pages[0].contains("**Do the claims hold? Yes, in these tests.**"));
}

#[test]
fn an_inconclusive_claim_says_why_and_what_to_run() {
    // The mean is 2 ± 1.84 at 95 %, and 2 ± 2.41 at 97.5 %.
    let files = minimal(1, &[1.0, 3.0, 1.0, 3.0]);
    let page = text(&files, "claims/C1.md");
    assert!(
        page.contains("fails only if a wider 97.5\u{a0}% interval does"),
        "{page}"
    );
    assert!(page.contains("--claim C1 --until-decided"), "{page}");
    let at = |replicates: usize| minimal(2, &[-1.0, 1.0].repeat(replicates / 2));
    assert!(text(&at(4), "claims/C1.md").contains("--until-decided"));
    assert!(text(&at(8), "claims/C1.md").contains("still inconclusive after all 2 declared looks"));
}
