//! Closed forms, and numbers that independent implementations agree on.

use harness_cell::Dataset;
use mspd::fast::fused::{Descent, PrimalDual, decreasing};
use mspd::fast::gossip::Gossip;
use mspd::fast::smoothing::RandomisedSmoothing;
use mspd::problems::hard_path::HardPath;
use mspd::problems::hinge::{Hinge, Split, Table};
use mspd::problems::network::{Family, Graph, Network};
use mspd::problems::{LocalFunctions, Median, Tilted};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const FAMILIES: [Family; 8] = [
    Family::Complete,
    Family::Star,
    Family::Path,
    Family::Cycle,
    Family::Grid,
    Family::Barbell,
    Family::ErdosRenyi,
    Family::Expander,
];

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(1)
}

fn graph(family: Family, nodes: usize) -> Graph {
    Graph::new(&Network::Of(family), nodes, &mut seeded_rng()).expect("possible")
}

#[track_caller]
fn assert_close(value: f64, expected: f64, relative: f64) {
    let difference = (value / expected - 1.0).abs();
    assert!(difference < relative, "{value} is not {expected}");
}

/// The first step after which a measure is at or below a target.
fn first(max_steps: u64, target: f64, mut after_step: impl FnMut() -> f64) -> Option<u64> {
    (1..=max_steps).find(|_| after_step() <= target)
}

#[test]
fn gaps_have_their_closed_forms() {
    use std::f64::consts::PI;
    for n in [4, 16, 64] {
        let size = n as f64;
        let tangent = |x: f64| libm::tan(x) * libm::tan(x);
        let sine = libm::sin(PI / size);
        for (family, gap) in [
            (Family::Complete, 1.0),
            (Family::Star, 1.0 / size),
            (Family::Path, tangent(PI / (2.0 * size))),
            (Family::Cycle, sine * sine),
            (Family::Grid, tangent(PI / (2.0 * size.sqrt())) / 2.0),
        ] {
            assert_close(graph(family, n).gap, gap, 3e-10);
        }
    }
    let barbell = graph(Family::Barbell, 16);
    assert_close(barbell.gap, 0.020_842_383_436, 1e-9);
    let path = graph(Family::Path, 9).fiedler;
    assert!(path[0] < 0.0 && path.is_sorted(), "{path:?}");
}

#[test]
fn chebyshev_gossip_has_the_stated_spectrum() {
    for family in FAMILIES {
        let graph = graph(family, 16);
        let gossip = Gossip::chebyshev(&graph);
        let identity: Vec<f64> = (0..256).map(|i| f64::from(i % 17 == 0)).collect();
        let mut matrix = vec![0.0; 256];
        gossip.apply(&identity, &mut matrix);
        for row in matrix.chunks(16) {
            assert!(row.iter().sum::<f64>().abs() < 1e-13, "rows sum to 0");
        }
        let values = harness_numerics::spectrum::symmetric_eigenvalues(&matrix, 16);
        let values = values.expect("symmetric");
        let (smallest, largest) = (values[1], values[15]);
        assert!(largest <= gossip.largest + 1e-9, "{family:?}");
        assert!(gossip.root_gap >= 0.5 - 1e-9, "{family:?}");
        assert!(smallest / largest >= gossip.root_gap * gossip.root_gap - 1e-9);
        // Averaging keeps the mean and shrinks the rest.
        let shrinks = 1.0 - (gossip.root_gap * gossip.root_gap);
        gossip.averaging().apply(&identity, &mut matrix);
        let values = harness_numerics::spectrum::symmetric_eigenvalues(&matrix, 16);
        let values = values.expect("symmetric");
        assert!((values[15] - 1.0).abs() < 1e-9 && values[0] >= -shrinks - 1e-9);
        assert!(values[14] <= shrinks + 1e-9, "{family:?}: {values:?}");
    }
    let path = Gossip::chebyshev(&graph(Family::Path, 16));
    assert_eq!(path.rounds, 10);
    assert_close(path.root_gap * path.root_gap, 0.572_380_688_2, 1e-8);
    assert_close(path.largest, 1.271_956_603_8, 1e-8);
    // What is more than K hops away is not heard of at all.
    let mut start = vec![0.0; 16];
    start[0] = 1.0;
    let mut heard = vec![1.0; 16];
    path.apply(&start, &mut heard);
    assert!(heard[11..].iter().all(|x| x.to_bits() << 1 == 0) && heard[10].abs() > 0.0);
}

