//! Reads the scalars of `TensorBoard`'s event files.
//!
//! A file is a sequence of records: a length, a protocol buffer, and a checksum after each of the two.

use crc::{CRC_32_ISCSI, Crc, Table};
use foldhash::fast::FixedState;
use indexmap::IndexMap;
use prost::Message;

use super::{Column, Columns, check_size};

static CRC: Crc<u32, Table<16>> = Crc::<u32, Table<16>>::new(&CRC_32_ISCSI);
/// TensorFlow's codes of `float32` and `float64`.
const FLOAT: i32 = 1;
const DOUBLE: i32 = 2;

// The fields of TensorFlow's messages that hold scalars.
#[derive(Message)]
struct Event {
    #[prost(int64, tag = "2")]
    step: i64,
    #[prost(message, optional, tag = "5")]
    summary: Option<Summary>,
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
    let parts = usize::try_from(length)
        .ok()
        .and_then(|length| rest.split_at_checked(length));
    let Some((bytes, (stated, after))) =
        parts.and_then(|(bytes, after)| Some((bytes, after.split_first_chunk()?)))
    else {
        return Ok(None);
    };
    *rest = after;
    (*stated == checksum(bytes))
        .then_some(Some(bytes))
        .ok_or(())
}

/// Removes one event from `rest`. Returns `None` if it is incomplete.
fn next_event(rest: &mut &[u8]) -> Result<Option<Event>, ()> {
    let Some(length) = take(rest, 8)?.and_then(<[u8]>::first_chunk) else {
        return Ok(None);
    };
    let message = take(rest, u64::from_le_bytes(*length))?;
    message.map(Event::decode).transpose().map_err(drop)
}

/// The scalars of one run, which may span several files.
#[derive(Debug, Default)]
pub(crate) struct Events {
    /// Each tag's values in the order of the files; `None` if it is not wanted.
    tags: IndexMap<String, Option<Column>, FixedState>,
    /// The step, the tag and the index among the tag's values.
    points: Vec<(i64, usize, usize)>,
    remarks: Vec<String>,
}

impl Events {
    /// Returns whether these bytes start an event file.
    pub(crate) fn is_start(mut bytes: &[u8]) -> bool {
        matches!(take(&mut bytes, 8), Ok(Some(_)))
    }

    /// Adds a file, and puts `prefix` before its tags.
    pub(crate) fn read(
        &mut self,
        bytes: &[u8],
        prefix: &str,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<(), String> {
        let (mut rest, mut step) = (bytes, 0);
        while !rest.is_empty() {
            let offset = bytes.len() - rest.len();
            let damaged =
                |()| format!("the event at byte {offset} is damaged; restore or remove the file");
            let Some(event) = next_event(&mut rest).map_err(damaged)? else {
                // A killed run leaves such a file, and everything before the last event is intact.
                self.remarks
                    .push(format!("an event file is truncated after step {step}"));
                break;
            };
            step = event.step;
            for entry in event
                .summary
                .into_iter()
                .flat_map(|summary| summary.entries)
            {
                let Some(value) = entry
                    .scalar()
                    .filter(|_| !entry.tag.starts_with("_hparams_"))
                else {
                    continue;
                };
                let tag = if entry.tag == "step" {
                    "logged step"
                } else {
                    &entry.tag
                };
                let tag = self.tags.entry([prefix, tag].concat());
                let (index, column) = (
                    tag.index(),
                    tag.or_insert_with_key(|tag| is_wanted(tag).then(Column::default)),
                );
                if let Some(column) = column {
                    self.points.push((step, index, column.ends.len()));
                    column.push(&value);
                }
            }
        }
        Ok(())
    }

    /// Returns the column `step` and one for each tag. A tag that is repeated at a step gets a further row.
    pub(crate) fn into_columns(mut self) -> Result<Columns, String> {
        if self.tags.is_empty() {
            return Err(
                "no scalar was logged; remove this run, or leave it out of the pattern".to_owned(),
            );
        }
        self.points.sort_unstable();
        let mut steps = Column::new("step");
        let mut all: Vec<Column> = self.tags.keys().map(|tag| Column::new(tag)).collect();
        let wanted = self.tags.values().flatten().count();
        for points in self.points.chunk_by(|a, b| a.0 == b.0) {
            let first = steps.ends.len();
            for repeats in points.chunk_by(|a, b| a.1 == b.1) {
                let (step, tag, _) = repeats[0];
                all[tag].pad(first);
                let values = self.tags[tag].iter();
                values
                    .flat_map(|values| repeats.iter().map(|point| values.cell(point.2)))
                    .for_each(|value| all[tag].push(value));
                (steps.ends.len()..first + repeats.len())
                    .for_each(|_| steps.push(&step.to_string()));
            }
            check_size(steps.ends.len(), wanted)?;
        }
        // A run without any wanted tag still counts as a run.
        let rows = steps.ends.len().max(1);
        all.insert(0, steps);
        let loaded = all
            .iter_mut()
            .enumerate()
            .filter(|(index, column)| *index == 0 || !column.ends.is_empty());
        loaded.for_each(|(_, column)| column.pad(rows));
        let mut table = Columns::new(all, "", std::iter::repeat_n(0, rows));
        table.remarks = self.remarks;
        Ok(table)
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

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
            for _ in 0..rng.random_range(1..9) {
                let (step, value) = (rng.random_range(0..5), rng.random::<f32>());
                bytes.extend(record(step, "a", value, rng.random_range(0..3)));
                expected.push((step, value.to_string()));
            }
            expected.sort_by_key(|point| point.0);
            let table = Columns::read(&bytes, &|_| true).unwrap();
            let found = table.all[0].cells().zip(table.get("a").unwrap().cells());
            let found = found.filter(|(_, value)| !value.is_empty());
            let found: Vec<(i64, String)> = found
                .map(|(step, value)| (step.parse().unwrap(), value.to_owned()))
                .collect();
            assert_eq!((found, table.remarks.len()), (expected, 0));

            let cut = Columns::read(&bytes[..bytes.len() - rng.random_range(1..20)], &|_| true);
            assert!(cut.unwrap().remarks[0].contains("truncated"));
            let offset = rng.random_range(0..bytes.len());
            bytes[offset] ^= 1 << rng.random_range(0..8);
            assert!(Columns::read(&bytes, &|_| true).is_err());
        }
    }
}
