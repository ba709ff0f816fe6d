//! A table of the user's own in the place of a shipped one.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;

use harness_core::{Dataset, user_file};
use harness_report::parquet_as_csv;
use kit_files::column::different;
use kit_files::sparse::{SparseRows, is_sparse};
use kit_files::table::{self, MOST_CELLS, plain_csv};
use kit_files::text::decode;
use kit_tables::Moments;

use super::given::Options;
use super::{LEAST, shown};

/// How a Parquet file begins.
const PARQUET: &[u8] = b"PAR1";
/// The grey values that white has in the files of other programs.
const WHITES: [f64; 4] = [1.0, 16.0, 255.0, 65535.0];

/// Rows of numbers, each with a class.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Table {
    /// The numbers, column by column.
    columns: Vec<Vec<f64>>,
    /// The place of each row's class among these.
    classes: Vec<u32>,
    /// The classes: words, or numbers in their shortest form.
    names: Vec<String>,
    /// Where the classes stand, for messages.
    class_place: String,
    /// What was understood of the file.
    understood: Vec<String>,
}

/// What a table is to stand for.
pub(super) struct Place<'a> {
    pub(super) shipped: &'a Dataset,
    /// Whether the columns are pixels, so that their number cannot change.
    pub(super) is_image: bool,
}

/// Refuses a table of far too many numbers, judging by its first rows, before all of it is read.
fn check_size(path: &str) -> Result<(), String> {
    let mut start = Vec::new();
    let file = File::open(path).and_then(|file| {
        let size = file.metadata()?.len();
        file.take(1 << 16).read_to_end(&mut start)?;
        Ok(size)
    });
    // A file that cannot be read is refused when all of it is read.
    let Ok(size) = file else { return Ok(()) };
    // If another separator occurs, commas may be decimal signs.
    let is_between = |byte: u8| match byte {
        b';' | b'\t' | b'|' | b'\n' => true,
        b',' => !start.iter().any(|byte| b";\t|".contains(byte)),
        _ => false,
    };
    let count = start.iter().filter(|byte| is_between(**byte)).count() as u64;
    let cells = size.saturating_mul(count) / (start.len() as u64).max(1);
    if cells > MOST_CELLS as u64 / 4 * 5 {
        return Err(format!(
            "about {} million numbers; at most {MOST_CELLS} are taken",
            cells / 1_000_000
        ));
    }
    Ok(())
}

impl Table {
    /// # Errors
    /// What is wrong, with the place in the file.
    pub(super) fn read(path: &str, options: &Options, place: &Place<'_>) -> Result<Self, String> {
        check_size(path)?;
        let bytes = user_file::read(path)?;
        if !bytes.starts_with(PARQUET) {
            let text = decode(bytes, &options.file)?;
            let mut table = Self::parse(&text.text, options, place)?;
            table.understood.extend(text.remark);
            return Ok(table);
        }
        let text = parquet_as_csv(&bytes).map_err(|problem| {
            format!(
                "{problem}; in Python `polars.read_parquet({path:?}).write_csv(\"mine.csv\")` \
                 writes it as CSV"
            )
        })?;
        drop(bytes);
        Self::parse(&text, options, place).map_err(|problem| format!("as CSV, {problem}"))
    }

    pub(super) fn parse(text: &str, options: &Options, place: &Place<'_>) -> Result<Self, String> {
        let mut table = if is_sparse(text) {
            if options.label.is_some() || options.file.header.is_some() {
                return Err("in the format of LIBSVM labels come first, without names".to_owned());
            }
            Self::sparse(text, place)?
        } else {
            Self::dense(text, options)?
        };
        if options.standardise {
            for column in &mut table.columns {
                Moments::of(1, column.chunks_exact(1)).standardise(column);
            }
        }
        Ok(table)
    }

    fn dense(text: &str, options: &Options) -> Result<Self, String> {
        let mut table = table::Table::read(text, &options.file)?;
        if table.rows() == 0 || table.columns.len() < 2 {
            return Err(format!(
                "{} rows of {} columns; a row is numbers and a class",
                table.rows(),
                table.columns.len()
            ));
        }
        let class = table.class_column(options.label.as_deref())?;
        let (classes, names) = table.classes(class)?;
        let numbers = (0..table.columns.len()).filter(|column| *column != class);
        numbers
            .clone()
            .try_for_each(|column| table.numbers(column).map(drop))?;
        let label = table.columns.remove(class);
        // The file says in its own way which number is which class.
        let named = names
            .iter()
            .map(|name| table.classes.get(name.parse::<usize>().ok()?));
        let named: Option<Vec<&String>> = named.collect();
        let columns = table.columns.into_iter();
        let mut understood = table.remarks;
        if let Some(named) = named {
            let named = shown(named.into_iter().map(String::as_str));
            understood.push(format!("its classes are {named}"));
        }
        Ok(Self {
            class_place: format!(" in column {}", label.shown()),
            columns: columns
                .map(|column| column.into_numbers().unwrap_or_default())
                .collect(),
            classes,
            names,
            understood,
        })
    }

