//! Creates a project's engine, and identifies the code that produces its results.

use std::path::PathBuf;

use harness_scheduler::{BuildFacts, Engine, StoreError};

use super::processor::processor;
use super::{Project, provenance, versions};

impl Project {
    /// Creates an engine for the project's papers. If the build states no source digests for one of
    /// them, results are not cached and the observer is warned.
    pub fn engine(
        &self,
        store: impl Into<PathBuf>,
        datasets: impl Into<PathBuf>,
    ) -> Result<Engine, StoreError> {
        let facts = self.config.facts;
        let programs = self.papers.programs();
        if let Some(unknown) = self
            .config
            .papers
            .iter()
            .find(|paper| facts.of_paper(paper.slug).is_none())
        {
            self.warn(&format!(
                "results are not cached, because the build has no source digest for `{}`; call \
                 `harness_build::state_facts()` in the build script, and name the paper's package after \
                 its slug",
unknown.slug
));
            return Ok(Engine::open(store, datasets, BuildFacts::UNSTATED)?.with_programs(programs));
        }

        let plugins = self.plugins().iter();
        let shipped = plugins.flat_map(|plugin| plugin.shipped_results().current(self));
        Ok(Engine::open(store, datasets, facts)?
            .with_recorded(shipped.collect())
            .on_processor(processor())
            .with_programs(programs)
            .signed(self.origin()))
    }

    /// Describes the program that produces results. Its revision is a digest of the sources that it
    /// was built from, regardless of what is checked out now.
    pub fn origin(&self) -> String {
        let BuildFacts {
            papers, toolchain, ..
        } = self.config.facts;
        let sources = papers.iter().map(|paper| self.source_digest(paper.slug));
        let sources = blake3::hash(sources.collect::<String>().as_bytes()).to_hex();
        format!("{toolchain}, revision {}, {}", &sources[..12], processor())
    }

    /// Returns whether the build states the digests of a paper's sources, without which nothing is cached.
    pub fn has_source_digests(&self, slug: &str) -> bool {
        self.config.facts.of_paper(slug).is_some()
    }

    /// Returns a digest of all sources that a paper's results depend on.
    pub fn source_digest(&self, slug: &str) -> String {
        let facts = match self.papers.program(slug) {
            Some(program) => program.facts().ok().copied(),
            None => self.config.facts.of_paper(slug).copied(),
        };
        let text = facts.map(|paper| format!("{}-{}", paper.shared, paper.sources));
        blake3::hash(text.unwrap_or_default().as_bytes()).to_hex()[..32].to_owned()
    }

    /// Returns the compiler of a paper's code, or the versions of its program in the form that a report may hold.
    pub fn toolchain(&self, slug: &str) -> String {
        match (self.papers.program(slug), self.papers.version_command(slug)) {
            (Some(program), Some(command)) => versions::publishable(&program.versions(), command),
            _ => self.config.facts.toolchain.to_owned(),
        }
    }

    /// Returns the commit of the sources, and whether the working tree differs from it.
    pub(crate) fn revision(&self) -> (String, bool) {
        match self.config.release {
            Some(release) if self.installed.is_some() => (release.revision.to_owned(), false),
            _ => provenance::revision(&self.root),
        }
    }
}
