//! Recognises file formats that are not read, and says how to convert them.

use crate::rows::is_comment;
use crate::text::lines;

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
        let start = &bytes[..bytes.len().min(4096)];
        let holds = |name: &[u8]| start.windows(name.len()).any(|part| part == name);
        return Some(if holds(b"xl/") || holds(b"opendocument.spreadsheet") {
            "is a workbook; save the sheet as CSV"
        } else if holds(b"word/") || holds(b"opendocument.text") {
            "is a word processor document; save it as plain text"
        } else if holds(b".npy") {
            "is a NumPy archive; save its array with `numpy.savetxt(\"mine.csv\", array, delimiter=\",\")`"
        } else {
            "is a zip archive; unpack it"
        });
    }
    if bytes
        .get(257..263)
        .is_some_and(|magic| magic == b"ustar\0" || magic == b"ustar ")
        && bytes[..257].contains(&0)
    {
        return Some("is a tar archive; unpack it");
    }
    let found = BINARY.iter().find(|(start, _)| bytes.starts_with(start));
    found.map(|(_, remedy)| *remedy)
}

/// Refuses text formats that are neither tables nor edge lists. `remedy` is for formats that could
/// hold either.
pub(crate) fn check_text(text: &str, remedy: &str) -> Result<(), String> {
    let text = &text[..text.floor_char_boundary(1 << 16)];
    let content = lines(text).map(|(_, line)| line.trim());
    let content = content.filter(|line| !line.is_empty() && !is_comment(line));
    let head = content.take(40).collect::<Vec<_>>().join("\n");
    let head = head.to_ascii_lowercase();
    let dense: String = head.split_whitespace().collect();
    let starts = |marks: &[&str]| marks.iter().any(|mark| dense.starts_with(mark));
    let has_line = |start: &str| head.lines().any(|line| line.starts_with(start));
    let network = |name: &str, reader: &str| {
        format!(
            "is a network in {name} format; convert it to an edge list in Python with \
             `networkx.write_edgelist(networkx.{reader}, \"net.csv\", delimiter=\",\", data=False)`"
        )
    };
    let is_markup = starts(&["<?xml", "<!", "<html", "<graphml", "<gexf"]);
    Err(if is_markup && dense.contains("<graphml") {
        network("GraphML", "read_graphml(FILE)")
    } else if is_markup && dense.contains("<gexf") {
        network("GEXF", "read_gexf(FILE)")
    } else if is_markup {
        format!("is XML or HTML markup; {remedy}")
    } else if starts(&["{\"", "[{", "[["]) {
        format!("is JSON; {remedy}")
    } else if starts(&["graph[", "creator"]) && dense.contains("graph[") {
        network("GML", "read_gml(FILE, label=\"id\")")
    } else if has_line("*vertices") {
        network("Pajek", "read_pajek(FILE)")
    } else if starts(&["graph", "digraph", "strict"])
        && head.lines().take(2).any(|line| line.contains('{'))
        && (dense.contains("--") || dense.contains("->"))
    {
        network("Graphviz DOT", "nx_pydot.read_dot(FILE)")
    } else if starts(&["c", "p"]) && (has_line("p edge ") || has_line("p sp ")) {
        "is a network in DIMACS format; convert it to an edge list with \
         `awk '/^[ea] / { print $2, $3 }' FILE`"
            .to_owned()
    } else if head.starts_with("version https://git-lfs") {
        "is a Git LFS pointer, not the data; run `git lfs pull`".to_owned()
    } else {
        return Ok(());
    })
}
