//! Prepares a run for what compiled code and other languages do at the absolute paths that the script mentions.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::SystemTime;

use kit_tracker::{Mentions, Region, observer};

use super::Script;
use crate::run_folder::{Call, RunFolder};
use crate::workspace::{has_extension, is_code, modified};

/// The extensions of the other files that are searched for paths.
const CONFIGURATIONS: [&str; 8] = ["cfg", "conf", "env", "ini", "json", "toml", "yaml", "yml"];

/// What the script's files mention.
#[derive(Debug, Default)]
pub(super) struct Survey {
    in_named_code: OnceLock<Mentions>,
    /// The paths for each set of absolute paths in a run's command. Listing a watched folder again would look like a
    /// listing by the other runs.
    anywhere: Mutex<BTreeMap<Mentions, MentionedPaths>>,
}

/// The region to watch, and the data files that are named in it.
#[derive(Clone, Debug)]
struct MentionedPaths {
    region: Arc<Region>,
    files: Vec<PathBuf>,
}

/// Returns whether a file is code or an executable, which runs do not overwrite.
fn is_program(file: &Path) -> bool {
    let is_executable = file.metadata().is_ok_and(|it| it.mode() & 0o100 != 0);
    let has_no_type =
        file.extension().is_none() || file.parent().is_some_and(|it| it.ends_with("bin"));
    is_code(file) || is_executable && has_no_type
}

/// Returns the absolute paths in a run's command. Relative ones lead into its copy.
fn in_command(call: &Call) -> Mentions {
    let mut mentions = Mentions::default();
    mentions.add_command(&call.arguments);
    mentions.only_absolute()
}

impl Script {
    /// Keeps the originals of the files that a run mentions, unless they are `shared`. Returns the region to watch.
    pub(super) fn prepare_mentioned(
        &self,
        run: &RunFolder,
        call: &Call,
        shared: &[PathBuf],
        began: SystemTime,
    ) -> io::Result<Arc<Region>> {
        let anywhere = self.mentioned_anywhere(run, call);
        let mut files = self.mentioned_files(run, call);
        let mut elsewhere = anywhere.files;
        elsewhere.retain(|file| !files.contains(file));
        self.originals.mark_unrelated(&elsewhere);

        // The files that the script names itself come first, because the number of copies is limited.
        files.extend(elsewhere);
        if !files.is_empty() {
            let left = observer::left_by_runs(run.outputs());
            files.retain(|file| {
                !left.contains(file) && !shared.iter().any(|it| file.starts_with(it))
            });
            self.originals.keep(&files, run.outputs(), began)?;
        }
        Ok(anywhere.region)
    }

    /// Returns what the command, or any of the code and configuration files in the script's folder, mentions.
    fn mentioned_anywhere(&self, run: &RunFolder, call: &Call) -> MentionedPaths {
        let mut known = self
            .survey
            .anywhere
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let paths = known
            .entry(in_command(call))
            .or_insert_with_key(|in_command| {
                let root = &self.listing.root;
                let mut mentions = in_command.clone();
                for name in &self.listing.copied {
                    if is_code(name) || has_extension(name, &CONFIGURATIONS) {
                        mentions.add_file(&root.join(name));
                    }
                }
                let mentioned = mentions.resolve(root, &[]);
                let is_excluded = |path: &Path| self.is_covered(path, run);
                MentionedPaths {
                    region: Arc::new(Region::of_mentions(&mentioned, root, &is_excluded)),
                    files: self.data_files(&mentioned.existing, run),
                }
            });
        paths.clone()
    }

    /// Notes the mentioned files that are newer than the command, so that later runs may overwrite them.
    pub(super) fn note_mentioned_output(&self, run: &RunFolder, call: &Call) {
        let began = self.state().began;
        let files = self.mentioned_files(run, call).into_iter();
        observer::note_left(
            run.outputs(),
            &files.filter(|it| modified(it) > began).collect(),
        );
    }

    /// Returns the real paths of the data files that the command, or the code that it names, mentions.
    fn mentioned_files(&self, run: &RunFolder, call: &Call) -> Vec<PathBuf> {
        let root = &self.listing.root;
        let mut mentions = in_command(call);
        mentions.extend(self.survey.in_named_code.get_or_init(|| {
            let mut mentions = Mentions::default();
            self.named_code
                .keys()
                .for_each(|name| mentions.add_file(&root.join(name)));
            mentions
        }));

        self.data_files(&mentions.resolve(root, &[]).existing, run)
    }

    /// Returns the real paths of those that are data files.
    fn data_files(&self, paths: &BTreeSet<PathBuf>, run: &RunFolder) -> Vec<PathBuf> {
        paths
            .iter()
            .filter_map(|path| path.canonicalize().ok())
            .filter(|file| file.is_file() && !is_program(file) && !self.is_covered(file, run))
            .collect()
    }

    /// Returns whether a real path is in the cache, or in `shared`, on all of which every run depends.
    fn is_covered(&self, path: &Path, run: &RunFolder) -> bool {
        let store = run.outputs().parent().unwrap_or(run.outputs());
        path.starts_with(store) || self.listing.shared.iter().any(|it| path.starts_with(it))
    }
}
