//! The index's description of one segment.

use std::fs::{File, Metadata};
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use super::rows::Rows;
use crate::store::record::{ORIGIN, SCHEMA, origin_text};
use crate::store::scan::{Damage, scan};

/// Identifies one state of a segment's file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stamp {
    pub(super) name: String,
    pub(super) length: u64,
    modified: Option<SystemTime>,
}

/// The facts that a scan of a segment gives besides its rows.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Contents {
    pub(super) has_results: bool,
    /// Each origin, with the offset from which it applies.
    pub(super) origins: Vec<(u64, String)>,
    pub(super) damages: Vec<Damage>,
}

impl Contents {
    /// Notes a result with this origin at an offset beyond all earlier ones.
    pub(super) fn add_result(&mut self, offset: u64, origin: &str) {
        self.has_results = true;
        if self.origins.last().is_none_or(|(_, last)| last != origin) {
            self.origins.push((offset, origin.to_owned()));
        }
    }
}

#[derive(Debug)]
pub(super) struct Segment {
    pub(super) path: PathBuf,
    pub(super) stamp: Stamp,
    pub(super) contents: Contents,
}

impl Segment {
    /// Describes a segment that has not been scanned. Without metadata, it matches no index file.
    pub(super) fn new(path: &Path, metadata: Option<&Metadata>) -> Self {
        let name = path.file_name().unwrap_or_default();
        Self {
            path: path.to_owned(),
            stamp: Stamp {
                name: name.to_string_lossy().into_owned(),
                length: metadata.map_or(0, Metadata::len),
                modified: metadata.and_then(|metadata| metadata.modified().ok()),
            },
            contents: Contents::default(),
        }
    }

    /// Reads and verifies every record, and adds its rows under the segment's `number`.
    pub(super) fn scan(&self, number: u32, rows: &mut Rows) -> io::Result<Contents> {
        let mut contents = Contents::default();
        let mut origin = String::new();
        let file = File::open(&self.path)?;
        let damages = scan(&self.path, &file, |offset, header, record| {
            match header.schema {
                SCHEMA => {
                    contents.add_result(offset, &origin);
                    rows.add(number, offset, header, record);
                }
                ORIGIN => origin = origin_text(record),
                // Records of other schemas belong to other versions.
                _ => {}
            }
        })?;
        Ok(Contents {
            damages,
            ..contents
        })
    }
}
