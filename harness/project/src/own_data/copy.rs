//! The cached copy of a user's data. It is streamed, so a large table is never in memory as text.

use std::fs::{self, File, Permissions};
use std::io::{self, Seek as _, Write};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use kit_files::table::write_csv;

/// Converted data: CSV below a header line.
#[derive(Debug, PartialEq)]
pub(super) enum Csv {
    Text(String),
    /// The header and the columns.
    Columns(String, Vec<Vec<f64>>),
}

/// CSV in an unnamed file, which disappears if the process is killed.
pub(super) struct StagedCsv {
    file: File,
    pub(super) rows: usize,
    pub(super) columns: usize,
}

impl Csv {
    pub(super) fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Text(text) => out.write_all(text.as_bytes()),
            Self::Columns(header, columns) => write_csv(header, columns, out),
        }
    }

    /// Writes the CSV to an unnamed file in `folder`, and adds its bytes to `hasher`.
    pub(super) fn stage(self, folder: &Path, hasher: &mut blake3::Hasher) -> io::Result<StagedCsv> {
        fs::create_dir_all(folder)?;
        let mut file = tempfile::tempfile_in(folder)?;
        self.write(&mut file)?;
        file.rewind()?;
        hasher.update_reader(&file)?;

        let (rows, columns) = match self {
            Self::Text(text) => {
                let header = text.lines().next().unwrap_or_default();
                (text.lines().count() - 1, header.split(',').count())
            }
            Self::Columns(_, columns) => (columns.first().map_or(0, Vec::len), columns.len()),
        };
        Ok(StagedCsv {
            file,
            rows,
            columns,
        })
    }
}

impl StagedCsv {
    /// Puts the CSV at `folder/name` atomically, unless it is there already.
    pub(super) fn save(&self, folder: &Path, name: &str) -> io::Result<()> {
        let path = folder.join(name);
        let mut source = &self.file;
        if let Ok(existing) = File::open(&path)
            && digest(&existing)? == digest(source)?
        {
            return Ok(());
        }

        let mut copy = tempfile::Builder::new()
            .permissions(Permissions::from_mode(0o666))
            .tempfile_in(folder)?;
        source.rewind()?;
        io::copy(&mut source, copy.as_file_mut())?;
        copy.as_file().sync_all()?;
        copy.persist(path)?;
        Ok(())
    }
}

fn digest(mut file: &File) -> io::Result<blake3::Hash> {
    file.rewind()?;
    Ok(blake3::Hasher::new().update_reader(file)?.finalize())
}
