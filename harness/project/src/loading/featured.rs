//! The names that select the core papers, and all papers.

use std::fs;

use anyhow::Result;
use harness_core::Paper;
use serde::Deserialize;

use crate::error::usage_error;
use crate::workspace::Project;

/// Stands for all papers with a `featured` rank, unless a paper has this slug.
pub const CORE: &str = "core";

impl Project {
    /// Returns the slugs of the core papers by rank, without validating any manifest.
    pub fn core_slugs(&self) -> Vec<&'static str> {
        let mut ranked: Vec<_> = self.ranks().collect();
        ranked.sort_unstable();
        ranked.into_iter().map(|(_, slug)| slug).collect()
    }

    /// Returns whether there is a core paper. Stops parsing at the first.
    pub fn has_core_paper(&self) -> bool {
        self.ranks().next().is_some()
    }

    fn ranks(&self) -> impl Iterator<Item = (u32, &'static str)> {
        self.papers().iter().filter_map(|&Paper { slug, .. }| {
            let text = fs::read_to_string(self.manifest_file(slug)).ok();
            let text = text.filter(|text| text.contains("featured"))?;
            Some((toml::from_str::<Ranked>(&text).ok()?.paper.featured, slug))
        })
    }

    /// Replaces [`CORE`] in a list of slugs by the core papers. `all` gives the empty list, which selects every paper.
    pub fn expand_core(&self, slugs: &[String]) -> Result<Vec<String>> {
        if slugs == ["all"] && !self.has_paper("all") {
            return Ok(Vec::new());
        }
        if self.has_paper(CORE) || !slugs.iter().any(|slug| slug == CORE) {
            return Ok(slugs.to_vec());
        }
        // Unlike `core_slugs`, loading reports a damaged manifest instead of leaving its paper out.
        let candidates = self.papers().iter().filter(|paper| {
            let text = fs::read_to_string(self.manifest_file(paper.slug));
            text.map_or(true, |text| text.contains("featured"))
        });
        let candidates: Vec<String> = candidates.map(|paper| paper.slug.to_owned()).collect();
        let papers = self.load(&candidates)?.into_iter();
        let core = papers.filter(|loaded| loaded.manifest.paper.featured.is_some());
        let mut expanded: Vec<String> = core.map(|loaded| loaded.paper.slug.to_owned()).collect();
        if expanded.is_empty() {
            return usage_error(
                "this project has no core papers; add `featured = 1` to [paper] in a paper.toml, \
                 or run the built-in ones from another folder",
            );
        }
        expanded.extend(slugs.iter().filter(|slug| *slug != CORE).cloned());
        expanded.sort_unstable();
        expanded.dedup();
        Ok(expanded)
    }
}

/// The part of a manifest that gives its rank.
#[derive(Deserialize)]
struct Ranked {
    paper: Rank,
}

#[derive(Deserialize)]
struct Rank {
    featured: u32,
}
