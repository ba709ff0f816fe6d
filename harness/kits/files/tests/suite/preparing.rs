//! Tests that a table is converted to features and labels, or rejected with an error that lists every problem
//! (`Obstacles`) and the options that fix them.

use kit_files::obstacles::Obstacles;
use kit_files::prepare::{Preparation, Prepared};
use kit_files::table::Table;
use kit_files::{DecimalSign, Options};

fn prepare(text: &str, given: &[String]) -> Result<Prepared, Obstacles> {
    prepare_classes(text, given, 2)
}

fn prepare_classes(text: &str, given: &[String], classes: usize) -> Result<Prepared, Obstacles> {
    let (mut options, mut choices) = (Options::default(), Preparation::default());
    options.can_be_given = true;
    for option in given {
        match option.split_once('=').expect("an option") {
            ("label", column) => choices.label = Some(column.to_owned()),
            ("without", column) => options.without.push(column.to_owned()),
            ("keep", column) => options.keep.push(column.to_owned()),
            ("thousands", "point") => options.thousands = Some(DecimalSign::Point),
            ("class", class) => choices.classes.push(class.to_owned()),
            ("threshold", value) => choices.threshold = value.parse().ok(),
            ("categories", "one-hot") => choices.one_hot = true,
            ("missing", "drop") => choices.drop_missing = true,
            ("missing", "category") => choices.missing_as_category = true,
            other => panic!("{other:?}"),
        }
    }
    Table::read_for_preparation(text, &options)?.prepare(&choices, Some(classes))
}

/// Returns the message and the options of the first try, and the result of the second.
fn second_try(text: &str) -> (String, String, Prepared) {
    let obstacles = prepare(text, &[]).expect_err(text);
    let prepared = prepare(text, obstacles.options()).expect(text);
    (
        obstacles.to_string(),
        obstacles.options().join(","),
        prepared,
    )
}

fn table(header: &str, rows: usize, row: impl Fn(usize) -> String) -> String {
    (0..rows).fold(header.to_owned(), |text, index| text + &row(index) + "\n")
}

#[test]
fn one_message_names_every_obstacle() {
    let text = table("survived,name,age,port,deck,alive,fare\n", 40, |row| {
        let age = if row == 5 {
            "?".to_owned()
        } else {
            format!("{row}.5")
        };
        let (port, alive) = (["S", "C", "Q"][row % 3], ["no", "yes"][row % 2]);
        let deck = if row < 4 { "A" } else { "" };
        format!(
            "{},guest {row},{age},{port},{deck},{alive},{row}.25",
            row % 2
        )
    });
    let (message, options, prepared) = second_try(&text);
    for column in [
        "`survived`",
        "`name`",
        "`age` (1, first on line 7)",
        "`port`",
        "`deck`",
    ] {
        assert!(message.contains(column), "{message}");
    }
    assert_eq!(
        options,
        "label=survived,without=name,missing=drop,without=deck,without=alive,categories=one-hot"
    );
    let row = |row: usize| {
        prepared
            .features
            .iter()
            .map(|column| column[row])
            .collect::<Vec<_>>()
    };
    assert_eq!(row(0), [0.5, 0.0, 0.0, 1.0, 0.25]);
    assert_eq!(row(5), [6.5, 0.0, 0.0, 1.0, 6.25]);
    assert_eq!(
        (prepared.labels.len(), &prepared.labels[4..7]),
        (39, &[0, 0, 1][..])
    );
}

#[test]
fn booleans_are_zero_and_one() {
    let text = "a,b,c,label\nTrue,FALSE,1.5,1\nFalse,TRUE,2.5,0\ntrue,false,3.5,0\n";
    let prepared = prepare(text, &[]).expect("booleans");
    assert_eq!(prepared.features[..2], [[1.0, 0.0, 1.0], [0.0, 1.0, 0.0]]);
    let prepared = prepare("passed,a\nTrue,1.5\nFalse,2.5\n", &[]).expect("boolean labels");
    assert_eq!(
        (prepared.labels, &*prepared.classes[1]),
        (vec![1, 0], "true")
    );
}

#[test]
fn a_name_outranks_a_text_column() {
    let rows = |header| {
        table(header, 12, |row| {
            format!("{row}.5,{},{}", ["yes", "no"][row % 3 / 2], row % 2)
        })
    };
    for header in [
        "a,smoker,target\n",
        "a,smoker,Class\n",
        "a,smoker,y\n",
        "a,smoker,is_ill\n",
    ] {
        let (_, _, prepared) = second_try(&rows(header));
        assert_eq!(prepared.labels[..4], [0, 1, 0, 1], "{header}");
        assert_eq!(prepared.features.len(), 2, "{header}");
    }
    let prepared = prepare(&rows("a,class,flag\n"), &[]).expect("the name agrees");
    assert_eq!(prepared.label_column, "`class`");
}

