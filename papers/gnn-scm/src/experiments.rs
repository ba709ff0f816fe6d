//! The experiments. Each struct's fields are its axes.

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, CheckView, Experiment, Outcome};
use serde::Deserialize;

use crate::autoencoder::Decoder;
use crate::graph::{Query, Shape as GraphKind};
use crate::law::{Distribution, Truth};
use crate::maxmin::Model;
use crate::samples::{Method, Network};

/// The weight λ of the effect at the end of a fit.
const FINAL_LAMBDA: f64 = 0.001;

/// Returns the geometric mean, over sample sizes, of the error relative to smoothed frequencies.
pub(crate) fn over_frequencies(view: &CheckView<'_>) -> f64 {
    let ratios = view.runs.iter().map(|(_, run)| {
        let ratio = run.records.scalars.get("over-frequencies");
        libm::log(ratio.copied().unwrap_or(f64::NAN))
    });
    libm::exp(ratios.sum::<f64>() / view.runs.len() as f64)
}

/// Tests whether models with the same distribution agree on the effect of X on Y.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Identifiability {
    graph: GraphKind,
    #[serde(default)]
    hidden_causes: HiddenCauses,
    /// Whether an observed covariate acts on all other nodes.
    covariate: bool,
    levels: BoundedInt<1, 8>,
    units: BoundedInt<1, 64>,
    estimate: EffectEstimator,
}

/// The hidden causes of the true model.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum HiddenCauses {
    /// Those of the named graph.
    #[default]
    Own,
    /// Those that reverse whether the effect is identifiable.
    Turned,
    /// Like `Turned`, but the fitted models assume the named graph's hidden causes.
    LeftOut,
}

/// The estimator of the effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum EffectEstimator {
    /// Two fits, one maximising and one minimising the effect.
    Pushed,
    /// Only the maximising fit.
    PushedUp,
    /// Only the minimising fit.
    PushedDown,
    /// The observed association P(Y=1|X=1) − P(Y=1|X=0).
    Seeing,
    /// The association adjusted for all other nodes.
    Adjusting,
}

impl EffectEstimator {
    /// Returns the sign s of the effect in each fit's objective.
    const fn directions(self) -> &'static [f64] {
        match self {
            Self::Pushed => &[1.0, -1.0],
            Self::PushedUp => &[1.0],
            Self::PushedDown => &[-1.0],
            Self::Seeing | Self::Adjusting => &[],
        }
    }

    /// Returns the estimate, if the estimator needs no fit.
    fn direct_estimate(self, distribution: &Distribution, query: &Query) -> Option<f64> {
        match self {
            Self::Seeing => Some(distribution.seeing(query.cause, query.outcome)),
            Self::Adjusting => Some(distribution.adjusting(query.cause, query.outcome)),
            _ => None,
        }
    }
}

impl Experiment for Identifiability {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let reversed = self.hidden_causes != HiddenCauses::Own;
        let query = Query::new(self.graph, reversed, self.covariate);
        let truth = Truth::draw(&query, &mut cell.stream("truth")?);
        let distribution = &truth.law;
        // `seeing` is the association of X and Y, which in a randomised trial is the causal effect.
        let true_effect = truth.trial.seeing(query.cause, query.outcome);
        let width = distribution.width(self.graph, &query, self.covariate);
        let predicted_gap = 2.0 * FINAL_LAMBDA * distribution.variance();
        let direct = self.estimate.direct_estimate(distribution, &query);

        let assumes_reversed = self.hidden_causes == HiddenCauses::Turned;
        let assumed = Query::new(self.graph, assumes_reversed, self.covariate);
        let size = (self.levels.size(), self.units.size());
        let rng = &mut cell.stream("starts")?;
        let mut models = Vec::new();
        for &direction in self.estimate.directions() {
            models.push(Model::new(&assumed, size, direction, cell.last_step(), rng));
        }

