//! Decides whether each value belongs to the counter on its own line, the one above it or the one below it.

use std::borrow::Cow;

use harness_study_core::StepLine;

use super::Query;
use super::counter::{Counter, Entry, is_same_step, latest, varies};
use super::sequence::{AFTER, BEFORE, Point, Sequence};
use super::values::{Value, Values};
use crate::log::Permanence;

/// The values of one metric, paired with one counter.
pub(super) struct Pairing<'a> {
    /// The more likely position of the counter, and its result.
    pub(super) line: StepLine,
    pub(super) sequence: Sequence,
    /// The result of the opposite position, if the log does not rule it out.
    pub(super) opposite: Option<Sequence>,
    pub(super) layout: Layout<'a>,
}

impl<'a> Pairing<'a> {
    pub(super) fn new(counter: &'a Counter, values: &'a Values<'a>, query: &Query<'_>) -> Self {
        let layout = Layout::new(counter, values, !query.selection.is_empty());
        let exact = counter.is_declared && layout.is_inline;
        let sequence = |points: &[Point]| Sequence::new(points, layout.end, exact);

        let above = layout.points(StepLine::Above);
        if layout.gaps().next().is_none() && query.step_line != Some(StepLine::Below) {
            return Self {
                line: StepLine::Same,
                sequence: sequence(&above),
                opposite: None,
                layout,
            };
        }

        let below = layout.points(StepLine::Below);
        let step = |point: &Point| point.0.to_bits();
        let known = if above.iter().map(step).eq(below.iter().map(step)) {
            Some(StepLine::Same)
        } else if let Some(line) = query.step_line.or_else(|| layout.side_in_tables()) {
            Some(line)
        } else if layout.alternates(&above, StepLine::Above) {
            Some(StepLine::Above)
        } else if layout.alternates(&below, StepLine::Below) {
            Some(StepLine::Below)
        } else {
            None
        };

        let (line, sequence, opposite) = match known {
            Some(StepLine::Below) => (StepLine::Below, sequence(&below), None),
            Some(line) => (line, sequence(&above), None),
            None => {
                let (above, below) = (sequence(&above), sequence(&below));
                if (below.fit, below.extras()) < (above.fit, above.extras()) {
                    (StepLine::Below, below, Some(above))
                } else {
                    (StepLine::Above, above, Some(below))
                }
            }
        };
        Self {
            line,
            sequence,
            opposite,
            layout,
        }
    }

    /// Returns the results for a counter above and below the values, which are the same if its position is known.
    pub(super) fn above_and_below(&self) -> [&Sequence; 2] {
        let opposite = self.opposite.as_ref().unwrap_or(&self.sequence);
        match self.line {
            StepLine::Below => [opposite, &self.sequence],
            _ => [&self.sequence, opposite],
        }
    }
}

/// The order in which a counter and the values of a metric appear.
pub(super) struct Layout<'a> {
    entries: Cow<'a, [Entry]>,
    references: &'a [Entry],
    pub(super) values: &'a Values<'a>,
    /// Whether the counter is on the values' own lines.
    pub(super) is_inline: bool,
    /// The counter's highest step.
    pub(super) end: f64,
}

impl<'a> Layout<'a> {
    /// `is_shared` says that the log also reports other methods, for each of which the counter may start again.
    fn new(counter: &'a Counter, values: &'a Values<'a>, is_shared: bool) -> Self {
        let mut entries = counter.entries.as_slice();
        if is_shared {
            entries = passes_around(entries, values.regular());
        }

        // A number that stalls beside the values while a heading advances is a remark, as in `(lowest in epoch 3)`.
        let mut inline = in_rows_of(entries, &values.all);
        if inline.len() < values.all.len() {
            let stated = in_rows_of(&counter.stated, &values.all);
            let stalls = stated.chunk_by(is_same_step).any(|same| same.len() > 1);
            if stated.len() > inline.len() && !(inline.is_empty() && stalls) {
                inline = stated;
            }
        }

        let is_permanent = |value: &&Value| value.permanence == Permanence::Permanent;
        let permanent = values.regular().iter().filter(is_permanent);
        let is_inline = varies(&inline) && 2 * inline.len() >= permanent.count();
        Self {
            end: entries.iter().map(|entry| entry.step).fold(0.0, f64::max),
            entries: if is_inline {
                inline.into()
            } else {
                entries.into()
            },
            references: &counter.references,
            values,
            is_inline,
        }
    }

    /// Returns whether the counter is on most lines that have a value, including the states of progress bars.
    pub(super) fn is_on_most_lines(&self) -> bool {
        self.is_inline && 2 * self.entries.len() >= self.values.regular.len()
    }

    /// Gives each value its step. Once training has ended, all further values are final evaluations.
    fn points(&self, direction: StepLine) -> Vec<Point> {
        let mut points: Vec<Point> = Vec::new();
        let mut previous = &self.values.all[0];
        let mut next = 0;

        for (index, value) in self.values.all.iter().enumerate() {
            next += count_above(&self.entries[next..], value);
            let has_ended = points.last().is_some_and(|last| last.0 >= AFTER);
            let ended = has_ended.then_some(AFTER);
            if let Some(step) = ended.or_else(|| self.step_of(index, next, direction)) {
                points.pop_if(|it| it.0.total_cmp(&step).is_eq() && previous.is_replaced_by(value));
                points.push((step, value.number));
                previous = value;
            }
        }
        points
    }

