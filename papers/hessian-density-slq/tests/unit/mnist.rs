//! Compares the experiments of Appendix B with the exact spectrum of a smaller network of the same kind.

use harness_cell::Dataset;
use harness_numerics::kernels::squared_norm;
use harness_numerics::normal::normal_vector;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_spectra::{Measure, tridiagonalise};
use rand::Rng;

use super::figure_1::{Known, WholeSpectrum};
use crate::PAPER;
use crate::density::{Chebyshev, Grid, density};
use crate::method::{quadrature, slq};
use crate::training::Landscape;

/// A 64–8–10 network, with 610 parameters.
const NETWORK: &str = "samples=100 hidden=8 loss=0.05 step-limit=100000 reference-nodes=200";
const WIDTH: f64 = 0.01;

/// The network's eigenvalues, weighted equally and by the squared coordinates of Figure 15's probe.
struct Exact {
    uniform: Measure,
    of_probe: Measure,
    grid: Grid,
}

impl Exact {
    fn distance(&self, a: &Measure, b: &Measure) -> f64 {
        let [a, b] = [a, b].map(|measure| density(measure, WIDTH, &self.grid));
        self.grid.distance(&a, &b)
    }
}

fn with_exact_spectrum(test: impl FnOnce(&Cells, &Known, &Exact)) {
    let digits = dataset("digits");
    let pixel = |(index, x): (usize, &f64)| if index % 65 < 64 { x / 16.0 } else { *x };
    let cells = Cells::new(&PAPER)
        .with_tolerance(1e-6, 1e-11)
        .with_dataset(Dataset {
            name: "mnist".into(),
            values: digits.values.iter().enumerate().map(pixel).collect(),
            ..digits
        });
    let shared = cells.setup::<WholeSpectrum>("figure-1", &format!("{NETWORK} variance=1e-4"));
    let known = shared.as_ref().as_ref().unwrap();
    let mut landscape = Landscape::new(&known.problem, false);
    assert!((0.04..=0.05).contains(&landscape.visit(&known.problem.start)));

    let mut probe = normal_vector(&mut cells.stream("probe"), 1.0, 610);
    let nodes = tridiagonalise(&mut landscape.hessian(), &mut probe).eigenvalues(&mut probe);
    let square = squared_norm(&probe);
    let exact = Exact {
        grid: Grid::around([nodes[0], nodes[609]], WIDTH),
        uniform: Measure::uniform(nodes.clone()),
        of_probe: Measure {
            nodes,
            weights: probe.iter().map(|x| x * x / square).collect(),
        },
    };
    test(&cells, known, &exact);
}

#[test]
fn the_reference_gives_the_error_of_the_exact_spectrum() {
    with_exact_spectrum(|cells, known, exact| {
        let axes = format!("{NETWORK} variance=1e-4 nodes=60 probes=10");
        let run = cells.run("figure-1", &format!("{axes} method=lanczos"), &[1, 12]);
        let mut landscape = Landscape::new(&known.problem, false);
        let seed = cells.stream("probe").next_u64();
        let estimate = slq(610, 60, 10, seed, |x, out| landscape.multiply(x, out));
        let measure = Measure {
            nodes: estimate.nodes().to_vec(),
            weights: estimate.weights().to_vec(),
        };

        let error = exact.distance(&measure, &exact.uniform);
        let reference_error = exact.distance(&known.reference.measure(), &exact.uniform);
        assert!(reference_error < 0.2 * error, "{reference_error} {error}");
        assert!((run.value("density-error") / error - 1.0).abs() < 0.1);
        assert!(run.value("reference-error") < 0.2 * error);
        run.assert("training-loss", landscape.visit(&known.problem.start));
        run.assert("largest", exact.uniform.nodes[609]);
        run.assert_at(1, "estimate", estimate.density(0.0, WIDTH));

        let converged = known.reference.converged;
        let found = &known.reference.halves[0].nodes[..converged];
        assert!(converged > 50);
        for (found, exact) in found.iter().zip(exact.uniform.nodes.iter().rev()) {
            assert!((found - exact).abs() < 1e-10);
        }

        let nodes = &exact.uniform.nodes;
        let mut moments = Chebyshev::new(&[1.0; 610], [nodes[0], nodes[609]]);
        for _ in 0..30 {
            moments.step(|x, out| (0..610).for_each(|i| out[i] = nodes[i] * x[i]));
        }
        let error = exact.distance(&moments.measure(WIDTH, false), &exact.uniform);
        let run = cells.run("figure-1", &format!("{axes} method=chebyshev"), &[1]);
        assert!((run.value("density-error") / error - 1.0).abs() < 0.01);
    });
}

#[test]
fn the_long_run_gives_the_exact_density_of_its_probe_and_the_outliers() {
    with_exact_spectrum(|cells, known, exact| {
        let axes = format!("{NETWORK} variance=1e-4 weights=gauss");
        let run = cells.run("figure-15", &axes, &[20, 45, 150]);
        let mut landscape = Landscape::new(&known.problem, false);
        let probe = normal_vector(&mut cells.stream("probe"), 1.0, 610);
        for nodes in [20, 45, 150] {
            let rule = quadrature(&probe, nodes, true, |x, out| landscape.multiply(x, out));
            run.assert_at(
                nodes,
                "quadrature-error",
                exact.distance(&rule, &exact.of_probe),
            );
        }

        let run = cells.run("figure-16", NETWORK, &[1, 10]);
        run.assert_at(1, "eigenvalue", exact.uniform.nodes[609]);
        run.assert_at(10, "eigenvalue", exact.uniform.nodes[600]);
    });
}
