//! Applies `--set` to an axis of explicit cases without giving one method the values that belong to another.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::manifest::Manifest;
use harness_core::{Axes, Value};

/// Returns an experiment's cases at these values of an axis; `None` if every case that has it should take every value.
///
/// A method keeps its own cases, and any other setting keeps its own grid of the tuned axes. A value that no case has
/// takes those of its [`models`].
pub(super) fn select(
    manifest: &Manifest,
    experiment: &str,
    axis: &str,
    values: &[Value],
) -> Option<Vec<Axes>> {
    let spec = manifest
        .experiment(experiment)
        .filter(|spec| spec.case_axes().contains(axis) && !spec.is_partial_axis(axis))?;
    let cases = &spec.cases;
    let has = |case: &Axes, value: &Value| case.get(axis) == Some(value);
    let is_known = |value: &Value| cases.iter().any(|case| has(case, value));

    let mut free = manifest
        .tuning(experiment)
        .map_or_else(Vec::new, |tuning| tuning.axes.clone());
    let has_own_grids = spec
        .case_axes()
        .into_iter()
        .any(|name| free.iter().any(|tuned| tuned == name) || spec.is_partial_axis(name));
    let is_method =
        axis == "method" || (has_own_grids && values.iter().all(|value| value.as_text().is_some()));
    let is_tuned = free.iter().any(|name| name == axis);
    let has_same_axes = cases.is_sorted_by(|a, b| a.names().eq(b.names()));
    let is_product = has_same_axes && !values.iter().any(is_known);
    if !(is_method || (has_own_grids && !is_tuned)) || is_product {
        return None;
    }

    free.push(axis.to_owned());
    let is_same_setting = |a: &Axes, b: &Axes| is_method || a.without(&free) == b.without(&free);
    let models = models(cases, axis, &free);
    let mut selected = Vec::new();
    for value in values {
        for case in cases {
            let has_own = cases
                .iter()
                .any(|other| has(other, value) && is_same_setting(case, other));
            let changed = case.clone().with(axis, value.clone());
            let is_lent = !has_own && (!is_method || models.contains(case));
            if (has(case, value) || is_lent) && !selected.contains(&changed) {
                selected.push(changed);
            }
        }
    }
    Some(selected)
}

/// Returns the cases that a new value of an axis takes. If its values have different hyperparameters, it gets the most
/// common set of them. Cases that differ in another word do not compete, so that a new dataset keeps every method.
fn models<'a>(cases: &'a [Axes], axis: &str, free: &[String]) -> BTreeSet<&'a Axes> {
    let is_word = |name: &&str| {
        let mut values = cases.iter().map(|case| case.get(name));
        values.all(|value| value.is_some_and(|it| it.as_f64().is_none()))
    };
    let words: Vec<&str> = cases[0].names().filter(is_word).collect();
    let mut groups: BTreeMap<Axes, BTreeMap<Option<&Value>, Vec<&Axes>>> = BTreeMap::new();
    for case in cases {
        let others = case.only(words.iter().copied()).without(free);
        let group = groups.entry(others).or_default();
        group.entry(case.get(axis)).or_default().push(case);
    }

    let mut models = BTreeSet::new();
    for group in groups.into_values() {
        let mut by_axes: BTreeMap<BTreeSet<&str>, Vec<Vec<&Axes>>> = BTreeMap::new();
        for own in group.into_values() {
            let names = own.iter().flat_map(|case| case.names()).collect();
            by_axes.entry(names).or_default().push(own);
        }
        let forms = by_axes.into_iter();
        let commonest = forms.max_by_key(|(names, values)| (values.len(), names.len()));
        models.extend(commonest.into_iter().flat_map(|(_, it)| it.concat()));
    }
    models
}

#[cfg(test)]
mod tests {
    use harness_core::manifest::parse;

    use super::*;

