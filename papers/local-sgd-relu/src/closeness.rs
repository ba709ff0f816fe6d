//! The clients' drift from their average at the end of a round, and its effect on their gradients.

use harness_numerics::order::nan_last;
use harness_numerics::real::Real;
use kit_nets::affine::affine;
use kit_nets::{Network, Workspace};

use crate::local::{Client, LocalSgd};

/// Statistics that compare each client's weights `W_k` with the average N on the client's own
/// examples, for a network with one hidden layer.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Closeness {
    /// The drift ‖`W_k` − N‖, averaged over the clients.
    pub drift: f64,
    /// The fraction of (point, unit) pairs whose activation flips between on and off.
    pub flips: f64,
    /// The largest fraction that any perturbation of the same norm could flip, maximised separately
    /// for each point.
    pub worst_flips: f64,
    /// The largest excess of a point's flips over that bound. Anything but 0 indicates a bug.
    pub excess_flips: f64,
    /// ‖∇`F_k(W_k)` − ∇`F_k(N)`‖/‖∇`F_k(N)`‖, as a root mean square over the clients. Both
    /// gradients use the residuals of N, so only the activation's derivative differs. `F_k` is the
    /// loss of client k.
    pub kink_gap: f64,
    /// Like `kink_gap`, but each gradient uses its own residuals.
    pub total_gap: f64,
}

impl Closeness {
    /// Measures the statistics after a round without momentum. The points must have unit norm.
    pub fn measure<T: Real>(training: &LocalSgd<'_, T>) -> Self {
        let average = &training.weights;
        let scale = 1.0 / training.clients.len() as f64;
        let mut workspace = Workspace::default();

        let mut means = Self::default();
        for client in &training.clients {
            let [kink_gap, total_gap] = squared_gaps(training, client, &mut workspace);
            means.kink_gap += scale * kink_gap;
            means.total_gap += scale * total_gap;

            let squared_drift = squared_distance(&client.weights, average);
            means.drift += scale * squared_drift.sqrt();

            let (_, width) = training.network.shape(0);
            let before = preactivations(training.network, average, client.examples.inputs);
            let after = preactivations(training.network, &client.weights, client.examples.inputs);
            let pair_weight = scale / before.len() as f64;
            for (before, after) in before.chunks_exact(width).zip(after.chunks_exact(width)) {
                let pairs = before.iter().zip(after);
                let flips = pairs
                    .filter(|(a, b)| (**a > T::ZERO) != (**b > T::ZERO))
                    .count() as f64;
                let worst = max_flips(before, squared_drift) as f64;
                means.flips += pair_weight * flips;
                means.worst_flips += pair_weight * worst;
                means.excess_flips = means.excess_flips.max(flips - worst);
            }
        }

        means.kink_gap = means.kink_gap.sqrt();
        means.total_gap = means.total_gap.sqrt();
        means
    }
}

/// Returns the squares of one client's `kink_gap` and `total_gap`.
fn squared_gaps<T: Real>(
    training: &LocalSgd<'_, T>,
    client: &Client<'_, T>,
    workspace: &mut Workspace<T>,
) -> [f64; 2] {
    let average = &training.weights;
    let inputs = client.examples.inputs;
    let residuals = [average, &client.weights].map(|weights| {
        training.network.forward(weights, inputs, workspace);
        let mut outputs = workspace.outputs().to_vec();
        client
            .examples
            .targets
            .loss_gradient(&mut outputs, 1, T::ONE);
        outputs
    });

    let reference = backpropagate(training, average, inputs, &residuals[0], workspace);
    let squared_norm = squared_distance(&reference, &vec![T::ZERO; reference.len()]);
    residuals.map(|residuals| {
        let gradient = backpropagate(training, &client.weights, inputs, &residuals, workspace);
        squared_distance(&gradient, &reference) / squared_norm
    })
}

/// Returns the gradient of the trained weights, with the given residuals at the output.
fn backpropagate<T: Real>(
    training: &LocalSgd<'_, T>,
    weights: &[T],
    inputs: &[T],
    residuals: &[T],
    workspace: &mut Workspace<T>,
) -> Vec<T> {
    let network = training.network;
    let mut gradient = vec![T::ZERO; weights.len()];
    network.forward(weights, inputs, workspace);
    workspace.set_output_gradient(residuals);
    network.backward(weights, inputs, workspace, &mut gradient);
    gradient.truncate(training.trained);
    gradient
}

/// Returns w·x for each point and unit of the first layer.
fn preactivations<T: Real>(network: &Network<T>, weights: &[T], inputs: &[T]) -> Vec<T> {
    let (dimension, width) = network.shape(0);
    let weights = &weights[..dimension * width];
    let mut out = Vec::new();
    affine(inputs, weights, &[], (dimension, width), &mut out);
    out
}

/// Returns how many of a point's units a perturbation of the given squared norm can flip. Since x
/// has unit norm, flipping a unit costs (w·x)², and the cheapest units flip first.
fn max_flips<T: Real>(preactivations: &[T], squared_length: f64) -> usize {
    let mut costs: Vec<f64> = preactivations.iter().map(|z| (*z * *z).to_f64()).collect();
    costs.sort_unstable_by(nan_last);
    let sums = costs.iter().scan(0.0, |sum, cost| {
        *sum += cost;
        Some(*sum)
    });
    sums.take_while(|sum| *sum <= squared_length).count()
}

/// Returns ‖x − y‖².
pub fn squared_distance<T: Real>(x: &[T], y: &[T]) -> f64 {
    let differences = x.iter().zip(y).map(|(x, y)| (*x - *y).to_f64());
    differences.map(|difference| difference * difference).sum()
}