/// The instance without randomness in d = 4.
fn fixed_median(nodes: usize) -> Median {
    let side = |node: usize| if node < nodes / 2 { 1.0 } else { -1.0 };
    let lipschitz: Vec<f64> = (0..nodes).map(|node| 1.0 + 0.5 * side(node)).collect();
    let centre = |index: usize| {
        let (node, column) = (index / 4, index % 4);
        let direction = if column % 2 == 0 { 0.5 } else { -0.5 };
        let phase = 1.3 * node as f64 + 2.1 * column as f64;
        0.4 * side(node) * direction + 0.1 * libm::cos(phase)
    };
    Median::new(&lipschitz, (0..4 * nodes).map(centre).collect())
}

/// The defining inequality of subgradients, the Lipschitz constant, the average and the optimum.
fn assert_consistent(problem: &impl LocalFunctions, scale: f64) {
    let dimension = problem.dimension();
    let point = |k: usize| -> Vec<f64> {
        let entry = |j: usize| scale * libm::cos(1.3 * (k * dimension + j) as f64 + 0.4);
        (0..dimension).map(entry).collect()
    };
    let mut subgradient = vec![0.0; dimension];
    for k in 0..20 {
        let (x, y) = (point(k), point(k + 31));
        let mut sum = 0.0;
        for node in 0..problem.nodes() {
            problem.subgradient(node, &x, &mut subgradient);
            let terms = subgradient.iter().zip(y.iter().zip(&x));
            let slope: f64 = terms.map(|(g, (y, x))| g * (y - x)).sum();
            let value = problem.value(node, &x);
            assert!(problem.value(node, &y) >= value + slope - 1e-12);
            let length = harness_numerics::kernels::norm(&subgradient);
            assert!(length <= problem.lipschitz(node) * (1.0 + 1e-12));
            sum += value;
            // Steps that skip the zeros of a subgradient are the plain ones.
            let (mut near, mut down, mut work) = (x.clone(), x.clone(), x.clone());
            problem.approach(node, &mut near, &y, [0.25, 0.75], 0.1, &mut work);
            problem.descend(node, &mut down, 0.1, &mut work);
            for (j, g) in subgradient.iter().enumerate() {
                assert!((near[j] - 0.25 * x[j] - 0.75 * (y[j] - 0.1 * g)).abs() < 1e-12);
                assert!((down[j] - x[j] + 0.1 * g).abs() < 1e-12);
            }
        }
        let mean = sum / problem.nodes() as f64;
        assert!((problem.average(&x) - mean).abs() < 1e-12 * (1.0 + mean.abs()));
        assert!(problem.average(&x) >= problem.optimum() - 1e-9);
    }
}

#[test]
fn functions_subgradients_and_constants_fit() {
    let mut rng = seeded_rng();
    for alone in [false, true] {
        let problem = HardPath::random(9, 2, alone, &mut rng);
        assert_consistent(&problem, 0.05);
        // The weights do not enter f̄, whose minimum lies on two diagonals.
        let part = if alone { 1.0 } else { 0.5_f64.sqrt() };
        let entry = |index| {
            if index < 5 {
                1.0 / 5.0_f64.sqrt()
            } else {
                -1.0 / 165.0_f64.sqrt()
            }
        };
        let best = (0..problem.dimension()).map(|index| part * entry(index));
        let best: Vec<f64> = best.collect();
        assert_close(problem.average(&best), problem.optimum(), 1e-12);
    }
    assert_close(
        HardPath::new(4, vec![1.0; 9], vec![1.0; 9]).local_lipschitz(),
        1.0,
        1e-12,
    );
    assert_consistent(&Tilted::new(5, 40, 1.0, &mut rng), 0.1);
    assert_consistent(
        &Median::random(&[true, false, false, true], 3, &mut rng),
        0.4,
    );
    let median = fixed_median(16);
    assert_consistent(&median, 0.4);
    assert_close(median.optimum(), 0.288_527_830_504_989, 1e-13);
    assert_close(median.average(&[0.0; 4]), 0.414_566_667_717_641, 1e-13);
}

#[test]
fn mspd_on_two_nodes() {
    let problem = Median::new(&[1.0, 3.0], vec![1.0, 0.0]);
    let gossip = Gossip::chebyshev(&graph(Family::Path, 2));
    let mut method = PrimalDual::new(&problem, &gossip, 4);
    for error in [
        0.223_606_8,
        0.234_787_14,
        0.172_983_74,
        0.151_507_45,
        0.102_844_58,
    ] {
        method.step();
        assert_close(method.iterates.errors(&problem).mean, error, 1e-7);
    }
    let mut method = PrimalDual::new(&problem, &gossip, 200);
    (0..200).for_each(|_| method.step());
    assert_close(method.iterates.errors(&problem).mean, 0.010_035_163_6, 1e-8);
}

