//! The library interface: guarantees, budgets, locality and agreement with the experiments' forms.

use mspd::fast::fused::{Descent, PrimalDual, decreasing};
use mspd::fast::gossip::Gossip;
use mspd::method::{
    Graph, GraphError, Iterates, Mixing, Mspd, Oracle, Simulation, SubgradientDescent,
};
use mspd::problems::hard_path::HardPath;
use mspd::problems::{LocalFunctions, Median};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

pub(crate) fn path(nodes: usize) -> Graph {
    let edges: Vec<_> = (1..nodes).map(|node| (node - 1, node)).collect();
    Graph::from_edges(nodes, &edges).expect("connected")
}

pub(crate) fn medians(nodes: usize) -> Median {
    let heavy: Vec<bool> = (0..nodes).map(|node| node < nodes / 2).collect();
    Median::random(&heavy, 4, &mut ChaCha8Rng::seed_from_u64(1))
}

pub(crate) fn simulate<'a>(
    graph: &'a Graph,
    problem: &'a impl LocalFunctions,
) -> Simulation<'a, impl FnMut(usize, &[f64], &mut [f64])> {
    let (radius, lipschitz) = (problem.radius(), problem.local_lipschitz());
    Simulation::new(
        graph,
        problem.dimension(),
        radius,
        lipschitz,
        |node, x, out| {
            problem.subgradient(node, x, out);
        },
    )
}

fn inverse_root(t: u64) -> f64 {
    0.3 / (1.0 + t as f64).sqrt()
}

#[track_caller]
fn assert_same(ours: &Iterates, theirs: &Iterates) {
    let entries = |iterates: &Iterates| [iterates.last.clone(), iterates.averages()].concat();
    assert!(ours.last.iter().any(|x| x.abs() > 0.01));
    for (a, b) in entries(ours).iter().zip(entries(theirs)) {
        assert!((a - b).abs() < 1e-10, "{a} is not {b}");
    }
}

#[test]
fn an_edge_list_gives_the_closed_form_eigengap() {
    let tangent = libm::tan(std::f64::consts::PI / 16.0);
    assert!((path(8).gap / (tangent * tangent) - 1.0).abs() < 1e-9);
    assert!((path(2).gap - 1.0).abs() < 1e-9);
}

#[test]
fn invalid_edge_lists_are_rejected() {
    let error = |nodes, edges: &[(usize, usize)]| Graph::from_edges(nodes, edges).err();
    assert_eq!(error(1, &[]), Some(GraphError::Size(1)));
    assert_eq!(error(usize::MAX, &[]), Some(GraphError::Size(usize::MAX)));
    let unknown = GraphError::UnknownNode { node: 2, nodes: 2 };
    assert_eq!(error(2, &[(1, 2)]), Some(unknown));
    assert_eq!(error(2, &[(0, 1), (1, 1)]), Some(GraphError::SelfLoop(1)));
    assert_eq!(
        error(2, &[(0, 1), (1, 0)]),
        Some(GraphError::DuplicateEdge(1, 0))
    );
    assert_eq!(error(3, &[(0, 1)]), Some(GraphError::Disconnected(2)));
}

#[test]
fn the_oracle_forms_agree_with_the_experiments() {
    for nodes in [2, 8] {
        let (graph, problem) = (path(nodes), medians(nodes));
        for (mixing, gossip) in [
            (Mixing::Plain, Gossip::plain(&graph)),
            (Mixing::Chebyshev, Gossip::chebyshev(&graph)),
        ] {
            let mut fused = PrimalDual::with_steps(&problem, &gossip, 7, 2.0);
            (0..20).for_each(|_| fused.step());
            let mut settings = Mspd::new(mixing, 20, 7);
            settings.step_factor = 2.0;
            assert_same(
                &settings.run(&mut simulate(&graph, &problem)),
                &fused.iterates,
            );

            let averaging = gossip.averaging();
            let mut fused = Descent::new(&problem, &averaging, 3, 1.0, decreasing(0.3));
            (0..20).for_each(|_| fused.step());
            let settings = SubgradientDescent::new(mixing, 20, 3);
            let iterates = settings.run(&mut simulate(&graph, &problem), inverse_root);
            assert_same(&iterates, &fused.iterates);
        }
    }
}

