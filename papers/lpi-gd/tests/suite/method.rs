//! The library interface agrees with the experiments' descent on an interpolated loss.

use lpi_gd::fast::interpolation::Grid;
use lpi_gd::fast::optimisers::Method;
use lpi_gd::method::{LpiGd, Rule};
use lpi_gd::problems::field::Field;
use lpi_gd::problems::logistic::{Label, Logistic};
use lpi_gd::problems::points::{MARGIN, Points};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::near;

#[test]
fn every_rule_gives_the_iterate_of_the_experiments() {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let loss = Logistic::even(Field::cosines(&mut rng, 4, 2), Label::Fitted, 50.0);
    // With these two corners, the library's scaling of the data is the identity.
    let mut data = vec![MARGIN, MARGIN, 1.0 - MARGIN, 1.0 - MARGIN];
    data.extend(Points::draw(&mut rng, 50, 2, 0).iter().flatten());
    let lpi = LpiGd::new(&data, 2, 9, 2).expect("a valid grid");

    let points = Points::new(2, data).expect("in the cube");
    let grid = Grid::new(9, 2, 2).expect("a valid grid");
    let weights = grid.mean_weights(&points, &points.equal_weights());
    let surrogate = loss.sum(&loss.rows(&grid.nodes()), &weights);
    for rule in [Rule::Gd, Rule::Agd, Rule::Stm, Rule::Ragd] {
        let mut method = Method::new(rule, loss.constants(), 4);
        for _ in 0..25 {
            method.step(|theta, out| surrogate.gradient(theta, out));
        }
        let theta = lpi.minimise(rule, loss.constants(), 4, 25, |x, theta, out| {
            let point = Points::new(2, x.iter().map(|x| x.min(1.0)).collect());
            let rows = loss.rows(&point.expect("in the cube"));
            loss.sum(&rows, &[1.0]).gradient(theta, out);
        });
        assert!(theta.iter().any(|entry| entry.abs() > 0.1));
        near(&theta, method.iterate(), 1e-12);
    }
}
