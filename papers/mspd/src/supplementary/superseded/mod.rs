//! The searches of `superseded.toml`, in which only subgradient descent decays its step size.

mod compass;

use std::f64::consts::SQRT_2;

use harness_cell::CellError;

use crate::experiments::trial::{Budget, Trial};
use crate::fast::fused::PrimalDual;
use crate::fast::gossip::Gossip;
use crate::fast::heavy_ball::HeavyBall;
use crate::problems::LocalFunctions;
use crate::problems::network::Graph;

/// The search starts at this step size divided by `L_ℓ`. It does not depend on the radius, which can
/// be far larger than any iterate.
const FIRST_STEP: f64 = 8.0;
/// The search scans up to this step size times `R/L_ℓ`, because the error can have a second minimum at steps that
/// cross a plateau of the loss.
const LARGEST_STEP: f64 = 16.0;
/// The limit on the doublings or halvings beyond the first five step sizes.
const MAX_EXTENSIONS: usize = 24;
/// The numbers of subgradients per iteration.
const LOCAL_STEPS: [u64; 3] = [1, 4, 16];
/// The powers p in the step-size schedule (1 − t/T)ᵖ.
const DECAYS: [u8; 2] = [1, 2];
const MOMENTA: [f64; 4] = [0.5, 0.8, 0.9, 0.95];
/// The over-relaxation of the gossip, as a fraction of its limit of stability.
const RELAXATION: f64 = 0.975;

impl Trial {
    /// Creates the result of a method that chose nothing by this search.
    #[cfg(test)]
    pub(super) const fn with_error(error: f64) -> Self {
        Self {
            error,
            error_of_average: f64::NAN,
            ..Self::NONE
        }
    }

    /// Returns the trial with the lower error, and `self` in a tie. The lowest error of an average
    /// is tracked separately, because another setting may reach it.
    fn or_better(self, other: Self) -> Self {
        let mut better = if other.error < self.error {
            other
        } else {
            self
        };
        better.error_of_average = self.error_of_average.min(other.error_of_average);
        better
    }
}

/// Returns the best trial, and moves `centre` to its argument. It tries five powers of 2 around
/// `centre`, and continues while the best one is at an end. It then tries the remaining powers up to
/// `largest`, and a factor of √2 to each side of the best.
fn search(
    centre: &mut f64,
    largest: f64,
    mut run: impl FnMut(f64) -> Result<Trial, CellError>,
) -> Result<Trial, CellError> {
    let start = *centre;
    let mut best = Trial::NONE;
    let mut improves = |step: f64, centre: &mut f64| -> Result<bool, CellError> {
        let trial = run(step)?;
        let is_better = trial.error < best.error;
        best = best.or_better(trial);
        if is_better {
            *centre = step;
        }
        Ok(is_better)
    };

    let mut best_factor = 1.0_f64;
    for factor in [1.0, 0.5, 2.0, 0.25, 4.0] {
        if improves(factor * start, centre)? {
            best_factor = factor;
        }
    }

    // Keep halving after ¼, or doubling after 4.
    if !(0.5..=2.0).contains(&best_factor) {
        let factor = best_factor.sqrt();
        for _ in 0..MAX_EXTENSIONS {
            if !improves(factor * *centre, centre)? {
                break;
            }
        }
    }

    let first_untried = f64::max(8.0 * start, 4.0 * *centre);
    let doublings = std::iter::successors(Some(first_untried), |step| Some(2.0 * step));
    for step in doublings
        .take(MAX_EXTENSIONS)
        .take_while(|step| *step <= largest)
    {
        improves(step, centre)?;
    }

    for step in [*centre / SQRT_2, *centre * SQRT_2] {
        improves(step, centre)?;
    }
    Ok(best)
}

impl<P: LocalFunctions> Budget<'_, '_, P> {
    fn largest_step(&self) -> f64 {
        LARGEST_STEP * self.problem.radius() / self.problem.local_lipschitz()
    }

    /// Returns the best setting of the journal's MSPD.
    pub(super) fn search_mspd(&self, graph: &Graph) -> Result<Trial, CellError> {
        let problem = self.problem;
        let gossip = Gossip::plain(graph);
        let theoretical = problem.radius() / problem.local_lipschitz() * gossip.root_gap;

        let mut best = Trial::NONE;
        let mut centre = FIRST_STEP / problem.local_lipschitz();
        for inner in LOCAL_STEPS {
            let count = self.iterations(gossip.rounds, inner);
            if count == 0 {
                continue;
            }

            best = best.or_better(search(&mut centre, self.largest_step(), |step_size| {
                let factor = step_size / theoretical;
                let mut method = PrimalDual::with_steps(problem, &gossip, inner, factor);
                for _ in 0..count {
                    self.cell.check_stop()?;
                    method.step();
                }
                let setting = Trial {
                    step_size,
                    local_steps: inner as f64,
                    ..Trial::NONE
                };
                Ok(setting.evaluate(&method.iterates, problem))
            })?);
        }
        Ok(best)
    }

