//! Axis types, and the random instance that each replicate draws.

use std::str::FromStr;

use harness_cell::AxisError;
use harness_cell::ranges::BoundedInt;
use harness_numerics::random::{uniform, unit};
use libm::exp2;
use rand::Rng;
use serde::Deserialize;

use crate::interpolation::direction;
use crate::processes::{Process, alternate};

/// The number of spikes: the coordinates outside the flat tail.
pub(crate) const SPIKES: usize = 5;

/// The longest series whose n × n matrices we allow.
const MAX_SAMPLES: usize = 2048;

/// The length of the shortest series.
pub(crate) type Shortest = BoundedInt<8, 1024>;

/// The number of series lengths, each twice the previous one.
pub(crate) type Lengths = BoundedInt<1, 8>;

/// Returns the series lengths, or an error if the longest would need too much memory.
pub(crate) fn lengths(shortest: Shortest, lengths: Lengths) -> Result<Vec<usize>, AxisError> {
    let values: Vec<usize> = (0..*lengths)
        .map(|index| shortest.size() << index)
        .collect();
    match values.last() {
        Some(longest) if *longest > MAX_SAMPLES => {
            let message = format!(
                "the longest series would have {longest} samples; the limit is {MAX_SAMPLES}, so lower `lengths` or `shortest`"
            );
            Err(AxisError::invalid("lengths", message))
        }
        _ => Ok(values),
    }
}

/// Returns the substream name for one draw at one length.
pub(crate) fn stream_name(samples: usize, draw: usize) -> String {
    format!("samples={samples} draw={draw}")
}

/// The tail's dimension p as a function of the number of samples n.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub(crate) enum Dimension {
    #[serde(rename = "square")]
    Square,
    #[serde(rename = "power-1.5")]
    Between,
    #[serde(rename = "double")]
    Double,
}

impl Dimension {
    pub(crate) const fn at(self, samples: usize) -> usize {
        match self {
            Self::Square => samples * samples,
            Self::Between => (samples * samples * samples).isqrt(),
            Self::Double => 2 * samples,
        }
    }
}

/// The sum τ of the tail's variances, as a function of the number of samples n.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TailVariance {
    /// τ = 1. The bias decays as 1/n² and soon becomes negligible.
    #[default]
    One,
    /// τ = 4√n. The bias is about 16/n, compared with a variance of 6/n.
    Root,
}

impl TailVariance {
    pub(crate) fn at(self, samples: usize) -> f64 {
        match self {
            Self::One => 1.0,
            Self::Root => 4.0 * (samples as f64).sqrt(),
        }
    }
}

/// Random coefficients, variances and processes, which are the same for all lengths.
#[derive(Clone, Debug)]
pub(crate) struct Instance {
    /// β on the spikes.
    pub(crate) target: Vec<f64>,
    /// The spikes' variances, from ½ to 2.
    pub(crate) variances: Vec<f64>,
    /// AR or MA processes with parameters up to 0.7 in magnitude, for the spikes, the noise and the
    /// two halves of the tail.
    short: Vec<Process>,
    /// FI(d) processes with d from 0.35 to 0.45, in the same order.
    long: Vec<Process>,
}

fn draw_short_memory(rng: &mut impl Rng) -> Process {
    let parameter = uniform(rng, -0.7, 0.7);
    if unit(rng) < 0.5 {
        Process::Autoregressive(parameter)
    } else {
        Process::MovingAverage(parameter)
    }
}

impl Instance {
    pub(crate) fn new(rng: &mut impl Rng) -> Self {
        let target = direction(SPIKES, rng);
        let variances = [(); SPIKES].map(|()| exp2(uniform(rng, -1.0, 1.0)));
        Self {
            target,
            variances: variances.to_vec(),
            short: (0..SPIKES + 3).map(|_| draw_short_memory(rng)).collect(),
            long: (0..SPIKES + 3)
                .map(|_| Process::Fractional(uniform(rng, 0.35, 0.45)))
                .collect(),
        }
    }

