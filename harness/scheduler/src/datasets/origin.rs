//! The download source of an optional dataset: the `[fetch]` table of its `meta.toml`.

use http::Uri;
use serde::Deserialize;

/// A download source, with the expected digest and size.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Origin {
    /// A published package; either this or `url` is given.
    #[serde(default)]
    pub package: Option<Package>,
    /// A public URL, `https://` only.
    #[serde(default)]
    pub url: Option<String>,
    /// The SHA-256 of the download, as 64 hexadecimal digits.
    pub sha256: String,
    /// The size of the download in bytes.
    pub bytes: u64,
    /// The archive format; `None` for a plain file.
    #[serde(default)]
    pub archive: Option<Archive>,
    /// The maximum unpacked size in bytes; required for archives.
    #[serde(default)]
    pub unpacked_bytes: Option<u64>,
}

/// A package that is downloaded with its registry's own client.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Package {
    /// The client.
    pub manager: Manager,
    /// The package's name.
    pub name: String,
    /// Its exact version.
    pub version: String,
}

/// A package client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Manager {
    /// `npm pack NAME@VERSION`.
    Npm,
    /// `pip download --no-deps NAME==VERSION`, wheels only.
    Pip,
}

/// An archive or compression format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Archive {
    /// A zip archive, such as a wheel.
    #[serde(rename = "zip")]
    Zip,
    /// A tar archive compressed by gzip.
    #[serde(rename = "tar.gz")]
    TarGz,
    /// One file compressed by gzip.
    #[serde(rename = "gz")]
    Gz,
    /// One file compressed by bzip2.
    #[serde(rename = "bz2")]
    Bz2,
}

impl Archive {
    /// Returns whether the format holds named files.
    pub(crate) fn has_members(self) -> bool {
        matches!(self, Self::Zip | Self::TarGz)
    }
}

impl Origin {
    /// Returns the first validation error, if any.
    pub(super) fn problem(&self) -> Option<String> {
        match (&self.package, &self.url) {
            (Some(package), None) => {
                if let Some(problem) = package.problem() {
                    return Some(problem);
                }
            }
            (None, Some(url)) if !is_allowed(url) => {
                return Some(format!("`url = \"{url}\"` does not begin with https://"));
            }
            (None, Some(_)) => {}
            _ => return Some("`[fetch]` needs either `package` or `url`".to_owned()),
        }

        if !is_sha256(&self.sha256) {
            return Some("`[fetch]`: `sha256` must be 64 digits of 0-9 and a-f".to_owned());
        }
        if self.archive.is_some() != self.unpacked_bytes.is_some() {
            return Some("`archive` and `unpacked-bytes` go together".to_owned());
        }
        None
    }
}

impl Package {
    /// Validates the name and version. They become command-line arguments, so they must not parse as an option, a
    /// path or another download source.
    fn problem(&self) -> Option<String> {
        let is_valid_name = if self.manager == Manager::Npm
            && let Some(scoped) = self.name.strip_prefix('@')
            && let Some((scope, name)) = scoped.split_once('/')
        {
            is_plain(scope, b"-._") && is_plain(name, b"-._")
        } else {
            is_plain(&self.name, b"-._")
        };

        if !is_valid_name {
            return Some(format!(
                "`{}` is not the name of a package of a registry",
                self.name
            ));
        }
        if !is_plain(&self.version, b"-._+!") {
            return Some(format!(
                "`{}` is not the version of a package",
                self.version
            ));
        }
        None
    }
}

/// Returns whether a text starts with a letter or digit, and has only these and the given punctuation.
fn is_plain(text: &str, punctuation: &[u8]) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || punctuation.contains(&byte))
}

/// Returns whether a URL may be fetched. It must use TLS, except on the loopback interface, which the tests use.
pub(crate) fn is_allowed(url: &str) -> bool {
    url.parse::<Uri>().is_ok_and(|uri| {
        (uri.scheme_str() == Some("https") && uri.host().is_some()) || is_loopback(&uri)
    })
}

/// Returns whether a URL is plain HTTP to a numeric loopback address. Host names do not count, because they depend
/// on name resolution.
pub(crate) fn is_loopback(uri: &Uri) -> bool {
    uri.scheme_str() == Some("http") && uri.host() == Some("127.0.0.1")
}

pub(super) fn is_sha256(digits: &str) -> bool {
    digits.len() == 64
        && digits
            .bytes()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}
