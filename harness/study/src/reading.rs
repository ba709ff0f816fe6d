//! Reads a study's metrics from a saved run, and says where each came from.

mod ending;
mod results;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use harness_core::diagnostics::nearest;
use harness_core::user_file;
use harness_study_core::{Field, Study};

pub(super) use self::results::Reading;
use super::columns::guessed_encoding;
use super::failure::Failure;
use super::log::{self, Patterns, Split};
use super::output::{Curve, Output, Query, is_called_in_any_case};
use super::run_folder::{Call, RunFolder, RunRecord};
use super::{declared_sign, listed, unknown_column};

/// A metric's curve, with the name and the output of its file.
type Found<'a> = (&'a str, &'a Output, Curve<'a>);

/// A reader of one saved run.
pub(super) struct Reader<'a> {
    pub(super) study: &'a Study,
    pub(super) patterns: &'a Patterns,
    pub(super) run: &'a RunFolder,
    pub(super) record: &'a RunRecord,
    pub(super) call: &'a Call,
}

impl Reader<'_> {
    /// Reads the metrics of a run that nothing marks as failed.
    pub(super) fn read(&self) -> Result<Reading, Failure> {
        let study = self.study;
        let log = bytes(&self.run.log()).unwrap_or_default();
        ending::check_traceback(study, self.patterns, &log)?;
        drop(log);

        let outputs = self.outputs()?;
        let found = self.curves(&outputs);
        let mut flags = Vec::new();
        if self.call.results.is_empty() {
            ending::check_values(study, &outputs[0].1)?;
        } else if self.call.selection.is_empty() {
            // A failed run may lack its metrics, and its status says why.
            let endings = outputs.iter().flat_map(|(_, output)| output.endings(None));
            flags = ending::flags(study, endings.collect())?;
        } else if let Ok([(_, output, curve), ..]) = found.as_deref() {
            flags = ending::flags(study, output.endings(Some((curve.column, curve.last_row))))?;
        }

        let mut reading = Reading::new(study, found?);
        reading.add_flags(flags);
        for (_, output) in &outputs {
            reading.notes.extend(ending::gap_notes(study, output));
            let remark = output.encoding.as_deref().map(guessed_encoding);
            reading
                .notes
                .extend(remark.map(|it| format!("A file of results was {it}.")));
        }
        Ok(reading)
    }

    /// Reads the metrics that a run reported before it failed.
    pub(super) fn read_partial(&self) -> Result<Reading, Failure> {
        let outputs = self.outputs()?;
        Ok(Reading::new(self.study, self.curves(&outputs)?))
    }

    /// Finds each metric in the newest matching file that has it.
    fn curves<'o>(&self, outputs: &'o [(String, Arc<Output>)]) -> Result<Vec<Found<'o>>, Failure> {
        let step = self.study.step.as_deref();
        let known: Vec<&str> = outputs
            .iter()
            .flat_map(|(_, output)| output.names())
            .collect();
        let absent =
            |name: &str| Failure::unreadable(self.absent(name, &known, outputs.is_empty()));

        let mut found = Vec::new();
        for field in &self.study.metrics {
            let metric = field.column.as_str();
            let query = query(self.study, metric, &self.call.selection);
            found.push(find(outputs, &query)?.ok_or_else(|| absent(metric))?);
        }

        if let Some(step) = step
            && !known.iter().any(|name| is_called_in_any_case(name, step))
            && outputs.iter().all(|(_, output)| output.counters.is_empty())
        {
            return Err(absent(step));
        }
        Ok(found)
    }

    /// Parses the log, or else the files of results with their names, newest first.
    fn outputs(&self) -> Result<Vec<(String, Arc<Output>)>, Failure> {
        let results = &self.call.results;
        if results.is_empty() {
            let log = bytes(&self.run.log()).map_err(Failure::unreadable)?;
            let output = self.patterns.read(&log).map_err(Failure::fatal)?;
            return Ok(vec![(String::new(), output)]);
        }

        let files = self.run.results(results, &self.directory());
        files.iter().rev().map(|file| self.parse(file)).collect()
    }

    /// Returns the run's working directory.
    fn directory(&self) -> PathBuf {
        self.run.0.join(&self.record.directory)
    }

    /// Parses a file of results, and returns it with the name by which the user knows it.
    fn parse(&self, file: &Path) -> Result<(String, Arc<Output>), Failure> {
        let name = if let Ok(name) = file.strip_prefix(self.run.out()) {
            Path::new("{out}").join(name).display().to_string()
        } else if let Ok(name) = file.strip_prefix(self.directory()) {
            name.display().to_string()
        } else {
            self.call.results.clone()
        };

        match bytes(file).and_then(|bytes| Output::parse(&bytes, declared_sign(self.study))) {
            Ok(output) => Ok((name, Arc::new(output))),
            Err(problem) => Err(Failure::unreadable(format!("{name}: {problem}"))),
        }
    }

    /// Says that a name is absent, and which names or files there are instead.
    fn absent(&self, name: &str, known: &[&str], has_no_file: bool) -> String {
        let results = &self.study.results;
        if results.is_empty() {
            return self.absent_from_log(name);
        }
        if has_no_file {
            let written = self.run.written(&self.directory());
            return format!("the script wrote no `{results}`; correct `results`{written}");
        }
        if self.call.selection.is_empty() {
            return format!("{results}: {}", unknown_column(name, known));
        }

        let selection = self
            .call
            .selection
            .iter()
            .map(|(axis, value)| format!("`{axis}` = `{value}`"));
        format!(
            "{results}: no row or column gives `{name}` for {}, which the command does not pass; found: {}",
            listed(selection, 5, ", "),
            listed(known.iter().map(|name| format!("`{name}`")), 40, ", ")
        )
    }

    fn absent_from_log(&self, name: &str) -> String {
        let mut seen = Vec::from_iter(log::names(&bytes(&self.run.log()).unwrap_or_default()));
        let near = nearest(name, seen.iter().map(String::as_str)).map(str::to_owned);
        let overlaps = |other: &str| {
            Field::name_of(other).contains(&Field::name_of(name)) || name.contains(other)
        };
        seen.sort_by_key(|other| (Some(other) != near.as_ref(), !overlaps(other)));
        let seen = listed(seen.iter().map(|name| format!("`{name}`")), 12, ", ");

        let remedy = if !self.study.patterns.is_empty() {
            "correct `pattern`".to_owned()
        } else if seen.is_empty() {
            "describe the line in `pattern`, or name a file in `results`".to_owned()
        } else {
            format!(
                "the script printed {seen}; use one of these in `metrics`, describe the line in `pattern`, or name a file in `results`"
            )
        };
        let written = self.run.written(&self.directory());
        format!("no printed line gives `{name}`; {remedy}{written}")
    }
}