#[test]
fn a_possible_identifier_is_dropped_or_named() {
    for (name, step, columns) in [("Sample ID", 1, 1), ("subject_id", 2, 2), ("account", 1, 2)] {
        let header = format!("{name},a,label\n");
        let text = table(&header, 12, |row| {
            format!("{},{row}.5,{}", 7000 + row / step * 13, row % 2)
        });
        let prepared = prepare(&text, &[]).expect(name);
        assert_eq!(prepared.features.len(), columns, "{name}");
        assert!(prepared.remarks[0].contains(name), "{name}");
    }
}

#[test]
fn a_continuous_target_is_named_and_can_be_split() {
    let text = table("a,target\n", 30, |row| {
        format!("{}.5,{}", row % 7, 100 + row * row)
    });
    let (message, options, prepared) = second_try(&text);
    assert!(message.contains("`target` is a continuous"), "{message}");
    assert_eq!(options, "threshold=296");
    assert_eq!(prepared.labels, [[0; 15], [1; 15]].concat());
}

#[test]
fn a_column_of_two_values_is_suggested_before_a_measurement_is_split() {
    let text = table("pitch,sex,status,entropy\n", 40, |row| {
        format!("{}.5,{},{},0.{}", row % 7, row / 20, row % 2, 101 + 7 * row)
    });
    let (message, options, prepared) = second_try(&text);
    assert!(message.contains("`status` (2 values)"), "{message}");
    assert_eq!(options, "label=status");
    assert_eq!(prepared.labels, [0, 1].repeat(20));
    assert_eq!(prepared.features.len(), 3);
}

#[test]
fn surplus_classes_and_leading_labels_are_resolved() {
    let text = table("", 30, |row| {
        format!("{},{row}.5,{}.25", [1, 3, 3, 2, 1][row % 5], 90 - row)
    });
    let (_, options, prepared) = second_try(&text);
    assert_eq!(options, "label=1,class=1,class=3");
    assert_eq!((prepared.labels.len(), prepared.features[0][3]), (24, 4.5));
}

#[test]
fn names_of_rows_are_not_suggested_as_classes() {
    let text = table("bird,mass,migrates,eggs\n", 12, |row| {
        format!("bird {row},{row}.5,{},{}", row % 2, row % 5)
    });
    let obstacles = prepare(&text, &["label=bird".to_owned()]).expect_err("twelve classes");
    assert_eq!(obstacles.options(), [""; 0]);
    assert!(
        obstacles.to_string().ends_with("as with `label=migrates`"),
        "{obstacles}"
    );
}

#[test]
fn a_categorical_table_without_a_header_keeps_all_rows() {
    let text = "low,two,good\nhigh,more,bad\nlow,two,good\nhigh,two,bad\nlow,more,good\n";
    let (_, _, prepared) = second_try(text);
    assert_eq!(prepared.labels, [1, 0, 1, 0, 1]);
}

#[test]
fn a_typing_error_is_not_encoded_as_a_category() {
    let text = "a,b,label\n1,2,0\n2,l,1\n1,2,0\n2,3,1\n";
    let refused = prepare(text, &["categories=one-hot".to_owned()]).expect_err("a typing error");
    assert!(
        refused
            .to_string()
            .starts_with("line 3, column 2 (b): `l` is not a number")
    );
}

#[test]
fn a_row_of_units_is_named_and_no_column_is_dropped_for_it() {
    let text = "a,b,label\ncm,kg,\n1.5,2.5,0\n2.5,3.5,1\n";
    let refused = prepare(text, &[]).expect_err("units");
    assert!(
        refused
            .to_string()
            .contains("line 2 has text in numeric columns `a`")
    );
    assert_eq!(refused.options(), ["missing=drop"]);
}

#[test]
fn a_column_of_names_is_not_the_label() {
    let text = table("name,a,group\n", 30, |row| {
        format!("n{row},{row}.5,{}", 1 + row % 2)
    });
    let (_, options, prepared) = second_try(&text);
    assert_eq!(
        (&*options, &*prepared.label_column),
        ("without=name", "`group`")
    );
}

