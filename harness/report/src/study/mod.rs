//! The report of a study: the mean of every setting, and where the numbers come from.

mod collect;

use harness_core::Axes;
use harness_core::claims::{PartState, Verdict, describe_comparison};
use harness_core::manifest::{Field, Study};
use harness_formats::summaries::TableRow;
use minijinja::{Value, context};

pub(crate) use self::collect::collect;
use self::collect::{MAX_CURVES, MEANS, Mean, order};
use crate::figure::{Dot, DotChart};
use crate::number::{decimal_place_for, rounded};
use crate::results::Results;
use crate::templates::{code, escape_literal};

/// The number of settings in the page's table, and in its chart.
const MAX_ROWS: usize = 100;
const MAX_DOTS: usize = 24;

/// A study's settings, best first.
#[derive(Debug)]
pub struct StudySummary {
    study: Study,
    /// Each setting with the mean of each metric.
    settings: Vec<(Axes, Vec<Option<Mean>>)>,
    /// Whether a repeated run gave the same bits; `None` if none was repeated.
    repeats: Option<bool>,
}

impl StudySummary {
    /// Returns `None` for a paper that is no study.
    pub fn new(results: &Results<'_>) -> Option<Self> {
        let study = results.manifest.study()?;
        let rows = results
            .report
            .tables
            .get(MEANS)
            .map_or(&[][..], |table| &table.rows);
        let setting = |rows: &[TableRow]| {
            let means = study.metrics.iter().map(|metric| Mean::find(rows, metric));
            (rows[0].axes.clone(), means.collect::<Vec<_>>())
        };
        let mut settings: Vec<_> = rows
            .chunk_by(|a, b| a.axes == b.axes)
            .map(setting)
            .collect();
        let first = study.metrics.first()?;
        settings.sort_by(|a, b| order(first, a.1[0], b.1[0]));
        let repeats = rows
            .iter()
            .filter(|row| row.metric == Study::REPEATS)
            .map(|row| row.y.median > 0.0)
            .min();
        Some(Self {
            study,
            settings,
            repeats,
        })
    }

    /// Returns the number of settings that have results.
    pub const fn settings(&self) -> usize {
        self.settings.len()
    }

    /// Returns a header and the best settings, with up to `metrics` columns of means and confidence intervals.
    pub fn table(&self, settings: usize, metrics: usize) -> Vec<Vec<String>> {
        let axes = self.varying_axes();
        let names = axes
            .iter()
            .map(|axis| axis.column.clone())
            .chain(["runs".to_owned()]);
        let header = names
            .chain(self.study.metrics.iter().take(metrics).map(heading))
            .collect();
        let rows = self.settings.iter().take(settings).map(|(point, means)| {
            let runs = means.iter().flatten().map(|mean| mean.n).max().unwrap_or(0);
            let values = axes
                .iter()
                .map(|axis| value(point, axis))
                .chain([runs.to_string()]);
            values
                .chain(
                    means
                        .iter()
                        .take(metrics)
                        .map(|mean| mean.map_or_else(|| "–".to_owned(), text)),
                )
                .collect()
        });
        std::iter::once(header).chain(rows).collect()
    }

    /// Returns what a reader must know about the runs, one sentence each.
    pub fn notes(&self) -> Vec<String> {
        let Study {
            command,
            results,
            seed,
            ..
        } = &self.study;
        let mut notes = Vec::new();
        if self.study.is_imported() {
            notes.push(format!(
                "The results were imported from {results}, not rerun."
            ));
            notes.extend(seed.is_none().then(|| {
                "No column of seeds is given, so all runs count as independent.".to_owned()
            }));
        } else if !command.concat().contains("{seed}") {
            notes.push("The command has no {seed}, so the script must draw its own.".to_owned());
        }
        notes.extend((self.repeats == Some(false)).then(|| {
            "The script does not repeat bit for bit: two runs with the same seed differed. The confidence intervals \
             include this variation, but it would hide a fixed seed, so check that the script uses the seed it is given.".to_owned()
        }));
        [notes.as_slice(), &self.study.notes].concat()
    }

    fn varying_axes(&self) -> Vec<&Field> {
        let varies = |axis: &&Field| {
            self.settings
                .windows(2)
                .any(|pair| pair[0].0.get(&axis.name) != pair[1].0.get(&axis.name))
        };
        self.study.axes.iter().filter(varies).collect()
    }

    /// Returns the chart of the first metric; `None` if it has no finite mean.
    pub(crate) fn chart(&self) -> Option<DotChart> {
        let axes = self.varying_axes();
        let label = |point: &Axes, axis: &Field| match point
            .get(&axis.name)
            .and_then(|value| value.as_text())
        {
            Some(_) => value(point, axis),
            None => format!("{} = {}", axis.name, value(point, axis)),
        };
        let dots = self
            .settings
            .iter()
            .take(MAX_DOTS)
            .filter_map(|(point, means)| {
                let [mean, low, high] = means[0]?.values;
                let name = axes
                    .iter()
                    .map(|axis| label(point, axis))
                    .collect::<Vec<_>>()
                    .join(", ");
                mean.is_finite().then_some(Dot {
                    name,
                    value: mean,
                    interval: [low, high],
                })
            });
        let dots: Vec<Dot> = dots.collect();
        (!dots.is_empty()).then(|| DotChart {
            x_label: heading(&self.study.metrics[0]),
            dots,
        })
    }

    /// Returns the template data.
    pub(crate) fn view(&self, results: &Results<'_>) -> Value {
        let escaped = |texts: &Vec<String>| {
            texts
                .iter()
                .map(|text| escape_literal(text))
                .collect::<Value>()
        };
        let one_line = results.manifest.annotations().one_line_claims;
        let judged = results.judged().filter(|(claim, finding)| {
            one_line.contains(&claim.id) && finding.verdict != Verdict::Untested
        });
        let contrasts = judged.filter_map(|(claim, finding)| {
            let part = finding.deciding(claim)?;
            let text = describe_comparison(results.manifest, results.size, claim, part, &results.report.measurements)?;
            let met = finding.parts.iter().filter(|part| part.state == PartState::Met).count();
            Some(context! { id => &claim.id, text => escape_literal(&text), needed => part.needed, met, parts => finding.parts.len() })
        });
        context! {
            command => (!self.study.is_imported()).then(|| code(&self.study.command.join(" "))),
            repeats => self.repeats,
            notes => escaped(&self.notes()),
            contrasts => contrasts.collect::<Value>(),
            table => self.table(MAX_ROWS, usize::MAX).iter().map(escaped).collect::<Value>(),
            settings => self.settings(),
            dots => self.chart().map_or(0, |chart| chart.dots.len()),
            max_curves => MAX_CURVES,
        }
    }
}

fn heading(metric: &Field) -> String {
    let better = if metric.higher_is_better {
        "higher"
    } else {
        "lower"
    };
    format!("{} ({better} is better)", metric.column)
}

fn value(point: &Axes, axis: &Field) -> String {
    let text = point.get(&axis.name).map(ToString::to_string);
    text.filter(|text| !text.is_empty())
        .unwrap_or_else(|| "none".to_owned())
}

fn text(mean: Mean) -> String {
    let [centre, low, high] = mean.values;
    if !centre.is_finite() {
        return "diverged".to_owned();
    }
    let place = decimal_place_for(centre, low, high, [f64::INFINITY; 2]);
    let [centre, low, high] = mean.values.map(|value| rounded(value, place));
    if mean.n < 2 || low == high {
        centre
    } else {
        format!("{centre} [{low}, {high}]")
    }
}
