//! Keeps a sweep's figure readable if some of its settings explode.

use super::plot::{Curve, Panel, Plot};

/// A setting has exploded if its values exceed both 1 and those of all smaller settings by this factor, on a linear
/// and on a logarithmic axis. Without the 1, a run that converges to 10⁻³⁰ would make the others explosions.
const GAPS: [f64; 2] = [1e2, 1e4];

impl Plot {
    /// Treats exploded settings as diverged. A setting is a point if the figure `is_over_axis`, and otherwise a curve.
    pub(crate) fn cut_explosions(&mut self, is_over_axis: bool) {
        self.marks_diverged_settings |= is_over_axis;

        let mut peaks = Vec::new();
        for curve in self.panels.iter().flat_map(Panel::measured) {
            let sizes = curve
                .points
                .iter()
                .map(|(_, y)| y.median.abs())
                .filter(|size| size.is_finite());
            if is_over_axis {
                peaks.extend(sizes);
            } else {
                peaks.extend(sizes.reduce(f64::max));
            }
        }
        // Zero has no scale to compare with.
        peaks.retain(|peak| *peak > 0.0);
        peaks.sort_by(f64::total_cmp);

        let gap = GAPS[usize::from(self.y_log)];
        let Some(pair) = peaks
            .windows(2)
            .find(|pair| pair[1] > gap * pair[0].max(1.0))
        else {
            return;
        };
        self.has_explosions = true;

        // The start of an explosion stays visible.
        let limit = pair[0] * gap.sqrt().sqrt();
        let curves = self.panels.iter_mut().flat_map(|panel| &mut panel.curves);
        for curve in curves.filter(|curve| curve.overlay.is_none()) {
            for (_, y) in &mut curve.points {
                if y.median.is_finite() && y.median.abs() > limit {
                    [y.low, y.median, y.high] = [f64::INFINITY; 3];
                }
            }
        }
    }

    /// Returns whether an infinite point may be the cost of a target that a run never reached.
    pub(super) const fn may_miss_target(&self) -> bool {
        self.marks_diverged_settings && !self.has_explosions
    }

    /// Returns the horizontal positions at which a curve gets a cross at the top of its panel. A curve over
    /// steps gets them only if it has no finite point to carry a cross.
    pub(super) fn diverged_settings(&self, curve: &Curve) -> Vec<f64> {
        let is_lost =
            self.has_explosions && curve.points.iter().all(|(_, y)| !y.median.is_finite());
        if !self.marks_diverged_settings && !is_lost {
            return Vec::new();
        }
        let diverged = curve.points.iter().filter(|(_, y)| y.median.is_infinite());
        diverged.map(|(x, _)| *x).collect()
    }
}

#[cfg(test)]
mod tests {
    use harness_formats::summaries::Summary;

    use super::super::{horizontal, vertical};
    use super::*;

    fn swept(curves: &[&[f64]], is_over_axis: bool) -> Plot {
        let curve = |values: &&[f64]| Curve {
            series: None,
            overlay: None,
            points: (1_u32..)
                .zip(*values)
                .map(|(x, y)| (f64::from(x), Summary::of_one(*y)))
                .collect(),
            ..Curve::default()
        };
        let panel = Panel {
            curves: curves.iter().map(curve).collect(),
            ..Panel::default()
        };
        let mut plot = Plot {
            y_log: true,
            panels: vec![panel],
            ..Plot::default()
        };
        plot.cut_explosions(is_over_axis);
        plot
    }

    #[test]
    fn exploded_settings_are_marked_where_they_are_even_if_they_are_the_majority() {
        let plot = swept(&[&[0.1, 2.0, 1e12, 1e25, f64::INFINITY]], true);
        assert_eq!(
            plot.diverged_settings(&plot.panels[0].curves[0]),
            [3.0, 4.0, 5.0]
        );
        assert!(vertical(&plot).per_panel[0].1 < 1.0);
        assert!(horizontal(&plot).per_panel[0].1 > 5.0);
    }

    #[test]
    fn an_exploding_curve_ends_early() {
        let plot = swept(&[&[1.0, 0.1, 0.01], &[2.0, 1e4, 1e8]], false);
        assert!(vertical(&plot).per_panel[0].1 < 1.0);
    }

    #[test]
    fn a_curve_that_is_entirely_off_scale_is_marked() {
        let plot = swept(&[&[1.0, 0.1], &[1e7, 1e8]], false);
        assert_eq!(
            plot.diverged_settings(&plot.panels[0].curves[1]),
            [1.0, 2.0]
        );
    }

    #[test]
    fn convergence_and_steady_growth_are_not_explosions() {
        assert_eq!(swept(&[&[1e-31, 1e-30, 1e-8, 3.0]], true).omitted(), "");
        assert_eq!(swept(&[&[1.0, 1e9], &[20.0, 2e10]], false).omitted(), "");
    }
}
