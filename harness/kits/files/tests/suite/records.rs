//! Tables with a header, as cells of text.

use kit_files::records::Records;
use proptest::prelude::*;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

/// Returns the names, and each row with its line.
fn read(text: &str) -> Result<Vec<String>, String> {
    let records = Records::new(text)?;
    let mut rows = vec![records.names.join("|")];
    records.for_each(|record| {
        let cells: Vec<&str> = (0..records.names.len())
            .map(|index| record.cell(index))
            .collect();
        rows.push(format!("{}:{}", record.line(), cells.join("|")));
        Ok(())
    })?;
    Ok(rows)
}

#[test]
fn headers_are_found() {
    for (text, expected) in [
        ("#{\"a\": 1, \"b\": 2}\nr,l,t\n1,2,3\n", "r|l|t 3:1|2|3"),
        ("sep=;\nm;x\na,b;1,5\n", "m|x 3:a,b|1,5"),
        ("Results,,\n,,\nm,s,x\na,0,1.5\n", "m|s|x 4:a|0|1.5"),
        ("# step loss\n1 0.5\n2 0.4\n", "step|loss 2:1|0.5 3:2|0.4"),
        (
            "m x\n\"1\" a 0.5\n\"2\" a 0.4\n",
            "|m|x 2:1|a|0.5 3:2|a|0.4",
        ),
        ("| m | x |\n|:--|--:|\n| a | 1 |\n", "|m|x 3:|a|1"),
        ("m,x,t\n,%,s\na,1,2\n", "m|x|t 3:a|1|2"),
        ("m,x\na,OOM\nb,1\n", "m|x 2:a|OOM 3:b|1"),
        ("x,y\nnan,nan\n1,2\n", "x|y 2:nan|nan 3:1|2"),
        ("m,x,x\n,val,test\na,1,2\n", "m|x val|x test 3:a|1|2"),
        (",x,x\n,val,test\nm,,\na,1,2\n", "m|x val|x test 4:a|1|2"),
        (
            ",val,,test,\nm,x,y,x,y\na,1,2,3,4\n",
            "m|val x|val y|test x|test y 3:a|1|2|3|4",
        ),
        ("Details,Values,\nm,s,x\na,0,1\n", "m|s|x 3:a|0|1"),
        ("task,0,1\na,0.5,0.6\n", "task|0|1 2:a|0.5|0.6"),
        (
            "m,x,y\na,1 ± 2,3 ± 4\nb,1 ± 2,3 ± 4\n",
            "m|x|y 2:a|1 ± 2|3 ± 4 3:b|1 ± 2|3 ± 4",
        ),
        ("m,x,y\na,1\nm,x,y\nb,1,2\n", "m|x|y 2:a|1| 4:b|1|2"),
    ] {
        assert_eq!(
            read(text).map(|rows| rows.join(" ")).as_deref(),
            Ok(expected),
            "{text}"
        );
    }
}

#[test]
fn damage_is_reported_with_its_line() {
    for (text, expected) in [
        (
            "# a\n# b\nm,x\na,1\nb,2\nc,3,4\n",
            "line 6: expected 2 columns, found 3",
        ),
        (
            "m,s,x\na,0,1\na,1,2\na,2",
            "line 4: the file ends after 2 of 3",
        ),
        ("m,s,x\na,0,1\n\"a,1,2\na,2\nb,3,4\n", "line 3: a quote"),
        ("a,0,0.5\na,1,0.6\n", "line 1: expected a header"),
        ("m,x\na,0,0.5\na,1,0.6\n", "line 2: expected a header"),
    ] {
        let problem = read(text).expect_err(text);
        assert!(problem.starts_with(expected), "{problem}");
    }
}

fn runner() -> TestRunner {
    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(1000)
    };
    TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha))
}

#[test]
fn the_layout_changes_neither_cells_nor_lines() {
    let rows = prop::collection::vec(("[a-c]{1,3}", 0..9_u8, -99.0..99.0_f64), 2..80);
    let separator = prop::sample::select(vec![",", ";", "\t", "|", "  ", ", "]);
    let above = prop::sample::select(vec!["", "Results\n", "#x\n\n# y, z\n"]);
    let end = prop::sample::select(vec!["\n", "\r\n", "\r"]);
    let agrees = |(rows, separator, above, end): (Vec<(String, u8, f64)>, &str, &str, &str)| {
        let mut text = format!("{above}method|seed|loss\n");
        let mut expected = vec!["method|seed|loss".to_owned()];
        for (method, seed, loss) in rows {
            let row = format!("{method}|{seed}|{loss}");
            text.extend([&row, "\n"]);
            expected.push(format!("{}:{row}", text.lines().count()));
        }
        prop_assert_eq!(
            read(&text.replace('|', separator).replace('\n', end)),
            Ok(expected)
        );
        Ok(())
    };
    runner()
        .run(&(rows, separator, above, end), agrees)
        .expect("the same cells");
}

#[test]
fn any_text_gives_increasing_lines_or_an_error() {
    let is_ordered = |text: String| {
        let mut last = 0;
        let _ = Records::new(&text).and_then(|records| {
            records.for_each(|record| {
                assert!(std::mem::replace(&mut last, record.line()) < record.line());
                Ok(())
            })
        });
        Ok(())
    };
    runner()
        .run(&"[aé1.,;\"# (\n-]{0,30}", is_ordered)
        .expect("no panic");
}
