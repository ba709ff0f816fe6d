//! The front page of a paper with statements.

use harness_core::manifest::parse;
use harness_core::{RunTable, Size};
use harness_report::{Context, Origin, Results};

use crate::synthetic::runs;

const STATEMENT: &str = r#"
[[statement]]
says = "The loss falls like 1/E."
central = true
claims = ["C1", "C3"]
measured = "exponent {C1.slope[method=sgd, data=iris]}"
"#;

/// Renders the page at one size, beside a committed report at the size `also`.
fn front_page(size: Size, also: Option<Size>) -> String {
    let text = [include_str!("fixtures/descent.toml"), STATEMENT].concat();
    let manifest = parse("descent.toml", &text).unwrap_or_else(|problems| panic!("{problems}"));
    let table = RunTable::new(runs(&manifest));
    let results = Results::of_runs(&manifest, &[], size, &table, &Context::default());

    let origin = Origin {
        also,
        ..Origin::committed("descent", size)
    };
    let files = results.render(&origin).expect("the templates fit");
    String::from_utf8_lossy(&files["README.md"]).into_owned()
}

#[test]
fn a_full_size_page_offers_the_quick_run_first() {
    let quick = "just reproduce run descent --size quick\n";
    let full = "just reproduce run descent --size full\n";
    for (size, also, commands) in [
        (Size::Paper, Some(Size::Quick), [quick, full].concat()),
        (Size::Paper, None, full.to_owned()),
        (Size::Quick, Some(Size::Paper), quick.to_owned()),
    ] {
        let page = front_page(size, also);
        let section = format!("## Run it\n\n```sh\n{commands}```");
        assert!(page.contains(&section), "{page}");
    }
}

#[test]
fn a_row_without_a_published_number_names_its_criterion() {
    let page = front_page(Size::Quick, None);
    let criterion = " (passes if between −1.05 and −0.95) |";
    assert!(page.contains(criterion), "{page}");
}
