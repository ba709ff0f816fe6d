//! Real datasets with two linearly separable classes.

use harness_cell::{
    CellContext, CellError, CellResult, Dataset, Experiment, Outcome, Setup, Shared,
};
use kit_tables::views::{DIGITS_ZERO_ONE, IRIS_SETOSA};
use kit_tables::{Scaling, View};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::problems::data::{Change, Instance};
use crate::problems::separator::Rows;

/// Linearly separable real datasets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Table {
    /// Iris: setosa against the rest, standardised.
    Iris,
    /// Digits: 0 against 1.
    Digits,
    /// MNIST: 0 against 1, among its first 10,000 images.
    Mnist,
    /// Like `Iris`, with an intercept, as a user's table needs.
    WithIntercept,
}

impl Table {
    const fn name_and_view(self) -> (&'static str, View) {
        match self {
            Self::Iris => ("iris", IRIS_SETOSA),
            Self::WithIntercept => ("iris", WITH_INTERCEPT),
            Self::Digits => ("digits", DIGITS_ZERO_ONE),
            Self::Mnist => ("mnist-10k", MNIST_ZERO_ONE),
        }
    }

    /// Returns the table's two classes with their separator, or why there is none.
    fn instance(self, data: &Dataset) -> Result<Instance, String> {
        let classes = self.name_and_view().1.of(data);
        let rows = Rows {
            dimension: classes.width,
            values: classes.absorbed(),
        };
        // Nothing is changed, so nothing is drawn.
        Instance::new(rows, Change::None, &mut ChaCha8Rng::seed_from_u64(0))
    }
}

const WITH_INTERCEPT: View = View {
    bias: true,
    ..IRIS_SETOSA
};

/// MNIST's pixels already lie in [0, 1].
const MNIST_ZERO_ONE: View = View {
    scaling: Scaling::Raw,
    ..DIGITS_ZERO_ONE
};

/// A real dataset with its maximum-margin separator, which all cells share.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Separated {
    data: Table,
}

impl Shared for Separated {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Instance;

    fn datasets(&self) -> Vec<&'static str> {
        vec![self.data.name_and_view().0]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let data = setup.dataset(self.data.name_and_view().0)?;
        self.data.instance(data).map_err(CellError::Bug)
    }

    fn bytes(set: &Instance) -> usize {
        size_of_val(&set.rows.values[..])
    }
}

/// Refuses a user's table whose classes are not linearly separable.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {
    data: Option<Table>,
}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Some(table) = self.data else {
            return Ok(Outcome::Done);
        };
        let name = table.name_and_view().0;
        let Err(problem) = table.instance(cell.dataset(name)?) else {
            return Ok(Outcome::Done);
        };
        let reason = match table {
            // The intercept is a constant column, so the origin is no restriction.
            Table::WithIntercept => {
                "we found no hyperplane that separates the first class from the \
                rest, and a maximum margin exists only for separable classes"
                    .to_owned()
            }
            Table::Iris => {
                format!("the first class must be separable from the rest, but {problem}")
            }
            Table::Digits | Table::Mnist => {
                format!("class 0 must be separable from class 1, but {problem}")
            }
        };
        Ok(Outcome::Skipped { reason })
    }
}