    /// Rescales the instance for a tail of total variance τ, so that the tail's variances sum to 1.
    /// Dividing the covariates by √τ and multiplying β by it changes neither responses nor risks.
    pub(crate) fn rescaled(&self, tail_variance: f64) -> Self {
        let target = self.target.iter().map(|x| x * tail_variance.sqrt());
        Self {
            target: target.collect(),
            variances: self.variances.iter().map(|x| x / tail_variance).collect(),
            ..self.clone()
        }
    }
}

/// The `processes` axis in the form spikes/tail/noise, such as `FI:0.4/white/alt:long`.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Processes([Choice; 3]);

impl TryFrom<String> for Processes {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parts: Vec<&str> = text.split('/').collect();
        let [spikes, tail, noise] = parts[..] else {
            let problem = "is not three processes in the form spikes/tail/noise";
            return Err(format!("`{text}` {problem}"));
        };
        Ok(Self([spikes.parse()?, tail.parse()?, noise.parse()?]))
    }
}

impl Processes {
    /// Returns the processes of the spikes, tail and noise. Each part has a single process, or one
    /// per spike or per half of the tail, and a flag that says whether it alternates.
    fn of(&self, instance: &Instance, samples: usize) -> [(bool, Vec<Process>); 3] {
        let [spikes, tail, noise] = self.0;
        let parts = [
            (spikes, 0..SPIKES),
            (tail, SPIKES + 1..SPIKES + 3),
            (noise, SPIKES..SPIKES + 1),
        ];
        parts.map(|(choice, range)| {
            let processes = match choice.family {
                Family::One(process) => vec![process],
                Family::Short => instance.short[range].to_vec(),
                Family::Long => instance.long[range].to_vec(),
                Family::Growing => vec![Process::Autoregressive(1.0 - 1.0 / samples as f64)],
            };
            (choice.alternating, processes)
        })
    }

    /// Returns the autocorrelations of those processes.
    pub(crate) fn at(&self, instance: &Instance, samples: usize) -> [Vec<Vec<f64>>; 3] {
        self.of(instance, samples).map(|(alternating, processes)| {
            processes
                .into_iter()
                .map(|process| {
                    let mut values = process.autocorrelations(samples);
                    if alternating {
                        alternate(&mut values);
                    }
                    values
                })
                .collect()
        })
    }

    /// Returns `d_s + d_ε − 2d_t`, from the mean memory parameters d of the spikes, noise and tail.
    /// Above ½, the variance decays more slowly than for independent data.
    pub(crate) fn memory(&self, instance: &Instance) -> f64 {
        let [spikes, tail, noise] = self.of(instance, 1).map(|(_, processes)| {
            let sum: f64 = processes.iter().map(|process| process.memory()).sum();
            sum / processes.len() as f64
        });
        spikes + noise - 2.0 * tail
    }
}

/// One of the three parts of [`Processes`].
#[derive(Clone, Copy, Debug)]
struct Choice {
    /// The prefix `alt:`, which multiplies the series by (−1)^t.
    alternating: bool,
    family: Family,
}

#[derive(Clone, Copy, Debug)]
enum Family {
    One(Process),
    /// `short`: a random short-memory process per coordinate.
    Short,
    /// `long`: a random long-memory process per coordinate.
    Long,
    /// `growing`: AR(1 − 1/n), whose memory grows with the length of the series.
    Growing,
}

impl FromStr for Choice {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        let rest = word.strip_prefix("alt:");
        let family = match rest.unwrap_or(word) {
            "short" => Family::Short,
            "long" => Family::Long,
            "growing" => Family::Growing,
            word => {
                let process = word.parse::<Process>().map_err(|error| {
                    format!("{error}, short, long, growing, and alt: before them")
                })?;
                Family::One(process)
            }
        };
        Ok(Self {
            alternating: rest.is_some(),
            family,
        })
    }
}
