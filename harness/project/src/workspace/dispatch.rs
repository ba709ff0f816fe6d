//! Finds the plug-in of a paper, and the papers whose plug-in the program lacks.

use std::any::Any;
use std::sync::Arc;

use anyhow::Result;
use harness_core::manifest::{self, Manifest, plugin_table};
use harness_scheduler::{Engine, Plan, Program};

use super::Project;
use super::plugin::{
    Entries, EntrySupport, ExternalRuns, Hooks, NothingShipped, Plugin, ShippedResults, find,
};
use crate::error::{UsageError, usage_error};

impl Project {
    pub(crate) fn plugins(&self) -> &[&'static dyn Plugin] {
        &self.config.plugins
    }

    /// Returns the readers of the plug-ins' tables.
    pub(crate) fn tables(&self) -> Vec<&'static dyn manifest::Plugin> {
        super::plugin::tables(self.plugins())
    }

    /// Returns the plug-in of a manifest; `None` for a plain paper.
    pub fn plugin(&self, manifest: &Manifest) -> Option<&'static dyn Plugin> {
        let key = manifest.table_key().filter(|_| !manifest.is_paper())?;
        find(self.plugins(), key)
    }

    /// Returns a paper's worker, or the program whose source a plug-in has opened.
    pub fn program(&self, slug: &str) -> Option<&Program> {
        self.papers.program(slug).map(Arc::as_ref)
    }

    /// Returns what a paper's plug-in knows about the runs of its source.
    pub(crate) fn external_runs(&self, manifest: &Manifest) -> Option<&'static dyn ExternalRuns> {
        self.plugin(manifest)?.external_runs()
    }

    /// Returns the results that ship with a paper.
    pub(crate) fn shipped_results(&self, manifest: &Manifest) -> &'static dyn ShippedResults {
        self.plugin(manifest)
            .map_or(&NothingShipped, |plugin| plugin.shipped_results())
    }

    /// Completes a plan with the valid [`ShippedResults`] of other sources. The engine has those of the current ones.
    pub fn supply_recorded(&self, engine: &Engine, plan: &mut Plan<'_>) {
        for plugin in self.plugins() {
            plugin.shipped_results().supply(self, engine, plan);
        }
    }

    /// Returns the hooks of a paper's plug-in. Unlike [`Self::plugin`], this asks the manifest's file, so the hooks also
    /// apply to a selection without the plug-in's own experiment.
    pub(crate) fn hooks(&self, slug: &str) -> Option<&'static dyn Hooks> {
        let paper = self.papers().iter().find(|paper| paper.slug == slug)?;
        find(self.plugins(), plugin_table(paper.manifest)?)?.hooks()
    }

    /// Returns the steps that run a request's entries in this paper.
    pub(crate) fn entry_support(&self, manifest: &Manifest) -> Result<&'static dyn EntrySupport> {
        let support = self.plugin(manifest).and_then(Plugin::entry_support);
        let slug = &manifest.paper.slug;
        Ok(support.ok_or_else(|| UsageError(format!("`{slug}` accepts no entries")))?)
    }

    /// Starts the entries of a stored request, as a cluster's job must. They end when the result is dropped.
    pub fn restart_entries(
        &self,
        entries: Option<&Entries>,
        generated: Option<&str>,
    ) -> Result<Vec<Box<dyn Any>>> {
        let plugins = self.plugins().iter();
        plugins
            .filter_map(|plugin| plugin.entry_support())
            .map(|support| support.restart(entries, generated))
            .collect()
    }

    /// Returns whether the manifest of a paper without Rust code has a table that none of the plug-ins reads.
    pub fn lacks_plugin(&self) -> bool {
        let mut papers = self.papers().iter();
        papers.any(|paper| {
            paper.experiments.is_empty() && self.unread_table(paper.manifest).is_some()
        })
    }

    /// Fails if a paper's plug-in is missing.
    pub(crate) fn require_plugins(&self) -> Result<()> {
        for paper in self.papers() {
            if let Some(key) = self.unread_table(paper.manifest) {
                return usage_error(format!(
                    "`{}` needs the plug-in of [{key}]; set `config.plugins = harness_cli::plugins()`",
                    paper.slug
                ));
            }
        }
        Ok(())
    }

    /// Returns whether the program was built without both a paper and its plug-in.
    pub(crate) fn lacks_plugin_of_uncompiled(&self, slug: &str) -> bool {
        let folders = self.papers.uncompiled.iter();
        folders
            .filter(|folder| folder.ends_with(slug))
            .filter_map(|folder| std::fs::read_to_string(folder.join("paper.toml")).ok())
            .any(|text| self.unread_table(&text).is_some())
    }

    /// Returns the table of a manifest that none of the plug-ins reads.
    fn unread_table(&self, manifest: &str) -> Option<&'static str> {
        plugin_table(manifest).filter(|key| find(self.plugins(), key).is_none())
    }
}
