//! Tests of the curves in files that scripts write.

use rand::{RngExt as _, SeedableRng as _};

use super::*;

fn points(text: &str, query: &Query<'_>) -> Result<Vec<(u64, f64)>, String> {
    let output = Output::parse(text.as_bytes(), None)?;
    Ok(output
        .curve(query)?
        .map_or(Vec::new(), |curve| curve.points))
}

fn curve(text: &str, metric: &str, step: Option<&str>) -> String {
    let query = Query {
        metric,
        step,
        ..Query::default()
    };
    points(text, &query).map_or_else(|problem| problem, |points| format!("{points:?}"))
}

#[test]
fn a_blank_is_a_divergence_only_where_a_value_was_due() {
    for (rows, expected) in [
        (
            "0,4\n1,3\n2,\n3,",
            "[(0, 4.0), (1, 3.0), (2, NaN), (3, NaN)]",
        ),
        ("0,\n1,", "[(0, NaN), (1, NaN)]"),
        ("0,4\n1,\n2,3", "[(0, 4.0), (2, 3.0)]"),
        ("1,\n2,4\n3,\n4,3\n5,", "[(2, 4.0), (4, 3.0)]"),
        ("1,\n2,4\n3,\n4,\n5,", "[(2, 4.0), (4, NaN)]"),
    ] {
        assert_eq!(curve(&format!("step,y\n{rows}"), "y", None), expected);
    }
    assert_eq!(curve("step,y,test\n0,4,\n1,,0.9", "y", None), "[(0, 4.0)]");
    assert!(curve("step,y\n0,4\n1,overflow", "y", None).contains("not a number"));
    let row = |step: u32| format!("{step},{}\n", if step.is_power_of_two() { "1" } else { "" });
    let doubling: String = (1..32).map(row).collect();
    assert!(curve(&format!("step,y\n{doubling}"), "y", None).ends_with("(16, 1.0)]"));
    for json in [r#"{"y": 2} {"y": null}"#, r#"{"y": [2, null]}"#] {
        assert_eq!(curve(json, "y", None), "[(1, 2.0), (2, NaN)]");
    }
}

#[test]
fn rows_of_training_and_validation_are_not_mixed() {
    let text = "epoch,mode,loss\n0,train,4\n0,val,5\n1,val,3\n1,train,2\n";
    assert!(curve(text, "loss", None).ends_with("as with \"val.loss\""));
    assert_eq!(curve(text, "val.loss", None), "[(0, 5.0), (1, 3.0)]");
}

#[test]
fn a_method_is_selected_by_its_rows_or_its_column() {
    let selection = [("method".to_owned(), "sgd".to_owned())];
    let query = Query {
        metric: "loss",
        selection: &selection,
        is_only: true,
        ..Query::default()
    };
    for text in [
        "Method,loss\nsgd,2\nfast sgd,3\n",
        "fast_sgd_loss,sgd_loss\n3,2\n",
        r#"[{"method": "sgd", "loss": 2}, {"method": "adam", "loss": 3}]"#,
        r#"{"results": {"adam": {"loss": 3}, "sgd": {"loss": 2}}}"#,
        r#"{"loss": {"adam": 3, "sgd": 2}}"#,
        r#"{"adam": 3, "sgd": 2}"#,
    ] {
        assert_eq!(points(text, &query).unwrap(), [(1, 2.0)], "{text}");
    }
    assert!(points("loss\n3\n", &query).unwrap().is_empty());
    assert!(
        points("method,loss\nSGD,3\n", &query)
            .unwrap_err()
            .ends_with("found: `SGD`")
    );
}

#[test]
fn a_half_empty_table_gives_each_metric_its_own_steps() {
    let text = "epoch,step,train,val\n0,4,0.9,\n0,9,0.8,\n0,9,,0.7\n1,19,0.6,\n1,19,,0.5\n";
    assert_eq!(curve(text, "val", None), "[(9, 0.7), (19, 0.5)]");
    assert_eq!(curve(text, "train", Some("epoch")), "[(0, 0.8), (1, 0.6)]");
}

