//! Two synthetic tasks without label noise.

use harness_numerics::kernels::inlined::dot;
use harness_numerics::normal::fill_inverted;
use harness_numerics::order::nan_first;
use rand::Rng;
use serde::Deserialize;

/// A function from an input to its class.
type Classify = Box<dyn Fn(&[f64]) -> usize>;

/// Inputs with their classes.
#[derive(Clone, Debug)]
pub struct Examples {
    /// The input dimension.
    pub dimension: usize,
    /// The inputs in row-major order.
    pub inputs: Vec<f32>,
    /// The class of each input.
    pub classes: Vec<usize>,
}

impl Examples {
    /// Returns the input of one example.
    #[inline]
    pub fn input(&self, example: usize) -> &[f32] {
        &self.inputs[example * self.dimension..][..self.dimension]
    }
}

/// The rule that labels standard normal inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Task {
    /// The sign of the product of two random orthogonal coordinates.
    Product,
    /// The largest of three outputs of a random network with five hidden units.
    Teacher,
}

impl Task {
    /// Draws a random task and returns its training and test examples.
    pub fn draw(self, dimension: usize, counts: [usize; 2], rng: &mut impl Rng) -> [Examples; 2] {
        let classify: Classify = match self {
            Self::Product => {
                let directions = normal(2 * dimension, rng);
                let (first, second) = directions.split_at(dimension);
                let overlap = dot(first, second) / dot(first, first);
                let second: Vec<f64> = second
                    .iter()
                    .zip(first)
                    .map(|(s, f)| s - overlap * f)
                    .collect();
                let first = first.to_vec();
                Box::new(move |input| usize::from(dot(&first, input) * dot(&second, input) > 0.0))
            }
            Self::Teacher => {
                let teacher = Teacher::draw(dimension, rng);
                Box::new(move |input| place_of_largest(&teacher.outputs(input)))
            }
        };

        counts.map(|count| {
            let inputs = normal(count * dimension, rng);
            Examples {
                dimension,
                classes: inputs.chunks_exact(dimension).map(&classify).collect(),
                inputs: inputs.into_iter().map(|number| number as f32).collect(),
            }
        })
    }
}

fn normal(count: usize, rng: &mut impl Rng) -> Vec<f64> {
    let mut numbers = vec![0.0; count];
    fill_inverted(rng, &mut numbers);
    numbers
}

const UNITS: usize = 5;
const CLASSES: usize = 3;

struct Teacher {
    /// The hidden weights, with one row per unit.
    incoming: Vec<f64>,
    /// The output weights, with one row per class.
    outgoing: Vec<f64>,
    /// Mean and standard deviation of each output.
    moments: [[f64; 2]; CLASSES],
}

impl Teacher {
    /// Draws a teacher and standardises its outputs over 4000 inputs, so that the classes are
    /// roughly balanced.
    fn draw(dimension: usize, rng: &mut impl Rng) -> Self {
        const DRAWS: usize = 4000;

        let mut teacher = Self {
            incoming: normal(UNITS * dimension, rng),
            outgoing: normal(CLASSES * UNITS, rng),
            moments: [[0.0, 1.0]; CLASSES],
        };

        let mut sums = [[0.0; 2]; CLASSES];
        for input in normal(DRAWS * dimension, rng).chunks_exact(dimension) {
            for ([sum, squares], output) in sums.iter_mut().zip(teacher.outputs(input)) {
                *sum += output;
                *squares += output * output;
            }
        }

        teacher.moments = sums.map(|sums| {
            let [mean, square] = sums.map(|sum| sum / DRAWS as f64);
            [mean, (square - mean * mean).sqrt()]
        });
        teacher
    }

    fn outputs(&self, input: &[f64]) -> [f64; CLASSES] {
        let row = |unit: usize| &self.incoming[unit * input.len()..][..input.len()];
        let hidden: [f64; UNITS] = std::array::from_fn(|unit| dot(row(unit), input).max(0.0));
        std::array::from_fn(|class| {
            let [mean, deviation] = self.moments[class];
            (dot(&self.outgoing[class * UNITS..][..UNITS], &hidden) - mean) / deviation
        })
    }
}

/// Returns the index of the largest value, or the last such index in a tie.
pub fn place_of_largest(values: &[f64]) -> usize {
    values
        .iter()
        .enumerate()
        .max_by(|(_, one), (_, other)| nan_first(one, other))
        .map_or(0, |(index, _)| index)
}
