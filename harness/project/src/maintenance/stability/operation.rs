//! Measures stability, and updates the pages that quote it.

use anyhow::Result;

use super::{FragileClaim, StabilityRequest, stability};
use crate::publish::committed::committed_folder;
use crate::publish::overview::overview;
use crate::publish::render::render_report;
use crate::records::staleness::warnings::require_current;
use crate::workspace::Project;
use crate::workspace::layout::COMMITTED;

impl Project {
    /// Evaluates every claim under other root seeds, writes `reports/stability` and returns the fragile
    /// claims. The papers' reports are rendered again, since they show the result.
    pub fn stability(&self, request: &StabilityRequest) -> Result<Vec<FragileClaim>> {
        let _files = self.enter_file_scope();
        self.require_own("stability")?;
        self.limit_jobs(request.jobs);
        for paper in self.load(&request.papers)? {
            if COMMITTED.contains(&request.size) {
                require_current(self, paper.slug(), request.size)?;
            }
        }

        let fragile = stability(self, request)?;
        if COMMITTED.contains(&request.size) {
            render_again(self, &request.papers)?;
        }
        Ok(fragile)
    }
}

/// Renders the reports of some papers, or of all, and the overview.
pub(in crate::maintenance) fn render_again(project: &Project, slugs: &[String]) -> Result<()> {
    let check_only = false;
    for paper in project.load(slugs)? {
        for size in COMMITTED {
            if committed_folder(project, size, paper.slug()).is_dir() {
                render_report(project, &paper, size, check_only)?;
            }
        }
    }
    overview(project, check_only).map(drop)
}
