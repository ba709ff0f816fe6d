//! Runs on a user's PyTorch model. The model and the optimiser share the problem's process, so only
//! settings, seeds and losses cross the socket.

use std::collections::BTreeMap;
use std::path::PathBuf;

use harness_cell::CellError;
use kit_race::entry::{CheckStop, Kind, Protocol, Traits};
use kit_race::workload::{RunResult, RunSpec};
use kit_race::{Baseline as _, Entry, Method, Settings, names};
use serde::Serialize;

use crate::baselines::{Optimiser, momentum};

const PROTOCOL: Protocol = Protocol::new(&[
    optimisers::PYTHON,
    ("baselines", include_str!("../python/baselines.py")),
    ("training", include_str!("../python/training.py")),
    ("flat", include_str!("../python/flat.py")),
    ("snippets", include_str!("../python/snippets.py")),
    ("serving", include_str!("../python/serving.py")),
]);

#[derive(Serialize)]
struct Header<'a> {
    #[serde(flatten)]
    spec: &'a RunSpec,
    /// The name of a baseline, or `recipe`.
    baseline: Option<&'static str>,
    /// A baseline's settings. Those of an entry travel as values, in the order of its `TUNE`.
    settings: BTreeMap<&'static str, f64>,
    /// A user's file or class.
    entry: Option<PathBuf>,
    /// The entry's files and imports.
    #[serde(flatten)]
    traits: Option<&'a Traits>,
}

/// Trains the user's model once, with a method or else with the workload's own recipe.
///
/// The process reports progress in `Gradient` frames, which hold a training loss or NaN as a heartbeat. The race
/// acknowledges each, so that it can end the run. The result is a `Message`.
pub(crate) fn train(
    workload: &Entry,
    method: Option<&Method<Optimiser>>,
    settings: &Settings<'_>,
    spec: &RunSpec,
    check_stop: CheckStop<'_>,
) -> Result<RunResult, CellError> {
    let mut header = Header {
        spec,
        baseline: None,
        settings: BTreeMap::new(),
        entry: None,
        traits: None,
    };
    match method {
        None => header.baseline = Some(names::RECIPE),
        Some(Method::Baseline(baseline)) => {
            header.baseline = Some(baseline.name());
            header.settings = [("rate", settings["rate"]), ("momentum", momentum(settings))].into();
        }
        Some(Method::Entry(entry)) => {
            header.entry = Some(entry.launch().absolute().file);
            header.traits = Some(entry.traits());
        }
        Some(Method::Absent(id)) => return Err(Entry::absent(id)),
    }

    let mut session = workload.begin_with(PROTOCOL, &header, settings.values(), &[], check_stop)?;
    if let Some(Method::Entry(entry)) = method {
        session.host(entry);
    }
    loop {
        let frame = session.receive(&[Kind::Gradient, Kind::Message])?;
        if frame.kind == Kind::Message {
            return RunResult::parse(frame.payload);
        }
        session.send(Kind::Values, 0.0, &[])?;
    }
}
