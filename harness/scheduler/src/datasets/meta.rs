//! `meta.toml`: a dataset's source, licence and file layout.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::origin::{Archive, Origin, is_sha256};

/// The columns of word counts: document, term, count and class.
pub(super) const WORD_COUNT_COLUMNS: usize = 4;

/// A whole `meta.toml`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Meta {
    /// The name of its folder.
    pub name: String,
    /// The display name.
    pub title: String,
    /// The origin of the files.
    pub source: String,
    /// The terms of use.
    pub licence: String,
    /// The reference to cite.
    pub citation: String,
    /// Whether its files may be absent; cells that read it are then skipped.
    #[serde(default)]
    pub optional: bool,
    /// Instructions for obtaining optional data that cannot be downloaded.
    #[serde(default)]
    pub remedy: Option<String>,
    /// The download source of optional data.
    #[serde(default)]
    pub fetch: Option<Origin>,
    /// The files, which are concatenated into one table.
    pub files: Vec<DataFile>,
}

/// One file of a dataset.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct DataFile {
    /// Its name in the dataset's folder.
    pub path: String,
    /// Its path inside the downloaded archive; `path` by default.
    #[serde(default)]
    pub member: Option<String>,
    /// Its SHA-256 as 64 hexadecimal digits, which only optional data may omit. For a folder, the SHA-256 of the
    /// `sha256sum` output for its files, sorted by name.
    #[serde(default)]
    pub sha256: Option<String>,
    /// The file format.
    pub format: Format,
    /// The label of all its rows, if the file has no label column.
    #[serde(default)]
    pub label: Option<u32>,
    /// The number of rows.
    pub rows: usize,
    /// The number of columns, including the label.
    pub columns: usize,
}

/// The format of a data file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Format {
    /// Comma-separated numbers after one header line, which is skipped.
    #[serde(rename = "csv")]
    Csv,
    /// Comma-separated numbers without a header, compressed by gzip.
    #[serde(rename = "csv.gz")]
    CsvGz,
    /// A JSON object whose only key `data` is a flat list of numbers, row by row.
    #[serde(rename = "json")]
    Json,
    /// A folder with one folder of text files for each class: read as word counts in coordinate
    /// form, (document, term, count, class).
    #[serde(rename = "documents")]
    Documents,
    /// A table in any format that `--data` accepts, with the class last. Class names are numbered. The image files
    /// of an `[idx]` table are also listed with this format.
    #[serde(rename = "table")]
    Table,
    /// Labelled texts in a folder or a table. Read as word counts like `Documents`, but in any script.
    #[serde(rename = "texts")]
    Texts,
}

impl Format {
    /// Returns whether this format's reader is outside the cache key, so that the key must cover the parsed numbers
    /// instead.
    pub(super) const fn has_external_reader(self) -> bool {
        matches!(self, Self::Table | Self::Texts)
    }

    const fn is_word_counts(self) -> bool {
        matches!(self, Self::Documents | Self::Texts)
    }
}

impl Meta {
    /// Parses and validates a `meta.toml`. `name` is the name of its folder.
    pub(crate) fn parse(name: &str, text: &str) -> Result<Self, String> {
        let meta: Self = toml::from_str(text).map_err(|error| error.to_string())?;
        meta.validate(name)?;
        Ok(meta)
    }

    pub(super) fn validate(&self, name: &str) -> Result<(), String> {
        if self.name != name {
            return Err(format!(
                "says `name = \"{}\"` in the folder `{name}`",
                self.name
            ));
        }
        let Some(first) = self.files.first() else {
            return Err("`files` is empty".to_owned());
        };
        self.validate_origin()?;

        let mut paths = BTreeSet::new();
        for file in &self.files {
            let path = &file.path;
            if !paths.insert(path.to_lowercase()) {
                return Err(format!("`{path}` appears twice in `files`"));
            }
            if file.rows == 0 || file.columns == 0 || file.columns != first.columns {
                return Err(format!(
                    "`{path}`: rows and columns must be positive and columns equal in all files"
                ));
            }
            file.check(self.optional, self.has_members())
                .map_err(|problem| format!("`{path}`{problem}"))?;
        }
        Ok(())
    }

    /// Checks that optional data, and no other, says where it comes from.
    fn validate_origin(&self) -> Result<(), String> {
        let Some(origin) = &self.fetch else {
            if self.optional && self.remedy.is_none() {
                return Err("optional data needs a `remedy` or a `[fetch]` table".to_owned());
            }
            return Ok(());
        };

        if let Some(problem) = origin.problem() {
            return Err(problem);
        }
        if !self.optional {
            return Err("only optional data is fetched; add `optional = true`".to_owned());
        }
        if !self.has_members() && self.files.len() > 1 {
            return Err("the download is one file, so `files` must have one entry".to_owned());
        }
        Ok(())
    }

    /// Returns whether the download is an archive of named files.
    fn has_members(&self) -> bool {
        self.fetch
            .as_ref()
            .and_then(|origin| origin.archive)
            .is_some_and(Archive::has_members)
    }

    /// Returns the total number of rows.
    pub fn rows(&self) -> usize {
        self.files.iter().map(|file| file.rows).sum()
    }

    /// Returns the number of columns, including the label.
    pub fn columns(&self) -> usize {
        self.files.first().map_or(0, |file| file.columns)
    }

    /// Returns instructions for restoring the files.
    pub fn remedy(&self) -> String {
        let name = &self.name;
        match &self.remedy {
            Some(remedy) => remedy.clone(),
            None if self.fetch.is_some() => {
                format!("fetch it with `cargo reproduce data fetch {name}`")
            }
            None => format!("restore it with `git checkout -- datasets/{name}`"),
        }
    }
}

impl DataFile {
    /// Returns the file's path inside the downloaded archive.
    pub(crate) fn member(&self) -> &str {
        self.member.as_deref().unwrap_or(&self.path)
    }

    /// Validates the entry. An error is a phrase that follows the file's name.
    pub(super) fn check(&self, optional: bool, has_members: bool) -> Result<(), String> {
        let path = &self.path;
        let format = self.format;
        // Names with a leading dot are reserved for auxiliary files.
        if path.contains(['/', '\\', ':']) || path.starts_with('.') || path == "meta.toml" {
            return Err(" is not a file of this folder".to_owned());
        }

        match &self.sha256 {
            Some(digits) if !is_sha256(digits) => {
                return Err(": `sha256` must be 64 digits of 0-9 and a-f".to_owned());
            }
            None if !optional || format.is_word_counts() => {
                return Err(" needs its `sha256`".to_owned());
            }
            _ => {}
        }

        if self.member.is_some() && !has_members {
            return Err(": `member` needs `archive = \"zip\"` or `\"tar.gz\"`".to_owned());
        }
        if self.label.is_some() && format != Format::Json {
            return Err(": `label` is for `format = \"json\"`".to_owned());
        }
        if format.is_word_counts() && self.columns != WORD_COUNT_COLUMNS {
            return Err(": texts have 4 columns: document, term, count, class".to_owned());
        }
        Ok(())
    }
}