#[test]
fn mspd_on_a_fixed_median() {
    let problem = fixed_median(16);
    for (family, mean, worst) in [
        (Family::Complete, 0.001_187_236_380, 0.008_373_337_754),
        (Family::Star, 0.002_440_091_116, 0.009_546_308_683),
        (Family::Path, 0.001_872_555_127, 0.008_326_199_140),
        (Family::Cycle, 0.001_942_023_697, 0.008_750_146_387),
        (Family::Grid, 0.001_842_682_939, 0.007_208_729_432),
        (Family::Barbell, 0.001_880_951_378, 0.009_454_068_782),
    ] {
        let gossip = Gossip::chebyshev(&graph(family, 16));
        let mut method = PrimalDual::new(&problem, &gossip, 20);
        (0..20).for_each(|_| method.step());
        let errors = method.iterates.errors(&problem);
        assert_close(errors.mean, mean, 1e-6);
        assert_close(errors.worst, worst, 1e-6);
    }
}

#[test]
fn decentralised_descent_on_a_cycle() {
    let problem = fixed_median(16);
    let averaging = Gossip::plain(&graph(Family::Cycle, 16)).averaging();
    let mut method = Descent::new(&problem, &averaging, 1, 1.0, decreasing(0.1));
    (0..200).for_each(|_| method.step());
    assert_close(
        method.iterates.errors(&problem).worst,
        0.065_920_231_260,
        1e-7,
    );
    assert_close(
        method.iterates.last_errors(&problem).worst,
        0.021_529_975_454,
        1e-7,
    );
}

#[test]
fn communication_alone_holds_its_floor_and_then_gives_way() {
    for (nodes, exact, half) in [(9, 5, 54), (18, 7, 53)] {
        let problem = HardPath::new(4, vec![1.0; nodes], Vec::new());
        let floor = -problem.optimum();
        assert_close(floor, 0.044_151_078_569, 1e-9);
        // The network term of the lower bound at the floor is an eighth of the wall at least.
        let global = (33.0 / 57.0_f64).sqrt();
        let term = global / floor * (nodes - 1) as f64;
        assert!(problem.wall() as f64 >= 0.125 * term, "{nodes}");
        let gossip = Gossip::chebyshev(&graph(Family::Path, nodes));
        let mut method = PrimalDual::new(&problem, &gossip, 30);
        for _ in 0..exact {
            method.step();
            let errors = method.iterates.errors(&problem);
            assert!(errors.best >= floor - 1e-12 && errors.mean < 1.1 * floor);
        }
        // Exact ties decide: rounding moves it.
        let reached = first(100, 0.5 * floor, || {
            method.step();
            method.iterates.errors(&problem).worst
        });
        let reached = reached.expect("within 100") + exact;
        assert!(reached.abs_diff(half) <= 4, "{nodes}: {reached}");
    }
}

#[test]
fn iterations_to_the_accuracy_of_the_hard_path() {
    let expected = [(1, 63, 29, 25, 18, 88), (2, 165, 46, 41, 34, 149)];
    for (pairs, dimension, inner, path, complete, single) in expected {
        let problem = HardPath::new(pairs, vec![1.0; 9], vec![1.0; 9]);
        assert_eq!(problem.least_subgradients(), dimension);
        let (x, accuracy) = (1.0 / problem.accuracy(), problem.accuracy());
        assert_eq!(x.ceil() as u64, inner);
        let outer = |gossip: &Gossip| {
            let mut method = PrimalDual::new(&problem, gossip, inner);
            let start = method.iterates.errors(&problem).worst;
            assert_close(start, (1.0 / dimension as f64).sqrt(), 1e-12);
            let step = || {
                method.step();
                method.iterates.errors(&problem).worst
            };
            first(1000, accuracy, step).expect("reached") as f64
        };
        let [line, full] = [Family::Path, Family::Complete].map(|family| graph(family, 9));
        assert_close(outer(&Gossip::chebyshev(&line)), f64::from(path), 0.1);
        assert_close(outer(&Gossip::chebyshev(&full)), f64::from(complete), 0.1);
        assert_close(outer(&Gossip::plain(&line)), f64::from(single), 0.1);
    }
}

#[test]
fn the_floor_of_computation() {
    let gossip = Gossip::chebyshev(&graph(Family::Complete, 4));
    let problem = |dimension| Tilted::new(4, dimension, 0.0, &mut seeded_rng());
    for count in [5, 20] {
        let problem = problem((count * count + 1) as usize);
        let mut method = PrimalDual::new(&problem, &gossip, count);
        (0..count).for_each(|_| method.step());
        let error = method.iterates.errors(&problem).mean;
        assert!((error + problem.optimum()).abs() < 1e-14, "met exactly");
    }
    for (dimension, expected_round) in [(16, 7), (64, 14), (256, 29)] {
        let problem = problem(dimension);
        let target = -0.5 * problem.optimum();
        let mut count = 0;
        let found = first(100, target, || {
            count += 1;
            let mut method = PrimalDual::new(&problem, &gossip, count);
            (0..count).for_each(|_| method.step());
            method.iterates.errors(&problem).mean
        });
        assert_eq!(found, Some(expected_round), "{dimension}");
    }
}

