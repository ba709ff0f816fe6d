//! One column of a table: numbers or text.

use std::borrow::Cow;
use std::collections::BTreeMap;

use harness_cell::user_file::excerpt;
use unicode_normalization::UnicodeNormalization as _;

use crate::missing::{is_missing, word_marker};
use crate::names::shown_name;
use crate::number::{CURRENCIES, are_row_numbers, number, parse_error};

/// The values of a column with more distinct ones than this are not stored.
const MAX_LEVELS: usize = 10_000;
/// Numbers and text in one column may be categories if there are at most this many distinct values.
const MAX_MIXED_LEVELS: usize = 20;

/// A column of a table.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Column {
    /// Its number in the file, from 1.
    pub place: usize,
    /// Its name, if the file has a header.
    pub name: Option<String>,
    cells: Cells,
    /// The line and content of the first cell that is text.
    pub(crate) first_text: Option<(usize, String)>,
    /// The line and content of the first missing value.
    pub(crate) first_missing: Option<(usize, String)>,
    /// The number of missing values.
    pub(crate) missing: usize,
    /// The missing values that are written as a word, such as `None`.
    markers: Vec<Marker>,
    /// The line and content of the first missing value that is not such a word.
    first_blank: Option<(usize, String)>,
    /// The number of empty cells.
    empty: usize,
    /// The number of cells that are numbers.
    numeric: usize,
    /// Whether every number is written with a fraction or an exponent.
    pub(crate) are_decimals: bool,
    /// Whether some number has a leading zero, as in 05.
    pub(crate) is_padded: bool,
    /// Whether the numbers were written as true and false.
    pub(crate) is_boolean: bool,
    /// Whether the file or the user declares its values to be categories, even if they are numbers.
    pub(crate) is_nominal: bool,
    /// Whether the user declares it to be a feature, with `keep`.
    pub(crate) is_feature: bool,
    /// Whether it is kept although it may only identify the rows.
    pub(crate) may_identify: bool,
    /// The currency signs of its numbers, each with its first line.
    pub(crate) currencies: BTreeMap<char, usize>,
}

/// The cells of a column that hold one marker of a missing value.
#[derive(Debug)]
struct Marker {
    word: &'static str,
    first_line: usize,
    /// The indices of the rows.
    rows: Vec<u32>,
}

/// Returns the line and content of the first cell that holds one of these markers.
fn first_cell(markers: &[&Marker]) -> Option<(usize, String)> {
    markers
        .iter()
        .map(|marker| (marker.first_line, marker.word.to_owned()))
        .min()
}

/// A missing value is NaN among numbers and the empty string among words.
#[derive(Debug)]
enum Cells {
    Numbers(Vec<f64>),
    /// The code of each cell, and the code of each distinct word.
    Words(Vec<u32>, BTreeMap<String, u32>),
    /// The number of rows of a column with too many distinct words.
    TooManyWords(usize),
    /// The number of rows of a column that cannot be read, and the reason.
    Unreadable(usize, String),
}

impl Default for Cells {
    fn default() -> Self {
        Self::Numbers(Vec::new())
    }
}

/// Normalises a word, so that composed, decomposed and full-width letters compare equal.
pub(crate) fn word(cell: &str) -> Cow<'_, str> {
    if cell.is_ascii() {
        Cow::Borrowed(cell)
    } else {
        Cow::Owned(cell.nfkc().collect())
    }
}

/// Formats a number in its shortest form; −0 becomes 0.
fn number_as_word(value: f64) -> String {
    if value.is_nan() {
        return String::new();
    }
    (value + 0.0).to_string()
}

/// Returns the form in which a cell is compared with others.
pub(crate) fn canonical_value(cell: &str) -> String {
    number(cell).map_or_else(|| word(cell).into_owned(), number_as_word)
}

impl Column {
    pub(crate) fn new(place: usize, rows: usize) -> Self {
        Self {
            place,
            cells: Cells::Numbers(Vec::with_capacity(rows)),
            are_decimals: true,
            ..Self::default()
        }
    }

