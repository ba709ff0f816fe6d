//! The hinge problem on tables other than the shipped ones.

use harness_cell::Dataset;
use harness_numerics::random::standard_normal;
use harness_testkit::conformance::dataset;
use harness_testkit::near;
use mspd::problems::LocalFunctions;
use mspd::problems::hinge::{Hinge, Split, Table};
use mspd::problems::hinge_minimum::minimum;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn hinge(table: Table, data: &Dataset, nodes: usize) -> Hinge {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    Hinge::try_new(table, data, nodes, Split::ByClass, &mut rng).expect("a valid table")
}

#[test]
fn minimum_matches_closed_forms() {
    let solve = |rows: &[f64], width, radius| minimum(rows, width, radius).expect("converges");
    // One row of length 0.1: the ball is the only obstacle.
    near(&[solve(&[0.06, 0.08], 2, 5.0)], &[0.5], 1e-9);
    // Separable with a margin inside the ball.
    near(&[solve(&[1.0, 2.0, 3.0], 1, 5.0)], &[0.0], 1e-9);
    // Three rows against one, in two equal columns: the minimum is at the kink, inside the ball.
    let opposed = [1.0, 1.0, 1.0, 1.0, 1.0, 1.0, -1.0, -1.0];
    near(&[solve(&opposed, 2, 5.0)], &[0.5], 1e-9);
    // Two orthogonal rows and a copy, in more columns than rows: θ is along their sum.
    let wide = [
        [0.0, 0.1, 0.0, 0.0],
        [0.0, 0.0, 0.0, 0.1],
        [0.0, 0.1, 0.0, 0.0],
    ];
    let expected = 1.0 - 0.1 * 5.0_f64.sqrt() / 3.0;
    near(&[solve(wide.as_flattened(), 4, 1.0)], &[expected], 1e-9);
    assert!(minimum(&[], 3, 5.0).is_err());
    assert!(minimum(&[f64::NAN], 1, 5.0).is_err());
}

#[test]
fn minimum_agrees_with_the_cone_solver_on_the_shipped_tables() {
    for (table, rows, expected) in [
        (Table::BreastCancer, 568, 0.090_931_125_1_f64),
        (Table::Digits, 360, 0.011_869_495_1),
    ] {
        let problem = hinge(table, &dataset(table.dataset()), 8);
        assert_eq!(problem.signed_rows().len(), rows * problem.dimension());
        assert_eq!(problem.optimum().to_bits(), expected.to_bits());
        let computed = minimum(problem.signed_rows(), problem.dimension(), problem.radius());
        near(&[computed.expect("converges")], &[expected], 3e-10);
    }
}

#[test]
fn other_tables_are_used_whole_with_their_own_minimum() {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    // Fewer rows than nodes, more columns than rows, the shipped shape, and more rows than that.
    for (rows, width) in [(8, 2), (12, 40), (569, 30), (701, 3)] {
        let mut values = Vec::new();
        for row in 0..rows {
            let label = (row % 2) as f64;
            values.extend((0..width).map(|_| 0.3 * label + standard_normal(&mut rng)));
            values.push(label);
        }
        let data = Dataset {
            name: "breast-cancer".into(),
            rows,
            columns: width + 1,
            values,
        };
        let problem = hinge(Table::BreastCancer, &data, 24);
        assert_eq!(problem.signed_rows().len(), rows * problem.dimension());
        // Projected subgradient descent approaches the minimum from above.
        let single_node = hinge(Table::BreastCancer, &data, 1);
        let (mut point, mut gradient) = (
            vec![0.0; single_node.dimension()],
            vec![0.0; single_node.dimension()],
        );
        for step in 1..=3000 {
            single_node.descend(0, &mut point, 3.0 / f64::from(step).sqrt(), &mut gradient);
            let shrink = (5.0 / harness_numerics::kernels::norm(&point)).min(1.0);
            point.iter_mut().for_each(|x| *x *= shrink);
        }
        let excess = problem.average(&point) - problem.optimum();
        assert!((0.0..2e-3).contains(&excess), "{rows} rows: {excess}");
    }
}
