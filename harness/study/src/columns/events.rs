//! Reads the scalars of `TensorBoard`'s event files.
//!
//! A file is a sequence of records: a length, a protocol buffer, and a checksum after each of the two.
//!
//! A restart discards values, by the rules of both of `TensorBoard`'s readers. A value replaces those of its tag at the
//! same and later steps, as in its data server. `SessionLog.START`, which `purge_step` writes, discards the values of
//! all tags from its step on, as in `EventAccumulator`.

use crc::{CRC_32_ISCSI, Crc, Table};
use foldhash::fast::FixedState;
use indexmap::IndexMap;
use prost::Message;

use super::{Column, Columns, check_size};
use crate::listed;

static CRC: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISCSI);
/// TensorFlow's codes of `float32` and `float64`.
const FLOAT: i32 = 1;
const DOUBLE: i32 = 2;
/// The code of `SessionLog.START`.
const START: i32 = 1;

// The fields of TensorFlow's messages that hold scalars.
#[derive(Message)]
struct Event {
    #[prost(int64, tag = "2")]
    step: i64,
    #[prost(message, optional, tag = "5")]
    summary: Option<Summary>,
    #[prost(message, optional, tag = "7")]
    session: Option<Session>,
}

#[derive(Message)]
struct Session {
    #[prost(int32, tag = "1")]
    status: i32,
}

#[derive(Message)]
struct Summary {
    #[prost(message, repeated, tag = "1")]
    entries: Vec<Entry>,
}

#[derive(Message)]
struct Entry {
    #[prost(string, tag = "1")]
    tag: String,
    #[prost(float, optional, tag = "2")]
    simple_value: Option<f32>,
    #[prost(message, optional, tag = "8")]
    tensor: Option<Tensor>,
}

#[derive(Message)]
struct Tensor {
    #[prost(int32, tag = "1")]
    dtype: i32,
    #[prost(bytes = "vec", tag = "4")]
    content: Vec<u8>,
    #[prost(float, repeated, tag = "5")]
    floats: Vec<f32>,
    #[prost(double, repeated, tag = "6")]
    doubles: Vec<f64>,
}

impl Entry {
    /// Returns the scalar in its shortest form; `None` for an image, a histogram or the like.
    fn scalar(&self) -> Option<String> {
        let Some(tensor) = &self.tensor else {
            return self.simple_value.map(|value| value.to_string());
        };
        let content = tensor.content.as_slice();
        Some(match (tensor.dtype, &*tensor.floats, &*tensor.doubles) {
            (FLOAT, [value], _) => value.to_string(),
            (DOUBLE, _, [value]) => value.to_string(),
            (FLOAT, ..) => f32::from_le_bytes(content.try_into().ok()?).to_string(),
            (DOUBLE, ..) => f64::from_le_bytes(content.try_into().ok()?).to_string(),
            _ => return None,
        })
    }
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    let masked = CRC
        .checksum(bytes)
        .rotate_right(15)
        .wrapping_add(0xa282_ead8);
    masked.to_le_bytes()
}

/// Removes `length` bytes and their checksum from `rest`. Returns `None` if it ends before that.
fn take<'a>(rest: &mut &'a [u8], length: u64) -> Result<Option<&'a [u8]>, ()> {
    let length = usize::try_from(length).unwrap_or(usize::MAX);
    let Some((bytes, after_bytes)) = rest.split_at_checked(length) else {
        return Ok(None);
    };
    let Some((stated, after_checksum)) = after_bytes.split_first_chunk() else {
        return Ok(None);
    };

    *rest = after_checksum;
    if *stated != checksum(bytes) {
        return Err(());
    }
    Ok(Some(bytes))
}

/// Removes one event from `rest`. Returns `None` if it is incomplete.
fn next_event(rest: &mut &[u8]) -> Result<Option<Event>, ()> {
    let Some(length) = take(rest, 8)?.and_then(<[u8]>::first_chunk) else {
        return Ok(None);
    };
    let message = take(rest, u64::from_le_bytes(*length))?;
    message.map(Event::decode).transpose().map_err(drop)
}

/// Like [`next_event`], but zeros at the end count as absent. File systems leave them after a crash.
fn next_written_event(rest: &mut &[u8]) -> Result<Option<Event>, ()> {
    let all = *rest;
    next_event(rest).or_else(|()| {
        let zeros = all.iter().rev().take_while(|byte| **byte == 0).count();
        // A checksum may end in a zero by chance.
        if zeros < 4 {
            return Err(());
        }
        next_event(&mut &all[..all.len() - zeros])
    })
}