fn query<'a>(study: &'a Study, metric: &'a str, selection: &'a [(String, String)]) -> Query<'a> {
    Query {
        metric,
        step: study.step.as_deref(),
        step_line: study.step_lines.get(metric).copied(),
        selection,
        is_only: study.metrics.len() == 1,
        ignored: &study.ignore,
    }
}

fn bytes(file: &Path) -> Result<Vec<u8>, String> {
    user_file::read(&file.to_string_lossy())
}

/// Returns a metric's curve in the first output that has it, unless others hold it for another part of the data.
fn find<'a>(
    outputs: &'a [(String, Arc<Output>)],
    query: &Query<'_>,
) -> Result<Option<Found<'a>>, Failure> {
    let mut newest = None;
    let mut splits = BTreeSet::new();
    for (file, output) in outputs {
        let place = if file.is_empty() {
            String::new()
        } else {
            format!("{file}: ")
        };
        let Some(curve) = output
            .curve(query)
            .map_err(|problem| Failure::fatal(place + &problem))?
        else {
            continue;
        };

        let (first, ..) = newest.get_or_insert((file.as_str(), &**output, curve));
        let named_splits = Split::all_in(file);
        if !named_splits.is_empty() {
            splits.insert(named_splits);
        }
        if splits.len() > 1 {
            return Err(Failure::fatal(format!(
                "`{}` is in both `{first}` and `{file}`; choose one in `results`",
                query.metric
            )));
        }
    }
    Ok(newest)
}

#[cfg(test)]
mod tests;
