//! The key under which a finished cell is kept: everything that its result depends on.

use std::fmt;

use harness_core::{Axes, user_file};
use serde::{Deserialize, Serialize};

/// What the running program was built from, as digests or plain words. Computed when the command
/// is built, never read at run time.
#[derive(Clone, Copy, Debug)]
pub struct BuildFacts {
    /// What each paper's cells are made from.
    pub papers: &'static [PaperFacts],
    /// A digest of what reads the files that axes name.
    pub files: &'static str,
    /// The compiler's version.
    pub toolchain: &'static str,
    /// The profile and the compiler's flags.
    pub profile: &'static str,
    /// The target triple.
    pub target: &'static str,
}

/// What one paper's cells are made from.
#[derive(Clone, Copy, Debug)]
pub struct PaperFacts {
    /// The paper.
    pub slug: &'static str,
    /// A digest of its own sources.
    pub sources: &'static str,
    /// A digest of the sources that it shares with other papers.
    pub shared: &'static str,
    /// A digest of the packages of registries that it reaches.
    pub packages: &'static str,
}

/// What papers share whose cells are run by programs of their own: how these are asked.
pub(crate) const PROTOCOL: &str = "worker protocol 1";

impl PaperFacts {
    /// Whether a program of the paper's own runs its cells, so that it does not matter how this one was
    /// built.
    fn is_of_program(&self) -> bool {
        self.shared == PROTOCOL
    }

    /// What keys hold of a paper of which nothing is said.
    pub(crate) const UNSTATED: Self = Self {
        slug: "",
        sources: "unstated",
        shared: "unstated",
        packages: "unstated",
    };
}

impl BuildFacts {
    /// Says nothing about the program: for tests. Nobody can tell whether a result of yesterday is
    /// still right, so an engine with these facts keeps results for as long as it lives.
    pub const UNSTATED: Self = Self {
        papers: &[],
        files: "unstated",
        toolchain: "unstated",
        profile: "unstated",
        target: "unstated",
    };

    /// What is said of a paper.
    pub fn of_paper(&self, slug: &str) -> Option<&PaperFacts> {
        self.papers.iter().find(|paper| paper.slug == slug)
    }

    /// Whether nothing is said of any paper that is compiled into the program.
    pub fn is_unstated(&self) -> bool {
        self.papers.iter().all(PaperFacts::is_of_program)
    }
}

/// One of the things that a result depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    /// Paper, experiment, axis values and replicate; where a program of the paper's own is told to run
    /// code of another name than the experiment's, that name.
    Parameters,
    /// The steps at which curves are recorded.
    Schedule,
    /// The root seed and the paths of all random streams.
    Seeds,
    /// The digests and shapes of the data sets read.
    Datasets,
    /// The paper's own sources.
    PaperSources,
    /// The sources that it shares with other papers.
    SharedSources,
    /// Versions and features of the packages that it reaches.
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

    /// Whether it is a matter of the program, not of the cell.
    pub(crate) const fn is_of_build(self) -> bool {
        self as usize >= Self::PaperSources as usize
    }

    /// What it is called in messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Parameters => "parameters",
            Self::Schedule => "recording schedule",
            Self::Seeds => "seed paths",
            Self::Datasets => "data sets",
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
pub(crate) type Digest = [u8; 32];

/// Hashes texts so that no two lists of them run together to the same bytes.
pub(crate) fn digest<'a>(texts: impl IntoIterator<Item = &'a str>) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for text in texts {
        hasher.update(&(text.len() as u64).to_le_bytes());
        hasher.update(text.as_bytes());
    }
    *hasher.finalize().as_bytes()
}

/// A digest of the files that axes name as `file:PATH`, the user's own data, and of what reads them; `None`
/// if there are none.
pub(crate) fn named_files(axes: &Axes, readers: Option<&str>) -> Option<Digest> {
    let mut contents = Vec::new();
    for (name, value) in axes.iter() {
        if let Some(path) = value.as_text().and_then(|text| text.strip_prefix("file:")) {
            // The cell reads these very bytes.
            let content = user_file::bytes(kit_files::axis::path_of(path));
            let content = content.map(|bytes| blake3::hash(&bytes).to_string());
            contents.push(name.to_owned());
            // The cell will say what is wrong; a failed cell is never stored.
            contents.push(content.unwrap_or_else(|_| "unreadable".to_owned()));
        }
    }
    (!contents.is_empty()).then(|| {
        let contents = contents.iter().map(String::as_str);
        digest(contents.chain(readers))
    })
}

/// A digest of texts that is short enough to stand in every record.
pub(crate) fn short_digest<'a>(texts: impl IntoIterator<Item = &'a str>) -> u64 {
    u64::from_le_bytes(first_eight(&digest(texts)))
}

fn first_eight(digest: &Digest) -> [u8; 8] {
    let mut short = [0; 8];
    short.copy_from_slice(&digest[..8]);
    short
}

/// The digests of all components of one cell, in the order of [`Component::ALL`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ingredients([Digest; Component::ALL.len()]);

impl Ingredients {
    /// What all cells of a paper share: how the program was built. The rest is still to be set.
    pub(crate) fn of_build(build: &BuildFacts, paper: &PaperFacts) -> Self {
        let mut shared = Self::default();
        let (toolchain, profile) = if paper.is_of_program() {
            ("", "")
        } else {
            (build.toolchain, build.profile)
        };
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
        self.0[component as usize] = digest;
    }

    /// The key: a hash over all components with their names.
    pub(crate) fn key(&self) -> Key {
        let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims store key v1");
        for (component, digest) in Component::ALL.iter().zip(&self.0) {
            hasher.update(component.name().as_bytes());
            hasher.update(&[0]);
            hasher.update(digest);
        }
        Key(*hasher.finalize().as_bytes())
    }

    /// What is kept beside a result so that a later difference can be named.
    pub(crate) fn parts(&self) -> KeyParts {
        KeyParts(self.0.map(|digest| first_eight(&digest)))
    }
}

/// The key of a finished cell.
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
    /// What is of the cell, not of the program: in the order of [`Component::ALL`].
    pub(crate) const fn of_cell(&self) -> [[u8; 8]; 4] {
        let [parameters, schedule, seeds, datasets, ..] = self.0;
        [parameters, schedule, seeds, datasets]
    }

    /// The components in which two cells differ.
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
        let plain = Ingredients::default();
        for component in Component::ALL {
            let mut changed = plain;
            changed.set(component, digest(["changed"]));
            assert_ne!(changed.key(), plain.key(), "{component}");
            assert_eq!(changed.parts().differences(&plain.parts()), [component]);
        }
    }

    #[test]
    fn a_file_of_the_users_own_is_known_by_its_content() {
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
        // What was read once stays what it is to key and cell alike.
        assert_eq!(first, digest("first", "1,3"));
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