#[test]
fn an_unreadable_column_can_be_dropped() {
    let read = |without: &[&str]| {
        let options = Options {
            without: without.iter().map(|name| (*name).to_owned()).collect(),
            ..Options::default()
        };
        let names = ["when", "a", "label"].map(str::to_owned).to_vec();
        let table = Table::from_columns(names, 2, &options, |index, sink| {
            match index {
                0 => return Err("is of type Timestamp".to_owned()),
                1 => [0.5, 1.5].into_iter().for_each(|value| sink.number(value)),
                _ => ["true", "false"]
                    .into_iter()
                    .for_each(|cell| sink.text(cell)),
            }
            Ok(())
        });
        table?.prepare(&Preparation::default(), Some(2))
    };
    assert_eq!(
        read(&[]).expect_err("a timestamp").options(),
        ["without=when"]
    );
    assert_eq!(read(&["when"]).expect("dropped").features, [[0.5, 1.5]]);
}

#[test]
fn a_constant_last_column_points_to_the_first() {
    let rows = |label: fn(usize) -> i32| {
        table("", 30, |row| {
            format!("{},{},{},0", label(row), row % 3 / 2, row % 5 / 3)
        })
    };
    let (_, options, prepared) = second_try(&rows(|row| [-1, 1][row % 2]));
    assert_eq!(options, "label=1");
    assert_eq!((prepared.labels.len(), prepared.features.len()), (30, 3));
    let refused = prepare(&rows(|row| 7 + row as i32 % 4), &[]).expect_err("one class");
    assert!(refused.to_string().contains("`label=COLUMN`"), "{refused}");
}

#[test]
fn labels_that_could_be_first_or_last_must_be_chosen() {
    let text = table("", 30, |row| {
        format!(
            "{},{},{},{}",
            [-1, 1][row % 2],
            row % 3 / 2,
            row % 5 / 3,
            row % 7 / 4
        )
    });
    let refused = prepare(&text, &[]).expect_err("two candidates");
    assert_eq!(refused.choices(), ["label=1", "label=4"]);
}

#[test]
fn a_categorical_table_with_leading_labels_keeps_its_rows() {
    let row = |row: usize| {
        let root = if row % 10 < 3 {
            "?"
        } else {
            ["b", "c"][row % 7 / 4]
        };
        let (cap, habitat) = (
            ["x", "f", "k"][row % 3],
            ["u", "g", "m", "d", "w"][row % 11 % 5],
        );
        format!("{},{cap},{root},{habitat}", ["e", "p"][row % 2])
    };
    for (header, label) in [("", "1"), ("poisonous,cap,root,habitat\n", "poisonous")] {
        let (_, options, prepared) = second_try(&table(header, 100, row));
        assert_eq!(
            options,
            format!("label={label},missing=category,categories=one-hot")
        );
        assert_eq!(prepared.labels, [0, 1].repeat(50));
        assert_eq!(prepared.features.len(), 3 + 3 + 5);
        assert_eq!(prepared.features[3][..4], [1.0, 1.0, 1.0, 0.0]);
    }
    let votes = table("", 40, |row| {
        let vote = |period: usize| ["n", "y"][row / period % 2];
        format!(
            "{},{},{},{}",
            ["left", "right"][row % 2],
            vote(2),
            vote(3),
            vote(5)
        )
    });
    assert_eq!(second_try(&votes).1, "label=1,categories=one-hot");
}

#[test]
fn a_numeric_column_that_costs_many_rows_is_dropped_instead() {
    let text = table("a,b,c,label\n", 40, |row| {
        let c = if row % 10 < 3 { "?" } else { "1.5" };
        format!("{row}.5,{row}.25,{c},{}", row % 2)
    });
    let (_, options, prepared) = second_try(&text);
    assert_eq!((&*options, prepared.labels.len()), ("without=c", 40));
}

#[test]
fn a_class_may_be_named_like_a_missing_value() {
    let rows = |header: &str, classes: &[&str]| {
        table(header, 12, |row| {
            format!("{row}.5,{}.25,{}", 40 - row, classes[row % classes.len()])
        })
    };
    for name in ["None", "NA", "null", "NULL", "N/A", "nan", "NIL"] {
        for header in ["a,b,label\n", "a,b,effect\n", ""] {
            let text = rows(header, &[name, "Mild"]);
            let prepared = prepare(&text, &[]).expect(&text);
            assert_eq!(prepared.classes, ["Mild", name]);
            assert_eq!(prepared.labels, [1, 0].repeat(6));
            let table = Table::read(&text, &Options::default()).expect(&text);
            assert_eq!(table.classes(2), Ok((prepared.labels, prepared.classes)));
        }
        let text = rows("a,b,label\n", &["Mild", name, "High"]);
        let refused = prepare(&text, &[]).expect_err(name).to_string();
        assert!(
            refused.contains(&format!("if `{name}` is a class")),
            "{refused}"
        );
        let dropped = prepare(&text, &["missing=drop".to_owned()]).expect(name);
        assert_eq!(dropped.labels, [1, 0].repeat(4));
        let refused = prepare_classes(&text, &[], 3).expect_err(name);
        let prepared = prepare_classes(&text, refused.options(), 3).expect(name);
        assert_eq!(prepared.labels, [1, 2, 0].repeat(4));
    }
    let both = prepare(&rows("a,b,label\n", &["None", "NA"]), &[]).expect("two markers");
    assert_eq!(both.labels, [1, 0].repeat(6));
    let blank = prepare(&rows("a,b,label\n", &["None", "Mild", ""]), &[]).expect_err("a blank");
    assert!(
        blank.to_string().contains("(4, first on line 4)"),
        "{blank}"
    );
}

