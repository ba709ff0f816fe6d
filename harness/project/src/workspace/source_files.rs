//! Finds the source file of a Rust experiment.
//!
//! A `Runner` does not know its file, so the type that the paper registers is followed through modules and imports to
//! its `impl Experiment`. Only unindented items count, as rustfmt writes them. Anything else gives no answer.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use harness_core::manifest::{ExperimentSpec, Manifest};

use super::Project;

/// The maximum number of modules and imports that are followed, so that a cycle ends.
const MAX_STEPS: usize = 32;

impl Project {
    /// Returns the file that implements an experiment, relative to the root; `None` unless the sources show it.
    #[doc(hidden)]
    pub fn source_file(&self, slug: &str, experiment: &ExperimentSpec) -> Option<String> {
        let file = find(&self.papers.folder(slug).join("src"), &experiment.runs)?;
        Some(file.strip_prefix(&self.root).ok()?.to_str()?.to_owned())
    }

    /// Returns the known source files of a manifest's experiments, by the name of the code that they run.
    pub(crate) fn source_files(&self, manifest: &Manifest) -> BTreeMap<String, String> {
        let mut files = BTreeMap::new();
        for experiment in &manifest.experiments {
            if !files.contains_key(&experiment.runs)
                && let Some(file) = self.source_file(&manifest.paper.slug, experiment)
            {
                files.insert(experiment.runs.clone(), file);
            }
        }
        files
    }
}

/// Returns the file below `src` that implements the experiment that is registered under this name.
fn find(src: &Path, runner: &str) -> Option<PathBuf> {
    let mut module = Module::read(src, Vec::new())?;
    let mut code = module.code();
    // The list of runners may be a constant elsewhere, as in `experiments: experiments::ALL`.
    let (_, list) = code.split_once(" experiments: ")?;
    if !list.starts_with('&') {
        (module, _) = module.resolve(src, leading_path(list).to_owned())?;
        code = module.code();
    }

    let path = registered_type(&code, runner)?.to_owned();
    let (module, name) = module.resolve(src, path)?;
    let implements = |header: &str| {
        let implementor = header.split_once(" Experiment for ");
        implementor.is_some_and(|(_, rest)| leading_path(rest) == name)
    };
    let is_implemented = module.items("impl").any(implements);
    is_implemented.then_some(module.file)
}

/// Returns the path of `E` in the only `Runner::of::<E>("name")` or `Runner::with_setup::<S, E>("name")`.
fn registered_type<'a>(code: &'a str, name: &str) -> Option<&'a str> {
    let literal = format!("\"{name}\"");
    let mut types = code.split("Runner::").skip(1).filter_map(|call| {
        let (types, arguments) = call.split_once("::<")?.1.split_once(">(")?;
        let is_named = arguments.trim_start().starts_with(&literal);
        is_named.then(|| split_list(types).pop().map(leading_path))?
    });
    types.next().filter(|_| types.next().is_none())
}

/// A module that has a file of its own.
struct Module {
    /// Its path from the crate's root.
    path: Vec<String>,
    file: PathBuf,
    text: String,
    /// Its unindented lines without their visibility. A `use` declaration is joined into one line.
    outline: Vec<String>,
}

impl Module {
    fn read(src: &Path, path: Vec<String>) -> Option<Self> {
        let name = path.join("/");
        let names = if path.is_empty() {
            vec!["lib.rs".to_owned()]
        } else {
            vec![format!("{name}.rs"), format!("{name}/mod.rs")]
        };
        let mut files = names.iter().map(|name| src.join(name));
        let file = files.find(|file| file.is_file())?;

        let text = fs::read_to_string(&file).ok()?;
        let outline = outline(&text)?;
        Some(Self {
            path,
            file,
            text,
            outline,
        })
    }

    /// Returns the text without the lines of comments.
    fn code(&self) -> String {
        let lines = self.text.split_inclusive('\n');
        lines.filter(|line| !is_comment(line)).collect()
    }

    /// Returns the module that defines the item with this path, and its name there.
    fn resolve(mut self, src: &Path, mut path: String) -> Option<(Self, String)> {
        for _ in 0..MAX_STEPS {
            let (first, rest) = path.split_at(path.find("::").unwrap_or(path.len()));
            // A function may be imported under the name of a submodule.
            let is_submodule = !rest.is_empty() && self.declares(first);
            if !is_submodule && let Some(import) = self.import(first) {
                path = import + rest;
                continue;
            }
            let Some(rest) = rest.strip_prefix("::") else {
                return Some((self, path));
            };

            let mut next = self.path.clone();
            match first {
                "crate" => next.clear(),
                "super" => drop(next.pop()?),
                "self" => {}
                _ if is_submodule => next.push(first.to_owned()),
                _ => return None,
            }
            self = Self::read(src, next)?;
            path = String::from(rest);
        }
        None
    }

    /// Returns the rest of each line of the outline that starts with a keyword.
    fn items(&self, keyword: &'static str) -> impl Iterator<Item = &str> {
        let lines = self.outline.iter();
        lines.filter_map(move |line| line.strip_prefix(keyword)?.split(';').next())
    }

    /// Returns whether a submodule has its file at the usual place.
    fn declares(&self, name: &str) -> bool {
        let declaration = format!("mod {name};");
        let index = self.outline.iter().position(|line| *line == declaration);
        index.is_some_and(|index| index == 0 || !self.outline[index - 1].starts_with("#[path"))
    }

    /// Returns the path that a `use` declaration imports under this name.
    fn import(&self, name: &str) -> Option<String> {
        let mut trees = self.items("use ").filter(|tree| tree.contains(name));
        trees.find_map(|tree| imported_path(tree, name))
    }
}

