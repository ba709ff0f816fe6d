//! Tests of the content of pages.

use std::collections::BTreeSet;
use std::sync::Arc;

use harness_core::claims::{Confirmation, Verdict, judge_at};
use harness_core::manifest::{Manifest, override_axis, parse};
use harness_core::run::{Outcome, RunTable};
use harness_core::size::Size;
use harness_core::value::Value;
use harness_report::{
    Context, IndexEntry, JudgedClaim, Origin, Overview, PaperList, PaperReport, Report, Results,
    SeedsByPaper, collect, numbers,
};
use harness_tools::insta;
use harness_tools::svg::{assert_clear, assert_legible};

use crate::synthetic::{
    Made, SIZE, made, made_from, not_measured, paper, rendered, rendered_by, runs,
};

fn text(bytes: &[u8]) -> &str {
    std::str::from_utf8(bytes).expect("UTF-8")
}

pub(crate) fn results<'a>(made: &'a Made, size: Size, claims: &[JudgedClaim]) -> Results<'a> {
    Results {
        claims: claims.to_vec(),
        ..Results::judge(
            &made.manifest,
            &PaperReport,
            size,
            made.report.clone(),
            &Context::default(),
        )
    }
}

#[test]
fn pages_of_a_paper() {
    let files = made().files;
    insta::assert_snapshot!("page", text(&files["README.md"]));
    insta::assert_snapshot!("claim", text(&files["claims/C1.md"]));
    insta::assert_snapshot!("experiment", text(&files["experiments/rates.md"]));
    insta::assert_snapshot!("verdicts", text(&files["verdicts.svg"]));
    for (name, bytes) in files.iter().filter(|(_, bytes)| bytes.starts_with(b"<svg")) {
        println!("{name}");
        if name.ends_with("-wide.svg") {
            assert_clear(text(bytes));
        } else {
            assert_legible(text(bytes));
        }
    }
}

#[test]
fn every_picture_has_its_numbers() {
    let made = made();
    let all = numbers(&results(&made, SIZE, &made.findings), &PaperReport).expect("numbers");
    let drawn = made
        .files
        .keys()
        .filter_map(|name| name.strip_suffix(".svg"));
    let drawn = drawn.filter(|name| *name != "verdicts" && !name.ends_with("-wide"));
    let drawn: BTreeSet<&str> = drawn.collect();
    let named: BTreeSet<&str> = all.keys().map(String::as_str).collect();
    assert_eq!(named, drawn);
    for numbers in all.values() {
        assert_clear(&numbers.wide);
    }
    let measured = made.report.measurements.iter();
    let own = measured.filter(|row| row.claim == "C1").count();
    let lines = text(&all["claims/C1"].csv).lines().count();
    assert_eq!(lines, own + 1);
    assert!(all["claims/C1"].json.contains("\"is_scattered\":true"));
}

#[test]
fn verdicts_for_machines() {
    insta::assert_snapshot!("claims_json", text(&made().files["claims.json"]));
}

#[test]
fn the_templates_of_new_enter_no_count() {
    let limits = |manifests: &[&Manifest], size: Size| {
        let sizes = [Size::Paper, size];
        let entries = manifests.iter().zip(sizes).map(|(manifest, size)| {
            let results = Results::judge(
                manifest,
                &PaperReport,
                size,
                Report::default(),
                &Context::default(),
            );
            IndexEntry {
                manifest,
                results: [(size, results)].into(),
                provenance: None,
            }
        });
        let entries: Vec<_> = entries.collect();
        let seeds = SeedsByPaper::new();
        PaperList::new(&entries, &seeds)
            .limits()
            .expect("the template fits")
    };
    let finished = paper();
    let alone = limits(&[&finished], Size::Paper);

    let example = include_str!("../../../../examples/my-paper/paper.toml");
    for text in [
        example,
        include_str!("../../../../examples/my-draft/paper.toml"),
    ] {
        let template = parse("my-paper/paper.toml", text).expect("a manifest");
        for size in [Size::Quick, Size::Paper] {
            assert_eq!(limits(&[&finished, &template], size), alone);
        }
    }
    let edited = example.replace("lets SGD converge", "helps SGD");
    let edited = parse("my-paper/paper.toml", &edited).expect("a manifest");
    assert_ne!(limits(&[&finished, &edited], Size::Paper), alone);
}

