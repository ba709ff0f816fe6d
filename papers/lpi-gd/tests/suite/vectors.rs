//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshots.

use std::num::NonZeroU64;

use harness_tools::insta::assert_snapshot;
use lpi_gd::method::{Catalyst, LpiGd, Rule};

/// L and μ.
const CONSTANTS: [f64; 2] = [2.0, 0.1];

/// Returns the weighted nodes of nine samples, and the snapshot's lines that define them.
fn problem(columns: usize, per_axis: usize, degree: usize) -> (LpiGd, String) {
    let entry = |index: usize| (index * index % 23) as f64 / 8.0 - 1.0;
    let data: Vec<f64> = (0..9 * columns).map(entry).collect();
    let lpi = LpiGd::new(&data, columns, per_axis, degree).expect("a valid grid");
    (
        lpi,
        format!("data = {data:?}\nper_axis = {per_axis}\ndegree = {degree}"),
    )
}

fn gradient(x: &[f64], theta: &[f64], out: &mut [f64]) {
    out[0] = theta[0] - libm::sin(x.iter().sum());
    out[1] = 0.1 * theta[1] - libm::cos(x[0] * x[x.len() - 1]);
}

#[test]
fn every_dimension_gives_the_shared_vectors() {
    for (columns, per_axis, degree) in [(1, 17, 5), (2, 12, 3), (3, 7, 2), (4, 4, 1)] {
        let (lpi, inputs) = problem(columns, per_axis, degree);
        let iterates =
            [Rule::Gd, Rule::Agd].map(|rule| lpi.minimise(rule, CONSTANTS, 2, 10, gradient));
        let vectors = format!("{inputs}\niterates = {iterates:?}");
        assert_snapshot!(format!("columns_{columns}"), vectors);
    }
}

#[test]
fn the_accelerations_give_the_shared_vectors() {
    let (lpi, inputs) = problem(2, 12, 3);
    let triangles = lpi.minimise(Rule::Stm, CONSTANTS, 2, 30, gradient);
    let mut two_steps = Catalyst::default();
    (two_steps.kappa_factor, two_steps.inner_steps) = (0.25, NonZeroU64::new(2));
    let [catalyst, two_steps] = [Catalyst::default(), two_steps]
        .map(|settings| lpi.minimise_with_catalyst(settings, CONSTANTS, 2, 30, gradient));
    let vectors = format!(
        "{inputs}\nsimilar_triangles = {triangles:?}\ncatalyst = {catalyst:?}\n\
         catalyst_two_inner_steps = {two_steps:?}"
    );
    assert_snapshot!("accelerations", vectors);
}
