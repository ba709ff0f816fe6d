//! Reads an experiment as a polars table, groups it, and writes the result: `cargo run --release --example table`.

use std::error::Error;

use harness_project::polars::prelude::*;
use harness_project::{Config, Project, RunRequest, Size, write_csv};

#[expect(clippy::print_stdout, reason = "the tables are the output")]
fn main() -> Result<(), Box<dyn Error>> {
    // With the program's build facts, this shares the cache of `just reproduce`.
    let config = Config::new(&[&sgd_max_margin::PAPER], harness_cli::facts!());
    let project = Project::discover(config)?;
    let runs = project.frame(&RunRequest::new("sgd-max-margin/rates", Size::Quick))?;
    println!("{runs}");

    let table = median_loss(&runs)?;
    println!("{table}");
    write_csv(&table, "scratch/median-loss.csv")?;
    Ok(())
}

/// Returns the median loss of each dataset and sampler at each step.
fn median_loss(runs: &DataFrame) -> PolarsResult<DataFrame> {
    let keys = ["data", "sampler", "step"];
    runs.group_by_stable(keys)?.apply(|group| {
        let median = group.column("loss")?.f64()?.median();
        let row = group.select(keys)?.head(Some(1));
        row.hstack(&[Column::new("median-loss".into(), [median])])
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use harness_project::BuildFacts;

    use super::*;

    #[test]
    fn the_written_medians_are_those_of_the_recorded_curves() {
        let config = Config::new(&[&sgd_max_margin::PAPER], BuildFacts::UNSTATED);
        let project = Project::discover(config).unwrap();
        let request = RunRequest::new("sgd-max-margin/rates", Size::Smoke);
        let runs = project.frame(&request).unwrap();
        let printed = runs.to_string();
        assert!(
            printed.contains("f64") && !printed.contains("fmt"),
            "{printed}"
        );

        let folder = harness_testkit::tempfile::tempdir().unwrap();
        let file = folder.path().join("table.csv");
        write_csv(&median_loss(&runs).unwrap(), &file).unwrap();
        let text = std::fs::read_to_string(file).unwrap();
        let mut lines = text.lines();
        assert_eq!(lines.next(), Some("data,sampler,step,median-loss"));

        let manifest = project.load_one("sgd-max-margin").unwrap().manifest;
        let points = harness_core::grid::points(manifest.experiment("rates").unwrap(), Size::Smoke);
        let mut losses: BTreeMap<String, Vec<f64>> = BTreeMap::new();
        let execution = project.run_cells(&request).unwrap();
        let recorded = execution.tables["sgd-max-margin"].runs().iter();
        for run in recorded.filter(|run| points.contains(&run.cell.axes)) {
            let [data, sampler] = ["data", "sampler"].map(|axis| run.cell.axes.get(axis).unwrap());
            for (step, loss) in run.records.curves["loss"].points() {
                let key = format!("{data},{sampler},{step}");
                losses.entry(key).or_default().push(loss);
            }
        }
        assert!(losses.len() > 2 && lines.clone().count() == losses.len());
        for (key, median) in lines.filter_map(|line| line.rsplit_once(',')) {
            let mut values = losses[key].clone();
            values.sort_by(f64::total_cmp);
            let expected = values[(values.len() - 1) / 2].midpoint(values[values.len() / 2]);
            let ratio = median.parse::<f64>().unwrap() / expected;
            assert!((ratio - 1.0).abs() < 1e-12, "{key}: {median} {expected}");
        }
    }
}