        cell.run_steps(
            &mut models,
            |models| models.iter_mut().for_each(|model| model.step(distribution)),
            |models, _| {
                let results = models.iter_mut().map(|model| model.measure(distribution));
                let mut largest = -1.0_f64;
                let mut smallest = 1.0_f64;
                let mut misfit = 0.0_f64;
                for [effect, divergence] in results.chain(direct.map(|effect| [effect, 0.0])) {
                    largest = largest.max(effect);
                    smallest = smallest.min(effect);
                    misfit = misfit.max(divergence);
                }

                let gap = largest - smallest;
                let offset = 0.5 * (largest + smallest) - true_effect;
                [
                    ("gap", gap),
                    ("share-of-range", gap / width),
                    ("over-theory", gap / predicted_gap),
                    ("offset", offset),
                    ("error", offset.abs()),
                    ("misfit", misfit),
                ]
            },
        )
    }
}

/// Tests whether the auto-encoder variant identifies the effect on the `backdoor` graph.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct AutoencoderIdentifiability {
    levels: BoundedInt<1, 8>,
    units: BoundedInt<1, 64>,
    /// Whether data from a randomised trial of X is also fitted.
    trial: bool,
}

impl Experiment for AutoencoderIdentifiability {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let reversed = false;
        let covariate = false;
        let query = Query::new(GraphKind::Backdoor, reversed, covariate);
        let truth = Truth::draw(&query, &mut cell.stream("truth")?);

        let size = (self.levels.size(), self.units.size());
        let steps = cell.last_step();
        let rng = &mut cell.stream("starts")?;
        let mut fits =
            [1.0, -1.0].map(|direction| Decoder::new(&query, size, direction, steps, rng));

        cell.run_steps(
            &mut fits,
            |fits| fits.iter_mut().for_each(|fit| fit.step(&truth, self.trial)),
            |fits, _| {
                let [[high, up_misfit], [low, down_misfit]] = fits.each_mut().map(|fit| {
                    fit.forward();
                    let [observational, trial] = &fit.laws;
                    let effect = trial.seeing(query.cause, query.outcome);
                    [effect, truth.law.divergence(observational)]
                });
                [
                    ("gap", (high - low).abs()),
                    ("misfit", up_misfit.max(down_misfit)),
                ]
            },
        )
    }
}

/// Measures the error of all pairwise effects learnt from samples.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct LearningFromSamples {
    network: Network,
    /// The number of nodes of a random network. Defaults to 8.
    nodes: Option<BoundedInt<2, 12>>,
    /// The maximum number of parents in a random network. Defaults to 5.
    most_parents: Option<BoundedInt<1, 11>>,
    samples: AtLeastOne,
    method: Method,
    units: BoundedInt<1, 64>,
    steps: AtLeastOne,
}

impl Experiment for LearningFromSamples {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let nodes = self.nodes.map_or(8, BoundedInt::size);
        let max_parents = self.most_parents.map_or(5, BoundedInt::size);
        let scm = self
            .network
            .scm(nodes, max_parents, &mut cell.stream("truth")?);
        let counts = scm.sample(*self.samples, &mut cell.stream("samples")?);
        let truth = Method::Gnn.effects(&scm);

        let rng = &mut cell.stream("starts")?;
        let [error, frequencies] = [self.method, Method::Frequencies].map(|method| {
            let size = (self.units.size(), *self.steps);
            let effects = method.effects(&method.fit(&scm.parents, &counts, size, rng));
            let squares = effects.iter().zip(&truth).map(|(a, b)| (a - b) * (a - b));
            // Average over all ordered pairs of nodes.
            let pairs = scm.parents.len() * (scm.parents.len() - 1);
            (squares.sum::<f64>() / pairs as f64).sqrt()
        });

        cell.scalars(&[("error", error), ("over-frequencies", error / frequencies)])?;
        Ok(Outcome::Done)
    }
}
