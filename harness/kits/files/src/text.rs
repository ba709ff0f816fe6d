//! Decodes a file to text: unpacks gzip and detects the encoding.

use std::borrow::Cow;
use std::io::{self, Read as _};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use flate2::read::MultiGzDecoder;
use harness_cell::user_file::{LARGEST, excerpt};

use crate::formats;
use crate::memory::{check_memory, out_of_memory};
use crate::options::Options;

/// The first bytes of a gzip file.
pub(crate) const GZIP: &[u8] = b"\x1f\x8b";
/// The highest compression ratio of gzip.
pub(crate) const GZIP_RATIO: u64 = 1032;
/// A gzip stream longer than this is measured before memory is allocated for it.
const MAX_UNMEASURED_BYTES: u64 = 128 << 20;
/// The number of bytes from which UTF-16 without a byte-order mark is recognised.
const UTF16_SAMPLE_BYTES: usize = 4096;

/// The text of a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Text<'a> {
    /// The content, without a byte-order mark.
    pub text: Cow<'a, str>,
    /// A note for the user if the encoding was guessed.
    pub remark: Option<String>,
}

/// Decodes UTF-8, UTF-16 or, if no other encoding is likelier, Windows-1252; gzipped or not.
///
/// # Errors
/// A binary format, an uncertain encoding, or more than 2 GiB after unpacking.
pub fn decode<'a>(bytes: impl Into<Cow<'a, [u8]>>, options: &Options) -> Result<Text<'a>, String> {
    let mut bytes = bytes.into();
    if bytes.starts_with(GZIP) {
        bytes = Cow::Owned(gunzip(&bytes)?);
    }
    if let Some(problem) = formats::binary(&bytes) {
        return Err(problem.to_owned());
    }

    let (encoding, remark) = match &options.encoding {
        Some(name) => match Encoding::for_label(name.as_bytes()) {
            Some(encoding) => (encoding, None),
            None => return Err(format!("unknown encoding `{}`", excerpt(name))),
        },
        None => encoding_of(&bytes, options)?,
    };
    let text = if encoding == UTF_8 {
        utf8(bytes)?
    } else {
        check_memory("converting it to UTF-8", bytes.len(), 2)?;
        let mark_length = Encoding::for_bom(&bytes).map_or(0, |(_, length)| length);
        let (text, _) = encoding.decode_without_bom_handling(&bytes[mark_length..]);
        Cow::Owned(text.into_owned())
    };

    if let Some(offset) = text.find('\0') {
        let line = lines(&text[..offset]).count();
        return Err(format!(
            "line {line}: a zero byte, so this is not a text file"
        ));
    }
    Ok(Text { text, remark })
}

/// Returns the lines with their numbers from 1. LF, CRLF and CR all end a line.
pub fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text
        .split('\n')
        .flat_map(|line| line.strip_suffix('\r').unwrap_or(line).split('\r'));
    (1..).zip(lines)
}

/// Validates UTF-8 without copying.
fn utf8(bytes: Cow<'_, [u8]>) -> Result<Cow<'_, str>, String> {
    const MARK: char = '\u{feff}';
    if let Err(error) = std::str::from_utf8(&bytes) {
        let valid_lines = bytes[..error.valid_up_to()].split(|byte| *byte == b'\n');
        return Err(format!("line {}: not valid UTF-8", valid_lines.count()));
    }

    Ok(match bytes {
        Cow::Borrowed(bytes) => {
            let text = std::str::from_utf8(bytes).unwrap_or_default();
            Cow::Borrowed(text.strip_prefix(MARK).unwrap_or(text))
        }
        Cow::Owned(bytes) => {
            let mut text = String::from_utf8(bytes).unwrap_or_default();
            if text.starts_with(MARK) {
                text.remove(0);
            }
            Cow::Owned(text)
        }
    })
}

pub(crate) fn too_large_unpacked() -> String {
    format!(
        "unpacks to more than {} GiB, which is the limit",
        LARGEST >> 30
    )
}

fn gunzip(bytes: &[u8]) -> Result<Vec<u8>, String> {
    // The last four bytes hold the length of the last member modulo 2³².
    let stated = bytes
        .last_chunk()
        .map_or(0, |last| u32::from_le_bytes(*last));
    let damaged = |error: io::Error| match error.kind() {
        io::ErrorKind::OutOfMemory => {
            out_of_memory("unpacking it", bytes.len().max(stated as usize))
        }
        _ => format!("is a damaged gzip file: {error}"),
    };
    if (LARGEST + 1..=bytes.len() as u64 * GZIP_RATIO).contains(&stated.into()) {
        return Err(too_large_unpacked());
    }

    // Keep the start, and only measure the rest.
    let mut decoder = MultiGzDecoder::new(bytes);
    let mut unpacked = Vec::new();
    let kept = decoder
        .by_ref()
        .take(MAX_UNMEASURED_BYTES)
        .read_to_end(&mut unpacked)
        .map_err(damaged)? as u64;
    let rest = io::copy(&mut decoder.take(LARGEST + 1 - kept), &mut io::sink()).map_err(damaged)?;
    let length = kept + rest;
    if length > LARGEST {
        return Err(too_large_unpacked());
    }

    // A longer stream is unpacked again, into a buffer of the right size.
    if rest > 0 {
        unpacked = Vec::new();
        check_memory("unpacking it", length as usize, 1)?;
        unpacked
            .try_reserve_exact(length as usize)
            .map_err(|_| out_of_memory("unpacking it", length as usize))?;
        MultiGzDecoder::new(bytes)
            .read_to_end(&mut unpacked)
            .map_err(damaged)?;
    }
    Ok(unpacked)
}

/// Recognises UTF-16 without a byte-order mark by the zero byte in each ASCII character.
fn detect_utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = &bytes[..bytes.len().min(UTF16_SAMPLE_BYTES)];
    let zeros = [0, 1].map(|parity| {
        start
            .iter()
            .skip(parity)
            .step_by(2)
            .filter(|byte| **byte == 0)
            .count()
    });
    match zeros {
        [0, odd] if odd > start.len() / 4 => Some(UTF_16LE),
        [even, 0] if even > start.len() / 4 => Some(UTF_16BE),
        _ => None,
    }
}

