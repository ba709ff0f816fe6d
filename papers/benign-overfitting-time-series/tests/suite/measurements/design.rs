//! Explicit design matrices, in the units of the sheet.

use benign_overfitting_time_series::interpolation::wishart_factor;
use benign_overfitting_time_series::matrices::Lower;
use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform, unit};
use harness_testkit::Cells;
use libm::{pow, tgamma};
use rand_chacha::ChaCha8Rng;

use crate::{columns, naive};

pub(super) const TAIL_DRAWS: usize = 2;
pub(super) const SPIKE_DRAWS: usize = 3;

/// Returns the autocorrelation of a process such as `alt:AR:0.5` at lag h, in closed form.
fn autocorrelation(process: &str, h: f64) -> f64 {
    let (family, rest) = process.split_once(':').unwrap_or(("AR", "0"));
    if family == "alt" {
        return pow(-1.0, h) * autocorrelation(rest, h);
    }

    let x: f64 = rest.parse().expect("a parameter");
    match family {
        "AR" => pow(x, h),
        "FI" => tgamma(h + x) * tgamma(1.0 - x) / (tgamma(h + 1.0 - x) * tgamma(x)),
        _ if h < 2.0 => pow(x / (1.0 + x * x), h),
        _ => 0.0,
    }
}

/// Returns the n × n autocorrelation matrix of a process.
pub(super) fn correlations(process: &str, n: usize) -> Vec<f64> {
    let lags: Vec<f64> = (0..n)
        .map(|lag| autocorrelation(process, lag as f64))
        .collect();
    (0..n * n)
        .map(|entry| lags[(entry / n).abs_diff(entry % n)])
        .collect()
}

/// Returns the Cholesky factor of that matrix.
pub(super) fn root(process: &str, n: usize) -> Lower {
    Lower::cholesky(&correlations(process, n), n).expect("positive definite")
}

pub(super) fn identity(n: usize) -> Vec<Vec<f64>> {
    columns(&correlations("white", n), n)
}

pub(super) fn unit_vector(dimension: usize, rng: &mut ChaCha8Rng) -> Vec<f64> {
    let normals = normal_vector(rng, 1.0, dimension);
    normals.iter().map(|x| x / norm(&normals)).collect()
}

/// The columns of X, with the variance by which the risk weights each coefficient.
///
/// The risk depends on many coordinates of equal variance only through their Gram matrix, so the n
/// columns of its Wishart factor replace them.
#[derive(Clone, Default)]
pub(super) struct Design {
    pub(super) columns: Vec<Vec<f64>>,
    pub(super) variances: Vec<f64>,
}

impl Design {
    /// Appends columns of white noise, after giving them a process and a variance.
    pub(super) fn push(&mut self, white: &[Vec<f64>], process: &str, variance: f64) {
        let n = white[0].len();
        let root = root(process, n).dense();
        for column in white {
            self.columns.push(
                root.chunks(n)
                    .map(|row| variance.sqrt() * dot(row, column))
                    .collect(),
            );
            self.variances.push(variance);
        }
    }

    /// Returns the bias and variance of the exact fit.
    pub(super) fn risks(&self, target: &[f64], noise: &str) -> [f64; 2] {
        let n = self.columns[0].len();
        let rows = columns(&self.columns.concat(), n).concat();
        naive(&rows, &self.variances, target, &correlations(noise, n)[..n])
    }
}

/// A replicate's problem with five spikes and a tail, at one length.
pub(super) struct Problem {
    pub(super) n: usize,
    pub(super) p: usize,
    tau: f64,
    pub(super) target: Vec<f64>,
    variances: [f64; 5],
    pub(super) spikes: [String; 5],
    tail: [String; 2],
    pub(super) noise: String,
}

/// The values of the axes `processes`, `dimension` and `tail-variance`. The last may be empty.
pub(super) type Setting = [&'static str; 3];

pub(super) fn axes([processes, dimension, tail_variance]: Setting) -> String {
    let draws = format!("tail-draws={TAIL_DRAWS} spike-draws={SPIKE_DRAWS}");
    let axes = format!("{draws} processes={processes} dimension={dimension}");
    if tail_variance.is_empty() {
        axes
    } else {
        format!("{axes} tail-variance={tail_variance}")
    }
}

impl Problem {
    pub(super) fn new(
        cells: &Cells,
        [processes, dimension, tail_variance]: Setting,
        n: usize,
    ) -> Self {
        let mut rng = cells.stream("instance");
        let target = unit_vector(5, &mut rng);
        let variances = [(); 5].map(|()| 0.5 * pow(4.0, unit(&mut rng)));

        // Each family has a process for the five spikes, the noise and the two halves of the tail.
        let short = [(); 8].map(|()| {
            let parameter = uniform(&mut rng, -0.7, 0.7);
            let family = if unit(&mut rng) < 0.5 { "AR" } else { "MA" };
            format!("{family}:{parameter}")
        });
        let long = [(); 8].map(|()| format!("FI:{}", uniform(&mut rng, 0.35, 0.45)));
        let growing = format!("AR:{}", (n - 1) as f64 / n as f64);
        let parts: Vec<&str> = processes.split('/').collect();
        let resolve = |part: &str, index: usize| {
            part.replace("short", &short[index])
                .replace("long", &long[index])
                .replace("growing", &growing)
        };

        Self {
            n,
            p: match dimension {
                "square" => n * n,
                "double" => 2 * n,
                _ => (n as f64 * (n as f64).sqrt()) as usize,
            },
            tau: if tail_variance == "root" {
                (16.0 * n as f64).sqrt()
            } else {
                1.0
            },
            target,
            variances,
            spikes: [0, 1, 2, 3, 4].map(|index| resolve(parts[0], index)),
            tail: [6, 7].map(|index| resolve(parts[1], index)),
            noise: resolve(parts[2], 5),
        }
    }

    /// Returns one draw of the covariates, with the spikes first.
    pub(super) fn design(&self, cells: &Cells, tail_draw: usize, spike_draw: usize) -> Design {
        let Self { n, p, tau, .. } = *self;
        let name = format!("samples={n} draw={tail_draw}");
        let mut design = Design::default();

        let normals = normal_vector(
            &mut cells.substream("spikes", &name),
            1.0,
            5 * SPIKE_DRAWS * n,
        );
        for (spike, draws) in normals.chunks(SPIKE_DRAWS * n).enumerate() {
            design.push(
                &[draws[spike_draw * n..][..n].to_vec()],
                &self.spikes[spike],
                self.variances[spike],
            );
        }

        let (groups, name) = if self.tail[0] == self.tail[1] {
            (1, name)
        } else {
            (2, name + " mixed")
        };
        let mut rng = cells.substream("tail", &name);
        for process in &self.tail[..groups] {
            design.push(
                &columns(&wishart_factor(n, p / groups, 1.0, &mut rng), n),
                process,
                tau / p as f64,
            );
        }
        design
    }
}
