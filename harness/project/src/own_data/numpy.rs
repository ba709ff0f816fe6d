//! Reads `.npy` and `.npz` files as tables.

use std::io::Read;

use flate2::read::DeflateDecoder;
use harness_core::user_file::{LARGEST, excerpt};
use kit_files::Options;
use kit_files::limits::check_shape;
use kit_files::memory::check_memory;
use kit_files::table::Table;
use rawzip::{CompressionMethod, ZipArchive};

const MAGIC: &[u8] = b"\x93NUMPY";
const REMEDY: &str = "save the features and labels with `numpy.savez(\"mine.npz\", x=x, label=y)`";

/// Returns a file's arrays side by side, with a row for each first index; `None` for another format.
pub(super) fn table(bytes: &[u8], options: &Options) -> Result<Option<Table>, String> {
    let members = members(bytes)?;
    let mut arrays = Vec::new();
    if bytes.starts_with(MAGIC) {
        arrays.push(("x", Array::parse(bytes)?));
    }
    for (name, bytes) in &members {
        let array = Array::parse(bytes)
            .map_err(|problem| format!("array `{}` {problem}", excerpt(name)))?;
        arrays.push((name, array));
    }

    let Some(rows) = arrays.first().map(|(_, array)| array.rows) else {
        return Ok(None);
    };
    if let Some((name, other)) = arrays.iter().find(|(_, array)| array.rows != rows) {
        let first = excerpt(arrays[0].0);
        let name = excerpt(name);
        return Err(format!(
            "array `{first}` has {rows} rows, but `{name}` has {}; {REMEDY}",
            other.rows
        ));
    }
    check_shape(rows, arrays.iter().map(|(_, array)| array.width).sum())?;

    // Labels are expected last, whatever the order of the arguments of `savez`.
    arrays.sort_by_key(|(_, array)| array.width == 1);
    let mut names = Vec::new();
    let mut columns = Vec::new();
    for (name, array) in &arrays {
        for column in 0..array.width {
            names.push(match array.width {
                1 => (*name).to_owned(),
                _ => format!("{name}{}", column + 1),
            });
            columns.push((array, column));
        }
    }

    let table = Table::from_columns(names, rows, options, |index, sink| {
        let (array, column) = columns[index];
        (0..rows).for_each(|row| sink.number(array.get(row, column)));
        Ok(())
    });
    table.map(Some)
}

/// Returns the names and contents of the arrays in a zip archive; none for other files.
fn members(bytes: &[u8]) -> Result<Vec<(String, Vec<u8>)>, String> {
    if !bytes.starts_with(b"PK\x03\x04") {
        return Ok(Vec::new());
    }
    let Ok(zip) = ZipArchive::from_slice(bytes) else {
        return Ok(Vec::new());
    };

    let damaged = |error: &dyn std::error::Error| format!("is a damaged archive: {error}");
    let mut members = Vec::new();
    let mut total = 0_u64;
    for header in zip.entries() {
        let header = header.map_err(|error| damaged(&error))?;
        let path = String::from_utf8_lossy(header.file_path().as_bytes()).into_owned();
        let Some(name) = path.strip_suffix(".npy") else {
            return Ok(Vec::new());
        };

        let size = header.uncompressed_size_hint();
        total = total.saturating_add(size);
        if total > LARGEST {
            return Err(format!(
                "unpacks to more than {} GiB, which is the limit",
                LARGEST >> 30
            ));
        }
        check_memory("unpacking it", size as usize, 1)?;

        let entry = zip
            .get_entry(header.wayfinder())
            .map_err(|error| damaged(&error))?;
        let reader: Box<dyn Read> = match header.compression_method() {
            CompressionMethod::STORE => Box::new(entry.data()),
            _ => Box::new(DeflateDecoder::new(entry.data())),
        };
        let mut content = Vec::with_capacity(size as usize);
        entry
            .verifying_reader(reader)
            .take(size + 1)
            .read_to_end(&mut content)
            .map_err(|error| damaged(&error))?;
        members.push((name.to_owned(), content));
    }
    Ok(members)
}

/// A numeric array, with all dimensions but the first flattened.
struct Array<'a> {
    rows: usize,
    width: usize,
    is_column_major: bool,
    /// The type's letter and its size in bytes.
    kind: (u8, usize),
    data: &'a [u8],
}

