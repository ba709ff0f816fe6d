//! One dimension, where the limits have closed forms.
//!
//! Layers in groups of m share an increment of a Brownian motion B:
//! hₖ₊₁ = hₖ + σ(a ΔB/m · hₖ), where ΔB belongs to the group's m/L of time. The limit is
//! dH = a H dB + μ H dt + c H² dt (Itô) with μ = (1 − 1/m) a²/2 and c = σ″(0) a²/(2m): Itô's equation with
//! the drift of σ″(0) for m = 1, Stratonovich's without it for m → ∞. Solved,
//! Hₜ = Gₜ/(1/x − c ∫₀ᵗ G) with Gₜ = exp(a Bₜ + (μ − a²/2) t), and ∂Hₜ/∂x = Hₜ²/(x² Gₜ).

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::elementary::exp_in_place;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::fill_inverted;
use rand::Rng;
use serde::Deserialize;

use crate::network::{Activation, Softplus, Tanh};

/// Paths that are followed side by side.
const LANES: usize = 16;
type Lanes = [f64; LANES];

/// a.
const NOISE: f64 = 0.7;
/// x; negative, so that no limit blows up.
const START: f64 = -0.5;
/// m, the layers of a group.
const GROUPS: [usize; 3] = [1, 2, 4];

/// Powers of two from `least` to `most`.
pub(crate) fn doublings(least: usize, most: usize) -> Vec<usize> {
    let depths = std::iter::successors(Some(least), |depth| Some(2 * depth));
    depths.take_while(|depth| *depth <= most).collect()
}

/// Refuses depths that are not powers of two, or none.
pub(crate) fn check_depths(least: usize, most: usize) -> Result<(), AxisError> {
    for (axis, depth) in [("max-depth", most), ("min-depth", least)] {
        if !depth.is_power_of_two() || depth > most {
            let message = format!("{depth} is not a power of two up to max-depth, {most}");
            return Err(AxisError::invalid(axis, message));
        }
    }
    Ok(())
}

/// An equation of this family.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Equation {
    /// μ.
    pub growth: f64,
    /// c.
    pub curvature: f64,
}

impl Equation {
    /// For 1/m and σ″(0).
    pub fn of(inverse_group: f64, curvature: f64) -> Self {
        let half = 0.5 * NOISE * NOISE;
        Self {
            growth: (1.0 - inverse_group) * half,
            curvature: inverse_group * curvature * half,
        }
    }
}

/// Brownian paths on a fine grid of [0, 1].
#[derive(Debug)]
pub struct Paths {
    /// a Bₜ.
    motion: Vec<Lanes>,
    /// exp(a Bₜ − a² t/2).
    martingale: Vec<Lanes>,
}

impl Paths {
    /// With this many steps.
    pub fn draw(steps: usize, rng: &mut impl Rng) -> Self {
        let mut motion = vec![[0.0; LANES]; steps + 1];
        fill_inverted(rng, motion[1..].as_flattened_mut());
        let (size, rate) = (NOISE / (steps as f64).sqrt(), 0.5 * NOISE * NOISE);
        let mut martingale = motion.clone();
        let mut sums = [0.0; LANES];
        for (place, (path, growth)) in motion.iter_mut().zip(&mut martingale).enumerate() {
            let drift = rate * place as f64 / steps as f64;
            for lane in 0..LANES {
                sums[lane] += size * path[lane];
                path[lane] = sums[lane];
                growth[lane] = sums[lane] - drift;
            }
        }
        exp_in_place(martingale.as_flattened_mut());
        Self { motion, martingale }
    }

    const fn steps(&self) -> usize {
        self.motion.len() - 1
    }

