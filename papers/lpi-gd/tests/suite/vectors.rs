//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshots.

use harness_tools::insta::assert_snapshot;
use lpi_gd::method::{LpiGd, Rule};

#[test]
fn every_dimension_gives_the_shared_vectors() {
    for (columns, per_axis, degree) in [(1, 17, 5), (2, 12, 3), (3, 7, 2), (4, 4, 1)] {
        let entry = |index: usize| (index * index % 23) as f64 / 8.0 - 1.0;
        let data: Vec<f64> = (0..9 * columns).map(entry).collect();
        let lpi = LpiGd::new(&data, columns, per_axis, degree).expect("a valid grid");
        let iterates = [Rule::Gd, Rule::Agd].map(|rule| {
            lpi.minimise(rule, [2.0, 0.1], 2, 10, |x, theta, out| {
                out[0] = theta[0] - libm::sin(x.iter().sum());
                out[1] = 0.1 * theta[1] - libm::cos(x[0] * x[columns - 1]);
            })
        });
        let vectors = format!(
            "data = {data:?}\nper_axis = {per_axis}\ndegree = {degree}\niterates = {iterates:?}"
        );
        assert_snapshot!(format!("columns_{columns}"), vectors);
    }
}