    /// Returns the cases after `--set`, each as its method, batch and step size.
    fn selected(axis: &str, values: &[Value]) -> Option<String> {
        let text = r#"schema = 2
paper.title = "Grids"
[[experiment]]
name = "runs"
cases = [
  { optimiser = "adam", batch = 1, lr = 1 }, { optimiser = "adam", batch = 8, lr = 2 },
  { optimiser = "sgd", batch = 1, lr = 3 }, { optimiser = "sgd", batch = 1, lr = 4 },
]
tune = "lr"
replicates = 6
scalars = { loss = "the loss" }
"#;
        let manifest =
            parse("grids/paper.toml", text).unwrap_or_else(|problems| panic!("{problems}"));
        let name = |case: &Axes| {
            ["optimiser", "batch", "lr"]
                .map(|axis| case.get(axis).unwrap().to_string())
                .join(" ")
        };
        let cases = select(&manifest, "runs", axis, values)?;
        Some(cases.iter().map(name).collect::<Vec<_>>().join(", "))
    }

    #[test]
    fn a_method_without_a_setting_neither_gets_nor_lends_one() {
        let text = r#"schema = 2
paper.title = "Grids"
[[experiment]]
name = "runs"
cases = [{ solver = "newton" }, { solver = "sgd", lr = [1, 2] }]
replicates = 6
scalars = { loss = "the loss" }
"#;
        let manifest = parse("grids/paper.toml", text).unwrap();
        let cases = |axis, value: Value| {
            let cases = select(&manifest, "runs", axis, &[value])?;
            Some(cases.iter().map(Axes::to_string).collect::<Vec<_>>())
        };
        assert_eq!(cases("solver", "newton".into()).unwrap(), ["solver=newton"]);
        assert_eq!(
            cases("solver", "new".into()).unwrap(),
            ["lr=1 solver=new", "lr=2 solver=new"]
        );
        assert_eq!(cases("lr", 1.into()), None);
    }

    /// Returns the cases after one value is set in an experiment with these lines.
    fn with_value(lines: &str, axis: &str, value: &str) -> Option<Vec<String>> {
        let text = format!(
            "schema = 2\npaper.title = \"Grids\"\n[[experiment]]\nname = \"runs\"\n{lines}\n\
             replicates = 6\nscalars = {{ loss = \"the loss\" }}\n"
        );
        let manifest = parse("grids/paper.toml", &text).unwrap();
        let cases = select(&manifest, "runs", axis, &[value.into()])?;
        Some(cases.iter().map(Axes::to_string).collect())
    }

    #[test]
    fn another_dataset_keeps_the_methods_without_a_hyperparameter() {
        let cases = r#"cases = [{ method = ["cd", "fista"] }, { method = "admm", rho = 1 }]"#;
        let in_grid = format!("{cases}\naxes.data = \"first\"");
        assert_eq!(with_value(&in_grid, "data", "other"), None);

        let in_cases = format!("{cases}\ndefaults.data = \"first\"");
        assert_eq!(
            with_value(&in_cases, "data", "other").unwrap(),
            [
                "data=other method=cd",
                "data=other method=fista",
                "data=other method=admm rho=1"
            ]
        );
        assert_eq!(
            with_value(&in_cases, "method", "new").unwrap(),
            ["data=first method=new"]
        );
    }

    #[test]
    fn each_setting_keeps_its_own_grid() {
        let cases = |axis, value: Value| selected(axis, &[value]);
        assert_eq!(
            cases("optimiser", "sgd".into()).unwrap(),
            "sgd 1 3, sgd 1 4"
        );
        assert_eq!(
            cases("batch", 8.into()).unwrap(),
            "adam 8 2, sgd 8 3, sgd 8 4"
        );
        assert_eq!(cases("lr", 3.into()), None);
        assert_eq!(
            selected("optimiser", &["sgd".into(), "new".into()]).unwrap(),
            "sgd 1 3, sgd 1 4, new 1 1, new 8 2, new 1 3, new 1 4"
        );
    }
}
