//! The experiments on random sparse problems.

use d_ladmm::layer::{Layer, Problem, State, states};
use d_ladmm::simplex::optimum;
use d_ladmm::training::{Family, Loss, train};
use d_ladmm::{PAPER, exact_admm};
use harness_numerics::normal::{Paired, normal_vector};
use harness_numerics::random::unit;
use harness_testkit::{Cells, Metrics};
use kit_tables::unit_rows;
use rand_chacha::ChaCha8Rng;

use super::solvers::{l1_norm, misfit, objective, output, train_as_script, tune, widen};

const ROWS: usize = 5;
const PROBLEMS: usize = 9;
pub(super) const STEPS: usize = 3;

/// The probability and the standard deviation of a non-zero entry.
pub(super) const LIKE_TRAINING: [f64; 2] = [0.1, 1.0];

pub(super) struct Task {
    pub(super) cells: Cells,
    pub(super) problem: Problem<f32>,
}

impl Task {
    pub(super) fn new(replicate: u32, columns: usize) -> Self {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(1e-5, 1e-6);
        let mut atoms = normal_vector(
            &mut cells.substream("problems", "matrix"),
            1.0,
            ROWS * columns,
        );
        unit_rows(&mut atoms, ROWS);
        Self {
            cells,
            problem: Problem::new(ROWS, &atoms, 0.5),
        }
    }

    pub(super) fn run(&self, runner: &str, axes: &str, checkpoints: &[u64]) -> Metrics {
        let shape = format!("rows={ROWS} columns={}", self.problem.columns);
        let axes = format!("{shape} training-steps={STEPS} problems={PROBLEMS} {axes}");
        self.cells.run(runner, &axes, checkpoints)
    }

    /// Draws X = E − AZ with sparse Z and E.
    pub(super) fn draw(
        &self,
        count: usize,
        [density, deviation]: [f64; 2],
        rng: &mut ChaCha8Rng,
    ) -> Vec<f32> {
        let mut normal = Paired::default();
        let mut entries = vec![0.0; count * (self.problem.columns + ROWS)];
        for entry in &mut entries {
            if unit(rng) < density {
                *entry = (deviation * normal.draw(rng)) as f32;
            }
        }

        let (z, e) = entries.split_at(count * self.problem.columns);
        let mut x = e.to_vec();
        self.problem.residual(e, z, &mut x);
        x
    }

    pub(super) fn sample(&self, name: &str, count: usize) -> Vec<f32> {
        self.draw(
            count,
            LIKE_TRAINING,
            &mut self.cells.substream("problems", name),
        )
    }

    fn batches(&self, steps: usize, size: usize) -> Vec<Vec<f32>> {
        let mut rng = self.cells.stream("training");
        (0..steps)
            .map(|_| self.draw(size, LIKE_TRAINING, &mut rng))
            .collect()
    }

    /// Returns the iterations of tuned LADMM.
    pub(super) fn ladmm(&self, depth: usize, factors: &[f64]) -> Vec<Layer<f32>> {
        let (problem, x) = (&self.problem, self.sample("tuning", PROBLEMS));
        let layers = |candidate| vec![Layer::ladmm(problem, candidate); depth];
        layers(tune(-2..=5, factors, &|candidate| {
            objective(problem, &output(problem, &x, &layers(candidate)).z, &x)
        }))
    }

    pub(super) fn network(
        &self,
        depth: usize,
        steps: usize,
        kind: (Family, Loss),
        step_size: f64,
    ) -> Vec<Layer<f32>> {
        let start = &self.ladmm(depth, &[1.0])[0];
        train(
            &self.problem,
            start,
            depth,
            kind,
            step_size,
            self.batches(steps, 16).into_iter(),
        )
    }

    pub(super) fn free(&self, depth: usize, steps: usize) -> Vec<Layer<f32>> {
        self.network(depth, steps, (Family::Free, Loss::Objective), 0.01)
    }

    fn optimum(&self, x: &[f32]) -> f64 {
        let matrix = widen(&self.problem.matrix);
        widen(x)
            .chunks(ROWS)
            .map(|x| optimum(&matrix, 0.5, x))
            .sum()
    }

    pub(super) fn excess(&self, x: &[f32], state: &State<f32>) -> f64 {
        (objective(&self.problem, &state.z, x) - self.optimum(x)) / self.optimum(x)
    }

