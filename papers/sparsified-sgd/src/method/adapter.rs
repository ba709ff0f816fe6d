//! Connects the plain form to the experiments' clusters and objectives.

use faer::Col;
use kit_optimisers::StepSizes;

use crate::fast::cluster::Cluster;
use crate::method::plain;
use crate::problems::gradients::Gradients;

/// The parameters after a step, and each node's message.
type Step = (Col<f64>, Vec<Col<f64>>);

/// A run of the plain form that takes the steps of a [`Cluster`].
///
/// The cluster receives the parameters and counts the bits, but its residuals stay zero. Like the
/// pseudo-code, the run has no momentum and no separate regulariser.
pub(crate) struct PlainTopK<'a>(Box<dyn Iterator<Item = Step> + 'a>);

impl<'a> PlainTopK<'a> {
    /// Starts at the parameters of a new cluster, and draws the mini-batches that its nodes would.
    pub(crate) fn new(
        cluster: &Cluster,
        mut model: Box<dyn Gradients + 'a>,
        k: usize,
        step_sizes: StepSizes,
    ) -> Self {
        let nodes = &cluster.nodes;
        let mut samplers: Vec<_> = nodes.iter().map(|node| node.sampler.clone()).collect();
        let (batch, draws) = (cluster.batch, cluster.draws);
        let g = move |p: usize, v: &Col<f64>| {
            let mut rows = Vec::new();
            samplers[p].sample_rows(batch, draws, &mut rows);
            let mut gradient = vec![0.0; v.nrows()];
            model.add_gradient(as_slice(v), &rows, 1.0, &mut gradient);
            to_column(&gradient)
        };

        let v = to_column(&cluster.parameters);
        let top_k = move |a: &Col<f64>| plain::keep_top_k(a, k);
        let alpha = move |t| step_sizes.at(t as u64);
        Self(Box::new(plain::iterates(v, nodes.len(), top_k, alpha, g)))
    }

    /// Takes one step.
    pub(crate) fn step(&mut self, cluster: &mut Cluster) {
        let (v, messages) = self.0.next().expect("the plain form never ends");
        cluster.record_step(as_slice(&v), messages.iter().map(as_slice));
    }
}

pub(super) fn to_column(x: &[f64]) -> Col<f64> {
    Col::from_fn(x.len(), |i| x[i])
}

pub(super) fn as_slice(x: &Col<f64>) -> &[f64] {
    let contiguous = x.try_as_col_major().expect("an owned column is contiguous");
    contiguous.as_slice()
}
