//! Decides which subfolders of a run's event files are part of its tags' names.
//!
//! `train` and `validation` hold different curves under the same tags. `version_1`, or a folder that is named after
//! the time, holds another attempt at the same curves.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use crate::columns::Subfolder;

type Run = Vec<(PathBuf, Subfolder)>;

/// Counts, for each name of a subfolder, the runs that have it among several.
fn count_uses(runs: &[&mut Run]) -> BTreeMap<String, usize> {
    let mut uses = BTreeMap::<String, usize>::new();
    for paths in runs
        .iter()
        .filter_map(|run| several(run, |folder| &folder.path))
    {
        let names = paths.into_iter().flat_map(|path| path.split('/'));
        for name in names.collect::<BTreeSet<_>>() {
            *uses.entry(name.to_owned()).or_default() += 1;
        }
    }
    uses
}

/// Sets the prefixes of all runs' files, and sorts each run's files into the order of reading.
pub(super) fn name(mut runs: Vec<&mut Run>) {
    // A metric needs the same name in every run, so a numbered folder that few runs have is not part of one.
    let uses = count_uses(&runs);
    let half = (runs.len() / 2).max(1);
    let is_kept = |name: &&str| {
        !name.contains(|c: char| c.is_ascii_digit())
            || !name.starts_with("version_")
                && uses
                    .get(name.trim_end_matches('/'))
                    .is_some_and(|count| *count > half)
    };
    for (_, folder) in runs.iter_mut().flat_map(|run| run.iter_mut()) {
        folder.prefix = folder.path.split_inclusive('/').filter(is_kept).collect();
        // `add_hparams` names its folder after `time.time()`.
        let last = folder.path.rsplit('/').nth(1).unwrap_or_default();
        folder.is_summary = last.contains('.') && last.parse().is_ok_and(|time: f64| time > 1e9);
    }

    // A prefix is needed only if it tells the files of some run apart.
    let needed: BTreeSet<String> = runs
        .iter()
        .filter_map(|run| several(run, |folder| &folder.prefix))
        .flatten()
        .cloned()
        .collect();
    for run in runs {
        for (_, folder) in run.iter_mut() {
            if !needed.contains(&folder.prefix) {
                folder.prefix.clear();
            }
        }
        // The name of an event file starts with the time of its creation.
        run.sort_by_cached_key(|(path, folder)| {
            (folder.is_summary, path.file_name().map(ToOwned::to_owned))
        });
    }
}

/// Returns the distinct values of a run's subfolders, unless they are all the same.
fn several(run: &Run, value: fn(&Subfolder) -> &String) -> Option<BTreeSet<&String>> {
    let values: BTreeSet<&String> = run.iter().map(|(_, folder)| value(folder)).collect();
    (values.len() > 1).then_some(values)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns each run's prefixes. Both are separated by spaces, and runs by commas.
    fn prefixes(paths: &str) -> String {
        let file = |path: &str| {
            let path = path.to_owned();
            (
                PathBuf::new(),
                Subfolder {
                    path,
                    ..Subfolder::default()
                },
            )
        };
        let mut runs: Vec<Run> = paths
            .split(',')
            .map(|run| run.split(' ').map(file).collect())
            .collect();
        name(runs.iter_mut().collect());
        let joined = |run: Run| {
            run.into_iter()
                .map(|file| file.1.prefix)
                .collect::<Vec<_>>()
                .join(" ")
        };
        runs.into_iter().map(joined).collect::<Vec<_>>().join(",")
    }

    #[test]
    fn only_folders_that_tell_curves_apart_are_named() {
        for (paths, expected) in [
            ("train/ validation/,train/", "train/ validation/,train/"),
            ("fold0/ fold1/,fold0/ fold1/", "fold0/ fold1/,fold0/ fold1/"),
            (
                "logs/version_0/ logs/version_1/,logs/version_0/ logs/version_1/",
                " , ",
            ),
            ("PPO_1/ PPO_2/,PPO_1/,PPO_1/", " ,,"),
            ("tb/ tb/1700000050.5/,tb/ tb/1700000150.5/", " , "),
            (
                "10-30/train/ 10-30/test/,11-00/train/ 11-00/test/",
                "train/ test/,train/ test/",
            ),
        ] {
            assert_eq!(prefixes(paths), expected);
        }
    }
}
