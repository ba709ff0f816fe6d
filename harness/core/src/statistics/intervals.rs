//! Confidence intervals for a mean, a median and a proportion, and the regularised incomplete beta function that
//! they use. Also estimates the replicates needed to decide a claim, which is for planning and never affects a
//! verdict.

use std::cell::RefCell;
use std::collections::BTreeMap;

use super::{mean, sorted, standard_deviation};

/// A closed two-sided interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Interval {
    /// The lower end; may be −∞.
    pub low: f64,
    /// The upper end; may be ∞.
    pub high: f64,
    /// The coverage probability: the requested level, or the achieved coverage where that is known.
    pub coverage: f64,
}

impl Interval {
    /// The whole real line.
    pub const LINE: Self = Self {
        low: f64::NEG_INFINITY,
        high: f64::INFINITY,
        coverage: 1.0,
    };

    /// Returns a zero-width interval.
    pub const fn point(value: f64, coverage: f64) -> Self {
        Self {
            low: value,
            high: value,
            coverage,
        }
    }
}

/// Returns the quantile of Student's t distribution: the t with P(T ≤ t) = `probability`.
///
/// `degrees` must be positive. The result is infinite at 0 and 1, and NaN outside [0, 1]. Source: DLMF 8.17,
/// `P(|T| > t) = I_x(ν/2, ½)` with x = ν/(ν + t²) and ν = `degrees`.
pub fn student_t_quantile(probability: f64, degrees: f64) -> f64 {
    if !(0.0..=1.0).contains(&probability) {
        return f64::NAN;
    }

    let both_tails = 2.0 * probability.min(1.0 - probability);
    let magnitude = if both_tails < 0.5 {
        let x = inverse_incomplete_beta(0.5 * degrees, 0.5, both_tails);
        (degrees * (1.0 - x) / x).sqrt()
    } else {
        // Near the centre, 1 − x suffers cancellation, so solve for the complement directly.
        let x = inverse_incomplete_beta(0.5, 0.5 * degrees, 1.0 - both_tails);
        (degrees * x / (1.0 - x)).sqrt()
    };

    if probability < 0.5 {
        -magnitude
    } else {
        magnitude
    }
}

/// Returns Student's confidence interval for the mean: x̄ ± t·s/√n, where the n values have mean x̄
/// and standard deviation s, and t is Student's quantile.
///
/// An infinite mean gives a single point, because one infinite observation rules out a finite mean. A NaN mean
/// gives NaN. Otherwise, fewer than two values give the whole line.
pub fn mean_interval(values: &[f64], level: f64) -> Interval {
    let n = values.len();
    let centre = mean(values);
    let half = if !centre.is_finite() {
        0.0
    } else if n < 2 {
        return Interval::LINE;
    } else {
        let t = student_t_quantile(0.5 + 0.5 * level, (n - 1) as f64);
        t * standard_deviation(values) / (n as f64).sqrt()
    };
    Interval {
        low: centre - half,
        high: centre + half,
        coverage: level,
    }
}

/// Returns the exact confidence interval for the median, from the k-th smallest to the k-th largest value.
///
/// k is the largest with P(Bin(n, ½) ≤ k − 1) ≤ (1 − level)/2; the whole line if there is none
/// (at level 0.95: fewer than six values). The coverage is the achieved one, exact for continuous
/// distributions and a lower bound for others. Source: David and Nagaraja (2003), section 7.1.
pub fn median_interval(values: &[f64], level: f64) -> Interval {
    let n = values.len();
    if values.iter().any(|value| value.is_nan()) {
        return Interval {
            low: f64::NAN,
            high: f64::NAN,
            coverage: level,
        };
    }

    let sorted = sorted(values);
    let ranks = (1..=n / 2).take_while(|k| half_binomial(k - 1, n) <= 0.5 * (1.0 - level));
    ranks.last().map_or(Interval::LINE, |k| Interval {
        low: sorted[k - 1],
        high: sorted[n - k],
        coverage: 1.0 - 2.0 * half_binomial(k - 1, n),
    })
}

/// Returns whether `n` values give a bounded confidence interval for the median at this level.
pub fn median_is_bounded(n: usize, level: f64) -> bool {
    n >= 2 && half_binomial(0, n) <= 0.5 * (1.0 - level)
}

/// Returns P(Bin(n, ½) ≤ m) for m < n.
fn half_binomial(m: usize, n: usize) -> f64 {
    incomplete_beta((n - m) as f64, (m + 1) as f64, 0.5)
}

