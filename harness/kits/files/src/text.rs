//! Decodes a file to text: unpacks gzip, and converts its encoding to UTF-8.

use std::borrow::Cow;
use std::io::{self, Read as _};

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};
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

/// The text of a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Text<'a> {
    /// The content, without a byte-order mark.
    pub text: Cow<'a, str>,
    /// A note for the user if the encoding was guessed.
    pub remark: Option<String>,
}

/// Decodes a file, which may be gzipped.
///
/// # Errors
/// A binary format, bytes that are invalid in the file's encoding, or more than 2 GiB after unpacking.
pub fn decode<'a>(bytes: &'a [u8], options: &Options) -> Result<Text<'a>, String> {
    if !bytes.starts_with(GZIP) {
        return decode_unpacked(bytes, options);
    }

    let unpacked = gunzip(bytes)?;
    let Text { text, remark } = decode_unpacked(&unpacked, options)?;
    check_memory("a copy of its text", text.len(), 1)?;
    let text = Cow::Owned(text.into_owned());
    Ok(Text { text, remark })
}

/// Decodes what a program printed. That may include stray bytes, each of which becomes U+FFFD.
pub fn decode_printed(bytes: &[u8]) -> Cow<'_, str> {
    encoding_of(bytes).decode(bytes).0
}

fn decode_unpacked<'a>(bytes: &'a [u8], options: &Options) -> Result<Text<'a>, String> {
    if let Some(problem) = formats::binary(bytes) {
        return Err(problem.to_owned());
    }
    let encoding = match &options.encoding {
        Some(name) => Encoding::for_label(name.as_bytes())
            .ok_or_else(|| format!("unknown encoding `{}`", excerpt(name)))?,
        None => encoding_of(bytes),
    };
    if encoding != UTF_8 {
        check_memory("converting it to UTF-8", bytes.len(), 2)?;
    }

    let (text, encoding, is_damaged) = encoding.decode(bytes);
    let name = encoding.name();
    let line_of = |offset: usize| lines(&text[..offset]).count();
    if let Some(offset) = text.find('\0') {
        return Err(format!(
            "line {}: a zero byte, so this is no text, or UTF-16 without a byte-order mark; save it as UTF-8{}",
            line_of(offset),
            options.or_option("pass `encoding=utf-16le` or `encoding=utf-16be`")
        ));
    }
    if is_damaged {
        return Err(format!(
            "line {}: not valid {name}; correct the file and save it as UTF-8{}",
            line_of(text.find(char::REPLACEMENT_CHARACTER).unwrap_or_default()),
            options.or_option("name its encoding with `encoding=NAME`")
        ));
    }

    let is_guessed = options.encoding.is_none() && encoding.output_encoding() != UTF_8;
    let remark = is_guessed.then(|| format!("read as {name}"));
    Ok(Text { text, remark })
}

/// Returns the encoding that a byte-order mark names, or else the likeliest.
fn encoding_of(bytes: &[u8]) -> &'static Encoding {
    if let Some((encoding, _)) = Encoding::for_bom(bytes) {
        return encoding;
    }
    // Text that is partly UTF-8 is damaged. Another encoding would spell its names in two ways.
    if bytes.is_ascii() || bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii()) {
        return UTF_8;
    }

    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    detector.guess(None, Utf8Detection::Deny)
}

/// Returns the lines with their numbers from 1. LF, CRLF and CR all end a line.
pub fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text
        .split('\n')
        .flat_map(|line| line.strip_suffix('\r').unwrap_or(line).split('\r'));
    (1..).zip(lines)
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
            &[&b"\xff\xfe"[..], &little].concat(),
            &[&b"\xfe\xff"[..], &utf16(u16::to_be_bytes)].concat(),
            &latin,
            &packed(content.as_bytes()),
        ] {
            assert_eq!(text(bytes).as_deref(), Ok(content), "{bytes:?}");
        }
        let remark = decode(&latin, &Options::default()).expect("a text").remark;
        assert!(remark.is_some_and(|remark| remark.contains("windows-1252")));
        let explicit = decode(&latin, &encoding("latin1")).expect("a text");
        assert_eq!((&*explicit.text, explicit.remark), (content, None));

        assert!(text(&little).is_err_and(|why| why.contains("UTF-16 without a byte-order mark")));
        assert_eq!(
            decode(&little, &encoding("utf-16le")).expect("a text").text,
            content
        );
    }

    #[test]
    fn damaged_text_is_refused_unless_a_program_printed_it() {
        let lone_surrogate = b"\xff\xfea\0\n\0b\0\0\xd8\n\0";
        let cut_off = b"\xff\xfea\0\n\0b";
        for bytes in [&lone_surrogate[..], cut_off] {
            assert!(text(bytes).is_err_and(|why| why.starts_with("line 2: not valid UTF-16LE")));
        }

        let mixed = b"\xe9\n\xc3\xa9";
        assert!(text(mixed).is_err_and(|why| why.starts_with("line 1: not valid UTF-8")));
        assert_eq!(decode_printed(mixed), "\u{fffd}\né");
        assert_eq!(decode_printed(b"pr\xe9cision: 1"), "précision: 1");
    }

    #[test]
    fn binary_formats_are_named() {
        for (bytes, fragment) in [
            (
                &b"PK\x03\x04 [Content_Types].xml xl/workbook.xml"[..],
                "is a workbook",
            ),
            (b"PK\x03\x04 a.csv", "is a zip archive"),
            (b"PAR1", "is a Parquet file"),
            (b"a\nb\0c", "line 2: a zero byte"),
            ("é\n".as_bytes(), ""),
            (b"\xc3\xa9\n\xe9", "line 2: not valid UTF-8"),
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
        assert!(decode(b"a", &encoding("utf-9")).is_err());
    }

    #[test]
    fn lines_end_as_on_any_system() {
        for text in ["a\nb\n\nc", "a\r\nb\r\n\r\nc", "a\rb\r\rc"] {
            let lines: Vec<_> = lines(text).collect();
            assert_eq!(lines, [(1, "a"), (2, "b"), (3, ""), (4, "c")]);
        }
    }
}