#[test]
fn the_journal_schedule_is_the_printed_one() {
    // A star of 16 nodes has the mixing time 1/√γ = 4, and 2RL/ε is 26.67.
    let edges: Vec<_> = (1..16).map(|leaf| (0, leaf)).collect();
    let star = Graph::from_edges(16, &edges).expect("connected");
    let oracle = Simulation::new(&star, 1, 2.0, 2.0, |_, _, out| out.fill(0.0));
    assert_eq!(
        Mspd::journal(&oracle, 0.3),
        Mspd::new(Mixing::Plain, 107, 7)
    );
    assert_eq!(
        Mspd::conference(&oracle, 0.3),
        Mspd::new(Mixing::Chebyshev, 54, 54)
    );
    // T = 16 M and T (M + 3) = 640.
    assert_eq!(
        Mspd::journal_within(&oracle, 640.0, 3.0),
        Mspd::new(Mixing::Plain, 80, 5)
    );
}

#[test]
fn both_schedules_reach_their_accuracy() {
    fn check(problem: &impl LocalFunctions) {
        let graph = path(problem.nodes());
        let error = |x: &[f64]| problem.average(x) - problem.optimum();
        let initial = error(&vec![0.0; problem.dimension()]);
        for accuracy in [initial / 2.0, initial / 5.0] {
            let mut oracle = simulate(&graph, problem);
            for settings in [
                Mspd::conference(&oracle, accuracy),
                Mspd::journal(&oracle, accuracy),
            ] {
                let reached = error(&settings.run(&mut oracle).mean());
                assert!(
                    (0.0..=accuracy).contains(&reached),
                    "{settings:?}: {reached}"
                );
            }
        }
    }
    check(&medians(8));
    check(&HardPath::random(
        6,
        1,
        false,
        &mut ChaCha8Rng::seed_from_u64(2),
    ));
}

#[test]
fn schedules_use_most_of_their_time_budget_and_no_more() {
    let (graph, problem) = (path(8), medians(8));
    for (time, delay) in [(500.0, 0.0), (500.0, 1.0), (500.0, 10.0), (2000.0, 10.0)] {
        for method in 0..4 {
            let mut oracle = simulate(&graph, &problem);
            let descent = |mixing| SubgradientDescent::within(&oracle, mixing, 4, time, delay);
            match method {
                0 => Mspd::conference_within(&oracle, time, delay).run(&mut oracle),
                1 => Mspd::journal_within(&oracle, time, delay).run(&mut oracle),
                2 => descent(Mixing::Plain).run(&mut oracle, inverse_root),
                _ => descent(Mixing::Chebyshev).run(&mut oracle, inverse_root),
            };
            let used = oracle.time(delay);
            assert!(
                0.85 * time < used && used <= time,
                "{method}: {used} of {time}"
            );
        }
    }
}

#[test]
fn information_travels_one_edge_per_round() {
    let graph = path(16);
    let oracle = |first: f64| {
        Simulation::new(&graph, 1, 100.0, 1.0, move |node, x, out| {
            out[0] = x[0] - if node == 0 { first } else { 0.01 * node as f64 };
        })
    };
    for mixing in [Mixing::Plain, Mixing::Chebyshev] {
        // The first gossip precedes every subgradient, so only the second one carries the change.
        let reach = mixing.rounds(graph.gap) as usize;
        // Short steps stay inside the ball, where no projection can erase the change.
        let mut settings = Mspd::new(mixing, 2, 1);
        settings.step_factor = 1e-3;
        let mspd = |first| settings.run(&mut oracle(first));
        let descent =
            |first| SubgradientDescent::new(mixing, 2, 1).run(&mut oracle(first), |_| 1e-3);
        for (a, b) in [(mspd(0.0), mspd(1e-3)), (descent(0.0), descent(1e-3))] {
            let differs = |node: &usize| a.last[*node].to_bits() != b.last[*node].to_bits();
            assert_eq!((0..oracle(0.0).nodes()).rfind(differs), Some(reach));
        }
    }
}