/// Returns the two-sided Clopper–Pearson (1934) interval for a proportion, given the `successes` in `n` trials.
/// Its coverage is at least `level`. For `n` = 0 it is [0, 1].
pub fn binomial_interval(successes: usize, n: usize, level: f64) -> Interval {
    let tail = 0.5 * (1.0 - level);
    Interval {
        low: lower_proportion_bound(successes, n, tail),
        high: 1.0 - lower_proportion_bound(n - successes.min(n), n, tail),
        coverage: level,
    }
}

/// Returns the lower Clopper–Pearson limit, with error probability `tail`.
fn lower_proportion_bound(successes: usize, n: usize, tail: f64) -> f64 {
    if successes == 0 {
        0.0
    } else {
        inverse_incomplete_beta(
            successes as f64,
            (n + 1).saturating_sub(successes) as f64,
            tail,
        )
    }
}

/// The threshold that a proportion is compared with.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Target {
    /// The interval must lie at or above this value.
    Above(f64),
    /// The interval must lie at or below this value.
    Below(f64),
}

/// Returns the smallest n above `current` at which Student's interval has a half-width of at most `distance`, given the
/// standard deviation. `None` if n would exceed a million.
pub fn replicates_for_mean(deviation: f64, distance: f64, level: f64, current: u64) -> Option<u64> {
    let is_valid = deviation.is_finite() && distance > 0.0;
    first_satisfying(3.max(current + 1), |n| {
        // Test t ≤ distance·√n/s with the distribution function, which avoids computing a quantile.
        let degrees = (n - 1) as f64;
        let square = distance * distance * n as f64 / (deviation * deviation);
        let beyond = incomplete_beta(0.5 * degrees, 0.5, degrees / (degrees + square));
        is_valid && beyond <= 1.0 - level
    })
}

/// Returns the smallest n above `current` at which the median's interval clears a limit, given that the fraction
/// `wrong_side` of the values lies on the wrong side. `None` if n would exceed a million.
pub fn replicates_for_median(wrong_side: f64, level: f64, current: u64) -> Option<u64> {
    first_satisfying(6.max(current + 1), |n| {
        let beyond = (wrong_side * n as f64).ceil() as u64;
        beyond < n && half_binomial(beyond as usize, n as usize) <= 0.5 * (1.0 - level)
    })
}

/// Returns the smallest n above `current` at which the binomial interval decides the comparison, assuming that the
/// proportion stays the same. `None` if n would exceed a million.
pub fn replicates_for_share(
    proportion: f64,
    target: Target,
    level: f64,
    current: u64,
) -> Option<u64> {
    let tail = 0.5 * (1.0 - level);
    first_satisfying(current + 1, |n| {
        let exact = proportion * n as f64;
        match target {
            Target::Above(limit) => tail_above(exact.floor(), n as f64, limit) <= tail,
            Target::Below(limit) => {
                tail_above(n as f64 - exact.ceil(), n as f64, 1.0 - limit) <= tail
            }
        }
    })
}

/// Returns P(Bin(n, p) ≥ successes). The binomial interval lies above p if this is at most the tail probability.
fn tail_above(successes: f64, n: f64, p: f64) -> f64 {
    if successes < 1.0 {
        1.0
    } else {
        incomplete_beta(successes, n - successes + 1.0, p)
    }
}

/// The largest number of replicates that is searched.
const MAX_REPLICATES: u64 = 1_000_000;

/// Returns the smallest n ≥ `min` for which `predicate` holds; `None` if it would exceed a million. Uses doubling
/// and bisection, so the result is only approximate where rounding to integer counts makes `predicate` non-monotonic.
pub(crate) fn first_satisfying(min: u64, predicate: impl Fn(u64) -> bool) -> Option<u64> {
    let mut high = min;
    while !predicate(high) {
        high *= 2;
        if high > MAX_REPLICATES {
            return None;
        }
    }

    let mut low = (high / 2).max(min.saturating_sub(1));
    while high - low > 1 {
        let middle = low + (high - low) / 2;
        if predicate(middle) {
            high = middle;
        } else {
            low = middle;
        }
    }
    Some(high)
}

