//! The data and the losses of the experiments `race` and `stochastic`.

use std::f64::consts::{PI, SQRT_2, TAU};

use harness_numerics::random::{shuffle, standard_normal, uniform, uniform_below, unit};
use harness_testkit::{Cells, Metrics};
use libm::{cos, pow, sin};
use rand_chacha::ChaCha8Rng;

use super::objective::{Objective, Term, add, dot, sigmoid};
use super::replacements::{Weighted, equally_weighted};
use super::{cells, stream};

pub(super) const SAMPLES: usize = 170;

/// A function of a data point.
pub(super) type Function = Box<dyn Fn(&[f64]) -> f64>;

/// Draws cos(⟨w, x⟩ + b) with w ~ N(0, 9I).
pub(super) fn draw_cosine(dimension: usize, rng: &mut ChaCha8Rng) -> Function {
    let w: Vec<f64> = (0..dimension).map(|_| 3.0 * standard_normal(rng)).collect();
    let b = TAU * unit(rng);
    Box::new(move |x| cos(dot(&w, x) + b))
}

/// Draws a Weierstrass sum of Hölder order η.
pub(super) fn draw_weierstrass(eta: f64, dimension: usize, rng: &mut ChaCha8Rng) -> Function {
    let phases: Vec<f64> = (0..24 * dimension).map(|_| TAU * unit(rng)).collect();
    Box::new(move |x| {
        let mut sum = 0.0;
        for (x, phases) in x.iter().zip(phases.chunks(24)) {
            for (j, phase) in phases.iter().enumerate() {
                let frequency = f64::from(1 << j);
                sum += pow(frequency, -eta) * cos(frequency * PI * x + phase);
            }
        }
        sum / (dimension as f64).sqrt()
    })
}

/// Draws uniform points, or points in tight clusters.
pub(super) fn draw_points(
    dimension: usize,
    clusters: usize,
    rng: &mut ChaCha8Rng,
) -> Vec<Vec<f64>> {
    let mut draw =
        |low, high| -> Vec<f64> { (0..dimension).map(|_| uniform(rng, low, high)).collect() };
    if clusters == 0 {
        return (0..SAMPLES).map(|_| draw(0.1, 0.9)).collect();
    }
    let centres: Vec<_> = (0..clusters).map(|_| draw(0.2, 0.8)).collect();
    (0..SAMPLES)
        .map(|i| add(&centres[i % clusters], 1.0, &draw(-2e-5, 2e-5)))
        .collect()
}

/// Features φⱼ(x) = `scales[j]` · `waves[j]`(x), and soft labels.
struct Loss {
    waves: Vec<Function>,
    scales: Vec<f64>,
    label: Function,
}

impl Loss {
    /// Draws the loss that a value of the axis `loss` names, for one input.
    fn draw(name: &str, sigma: f64) -> Self {
        let rng = &mut stream("loss", "");
        let label: Function = match name {
            "ill-conditioned" => return Self::draw_ill_conditioned(sigma, rng),
            "fitted" => Box::new(|x| sigmoid(2.0 * sin(3.0 * x[0] + 0.5))),
            "coordinate" => Box::new(|x| (x[1] - 0.1) / 0.8),
            "varied" => {
                let frequency = uniform(rng, 9.0, 12.0);
                let phase = TAU * unit(rng);
                Box::new(move |x| 0.5 + 0.4 * cos(frequency * x[0] + phase))
            }
            "rough" => {
                let field = draw_weierstrass(0.5, 1, rng);
                Box::new(move |x| sigmoid(field(x)))
            }
            other => panic!("unknown loss {other}"),
        };
        Self {
            waves: (0..10).map(|_| draw_cosine(1, rng)).collect(),
            scales: vec![0.2_f64.sqrt(); 10],
            label,
        }
    }

    fn draw_ill_conditioned(sigma: f64, rng: &mut ChaCha8Rng) -> Self {
        let mut k = [1.0, 2.0, 3.0, 4.0, 5.0].map(|j| 0.8 * (j + uniform(rng, -0.25, 0.25)));
        shuffle(rng, &mut k);
        let b = k.map(|_| TAU * unit(rng));
        let a = k.map(|_| uniform(rng, 0.5, 1.0).copysign(0.5 - unit(rng)));
        let wave = move |j: usize, x: &[f64]| cos(PI * k[j] * (x[0] - 0.1) / 0.8 + b[j]);

        Self {
            waves: (0..5)
                .map(|j| -> Function { Box::new(move |x| wave(j, x)) })
                .collect(),
            scales: (0..5)
                .map(|j| (2.0 * pow(10.0 / sigma, f64::from(j) / 4.0)).sqrt())
                .collect(),
            label: Box::new(move |x| {
                let score: f64 = (0..5).map(|j| a[j] * SQRT_2 * wave(j, x)).sum();
                sigmoid(score + 0.5 * cos(6.0 * x[0]))
            }),
        }
    }

