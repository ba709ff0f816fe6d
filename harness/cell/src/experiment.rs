//! The [`Experiment`] trait, which papers implement, and its type-erased [`Runner`].

use std::any::type_name;
use std::fmt;

use serde::de::DeserializeOwned;

use crate::axes::{Axes, AxisError, AxisProblem};
use crate::dataset::DatasetError;
use crate::fill::{AxesDeserializer, Extra, fields_of};
use crate::ranges::AtLeastOne;
use crate::record::Outcome;
use crate::running::CellContext;
use crate::setup::{SetupRunner, Shared};
use crate::value::Value;

/// The result of running a cell: an outcome or an error.
pub type CellResult = Result<Outcome, CellError>;

/// An experiment at one grid point. The struct's fields are the axes declared in the manifest.
///
/// The schedule axis, which only sets the last recorded step, needs no field.
pub trait Experiment: DeserializeOwned {
    /// Rejects invalid combinations of axis values. The range of a single value is enforced by its
    /// field's type (see [`crate::ranges`]).
    ///
    /// # Errors
    /// Fails with the offending axis, usually via [`AxisError::invalid`].
    fn validate(&self) -> Result<(), AxisError> {
        Ok(())
    }

    /// Returns the names of the datasets that this cell reads.
    fn datasets(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Runs the cell. The result must depend only on the fields, the random streams and the data.
    ///
    /// # Errors
    /// Fails on bugs and interruptions only. Divergence is an [`Outcome`], not an error.
    fn run(&self, cell: &CellContext<'_>) -> CellResult;
}

/// An error that stops a cell without an outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CellError {
    /// The run was interrupted.
    #[error("interrupted")]
    Interrupted,
    /// The manifest does not match the code, or an invariant was violated.
    #[error("{0}")]
    Bug(String),
    /// A user's program raised a numerical exception, which a race counts as divergence.
    #[error("{0}")]
    Numerical(String),
}

impl From<DatasetError> for CellError {
    fn from(error: DatasetError) -> Self {
        Self::Bug(error.to_string())
    }
}

/// The maximum number of shared set-ups per experiment.
const MAX_SHARED: usize = 4;

/// A type-erased experiment, so that a paper can list several in one slice.
#[derive(Clone, Copy)]
pub struct Runner {
    /// The name that an `[[experiment]]` refers to with `runs`, or else with its own name.
    pub name: &'static str,
    /// Returns the full name of the experiment's type, from which reports find its source file.
    pub type_name: fn() -> &'static str,
    /// Validates a grid point. The second argument is the schedule axis.
    pub validate: fn(&Axes, Option<&str>) -> Result<(), AxisError>,
    /// Returns the datasets that a grid point reads.
    pub datasets: fn(&Axes, Option<&str>) -> Vec<&'static str>,
    /// Runs a grid point.
    pub run: fn(&Axes, &CellContext<'_>) -> CellResult,
    /// The set-ups that the experiment's cells share.
    pub shares: [Option<SetupRunner>; MAX_SHARED],
}

impl Runner {
    /// Creates the runner for experiment `E`.
    pub const fn of<E: Experiment>(name: &'static str) -> Self {
        Self {
            name,
            type_name: type_name::<E>,
            validate: |axes, schedule| {
                axes.fill_beside::<E>(schedule)?.validate()?;
                check_last_step(axes, schedule)
            },
            datasets: |axes, schedule| {
                axes.fill_beside::<E>(schedule)
                    .map(|experiment| experiment.datasets())
                    .unwrap_or_default()
            },
            run: |axes, cell| {
                axes.fill_beside::<E>(cell.schedule_axis())
                    .map_err(|error| CellError::Bug(error.to_string()))?
                    .run(cell)
            },
            shares: [None; MAX_SHARED],
        }
    }