    /// Hₜ and ∂H₁/∂Hₜ at t = 0, 1/points, …, 1; the integral by the trapezoid rule on the fine grid.
    pub fn limit(&self, equation: Equation, points: usize) -> Vec<[Lanes; 2]> {
        let stride = self.steps() / points;
        let step = 1.0 / self.steps() as f64;
        let factor = libm::exp(equation.growth * step);
        vectorised_call(
            #[inline(always)]
            || {
                let mut limit = Vec::with_capacity(points + 1);
                limit.push([[START; LANES], [1.0; LANES]]);
                let (mut trend, mut integral, mut before) = (1.0, [0.0; LANES], [1.0; LANES]);
                for stretch in self.martingale[1..].chunks_exact(stride) {
                    for martingale in stretch {
                        trend *= factor;
                        for lane in 0..LANES {
                            let growth = trend * martingale[lane];
                            integral[lane] += 0.5 * step * (before[lane] + growth);
                            before[lane] = growth;
                        }
                    }
                    let mut values = [[0.0; LANES]; 2];
                    for lane in 0..LANES {
                        let inverse = 1.0 / START - equation.curvature * integral[lane];
                        let value = before[lane] / inverse;
                        values[0][lane] = value;
                        values[1][lane] = value * value / (START * START * before[lane]);
                    }
                    limit.push(values);
                }
                // From ∂Hₜ/∂x.
                let end = limit[points][1];
                for [_, slope] in &mut limit {
                    for lane in 0..LANES {
                        slope[lane] = end[lane] / slope[lane];
                    }
                }
                limit
            },
        )
    }

    /// hₖ and ∂hₖ₊₁/∂hₖ of a network in groups of `group` layers; the last factor is 1.
    pub fn network<A: Activation>(&self, depth: usize, group: usize) -> Vec<[Lanes; 2]> {
        let stride = self.steps() / depth * group;
        let share = 1.0 / group as f64;
        vectorised_call(
            #[inline(always)]
            || {
                let mut h = [START; LANES];
                let mut layers = Vec::with_capacity(depth + 1);
                for layer in 0..depth {
                    let from = layer / group * stride;
                    let (before, after) = (&self.motion[from], &self.motion[from + stride]);
                    let mut factors = [0.0; LANES];
                    let here = h;
                    for lane in 0..LANES {
                        let weight = share * (after[lane] - before[lane]);
                        let s = A::value(weight * h[lane]);
                        factors[lane] = 1.0 + weight * A::slope(s);
                        h[lane] += s;
                    }
                    layers.push([here, factors]);
                }
                layers.push([h, [1.0; LANES]]);
                layers
            },
        )
    }
}

/// The largest distance over the ends of groups from a limit that has a multiple of as many points as
/// there are layers, squared and summed over the paths: of hₖ from H, and of ∂`h_L`/∂hₖ from its limit.
pub fn squared_errors(layers: &[[Lanes; 2]], limit: &[[Lanes; 2]], group: usize) -> [f64; 2] {
    let stride = (limit.len() - 1) / (layers.len() - 1);
    let largest = vectorised_call(
        #[inline(always)]
        || {
            let mut largest = [[0.0_f64; LANES]; 2];
            let mut product = [1.0; LANES];
            for (layer, [h, factors]) in layers.iter().enumerate().rev() {
                for lane in 0..LANES {
                    product[lane] *= factors[lane];
                }
                if layer % group > 0 {
                    continue;
                }
                for (part, found) in [h, &product].into_iter().enumerate() {
                    for lane in 0..LANES {
                        let error = (found[lane] - limit[layer * stride][part][lane]).abs();
                        let before = largest[part][lane];
                        largest[part][lane] = if error > before { error } else { before };
                    }
                }
            }
            largest
        },
    );
    largest.map(|lanes| lanes.iter().map(|error| error * error).sum())
}

type Count = BoundedInt<1, 1_000_000>;

/// Errors of all networks against all equations, on the same paths.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Errors {
    /// Rounded up to a multiple of 16.
    paths: Count,
    fine_grid: Count,
    min_depth: Count,
    max_depth: Count,
}

/// By equation and depth: both errors in root mean square.
type Table = [Vec<[f64; 2]>; 4];

