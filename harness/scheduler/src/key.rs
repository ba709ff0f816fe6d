//! Cache keys, which cover everything that a cell's result depends on.

use std::fmt;
use std::sync::LazyLock;

use blake3::hazmat::{ContextKey, HasherExt as _, hash_derive_key_context};
use harness_core::{Axes, user_file};
use serde::{Deserialize, Serialize};

/// Digests and descriptions of what the running program was built from. They are computed at build
/// time.
#[derive(Clone, Copy, Debug)]
pub struct BuildFacts {
    /// The digests of each paper's code.
    pub papers: &'static [PaperFacts],
    /// A digest of the readers for files named by axes.
    pub files: &'static str,
    /// The compiler's version.
    pub toolchain: &'static str,
    /// The profile and the compiler's flags.
    pub profile: &'static str,
    /// The target triple.
    pub target: &'static str,
    /// The record of the compiled sources, which `harness-compiled` writes; empty if there is none. It enters no key.
    pub record: &'static str,
}

/// The digests of the code on which one paper's cells depend.
#[derive(Clone, Copy, Debug)]
pub struct PaperFacts {
    /// The paper's slug.
    pub slug: &'static str,
    /// A digest of its own sources.
    pub sources: &'static str,
    /// A digest of the sources that it shares with other papers.
    pub shared: &'static str,
    /// A digest of its registry dependencies.
    pub packages: &'static str,
}

/// The worker protocol, which replaces the shared sources for papers run by external
/// programs.
pub const PROTOCOL: &str = "worker protocol 1";

impl PaperFacts {
    /// Returns whether an external worker runs the cells, in which case this program's build is
    /// irrelevant.
    fn is_external(&self) -> bool {
        self.shared == PROTOCOL
    }

    /// The placeholder for a paper without build facts.
    pub(crate) const UNSTATED: Self = Self {
        slug: "",
        sources: "unstated",
        shared: "unstated",
        packages: "unstated",
    };
}

impl BuildFacts {
    /// Placeholder facts for tests. Earlier results cannot be validated against them, so an engine
    /// with these facts caches results only for its own lifetime.
    pub const UNSTATED: Self = Self {
        papers: &[],
        files: "unstated",
        toolchain: "unstated",
        profile: "unstated",
        target: "unstated",
        record: "",
    };

    /// Returns the facts of a paper.
    pub fn of_paper(&self, slug: &str) -> Option<&PaperFacts> {
        self.papers.iter().find(|paper| paper.slug == slug)
    }

    /// Returns whether there are no facts for any compiled-in paper.
    pub fn is_unstated(&self) -> bool {
        self.papers.iter().all(PaperFacts::is_external)
    }
}

/// A component of the cache key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    /// The paper, experiment, axis values and replicate. Also the name of the code that the
    /// experiment `runs`, if it differs from the experiment's own.
    Parameters,
    /// The steps at which curves are recorded.
    Schedule,
    /// The root seed and the paths of all random streams.
    Seeds,
    /// The digests and shapes of the datasets read.
    Datasets,
    /// The paper's own sources.
    PaperSources,
    /// The sources shared with other papers.
    SharedSources,
    /// The versions and features of registry dependencies.
    Packages,
    /// The compiler.
    Toolchain,
    /// The profile and the compiler's flags.
    Profile,
}

impl Component {
    /// All components, in the order in which they enter the key.
    pub const ALL: [Self; 9] = [
        Self::Parameters,
        Self::Schedule,
        Self::Seeds,
        Self::Datasets,
        Self::PaperSources,
        Self::SharedSources,
        Self::Packages,
        Self::Toolchain,
        Self::Profile,
    ];

    /// Returns whether the component describes the build rather than the cell.
    pub(crate) const fn describes_build(self) -> bool {
        self as usize >= Self::PaperSources as usize
    }

    /// Returns the name used in messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Parameters => "parameters",
            Self::Schedule => "recording schedule",
            Self::Seeds => "seed paths",
            Self::Datasets => "datasets",
            Self::PaperSources => "the paper's sources",
            Self::SharedSources => "shared sources",
            Self::Packages => "packages",
            Self::Toolchain => "toolchain",
            Self::Profile => "profile and flags",
        }
    }
}

impl fmt::Display for Component {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The digest of one component's content.
pub type Digest = [u8; 32];

/// Hashes strings with length prefixes, so that different lists never yield the same bytes.
pub fn digest<'a>(texts: impl IntoIterator<Item = &'a str>) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for text in texts {
        hasher.update(&(text.len() as u64).to_le_bytes());
        hasher.update(text.as_bytes());
    }
    *hasher.finalize().as_bytes()
}

/// Returns a digest of the user files that axes name as `file:PATH` and of their readers, or `None`
/// if there are no such files.
pub(crate) fn named_files(axes: &Axes, readers: Option<&str>) -> Option<Digest> {
    let mut contents = Vec::new();
    for (name, value) in axes.iter() {
        if let Some(path) = value.as_text().and_then(|text| text.strip_prefix("file:")) {
            // The cell reads these very bytes.
            let content = match user_file::bytes(kit_files::axis::path_of(path)) {
                Ok(bytes) => blake3::hash(&bytes).to_string(),
                // The cell itself reports the error, and failed cells are never cached.
                Err(_) => "unreadable".to_owned(),
            };
            contents.extend([name.to_owned(), content]);
        }
    }

    if contents.is_empty() {
        return None;
    }
    Some(digest(contents.iter().map(String::as_str).chain(readers)))
}

