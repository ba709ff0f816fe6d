//! `cases` with arrays and with settings that only some methods have, and how a run changes them.

use harness_core::manifest::{self, Manifest, add_cases, override_axis};
use harness_core::{Size, Value, grid};

const METHODS: &str = r#"{ method = "sgd", lr = [2, 1], batch = 8 }, { method = "newton" }, { method = "lbfgs", memory = 5 }"#;

fn parse(cases: &str, more: &str) -> Result<Manifest, String> {
    let text = format!(
        "schema = 2\npaper.title = \"Cases\"\n[[experiment]]\nname = \"e\"\nreplicates = 1\n\
         scalars = {{ loss = \"the loss\" }}\ncases = [{cases}]\n{more}"
    );
    manifest::parse("p/paper.toml", &text).map_err(|problems| problems.to_string())
}

fn points(manifest: &Manifest) -> Vec<String> {
    let points = grid::points(&manifest.experiments[0], Size::Quick);
    points.iter().map(ToString::to_string).collect()
}

#[test]
fn arrays_and_ranges_equal_the_listed_combinations() {
    let short =
        r#"{ method = ["b", "a"], lr = { log = [1, 10], points = 2 } }, { method = "c", lr = 3 }"#;
    let long = r#"{ method = "b", lr = 1 }, { method = "b", lr = 10 }, { method = "a", lr = 1 },
        { method = "a", lr = 10 }, { method = "c", lr = 3 }"#;
    let [short, long] = [short, long].map(|cases| parse(cases, "defaults = { n = 4 }").unwrap());
    assert_eq!(short.experiments, long.experiments);
}

#[test]
fn each_method_has_only_its_own_settings() {
    let mut manifest = parse(METHODS, "").unwrap();
    let names = manifest.experiments[0].axis_names();
    assert_eq!(names, ["batch", "lr", "memory", "method"]);

    override_axis(&mut manifest, Size::Quick, "e", "lr", vec![7.into()]).unwrap();
    assert_eq!(
        points(&manifest),
        [
            "batch=8 lr=7 method=sgd",
            "memory=5 method=lbfgs",
            "method=newton"
        ]
    );
}

#[test]
fn an_added_case_takes_the_settings_of_its_method() {
    let added = |given: &[(&str, &[&str])]| {
        let parsed = |texts: &[&str]| texts.iter().map(|text| Value::parse(text)).collect();
        let given: Vec<_> = given
            .iter()
            .map(|(axis, texts)| (*axis, parsed(texts)))
            .collect();
        let mut manifest = parse(METHODS, "").unwrap();
        add_cases(&mut manifest, "e", &given).map(|()| {
            let new = manifest.experiments[0].cases[4..].iter();
            new.map(ToString::to_string).collect::<Vec<_>>()
        })
    };

    assert_eq!(
        added(&[("method", &["sgd"]), ("lr", &["3", "4"])]).unwrap(),
        ["batch=8 lr=3 method=sgd", "batch=8 lr=4 method=sgd"]
    );
    assert_eq!(added(&[("method", &["cg"])]).unwrap(), ["method=cg"]);

    let refused = |given: &[(&str, &[&str])], message: &str| {
        let error = added(given).unwrap_err();
        assert!(error.contains(message), "{error}");
    };
    refused(&[("method", &["sgd"])], "needs a value for `lr`");
    refused(&[("lr", &["3"])], "needs a value for `method`");
    refused(&[("method", &["newton"])], "already exists");
    refused(
        &[("method", &["newton"]), ("lr", &["1"])],
        "different axes from `method=newton`",
    );
}

#[test]
fn mistakes_in_cases_are_refused() {
    let curve = "metrics = { gap = \"the gap\" }\nrecord = { every = 1 }";
    let wide = "{ linear = [1, 1000], points = 1000 }";
    for (cases, more, message) in [
        (
            r#"{ method = "a", lr = 1 }, { method = ["b", "a"] }"#,
            "",
            "different keys",
        ),
        ("{ n = 1, lr = 1 }, { n = 2 }", "", "different keys"),
        (
            "{ lr = [1, 2] }, { lr = [3, 2] }",
            "",
            "the case `lr=2` appears twice",
        ),
        ("{ lr = [] }", "", "`lr` has no values"),
        (
            &format!("{{ a = {wide}, b = {wide} }}"),
            "",
            "more than 200000 points",
        ),
        (
            r#"{ method = "a", steps = 5 }, { method = "b" }"#,
            curve,
            "some cases have no `steps`",
        ),
    ] {
        let error = parse(cases, more).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}
