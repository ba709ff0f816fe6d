//! The experiment on 8×8 digit classifiers.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use kit_nets::{Targets, Workspace};
use kit_spectra::Svd;
use kit_training::{Examples, digits};
use serde::Deserialize;

use crate::chain::{Chain, SeqLip};
use crate::interface::Interface;
use crate::networks::Perceptron;
use crate::random_layers::Bases;

/// A classifier with few enough units per layer for exact maxima.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Classifier {
    layers: BoundedInt<2, 32>,
    width: BoundedInt<1, 24>,
    training_steps: BoundedInt<0, 1_000_000>,
}

impl Classifier {
    /// Returns the trained layers and their test accuracy.
    fn train(&self, setup: &Setup<'_, '_>) -> Result<(Chain, f64), CellError> {
        let [train, test] = digits(setup.dataset("digits")?, 1400, &mut setup.stream("data")?);
        let mut rng = setup.substream("weights", &format!("layers={}", self.layers.get()))?;
        let widths = [train.width, self.width.size(), 10];
        let mut network = Perceptron::new(widths, self.layers.size(), &mut rng);
        let data = (&train.inputs[..], Targets::Classes(&train.classes));
        network.train(data, (0.002, self.training_steps.get()), &mut rng);

        let examples = Examples::from(&test);
        let mut workspace = Workspace::default();
        network
            .network
            .forward(&network.parameters, examples.inputs, &mut workspace);
        Ok((Chain::new(&network.maps()), examples.accuracy(&workspace)))
    }
}

fn bytes(chain: &Chain) -> usize {
    let entries = |layer: &Svd| layer.left.entries.len() + layer.right.entries.len();
    8 * chain.layers.iter().map(entries).sum::<usize>()
}

impl Shared for Classifier {
    const STREAMS: &'static [&'static str] = &["data", "weights"];
    type Made = (SeqLip, f64);

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<(SeqLip, f64), CellError> {
        let (chain, accuracy) = self.train(setup)?;
        Ok((SeqLip::new(chain), accuracy))
    }

    fn bytes((seqlip, _): &(SeqLip, f64)) -> usize {
        // The interfaces take about as much memory as the layers.
        2 * bytes(&seqlip.chain)
    }
}

/// The gain of exact SeqLip on digits, and the error of the greedy search.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Digits {
    bases: Bases,
    /// Whether patterns are searched. Otherwise all units are active.
    is_searched: bool,
}

impl Experiment for Digits {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (original, accuracy) = &*cell.shared::<Classifier>()?;
        let aligned = (self.bases == Bases::Aligned).then(|| SeqLip::new(original.chain.aligned()));
        let seqlip = aligned.as_ref().unwrap_or(original);
        let loss = if self.is_searched {
            seqlip.loss(Interface::greedy)
        } else {
            seqlip.loss(|interface| interface.product(&vec![1.0; interface.units()]).norm())
        };

        cell.scalars(&[
            ("gain", seqlip.gain()),
            ("search-loss", loss),
            (
                "searchless-over-seqlip",
                seqlip.chain.searchless() / seqlip.bound(),
            ),
            ("accuracy", *accuracy),
        ])?;
        Ok(Outcome::Done)
    }
}