    pub(crate) fn from_numbers(place: usize, numbers: Vec<f64>) -> Self {
        Self {
            place,
            numeric: numbers.len(),
            cells: Cells::Numbers(numbers),
            ..Self::default()
        }
    }

    pub(crate) fn set_unreadable(&mut self, rows: usize, reason: String) {
        self.cells = Cells::Unreadable(rows, reason);
    }

    /// Appends a cell; `value` is its number, if it is one.
    pub(crate) fn push(&mut self, cell: &str, value: Option<f64>, line: usize) {
        if let Some(value) = value {
            let is_fraction_mark = |byte| matches!(byte, b'.' | b',' | b'e' | b'E');
            self.are_decimals = self.are_decimals && cell.bytes().any(is_fraction_mark);
            self.is_padded |= matches!(cell.as_bytes(), [b'0', b'0'..=b'9', ..]);
            if !cell.is_ascii() || cell.contains('$') {
                for sign in cell.chars().filter(|c| CURRENCIES.contains(c)) {
                    self.currencies.entry(sign).or_insert(line);
                }
            }
            self.numeric += 1;
            self.push_number(value);
        } else if is_missing(cell) {
            self.first_missing
                .get_or_insert_with(|| (line, cell.to_owned()));
            self.missing += 1;
            self.note_marker(cell, line);
            self.empty += usize::from(cell.is_empty());
            self.push_number(f64::NAN);
        } else {
            self.first_text
                .get_or_insert_with(|| (line, cell.to_owned()));
            self.convert_to_words();
            self.push_word(&word(cell));
        }
    }

    /// Remembers how the next cell, a missing value, is written.
    fn note_marker(&mut self, cell: &str, line: usize) {
        let Some(word) = word_marker(cell) else {
            if self.first_blank.as_ref().is_none_or(|first| line < first.0) {
                self.first_blank = Some((line, cell.to_owned()));
            }
            return;
        };

        let row = self.rows() as u32;
        match self.markers.iter_mut().find(|marker| marker.word == word) {
            Some(marker) => {
                marker.first_line = marker.first_line.min(line);
                marker.rows.push(row);
            }
            None => self.markers.push(Marker {
                word,
                first_line: line,
                rows: vec![row],
            }),
        }
    }

