//! Test vectors for the Python package's `reproduce.methods`, whose tests read the snapshots.

use harness_tools::insta::assert_snapshot;
use mspd::method::{Graph, Mspd, Simulation};

#[test]
fn both_versions_give_the_shared_vectors() {
    let edges = [[0, 1], [1, 2], [2, 0], [2, 3], [3, 4], [4, 5], [5, 6]];
    let graph = Graph::from_edges(7, &edges.map(Into::into)).expect("connected");
    // Some centres lie outside the ball, so that the projection matters.
    let centre = |node: i32| {
        [
            libm::sin(f64::from(node + 1)),
            0.25 * f64::from(node) - 0.125,
        ]
    };
    let centres: Vec<_> = (0..7).map(centre).collect();
    for version in ["journal", "conference"] {
        let mut oracle = Simulation::new(&graph, 2, 0.8, 1.5, |node, x, out| {
            out.copy_from_slice(&[0, 1].map(|axis| (x[axis] - centres[node][axis]).signum()));
        });
        let settings = match version {
            "journal" => Mspd::journal(&oracle, 0.23),
            _ => Mspd::conference(&oracle, 0.23),
        };
        let iterates = settings.run(&mut oracle);
        let (averages, mean) = (iterates.averages(), iterates.mean());
        let counts = [oracle.time(0.0), oracle.time(1.0) - oracle.time(0.0)];
        let vectors = format!(
            "edges = {edges:?}\ncentres = {centres:?}\ncounts = {counts:?}\naverages = {averages:?}\nmean = {mean:?}"
        );
        assert_snapshot!(version, vectors);
    }
}