    /// Creates the runner for experiment `E` on the shared set-up `S`.
    ///
    /// `E` needs no fields for axes that only `S` reads. The ranges, validation and datasets of `S`
    /// also apply to `E`.
    pub const fn with_setup<S: Shared, E: Experiment>(name: &'static str) -> Self {
        fn fill<S: Shared, E: Experiment>(
            axes: &Axes,
            schedule: Option<&str>,
        ) -> Result<E, AxisError> {
            let setup_axes = fields_of::<S>();
            let filled = E::deserialize(AxesDeserializer(
                axes,
                Extra::ReadBySetup(schedule, setup_axes),
            ));
            filled.map_err(|mut error| {
                if let AxisProblem::UnknownAxis { allowed } = &mut error.problem {
                    allowed.extend(setup_axes.iter().map(|axis| (*axis).to_owned()));
                }
                error
            })
        }

        Self {
            name,
            type_name: type_name::<E>,
            validate: |axes, schedule| {
                axes.fill_part::<S>()?.validate()?;
                fill::<S, E>(axes, schedule)?.validate()?;
                check_last_step(axes, schedule)
            },
            datasets: |axes, schedule| {
                let of_setup = axes.fill_part::<S>().map(|setup| setup.datasets());
                let of_cell = fill::<S, E>(axes, schedule).map(|cell| cell.datasets());
                [of_setup.unwrap_or_default(), of_cell.unwrap_or_default()].concat()
            },
            run: |axes, cell| {
                fill::<S, E>(axes, cell.schedule_axis())
                    .map_err(|error| CellError::Bug(error.to_string()))?
                    .run(cell)
            },
            shares: [None; MAX_SHARED],
        }
        .sharing::<S>()
    }

    /// Allows this runner's cells to request the shared set-up `S`.
    ///
    /// # Panics
    /// Panics at compile time if there are more than four set-ups.
    #[must_use]
    pub const fn sharing<S: Shared>(mut self) -> Self {
        let mut index = 0;
        while self.shares[index].is_some() {
            index += 1;
        }
        self.shares[index] = Some(SetupRunner::of::<S>());
        self
    }
}

/// Checks the range of the schedule axis, for which the struct may have no field.
fn check_last_step(axes: &Axes, schedule: Option<&str>) -> Result<(), AxisError> {
    let Some((axis, value)) = schedule.and_then(|axis| Some((axis, axes.get(axis)?))) else {
        return Ok(());
    };

    if let Value::Int(last) = value
        && let Ok(last) = u64::try_from(*last)
        && AtLeastOne::new(last).is_some()
    {
        return Ok(());
    }
    let message = format!("{value} is not {}", AtLeastOne::range());
    Err(AxisError::invalid(axis, message))
}

impl fmt::Debug for Runner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Runner({})", self.name)
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::ranges::Positive;
    use crate::setup::Setup;

    #[derive(Deserialize)]
    struct Noise {
        deviation: Positive,
    }

    impl Shared for Noise {
        const STREAMS: &'static [&'static str] = &[];

        type Made = f64;

        fn validate(&self) -> Result<(), AxisError> {
            let is_small = *self.deviation < 10.0;
            is_small
                .then_some(())
                .ok_or_else(|| AxisError::invalid("deviation", "too large"))
        }

        fn datasets(&self) -> Vec<&'static str> {
            vec!["iris"]
        }

        fn make(&self, _setup: &Setup<'_, '_>) -> Result<f64, CellError> {
            Ok(*self.deviation)
        }

        fn bytes(_value: &f64) -> usize {
            8
        }
    }

    #[derive(Deserialize)]
    #[serde(deny_unknown_fields, rename_all = "kebab-case")]
    struct Descent {
        step_size: Positive,
    }

    impl Experiment for Descent {
        fn run(&self, cell: &CellContext<'_>) -> CellResult {
            cell.scalar("loss", *self.step_size * *cell.shared::<Noise>()?)?;
            Ok(Outcome::Done)
        }
    }

    #[test]
    fn axes_of_the_set_up_need_no_field() {
        let runner = Runner::with_setup::<Noise, Descent>("descent");
        let axes = |deviation: f64| {
            Axes::new()
                .with("step-size", 0.5)
                .with("deviation", deviation)
        };
        let refused = |axes: Axes| {
            let error = (runner.validate)(&axes, Some("steps")).expect_err("not possible");
            error.to_string()
        };
        assert_eq!((runner.validate)(&axes(1.0), Some("steps")), Ok(()));
        assert_eq!((runner.datasets)(&axes(1.0), None), ["iris"]);
        assert!((runner.validate)(&axes(1.0).with("steps", 9), Some("steps")).is_ok());
        assert_eq!(refused(axes(11.0)), "axis `deviation`: too large");
        assert_eq!(
            refused(axes(-1.0)),
            "axis `deviation`: -1 is not a finite number above 0"
        );
        assert_eq!(
            refused(axes(1.0).with("batch", 3)),
            "axis `batch`: the experiment has no such axis; allowed: step-size, deviation"
        );
        let missing = Axes::new().with("step-size", 0.5);
        assert_eq!(
            refused(missing),
            "axis `deviation`: the experiment needs this axis"
        );
    }
}
