//! The bias and variance with infinitely many covariates.

use benign_overfitting_time_series::PAPER;
use benign_overfitting_time_series::dyadic::Spectrum;
use benign_overfitting_time_series::interpolation::wishart_factor;
use harness_numerics::normal::normal_vector;
use harness_testkit::Cells;
use libm::pow;
use rand_chacha::ChaCha8Rng;

use super::design::{Design, identity, unit_vector};
use crate::{columns, near};

/// Returns the variance of each of the 2ʲ coordinates of block j.
fn variance(spectrum: Spectrum, block: u32) -> f64 {
    let j = f64::from(block);
    match spectrum {
        Spectrum::Slow => pow(0.5, j) * pow(j + 1.0, -2.0),
        Spectrum::Fast => pow(0.25, j),
    }
}

/// Draws the blocks up to the first with 16n coordinates, and adds the expectation of the others.
fn design(spectrum: Spectrum, processes: &[&str], n: usize, rng: &mut ChaCha8Rng) -> Design {
    let mut design = Design::default();
    let mut blocks = (0..).zip(processes.iter().cycle());
    for (block, process) in &mut blocks {
        let width = 2_usize.pow(block);
        let white = if width < n {
            normal_vector(rng, 1.0, n * width)
        } else {
            wishart_factor(n, width, 1.0, rng)
        };
        design.push(
            &columns(&white, width.min(n)),
            process,
            variance(spectrum, block),
        );
        if width >= 16 * n {
            break;
        }
    }

    // These columns add (Σ λ)·Ξ to XXᵀ and (Σ λ²)·Ξ to XΣXᵀ.
    for (block, process) in blocks.take(processes.len()) {
        let [sum, squares] = spectrum.rest(block, processes.len() as u32);
        let first = design.columns.len();
        design.push(&identity(n), process, sum);
        design.variances[first..].fill(squares / sum);
    }
    design
}

#[test]
fn blocks_cycle_through_their_processes_and_risks_are_averaged_over_draws() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-8, 0.0);
    let target = unit_vector(3, &mut cells.stream("instance"));

    for (axes, spectrum, processes, noise, shortest) in [
        (
            "memory=none spectrum=fast",
            Spectrum::Fast,
            &["white"][..],
            "white",
            8,
        ),
        (
            "memory=short spectrum=slow",
            Spectrum::Slow,
            &["AR:0.5", "MA:0.5", "white"],
            "AR:0.5",
            9,
        ),
        (
            "memory=long spectrum=slow",
            Spectrum::Slow,
            &["FI:0.4", "white"],
            "FI:0.4",
            10,
        ),
    ] {
        let run = cells.run(
            "dyadic",
            &format!("{axes} shortest={shortest} lengths=2 draws=3"),
            &[1, 2],
        );
        for (step, n) in [(1, shortest), (2, 2 * shortest)] {
            let risks = [0, 1, 2].map(|draw| {
                let mut rng = cells.substream("tail", &format!("samples={n} draw={draw}"));
                design(spectrum, processes, n, &mut rng).risks(&target, noise)
            });

            run.assert_at(step, "samples", n as f64);
            run.assert_at(step, "bias", risks.iter().map(|[bias, _]| bias / 3.0).sum());
            run.assert_at(
                step,
                "variance",
                risks.iter().map(|[_, variance]| variance / 3.0).sum(),
            );
        }
    }
}

#[test]
fn sums_over_every_third_block_differ_by_their_first_term() {
    for spectrum in [Spectrum::Slow, Spectrum::Fast] {
        let lambda = variance(spectrum, 7);
        let [with, without] = [7, 10].map(|first| spectrum.rest(first, 3));
        near(with[0] - without[0], 128.0 * lambda, 1e-10);
        near(with[1] - without[1], 128.0 * lambda * lambda, 1e-10);
    }
}
