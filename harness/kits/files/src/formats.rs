//! Recognises file formats that are not read, and says how to convert them.

use crate::rows::is_comment;
use crate::text::lines;

/// A zip archive names its first members within this many bytes.
const ZIP_HEAD_BYTES: usize = 4096;
/// The offset of `ustar` in the header of a tar archive.
const TAR_MAGIC_OFFSET: usize = 257;
/// The part of a text from which its format is recognised.
const HEAD_BYTES: usize = 1 << 16;
const HEAD_LINES: usize = 40;

/// The first bytes of binary formats, with the remedy.
const BINARY: [(&[u8], &str); 19] = [
    (
        b"PAR1",
        "is a Parquet file; convert it in Python with `polars.read_parquet(FILE).write_csv(\"mine.csv\")`",
    ),
    (
        b"\xd0\xcf\x11\xe0",
        "is an Excel workbook; save the sheet as CSV",
    ),
    (b"BZh", "is compressed with bzip2; unpack it with `bunzip2`"),
    (b"\xfd7zXZ", "is compressed with xz; unpack it with `unxz`"),
    (
        b"\x28\xb5\x2f\xfd",
        "is compressed with Zstandard; unpack it with `unzstd`",
    ),
    (
        b"\x04\x22\x4d\x18",
        "is compressed with LZ4; unpack it with `unlz4`",
    ),
    (b"7z\xbc\xaf", "is a 7-Zip archive; unpack it"),
    (
        b"\x93NUMPY",
        "is a NumPy array; convert it with `numpy.savetxt(\"mine.csv\", array, delimiter=\",\")`",
    ),
    (b"\x89HDF", "is an HDF5 file; save its table as CSV"),
    (
        b"ARROW1",
        "is an Arrow (Feather) file; save its table as CSV",
    ),
    (b"RDX", "is an R data file; save its table with `write.csv`"),
    (
        b"X\n\0\0\0",
        "is an R data file; save its table with `write.csv`",
    ),
    (
        b"MATLAB 5.0 MAT",
        "is a MATLAB file; save its table with `writematrix`",
    ),
    (
        b"<stata_dta>",
        "is a Stata file; save its table with `export delimited`",
    ),
    (b"$FL2", "is an SPSS file; save its table as CSV"),
    (b"\x80\x04\x95", "is a Python pickle; save its table as CSV"),
    (b"\x80\x05\x95", "is a Python pickle; save its table as CSV"),
    (
        b"SQLite format",
        "is an SQLite database; save its table as CSV",
    ),
    (b"%PDF", "is a PDF; save its content as plain text"),
];

/// Returns the name and remedy of a binary format.
pub(crate) fn binary(bytes: &[u8]) -> Option<&'static str> {
    if bytes.starts_with(b"PK\x03\x04") {
        return Some(zip_remedy(bytes));
    }
    if is_tar(bytes) {
        return Some("is a tar archive; unpack it");
    }
    BINARY
        .iter()
        .find(|(start, _)| bytes.starts_with(start))
        .map(|(_, remedy)| *remedy)
}

/// Tells the formats that are zip archives apart by the names of their members.
fn zip_remedy(bytes: &[u8]) -> &'static str {
    let start = &bytes[..bytes.len().min(ZIP_HEAD_BYTES)];
    let holds = |name: &[u8]| start.windows(name.len()).any(|part| part == name);
    if holds(b"xl/") || holds(b"opendocument.spreadsheet") {
        "is a workbook; save the sheet as CSV"
    } else if holds(b"word/") || holds(b"opendocument.text") {
        "is a word processor document; save it as plain text"
    } else if holds(b".npy") {
        "is a NumPy archive; save its array with `numpy.savetxt(\"mine.csv\", array, delimiter=\",\")`"
    } else {
        "is a zip archive; unpack it"
    }
}

fn is_tar(bytes: &[u8]) -> bool {
    let Some((fields, magic)) = bytes.split_at_checked(TAR_MAGIC_OFFSET) else {
        return false;
    };
    (magic.starts_with(b"ustar\0") || magic.starts_with(b"ustar ")) && fields.contains(&0)
}

/// Refuses text formats that are neither tables nor edge lists. `remedy` is for formats that could
/// hold either.
pub(crate) fn check_text(text: &str, remedy: &str) -> Result<(), String> {
    let head = lower_case_head(text);
    let dense: String = head.split_whitespace().collect();
    let starts = |marks: &[&str]| marks.iter().any(|mark| dense.starts_with(mark));
    let has_line = |start: &str| head.lines().any(|line| line.starts_with(start));

    let is_markup = starts(&["<?xml", "<!", "<html", "<graphml", "<gexf"]);
    let problem = if is_markup && dense.contains("<graphml") {
        network_remedy("GraphML", "read_graphml(FILE)")
    } else if is_markup && dense.contains("<gexf") {
        network_remedy("GEXF", "read_gexf(FILE)")
    } else if is_markup {
        format!("is XML or HTML markup; {remedy}")
    } else if starts(&["{\"", "[{", "[["]) {
        format!("is JSON; {remedy}")
    } else if starts(&["graph[", "creator"]) && dense.contains("graph[") {
        network_remedy("GML", "read_gml(FILE, label=\"id\")")
    } else if has_line("*vertices") {
        network_remedy("Pajek", "read_pajek(FILE)")
    } else if starts(&["graph", "digraph", "strict"])
        && head.lines().take(2).any(|line| line.contains('{'))
        && (dense.contains("--") || dense.contains("->"))
    {
        network_remedy("Graphviz DOT", "nx_pydot.read_dot(FILE)")
    } else if starts(&["c", "p"]) && ["p edge ", "p sp ", "p max "].into_iter().any(has_line) {
        "is a network in DIMACS format; convert it to an edge list with \
         `awk '/^[ea] / { print $2, $3 }' FILE`"
            .to_owned()
    } else if head.starts_with("version https://git-lfs") {
        "is a Git LFS pointer, not the data; run `git lfs pull`".to_owned()
    } else {
        return Ok(());
    };
    Err(problem)
}

/// Returns the first lines that are neither blank nor comments, in lower case.
fn lower_case_head(text: &str) -> String {
    let head: Vec<&str> = lines(&text[..text.floor_char_boundary(HEAD_BYTES)])
        .map(|(_, line)| line.trim())
        .filter(|line| !line.is_empty() && !is_comment(line))
        .take(HEAD_LINES)
        .collect();
    head.join("\n").to_ascii_lowercase()
}

fn network_remedy(name: &str, reader: &str) -> String {
    format!(
        "is a network in {name} format; convert it to an edge list in Python with \
         `networkx.write_edgelist(networkx.{reader}, \"net.csv\", delimiter=\",\", data=False)`"
    )
}
