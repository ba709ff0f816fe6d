//! Counts the bits that a run needs to reach a target loss.

use harness_cell::{CellContext, CellResult};
use harness_numerics::elementary::ln;

use crate::fast::cluster::Cluster;

/// The communication of one node.
#[derive(Clone, Copy, Default)]
pub(super) struct Megabits {
    /// The megabits sent.
    pub(super) up: f64,
    /// The megabits sent and received.
    both: f64,
}

impl Megabits {
    const INFINITE: Self = Self {
        up: f64::INFINITY,
        both: f64::INFINITY,
    };

    pub(super) fn of(cluster: &Cluster) -> Self {
        let up = 1e-6 * cluster.bits_up();
        let down = 1e-6 * cluster.bits_down as f64;
        Self {
            up,
            both: up + down,
        }
    }

    /// Returns the counts at a fraction of the way to `next`.
    fn interpolate(self, next: Self, fraction: f64) -> Self {
        Self {
            up: self.up + fraction * (next.up - self.up),
            both: self.both + fraction * (next.both - self.both),
        }
    }
}

/// The communication until the loss first reaches a target. Between two checkpoints, the logarithm
/// of the loss is interpolated linearly in the bits.
pub(super) struct Crossing {
    target: f64,
    previous_loss: f64,
    previous_megabits: Megabits,
    pub(super) at_target: Option<Megabits>,
}

impl Crossing {
    pub(super) fn new(target: f64) -> Self {
        Self {
            target,
            previous_loss: f64::NAN,
            previous_megabits: Megabits::default(),
            at_target: None,
        }
    }

    pub(super) fn update(&mut self, loss: f64, megabits: Megabits) {
        if loss <= self.target && self.at_target.is_none() {
            let fraction = ln(self.previous_loss / self.target) / ln(self.previous_loss / loss);
            // The first checkpoint has no predecessor to interpolate from.
            let fraction = if fraction.is_nan() { 1.0 } else { fraction };
            self.at_target = Some(self.previous_megabits.interpolate(megabits, fraction));
        }

        self.previous_loss = loss;
        self.previous_megabits = megabits;
    }

    pub(super) fn record(&self, cluster: &Cluster, cell: &CellContext<'_>) -> CellResult {
        let megabits = self.at_target.unwrap_or(Megabits::INFINITE);
        cell.scalars(&[
            ("bits-per-step", cluster.bits_up() / cluster.steps as f64),
            ("megabits-up", megabits.up),
            ("megabits-both", megabits.both),
        ])?;
        Ok(cluster.outcome())
    }
}
