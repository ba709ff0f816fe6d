//! Looks: the interim analyses of an experiment that runs until its claims are decided.

use super::{Claim, ExperimentSpec, Manifest};
use crate::size::Size;

/// The looks (interim analyses) of one experiment. Each doubles the replicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Looks {
    /// The number of looks that share the error rate.
    pub(crate) declared: u32,
    /// The number of looks that the experiment's `replicates` currently cover, for each size.
    pub(crate) planned: [u32; 4],
}

impl Looks {
    /// Returns the replicates of the first look, given those of the last planned look.
    pub(crate) const fn first(self, size: Size, replicates: u32) -> u32 {
        replicates >> (self.planned[size as usize] - 1)
    }

    /// Returns the replicates of the last planned look, given those of the first.
    pub(crate) const fn last(self, size: Size, replicates: u32) -> u32 {
        replicates.saturating_mul(1 << (self.planned[size as usize] - 1))
    }
}

impl ExperimentSpec {
    /// Returns the number of looks that it runs at a size.
    pub fn looks_taken(&self, size: Size) -> u32 {
        self.looks.map_or(1, |looks| looks.planned[size as usize])
    }

    /// Returns its replicates at the last look that it declares.
    pub fn most_replicates(&self, size: Size) -> u32 {
        let planned = *self.replicates.at(size);
        self.looks.map_or(planned, |looks| {
            let first = looks.first(size, planned);
            first.saturating_mul(1 << (looks.declared - 1))
        })
    }
}

impl Manifest {
    /// Returns the number of looks that an experiment declares; 1 by default.
    pub fn looks(&self, experiment: &str) -> u32 {
        let looks = self.experiment(experiment).and_then(|spec| spec.looks);
        looks.map_or(1, |looks| looks.declared)
    }

    /// Returns the largest number of looks among a claim's experiments.
    pub fn looks_of(&self, claim: &Claim) -> u32 {
        let looks = claim.tests.iter().map(|test| self.looks(&test.experiment));
        looks.max().unwrap_or(1)
    }

    /// Declares `count` looks for every experiment that declares none. Returns whether there was one.
    pub fn declare_looks(&mut self, count: u32) -> bool {
        let looks = Looks {
            declared: count.clamp(1, 8),
            planned: [1; 4],
        };
        let has_new = self.experiments.iter().any(|spec| spec.looks.is_none());
        for spec in &mut self.experiments {
            spec.looks.get_or_insert(looks);
        }
        has_new
    }

    /// Leaves every experiment a single look, which has the whole error rate.
    pub fn remove_looks(&mut self) {
        self.set_looks(1);
        for spec in &mut self.experiments {
            spec.looks = None;
        }
    }

    /// Sets how many looks the grid runs; a parsed manifest runs those of `looks-taken`.
    ///
    /// Each look doubles the replicates, up to the number of looks that an experiment declares.
    pub fn set_looks(&mut self, count: u32) {
        self.plan_looks(|_, _| count);
    }

    /// Sets each experiment's planned looks from its name and current count. Returns whether any changed.
    pub(crate) fn plan_looks(&mut self, wanted: impl Fn(&str, u32) -> u32) -> bool {
        let mut changed = false;
        for spec in &mut self.experiments {
            let Some(looks) = &mut spec.looks else {
                continue;
            };

            let before = *looks;
            looks.planned = before
                .planned
                .map(|planned| wanted(&spec.name, planned).clamp(1, before.declared));
            for size in Size::ALL {
                let first = before.first(size, *spec.replicates.at(size));
                spec.replicates.set(size, looks.last(size, first));
            }
            changed |= *looks != before;
        }
        changed
    }
}