fn outline(text: &str) -> Option<Vec<String>> {
    let mut outline = Vec::new();
    let mut lines = text.lines();
    while let Some(line) = lines.next() {
        if !matches!(line.as_bytes().first(), Some(b'#' | b'a'..=b'z')) {
            continue;
        }

        let after_visibility = line
            .strip_prefix("pub")
            .and_then(|rest| rest.split_once(' '));
        let mut item = after_visibility.map_or(line, |(_, item)| item).to_owned();
        while item.starts_with("use ") && !item.contains(';') {
            item += lines.find(|line| !is_comment(line))?;
        }
        outline.push(item);
    }
    Some(outline)
}

fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with("//")
}

/// Searches a tree such as `a::{self, b::C as D}` for the path that it imports under this name.
fn imported_path(tree: &str, name: &str) -> Option<String> {
    let Some((prefix, group)) = tree.split_once('{') else {
        let (path, alias) = tree.split_once(" as ").unwrap_or((tree, tree));
        return (alias.rsplit("::").next() == Some(name)).then(|| path.to_owned());
    };
    let mut branches = split_list(group.strip_suffix('}')?).into_iter();
    branches.find_map(|branch| {
        imported_path(format!("{prefix}{branch}").trim_end_matches("::self"), name)
    })
}

/// Splits a list at the commas that are outside of brackets.
fn split_list(list: &str) -> Vec<&str> {
    let mut depth = 0;
    let parts = list.split(|c: char| {
        depth += i32::from("<{(".contains(c)) - i32::from(">})".contains(c));
        c == ',' && depth == 0
    });
    parts
        .map(str::trim)
        .filter(|part| !part.is_empty())
        .collect()
}

/// Returns the path with which a text starts, without its generic arguments.
fn leading_path(text: &str) -> &str {
    let end = text.find(|c: char| !c.is_alphanumeric() && c != '_' && c != ':');
    &text[..end.unwrap_or(text.len())]
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIB: &str = r#"use crate::deep::{
    flat,
    inner::{self, Run as Renamed, Other},
};
use other_paper::Run as Foreign;
use self::Cycle as Loop;
use self::Loop as Cycle;

mod deep;
pub(crate) mod flat;
#[path = "elsewhere.rs"]
mod moved;

type Alias = flat::Run;

pub static PAPER: Paper = Paper {
    experiments: &[
        Runner::of::<Own>("own"),
        // Runner::of::<Own>("flat"),
        Runner::of::<flat::Run>("flat").sharing::<Own>(),
        Runner::with_setup::<Pair<Own, Own>, Renamed<Own, true>>(
            "renamed",
        ),
        Runner::of::<inner::Others>("by-self"),
        Runner::of::<deep::Exported>("exported"),
        Runner::of::<Other>("only-in-a-test"),
        Runner::of::<Foreign>("foreign"),
        Runner::of::<undeclared::Run>("undeclared"),
        Runner::of::<moved::Run>("moved"),
        Runner::of::<Alias>("alias"),
        Runner::of::<Loop>("cycle"),
        Runner::of::<Own>("twice"),
        Runner::of::<flat::Run>("twice"),
    ],
};

impl Experiment for Own {}
"#;
    const RUN: &str = "impl Experiment for Run {}\n";
    const INNER: &str = "impl<A, const B: bool> Experiment for Run<A, B> {}\n\
        impl Experiment for Others {}\nmod tests {\n    impl Experiment for Other {}\n}\n";

    /// Returns the file of an experiment in a crate with these files.
    fn file_of(files: &[(&str, &str)], runner: &str) -> Option<String> {
        let src = tempfile::tempdir().expect("a folder");
        fs::create_dir(src.path().join("deep")).expect("a new folder");
        for (name, text) in files {
            fs::write(src.path().join(name), text).expect("a new file");
        }
        let file = find(src.path(), runner)?;
        let name = file.strip_prefix(src.path()).expect("a file of the crate");
        Some(name.display().to_string())
    }

    #[test]
    fn a_type_is_followed_to_its_implementation_or_has_no_file() {
        let deep = "pub mod inner;\npub use super::flat::Run as Exported;\n";
        let files = [
            ("lib.rs", LIB),
            ("flat.rs", RUN),
            ("undeclared.rs", RUN),
            ("moved.rs", RUN),
            ("deep/mod.rs", deep),
            ("deep/inner.rs", INNER),
        ];
        for (runner, file) in [
            ("own", "lib.rs"),
            ("flat", "flat.rs"),
            ("renamed", "deep/inner.rs"),
            ("by-self", "deep/inner.rs"),
            ("exported", "flat.rs"),
        ] {
            assert_eq!(file_of(&files, runner).as_deref(), Some(file), "{runner}");
        }
        let unknown = "only-in-a-test foreign undeclared moved alias cycle twice absent";
        for runner in unknown.split(' ') {
            assert_eq!(file_of(&files, runner), None, "{runner}");
        }
    }

    #[test]
    fn the_list_of_runners_may_be_a_constant_of_another_module() {
        let lib = "mod flat;\nstatic PAPER: Paper = Paper {\n    experiments: flat::ALL,\n};\n";
        let flat = format!("const ALL: &[Runner] = &[Runner::of::<Run>(\"run\")];\n{RUN}");
        let files = [("lib.rs", lib), ("flat.rs", &flat)];
        assert_eq!(file_of(&files, "run").as_deref(), Some("flat.rs"));
        assert_eq!(file_of(&[], "run"), None);
    }
}
