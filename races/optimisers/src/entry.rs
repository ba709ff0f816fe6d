//! Both ends of the connection to a user's optimiser.

use std::process::ExitCode;

use kit_race::entry::{self, Connection, Kind, Protocol, Role, RunHeader};
use kit_race::problem::Layer;
use kit_race::{Entry, Parameter, Settings, Stop, seeded};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::oracle::{MeteredOracle, MethodFn, Oracle};

/// The name and source of the Python module that serves this race's oracle.
pub const PYTHON: (&str, &str) = ("optimisers", include_str!("../protocol.py"));

#[derive(Serialize, Deserialize)]
struct Header {
    #[serde(flatten)]
    run: RunHeader,
    #[serde(default)]
    layers: Vec<Layer>,
}

/// Answers an entry's requests until it returns its answer or exceeds its budget.
pub(crate) fn run(
    entry: &Entry,
    oracle: &mut MeteredOracle<'_, '_>,
    settings: &Settings<'_>,
) -> Result<Vec<f64>, Stop> {
    let run = RunHeader {
        role: Role::Optimiser,
        seed: oracle.attempt.seeds.method,
        budget: oracle.budget(),
        shapes: oracle.shapes().to_vec(),
        ..RunHeader::default()
    };
    let layers = oracle.layers();
    let header = Header { run, layers };
    let protocol = Protocol::new(&[PYTHON]);

    let mut x = oracle.start();
    let mut gradient = oracle.start();
    let mut session =
        entry.begin_with(protocol, &header, settings.values(), &x, oracle.check_stop)?;

    loop {
        let (kind, batch) = session.receive_values(&[Kind::Gradient, Kind::Answer], &mut x)?;
        if kind == Kind::Answer {
            return Ok(x);
        }

        let batch = (batch >= 0.0).then_some(batch as u64);
        let loss = match oracle.batch_gradient(&x, batch, &mut gradient) {
            // Library solvers cannot promise a number of calls. The budget has paid for this point.
            Err(Stop::Overspent) => {
                oracle.attempt.record_truncation();
                return Ok(x);
            }
            loss => loss?,
        };
        session.send_values(Kind::Values, loss, &gradient)?;
    }
}

/// Enters a method in the race. Call it from `main`, and pass the executable to `reproduce race`.
pub fn serve(tune: &[Parameter], method: MethodFn) -> ExitCode {
    serve_for("optimisers", tune, method)
}

/// Like [`serve`], with another default race that has the same oracle.
pub fn serve_for(race: &str, tune: &[Parameter], method: MethodFn) -> ExitCode {
    entry::serve(race, tune, |connection, settings| {
        let Header { layers, .. } = connection.header_as()?;
        let rng = seeded(connection.header.seed, 0);
        let mut oracle = RemoteOracle {
            connection,
            layers,
            rng,
        };
        let answer = method(&mut oracle, settings)?;
        connection.send_values(Kind::Answer, 0.0, &answer)
    })
}

struct RemoteOracle<'a> {
    connection: &'a mut Connection,
    layers: Vec<Layer>,
    rng: ChaCha8Rng,
}

impl Oracle for RemoteOracle<'_> {
    fn start(&self) -> Vec<f64> {
        self.connection.data.clone()
    }

    fn budget(&self) -> u64 {
        self.connection.header.budget
    }

    fn shapes(&self) -> &[Vec<usize>] {
        &self.connection.header.shapes
    }

    fn layers(&self) -> Vec<Layer> {
        self.layers.clone()
    }

    fn rng(&mut self) -> &mut ChaCha8Rng {
        &mut self.rng
    }

    fn batch_gradient(
        &mut self,
        x: &[f64],
        batch: Option<u64>,
        out: &mut [f64],
    ) -> Result<f64, Stop> {
        let batch = batch.map_or(-1.0, |batch| batch as f64);
        self.connection.call(Kind::Gradient, batch, x, out)
    }
}
