//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshots.

use harness_tools::insta::assert_snapshot;
use resnet_scaling::fast::network::{Delta, Network};
use resnet_scaling::method::{Exponents, Summary};

use super::seeded_rng;

#[test]
fn the_experiments_networks_give_the_shared_vectors() {
    for (name, delta) in [("shared", Delta::Shared), ("layered", Delta::Layered)] {
        let (mut weights, mut scales, mut summaries) = (Vec::new(), Vec::new(), Vec::new());
        for depth in [2, 4, 11] {
            let network = Network::<f64, 2>::draw(delta, depth, &mut seeded_rng(depth as u64));
            let layers: Vec<_> = (0..depth).map(|k| network.block(k)[..4].to_vec()).collect();
            let summary = if delta == Delta::Shared {
                Summary::new(network.scales[0], &layers)
            } else {
                let scaled =
                    |k: usize| [0, 1, 2, 3].map(|i| network.scales[k].abs() * layers[k][i]);
                Summary::new(1.0, (0..depth).map(scaled))
            };
            assert_eq!(summary.norms, network.norms());
            summaries.push(summary);
            weights.push(layers);
            scales.push(network.scales);
        }
        let fit = Exponents::fit(&summaries).expect("three depths");
        let exponents = [fit.alpha, fit.beta, fit.increment_slope, fit.squares_slope];
        let vectors =
            format!("weights = {weights:?}\nscales = {scales:?}\nexponents = {exponents:?}");
        assert_snapshot!(name, vectors);
    }
}