#[test]
fn lists_of_papers_link_into_the_reports() {
    let made = made();
    let entry = |findings: &[(Size, &Vec<_>)]| IndexEntry {
        manifest: &made.manifest,
        results: findings
            .iter()
            .map(|(size, claims)| (*size, results(&made, *size, claims)))
            .collect(),
        provenance: None,
    };
    let entries = [
        entry(&[(Size::Quick, &made.findings)]),
        entry(&[(Size::Quick, &made.findings), (Size::Paper, &made.findings)]),
    ];
    for (name, which) in [
        ("index", Overview::Index),
        ("papers", Overview::Papers),
        ("claims", Overview::Claims),
    ] {
        let page = PaperList::new(&entries, &SeedsByPaper::new())
            .overview(which)
            .expect("the template fits");
        insta::assert_snapshot!(name, page);
    }
    let mut refuted = made.findings.clone();
    refuted[0].finding.verdict = Verdict::NotReproduced;
    let page = PaperList::new(&[entry(&[(Size::Quick, &refuted)])], &SeedsByPaper::new())
        .overview(Overview::Index);
    let page = page.expect("the template fits");
    let (_, listed) = page.split_once("What did not hold").expect("a section");
    assert!(listed.contains("- ❌ **[descent C1]"), "{listed}");
    assert_eq!(listed.matches("\n- ").count(), 1, "{listed}");
    let empty = PaperList::new(&[], &SeedsByPaper::new())
        .overview(Overview::Index)
        .expect("the template fits");
    assert!(empty.contains("There are no reports yet."), "{empty}");
}

#[test]
fn lists_of_claims_include_a_failure_in_the_second_run() {
    let made = made();
    let page = |size, second, which| {
        let mut results = results(&made, size, &made.findings);
        Arc::make_mut(&mut results.evidence).confirmation = Some(Confirmation {
            verdicts: [("C1".into(), second)].into(),
            ..Confirmation::default()
        });
        let entry = IndexEntry {
            manifest: &made.manifest,
            results: [(size, results)].into(),
            provenance: None,
        };
        let page = PaperList::new(&[entry], &SeedsByPaper::new()).overview(which);
        page.expect("the template fits")
    };

    let index = page(Size::Paper, Verdict::NotReproduced, Overview::Index);
    for part in [
        "- ❌ **[descent C1]",
        "**First run: reproduced.**",
        "**Second run: not reproduced.**",
    ] {
        assert!(index.contains(part), "{index}");
    }
    let table = page(Size::Paper, Verdict::NotReproduced, Overview::Claims);
    assert!(
        table.contains("not reproduced in the second run"),
        "{table}"
    );

    // The second run repeats only the full size, and only some claims.
    for (size, second) in [
        (Size::Quick, Verdict::NotReproduced),
        (Size::Paper, Verdict::Untested),
    ] {
        let index = page(size, second, Overview::Index);
        assert!(index.contains("No claim was refuted"), "{index}");
    }
}

#[test]
fn failed_cells_are_said_first_and_make_their_claims_untested() {
    let mut runs = runs(&paper());
    let failed = runs
        .iter_mut()
        .find(|run| run.cell.experiment == "batches")
        .expect("a run");
    failed.outcome = Outcome::Failed {
        message: "index out of bounds".into(),
    };
    failed.records = harness_core::run::Records::default();
    let made = made_from(runs);
    let page = text(&made.files["README.md"]);
    let warning = page.find("**1 cell failed.**");
    let answer = page.find("**Does it hold? ").expect("an answer");
    assert!(warning.is_some_and(|offset| offset < answer), "{page}");
    assert_eq!(made.findings[2].verdict, Verdict::Untested);
    assert!(page.contains(": index out of bounds |"), "{page}");
    // A sentence is omitted if one of its numbers is missing.
    assert!(!page.contains("Over batches its rate varies"), "{page}");
    let rest = "**When should I use it?** This was not measured at this size. (➖&nbsp;[C3]";
    assert!(page.contains(rest), "{page}");
}