    /// Returns the words in this column that mark a missing value.
    pub(crate) fn markers(&self) -> impl Iterator<Item = &'static str> {
        self.markers.iter().map(|marker| marker.word)
    }

    /// Returns the markers that must be classes if this column holds the labels: with them it has
    /// two classes, and without them it has fewer.
    pub(crate) fn implied_classes(&self) -> Vec<&'static str> {
        if self.numeric == 0
            && let Some(others) = self.distinct(1)
            && others + self.markers.len() == 2
        {
            self.markers().collect()
        } else {
            Vec::new()
        }
    }

    /// Returns a copy in which these markers are ordinary text, or `None` if none of them occurs.
    pub(crate) fn with_markers_as_classes(&self, classes: &[&str]) -> Option<Self> {
        let (chosen, others): (Vec<_>, Vec<_>) = self
            .markers
            .iter()
            .partition(|marker| classes.contains(&marker.word));
        let first_chosen = first_cell(&chosen)?;

        let (codes, names) = self.classes()?;
        let mut cells: Vec<&str> = codes.iter().map(|code| &*names[*code as usize]).collect();
        for marker in &chosen {
            for row in &marker.rows {
                cells[*row as usize] = marker.word;
            }
        }

        let first_missing = first_cell(&others)
            .into_iter()
            .chain(self.first_blank.clone());
        let mut column = Self {
            place: self.place,
            name: self.name.clone(),
            cells: Cells::Words(Vec::with_capacity(cells.len()), BTreeMap::new()),
            first_text: Some(first_chosen),
            first_missing: first_missing.min(),
            missing: cells.iter().filter(|cell| cell.is_empty()).count(),
            numeric: self.numeric,
            ..Self::default()
        };
        for cell in cells {
            column.push_word(cell);
        }
        Some(column)
    }

    fn push_number(&mut self, value: f64) {
        match &mut self.cells {
            Cells::Numbers(numbers) => numbers.push(value),
            Cells::Words(..) => self.push_word(&number_as_word(value)),
            Cells::TooManyWords(rows) | Cells::Unreadable(rows, _) => *rows += 1,
        }
    }

    fn convert_to_words(&mut self) {
        if let Cells::Numbers(numbers) = &mut self.cells {
            let numbers = std::mem::take(numbers);
            self.cells = Cells::Words(Vec::with_capacity(numbers.capacity()), BTreeMap::new());
            for value in numbers {
                self.push_number(value);
            }
        }
    }

    fn push_word(&mut self, word: &str) {
        match &mut self.cells {
            Cells::Numbers(_) => {}
            Cells::Words(codes, words) => {
                if let Some(code) = words.get(word) {
                    codes.push(*code);
                } else {
                    let code = words.len() as u32;
                    words.insert(word.to_owned(), code);
                    codes.push(code);
                }
                if words.len() > MAX_LEVELS {
                    self.cells = Cells::TooManyWords(codes.len());
                }
            }
            Cells::TooManyWords(rows) | Cells::Unreadable(rows, _) => *rows += 1,
        }
    }

    /// Treats the numbers as names of categories.
    pub(crate) fn convert_to_categories(&mut self) {
        if self.first_text.is_none() {
            let values = self.values().unwrap_or_default();
            let first = values.iter().find(|value| !value.is_nan());
            self.first_text = first.map(|value| (0, number_as_word(*value)));
        }

        self.convert_to_words();
        self.numeric = 0;
    }

    /// Inserts a cell before all others.
    pub(crate) fn push_first(&mut self, cell: &str, value: Option<f64>, line: usize) {
        let later_text = self.first_text.take();
        let later_missing = self.first_missing.take();
        self.push(cell, value, line);
        self.first_text = self.first_text.take().or(later_text);
        self.first_missing = self.first_missing.take().or(later_missing);

        // Rotate the new cell from the end to the front.
        let rows = self.rows() as u32;
        for row in self.markers.iter_mut().flat_map(|marker| &mut marker.rows) {
            *row = (*row + 1) % rows;
        }
        match &mut self.cells {
            Cells::Numbers(numbers) => numbers.rotate_right(1),
            Cells::Words(codes, _) => codes.rotate_right(1),
            Cells::TooManyWords(_) | Cells::Unreadable(..) => {}
        }
    }

    /// Converts a column of true and false, in any case, to 1 and 0.
    pub(crate) fn convert_booleans(&mut self) {
        let Cells::Words(codes, words) = &self.cells else {
            return;
        };

        let mut values = vec![f64::NAN; words.len()];
        for (word, code) in words {
            values[*code as usize] = match word.to_ascii_lowercase().as_str() {
                "true" => 1.0,
                "false" => 0.0,
                "" => f64::NAN,
                _ => return,
            };
        }

        self.numeric = codes.len() - self.missing;
        self.cells = Cells::Numbers(codes.iter().map(|code| values[*code as usize]).collect());
        self.is_boolean = true;
        self.first_text = None;
    }

    /// Returns the number of cells.
    pub fn rows(&self) -> usize {
        match &self.cells {
            Cells::Numbers(numbers) => numbers.len(),
            Cells::Words(codes, _) => codes.len(),
            Cells::TooManyWords(rows) | Cells::Unreadable(rows, _) => *rows,
        }
    }

    /// Returns the cells if all are numbers.
    pub fn numbers(&self) -> Option<&[f64]> {
        if self.missing > 0 {
            return None;
        }
        self.values()
    }

    /// Returns the cells if none is text, with NaN for missing values.
    pub(crate) fn values(&self) -> Option<&[f64]> {
        match &self.cells {
            Cells::Numbers(numbers) => Some(numbers),
            _ => None,
        }
    }

    pub(crate) fn into_values(self) -> Option<Vec<f64>> {
        match self.cells {
            Cells::Numbers(numbers) => Some(numbers),
            _ => None,
        }
    }

    /// Returns the indices of the rows without a value.
    pub(crate) fn missing_rows(&self) -> Vec<usize> {
        if self.missing == 0 {
            return Vec::new();
        }

        let rows = 0..self.rows();
        match &self.cells {
            Cells::Numbers(numbers) => rows.filter(|row| numbers[*row].is_nan()).collect(),
            Cells::Words(codes, words) => {
                let missing = words.get("");
                rows.filter(|row| Some(&codes[*row]) == missing).collect()
            }
            Cells::TooManyWords(_) | Cells::Unreadable(..) => Vec::new(),
        }
    }

    /// Returns whether it has numbers and no text.
    pub(crate) const fn is_numeric(&self) -> bool {
        self.numeric > 0 && matches!(self.cells, Cells::Numbers(_))
    }

    /// Returns whether it has text and no numbers.
    pub(crate) const fn is_text(&self) -> bool {
        self.numeric == 0 && self.first_text.is_some()
    }

    /// Returns whether text and numbers together look like categories, as in `2`, `4`, `more`,
    /// rather than like numbers with a typing error.
    pub(crate) fn is_mostly_text_or_repeats(&self) -> bool {
        let text = self.rows() - self.numeric - self.missing;
        let is_few =
            matches!(&self.cells, Cells::Words(_, words) if words.len() <= MAX_MIXED_LEVELS);
        text >= self.numeric || (text > 1 && is_few && !self.are_decimals)
    }

    /// Returns whether every cell is empty.
    pub(crate) fn is_empty(&self) -> bool {
        self.empty == self.rows()
    }

    pub(crate) fn unreadable(&self) -> Option<&str> {
        match &self.cells {
            Cells::Unreadable(_, reason) => Some(reason),
            _ => None,
        }
    }

    pub(crate) fn has_word(&self, cell: &str) -> bool {
        matches!(&self.cells, Cells::Words(_, words) if words.contains_key(&*word(cell)))
    }

    /// Returns the number of distinct values, unless it exceeds `limit`. Missing ones do not count.
    pub(crate) fn distinct(&self, limit: usize) -> Option<usize> {
        let missing = usize::from(self.missing > 0);
        let count = match &self.cells {
            Cells::Numbers(numbers) => sorted_levels(numbers, limit + missing)?.len(),
            Cells::Words(_, words) => words.len(),
            Cells::TooManyWords(_) | Cells::Unreadable(..) => return None,
        };
        let present = count - missing;
        (present <= limit).then_some(present)
    }

    /// Returns whether it has from two to `max_classes` distinct values.
    pub(crate) fn has_classes(&self, max_classes: usize) -> bool {
        self.distinct(max_classes).is_some_and(|count| count >= 2)
    }

    /// Returns the names of [`Self::classes`], unless there are more than `limit` distinct values.
    pub(crate) fn class_names(&self, limit: usize) -> Option<Vec<String>> {
        self.distinct(limit)?;
        self.classes().map(|(_, names)| names)
    }

    /// Returns whether a cell would be the only value of the column that occurs once.
    pub(crate) fn would_be_unique(&self, cell: &str) -> bool {
        if is_missing(cell) {
            return false;
        }
        let Some((codes, levels)) = self.classes() else {
            return false;
        };

        let mut counts = vec![0_usize; levels.len()];
        for code in codes {
            counts[code as usize] += 1;
        }
        !levels.contains(&canonical_value(cell)) && counts.iter().all(|count| *count > 1)
    }

    fn distinct_integers(&self) -> Option<usize> {
        let numbers = self.numbers()?;
        if numbers.iter().any(|value| value.fract() != 0.0) {
            return None;
        }

        let mut sorted = numbers.to_vec();
        sorted.sort_by(f64::total_cmp);
        Some(1 + sorted.windows(2).filter(|pair| pair[0] < pair[1]).count())
    }

    /// Returns whether the cells are integers or words, and all different.
    pub(crate) fn are_all_different(&self) -> bool {
        match &self.cells {
            Cells::Numbers(numbers) => self.distinct_integers() == Some(numbers.len()),
            Cells::Words(codes, words) => codes.len() == words.len(),
            Cells::TooManyWords(_) | Cells::Unreadable(..) => true,
        }
    }

    /// Returns whether the cells are integers of which at least 90 % are distinct.
    pub(crate) fn are_mostly_distinct_integers(&self) -> bool {
        self.distinct_integers()
            .is_some_and(|distinct| 10 * distinct >= 9 * self.rows())
    }

    /// Returns whether the cells are 0, 1, 2 … or 1, 2, 3 …
    pub(crate) fn counts_rows(&self) -> bool {
        let numbers = self.numbers().unwrap_or_default();
        !numbers.is_empty() && are_row_numbers(numbers.iter())
    }

    /// Returns each cell's index into the sorted distinct values, and those values. A missing value
    /// is the empty string. Returns `None` for more than 10,000 distinct values.
    pub fn classes(&self) -> Option<(Vec<u32>, Vec<String>)> {
        match &self.cells {
            Cells::TooManyWords(_) | Cells::Unreadable(..) => None,
            Cells::Numbers(numbers) => {
                let (codes, mut names) = different(numbers)?;
                if self.is_boolean {
                    for name in &mut names {
                        *name = name.replace('0', "false").replace('1', "true");
                    }
                }
                Some((codes, names))
            }
            Cells::Words(codes, words) => {
                let mut ranks = vec![0; words.len()];
                for (code, rank) in words.values().zip(0..) {
                    ranks[*code as usize] = rank;
                }
                let codes = codes.iter().map(|code| ranks[*code as usize]);
                Some((codes.collect(), words.keys().cloned().collect()))
            }
        }
    }

    /// Returns its name, which is empty if the file has no header.
    pub(crate) fn name_or_empty(&self) -> &str {
        self.name.as_deref().unwrap_or_default()
    }

    /// Returns its name or number, for messages.
    pub fn shown(&self) -> String {
        shown_name(self.place, self.name.as_deref())
    }

    /// Returns the value that selects it in an option: its name if that needs no quoting, otherwise
    /// its number.
    pub(crate) fn selector(&self) -> String {
        let name = self.name_or_empty();
        let is_plain = name
            .chars()
            .all(|c| c.is_alphanumeric() || "_-.".contains(c));
        if is_plain && !name.is_empty() {
            name.to_owned()
        } else {
            self.place.to_string()
        }
    }

    /// Explains why a cell is not a number. `unit` is "line" or "row".
    pub(crate) fn parse_error(&self, unit: &str, line: usize, cell: &str) -> String {
        let name = match self.name_or_empty() {
            "" => String::new(),
            name => format!(" ({})", excerpt(name)),
        };
        format!(
            "{unit} {line}, column {}{name}: {}",
            self.place,
            parse_error(cell)
        )
    }
}

/// Returns the sorted distinct values, unless there are more than `limit`.
fn sorted_levels(numbers: &[f64], limit: usize) -> Option<Vec<f64>> {
    let mut levels: Vec<f64> = Vec::new();
    for value in numbers {
        // Adding 0 turns −0 into 0.
        let value = value + 0.0;
        if let Err(index) = levels.binary_search_by(|other| other.total_cmp(&value)) {
            levels.insert(index, value);
        }
        if levels.len() > limit {
            return None;
        }
    }
    Some(levels)
}

/// Returns each number's index into the sorted distinct values, and those values as text. Returns
/// `None` for more than 10,000 distinct values.
pub fn different(numbers: &[f64]) -> Option<(Vec<u32>, Vec<String>)> {
    let levels = sorted_levels(numbers, MAX_LEVELS)?;
    let codes = numbers.iter().map(|value| {
        let index = levels.binary_search_by(|level| level.total_cmp(&(value + 0.0)));
        index.unwrap_or_default() as u32
    });
    let names = levels.iter().map(|value| number_as_word(*value));
    Some((codes.collect(), names.collect()))
}