impl Errors {
    /// Adds the squared errors of networks in groups against the limits, in the order of `Limit`.
    fn add<A: Activation>(
        &self,
        paths: &Paths,
        group: usize,
        limits: [&[[Lanes; 2]]; 4],
        table: &mut Table,
    ) {
        let depths = doublings(self.min_depth.size(), self.max_depth.size());
        for (place, depth) in depths.iter().enumerate() {
            let layers = paths.network::<A>(*depth, group);
            for (errors, limit) in table.iter_mut().zip(limits) {
                let found = squared_errors(&layers, limit, group);
                errors.resize(errors.len().max(place + 1), [0.0; 2]);
                errors[place][0] += found[0];
                errors[place][1] += found[1];
            }
        }
    }
}

impl Shared for Errors {
    const STREAMS: &'static [&'static str] = &["paths"];

    /// By activation and group.
    type Made = [[Table; GROUPS.len()]; 2];

    fn validate(&self) -> Result<(), AxisError> {
        check_depths(self.min_depth.size(), self.max_depth.size())?;
        if *self.min_depth < 4 {
            let message = format!("{} layers are no group of four", *self.min_depth);
            return Err(AxisError::invalid("min-depth", message));
        }
        if self.fine_grid.is_multiple_of(*self.max_depth) {
            return Ok(());
        }
        let message = format!("{} is no multiple of max-depth", *self.fine_grid);
        Err(AxisError::invalid("fine-grid", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("paths")?;
        let mut tables = Self::Made::default();
        let bundles = self.paths.size().div_ceil(LANES);
        for _ in 0..bundles {
            let paths = Paths::draw(self.fine_grid.size(), &mut rng);
            let limit = |inverse_group: f64, curvature: f64| {
                let equation = Equation::of(inverse_group, curvature);
                paths.limit(equation, self.max_depth.size())
            };
            let own = [Softplus::CURVATURE, Tanh::CURVATURE]
                .map(|curvature| GROUPS.map(|group| limit(1.0 / group as f64, curvature)));
            // Without the drift of σ″(0), Itô's equation is that of tanh.
            let (stratonovich, drift_free) = (limit(0.0, 0.0), &own[1][0]);
            for (place, group) in GROUPS.into_iter().enumerate() {
                let limits = own
                    .each_ref()
                    .map(|own| [&own[place], &own[0], &stratonovich, drift_free].map(|l| &l[..]));
                self.add::<Softplus>(&paths, group, limits[0], &mut tables[0][place]);
                self.add::<Tanh>(&paths, group, limits[1], &mut tables[1][place]);
            }
        }
        let count = (bundles * LANES) as f64;
        for errors in tables.as_flattened_mut().as_flattened_mut() {
            for error in errors.as_flattened_mut() {
                *error = (*error / count).sqrt();
            }
        }
        Ok(tables)
    }

    fn bytes(tables: &Self::Made) -> usize {
        size_of_val(tables)
    }
}

/// An activation that the limit theorems are about.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Smooth {
    Nsp,
    Tanh,
}

/// Which equation is compared.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Limit {
    /// That of the group.
    Own,
    /// That of single layers.
    Ito,
    Stratonovich,
    /// Itô's without the drift of σ″(0).
    DriftFree,
}

/// How far is a network from an equation?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Scalar {
    activation: Smooth,
    group: BoundedInt<1, 4>,
    equation: Limit,
    min_depth: Count,
}

impl Experiment for Scalar {
    fn validate(&self) -> Result<(), AxisError> {
        if GROUPS.contains(&self.group.size()) {
            return Ok(());
        }
        let message = format!("{} is none of 1, 2 and 4", *self.group);
        Err(AxisError::invalid("group", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tables = cell.shared::<Errors>()?;
        let group = self.group.size().ilog2() as usize;
        let errors = &tables[self.activation as usize][group][self.equation as usize];
        for (doublings, [value, slope]) in errors.iter().enumerate() {
            let depth = *self.min_depth << doublings;
            cell.at(depth, &[("error", *value), ("backward-error", *slope)])?;
        }
        Ok(Outcome::Done)
    }
}
