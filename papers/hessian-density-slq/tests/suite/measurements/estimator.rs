//! The errors of density estimates, against the eigenpairs of the whole Hessian.

use std::f64::consts::PI;

use harness_numerics::kernels::{axpy, dot, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_testkit::{Cells, Metrics, near};
use hessian_density_slq::density::{Chebyshev, Grid, density, expected_distance};
use kit_spectra::{Lanczos, Measure};

use super::networks::{Eigenpairs, SIZE, STEP_SIZE, cells, iterates, problem};

/// A trained network in the eigenbasis of its Hessian, at one resolution.
struct Spectrum {
    cells: Cells,
    network: &'static str,
    /// The eigenvalues, in ascending order.
    values: Vec<f64>,
    /// The coordinates of the probe that the cells share.
    probe: Vec<f64>,
    width: f64,
    grid: Grid,
}

impl Spectrum {
    fn new(network: &'static str, resolution: &str) -> Self {
        let cells = cells();
        let problem = problem(&cells, network, "raw");
        let point = iterates(&cells, &problem, 0.9).pop().expect("an iterate");
        let eigenpairs = Eigenpairs::at(&problem, &point, false);
        let mut probe =
            eigenpairs.coordinates(&normal_vector(&mut cells.stream("probe"), 1.0, point.len()));
        let mut values = eigenpairs.values;
        probe.reverse();
        values.reverse();

        let [smallest, largest] = [values[0], values[values.len() - 1]];
        let range = largest - smallest;
        assert!(smallest < 0.0 && range > 1.0, "{smallest} to {largest}");
        let width = if resolution == "fine" {
            (range / 1e5).sqrt()
        } else {
            range / 100.0
        };
        let grid = Grid::around([smallest, largest], width);
        Self {
            cells,
            network,
            values,
            probe,
            width,
            grid,
        }
    }

    fn run(&self, runner: &str, axes: &str, checkpoints: &[u64]) -> Metrics {
        let axes = format!(
            "{SIZE} step-size={STEP_SIZE} loss=0.9 network={} {axes}",
            self.network
        );
        self.cells.run(runner, &axes, checkpoints)
    }

    fn exact(&self) -> Measure {
        Measure::uniform(self.values.clone())
    }

    /// Returns one probe's estimate with `gauss` or `equal` weights, or from `damped` or `undamped` moments.
    fn estimate(&self, variant: &str, probe: &[f64], products: u64) -> Measure {
        let multiply = |x: &[f64], out: &mut [f64]| {
            for (index, value) in self.values.iter().enumerate() {
                out[index] = value * x[index];
            }
        };
        let mut lanczos = Lanczos::new(probe, true);
        let mut moments = Chebyshev::new(probe, [self.values[0], self.values[probe.len() - 1]]);
        for _ in 0..products {
            lanczos.step(multiply);
            moments.step(multiply);
        }

        match variant {
            "gauss" => lanczos.rule(),
            "equal" => Measure::uniform(lanczos.rule().nodes),
            _ => moments.measure(self.width, variant == "damped"),
        }
    }

    /// Returns the estimates of the first five probes that a cell draws.
    fn five_estimates(&self, variant: &str, products: u64) -> [Measure; 5] {
        let mut rng = self.cells.substream("probe", "several");
        [(); 5].map(|()| {
            self.estimate(
                variant,
                &normal_vector(&mut rng, 1.0, self.values.len()),
                products,
            )
        })
    }

    fn mean_density(&self, measures: &[Measure]) -> Vec<f64> {
        let mut mean = vec![0.0; self.grid.count];
        for measure in measures {
            axpy(
                1.0 / measures.len() as f64,
                &density(measure, self.width, &self.grid),
                &mut mean,
            );
        }
        mean
    }

    /// Returns the integrated absolute error of the estimates' mean.
    fn error(&self, estimates: &[Measure], truth: &Measure) -> f64 {
        let mut gaps = self.mean_density(estimates);
        axpy(-1.0, &density(truth, self.width, &self.grid), &mut gaps);
        gaps.iter().map(|gap| gap.abs() * self.grid.spacing).sum()
    }
}

#[test]
fn the_quadrature_error_is_against_the_density_of_the_same_probe() {
    for network in ["plain", "normalised"] {
        let spectrum = Spectrum::new(network, "fine");
        let probe = &spectrum.probe;
        let truth = Measure {
            nodes: spectrum.values.clone(),
            weights: probe.iter().map(|x| x * x / squared_norm(probe)).collect(),
        };
        let error = |variant, products| {
            spectrum.error(&[spectrum.estimate(variant, probe, products)], &truth)
        };

        let run = spectrum.run("accuracy", "method=lanczos", &[7, 60]);
        run.assert_at(7, "error", error("gauss", 7));
        run.assert_at(60, "error", error("gauss", 60));
        run.assert_at(60, "copies", 1.0);
        let noise = expected_distance(&spectrum.exact(), spectrum.width, &spectrum.grid);
        run.assert_at(7, "noise", noise);
        run.assert_at(7, "noise-of-ten", noise * f64::sqrt(0.1));

        // Rounding errors need many products to create spurious eigenvalues.
        let run = spectrum.run("accuracy", "method=unorthogonalised", &[7, 80]);
        run.assert_at(7, "error", error("gauss", 7));
        assert!(run.value_at(80, "copies") >= 2.0);

        let run = spectrum.run("accuracy", "method=chebyshev", &[7, 200]);
        for (products, better, worse) in [(7, "damped", "undamped"), (200, "undamped", "damped")] {
            assert!(error(better, products) < error(worse, products));
            run.assert_at(products, "error", error(better, products));
        }
    }
}

#[test]
fn the_sampling_error_averages_densities_within_a_group_and_errors_between_groups() {
    let coarse = Spectrum::new("plain", "coarse");
    let fine = Spectrum::new("normalised", "fine");
    for (spectrum, axes, variant, products) in [
        (&coarse, "", "gauss", 30),
        (&coarse, "weights=equal resolution=coarse", "equal", 9),
        (&coarse, "method=chebyshev", "undamped", 60),
        (&fine, "resolution=fine method=lanczos", "gauss", 50),
        (&fine, "resolution=fine method=chebyshev", "damped", 9),
    ] {
        let estimates = spectrum.five_estimates(variant, products);
        let exact = spectrum.exact();
        let error = |group: &[Measure]| spectrum.error(group, &exact);
        let error_of_one = estimates.chunks(1).map(error).sum::<f64>() / 5.0;
        let predicted = expected_distance(&exact, spectrum.width, &spectrum.grid);

        let run = spectrum.run(
            "sampling",
            &format!("weights=gauss draws=5 products={products} {axes}"),
            &[2],
        );
        run.assert("error-of-all", error(&estimates));
        run.assert("error-of-one", error_of_one);
        run.assert("expected-error", predicted);
        run.assert("relative-error", error_of_one / predicted);
        // The fifth probe belongs to no pair.
        run.assert_at(
            2,
            "error",
            error(&estimates[..2]).midpoint(error(&estimates[2..4])),
        );
    }
}

#[test]
fn the_grid_has_three_points_per_width_and_a_margin_of_five_widths() {
    let grid = Grid::around([-0.5, 1.25], 0.6);
    near(
        &[0, 3, grid.count - 1].map(|index| grid.point(index)),
        &[-3.5, -2.9, 4.3],
        1e-12,
    );
}

#[test]
fn jackson_damping_is_the_autocorrelation_of_a_sine_window() {
    let mut chebyshev = Chebyshev::new(&[2.0], [-1.0, 1.0]);
    for _ in 0..3 {
        chebyshev.step(|x, out| out[0] = 0.3 * x[0]);
    }
    let measure = chebyshev.measure(0.1, true);

    let window: Vec<f64> = (1..=7)
        .map(|k| libm::sin(PI * f64::from(k) / 8.0))
        .collect();
    for degree in 0..7 {
        let polynomial = |x| libm::cos(degree as f64 * libm::acos(x));
        let damping = dot(&window[degree..], &window[..7 - degree]) / squared_norm(&window);
        near(
            &[measure.integral(polynomial)],
            &[damping * polynomial(0.3)],
            1e-12,
        );
    }
}