#[test]
fn json_may_be_nested_columnar_or_one_object_per_line() {
    let state = r#"{"best": null, "epoch": 1.0, "global_step": 8, "log_history": [
            {"epoch": 0.5, "loss": 2, "step": 4}, {"epoch": 0.5, "eval_loss": 3, "step": 4},
            {"epoch": 1.0, "eval_loss": NaN, "step": 8}], "note": "a \" 1 \\"}"#;
    assert_eq!(curve(state, "eval_loss", None), "[(4, 3.0), (8, NaN)]");
    assert_eq!(
        curve(state, "eval_loss", Some("epoch")),
        "[(1, 3.0), (2, NaN)]"
    );
    assert_eq!(
        curve(r#"{"t": [0, 5], "a": [3, 2]}"#, "a", Some("t")),
        "[(0, 3.0), (5, 2.0)]"
    );
    assert_eq!(
        curve("{\"a\": 1e-3}\n{\"a\": -2}", "a", None),
        "[(1, 0.001), (2, -2.0)]"
    );
    let splits = r#"{"train": {"acc": 1}, "test": {"acc": 0.5}}"#;
    assert_eq!(curve(splits, "test.acc", None), "[(1, 0.5)]");
    assert_eq!(curve(splits, "acc", None), "[]");
}

#[test]
fn any_steps_give_an_increasing_curve_that_ends_with_the_last_value() {
    let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(0);
    for _ in 0..300 {
        let (mut csv, mut json, mut last) = ("step,y\n".to_owned(), String::new(), 0.0);
        for _ in 0..rng.random_range(1..6) {
            let step = f64::from(rng.random_range(-1..8)) / 2.0;
            last = f64::from_bits(rng.random::<u64>() >> 2);
            csv.extend([format!("{step},{last:e}\n")]);
            json.extend([format!("{{\"step\":{step},\"y\":{last:e}}}\n")]);
        }
        let query = Query {
            metric: "y",
            ..Query::default()
        };
        let points = points(&json, &query).unwrap();
        assert!(points.is_sorted_by(|a, b| a.0 < b.0));
        assert_eq!(points.last().unwrap().1.to_bits(), last.to_bits());
        assert_eq!(curve(&csv, "y", None), format!("{points:?}"));
    }
}

#[test]
fn a_comment_in_json_is_named_with_its_line() {
    for (text, line) in [
        ("# seed 0\n{\"loss\": 1}\n{\"loss\": 2}\n", 1),
        ("\n// seed 0\n[{\"loss\": 1}]\n", 2),
        ("{\"loss\": 1}\n# resumed\n{\"loss\": 2}\n", 2),
        ("{\n  \"seed\": 0,\n  /* final */\n  \"loss\": 1\n}\n", 3),
    ] {
        let problem = Columns::read(text.as_bytes(), Wanted::ALL).expect_err(text);
        let expected = format!("line {line}: JSON does not allow comments; remove them");
        assert_eq!(problem, expected);
    }
}

#[test]
fn values_are_at_their_written_steps() {
    for text in [
        "train/global_step,y\n0,3\n5,2",
        "num_updates,y\n0,3\n5,2",
        "epoch,step,y\n0,99,3\n5,99,2",
        "step,y\n,3\n5,2\n9,",
    ] {
        assert!(
            curve(text, "y", None).starts_with("[(0, 3.0), (5, 2.0)"),
            "{text}"
        );
    }
}

#[test]
fn a_file_gives_one_curve_in_any_encoding() {
    let json = r#"{"log": [{"step": 2, "y": 3}], "y": 1}"#;
    let utf16 = json.encode_utf16().flat_map(u16::to_le_bytes);
    let names = |bytes: &[u8]| Vec::from_iter(Output::parse(bytes, None).unwrap().columns);
    for bytes in [
        format!("\u{feff}{json}").into_bytes(),
        [0xff, 0xfe].into_iter().chain(utf16).collect(),
    ] {
        assert_eq!(names(&bytes), names(json.as_bytes()));
    }
}

#[test]
fn a_metric_of_several_units_or_datasets_is_refused() {
    for (text, problem) in [
        ("y\n91%\n0.92\n", "two units, in `91%` and in `0.92`"),
        ("y\n850 ms\n1.3\n", "`850 ms` in column `y` is not a number"),
        ("dataset,y\nclean,1\nnoisy,2\n", "as with \"noisy.y\""),
    ] {
        assert!(curve(text, "y", None).contains(problem), "{text}");
    }
    assert_eq!(
        curve("dataset,y\nclean,1\nnoisy,2\n", "clean.y", None),
        "[(1, 1.0)]"
    );
}
