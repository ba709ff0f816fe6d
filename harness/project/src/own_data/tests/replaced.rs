//! Tests of the kinds of dataset that a table can replace.

use std::fs;

use harness_scheduler::Datasets;
use harness_testkit::tempfile::tempdir;

use super::{fit_as, rows};
use crate::own_data::convert as convert_file;
use crate::own_data::given::DataArgument;
use crate::own_data::replaced::RowKind;

#[test]
fn images_keep_their_shape_and_are_brought_to_one_scale() {
    let image = |option: &str, rows: &str| fit_as(RowKind::Images, option, &rows.repeat(4));
    let refused = |rows: &str, says: &str| {
        let problem = image("", rows).expect_err(says);
        assert!(problem.contains(says), "{problem}");
    };
    refused("1,2,3,0\n1,2,3,1\n", "`iris` holds images");
    refused("1,200,0\n0,2,1\n", "`white=VALUE`");
    refused("1,0.3,0\n0,-2,1\n", "range from -2 to 1");
    let (same, said) = image("", "8,16,0\n0,4,1\n").expect("images");
    assert!(!said.contains("rescaled"), "{said}");
    for (option, rows) in [
        ("", "0.5,1,0\n0,0.25,1\n"),
        (",white=100", "50,100,0\n0,25,1\n"),
    ] {
        let (scaled, said) = image(option, rows).expect("images");
        assert_eq!(scaled, same);
        assert!(said.contains("to 0–16"), "{said}");
    }
}

#[test]
fn all_three_colours_of_a_photograph_are_pixels() {
    let text = rows("r,g,b\n", "1,0.5,0.25\n0,0.25,0.75\n");
    let (csv, _) = fit_as(RowKind::Colours, "", &text).expect("pixels");
    assert_eq!(csv, rows("x1,x2,x3\n", "16,8,4\n0,4,12\n"));
}

#[test]
fn ratings_keep_their_four_columns_and_other_layouts_are_refused() {
    let fit = |text: &str| fit_as(RowKind::Ratings, "", text);
    let body = "7,1,4.5,881250949\n7,2,1,891717742\n";
    for header in ["", "userId,movieId,rating,timestamp\n"] {
        let (csv, _) = fit(&rows(header, body)).expect("ratings");
        assert_eq!(csv, rows("x1,x2,x3,x4\n", body));
    }
    for other in [
        "7,1,4\n7,2,1\n",
        "7,1,881250949,4\n7,2,891717742,1\n",
        "ann,1,4,5\nbob,2,1,6\n",
        "7,1.5,4,5\n7,2,1,6\n",
    ] {
        let refused = fit(&rows("", other)).expect_err(other);
        assert!(refused.contains("user, item, rating"), "{refused}");
    }
}

#[test]
fn an_absent_dataset_can_be_replaced() {
    let folder = tempdir().expect("a folder");
    let shipped = concat!(env!("CARGO_MANIFEST_DIR"), "/../../datasets");
    let path = folder.path().join("mine.csv");
    let convert = |name: &str, text: &str| {
        let home = folder.path().join(name);
        fs::create_dir_all(&home).expect("a folder");
        fs::copy(
            format!("{shipped}/{name}/meta.toml"),
            home.join("meta.toml"),
        )
        .expect("copied");
        fs::write(&path, text).expect("written");
        let given = DataArgument::parse(&format!("{name}={}", path.display())).expect("valid");
        convert_file(&Datasets::new(folder.path()), &given).map(|(_, summary)| summary)
    };

    let two_classes = rows("a,b,label\n", "1.5,0,-1\n0,-2,1\n");
    let summary = convert("rcv1-sample", &two_classes).expect("two classes");
    assert!(summary.contains("classes `-1` (0), `1`"), "{summary}");
    assert!(convert("rcv1-sample", &(two_classes.clone() + "1,1,2\n")).is_err());
    let ratings = convert("movielens-100k", &rows("", "7,1,4,50\n7,2,1,60\n"));
    assert_eq!(ratings.as_deref(), Ok("8 rows of 4 numbers"));
    for name in ["mnist", "mnist-10k"] {
        let refused = convert(name, &two_classes).expect_err("too small");
        assert!(refused.contains("rows of 784 numbers"), "{refused}");
    }
}