/// Returns the encoding, and a note if it was guessed.
fn encoding_of(
    bytes: &[u8],
    options: &Options,
) -> Result<(&'static Encoding, Option<String>), String> {
    if let Some((encoding, _)) = Encoding::for_bom(bytes) {
        return Ok((encoding, None));
    }
    if let Some(encoding) = detect_utf16(bytes) {
        return Ok((encoding, None));
    }

    let Err(error) = std::str::from_utf8(bytes) else {
        return Ok((UTF_8, None));
    };
    let (valid, rest) = bytes.split_at(error.valid_up_to());
    let line = valid.split(|byte| *byte == b'\n').count();
    if !valid.is_ascii() {
        return Err(format!(
            "line {line}: not valid UTF-8, though the lines above are"
        ));
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(rest, true);
    let guess = detector.guess(None, Utf8Detection::Deny);
    if guess == WINDOWS_1252 {
        let remark = format!("not valid UTF-8 (line {line}), so read as Windows-1252");
        return Ok((guess, Some(remark)));
    }
    let name = guess.name();
    Err(format!(
        "line {line}: not valid UTF-8; it may be {name}, so save it as UTF-8{}",
        options.or_option(&format!("pass `encoding={name}`"))
    ))
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;

    fn text(bytes: &[u8]) -> Result<String, String> {
        decode(bytes, &Options::default()).map(|text| text.text.into_owned())
    }

    fn encoding(name: &str) -> Options {
        Options {
            encoding: Some(name.to_owned()),
            ..Options::default()
        }
    }

    fn packed(bytes: &[u8]) -> Vec<u8> {
        let mut writer = GzEncoder::new(Vec::new(), Compression::fast());
        writer.write_all(bytes).expect("written");
        writer.finish().expect("written")
    }

    #[test]
    fn all_encodings_give_the_same_text() {
        let content = "größe,1\nsüß,2\n";
        let utf16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
            content.encode_utf16().flat_map(order).collect()
        };
        let little = utf16(u16::to_le_bytes);
        let latin = content.chars().map(|c| c as u8).collect::<Vec<_>>();
        for bytes in [
            content.as_bytes(),
            &["\u{feff}", content].concat().into_bytes(),
            &little,
            &[&b"\xff\xfe"[..], &little].concat(),
            &[&b"\xfe\xff"[..], &utf16(u16::to_be_bytes)].concat(),
            &latin,
            &packed(content.as_bytes()),
        ] {
            assert_eq!(text(bytes).as_deref(), Ok(content), "{bytes:?}");
        }
        let remark = decode(&latin[..], &Options::default())
            .expect("a text")
            .remark;
        assert!(remark.is_some_and(|remark| remark.contains("line 1")));
        let explicit = decode(&latin[..], &encoding("latin1")).expect("a text");
        assert_eq!((&*explicit.text, explicit.remark), (content, None));
    }

    #[test]
    fn binary_formats_are_named() {
        let cyrillic = "Лодка вышла на рассвете, люди вышли".chars();
        let cyrillic: Vec<u8> = cyrillic
            .map(|c| match c as u32 {
                ascii @ ..0x80 => ascii as u8,
                letter => (letter - 0x410 + 0xc0) as u8,
            })
            .collect();
        for (bytes, fragment) in [
            (
                &b"PK\x03\x04 [Content_Types].xml xl/workbook.xml"[..],
                "is a workbook",
            ),
            (b"PK\x03\x04 a.csv", "is a zip archive"),
            (b"PAR1", "is a Parquet file"),
            (b"a\nb\0c", "line 2: a zero byte"),
            ("é\n".as_bytes(), ""),
            (b"\xc3\xa9\n\xe9", "line 2: not valid UTF-8, though"),
            (&cyrillic, "line 1: not valid UTF-8; it may be windows-1251"),
            (&packed(b"%PDF"), "is a PDF"),
            (b"\x1f\x8b\x08rest", "damaged"),
        ] {
            match text(bytes) {
                Ok(_) => assert!(fragment.is_empty(), "{fragment}"),
                Err(problem) => assert!(
                    problem.contains(fragment) && !fragment.is_empty(),
                    "{problem}"
                ),
            }
        }
        assert!(decode(&b"a"[..], &encoding("utf-9")).is_err());
    }

    #[test]
    fn lines_end_as_on_any_system() {
        for text in ["a\nb\n\nc", "a\r\nb\r\n\r\nc", "a\rb\r\rc"] {
            let lines: Vec<_> = lines(text).collect();
            assert_eq!(lines, [(1, "a"), (2, "b"), (3, ""), (4, "c")]);
        }
    }
}
