//! The axes that define a logistic regression problem, and its random data and loss.

use std::f64::consts::TAU;

use harness_cell::ranges::AtLeastOne;
use harness_cell::{AxisError, CellError, Setup, Shared};
use harness_numerics::elementary::sigmoid;
use harness_numerics::random::{shuffle, standard_normal, uniform, unit};
use libm::sin;
use rand::Rng;
use serde::Deserialize;

use crate::bug;
use crate::experiments::instance::Instance;
use crate::problems::axes::{Condition, Samples};
use crate::problems::data::{Data, colours, read};
use crate::problems::field::Field;
use crate::problems::logistic::{Label, Logistic};
use crate::problems::points::{Points, into_margins};
use crate::problems::table;

/// The number of clusters in [`Data::Clusters`].
const CLUSTERS: usize = 8;
/// The number of features of every loss but [`Loss::IllConditioned`].
const FEATURES: usize = 10;
/// The standard deviation of the noise in a label that is a synthetic coordinate.
const LABEL_NOISE: f64 = 0.3;
/// The Hölder order η of [`Loss::Rough`].
const ROUGH_ORDER: f64 = 0.5;
/// The default oracle budget of SGD.
const DEFAULT_BUDGET: u64 = 100_000;

/// The choice of features and labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Loss {
    /// Five features whose squared scales range from 1 to 10/σ, with labels from a model on them.
    IllConditioned,
    /// Ten features, and labels that they fit almost exactly.
    Fitted,
    /// Labels that the features cannot fit.
    Varied,
    /// Labels of Hölder order ½.
    Rough,
    /// Labels that are the last coordinate of the data.
    Coordinate,
}

/// The axes that define an instance.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Setting {
    loss: Loss,
    data: Data,
    samples: Samples,
    condition: Condition,
    /// The oracle budget of SGD; 100,000 by default.
    budget: Option<AtLeastOne>,
}

/// Returns the dimension d of the data.
///
/// # Errors
/// If the data do not match the axes or do not suit the loss.
pub(crate) fn dimension(loss: Loss, data: &Data, samples: Samples) -> Result<usize, AxisError> {
    let synthetic = if loss == Loss::Coordinate { 2 } else { 1 };
    let dimension = data.dimension(*samples)?.unwrap_or(synthetic);

    let fits = match loss {
        _ if *data == Data::Table => loss == Loss::Coordinate,
        Loss::IllConditioned => dimension == 1,
        Loss::Coordinate => dimension > 1 && *data != Data::Clusters,
        Loss::Fitted | Loss::Varied | Loss::Rough => true,
    };
    if !fits {
        return Err(AxisError::invalid(
            "loss",
            "this loss does not support this value of `data`",
        ));
    }
    Ok(dimension)
}

impl Setting {
    /// Returns how often each distinct point occurs, and those points.
    fn load_points(&self, setup: &Setup<'_, '_>) -> Result<(Vec<u32>, Points), CellError> {
        let points = match &self.data {
            Data::Photograph(name) => {
                return colours(setup.dataset(name)?, self.samples.size())
                    .ok_or_else(|| bug("a photograph has pixels"));
            }
            Data::File(path) => read(path, *self.samples).map_err(bug)?,
            Data::Table => {
                table::points(setup.dataset(table::DATASET)?, *self.samples).map_err(bug)?
            }
            Data::Uniform | Data::Clusters => self.draw_points(&mut setup.stream("points")?),
        };
        Ok((vec![1; points.count()], points))
    }

    fn draw_points(&self, rng: &mut impl Rng) -> Points {
        if self.loss != Loss::Coordinate {
            let clusters = if self.data == Data::Clusters {
                CLUSTERS
            } else {
                0
            };
            return Points::draw(rng, self.samples.size(), 1, clusters);
        }

        // The second coordinate becomes `Label::Fitted` of the first, with noise.
        let mut points = Points::draw(rng, self.samples.size(), 2, 0);
        for x in points.coordinates.chunks_exact_mut(2) {
            let mean = sigmoid(2.0 * sin(3.0 * x[0] + 0.5));
            let label = (mean + LABEL_NOISE * standard_normal(rng)).clamp(0.0, 1.0);
            x[1] = into_margins(label);
        }
        points
    }

    fn draw_loss(&self, rng: &mut impl Rng, dimension: usize) -> Logistic {
        let sigma = *self.condition;
        let label = match self.loss {
            Loss::IllConditioned => return draw_ill_conditioned(rng, sigma),
            Loss::Fitted => Label::Fitted,
            // This frequency is three to four standard deviations of the features' frequencies.
            Loss::Varied => Label::Wave(uniform(rng, 9.0, 12.0), TAU * unit(rng)),
            Loss::Rough => Label::Rough(Field::draw(rng, ROUGH_ORDER, 1, dimension)),
            Loss::Coordinate => Label::Coordinate,
        };

        // The features must not see a coordinate that is the label.
        let inputs = dimension - usize::from(self.loss == Loss::Coordinate);
        Logistic::even(Field::cosines(rng, FEATURES, inputs), label, sigma)
    }
}

/// Draws the arguments of [`Logistic::spread`]: the wave numbers k = 0.8 (j ± ¼) for j = 1, …, 5 in
/// random order, uniform phases, and coefficients with ½ ≤ |a| < 1.
fn draw_ill_conditioned(rng: &mut impl Rng, sigma: f64) -> Logistic {
    let mut waves = [1.0, 2.0, 3.0, 4.0, 5.0].map(|j| 0.8 * (j + uniform(rng, -0.25, 0.25)));
    shuffle(rng, &mut waves);

    let phases = waves.map(|_| TAU * unit(rng));
    let coefficients = waves.map(|_| {
        let size = uniform(rng, 0.5, 1.0);
        if unit(rng) < 0.5 { size } else { -size }
    });
    Logistic::spread(&waves, &phases, &coefficients, sigma)
}

impl Shared for Setting {
    const STREAMS: &'static [&'static str] = &["points", "loss", "draws"];

    type Made = Instance;

    fn validate(&self) -> Result<(), AxisError> {
        dimension(self.loss, &self.data, self.samples).map(|_| ())
    }

    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            Data::Photograph(name) => vec![name],
            Data::Table => vec![table::DATASET],
            _ => Vec::new(),
        }
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let (copies, points) = self.load_points(setup)?;
        let loss = self.draw_loss(&mut setup.stream("loss")?, points.dimension());

        // If green is the label, the features depend on red alone.
        let groups = match (&self.data, self.loss) {
            (Data::Photograph(_), Loss::Coordinate) => loss.grouped_rows(&points),
            _ => None,
        };
        let budget = self.budget.map_or(DEFAULT_BUDGET, |budget| *budget);
        Instance::new(loss, points, copies, groups, budget, setup)
    }

    fn bytes(instance: &Instance) -> usize {
        instance.bytes()
    }
}
