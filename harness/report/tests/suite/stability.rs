//! Verdicts under other root seeds.

use std::fs;
use std::sync::Arc;

use harness_core::Axes;
use harness_core::claims::{Measured, Measurement, Verdict};
use harness_report::{
    IndexEntry, Origin, Overview, PaperList, PaperReport, Report, Stability, StabilityEntry,
    Summary, TableRow, TableRows, stability_page,
};
use harness_testkit::tempfile::tempdir;

use crate::pages::results;
use crate::synthetic::{SIZE, made};

/// The committed measurements of the claim itself, and the same with all numbers of one claim
/// replaced.
fn under(claim: &str, value: f64) -> Report {
    let own = made().report.measurements.into_iter();
    let own = own.filter(Measurement::is_claim);
    own.map(|row| Measurement {
        value: if row.claim == claim {
            Measured::Number(value)
        } else {
            row.value.clone()
        },
        ..row
    })
    .collect::<Vec<_>>()
    .into()
}

#[test]
fn flips_are_counted_against_the_committed_verdict() {
    let made = made();
    let mut reproduced = made.findings.iter();
    let reproduced = reproduced.find(|finding| finding.verdict == Verdict::Reproduced);
    let claim = &reproduced.expect("one is reproduced").claim;
    let mut seeds = vec![under("", 0.0); 38];
    seeds.extend([under(claim, 1e9), under(claim, 1e9)]);
    let mut stability = Stability {
        seeds,
        ..Stability::default()
    };
    let flips = stability
        .judge(&made.manifest, &PaperReport, SIZE)
        .flips(&made.findings);
    let own = flips.iter().find(|flips| flips.claim == *claim);
    let own = own.expect("it is tested");
    assert_eq!((own.seeds.flips, own.seeds.seeds), (2, 40));
    assert!(!own.seeds.is_fragile(), "2 of 40 is 1 of 20");
    assert!(own.interval.low > 0.0 && own.interval.high < 0.2);
    assert_eq!(own.worst.as_ref().map(|(_, count)| *count), Some(2));
    let others = flips.iter().filter(|flips| flips.claim != *claim);
    assert!(others.clone().count() > 0 && others.clone().all(|flips| flips.seeds.flips == 0));

    stability.seeds.push(under(claim, f64::NEG_INFINITY));
    let flips = stability
        .judge(&made.manifest, &PaperReport, SIZE)
        .flips(&made.findings);
    assert!(
        flips.iter().any(|flips| flips.seeds.is_fragile()),
        "3 of 41"
    );
    let entry = StabilityEntry {
        manifest: &made.manifest,
        flips,
        is_out_of_date: true,
    };
    let judged = Arc::new(stability.judge(&made.manifest, &PaperReport, SIZE));
    let seeds = [(made.manifest.paper.slug.clone(), judged)].into();
    let page = stability_page(SIZE, &[entry], &seeds).expect("the template fits");
    assert!(
        page.contains("| 38\u{a0}✅, 0\u{a0}❔, 3\u{a0}❌ | 3 of 41 |"),
        "{page}"
    );
    assert!(page.contains("Out of date"), "{page}");
}

#[test]
fn pages_count_the_verdicts_and_tables_repeat_those_that_depart() {
    let made = made();
    let mut seeds = vec![under("", 0.0); 18];
    seeds.extend([under("C1", 1e9), under("C1", 1e9)]);
    let stability = Stability {
        seeds,
        ..Stability::default()
    };
    let seeds = Arc::new(stability.judge(&made.manifest, &PaperReport, SIZE));
    let results = results(&made, SIZE, &made.findings);
    let origin = Origin::committed("descent", SIZE);
    let files = results
        .render(&PaperReport, &origin, Some(&seeds))
        .expect("the templates fit");
    let page = |name: &str| String::from_utf8_lossy(&files[name]).replace('\u{a0}', " ");
    let under_seeds = format!("Under 20 other seeds at size {}:", SIZE.word());
    let departing = format!("{under_seeds} 18 ✅, 0 ❔, 2 ❌.");
    assert!(page("claims/C1.md").contains(&departing));
    assert!(page("claims/C2.md").contains(&format!("{under_seeds} 20 ✅, 0 ❔, 0 ❌.")));
    let first = page("README.md");
    assert!(
        first.contains(&departing) && !first.contains(" 20 ✅"),
        "{first}"
    );

    let entries = [IndexEntry {
        manifest: &made.manifest,
        results: [(SIZE, results)].into(),
        provenance: None,
    }];
    let table = PaperList::new(&entries, &[("descent".to_owned(), seeds)].into())
        .overview(Overview::Papers);
    let table = table.expect("the template fits").replace('\u{a0}', " ");
    assert!(table.contains("| 38 ✅, 0 ❔, 2 ❌ |"), "{table}");
}

#[test]
fn a_claim_with_another_test_than_the_table_has_no_line() {
    let made = made();
    let claim = &made.findings[0].claim;
    let mut rows = under("", 0.0);
    rows.measurements.retain(|row| row.claim != *claim);
    let stability = Stability {
        seeds: vec![rows; 20],
        ..Stability::default()
    };
    let flips = stability
        .judge(&made.manifest, &PaperReport, SIZE)
        .flips(&made.findings);
    assert!(flips.iter().all(|flips| flips.claim != *claim));
    assert!(!flips.is_empty());
}

#[test]
fn the_table_round_trips_and_a_corrupt_one_is_refused() {
    let mut first = under("", 0.0);
    first.measurements[0].value = Measured::Worst("under another seed".into());
    first.measurements[1].value = Measured::Absent("under another seed".into());
    for row in &mut first.measurements {
        if matches!(row.value, Measured::Worst(_)) {
            row.value = Measured::Worst("under another seed".into());
        }
    }
    let rows = [(0.1, 1e-300), (1.0, f64::INFINITY)].map(|(rate, loss)| TableRow {
        axes: Axes::new().with("method", "a, b").with("rate", rate),
        metric: "pilots:loss".into(),
        y: Summary::of_one(loss),
    });
    let table = TableRows {
        axes: vec!["method".into(), "rate".into()],
        rows: rows.into(),
    };
    first.tables.insert("runs.candidates".into(), table);
    let stability = Stability {
        digests: [((1, first.measurements[0].claim.clone()), "own".into())].into(),
        cells: "digest".into(),
        seeds: vec![first.clone(), first],
    };
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("paper.csv");
    assert_eq!(Stability::read(&path).expect("none is fine"), None);
    let bytes = stability.to_csv();
    fs::write(&path, &bytes).expect("written");
    let back = Stability::read(&path).expect("whole");
    assert_eq!(back.as_ref(), Some(&stability));
    fs::write(&path, &bytes[..bytes.len() - 3]).expect("written");
    let error = Stability::read(&path).expect_err("torn").to_string();
    assert!(error.contains("the file ends inside this line"), "{error}");
    let text = String::from_utf8(bytes)
        .expect("text")
        .replacen("worst", "wurst", 1);
    fs::write(&path, text).expect("written");
    let error = Stability::read(&path).expect_err("no number").to_string();
    assert!(error.contains("`wurst`"), "{error}");
}
