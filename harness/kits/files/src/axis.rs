//! Files that an axis names as `file:PATH`. Within a file scope, each is parsed once, and its summary
//! is printed once on standard error.

use harness_cell::user_file;

use crate::limits::{check_edge_list, check_table_file};
use crate::memory::check_memory;
use crate::network::{Network, NetworkOptions};
use crate::obstacles::shell_quoted;
use crate::options::Options;
use crate::parsed::ParsedFiles;
use crate::sparse::SparseRows;
use crate::table::Table;
use crate::text::{Text, decode};

/// A table of numbers, row by row.
#[derive(Clone, Debug, PartialEq)]
pub struct Numbers {
    /// The number of columns.
    pub width: usize,
    /// The rows, one after another.
    pub values: Vec<f64>,
}

/// Reads a numeric table. The expected number of `rows` decides whether a numeric first line is a
/// header.
///
/// # Errors
/// The problem, with its line.
pub fn numbers(path: &str, rows: u64) -> Result<Numbers, String> {
    static PARSED: ParsedFiles<Numbers> = ParsedFiles::new();
    if !PARSED.contains(path) {
        check_table_file(path, &Options::default())?;
    }

    let options = Options {
        rows: usize::try_from(rows).ok(),
        ..Options::default()
    };
    PARSED.get(path, &rows.to_string(), |bytes| {
        let text = decode(bytes, &options)?;
        let (numbers, remarks) = numbers_in(&text.text, &options)?;
        print_summary(path, text, describe_shape(&numbers), remarks);
        Ok(numbers)
    })
}

/// Reads a numeric table from a text, and returns it with notes for the user.
///
/// # Errors
/// The problem, with its line.
pub fn numbers_in(text: &str, options: &Options) -> Result<(Numbers, Vec<String>), String> {
    let table = Table::read(text, options)?;
    let columns: Vec<&[f64]> = (0..table.columns.len())
        .map(|column| table.numbers(column))
        .collect::<Result<_, _>>()?;
    let bytes = table.rows() * columns.len() * size_of::<f64>();
    check_memory("a second copy of its numbers", bytes, 1)?;

    let values = (0..table.rows()).flat_map(|row| columns.iter().map(move |column| column[row]));
    let numbers = Numbers {
        width: columns.len(),
        values: values.collect(),
    };
    Ok((numbers, table.remarks))
}

fn describe_shape(numbers: &Numbers) -> String {
    let width = numbers.width;
    let rows = numbers.values.len() / width.max(1);
    let plural = if width == 1 { "" } else { "s" };
    format!("{rows} rows of {width} number{plural}")
}

/// Returns the path in the text after `file:`, without the options of a network or a table's `:label=COLUMN`.
pub fn path_of(file: &str) -> &str {
    let path = NetworkOptions::split(file).0;
    path.split_once(":label=").map_or(path, |(path, _)| path)
}

/// Reads an edge list. Options may follow the path, as in `net.txt:weights=ignore:loops=drop`.
///
/// # Errors
/// Every problem of the file, with the options that resolve them.
pub fn network(path: &str) -> Result<Network, String> {
    static PARSED: ParsedFiles<Network> = ParsedFiles::new();
    let (path, given) = NetworkOptions::split(path);
    let options = NetworkOptions::parse(given)?;
    PARSED.get(path, given, |bytes| {
        parse_network(bytes, path, given, &options)
    })
}

/// Parses an edge list. `given` is the text of its options.
fn parse_network(
    bytes: &[u8],
    path: &str,
    given: &str,
    options: &NetworkOptions,
) -> Result<Network, String> {
    check_edge_list(bytes)?;
    let text = decode(bytes, &Options::default())?;

    let network = Network::read_with(&text.text, options).map_err(|obstacles| {
        if obstacles.options().is_empty() {
            return obstacles.to_string();
        }
        let value = format!("file:{path}{given}:{}", obstacles.options().join(":"));
        format!("{obstacles}\n  To read it, use: {}", shell_quoted(&value))
    })?;

    let counts = format!(
        "{} nodes, {} edges",
        network.names.len(),
        network.edges.len()
    );
    print_summary(path, text, counts, network.remarks.clone());
    Ok(network)
}

/// Reads rows in the LIBSVM format.
///
/// # Errors
/// The problem, with its line.
pub fn sparse_rows(path: &str) -> Result<SparseRows, String> {
    static PARSED: ParsedFiles<SparseRows> = ParsedFiles::new();
    PARSED.get(path, "", |bytes| {
        let text = decode(bytes, &Options::default())?;
        let rows = SparseRows::read(&text.text)?;
        let counts = format!("{} rows, indices up to {}", rows.labels.len(), rows.width);
        print_summary(path, text, counts, Vec::new());
        Ok(rows)
    })
}

fn print_summary(path: &str, text: Text<'_>, counts: String, remarks: Vec<String>) {
    let remarks = text.remark.into_iter().chain(remarks);
    let parts: Vec<String> = std::iter::once(counts).chain(remarks).collect();
    user_file::say(path, &parts.join("; "));
}
