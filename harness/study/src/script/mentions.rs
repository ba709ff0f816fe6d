//! Prepares a run for what compiled code and other languages do at the absolute paths that the script mentions.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use kit_tracker::{Contact, Mentions, Observed, Scope, lock, observer};

use super::launch::relative;
use super::originals::Originals;
use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::run_folder::{Call, RunFolder};
use crate::workspace::is_code;

/// The command's originals, once a run has needed them, and what is known for each set of absolute paths in a command.
#[derive(Debug, Default)]
pub(super) struct Survey {
    pub(super) originals: Option<Arc<Originals>>,
    mentioned: BTreeMap<Mentions, Mentioned>,
}

/// The paths outside its copy that a run may use.
#[derive(Clone, Debug)]
pub(super) struct Mentioned {
    pub(super) scope: Arc<Scope>,
    pub(super) originals: Arc<Originals>,
    /// The real paths that the command, or the code that it names, spells out.
    spelt: BTreeSet<PathBuf>,
}

impl Script {
    /// Keeps the originals of the files that a run mentions, unless they are `shared`.
    pub(super) fn prepare_mentioned(
        &self,
        run: &RunFolder,
        call: &Call,
    ) -> Result<Mentioned, Failure> {
        // Relative paths lead into the run's copy.
        let mut in_command = Mentions::default();
        in_command.add_command(&call.arguments);
        let in_command = in_command.only_absolute();
        let began = self.state().began.unwrap_or(UNIX_EPOCH);
        let mut survey = lock(&self.survey);
        if let Some(known) = survey.mentioned.get(&in_command) {
            return Ok(known.clone());
        }
        let originals = match &survey.originals {
            Some(originals) => Arc::clone(originals),
            None => survey
                .originals
                .insert(Arc::new(Originals::new(run.outputs(), began)?))
                .clone(),
        };

        // Every run depends on all of `shared`.
        let store = run.outputs().parent().unwrap_or(run.outputs());
        let mut covered = self.unprotected(call);
        covered.extend([store.to_owned(), originals.journal.folder.clone()]);
        let is_covered = move |path: &Path| covered.iter().any(|it| path.starts_with(it));
        let (kept, is_excluded) = (Arc::clone(&originals), is_covered.clone());
        let keep = move |file: &Path, contact| -> io::Result<()> {
            if is_covered(file) {
                Ok(())
            } else {
                kept.keep(file, contact)
            }
        };
        let spelt = self.spelt_paths(&in_command);
        let named = spelt.iter().try_for_each(|file| keep(file, Contact::Named));

        let root = &self.listing.root;
        let scope = Arc::new(Scope::new(root, Vec::new(), is_excluded, keep));
        let mut mentions = in_command.clone();
        let files = self.listing.copied.iter().map(|name| root.join(name));
        mentions.add_configurations(files.clone());
        files
            .filter(|it| is_code(it))
            .for_each(|it| mentions.add_file(&it));
        let mentioned = Mentioned {
            scope,
            originals,
            spelt,
        };
        if named.and_then(|()| mentioned.scope.add(mentions)).is_err()
            && let Some((file, reason)) = mentioned.originals.failure.get()
        {
            return Err(self.protected(file, reason));
        }
        survey.mentioned.insert(in_command, mentioned.clone());
        Ok(mentioned)
    }

    fn spelt_paths(&self, in_command: &Mentions) -> BTreeSet<PathBuf> {
        let root = &self.listing.root;
        let mut mentions = in_command.clone();
        self.named_code
            .keys()
            .for_each(|name| mentions.add_file(&root.join(name)));
        let paths = mentions.spelt(root);
        paths.iter().flat_map(|path| path.canonicalize()).collect()
    }

    /// Says what has happened to the user's files during a run. Fails if the run may have destroyed one.
    pub(super) fn check_originals(
        &self,
        mentioned: &Mentioned,
        observed: &mut Observed,
        run: &RunFolder,
        call: &Call,
        callbacks: Callbacks<'_>,
    ) -> Result<(), Failure> {
        let Mentioned {
            originals, spelt, ..
        } = mentioned;
        // Each call may have its own file of results.
        for file in self.unprotected(call) {
            observed.add("updated", file);
        }
        let commands: Vec<_> = lock(&self.survey).mentioned.keys().cloned().collect();
        let alone = originals.watching.try_write();
        let (notices, loss) = originals.check(observed, spelt, alone.is_ok());
        notices
            .iter()
            .for_each(|text| self.warn_once(text, callbacks));

        // Later runs may overwrite the files that have appeared at the paths which the script spells out.
        for command in commands.iter().filter(|_| alone.is_ok()) {
            let mut files = self.spelt_paths(command);
            files.retain(|file| file.is_file() && originals.is_output(file));
            observer::note_left(run.outputs(), &files);
        }
        loss.map_or(Ok(()), |(file, reason)| Err(self.protected(&file, &reason)))
    }

    /// Returns the failure of a run that has endangered one of the user's files.
    pub(super) fn protected(&self, file: &Path, reason: &str) -> Failure {
        let name = relative(file, &self.listing.root);
        Failure::fatal(format!(
            "your file `{name}` {reason}. Let the script write under `{{out}}` instead of an absolute path, or {} to \
             allow it; that key also takes a folder",
            self.study.how_to_share(&name)
        ))
    }
}