    /// Compares a method's curves with these states on the test problems.
    fn assert_states(&self, method: &str, depth: usize, states: &[State<f32>]) {
        let metrics = self.run(
            "layers",
            &format!("method={method} layers={depth}"),
            &[depth as u64],
        );
        assert_eq!(metrics.records.curves["excess"].steps.len(), states.len());

        let x = self.sample("test", PROBLEMS);
        for (state, step) in states.iter().zip(0..) {
            let misfit = misfit(&self.problem, &state.z, &x);
            let violation: f64 = misfit
                .iter()
                .zip(widen(&state.e))
                .map(|(misfit, e)| (misfit + e).abs())
                .sum();
            metrics.assert_at(step, "excess", self.excess(&x, state));
            metrics.assert_at(step, "residual", violation / l1_norm(&widen(&x)));
        }
    }

    fn assert_layers(&self, method: &str, depth: usize, layers: &[Layer<f32>]) {
        self.assert_states(
            method,
            depth,
            &states(&self.problem, &self.sample("test", PROBLEMS), layers),
        );
    }
}

#[test]
fn baselines_are_tuned_for_their_depth_on_separate_problems() {
    // The best candidate varies with the instance and the depth.
    for (replicate, depth) in (0..24).zip([2, 3, 4, 6, 8, 12].into_iter().cycle()) {
        let task = Task::new(replicate, 8);
        task.assert_layers("ladmm", depth, &task.ladmm(depth, &[1.0, 0.75]));
        task.assert_layers("untrained", depth, &task.ladmm(depth, &[1.0]));

        let [tuning, test] = ["tuning", "test"].map(|name| task.sample(name, PROBLEMS));
        let solve = |x: &[f32], candidate| exact_admm::states(&task.problem, x, depth, candidate);
        let best = tune(-8..=1, &[1.0, 1.4, 1.8], &|candidate| {
            objective(&task.problem, &solve(&tuning, candidate)[depth].z, &tuning)
        });
        task.assert_states("exact-admm", depth, &solve(&test, best));
    }
}

#[test]
fn each_network_trains_its_own_parameters_on_fresh_problems() {
    let task = (0..20)
        .map(|replicate| Task::new(replicate, 8))
        .find(|task| task.ladmm(6, &[1.0])[0].theta1 != task.ladmm(6, &[1.0, 0.75])[0].theta1)
        .expect("a task whose initial layer differs from tuned LADMM");

    task.assert_layers("free", 6, &task.free(6, STEPS));
    task.assert_layers("half-depth", 6, &task.free(3, STEPS));
    for (method, family, loss, step_size) in [
        ("matched", Family::Matched, Loss::Objective, 0.02),
        (
            "fixed-matrices",
            Family::FixedMatrices,
            Loss::Objective,
            0.02,
        ),
        (
            "fixed-thresholds",
            Family::FixedThresholds,
            Loss::Objective,
            0.01,
        ),
        (
            "released-loss",
            Family::FixedThresholds,
            Loss::Released,
            0.01,
        ),
    ] {
        task.assert_layers(
            method,
            6,
            &task.network(6, STEPS, (family, loss), step_size),
        );
    }
}

#[test]
fn the_script_trains_the_untrained_network_on_batches_of_twenty() {
    let task = Task::new(0, ROWS);
    let start = task.ladmm(4, &[1.0]);
    assert_ne!(start[0].theta1, task.ladmm(4, &[1.0, 0.75])[0].theta1);

    let layers = train_as_script(&task.problem, start, &task.batches(STEPS, 20));
    task.assert_layers("released-script", 4, &layers);
}

#[test]
fn growing_ladmm_is_the_best_geometric_schedule_on_the_tuning_problems() {
    let task = Task::new(0, 8);
    let problem = &task.problem;
    let [tuning, test] = ["tuning", "test"].map(|name| task.sample(name, PROBLEMS));

    // Over two iterations, a growth of 4 to 256 multiplies the penalty once by 2 to 16.
    let schedules = [2.0, 4.0, 8.0, 16.0].map(|ratio| {
        let layers = |[beta, factor]: [f64; 2]| {
            [beta, ratio * beta].map(|beta| Layer::ladmm(problem, [beta, factor]))
        };
        let score = |candidate| {
            objective(
                problem,
                &output(problem, &tuning, &layers(candidate)).z,
                &tuning,
            )
        };
        let best = tune(-6..=2, &[0.75, 0.6, 0.5, 0.4], &score);
        (score(best), layers(best))
    });
    let (_, layers) = schedules.iter().min_by(|a, b| a.0.total_cmp(&b.0)).unwrap();

    let metrics = task.run("layers", "layers=2 method=growing-ladmm", &[0, 1, 2]);
    metrics.assert_at(
        2,
        "excess",
        task.excess(&test, &output(problem, &test, layers)),
    );
}
