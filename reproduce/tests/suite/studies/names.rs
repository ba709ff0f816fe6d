//! A name means one run in every command, and that run says what produced it.

use super::agreement::{printed, with_level};
use super::scripts::shell;
use super::{assert_contains, edit, page, read};

#[test]
fn pages_and_comparisons_name_the_file_that_changed() {
    let folder = with_level();
    page(&folder);
    let variant = |name: &str| {
        printed(&folder, &format!("run --name {name}"), 0);
        read(
            &folder,
            &format!("study/scratch/quick/variant-{name}/study/README.md"),
        )
    };
    assert!(!variant("first").contains("`level`"));
    folder.write("level", "22");
    assert_contains(&variant("second"), &["**Other inputs.**", "`level`"]);
    assert!(!printed(&folder, "open study", 0).contains("earlier"));
    let compare = |sides: &str| {
        assert_contains(
            &printed(&folder, &format!("compare {sides}"), 0),
            &["`level`"],
        );
    };
    compare("first second");
    compare("quick second");
    page(&folder);
    compare("study/scratch/quick/previous-run quick");
}

#[test]
fn a_reused_name_keeps_a_report_with_other_estimates_or_verdicts() {
    let folder = with_level();
    printed(&folder, "run --name mine", 0);
    assert!(!printed(&folder, "run --name mine", 0).contains("kept"));
    edit(&folder, "\"lower\" }", "\"higher\" }");
    assert_contains(
        &printed(&folder, "run --name mine", 0),
        &["kept as `mine.1`"],
    );
    assert_contains(
        &printed(&folder, "run --name mine --replicates 6", 0),
        &["kept as `mine.2`"],
    );
    // The runs and the verdict stay the same, but the estimate changes its sign.
    edit(&folder, "\"higher\" }", "\"lower\" }");
    edit(&folder, "\"a beats b\"", "\"b beats a\"");
    assert_contains(
        &printed(&folder, "run --name mine --replicates 6", 0),
        &["kept as `mine.3`"],
    );
    assert_contains(
        &printed(&folder, "export mine.1 ../kept", 2),
        &["variant-mine.1"],
    );
}

#[test]
fn a_name_follows_its_run_to_another_folder() {
    let folder = with_level();
    page(&folder);
    printed(&folder, "run --name mine --seed 1", 0);
    printed(&folder, "run --name mine --seed 2 --out ../elsewhere", 0);
    assert_contains(&printed(&folder, "open mine", 0), &["elsewhere"]);
    assert_contains(
        &printed(&folder, "compare quick mine", 0),
        &["`--seed 2` only in mine"],
    );
    assert_contains(
        &printed(
            &folder,
            "run --name mine --replicates 6 --out ../elsewhere",
            0,
        ),
        &["kept as `mine.2`"],
    );
}

#[test]
fn a_run_may_have_the_name_of_its_paper() {
    let folder = with_level();
    page(&folder);
    assert_contains(
        &printed(&folder, "run --name study --replicates 3", 0),
        &["`study/study`"],
    );
    assert_contains(
        &printed(&folder, "export study/study ../named", 0),
        &["wrote 6 cells"],
    );
    assert_contains(
        &printed(&folder, "export study ../own", 0),
        &["wrote 10 cells"],
    );
}

#[test]
fn the_cells_of_an_earlier_grid_are_no_controls() {
    let folder = with_level();
    edit(&folder, "[\"a\", \"b\"]", "[\"a\", \"b\", \"c\"]");
    printed(&folder, "run --name mine", 0);
    edit(&folder, ", \"c\"]", "]");
    printed(&folder, "export mine ../tables --format csv", 0);
    assert_eq!(
        read(&folder, "../tables/cells.csv")
            .matches("false")
            .count(),
        15
    );
}

#[test]
fn a_comparison_names_a_file_that_only_one_run_read() {
    let folder = shell("echo loss $(cat level* 2>/dev/null)$loss", &[]);
    printed(&folder, "run --name first", 0);
    folder.write("level", "1");
    printed(&folder, "run --name second", 0);
    assert_contains(
        &printed(&folder, "compare first second", 0),
        &["the use of `level`"],
    );
}