#[test]
fn smoothing_feels_the_average_alone() {
    let after = |strength: f64, radius: f64| {
        let problem = Tilted::new(8, 6, strength, &mut seeded_rng());
        let mut method = RandomisedSmoothing::new(&problem, 10, radius);
        let mut noise = ChaCha8Rng::seed_from_u64(2);
        (0..40).for_each(|_| method.step(&mut noise));
        method.error()
    };
    let plain = after(0.0, 0.64);
    assert!(plain < 10.0 * 1.57 / 40.0 + 5.0 / 20.0);
    assert!((after(100.0, 0.64) - plain).abs() < 1e-12);
    assert!((after(0.0, 0.0) - plain).abs() > 1e-6, "noise matters");
}

fn breast_cancer(nodes: usize, split: Split) -> Hinge {
    let folder = env!("CARGO_MANIFEST_DIR");
    let path = format!("{folder}/../../datasets/breast-cancer/breast_cancer.csv");
    let text = std::fs::read_to_string(path).expect("the data are here");
    let numbers = text.lines().skip(1).flat_map(|line| line.split(','));
    let data = Dataset {
        name: "breast-cancer".into(),
        rows: 569,
        columns: 31,
        values: numbers
            .map(|word| word.parse().expect("a number"))
            .collect(),
    };
    Hinge::new(Table::BreastCancer, &data, nodes, split, &mut seeded_rng())
}

#[test]
fn hinge_loss_of_real_data() {
    let problem = breast_cancer(8, Split::InOrder);
    assert_close(problem.local_lipschitz(), 0.908_942_230_926, 1e-11);
    let gossip = Gossip::chebyshev(&graph(Family::Complete, 8));
    let mut method = PrimalDual::new(&problem, &gossip, 20);
    (0..20).for_each(|_| method.step());
    assert_close(method.iterates.errors(&problem).mean, 0.028_918_953_4, 1e-6);
    let gossip = Gossip::chebyshev(&graph(Family::Path, 8));
    for (inner, expected) in [(1, [16, 30]), (80, [20, 36])] {
        let mut method = PrimalDual::new(&problem, &gossip, inner);
        let reached = [0.04, 0.02].map(|accuracy| {
            while method.iterates.errors(&problem).worst > accuracy {
                method.step();
            }
            method.iterates.count
        });
        assert_eq!(reached, expected, "M = {inner}");
    }
}

#[test]
fn who_has_which_rows_does_not_change_the_average() {
    let single_node = breast_cancer(1, Split::InOrder);
    let x: Vec<f64> = (0..32)
        .map(|index| 0.3 * libm::cos(f64::from(index)))
        .collect();
    for (nodes, split) in [(8, Split::Random), (7, Split::ByClass), (71, Split::Random)] {
        let parts = breast_cancer(nodes, split);
        assert_consistent(&parts, 0.4);
        assert_close(parts.average(&x), single_node.average(&x), 1e-12);
    }
    // Malignant rows have −1 in the column of ones.
    let sorted = breast_cancer(8, Split::ByClass);
    let mut slope = vec![0.0; 32];
    for (node, sign) in [(0, 1.0), (7, -1.0)] {
        sorted.subgradient(node, &[0.0; 32], &mut slope);
        assert_close(slope[30], sign / 31.0_f64.sqrt(), 1e-12);
    }
}

#[test]
fn a_network_in_a_file_is_connected_and_has_the_said_nodes() {
    let _notes = harness_testkit::capture_file_notes();
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let network = |name: &str, edges: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, edges).expect("written");
        Network::File(path.display().to_string())
    };
    let refused = |network: Network| network.check(4).expect_err("no such network").to_string();
    assert!(refused(network("path", "1 2\n2 3\n")).contains("has 3 nodes, not 4"));
    let apart = refused(network("apart", "1 2\n3 4\n"));
    assert!(
        apart.contains("no path joins node `3` to node `1`"),
        "{apart}"
    );
    let ring = network("ring", "4 1\n1 2\n2 3\n3 4\n");
    let ring = Graph::new(&ring, 4, &mut seeded_rng()).expect("possible");
    assert_eq!(ring.gap.to_bits(), graph(Family::Cycle, 4).gap.to_bits());
}
