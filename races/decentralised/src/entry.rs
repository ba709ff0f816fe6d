//! Both ends of the connection to a user's decentralised method.

use std::process::ExitCode;

use harness_cell::CellError;
use kit_race::entry::{self, Connection, Kind, Protocol, Role, RunHeader};
use kit_race::{Entry, Parameter, Settings, Stop};

use crate::oracle::{Facts, MethodFn, Oracle};

const PROTOCOL: Protocol = Protocol::new(&[("decentralised", include_str!("../protocol.py"))]);

/// An entry's answer.
pub(crate) struct Answer {
    pub(crate) rows: Vec<f64>,
    /// Whether the entry exceeded its budget, so that the rows are its last paid subgradient query.
    pub(crate) is_truncated: bool,
}

/// Answers an entry's requests until it returns its answer or exceeds its budget.
pub(crate) fn run(
    entry: &Entry,
    oracle: &mut dyn Oracle,
    settings: &Settings<'_>,
    check_stop: &dyn Fn() -> Result<(), CellError>,
) -> Result<Answer, Stop> {
    let facts = oracle.facts();
    let header = RunHeader {
        role: Role::Network,
        seed: facts.seed,
        budget: facts.budget,
        shapes: vec![vec![facts.dimension]],
        nodes: facts.nodes,
        delay: facts.delay,
        ..RunHeader::default()
    };
    let data = [facts.gap, facts.radius, facts.lipschitz];
    let mut session = entry.begin_with(PROTOCOL, &header, settings.values(), &data, check_stop)?;

    let mut x = vec![0.0; facts.nodes * facts.dimension];
    let mut reply = x.clone();
    let mut last_query = x.clone();
    let expected = [Kind::Gradient, Kind::Gossip, Kind::Answer];
    loop {
        let (kind, _) = session.receive_values(&expected, &mut x)?;
        let served = match kind {
            Kind::Gradient => oracle.subgradients(&x, &mut reply),
            Kind::Gossip => oracle.gossip(&x, &mut reply),
            _ => {
                return Ok(Answer {
                    rows: x,
                    is_truncated: false,
                });
            }
        };

        // The refused request is not scored: the replay cannot check it, and gossip may carry any vector.
        if served == Err(Stop::Overspent) {
            return Ok(Answer {
                rows: last_query,
                is_truncated: true,
            });
        }
        served?;

        if kind == Kind::Gradient {
            std::mem::swap(&mut x, &mut last_query);
        }
        session.send_values(Kind::Values, 0.0, &reply)?;
    }
}

/// Enters a method in the race. Call it from `main`, and pass the executable to `reproduce race`.
pub fn serve(tune: &[Parameter], method: MethodFn) -> ExitCode {
    entry::serve("decentralised", tune, |connection, settings| {
        let answer = method(&mut RemoteOracle(connection), settings)?;
        connection.send_values(Kind::Answer, 0.0, &answer)
    })
}

struct RemoteOracle<'a>(&'a mut Connection);

impl Oracle for RemoteOracle<'_> {
    fn facts(&self) -> Facts {
        let Connection { header, data, .. } = &*self.0;
        Facts {
            nodes: header.nodes,
            dimension: header.shapes[0][0],
            budget: header.budget,
            delay: header.delay,
            gap: data[0],
            radius: data[1],
            lipschitz: data[2],
            seed: header.seed,
        }
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.0.call(Kind::Gradient, 0.0, x, out).map(drop)
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.0.call(Kind::Gossip, 0.0, x, out).map(drop)
    }
}
