//! Finds the source file of a Rust experiment.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use harness_core::manifest::{ExperimentSpec, Manifest};

use super::Project;

impl Project {
    /// Returns the file that implements an experiment, relative to the root; `None` unless the sources show it.
    pub fn source_file(&self, slug: &str, experiment: &ExperimentSpec) -> Option<String> {
        let paper = self.papers().iter().find(|paper| paper.slug == slug)?;
        let type_name = (paper.runner(&experiment.runs)?.type_name)();
        let file = find(&self.papers.folder(slug).join("src"), slug, type_name)?;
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

/// Returns the file of the module that defines a type, if it belongs to the paper and implements the experiment.
fn find(src: &Path, slug: &str, type_name: &str) -> Option<PathBuf> {
    let path: Vec<&str> = type_name.split('<').next()?.split("::").collect();
    let [krate, modules @ .., name] = path.as_slice() else {
        return None;
    };
    if *krate != slug.replace('-', "_") {
        return None;
    }

    let files = match modules.join("/").as_str() {
        "" => vec!["lib.rs".to_owned()],
        module => vec![format!("{module}.rs"), format!("{module}/mod.rs")],
    };
    let headers = [' ', '<'].map(|end| format!("Experiment for {name}{end}"));
    let has_header = |text: String| headers.iter().any(|header| text.contains(header));
    let mut files = files.iter().map(|file| src.join(file));
    files.find(|file| fs::read_to_string(file).is_ok_and(has_header))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_has_the_file_of_its_module_if_that_implements_it() {
        let src = tempfile::tempdir().expect("a folder");
        fs::create_dir(src.path().join("deep")).expect("a new folder");
        for (name, text) in [
            ("lib.rs", "impl Experiment for Own {}"),
            ("deep/mod.rs", "impl Experiment for Runs {}"),
            ("deep/inner.rs", "impl<A> Experiment for Run<A> {}"),
        ] {
            fs::write(src.path().join(name), text).expect("a new file");
        }

        for (type_name, file) in [
            ("my_paper::Own", Some("lib.rs")),
            ("my_paper::deep::Runs", Some("deep/mod.rs")),
            (
                "my_paper::deep::inner::Run<other::A>",
                Some("deep/inner.rs"),
            ),
            ("my_paper::deep::Run", None),
            ("my_paper::absent::Own", None),
            ("other_paper::Own", None),
            ("", None),
        ] {
            let expected = file.map(|file| src.path().join(file));
            assert_eq!(
                find(src.path(), "my-paper", type_name),
                expected,
                "{type_name}"
            );
        }
    }
}