    /// Returns the best setting of descent that steps first, and then gossips by one or two
    /// Chebyshev polynomials.
    pub(super) fn search_step_first(&self, graph: &Graph) -> Result<Trial, CellError> {
        let once = Gossip::chebyshev(graph).averaging();
        let best = self.search_descent(&once, &LOCAL_STEPS, &[0.0], &DECAYS)?;
        Ok(best.or_better(self.search_descent(&once.twice(), &LOCAL_STEPS, &[0.0], &DECAYS)?))
    }

    /// Returns the best setting of descent with momentum and one round of gossip per iteration. The
    /// longest local loop is the most expensive, so it gets only the best momentum and decay of the others.
    pub(super) fn search_momentum(&self, graph: &Graph) -> Result<Trial, CellError> {
        let averaging = Gossip::plain(graph).averaging();
        let (shorter, longest) = LOCAL_STEPS.split_at(2);
        let best = self.search_descent(&averaging, shorter, &MOMENTA, &DECAYS)?;
        let long =
            self.search_descent(&averaging, longest, &[best.momentum], &[best.decay as u8])?;
        Ok(best.or_better(long))
    }

    /// Like [`Self::search_momentum`], with gossip that is over-relaxed nearly as far as each momentum allows.
    pub(super) fn search_relaxed(&self, graph: &Graph) -> Result<Trial, CellError> {
        let search = |momentum: f64, locals: &[u64], decays: &[u8]| {
            let averaging = Gossip::plain(graph).averaging();
            let relaxation = RELAXATION * (1.0 + momentum);
            let relaxed = averaging.over_relaxed(relaxation);
            let best = self.search_descent(&relaxed, locals, &[momentum], decays);
            best.map(|best| Trial { relaxation, ..best })
        };

        let (shorter, longest) = LOCAL_STEPS.split_at(2);
        let mut best = Trial::NONE;
        for momentum in MOMENTA {
            best = best.or_better(search(momentum, shorter, &DECAYS)?);
        }
        Ok(best.or_better(search(best.momentum, longest, &[best.decay as u8])?))
    }

    fn search_descent(
        &self,
        averaging: &Gossip,
        locals: &[u64],
        momenta: &[f64],
        decays: &[u8],
    ) -> Result<Trial, CellError> {
        let problem = self.problem;
        let mut best = Trial::NONE;
        let mut centre = FIRST_STEP / problem.local_lipschitz();
        for &local in locals {
            let count = self.iterations(averaging.rounds, local);
            if count == 0 {
                continue;
            }

            let settings = momenta
                .iter()
                .flat_map(|m| decays.iter().map(move |decay| (*m, *decay)));
            for (momentum, decay) in settings {
                // The search is over an iteration's total step, which changes little between settings.
                best = best.or_better(search(&mut centre, self.largest_step(), |total| {
                    let step_size = total * (1.0 - momentum) / local as f64;
                    let mut method = HeavyBall::new(problem, averaging, local, momentum);
                    for iteration in 0..count {
                        self.cell.check_stop()?;
                        let remaining = 1.0 - iteration as f64 / count as f64;
                        method.step((0..decay).fold(step_size, |size, _| size * remaining));
                    }

                    let setting = Trial {
                        step_size,
                        local_steps: local as f64,
                        momentum,
                        decay: decay.into(),
                        relaxation: 1.0,
                        ..Trial::NONE
                    };
                    Ok(setting.evaluate(&method.iterates, problem))
                })?);
            }
        }
        Ok(best)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_finds_an_optimum_far_outside_its_first_grid() {
        for optimum in [3e-5, 0.3, 1.0, 5.0, 7e4] {
            let mut centre = 1.0;
            let distance = |step: f64| (step / optimum).max(optimum / step);
            let best = search(&mut centre, 1.0, |step| {
                Ok(Trial::with_error(distance(step)))
            });
            let error = best.expect("no interruption").error;
            assert!(error <= SQRT_2.sqrt(), "{optimum}: {error}");
            assert_eq!(error.to_bits(), distance(centre).to_bits());
        }
    }

    #[test]
    fn the_search_passes_a_local_minimum() {
        let distance = |step: f64, optimum: f64| (step / optimum).max(optimum / step);
        let error = |step| f64::min(distance(step, 1.0) + 1.0, distance(step, 256.0));
        let mut centre = 1.0;
        search(&mut centre, 1e3, |step| Ok(Trial::with_error(error(step))))
            .expect("no interruption");
        assert_eq!(centre.to_bits(), 256.0_f64.to_bits());
    }
}
