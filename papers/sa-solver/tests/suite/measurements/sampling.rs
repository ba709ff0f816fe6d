//! The distance between the generated and the target distribution.

use harness_numerics::kernels::norm;
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::{uniform, unit};
use harness_testkit::Cells;
use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};
use libm::{cbrt, exp, pow};
use rand_chacha::ChaCha8Rng;
use sa_solver::PAPER;
use sa_solver::denoisers::{Denoiser, Erroneous, Errors};
use sa_solver::mixture::Mixture;
use sa_solver::schedule::{Grid, LAST};

use super::samplers::{ADAMS_METHODS, Settings};

const PARTICLES: usize = 21;
const GRIDS: [(&str, Grid); 3] = [
    ("lambda", Grid::Lambda),
    ("time", Grid::Time),
    ("karras", Grid::Karras),
];
const SA_SOLVER: Settings = Settings {
    method: "sa-solver",
    mode: "released",
    tau: 0.7,
    steps: 9,
    option: "",
};

/// Returns every method and every option, in both modes.
fn all_settings() -> Vec<Settings> {
    let mut all = Vec::new();
    for (mode, steps) in [("plain", 8), ("released", 9)] {
        let noisy = Settings {
            mode,
            steps,
            ..SA_SOLVER
        };
        let noiseless = Settings { tau: 0.0, ..noisy };
        let options = ["prediction=noise", "wrong-drift=true"];
        let ode_solvers = ["sa-solver", "dpm-2m", "dpm-3m", "heun"];

        all.extend(ADAMS_METHODS.map(|(method, _)| Settings { method, ..noisy }));
        all.extend(["euler-maruyama", "nothing"].map(|method| Settings { method, ..noisy }));
        all.extend(options.map(|option| Settings { option, ..noisy }));
        all.extend(ode_solvers.map(|method| Settings {
            method,
            ..noiseless
        }));
    }
    all
}

/// Returns the samples that start at the quantiles of the normal distribution.
fn generate(
    settings: Settings,
    grid: Grid,
    denoiser: &dyn Denoiser,
    rng: &mut ChaCha8Rng,
) -> Vec<f64> {
    let quantile = |i| Normal::standard().inverse_cdf((i as f64 + 0.5) / PARTICLES as f64);
    let mut x: Vec<f64> = (0..PARTICLES).map(quantile).collect();
    settings.sample(grid, denoiser, &mut |out| fill_inverted(rng, out), &mut x);
    x
}

/// Returns the Wasserstein-1 distance, as the area between two distribution functions.
fn distance(samples: &[f64], mixture: &Mixture) -> f64 {
    let target = mixture.noisy(LAST).quantiles(PARTICLES);
    let mut jumps = [samples, &target].concat();
    jumps.sort_by(f64::total_cmp);

    let areas = jumps.windows(2).map(|pair| {
        let count = |points: &[f64]| points.iter().filter(|x| **x <= pair[0]).count();
        count(samples).abs_diff(count(&target)) as f64 * (pair[1] - pair[0])
    });
    areas.sum::<f64>() / PARTICLES as f64
}

#[test]
fn each_sampler_reports_its_wasserstein_distance_on_its_best_grid() {
    let cells = Cells::new(&PAPER);
    let mut wins = [0; 3];
    for (data, count, deviations) in [
        ("mixture", 4, [0.1, 0.4]),
        ("narrow-mixture", 8, [0.05, 0.3]),
        ("sharp-mixture", 8, [0.017, 0.1]),
    ] {
        let mixture = Mixture::draw(count, deviations, &mut cells.stream("data"));
        for settings in all_settings() {
            let axes = format!("data={data} particles={PARTICLES} {}", settings.axes());
            let errors = GRIDS.map(|(name, grid)| {
                let samples = generate(settings, grid, &mixture, &mut cells.stream("noise"));
                let error = distance(&samples, &mixture);
                let metrics = cells.run("sampling", &format!("{axes} grid={name}"), &[]);
                metrics.assert("error", error);
                error
            });

            let best = (0..3)
                .min_by(|a, b| errors[*a].total_cmp(&errors[*b]))
                .unwrap();
            cells
                .run("sampling", &axes, &[])
                .assert("error", errors[best]);
            wins[best] += usize::from(settings.method != "nothing");
        }
    }
    assert!(!wins.contains(&0), "a grid is never the best: {wins:?}");
}

#[test]
fn draws_of_the_denoisers_errors_are_averaged_geometrically() {
    let cells = Cells::new(&PAPER);
    let mixture = Mixture::draw(4, [0.1, 0.4], &mut cells.stream("data"));
    let axes = format!(
        "data=mixture particles={PARTICLES} grid=time error-draws=3 {}",
        SA_SOLVER.axes()
    );

    for (name, errors) in [
        ("early", Errors::Early),
        ("late", Errors::Late),
        ("all", Errors::All),
    ] {
        let mut noise = cells.stream("noise");
        let distances = ["draw=0", "draw=1", "draw=2"].map(|draw| {
            let denoiser = Erroneous::draw(&mixture, errors, &mut cells.substream("errors", draw));
            let samples = generate(SA_SOLVER, Grid::Time, &denoiser, &mut noise);
            distance(&samples, &mixture)
        });

        let metrics = cells.run("sampling", &format!("{axes} errors={name}"), &[]);
        metrics.assert("error", cbrt(distances.iter().product()));
    }
}

/// Returns the standard deviations of the output and of the target, for data from N(0, `variance`).
///
/// The sampler is linear, so one particle follows the start, and one the noise of each step.
fn deviations(settings: Settings, grid: Grid, variance: f64) -> (f64, f64) {
    let mut data = Mixture::standard_normal();
    data.0[0].deviation = variance.sqrt();
    let points = settings.points(grid);
    let exact = |index: usize| data.noisy(points[index]).0[0].deviation;

    let mut responses = vec![0.0; points.len()];
    responses[0] = exact(0);
    let mut impulse = vec![0.0; points.len()];
    impulse[0] = 1.0;
    let mut next_impulse = |out: &mut [f64]| {
        impulse.rotate_right(1);
        out.copy_from_slice(&impulse);
    };
    settings.sample(grid, &data, &mut next_impulse, &mut responses);
    (norm(&responses), exact(points.len() - 1))
}

#[test]
fn the_error_on_gaussian_data_is_the_relative_frechet_distance() {
    let cells = Cells::new(&PAPER);
    let single = vec![0.01 * pow(400.0, unit(&mut cells.stream("data")))];

    let mut rng = cells.stream("data");
    let power = uniform(&mut rng, 0.5, 2.0);
    let mut spectrum = normal_vector(&mut rng, 0.3, 16);
    for (index, variance) in spectrum.iter_mut().enumerate() {
        *variance = exp(*variance) / pow(index as f64 + 1.0, power);
    }
    let trace: f64 = spectrum.iter().sum();
    spectrum.iter_mut().for_each(|x| *x *= 16.0 / trace);

    for (data, variances) in [("gaussian", single), ("spectrum", spectrum)] {
        for settings in all_settings() {
            let errors = GRIDS.map(|(_, grid)| {
                let (gaps, targets): (Vec<f64>, Vec<f64>) = variances
                    .iter()
                    .map(|variance| deviations(settings, grid, *variance))
                    .map(|(output, target)| (output - target, target))
                    .unzip();
                norm(&gaps) / norm(&targets)
            });

            let metrics = cells.run("sampling", &format!("data={data} {}", settings.axes()), &[]);
            metrics.assert("error", errors.into_iter().fold(f64::INFINITY, f64::min));
        }
    }
}
