//! What a paper's code gives to the harness: experiments.

use std::fmt;

use serde::de::DeserializeOwned;

use crate::axes::{Axes, AxisError, AxisProblem};
#[expect(deprecated, reason = "released names")]
pub use crate::compat::Ended;
use crate::dataset::DatasetError;
use crate::fill::{AxesDeserializer, Extra, fields_of};
use crate::ranges::AtLeastOne;
use crate::record::Outcome;
use crate::running::CellContext;
use crate::setup::{SetupRunner, Shared};
use crate::value::Value;

/// How a cell ends: an outcome, or why there is none.
pub type CellResult = Result<Outcome, CellError>;

/// An experiment *is* its grid point: the fields of the struct are the axes of the manifest. The
/// axis that only says when recording ends needs no field.
pub trait Experiment: DeserializeOwned {
    /// Refuses grid points whose values are possible one by one and not together. Ranges of single
    /// values belong to the types of the fields ([`crate::ranges`]).
    ///
    /// # Errors
    /// The axis at fault, usually made by [`AxisError::invalid`].
    fn validate(&self) -> Result<(), AxisError> {
        Ok(())
    }

    /// The data sets that this cell reads.
    fn datasets(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Does the work. Must depend on nothing but the fields, the streams and the data.
    ///
    /// # Errors
    /// Bugs and interruptions; a method that diverges is an [`Outcome`].
    fn run(&self, cell: &CellContext<'_>) -> CellResult;
}

/// Why a cell stopped without an outcome.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CellError {
    /// The whole run is being stopped.
    #[error("interrupted")]
    Interrupted,
    /// The manifest and the code do not fit, or an invariant broke.
    #[error("{0}")]
    Bug(String),
}

impl From<DatasetError> for CellError {
    fn from(error: DatasetError) -> Self {
        Self::Bug(error.to_string())
    }
}

/// How many set-ups one experiment may share.
const MOST_SHARED: usize = 4;

/// An experiment behind function pointers, so that a paper can list several.
#[derive(Clone, Copy)]
pub struct Runner {
    /// The name that an `[[experiment]]` gives in `runs`, or bears itself.
    pub name: &'static str,
    /// Checks that a grid point fits the struct; the second argument is the schedule's axis.
    pub validate: fn(&Axes, Option<&str>) -> Result<(), AxisError>,
    /// The data sets that a grid point reads.
    pub datasets: fn(&Axes, Option<&str>) -> Vec<&'static str>,
    /// Runs a grid point.
    pub run: fn(&Axes, &CellContext<'_>) -> CellResult,
    /// The set-ups that its cells share.
    pub shares: [Option<SetupRunner>; MOST_SHARED],
}

impl Runner {
    /// The runner of an experiment.
    pub const fn of<E: Experiment>(name: &'static str) -> Self {
        Self {
            name,
            validate: |axes, schedule| {
                axes.fill_beside::<E>(schedule)?.validate()?;
                check_last_step(axes, schedule)
            },
            datasets: |axes, schedule| {
                let filled = axes.fill_beside::<E>(schedule);
                filled.map(|cell| cell.datasets()).unwrap_or_default()
            },
            run: |axes, cell| {
                let filled = axes.fill_beside::<E>(cell.schedule_axis());
                filled
                    .map_err(|error| CellError::Bug(error.to_string()))?
                    .run(cell)
            },
            shares: [None; MOST_SHARED],
        }
    }

    /// The runner of an experiment on a set-up that its cells share. Axes that only the set-up
    /// reads need no field in the experiment; the set-up's own ranges, conditions and data sets
    /// count for it.
    pub const fn on<S: Shared, E: Experiment>(name: &'static str) -> Self {
        fn fill<S: Shared, E: Experiment>(
            axes: &Axes,
            schedule: Option<&str>,
        ) -> Result<E, AxisError> {
            let read = fields_of::<S>();
            let filled = E::deserialize(AxesDeserializer(axes, Extra::ReadBySetup(schedule, read)));
            filled.map_err(|mut error| {
                if let AxisProblem::UnknownAxis { allowed } = &mut error.problem {
                    allowed.extend(read.iter().map(|axis| (*axis).to_owned()));
                }
                error
            })
        }
        Self {
            name,
            validate: |axes, schedule| {
                axes.fill_part::<S>()?.validate()?;
                fill::<S, E>(axes, schedule)?.validate()?;
                check_last_step(axes, schedule)
            },
            datasets: |axes, schedule| {
                let setup = axes.fill_part::<S>().map(|setup| setup.datasets());
                let own = fill::<S, E>(axes, schedule).map(|cell| cell.datasets());
                [setup.unwrap_or_default(), own.unwrap_or_default()].concat()
            },
            run: |axes, cell| {
                let filled = fill::<S, E>(axes, cell.schedule_axis());
                filled
                    .map_err(|error| CellError::Bug(error.to_string()))?
                    .run(cell)
            },
            shares: [None; MOST_SHARED],
        }
        .sharing::<S>()
    }

    /// The same, whose cells may ask for a set-up that others share.
    ///
    /// # Panics
    /// When compiled, for more than four set-ups.
    #[must_use]
    pub const fn sharing<S: Shared>(mut self) -> Self {
        let mut place = 0;
        while self.shares[place].is_some() {
            place += 1;
        }
        self.shares[place] = Some(SetupRunner::of::<S>());
        self
    }
}

/// The schedule's axis has a range although no field need have it.
fn check_last_step(axes: &Axes, schedule: Option<&str>) -> Result<(), AxisError> {
    let Some((axis, value)) = schedule.and_then(|axis| Some((axis, axes.get(axis)?))) else {
        return Ok(());
    };
    let last = match value {
        Value::Int(last) => u64::try_from(*last).ok().and_then(AtLeastOne::new),
        _ => None,
    };
    let range = format!("{value} is not {}", AtLeastOne::range());
    last.map(|_| ())
        .ok_or_else(|| AxisError::invalid(axis, range))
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

        fn bytes(_made: &f64) -> usize {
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
        let runner = Runner::on::<Noise, Descent>("descent");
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
