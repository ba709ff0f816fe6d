//! The plain form of MSPD beside decentralised subgradient descent, on a linear classifier.
//!
//! To add a method, write a function like [`descent`] and list it in [`METHODS`]. Then run
//! `just reproduce mspd/demo --set method=journal,NAME`.

use faer::{Mat, Row};
use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::{Deserialize, Deserializer, de};

use crate::method::plain::{self, Schedule};
use crate::problems::LocalFunctions;
use crate::problems::hinge::{Hinge, Split, Table};
use crate::problems::network::{Family, Graph, Network};

/// A method takes the gossip matrix W, the nodes' functions and a schedule, and returns a solution.
type Method = fn(&Mat<f64>, &Hinge, Schedule) -> Row<f64>;

const METHODS: &[(&str, Method)] = &[("journal", mspd), ("descent", descent)];

/// Every method gets the best of these values of η.
const STEP_SIZES: [f64; 6] = [0.25, 1.0, 4.0, 16.0, 64.0, 256.0];

fn mspd(w: &Mat<f64>, f: &Hinge, schedule: Schedule) -> Row<f64> {
    let g = |x: &Mat<f64>| subgradients(f, x);
    plain::minimise(w, g, f.dimension(), f.radius(), schedule)
}

/// Takes M local steps and then averages with the neighbours. Like MSPD, it has a constant step
/// size and returns the mean over all rounds and nodes.
fn descent(w: &Mat<f64>, f: &Hinge, Schedule { eta, outer, inner }: Schedule) -> Row<f64> {
    let mut x = Mat::<f64>::zeros(f.nodes(), f.dimension());
    let mut mean = Row::<f64>::zeros(f.dimension());
    for _ in 0..outer {
        for _ in 0..inner {
            x -= eta / inner as f64 * subgradients(f, &x);
            x.row_iter_mut()
                .for_each(|row| plain::project(row, f.radius()));
        }
        x -= w * &x;
        mean += Row::<f64>::ones(f.nodes()) * &x / (outer as f64 * f.nodes() as f64);
    }
    mean
}

/// Returns G(X), whose row i is a subgradient of node i's function at row i of X.
fn subgradients(f: &Hinge, x: &Mat<f64>) -> Mat<f64> {
    let mut g = Mat::<f64>::zeros(x.ncols(), x.nrows());
    let points = x.transpose().to_owned();
    for node in 0..f.nodes() {
        f.subgradient(node, points.col_as_slice(node), g.col_as_slice_mut(node));
    }
    g.transpose().to_owned()
}

/// The axes of `demo.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Demo {
    #[serde(deserialize_with = "by_name")]
    method: Method,
    graph: Family,
    nodes: BoundedInt<3, 500>,
    delay: Within<0, 1_000_000>,
    local_steps: BoundedInt<1, 1_000_000>,
}

impl Experiment for Demo {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["breast-cancer"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let n = self.nodes.size();
        let (data, rng) = (
            cell.dataset("breast-cancer")?,
            &mut cell.stream("instance")?,
        );
        let f = Hinge::try_new(Table::BreastCancer, data, n, Split::ByClass, rng)?;
        let graph = Graph::new(&Network::Of(self.graph), n, rng)?;
        let laplacian = graph.laplacian_matrix();
        let w = Mat::from_fn(n, n, |i, j| laplacian[i * n + j] / graph.largest);

        // Each time budget gets its own runs, because the best step size depends on it.
        for &time in cell.checkpoints() {
            let inner = *self.local_steps;
            let outer = (time as f64 / (*self.delay + inner as f64)) as u64;
            let (mut error, mut step_size) = (f64::INFINITY, f64::NAN);
            for eta in STEP_SIZES {
                cell.check_stop()?;
                let solution = (self.method)(&w, &f, Schedule { eta, outer, inner });
                let solution: Vec<f64> = solution.iter().copied().collect();
                let excess = f.average(&solution) - f.optimum();
                if excess < error {
                    (error, step_size) = (excess, eta);
                }
            }
            cell.at(time, &[("error", error), ("step-size", step_size)])?;
        }
        Ok(Outcome::Done)
    }
}

/// Looks up the value of the axis `method` in [`METHODS`].
fn by_name<'de, D: Deserializer<'de>>(value: D) -> Result<Method, D::Error> {
    let name = String::deserialize(value)?;
    let (names, functions): (Vec<&str>, Vec<Method>) = METHODS.iter().copied().unzip();
    match names.iter().position(|known| *known == name) {
        Some(index) => Ok(functions[index]),
        None => Err(de::Error::unknown_variant(&name, names.leak())),
    }
}
