//! Graph neural networks as structural causal models of binary variables.
#![doc = include_str!("../README.md")]

pub mod autoencoder;
pub mod graph;
pub mod law;
pub mod layer;
pub mod maxmin;
pub mod samples;

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, Check, CheckView, Experiment, Outcome, Paper, Runner};
use harness_numerics::random::uniform;
use serde::Deserialize;

use crate::autoencoder::Decoder;
use crate::graph::{Query, Shape};
use crate::law::Truth;
use crate::maxmin::{Model, Quantity};
use crate::samples::{Method, Network};

/// The paper as the harness runs it.
pub static PAPER: Paper = Paper {
    slug: "gnn-scm",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::of::<Fits>("fits"),
        Runner::of::<Counterfactuals>("counterfactuals"),
        Runner::of::<Latent>("latent"),
        Runner::of::<Learning>("learning"),
    ],
    checks: &[Check {
        name: "over-frequencies",
        evaluate: over_frequencies,
    }],
};

/// The geometric mean, over numbers of samples, of the error over that of smoothed frequencies.
fn over_frequencies(view: &CheckView<'_>) -> f64 {
    let ratios = view.runs.iter().map(|(_, run)| {
        let ratio = run.records.scalars.get("over-frequencies");
        libm::log(ratio.copied().unwrap_or(f64::NAN))
    });
    libm::exp(ratios.sum::<f64>() / view.runs.len() as f64)
}

/// Do models with the same law agree on the effect of X on Y?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Fits {
    graph: Shape,
    #[serde(default)]
    hidden_causes: HiddenCauses,
    /// Whether a seen node acts on all others.
    covariate: bool,
    levels: BoundedInt<1, 8>,
    units: BoundedInt<1, 64>,
    estimate: Estimate,
}

/// Which hidden causes there are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum HiddenCauses {
    /// Those of the graph.
    #[default]
    Own,
    /// Those that turn round whether the effect is identifiable.
    Turned,
    /// The same, but the models know only the graph's own.
    LeftOut,
}

/// Where effects come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Estimate {
    /// Two fits, whose effects are pushed apart.
    Pushed,
    /// The first of them alone.
    PushedUp,
    /// One that is pushed down.
    PushedDown,
    /// Three fits that are not pushed.
    Plain,
    /// P(Y=1|X=1) − P(Y=1|X=0).
    Seeing,
    /// The same within each state of all other nodes.
    Adjusting,
}

impl Experiment for Fits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let turned = self.hidden_causes != HiddenCauses::Own;
        let query = Query::new(self.graph, turned, self.covariate);
        let truth = Truth::draw(&query, &mut cell.stream("truth")?);
        let (law, effect) = (&truth.law, truth.trial.seeing(query.cause, query.outcome));
        let width = law.width(self.graph, &query, self.covariate);
        let (pushes, fixed): (&[f64], _) = match self.estimate {
            Estimate::Pushed => (&[1.0, -1.0], None),
            Estimate::PushedUp => (&[1.0], None),
            Estimate::PushedDown => (&[-1.0], None),
            Estimate::Plain => (&[0.0; 3], None),
            Estimate::Seeing => (&[], Some(law.seeing(query.cause, query.outcome))),
            Estimate::Adjusting => (&[], Some(law.adjusting(query.cause, query.outcome))),
        };
        let known = self.hidden_causes == HiddenCauses::Turned;
        let known = Query::new(self.graph, known, self.covariate);
        let (size, steps) = ((self.levels.size(), self.units.size()), cell.last_step());
        let rng = &mut cell.stream("starts")?;
        let model = |push: &f64| Model::new(&known, size, (Quantity::Effect, *push), steps, rng);
        cell.run_steps(
            &mut pushes.iter().map(model).collect::<Vec<_>>(),
            |models| models.iter_mut().for_each(|model| model.step(law)),
            |models, _| {
                let ends = models
                    .iter_mut()
                    .map(|model| model.measure(Quantity::Effect, law));
                let (mut largest, mut least, mut misfit) = (-1.0_f64, 1.0_f64, 0.0_f64);
                for [effect, own] in ends.chain(fixed.map(|effect| [effect, 0.0])) {
                    (largest, least) = (largest.max(effect), least.min(effect));
                    misfit = misfit.max(own);
                }
                let offset = 0.5 * (largest + least) - effect;
                [
                    ("gap", largest - least),
                    ("share-of-range", (largest - least) / width),
                    ("over-theory", (largest - least) / (0.002 * law.variance())),
                    ("offset", offset),
                    ("error", offset.abs()),
                    ("misfit", misfit),
                ]
            },
        )
    }
}