/// The subfolder of a run that holds an event file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Subfolder {
    /// The text before its tags, such as `validation/`.
    pub(crate) prefix: String,
    /// Its whole path, by which a manifest may also name its tags.
    pub(crate) path: String,
    /// Whether `add_hparams` wrote it. Its values are final results, which do not restart a curve.
    pub(crate) is_summary: bool,
}

/// The values of one tag.
#[derive(Debug, Default)]
struct Series {
    subfolder: Subfolder,
    is_wanted: bool,
    is_scalar: bool,
    /// All values that were read, including discarded ones.
    values: Column,
    /// The ascending steps that remain, each with the index of its value.
    points: Vec<(i64, usize)>,
    /// The first step whose value was discarded.
    discarded_from: Option<i64>,
}

impl Series {
    fn discard_from(&mut self, step: i64) {
        while let Some((step, _)) = self.points.pop_if(|point| point.0 >= step) {
            self.discarded_from = Some(self.discarded_from.map_or(step, |first| first.min(step)));
        }
    }

    fn push(&mut self, step: i64, value: &str) {
        let is_repeat = self
            .points
            .last()
            .is_some_and(|&(last, index)| last == step && self.values.cell(index) == value);
        if self.is_wanted && !is_repeat {
            self.discard_from(step);
            self.points.push((step, self.values.ends.len()));
            self.values.push(value);
        }
    }
}

/// The scalars of one run, which may span several files.
#[derive(Debug, Default)]
pub(crate) struct Events {
    tags: IndexMap<String, Series, FixedState>,
    remarks: Vec<String>,
}

impl Events {
    /// Returns whether these bytes start an event file.
    pub(crate) fn is_start(mut bytes: &[u8]) -> bool {
        matches!(take(&mut bytes, 8), Ok(Some(_)))
    }