/// Returns a 64-bit digest, short enough to store in every record.
pub fn short_digest<'a>(texts: impl IntoIterator<Item = &'a str>) -> u64 {
    u64::from_le_bytes(first_eight(&digest(texts)))
}

pub(crate) fn first_eight(digest: &Digest) -> [u8; 8] {
    std::array::from_fn(|index| digest[index])
}

/// The digests from which one cell's key is computed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct KeyDigests {
    /// In the order of [`Component::ALL`].
    components: [Digest; Component::ALL.len()],
    /// The processor, for a paper with native arithmetic. It is no component, so results that differ in nothing else
    /// have different keys and equal [`KeyParts`].
    pub(crate) processor: Option<Digest>,
}

impl KeyDigests {
    /// Sets the build components, which all cells of a paper share. The caller sets the rest.
    pub(crate) fn of_build(build: &BuildFacts, paper: &PaperFacts) -> Self {
        let (toolchain, profile) = if paper.is_external() {
            ("", "")
        } else {
            (build.toolchain, build.profile)
        };

        let mut shared = Self::default();
        for (component, text) in [
            (Component::PaperSources, paper.sources),
            (Component::SharedSources, paper.shared),
            (Component::Packages, paper.packages),
            (Component::Toolchain, toolchain),
            (Component::Profile, profile),
        ] {
            shared.set(component, digest([text]));
        }
        shared
    }

    pub(crate) const fn set(&mut self, component: Component, digest: Digest) {
        self.components[component as usize] = digest;
    }

    /// Returns the cache key: a hash of all components with their names.
    pub(crate) fn key(&self) -> Key {
        static CONTEXT: LazyLock<ContextKey> =
            LazyLock::new(|| hash_derive_key_context("optimisation-claims store key v1"));

        // One update of the hasher is much cheaper than one for each piece.
        let mut bytes = Vec::with_capacity(512);
        for (component, digest) in Component::ALL.iter().zip(&self.components) {
            bytes.extend_from_slice(component.name().as_bytes());
            bytes.push(0);
            bytes.extend_from_slice(digest);
        }
        if let Some(processor) = &self.processor {
            bytes.extend_from_slice(processor);
        }
        let mut hasher = blake3::Hasher::new_from_context_key(&CONTEXT);
        Key(*hasher.update(&bytes).finalize().as_bytes())
    }

    /// Returns the truncated digests, which are stored with a result to explain later cache misses.
    pub(crate) fn parts(&self) -> KeyParts {
        KeyParts(self.components.map(|digest| first_eight(&digest)))
    }
}

/// The cache key of a cell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key(pub(crate) [u8; 32]);

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Key({})", &self.to_string()[..12])
    }
}

/// The first eight bytes of every component's digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyParts([[u8; 8]; Component::ALL.len()]);

impl KeyParts {
    /// Returns the components that describe the cell rather than the build, in the order of
    /// [`Component::ALL`].
    pub(crate) const fn of_cell(&self) -> [[u8; 8]; 4] {
        let [parameters, schedule, seeds, datasets, ..] = self.0;
        [parameters, schedule, seeds, datasets]
    }

    /// Returns the components in which two keys differ.
    pub fn differences(&self, other: &Self) -> Vec<Component> {
        Component::ALL
            .into_iter()
            .filter(|component| self.0[*component as usize] != other.0[*component as usize])
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use harness_testkit::tempfile::tempdir;

    use super::*;

    #[test]
    fn every_component_changes_the_key_and_is_named() {
        let plain = KeyDigests::default();
        for component in Component::ALL {
            let mut changed = plain;
            changed.set(component, digest(["changed"]));
            assert_ne!(changed.key(), plain.key(), "{component}");
            assert_eq!(changed.parts().differences(&plain.parts()), [component]);
        }
    }

    #[test]
    fn a_user_file_is_keyed_by_its_content() {
        let files = user_file::FileScope::default().enter();
        let folder = tempdir().expect("a folder");
        let digest = |name: &str, content: &str| {
            let path = folder.path().join(name);
            std::fs::write(&path, content).expect("a writable folder");
            let axes = Axes::new().with("data", format!("file:{}", path.display()));
            named_files(&axes.with("n", 3), Some("reader"))
        };
        let absent = Axes::new().with("data", "file:no/such");
        let of_other = named_files(&absent, Some("other"));
        assert_ne!(named_files(&absent, Some("reader")), of_other);
        let absent = named_files(&absent, Some("reader"));
        let first = digest("first", "1,2");
        assert!(absent != first && first.is_some());
        assert_eq!(first, digest("second", "1,2"));
        assert_ne!(first, digest("third", "1,3"));
        // A file is read only once, so the key and the cell see the same contents.
        assert_eq!(first, digest("first", "1,3"));
        drop(files);
        assert_ne!(first, digest("first", "1,3"));
        assert_eq!(
            named_files(&Axes::new().with("data", "iris"), Some("reader")),
            None
        );
    }

    #[test]
    fn texts_do_not_run_together() {
        assert_ne!(digest(["ab", "c"]), digest(["a", "bc"]));
        assert_ne!(digest(["a"]), digest(["a", ""]));
    }
}