impl<'a> Array<'a> {
    /// Parses a `.npy` file. The first dimension gives the rows, and the others are flattened.
    fn parse(bytes: &'a [u8]) -> Result<Self, String> {
        let damaged = || format!("is damaged; {REMEDY}");
        let (header, data) = split_header(bytes).ok_or_else(damaged)?;
        let field = |start: &str, end: char| Some(header.split_once(start)?.1.split_once(end)?.0);
        let kind = field("'descr':'", '\'').and_then(parse_type).ok_or(
            "has an unsupported type; convert it with `astype(float)`, or save text as CSV",
        )?;

        let shape: Vec<usize> = field("'shape':(", ')')
            .ok_or_else(damaged)?
            .split_terminator(',')
            .map(str::parse)
            .collect::<Result<_, _>>()
            .map_err(|_| damaged())?;
        if shape.is_empty() || shape.contains(&0) {
            return Err(format!("has no rows; {REMEDY}"));
        }
        if shape.iter().copied().try_fold(kind.1, usize::checked_mul) != Some(data.len()) {
            return Err(damaged());
        }

        let is_column_major = header.contains("'fortran_order':True");
        if is_column_major && shape.len() > 2 {
            return Err(
                "is in Fortran order; convert it with `numpy.ascontiguousarray`".to_owned(),
            );
        }
        Ok(Self {
            rows: shape[0],
            width: shape[1..].iter().product(),
            is_column_major,
            kind,
            data,
        })
    }

    fn get(&self, row: usize, column: usize) -> f64 {
        let index = if self.is_column_major {
            column * self.rows + row
        } else {
            row * self.width + column
        };
        let (_, size) = self.kind;
        let mut bytes = [0; 8];
        bytes[..size].copy_from_slice(&self.data[index * size..][..size]);

        let bits = u64::from_le_bytes(bytes);
        // Shifting an integer up and down by this much extends its sign.
        let unused = 64 - 8 * size;
        match self.kind {
            (b'f', 4) => f32::from_bits(bits as u32).into(),
            (b'f', _) => f64::from_bits(bits),
            (b'i', _) => ((bits << unused) as i64 >> unused) as f64,
            _ => bits as f64,
        }
    }
}

/// Returns the letter and the size in bytes of a type such as `<f8`; `None` if it is not supported.
fn parse_type(description: &str) -> Option<(u8, usize)> {
    match description.as_bytes() {
        [b'<', letter @ b'f', size @ (b'4' | b'8')]
        | [
            b'<' | b'|',
            letter @ (b'b' | b'i' | b'u'),
            size @ (b'1' | b'2' | b'4' | b'8'),
        ] => Some((*letter, usize::from(size - b'0'))),
        _ => None,
    }
}

/// Returns an array's header, which is a Python dictionary, without spaces, and its data.
fn split_header(bytes: &[u8]) -> Option<(String, &[u8])> {
    let (length, rest) = match bytes.strip_prefix(MAGIC)? {
        [1, _, a, b, rest @ ..] => ([*a, *b, 0, 0], rest),
        [2 | 3, _, a, b, c, d, rest @ ..] => ([*a, *b, *c, *d], rest),
        _ => return None,
    };
    let (header, data) = rest.split_at_checked(u32::from_le_bytes(length) as usize)?;
    Some((std::str::from_utf8(header).ok()?.replace(' ', ""), data))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_never_causes_a_panic() {
        let header = b"{'descr': '<i2', 'fortran_order': False, 'shape': (2, 1), }";
        let file = [
            MAGIC,
            &[1, 0, header.len() as u8, 0],
            header,
            &[0xfe, 0xff, 0, 1],
        ]
        .concat();
        let values = |bytes: &[u8]| {
            Array::parse(bytes)
                .map(|array| [0, array.rows - 1].map(|row| array.get(row, array.width - 1)))
        };
        assert_eq!(values(&file), Ok([-2.0, 256.0]));
        for offset in 0..file.len() {
            assert!(values(&file[..offset]).is_err());
            for byte in 0..=u8::MAX {
                let mut damaged = file.clone();
                damaged[offset] = byte;
                drop(values(&damaged));
            }
        }
    }
}
