//! Deprecated names agree with their replacements.

#![expect(deprecated, reason = "tests the deprecated items")]

use harness_testkit::conformance::dataset;
use mspd::hinge::{Hinge, Split, Table};
use mspd::problems::{self, LocalFunctions};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

#[test]
fn parse_reads_connected_edge_lists() {
    assert_eq!(
        mspd::network::parse("a b\nb c\n"),
        Ok((3, vec![(0, 1), (1, 2)]))
    );
    assert!(mspd::network::parse("a b\nc d\n").is_err());
}

#[test]
fn the_old_hinge_loss_is_the_new_one_without_padding() {
    let (data, mut rng) = (dataset("breast-cancer"), ChaCha8Rng::seed_from_u64(0));
    let old = problems::Hinge::new(&data);
    let new = Hinge::new(
        Table::BreastCancer,
        &data,
        problems::Hinge::NODES,
        Split::InOrder,
        &mut rng,
    );
    let numbers = |problem: &dyn LocalFunctions| {
        let x = vec![-0.3; problem.dimension()];
        let mut subgradient = x.clone();
        problem.subgradient(7, &x, &mut subgradient);
        [
            problem.average(&x),
            subgradient[30],
            problem.local_lipschitz(),
            problem.optimum(),
        ]
    };
    assert_eq!(old.dimension(), 31);
    for (old, new) in numbers(&old).iter().zip(numbers(&new)) {
        assert!((old - new).abs() < 1e-12);
    }
}
