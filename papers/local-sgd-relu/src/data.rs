//! Points on the unit sphere with labels ±1, in the order in which they are assigned to clients.

use harness_numerics::kernels::{axpy, dot};
use harness_numerics::normal::normal_vector;
use harness_numerics::real::Real;
use kit_nets::Targets;
use kit_tables::unit_rows;
use kit_training::Examples;
use rand::Rng;

/// Labelled points.
#[derive(Clone, Debug, PartialEq)]
pub struct Points<T> {
    /// The dimension d.
    pub dimension: usize,
    /// The points in row-major order.
    pub inputs: Vec<T>,
    /// The label of each point: 1 or −1.
    pub labels: Vec<T>,
}

impl<T: Real> Points<T> {
    /// Draws `count` uniform points. The first half is labelled 1 and the second half −1.
    pub fn shards(count: usize, dimension: usize, rng: &mut impl Rng) -> Self {
        let mut inputs = normal_vector(rng, 1.0, count * dimension);
        unit_rows(&mut inputs, dimension);
        let label = |index| if 2 * index < count { 1.0 } else { -1.0 };
        Self::new(dimension, &inputs, (0..count).map(label))
    }

    /// Draws `count` pairs of points with opposite labels, `angle` apart around uniform centres. If
    /// `together` is true, each pair is adjacent; otherwise all points labelled 1 come first.
    pub fn pairs(
        count: usize,
        dimension: usize,
        angle: f64,
        together: bool,
        rng: &mut impl Rng,
    ) -> Self {
        let mut points: Vec<_> = (0..count)
            .flat_map(|_| draw_pair(dimension, angle, rng))
            .collect();
        if !together {
            points.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        }

        let (labels, inputs): (Vec<f64>, Vec<Vec<f64>>) = points.into_iter().unzip();
        Self::new(dimension, &inputs.concat(), labels)
    }

    fn new(dimension: usize, inputs: &[f64], labels: impl IntoIterator<Item = f64>) -> Self {
        Self {
            dimension,
            inputs: inputs.iter().copied().map(T::from_f64).collect(),
            labels: labels.into_iter().map(T::from_f64).collect(),
        }
    }

    /// Returns the points as training examples.
    pub fn examples(&self) -> Examples<'_, T> {
        Examples {
            width: self.dimension,
            inputs: &self.inputs,
            targets: Targets::Values(&self.labels),
        }
    }
}

/// Draws two unit vectors that are `angle` apart, with the labels 1 and −1.
fn draw_pair(dimension: usize, angle: f64, rng: &mut impl Rng) -> [(f64, Vec<f64>); 2] {
    // Draw the centre, and a unit vector that is orthogonal to it.
    let mut vectors = normal_vector(rng, 1.0, 2 * dimension);
    unit_rows(&mut vectors, dimension);
    let (centre, across) = vectors.split_at_mut(dimension);
    axpy(-dot(centre, across), centre, across);
    unit_rows(across, dimension);

    let (sine, cosine) = libm::sincos(0.5 * angle);
    [1.0, -1.0].map(|label| {
        let coordinates = centre.iter().zip(&*across);
        let point = coordinates.map(|(c, u)| cosine * c + label * sine * u);
        (label, point.collect::<Vec<f64>>())
    })
}

/// Partitions the examples into equal consecutive blocks, one per client, and drops the remainder.
pub fn deal<T: Real>(all: Examples<'_, T>, clients: usize) -> Vec<Examples<'_, T>> {
    let per_client = all.rows() / clients;
    (0..clients)
        .map(|client| {
            let rows = client * per_client..(client + 1) * per_client;
            Examples {
                width: all.width,
                inputs: &all.inputs[rows.start * all.width..rows.end * all.width],
                targets: match all.targets {
                    Targets::Values(values) => Targets::Values(&values[rows]),
                    Targets::Classes(classes) => Targets::Classes(&classes[rows]),
                },
            }
        })
        .collect()
}