/// Do models with the same law and the same effect agree on who is helped?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Counterfactuals {
    levels: BoundedInt<1, 8>,
    units: BoundedInt<1, 64>,
    /// What the two fits are compared in; they are pushed apart in the share that is helped.
    compared: Quantity,
}

impl Experiment for Counterfactuals {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let query = Query::new(Shape::Noisy, false, false);
        let rng = &mut cell.stream("truth")?;
        let x = uniform(rng, 0.3, 0.7);
        let [without, with] = [0, 1].map(|_| uniform(rng, 0.1, 0.9));
        let truth = Truth::new(&query, &[vec![x; 2], vec![without, without, with, with]]);
        let width = with.min(1.0 - without) - (with - without).max(0.0);
        let (size, steps) = ((self.levels.size(), self.units.size()), cell.last_step());
        let rng = &mut cell.stream("starts")?;
        let model = |push| Model::new(&query, size, (Quantity::Helped, push), steps, rng);
        cell.run_steps(
            &mut [1.0, -1.0].map(model),
            |models| models.iter_mut().for_each(|model| model.step(&truth.law)),
            |models, _| {
                let ends = models.each_mut();
                let [up, down] = ends.map(|model| model.measure(self.compared, &truth.law));
                [
                    ("share-of-range", (up[0] - down[0]).abs() / width),
                    ("misfit", up[1].max(down[1])),
                ]
            },
        )
    }
}

/// Does the auto-encoder form identify the effect on the graph `backdoor`?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Latent {
    levels: BoundedInt<1, 8>,
    units: BoundedInt<1, 64>,
    /// Whether the data of a randomised trial of X are fitted, too.
    trial: bool,
}

impl Experiment for Latent {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let query = Query::new(Shape::Backdoor, false, false);
        let truth = Truth::draw(&query, &mut cell.stream("truth")?);
        let (size, steps) = ((self.levels.size(), self.units.size()), cell.last_step());
        let rng = &mut cell.stream("starts")?;
        let decoder = |push| Decoder::new(&query, size, push, steps, rng);
        cell.run_steps(
            &mut [1.0, -1.0].map(decoder),
            |fits| fits.iter_mut().for_each(|fit| fit.step(&truth, self.trial)),
            |fits, _| {
                let [up, down] = fits.each_mut().map(|fit| {
                    fit.forward();
                    let effect = fit.laws[1].seeing(query.cause, query.outcome);
                    [effect, truth.law.divergence(&fit.laws[0])]
                });
                let gap = (up[0] - down[0]).abs();
                [("gap", gap), ("misfit", up[1].max(down[1]))]
            },
        )
    }
}

/// How large is the error of all effects that are learnt from samples?
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct Learning {
    network: Network,
    /// Of a random network; 8 if it is not given.
    nodes: Option<BoundedInt<2, 12>>,
    /// Of a random network; 5 if it is not given.
    most_parents: Option<BoundedInt<1, 11>>,
    samples: AtLeastOne,
    method: Method,
    units: BoundedInt<1, 64>,
    steps: AtLeastOne,
}

impl Experiment for Learning {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let nodes = self.nodes.map_or(8, BoundedInt::size);
        let most = self.most_parents.map_or(5, BoundedInt::size);
        let scm = self.network.scm(nodes, most, &mut cell.stream("truth")?);
        let counts = scm.sample(*self.samples, &mut cell.stream("samples")?);
        let truth = Method::Gnn.effects(&scm);
        let rng = &mut cell.stream("starts")?;
        let [own, frequencies] = [self.method, Method::Frequencies].map(|method| {
            let size = (self.units.size(), *self.steps);
            let effects = method.effects(&method.fit(&scm.parents, &counts, size, rng));
            let squares = effects.iter().zip(&truth).map(|(a, b)| (a - b) * (a - b));
            // Over all ordered pairs of nodes.
            let pairs = scm.parents.len() * (scm.parents.len() - 1);
            (squares.sum::<f64>() / pairs as f64).sqrt()
        });
        cell.scalars(&[("error", own), ("over-frequencies", own / frequencies)])?;
        Ok(Outcome::Done)
    }
}