    fn objective(&self, points: &[Weighted], mu: f64) -> Objective {
        let terms = points.iter().map(|(x, weight)| Term {
            phi: self
                .waves
                .iter()
                .zip(&self.scales)
                .map(|(wave, scale)| scale * wave(x))
                .collect(),
            q: (self.label)(x),
            weight: *weight,
        });
        Objective {
            terms: terms.collect(),
            mu,
        }
    }
}

/// A mean loss, with the cells that should solve the same problem.
pub(super) struct Problem {
    cells: Cells,
    axes: String,
    loss: Loss,
    /// All samples, including repeated ones.
    pub(super) data: Vec<Weighted>,
    /// The oracle calls of an exact gradient, which evaluates repeated samples once.
    pub(super) distinct: usize,
    pub(super) mean: Objective,
    minimum: f64,
    /// L and μ.
    pub(super) constants: [f64; 2],
}

impl Problem {
    pub(super) fn new(
        cells: Cells,
        data: &str,
        mut points: Vec<Vec<f64>>,
        loss: &str,
        sigma: f64,
    ) -> Self {
        let axes = format!(
            "data={data} samples={} loss={loss} condition={sigma}",
            points.len()
        );
        let data = equally_weighted(&points);
        points.dedup();

        // The logistic loss has a curvature of at most ¼‖φ‖², and L/μ must be σ.
        let loss = Loss::draw(loss, sigma);
        let curvature = dot(&loss.scales, &loss.scales) / 4.0;
        let mu = curvature / (sigma - 1.0);
        let mean = loss.objective(&data, mu);
        Self {
            cells,
            axes,
            loss,
            data,
            distinct: points.len(),
            minimum: mean.value(&mean.minimiser()),
            mean,
            constants: [curvature + mu, mu],
        }
    }

    /// Draws uniform data in one dimension.
    pub(super) fn line(loss: &str, sigma: f64) -> Self {
        let points = draw_points(1, 0, &mut stream("points", ""));
        Self::new(cells(), "uniform", points, loss, sigma)
    }

    pub(super) fn clusters() -> Self {
        let points = draw_points(1, 8, &mut stream("points", ""));
        Self::new(cells(), "clusters", points, "varied", 30.0)
    }

    /// Draws data whose second coordinate is a noisy label.
    pub(super) fn plane() -> Self {
        let rng = &mut stream("points", "");
        let mut points = draw_points(2, 0, rng);
        for x in &mut points {
            let label = sigmoid(2.0 * sin(3.0 * x[0] + 0.5)) + 0.3 * standard_normal(rng);
            x[1] = 0.1 + 0.8 * label.clamp(0.0, 1.0);
        }
        Self::new(cells(), "uniform", points, "coordinate", 30.0)
    }

    /// Draws a photograph with repeated colours, and uses 400 of its 450 pixels.
    pub(super) fn photograph() -> Self {
        let rng = &mut stream("points", "photograph");
        let mut pixels = Vec::new();
        for _ in 0..450 {
            let red = 5 * uniform_below(rng, 50);
            let green = red * red / 400 + 30 * uniform_below(rng, 4);
            pixels.push([red, green, uniform_below(rng, 256)]);
        }
        let rows: Vec<_> = pixels
            .iter()
            .map(|pixel| pixel.map(f64::from).to_vec())
            .collect();

        // The stochastic methods index the pixels in the order of their colours.
        pixels.truncate(400);
        pixels.sort_unstable();
        let coordinate = |level: u32| 0.1 + 0.8 * (f64::from(level) / 255.0);
        let points = pixels
            .iter()
            .map(|&[red, green, _]| vec![coordinate(red), coordinate(green)])
            .collect();
        Self::new(
            cells().with_rows("china", &rows),
            "china",
            points,
            "coordinate",
            30.0,
        )
    }

    pub(super) fn run(&self, runner: &str, axes: &str) -> Metrics {
        self.cells
            .run(runner, &format!("{} {axes}", self.axes), &[])
    }

    /// Runs `race`, by default with degree 3 and m = ⌈12 ε^(−1/8)⌉.
    pub(super) fn race(&self, method: &str, target: f64, options: &str) -> Metrics {
        self.run(
            "race",
            &format!("method={method} target={target} degree=3 grid-factor=12 {options}"),
        )
    }

    /// Returns F(θ) − F*.
    pub(super) fn gap(&self, theta: &[f64]) -> f64 {
        self.mean.value(theta) - self.minimum
    }

    pub(super) fn surrogate(&self, points: &[Weighted]) -> Objective {
        self.loss.objective(points, self.mean.mu)
    }

    pub(super) fn floor(&self, points: &[Weighted]) -> f64 {
        self.gap(&self.surrogate(points).minimiser())
    }
}
