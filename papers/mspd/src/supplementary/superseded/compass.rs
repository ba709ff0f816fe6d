//! Refines the best setting of descent with momentum. Its five values are too many for a fine grid,
//! so they get a compass search.

use harness_cell::CellError;
use libm::log2;

use crate::experiments::trial::{Budget, Point, Trial};
use crate::fast::gossip::Gossip;
use crate::problems::LocalFunctions;
use crate::problems::network::Graph;

/// The number of passes over all coordinates.
const SWEEPS: usize = 6;

/// A coordinate of the search.
#[derive(Clone, Copy, Debug)]
struct Coordinate {
    value: f64,
    stride: f64,
    limits: [f64; 2],
}

impl Coordinate {
    const fn new(value: f64, stride: f64, limits: [f64; 2]) -> Self {
        Self {
            value,
            stride,
            limits,
        }
    }
}

/// Improves on `best`, the trial at the coordinates' values, by moving one coordinate at a time. A
/// stride is halved when neither direction helps.
fn compass<const N: usize>(
    mut coordinates: [Coordinate; N],
    mut best: Trial,
    mut run: impl FnMut([f64; N]) -> Result<Trial, CellError>,
) -> Result<Trial, CellError> {
    'moves: for index in (0..N).cycle().take(SWEEPS * N) {
        let Coordinate {
            value,
            stride,
            limits,
        } = coordinates[index];
        for stride in [stride, -stride] {
            let mut point = coordinates.map(|coordinate| coordinate.value);
            point[index] = (value + stride).clamp(limits[0], limits[1]);
            if point[index].to_bits() == value.to_bits() {
                continue;
            }

            let trial = run(point)?;
            let is_better = trial.error < best.error;
            best = best.or_better(trial);
            if is_better {
                coordinates[index] = Coordinate::new(point[index], stride, limits);
                continue 'moves;
            }
        }
        coordinates[index].stride /= 2.0;
    }
    Ok(best)
}

impl<P: LocalFunctions> Budget<'_, '_, P> {
    /// Returns the best setting found, starting from the best of the two grids with momentum.
    pub(in crate::supplementary) fn search_refined(
        &self,
        graph: &Graph,
    ) -> Result<Trial, CellError> {
        let start = self
            .search_momentum(graph)?
            .or_better(self.search_relaxed(graph)?);
        if start.error.is_infinite() {
            return Ok(start);
        }

        let damping = 1.0 - start.momentum;
        let total = start.step_size * start.local_steps / damping;
        let coordinates = [
            Coordinate::new(log2(total), 0.5, [f64::NEG_INFINITY, f64::INFINITY]),
            Coordinate::new(log2(damping), 0.5, [-10.0, 0.0]),
            Coordinate::new(start.decay, 1.0, [0.0, 8.0]),
            Coordinate::new(start.relaxation / (1.0 + start.momentum), 0.1, [0.1, 1.0]),
            Coordinate::new(log2(start.local_steps), 2.0, [0.0, 4.0]),
        ];

        let averaging = Gossip::plain(graph).averaging();
        compass(coordinates, start, |point| {
            self.descent_at(&averaging, Point::from_array(point))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_reaches_a_minimum_between_strides_and_stops_at_a_limit() {
        let error = |[x, y]: [f64; 2]| Trial::with_error((x - 2.25).abs() + (y + 5.0).abs());
        let start = [Coordinate::new(0.0, 1.0, [-3.0, 3.0]); 2];
        let best = compass(start, error([0.0; 2]), |point| Ok(error(point)));
        assert_eq!(
            best.expect("no interruption").error.to_bits(),
            2.0_f64.to_bits()
        );
    }
}
