//! The race's problems: local functions from `mspd`, a graph and a delay.

use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use mspd::problems::hinge::{Hinge, Split, Table};
use mspd::problems::network::{Family, Graph, Network};
use mspd::problems::{LocalFunctions, Median};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

/// The dimension of the median problems.
const MEDIAN_DIMENSION: usize = 16;

/// The value of the `problem` axis.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ProblemName {
    pub(crate) name: &'static str,
    /// The table of a hinge loss; `None` for a weighted median.
    table: Option<Table>,
    graph: Family,
    nodes: usize,
    pub(crate) delay: u64,
}

const fn hinge(name: &'static str, table: Table, delay: u64) -> ProblemName {
    ProblemName {
        name,
        table: Some(table),
        graph: Family::Path,
        nodes: 8,
        delay,
    }
}

const fn median(name: &'static str, graph: Family, delay: u64) -> ProblemName {
    ProblemName {
        name,
        table: None,
        graph,
        nodes: 16,
        delay,
    }
}

const PROBLEMS: [ProblemName; 6] = [
    hinge("cancer-delay-1", Table::BreastCancer, 1),
    hinge("cancer-delay-10", Table::BreastCancer, 10),
    hinge("digits-delay-1", Table::Digits, 1),
    hinge("digits-delay-10", Table::Digits, 10),
    median("median-grid", Family::Grid, 10),
    median("median-barbell", Family::Barbell, 1),
];

impl<'de> Deserialize<'de> for ProblemName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        PROBLEMS
            .into_iter()
            .find(|problem| problem.name == name)
            .ok_or_else(|| {
                let names = PROBLEMS.map(|problem| problem.name).join(", ");
                D::Error::custom(format!("unknown problem `{name}`; expected {names}"))
            })
    }
}

/// A graph with a function at each node.
pub(crate) struct Instance {
    pub(crate) graph: Graph,
    pub(crate) functions: Box<dyn Functions>,
}

/// The operations of [`LocalFunctions`] on all nodes, compiled for the widest vectors.
pub(crate) trait Functions: LocalFunctions + Send + Sync {
    fn subgradients(&self, x: &[f64], out: &mut [f64]);
}

impl<F: LocalFunctions + Send + Sync> Functions for F {
    fn subgradients(&self, x: &[f64], out: &mut [f64]) {
        harness_numerics::kernels::vectorised_call(
            #[inline(always)]
            || {
                let rows = x.chunks_exact(self.dimension());
                for (node, (x, out)) in rows.zip(out.chunks_exact_mut(self.dimension())).enumerate()
                {
                    self.subgradient(node, x, out);
                }
            },
        );
    }
}

/// The two instances of a replicate: one for tuning and one for the final run.
#[derive(Debug, Deserialize)]
pub(crate) struct Instances {
    problem: ProblemName,
}

impl Instances {
    fn draw(&self, setup: &Setup<'_, '_>, stream: &str) -> Result<Instance, CellError> {
        let ProblemName {
            name,
            table,
            graph,
            nodes,
            ..
        } = self.problem;
        let mut rng = setup.substream(stream, name)?;
        let graph = Graph::new(&Network::Of(graph), nodes, &mut rng)?;

        let functions: Box<dyn Functions> = if let Some(table) = table {
            let data = setup.dataset(table.dataset())?;
            Box::new(Hinge::try_new(
                table,
                data,
                nodes,
                Split::ByClass,
                &mut rng,
            )?)
        } else {
            let heavy: Vec<bool> = (0..nodes).map(|node| 2 * node < nodes).collect();
            Box::new(Median::random(&heavy, MEDIAN_DIMENSION, &mut rng))
        };
        Ok(Instance { graph, functions })
    }
}

impl Shared for Instances {
    const STREAMS: &'static [&'static str] = &["trial", "final"];

    type Made = [Instance; 2];

    fn datasets(&self) -> Vec<&'static str> {
        self.problem.table.map(Table::dataset).into_iter().collect()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        Ok([self.draw(setup, "trial")?, self.draw(setup, "final")?])
    }

    fn bytes(_: &Self::Made) -> usize {
        // The size on the shipped tables.
        1 << 19
    }
}

/// Refuses a user's images that lack one of the two classes.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {
    problem: ProblemName,
}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        if self.problem.table == Some(Table::Digits) {
            let data = cell.dataset(Table::Digits.dataset())?;
            let has = |class: u32| (0..data.rows).any(|row| data.label(row) as u32 == class);
            if !(has(4) && has(9)) {
                let reason =
                    "it separates class 4 of `digits` from class 9, so it needs ten classes";
                return Ok(Outcome::Skipped {
                    reason: reason.to_owned(),
                });
            }
        }
        Ok(Outcome::Done)
    }
}