/// Returns `I_x(a, b)`, the cumulative distribution function of the beta distribution.
///
/// `x` is clamped to [0, 1]. The relative error is below 10⁻¹² for a + b up to 10⁴. The result is NaN unless a and
/// b are positive and finite. Source: DLMF 8.17.22, evaluated as in Thompson and Barnett (1986).
pub fn incomplete_beta(a: f64, b: f64, x: f64) -> f64 {
    memoise(false, [a, b, x], || {
        Beta::new(a, b).map_or(f64::NAN, |beta| beta.cdf(x))
    })
}

/// Returns the quantile of the beta distribution: the x with `I_x(a, b)` = `probability`.
///
/// `probability` is clamped to [0, 1]. The result is NaN unless a and b are positive and finite.
pub fn inverse_incomplete_beta(a: f64, b: f64, probability: f64) -> f64 {
    memoise(true, [a, b, probability], || inverse(a, b, probability))
}

/// Memoises a value per thread, because most claims use the same few numbers of replicates.
fn memoise(is_inverse: bool, arguments: [f64; 3], compute: impl FnOnce() -> f64) -> f64 {
    thread_local! {
        static CACHE: RefCell<BTreeMap<(bool, [u64; 3]), f64>> = const { RefCell::new(BTreeMap::new()) };
    }
    let key = (is_inverse, arguments.map(f64::to_bits));
    CACHE.with_borrow_mut(|cache| *cache.entry(key).or_insert_with(compute))
}

/// Inverts the beta distribution function by bisection.
fn inverse(a: f64, b: f64, probability: f64) -> f64 {
    let Some(beta) = Beta::new(a, b) else {
        return f64::NAN;
    };
    if probability.is_nan() {
        return f64::NAN;
    }
    if probability <= 0.0 {
        return 0.0;
    }
    if probability >= 1.0 {
        return 1.0;
    }

    let (mut low, mut high) = (0.0, 1.0);
    loop {
        let middle: f64 = low + 0.5 * (high - low);
        if middle <= low || middle >= high {
            return middle;
        }
        if beta.cdf(middle) < probability {
            low = middle;
        } else {
            high = middle;
        }
    }
}

struct Beta {
    a: f64,
    b: f64,
    log_normaliser: f64,
}

impl Beta {
    fn new(a: f64, b: f64) -> Option<Self> {
        let is_valid = a > 0.0 && b > 0.0 && a.is_finite() && b.is_finite();
        is_valid.then(|| Self {
            a,
            b,
            log_normaliser: libm::lgamma(a + b) - libm::lgamma(a) - libm::lgamma(b),
        })
    }

    fn cdf(&self, x: f64) -> f64 {
        let Self { a, b, .. } = *self;
        if x.is_nan() {
            f64::NAN
        } else if x <= 0.0 {
            0.0
        } else if x >= 1.0 {
            1.0
        } else if x <= (a + 1.0) / (a + b + 2.0) {
            self.prefactor(x) * continued_fraction(a, b, x) / a
        } else {
            // The mirrored fraction converges faster here.
            1.0 - self.prefactor(x) * continued_fraction(b, a, 1.0 - x) / b
        }
    }

    /// Returns x^a (1 − x)^b / B(a, b).
    fn prefactor(&self, x: f64) -> f64 {
        libm::exp(self.log_normaliser + self.a * libm::log(x) + self.b * libm::log1p(-x))
    }
}

/// Evaluates the continued fraction of DLMF 8.17.22 by the modified Lentz method.
fn continued_fraction(a: f64, b: f64, x: f64) -> f64 {
    const TINY: f64 = 1e-300;
    const MAX_ITERATIONS: u32 = 100_000;
    let guarded = |value: f64| if value.abs() < TINY { TINY } else { value };

    let mut c = 1.0;
    let mut d = 1.0 / guarded(1.0 - (a + b) * x / (a + 1.0));
    let mut value = d;
    for iteration in 1..MAX_ITERATIONS {
        let m = f64::from(iteration);
        let even = m * (b - m) * x / ((a + 2.0 * m - 1.0) * (a + 2.0 * m));
        d = 1.0 / guarded(1.0 + even * d);
        c = guarded(1.0 + even / c);
        value *= d * c;

        let odd = -(a + m) * (a + b + m) * x / ((a + 2.0 * m) * (a + 2.0 * m + 1.0));
        d = 1.0 / guarded(1.0 + odd * d);
        c = guarded(1.0 + odd / c);
        let factor = d * c;
        value *= factor;
        if (factor - 1.0).abs() <= f64::EPSILON {
            break;
        }
    }
    value
}