/// Returns a table whose first column has the given form, with the row's number in place of `N`.
fn written_as(form: &str) -> String {
    table("x;y;label\n", 40, |row| {
        format!(
            "{};{};{}",
            form.replace('N', &(row + 1).to_string()),
            row % 7,
            row % 2
        )
    })
}

#[test]
fn typeset_numbers_equal_plain_ones() {
    let features = |form| prepare(&written_as(form), &[]).expect(form).features;
    for form in [
        "−N464.5",
        "–N464,5",
        "-N 464.5",
        "−N\u{202f}464,5",
        "-N'464.5",
        "-N4645e−1",
        "－N４６４．５",
    ] {
        assert_eq!(features(form), features("-N464.5"), "{form}");
    }
    let spaced = table("", 40, |row| format!("{row},5 1{row:02},5"));
    let spaced = Table::read(&format!("x y\n{spaced}"), &Options::default())
        .map(|table| table.columns.len());
    assert_eq!(spaced, Ok(2));
}

#[test]
fn other_notations_are_named_and_their_columns_are_kept() {
    for (form, expected) in [
        (
            "(N.5)",
            "`(1.5)` is in parentheses; write a negative number as `-1.5`",
        ),
        (
            "N.5-",
            "`1.5-` has a trailing minus sign; write it as `-1.5`",
        ),
        ("N.5 %", "`1.5 %` has a percent sign; write it as `1.5`"),
        (
            "N.5D-03",
            "`1.5D-03` has an exponent without `e`; write it as `1.5e-03`",
        ),
    ] {
        let refused = prepare(&written_as(form), &[]).expect_err(form);
        assert_eq!(
            refused.to_string(),
            format!("line 2, column 1 (x): {expected}")
        );
        assert!(refused.options().is_empty(), "{form}");
    }
}

#[test]
fn a_column_that_gives_the_labels_away_is_refused_unless_it_is_kept() {
    let leaks: [fn(usize) -> String; 4] = [
        |row| (row / 6).to_string(),
        |row| ["True", "False"][row / 6].to_owned(),
        // One category is one class.
        |row| if row < 6 { "x" } else { ["y", "z"][row % 2] }.to_owned(),
        // The table is sorted by class, so its row numbers separate the classes.
        |row| (row + 1).to_string(),
    ];
    for leak in leaks {
        let text = table("a,leak,label\n", 12, |row| {
            format!("{}.5,{},{}", row % 5, leak(row), ["low", "high"][row / 6])
        });
        let (message, options, prepared) = second_try(&text);
        assert!(message.contains("`keep=COLUMN`"), "{message}");
        assert_eq!((&*options, prepared.features.len()), ("without=leak", 1));

        let kept = ["keep=leak", "categories=one-hot"].map(str::to_owned);
        assert!(prepare(&text, &kept).expect(&text).features.len() > 1);
    }
}

#[test]
fn a_semicolon_table_is_not_split_at_its_decimal_commas() {
    for texts in 0..4 {
        let header = format!("depth;load;{}label\n", "colour;".repeat(texts));
        let text = table(&header, 12, |row| {
            let colours = ["red;", "blue;", "green;"][row % 3].repeat(texts);
            format!("{row},25;1.{row:03},5;{colours}{}", ["a", "b"][row % 2])
        });
        let (_, options, prepared) = second_try(&text);
        assert!(options.starts_with("thousands=point"), "{options}");
        assert_eq!(prepared.features[1][..2], [1000.5, 1001.5]);
    }
}

#[test]
fn amounts_have_one_currency_and_one_decimal_sign() {
    for (first, problem) in [
        ("$2.500", "mixes the currencies"),
        ("0.5", "has a decimal point"),
    ] {
        let text = format!("price;a;label\n{first};1;x\n1.250 €;2;y\n");
        let refused = prepare(&text, &["thousands=point".to_owned()]).expect_err(first);
        assert!(refused.to_string().contains(problem), "{refused}");
    }
}
