//! Tests of the messages and remedies for tables that cannot be read.

use super::{fitted, rows};

#[test]
fn an_error_names_the_location_and_the_allowed_values() {
    let good = "1,2,0\n1,2,1\n".repeat(4);
    for (option, text, says) in [
        ("", String::new(), "there are no rows"),
        ("", "a,b,label\n".into(), "there are no rows"),
        (
            "",
            "a,b,label\n".to_owned() + &good + "1,two,1\n",
            "line 10, column 2 (b): `two` is not a number",
        ),
        (
            "",
            good.clone() + "\n1,,1\n",
            "missing values in column 2 (1, first on line 10)",
        ),
        ("", good.clone() + "1,inf,1\n", "`inf` is not between"),
        ("", good.clone() + "1,1e300,1\n", "`1e300` is not between"),
        (
            "",
            good.clone() + "1,2\n",
            "line 9: expected 3 columns, found 2",
        ),
        ("", good.clone() + "5,7,\n", "column 3 (1, first on line 9)"),
        (
            "",
            "a,b,label\n".to_owned() + &good + "5,7,NA\n",
            "column `label` (1, first on line 10)",
        ),
        (
            "",
            "label,b,label\n".to_owned() + &good,
            "two columns are named `label`",
        ),
        (
            "",
            "1,2,0\n".repeat(8),
            "expected 2 to 3 classes, found 1 in column 3 (`0`)",
        ),
        (
            "",
            rows("", "1,2,a\n1,2,b\n1,2,c\n1,2,d\n"),
            "found 4 in column 3",
        ),
        (
            "",
            rows("", "1,2,a\n1,2,b\n1,2,A\n"),
            "`A` and `a` could be one class or two",
        ),
        ("", "1 1:2\n0 0:1\n".into(), "zero_based=False"),
        (
            "",
            "1 1:2\n# 1:5e100\n0 1:1 3:-41e99\n".into(),
            "line 3, index 3: `-4.1e100` is not between",
        ),
        (
            "",
            "1 999999999:2\n0 1:1\n".into(),
            "the limit is 200000000 numbers",
        ),
        (
            "",
            "1,2,0\n1,2,1\n".into(),
            "2 rows of 2 numbers; at least 8 rows of 2",
        ),
        (
            ",label=speces",
            "a,b,species\n".to_owned() + &good,
            "there is no column `speces`",
        ),
        (
            ",label=4",
            good.clone(),
            "there is no column `4`; `label=COLUMN` takes one of 1, 2, 3",
        ),
        (
            ",header=no",
            "a,b,c\n".to_owned() + &good,
            "line 1 has text in numeric columns 1 (`a`",
        ),
        (",label=1", "0 1:2\n1 1:3\n".into(), "labels come first"),
    ] {
        let refused = fitted(option, &text).expect_err(&text);
        assert!(refused.contains(says), "{option} {text}: {refused}");
    }
}

#[test]
fn the_suggested_argument_reads_the_table() {
    let text = rows(
        "a,town,class\n",
        "1,x,\"<5, low\"\n2,y,b\n?,y,b\n3,x,c\n4,y,d\n",
    );
    let refused = fitted(",keep=a,keep=town", &text).expect_err("three obstacles");
    let options =
        r",keep=a,keep=town,missing=drop,class=<5\, low,class=b,class=c,categories=one-hot";
    let suggestion = format!("--data 'iris=mine.csv{options}'");
    assert!(refused.ends_with(&suggestion), "{refused}");
    let (csv, _) = fitted(options, &text).expect("the second try");
    assert_eq!(csv, rows("x1,x2,label\n", "1,0,0\n2,1,1\n3,0,2\n"));
}

#[test]
fn an_ambiguous_file_gets_choices_instead_of_a_guess() {
    let row = |row: usize| {
        format!(
            "{row}.5,{},{},{}.25\n",
            ["no", "yes"][row % 2],
            ["a", "b"][row / 2 % 2],
            7 * row
        )
    };
    let lapsed = "age,lapsed,plan,income\n".to_owned() + &(0..40).map(row).collect::<String>();
    for (text, choices) in [
        (lapsed, ["label=lapsed", "label=plan"]),
        (
            rows("a,b,label\n", "\"19,000\",1,0\n\"2,500\",3,1\n"),
            ["decimal=comma", "thousands=comma"],
        ),
        (
            rows("a,b,label\n", "\"$19,000\",1,0\n$500,3,1\n"),
            ["thousands=comma", "thousands=point"],
        ),
    ] {
        let refused = fitted("", &text).expect_err("ambiguous");
        let offered = refused
            .split("--data iris=mine.csv,")
            .skip(1)
            .map(str::trim);
        assert_eq!(offered.collect::<Vec<_>>(), choices, "{refused}");
    }
}