    /// Adds a file. Files must come in the order in which they were written, and summaries last.
    pub(crate) fn read(
        &mut self,
        bytes: &[u8],
        subfolder: &Subfolder,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<(), String> {
        let mut rest = bytes;
        let mut step = 0;
        let mut indices = IndexMap::<String, usize, FixedState>::default();
        while !rest.is_empty() {
            let offset = bytes.len() - rest.len();
            let damaged =
                |()| format!("the event at byte {offset} is damaged; restore or remove the file");
            let Some(event) = next_written_event(&mut rest).map_err(damaged)? else {
                // A killed run leaves such a file, and everything before the last event is intact.
                self.remarks
                    .push(format!("an event file is truncated after step {step}"));
                break;
            };

            step = event.step;
            if event.session.is_some_and(|session| session.status == START) {
                self.tags
                    .values_mut()
                    .filter(|series| series.subfolder.prefix == subfolder.prefix)
                    .for_each(|series| series.discard_from(step));
            }

            let entries = event.summary.into_iter().flat_map(|all| all.entries);
            for entry in entries.filter(|entry| !entry.tag.starts_with("_hparams_")) {
                let value = entry.scalar();
                let index = *indices
                    .entry(entry.tag)
                    .or_insert_with_key(|tag| self.series(tag, subfolder, is_wanted));
                if let Some(value) = value {
                    self.tags[index].is_scalar = true;
                    self.tags[index].push(step, &value);
                }
            }
        }
        Ok(())
    }

    /// Returns the index of a tag's series, which is created if necessary.
    fn series(
        &mut self,
        tag: &str,
        subfolder: &Subfolder,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> usize {
        let tag = if tag == "step" { "logged step" } else { tag };
        let mut name = [&subfolder.prefix, tag].concat();
        let full_name = [&subfolder.path, tag].concat();
        let is_curve = |series: &Series| !series.subfolder.is_summary;
        if !is_wanted(&name) && is_wanted(&full_name) {
            name = full_name;
        } else if subfolder.is_summary && self.tags.get(&name).is_some_and(is_curve) {
            name = format!("final/{name}");
        }

        let entry = self.tags.entry(name);
        let index = entry.index();
        entry.or_insert_with_key(|name| Series {
            subfolder: subfolder.clone(),
            is_wanted: is_wanted(name),
            ..Series::default()
        });
        index
    }

    /// Returns the column `step` and one for each tag. Tags that are no scalars have only their name.
    pub(crate) fn into_columns(mut self) -> Result<Columns, String> {
        if !self.tags.values().any(|series| series.is_scalar) {
            return Err(
                "no scalar was logged; remove this run, or leave it out of the pattern".to_owned(),
            );
        }

        let points = self.tags.values().flat_map(|series| &series.points);
        let mut steps: Vec<i64> = points.map(|point| point.0).collect();
        steps.sort_unstable();
        steps.dedup();
        let wanted = self.tags.values().filter(|series| series.is_wanted);
        check_size(steps.len(), wanted.count())?;

        // A run without any wanted tag still counts as a run.
        let rows = steps.len().max(1);
        let mut all = vec![Column::from_cells("step", steps.iter().map(i64::to_string))];
        all[0].pad(rows);
        for (tag, series) in &self.tags {
            let mut column = Column::new(tag);
            for (step, index) in &series.points {
                column.pad(steps.partition_point(|other| other < step));
                column.push(series.values.cell(*index));
            }
            if series.is_wanted && series.is_scalar {
                column.pad(rows);
            }
            all.push(column);
        }

        self.remarks.extend(self.restart_remark());
        let mut table = Columns::new(all, "", std::iter::repeat_n(0, rows));
        table.remarks = self.remarks;
        Ok(table)
    }

    /// Says which values were discarded, if any were.
    fn restart_remark(&self) -> Option<String> {
        let tags = self
            .tags
            .iter()
            .filter_map(|(tag, series)| Some((tag, series.discarded_from?)));
        let first = tags.clone().map(|(_, step)| step).min()?;
        Some(format!(
            "the run restarted or repeated a step, so earlier values of {} are discarded from step {first} on, as in TensorBoard",
            listed(tags.map(|(tag, _)| tag.clone()), 3, ", ")
        ))
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;
    use crate::columns::Wanted;

    /// Encodes one scalar as a simple value, a list of floats or a tensor's bytes.
    fn record(step: i64, tag: &str, value: f32, style: usize) -> Vec<u8> {
        let tensor = Tensor {
            dtype: FLOAT,
            floats: Vec::from_iter((style == 1).then_some(value)),
            content: value.to_le_bytes().repeat(usize::from(style == 2)),
            doubles: Vec::new(),
        };
        let entries = vec![Entry {
            tag: tag.to_owned(),
            simple_value: (style == 0).then_some(value),
            tensor: (style > 0).then_some(tensor),
        }];
        let message = Event {
            step,
            summary: Some(Summary { entries }),
            session: None,
        }
        .encode_to_vec();
        let length = (message.len() as u64).to_le_bytes();
        [
            &length[..],
            &checksum(&length),
            &message,
            &checksum(&message),
        ]
        .concat()
    }

    #[test]
    fn scalars_are_read_exactly_and_any_damage_is_reported() {
        let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(0);
        for _ in 0..200 {
            let (mut bytes, mut expected) = (record(0, "b", 1.0, 0), Vec::new());
            let mut restarts = false;
            for _ in 0..rng.random_range(1..9) {
                let (step, value) = (rng.random_range(0..5), rng.random::<f32>());
                bytes.extend(record(step, "a", value, rng.random_range(0..3)));
                let count = expected.len();
                expected.retain(|point: &(i64, String)| point.0 < step);
                restarts |= expected.len() < count;
                expected.push((step, value.to_string()));
            }
            let table = Columns::read(&bytes, Wanted::ALL).unwrap();
            let found = table.all[0].cells().zip(table.get("a").unwrap().cells());
            let found = found.filter(|(_, value)| !value.is_empty());
            let found: Vec<(i64, String)> = found
                .map(|(step, value)| (step.parse().unwrap(), value.to_owned()))
                .collect();
            assert_eq!(
                (found, table.remarks.len()),
                (expected, usize::from(restarts))
            );

            let cut = Columns::read(&bytes[..bytes.len() - rng.random_range(1..20)], Wanted::ALL);
            assert!(cut.unwrap().remarks[0].contains("truncated"));
            for lost in [0, rng.random_range(1..20)] {
                let padded = [&bytes[..bytes.len() - lost], &[0; 64]].concat();
                let remarks = Columns::read(&padded, Wanted::ALL).unwrap().remarks;
                assert!(remarks[0].contains("truncated"));
            }
            let offset = rng.random_range(0..bytes.len());
            bytes[offset] ^= 1 << rng.random_range(0..8);
            assert!(Columns::read(&bytes, Wanted::ALL).is_err());
        }
    }
}