    /// As wide as what it stands for, since columns of zeros may be left out at the end.
    fn sparse(text: &str, place: &Place<'_>) -> Result<Self, String> {
        let rows = SparseRows::read(text)?;
        let (count, width) = (rows.labels.len(), rows.width.max(place.shipped.columns - 1));
        if width.saturating_mul(count) > MOST_CELLS {
            return Err(format!(
                "{count} rows of {width} columns; at most {MOST_CELLS} numbers are taken, zeros included"
            ));
        }
        let mut columns = vec![vec![0.0; count]; width];
        for (row, entries) in rows.rows().enumerate() {
            for (column, value) in entries {
                columns[*column as usize][row] = *value;
            }
        }
        let classes = different(&rows.labels).ok_or("there are too many different labels")?;
        let mut understood = vec!["in the format of LIBSVM".to_owned()];
        if rows.width < width {
            let name = &place.shipped.name;
            understood.push(format!("{width} columns, as `{name}` has"));
        }
        Ok(Self {
            columns,
            classes: classes.0,
            names: classes.1,
            class_place: " before the rows".to_owned(),
            understood,
        })
    }

    /// The table in the form of a shipped data set, the class last, and what was understood.
    ///
    /// # Errors
    /// Columns, rows or classes that cannot stand for the shipped ones.
    pub(super) fn fitted(
        mut self,
        place: &Place<'_>,
        options: &Options,
    ) -> Result<(String, String), String> {
        let Place { shipped, is_image } = place;
        let (name, rows, width) = (&shipped.name, self.classes.len(), self.columns.len());
        let (least, pixels) = (shipped.rows, shipped.columns - 1);
        if *is_image && (width != pixels || rows < least) {
            return Err(format!(
                "{rows} rows of {width} numbers; `{name}` holds images, so {pixels} numbers and a \
                 label are needed, and at least {least} rows"
            ));
        }
        if rows < LEAST.0 || width + 1 < LEAST.1 {
            return Err(format!(
                "{rows} rows of {width} numbers; at least {} rows of {} are needed",
                LEAST.0,
                LEAST.1 - 1
            ));
        }
        if *is_image {
            self.scale_to(shipped, options.white)?;
        }
        let classes = self.numbered(shipped)?;
        let names: Vec<String> = (1..=width).map(|column| format!("x{column}")).collect();
        let label = self.classes.iter().map(|class| classes[*class as usize]);
        self.columns.push(label.collect());
        let text = plain_csv(&format!("{},label", names.join(",")), &self.columns);
        let classes = self.names.iter().zip(&classes).take(6);
        let classes = classes.map(|(name, class)| match shown(std::iter::once(&**name)) {
            shown if *name == class.to_string() => shown,
            shown => format!("{shown} ({class})"),
        });
        let classes = classes.collect::<Vec<_>>().join(", ");
        let more = if self.names.len() > 6 { ", …" } else { "" };
        let at = &self.class_place;
        let counts = format!("{rows} rows of {width} numbers, classes {classes}{more}{at}");
        let understood = std::iter::once(counts).chain(self.understood);
        let understood = understood.collect::<Vec<_>>().join("; ");
        Ok((text, understood))
    }

    /// The number of every class: one that the shipped data set has, too.
    fn numbered(&self, shipped: &Dataset) -> Result<Vec<f64>, String> {
        let all = (0..shipped.rows).map(|row| shipped.label(row).to_bits());
        let allowed: BTreeSet<u64> = all.collect();
        let (count, most) = (self.names.len(), allowed.len());
        if !(2..=most).contains(&count) {
            return Err(format!(
                "{count} different labels ({}); `{}` has {most}, and 2 to {most} are allowed",
                shown(self.names.iter().map(String::as_str)),
                shipped.name
            ));
        }
        let same = self.names.iter().map(|name| name.parse::<f64>().ok());
        let same: Option<Vec<f64>> = same.collect();
        let same = same.filter(|own| {
            own.iter()
                .map(|class| class.to_bits())
                .eq(allowed.iter().take(count).copied())
        });
        Ok(same.unwrap_or_else(|| (0..count).map(|class| class as f64).collect()))
    }

    /// Brings grey values to the scale that the shipped images have.
    ///
    /// # Errors
    /// Values of which the scale cannot be seen.
    fn scale_to(&mut self, shipped: &Dataset, white: Option<f64>) -> Result<(), String> {
        let range = |values: &mut dyn Iterator<Item = f64>| {
            values.fold((f64::INFINITY, f64::NEG_INFINITY), |(low, high), value| {
                (low.min(value), high.max(value))
            })
        };
        let pixels = (0..shipped.rows)
            .flat_map(|row| shipped.features(row))
            .copied();
        let (_, brightest) = range(&mut { pixels });
        let target = WHITES.into_iter().find(|white| brightest <= *white);
        let target = target.unwrap_or(brightest);
        let (low, high) = range(&mut self.columns.iter().flatten().copied());
        let is = |a: f64, b: f64| a.total_cmp(&b).is_eq();
        let known = WHITES.into_iter().find(|white| is(*white, high));
        let own = match white {
            Some(white) => white,
            None if high <= target && (high > 1.0 || is(target, 1.0)) => target,
            None => known.unwrap_or(f64::NAN),
        };
        if low < 0.0 || high > own || own.is_nan() {
            return Err(format!(
                "grey values go from {low} to {high}; in `{}` black is 0 and white is {target}, and \
                 `white=VALUE` says what white is in the file",
                shipped.name
            ));
        }
        if is(own, target) {
            return Ok(());
        }
        let scaled = |value: f64| value * target / own;
        // Where another program has rounded whole levels on its own scale, they are whole again.
        let are_levels = target > 1.0 && {
            let mut values = self.columns.iter().flatten().map(|value| scaled(*value));
            values.all(|value| (value - value.round()).abs() < 0.15)
        };
        for value in self.columns.iter_mut().flatten() {
            let new = scaled(*value);
            *value = if are_levels { new.round() } else { new };
        }
        self.understood.push(format!(
            "grey values from 0 to {own} are brought to 0 to {target}"
        ));
        Ok(())
    }
}
