//! The baselines against closed forms and the `mspd` crate, on a path of three nodes.

use decentralised::baselines::Algorithm;
use decentralised::{Facts, Oracle, Settings, Stop};
use harness_testkit::near;
use kit_race::Baseline as _;
use mspd::method::{Graph, Mixing, Mspd, Simulation};

/// The eigengap of the path's gossip matrix, whose eigenvalues are 0, 1/3 and 1.
const GAP: f64 = 1.0 / 3.0;

/// Node i minimises |x − `TARGETS[i]`| over [−1, 1].
const TARGETS: [f64; 3] = [0.9, 0.4, -0.7];

fn subgradient(node: usize, x: &[f64], out: &mut [f64]) {
    out[0] = (x[0] - TARGETS[node]).signum();
}

struct Path {
    budget: u64,
    spent: u64,
}

impl Oracle for Path {
    fn facts(&self) -> Facts {
        Facts {
            nodes: 3,
            dimension: 1,
            budget: self.budget,
            delay: 2,
            gap: GAP,
            radius: 1.0,
            lipschitz: 1.0,
            seed: 0,
        }
    }

    fn subgradients(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.spent += 1;
        (0..3).for_each(|node| subgradient(node, &x[node..], &mut out[node..]));
        Ok(())
    }

    fn gossip(&mut self, x: &[f64], out: &mut [f64]) -> Result<(), Stop> {
        self.spent += 2;
        let (left, right) = ((x[0] - x[1]) / 3.0, (x[2] - x[1]) / 3.0);
        out.copy_from_slice(&[left, -left - right, right]);
        Ok(())
    }
}

fn run(name: &str, budget: u64, rate: f64) -> Vec<f64> {
    let baseline = Algorithm::ALL.iter().find(|it| it.name == name);
    let Algorithm { tune, method, .. } = baseline.expect("a baseline");
    let mut path = Path { budget, spent: 0 };
    let answer = method(&mut path, &Settings::new(tune, vec![rate])).expect("never stopped");
    assert!(path.spent <= budget, "{name} spent {}", path.spent);
    answer
}

#[test]
fn every_baseline_keeps_to_its_budget_and_finds_the_median() {
    for Algorithm { name, .. } in Algorithm::ALL {
        for budget in 0..40 {
            assert!(run(name, budget, 0.3).iter().all(|x| x.is_finite()));
        }
        near(&run(name, 20_000, 0.3), &[0.4; 3], 0.03);
    }
}

/// The first step gives 0.3 · (1, 1, −1) = 0.1 · (1, 1, 1) + 0.3 · (1, 0, −1) − 0.1 · (1, −2, 1).
/// These are the eigenvectors of W. K rounds multiply the last two by `T_K(±1)/T_K(2)`.
#[test]
fn one_descent_step_applies_the_chebyshev_polynomial() {
    let expected =
        |a: f64, b: f64| [0.3 * a - 0.1 * b, 0.2 * b, -0.3 * a - 0.1 * b].map(|x| 0.1 + x);
    near(&run("gossip-descent", 3, 0.3), &expected(0.5, -0.5), 1e-15);
    let seventh = 1.0 / 7.0;
    near(
        &run("chebyshev-descent", 5, 0.3),
        &expected(seventh, seventh),
        1e-15,
    );
}

#[test]
fn mspd_tail_weights_the_second_half_of_the_journal_versions_iterates() {
    let graph = Graph::from_edges(3, &[(0, 1), (1, 2)]).expect("connected");
    // A budget of 25 pays for five outer iterations of three subgradients and one gossip round.
    let iterates = |outer| {
        let mut problem = Simulation::new(&graph, 1, 1.0, 1.0, subgradient);
        Mspd::new(Mixing::Plain, outer, 3).run(&mut problem)
    };
    near(&run("mspd-journal", 25, 1.0), &iterates(5).averages(), 1e-9);
    let [a, b, c] = [3, 4, 5].map(|outer| iterates(outer).last);
    let expected = [0, 1, 2].map(|i| (a[i] + 2.0 * b[i] + 3.0 * c[i]) / 6.0);
    near(&run("mspd-tail", 25, 1.0), &expected, 1e-9);
}

#[test]
fn mspd_decay_is_the_last_iterate_of_the_journal_version_with_a_decaying_step() {
    let graph = Graph::from_edges(3, &[(0, 1), (1, 2)]).expect("connected");
    let mut method = Mspd::new(Mixing::Plain, 5, 3);
    method.decay = 2.0;
    let iterates = method.run(&mut Simulation::new(&graph, 1, 1.0, 1.0, subgradient));
    near(&run("mspd-decay", 25, 1.0), &iterates.last, 1e-9);
}
