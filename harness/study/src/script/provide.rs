//! Keeps track of the deferred paths that a study's runs use.

use std::path::{Path, PathBuf};
use std::sync::{Arc, MutexGuard, PoisonError};

use super::launch::relative;
use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::run_folder::{Call, RunFolder};
use crate::workspace::{Provided, Provision, has_access_times, series};

impl Script {
    pub(super) fn provided(&self) -> MutexGuard<'_, Provided> {
        self.provided.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Provides the deferred paths that the study names or that earlier runs have used, so that this run need not
    /// start again for them.
    pub(super) fn provide_known(
        &self,
        run: &RunFolder,
        call: &Call,
        callbacks: Callbacks<'_>,
    ) -> Result<(), Failure> {
        let mut paths: Vec<PathBuf> = call
            .arguments
            .iter()
            .chain(&self.worker.sources)
            .chain([&call.results])
            .filter_map(|word| word.rsplit('=').next())
            .map(|word| word.trim_start_matches("./").into())
            .collect();
        paths.extend(self.state().used.iter().cloned());

        // Without access times a use would go unseen, so all of the script's own folder is provided.
        let is_blind = !has_access_times(&run.0.join("use"))?;
        let mut names = self.listing.deferred.clone();
        names.retain(|name| {
            is_blind && !name.starts_with("..") || paths.iter().any(|path| path.starts_with(name))
        });
        self.provide(&names, run, callbacks)
    }

    /// Provides what a run has missed. Numbered files come together, since each would cost another start.
    pub(super) fn provide_missed(
        &self,
        missed: &[PathBuf],
        run: &RunFolder,
        callbacks: Callbacks<'_>,
    ) -> Result<(), Failure> {
        let patterns: Vec<String> = missed
            .iter()
            .filter(|name| self.listing.root.join(name).is_file())
            .map(|name| series(name))
            .collect();
        let mut names = self.listing.deferred.clone();
        names.retain(|name| missed.contains(name) || patterns.contains(&series(name)));
        self.provide(&names, run, callbacks)
    }

    /// Gives each run its own copy of a module of the project, or says why that is impossible.
    pub(super) fn provide_module(&self, module: &Path, used: &Provided) -> Result<(), Failure> {
        let root = &self.listing.root;
        let name = self.listing.name_of(module);
        let holder = self
            .listing
            .deferred
            .iter()
            .find(|holder| name.starts_with(holder));
        if let Some(holder) = holder
            && used
                .get(holder)
                .is_none_or(|old| matches!(**old, Provision::Common { .. }))
        {
            let private = Provision::private(&root.join(holder));
            self.provided().insert(holder.clone(), Arc::new(private));
            return Ok(());
        }

        let folder = relative(module.parent().unwrap_or(module), root);
        Err(Failure::fatal(format!(
            "the script imports `{}`, which runs cannot get a copy of, so it could overwrite your files; set `folder` to \
             a folder that holds it, or {} to accept that",
            relative(module, root),
            self.study.how_to_share(&folder)
        )))
    }

    fn provide(
        &self,
        names: &[PathBuf],
        run: &RunFolder,
        callbacks: Callbacks<'_>,
    ) -> Result<(), Failure> {
        let Callbacks { stop, progress } = callbacks;
        let mut provided = self.provided();
        for name in names {
            if !provided.contains_key(name) {
                stop()?;
                let (root, outputs) = (&self.listing.root, run.outputs());
                let provision = Provision::new(&self.study, root, name, outputs, stop, progress)?;
                provided.insert(name.clone(), Arc::new(provision));
            }
        }
        Ok(())
    }

    /// Gives each further run its own copy of every common copy in `used` that was written to. Returns whether there
    /// was one, in which case the run may have seen another run's output.
    pub(super) fn unshare_written(&self, used: &Provided) -> bool {
        let mut was_written = false;
        for (name, _) in used.iter().filter(|(_, provision)| provision.was_written()) {
            let private = Provision::private(&self.listing.root.join(name));
            self.provided().insert(name.clone(), Arc::new(private));
            was_written = true;
        }
        was_written
    }
}