    /// Returns the step on the line of the value at `index`, or else the nearest one in a direction. `next` entries
    /// lie above it. A progress bar that leads up to the line with its step has none.
    fn step_of(&self, index: usize, next: usize, direction: StepLine) -> Option<f64> {
        let (value, regular) = (&self.values.all[index], &self.values.regular);
        let (above, below) = (self.entries[..next].last(), self.entries.get(next));
        if let Some(own) = below.filter(|entry| entry.row == value.row) {
            return Some(own.step);
        }
        if below.is_some() && self.is_inline && value.permanence != Permanence::Permanent {
            return None;
        }
        if above.is_none() && (self.is_inline || index < regular.start) {
            return Some(BEFORE);
        }

        // The last counter may repeat the best step.
        let goes_back = above.zip(below).is_some_and(|(a, b)| b.step < a.step);
        let is_past_end = below.is_none() || goes_back && next + 1 == self.entries.len();
        let looks_down = direction == StepLine::Below;
        if is_past_end && (self.is_inline || index >= regular.end || looks_down) {
            return Some(AFTER);
        }
        let nearest = if looks_down { below } else { above };
        Some(nearest.map_or(BEFORE, |entry| entry.step))
    }

    /// Returns whether the log consists of equal blocks of counters and values, with nothing left over at either end.
    fn alternates(&self, points: &[Point], direction: StepLine) -> bool {
        let Values { all, regular, .. } = self.values;
        let stop = points.len().saturating_sub(all.len() - regular.end);
        let points = points.get(regular.start..stop).unwrap_or_default();
        let shares_step = |a: &Point, b: &Point| a.0.total_cmp(&b.0).is_eq();
        let blocks: Vec<&[Point]> = points.chunk_by(shares_step).collect();
        let steps: Vec<&[Entry]> = self.entries.chunk_by(is_same_step).collect();
        let [earlier @ .., last] = steps.as_slice() else {
            return false;
        };

        let ends_with_summary = last.len() > 1
            && earlier.iter().all(|mentions| mentions.len() == 1)
            || earlier
                .last()
                .is_some_and(|previous| previous[0].step > last[0].step);
        if ends_with_summary || blocks.len() < 2 || !steps.len().is_multiple_of(blocks.len()) {
            return false;
        }

        // A script may evaluate only at every fifth step. The opposite direction would leave a value over at one end,
        // and lack one at the other. A script that evaluates outside training there may do so at both ends.
        let stride = steps.len() / blocks.len();
        let (offset, has_extra) = match direction {
            StepLine::Below => (0, regular.end < all.len()),
            _ => (stride - 1, regular.start > 0),
        };
        let mut pairs = blocks.iter().zip(steps[offset..].iter().step_by(stride));
        pairs.all(|(block, step)| {
            block.len() == blocks[0].len() && block[0].0.total_cmp(&step[0].step).is_eq()
        }) && !has_extra
            && !self.values.end_stands_out(direction == StepLine::Below)
            && (stride > 1 || self.agrees_with_references(direction))
    }

    /// Returns whether each message about the current step, such as that of a checkpoint, follows that step's value.
    fn agrees_with_references(&self, direction: StepLine) -> bool {
        let values = self.values.regular();
        let values_before = |row| values.partition_point(|value| value.row <= row);
        self.references
            .iter()
            .all(|reference| match latest(&self.entries, reference.row) {
                Some(entry) if is_same_step(entry, reference) => {
                    let has_value_between = values_before(entry.row) < values_before(reference.row);
                    has_value_between == (direction == StepLine::Above)
                }
                _ => true,
            })
    }

    /// Returns each value that lies between two different steps, with those above and below it.
    pub(super) fn gaps(&self) -> impl Iterator<Item = (Entry, &Value, Entry)> {
        self.entries
            .windows(2)
            .filter(|pair| !is_same_step(&pair[0], &pair[1]))
            .filter_map(|pair| {
                let values = &self.values.all;
                let value =
                    values[..values.partition_point(|value| value.row < pair[1].row)].last()?;
                (value.row > pair[0].row).then_some((pair[0], value, pair[1]))
            })
    }

    /// Returns the counter's position if it shares a table with each value, as in Stable-Baselines3.
    fn side_in_tables(&self) -> Option<StepLine> {
        let lines = self.values.lines;
        let mut sides = self.gaps().map(|(above, value, below)| {
            let with_above = lines.share_table(above.row, value.row);
            match (with_above, lines.share_table(value.row, below.row)) {
                (true, false) => Some(StepLine::Above),
                (false, true) => Some(StepLine::Below),
                _ => None,
            }
        });
        let first = sides.next()??;
        sides.all(|side| side == Some(first)).then_some(first)
    }
}

/// Returns the number of entries above the line of a value.
fn count_above(entries: &[Entry], value: &Value) -> usize {
    entries.iter().take_while(|it| it.row < value.row).count()
}

/// Returns the entries that are on the line of a value.
fn in_rows_of(mut entries: &[Entry], values: &[Value]) -> Vec<Entry> {
    let mut found = Vec::new();
    for value in values {
        entries = &entries[count_above(entries, value)..];
        found.extend(entries.first().filter(|entry| entry.row == value.row));
    }
    found
}

/// Returns the entries from the last restart before some values to the first restart after them.
fn passes_around<'a>(entries: &'a [Entry], values: &[Value]) -> &'a [Entry] {
    let first = entries.partition_point(|entry| entry.row < values[0].row);
    let last = entries.partition_point(|entry| entry.row <= values[values.len() - 1].row);
    if first >= last {
        return entries;
    }

    let restarts = |index: &usize| entries[*index].step < entries[index - 1].step;
    let start = (1..=first).rfind(restarts).unwrap_or(0);
    let stop = (last..entries.len()).find(restarts);
    &entries[start..stop.unwrap_or(entries.len())]
}