#[test]
fn a_report_without_runs_still_renders() {
    let manifest = paper();
    let report = collect(
        &manifest,
        &PaperReport,
        SIZE,
        &RunTable::default(),
        Vec::new(),
    );
    let findings = judge_at(&manifest, SIZE, &report.measurements);
    let files = rendered(&manifest, SIZE, &report, &findings);
    let page = text(&files["README.md"]);
    assert!(page.contains("no runs"), "{page}");
    assert!(!files.contains_key("figures/rates-loss.svg"));
    let experiment = text(&files["experiments/rates.md"]);
    assert!(experiment.contains("Nothing to draw"), "{experiment}");
    let findings = not_measured(&manifest);
    let files = rendered(&manifest, Size::Paper, &Report::default(), &findings);
    assert!(text(&files["README.md"]).contains("| not tested: "));
}

#[test]
fn answers_go_with_the_grid_and_the_claims_that_they_are_about() {
    let made = made();
    let page = |manifest: &Manifest| {
        let findings = judge_at(manifest, SIZE, &made.report.measurements);
        let files = rendered(manifest, SIZE, &made.report, &findings);
        text(&files["README.md"]).to_owned()
    };
    assert!(page(&made.manifest).contains("**Does it hold? "));
    let mut other = made.manifest.clone();
    override_axis(&mut other, SIZE, "batches", "batch", vec![1.into()]).expect("an axis");
    let mut fewer = made.manifest.clone();
    fewer.claims.retain(|claim| claim.id != "C3");
    for manifest in [other, fewer] {
        let page = page(&manifest);
        assert!(!page.contains("**Does it hold? "), "{page}");
        let (summary, claims) = (page.find("Gradient methods"), page.find("Main claims"));
        assert!(summary.is_some() && summary < claims, "{page}");
    }
}

#[test]
fn a_file_name_does_not_break_a_page() {
    let mut manifest = paper();
    let own = Value::Text("file:a`b-->c.csv".into());
    let data = vec![Value::Text("asym".into()), own];
    override_axis(&mut manifest, SIZE, "rates", "data", data).expect("an axis");
    let table = RunTable::new(runs(&manifest));
    let report = collect(&manifest, &PaperReport, SIZE, &table, Vec::new());
    let origin = Origin {
        command: "reproduce run descent --set 'data=file:a`b-->c.csv'".into(),
        root_seed: 0,
        ..Origin::committed("descent", SIZE)
    };
    let findings = not_measured(&manifest);
    let files = rendered_by(&manifest, SIZE, &origin, &report, &findings);
    for name in ["README.md", "claims/C1.md", "experiments/rates.md"] {
        let (comment, _) = text(&files[name]).split_once('\n').expect("lines");
        assert!(
            comment.ends_with("b--&gt;c.csv'`; edits are lost. -->"),
            "{comment}"
        );
    }
    let page = text(&files["experiments/rates.md"]);
    assert!(
        page.contains("- data: `asym`, `` file:a`b-->c.csv ``\n"),
        "{page}"
    );
    assert!(page.contains(r"| file:a\`b-->c.csv |"), "{page}");
}

#[test]
fn another_origin_changes_what_the_page_says_of_itself() {
    let made = made();
    let origin = Origin {
        command: "cargo reproduce run descent --seed 5".into(),
        root_seed: 5,
        ..Origin::committed("descent", SIZE)
    };
    let files = rendered_by(&made.manifest, SIZE, &origin, &made.report, &made.findings);
    let page = text(&files["README.md"]);
    assert!(page.contains("```sh\njust reproduce run descent --seed 5\n"));
    assert!(page.contains("Root seed 5."));
}
