//! Closed-form oracles, invariants, and naive second implementations of the fast parts.

mod measurements;
mod reference;

use harness_numerics::dense::solve_square;
use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_testkit::one::refuses_nonsense;
use kit_spectra::Matrix;
use lipschitz_seqlip::PAPER;
use lipschitz_seqlip::chain::{Chain, autolip, interface, largest_partial_sum, mean_partial_sum};
use lipschitz_seqlip::convolution::{Convolution, LanczosMethod, Linear, OneLarger, PowerMethod};
use lipschitz_seqlip::interface::Interface;
use lipschitz_seqlip::networks::{Perceptron, spiked};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn gaussian(rows: usize, columns: usize, seed: u64) -> Matrix {
    Matrix::new(
        columns,
        normal_vector(&mut seeded_rng(seed), 1.0, rows * columns),
    )
}

fn near(value: f64, expected: f64, tolerance: f64) {
    let is_near = (value - expected).abs() <= tolerance * expected.abs();
    assert!(is_near, "{value}, not {expected}");
}

// ── Convolutions ─────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_convolution_is_its_matrix() {
    let mut map = Convolution::new(gaussian(1, 36, 4).entries, 2, 5);
    let (size, norm) = (map.size(), map.norm());
    let [x, y] = [5, 6].map(|seed| gaussian(1, size, seed).entries);
    let mut back = vec![0.0; size];
    map.pull_back(&y, &mut back);
    let mut image = |input: &[f64]| {
        let mut out = vec![0.0; size];
        map.apply(input, &mut out);
        out
    };
    let units = Matrix::identity(size);
    let columns = (0..size).flat_map(|pixel| image(units.row(pixel)));
    near(Matrix::new(size, columns.collect()).norm(), norm, 1e-12);
    near(dot(&image(&x), &y), dot(&x, &back), 1e-12);
    // A kernel without negative weights passes a constant image best.
    let mut positive = Convolution::new((1..10).map(f64::from).collect(), 1, 6);
    near(positive.norm(), 45.0, 1e-12);
    let mut method = PowerMethod::new(&mut positive, gaussian(1, 36, 7).entries, 36);
    for _ in 0..200 {
        method.step();
        assert!(method.value() < 45.0 * (1.0 + 1e-12));
    }
    near(method.value(), 45.0, 1e-9);
}

#[test]
fn one_larger_value_is_found_as_slowly_as_the_closed_form_says() {
    let start = gaussian(1, 49, 8).entries;
    let mut map = OneLarger(0.9);
    let mut method = PowerMethod::new(&mut map, start.clone(), 49);
    for _ in 0..30 {
        method.step();
    }
    let first = start[0] * start[0];
    let others = libm::pow(0.9, 120.0) * (dot(&start, &start) - first);
    let expected = (first + 0.81 * others) / (first + others);
    near(method.value(), expected.sqrt(), 1e-12);
}

#[test]
fn lanczos_stands_between_the_power_method_and_the_norm() {
    let mut map = Convolution::new(gaussian(1, 36, 4).entries, 2, 5);
    let (mut same, norm) = (map.clone(), map.norm());
    let start = gaussian(1, 50, 9).entries;
    let mut lanczos = LanczosMethod::new(&mut map, &start, 50);
    let mut power = PowerMethod::new(&mut same, start, 50);
    near(lanczos.value(), power.value(), 1e-12);
    for _ in 0..30 {
        lanczos.step();
        power.step();
        assert!(power.value() < lanczos.value() && lanczos.value() < norm * (1.0 + 1e-12));
    }
    near(lanczos.value(), norm, 1e-9);
}

// ── Patterns ─────────────────────────────────────────────────────────────────────────────────────

/// The largest norm over all patterns, and its pattern, one by one.
fn enumerated(interface: &Interface) -> (f64, Vec<f64>) {
    let patterns = (0..1_u32 << interface.units()).map(|bits| -> Vec<f64> {
        let units = 0..interface.units();
        units.map(|unit| f64::from(bits >> unit & 1)).collect()
    });
    let valued = patterns.map(|pattern| (interface.product(&pattern).norm(), pattern));
    let best = valued.max_by(|a, b| a.0.total_cmp(&b.0));
    best.expect("there are patterns")
}

/// The greedy search as it is defined, or taking every improving flip as it comes.
fn climbed(interface: &Interface, takes_first: bool) -> f64 {
    let mut pattern = vec![1.0; interface.units()];
    let mut value = interface.product(&pattern).norm();
    loop {
        let (start, mut best) = (value, None);
        for unit in 0..pattern.len() {
            pattern[unit] = 1.0 - pattern[unit];
            let flipped = interface.product(&pattern).norm();
            let is_better = flipped > value * (1.0 + 1e-12);
            if is_better {
                (value, best) = (flipped, Some(unit));
            }
            if !(is_better && takes_first) {
                pattern[unit] = 1.0 - pattern[unit];
            }
        }
        match best {
            Some(unit) if !takes_first => pattern[unit] = 1.0 - pattern[unit],
            _ if value > start => {}
            _ => return value,
        }
    }
}

#[test]
fn searches_find_what_naive_ones_find() {
    for (p, q, seed) in [(1, 4, 10), (2, 9, 11), (9, 9, 12), (9, 1, 13), (5, 5, 14)] {
        let interface = Interface::new(gaussian(9, p, seed), gaussian(9, q, seed + 20));
        let (best, pattern) = enumerated(&interface);
        near(interface.exact(), best, 1e-11);
        near(interface.by_signs(pattern), best, 1e-11);
        near(interface.greedy(), climbed(&interface, false), 1e-11);
        near(interface.sweep(), climbed(&interface, true), 1e-11);
        let mut rng = seeded_rng(seed);
        let from_ten = interface.by_signs_from_ten(&mut rng);
        for found in [interface.random(&mut rng), from_ten, interface.greedy()] {
            assert!(found > 0.5 * best && found <= best * (1.0 + 1e-12));
        }
    }
    // Where one singular value dominates, nothing is bounded before the first decisions.
    let layers = vec![
        spiked(9, 9, 0.01, &mut seeded_rng(17)),
        spiked(9, 9, 0.01, &mut seeded_rng(18)),
    ];
    let interface = &Chain { layers }.interfaces()[0];
    near(interface.exact(), enumerated(interface).0, 1e-11);
    let large = Interface::new(gaussian(40, 30, 15), gaussian(40, 35, 16));
    near(large.greedy(), climbed(&large, false), 1e-11);
}

#[test]
fn maximum_cuts_are_known() {
    let cycle = |n: usize| (0..n).map(move |k| [k, (k + 1) % n]);
    let all = |n: usize| (0..n).flat_map(move |k| (0..k).map(move |j| [j, k]));
    let bipartite = (0..9).map(|k| [k / 3, 3 + k % 3]);
    let star = (0..5).flat_map(|k| [[k, k + 5], [k + 5, (k + 2) % 5 + 5]]);
    let graphs: [(usize, Vec<[usize; 2]>, f64); 4] = [
        (5, cycle(5).collect(), 4.0),
        (4, all(4).collect(), 4.0),
        (6, bipartite.collect(), 9.0),
        (10, cycle(5).chain(star).collect(), 12.0),
    ];
    for (nodes, edges, cut) in graphs {
        let interface = Interface::maximum_cut(nodes, &edges);
        near(interface.exact(), cut.sqrt(), 1e-12);
        near(interface.greedy(), cut.sqrt(), 1e-12);
    }
}

// ── Bounds ───────────────────────────────────────────────────────────────────────────────────────

fn seqlip(chain: &Chain) -> f64 {
    chain.interfaces().iter().map(Interface::exact).product()
}

#[test]
fn two_layers_with_closed_forms() {
    let row = |entries: &[f64]| Matrix::new(entries.len(), entries.to_vec());
    let (u, v) = ([1.0, -2.0, 0.5, 3.0], [2.0, 1.0, -1.0, 0.25]);
    let same = Chain::new(&[row(&u).transposed(), row(&u)]);
    near(seqlip(&same), dot(&u, &u), 1e-12);
    let other = Chain::new(&[row(&v).transposed(), row(&u)]);
    near(seqlip(&other), 2.75, 1e-12);
    near(largest_partial_sum(&u, &v), 2.75, 1e-15);
    let apart = Chain::new(&[row(&[1.0, 2.0, 0.0]).transposed(), row(&[0.0, 0.0, 3.0])]);
    assert!(seqlip(&apart).abs() < 1e-12 && apart.autolip() > 6.0);
    let diagonal = Matrix::new(2, vec![3.0, 0.0, 0.0, 1.0]);
    near(
        seqlip(&Chain::new(&[diagonal.clone(), diagonal])),
        9.0,
        1e-12,
    );
}

#[test]
fn autolip_follows_any_graph() {
    // ln(1 + e^(x/2)) + |x/2 − ω sin x| at ω = −3.
    let nodes = [
        vec![(0, 0.5)],
        vec![(1, 1.0)],
        vec![(0, 1.0)],
        vec![(1, 1.0), (3, 3.0)],
        vec![(2, 1.0), (4, 1.0)],
    ];
    near(autolip(&nodes), 4.0, 1e-15);
    // sin x · cos x as a product: without ranges for the factors, and with theirs.
    let product =
        |range: f64| autolip(&[vec![(0, 1.0)], vec![(0, 1.0)], vec![(1, range), (2, range)]]);
    assert!(product(f64::INFINITY).is_infinite());
    near(product(1.0), 2.0, 1e-15);
}

#[test]
fn bounds_keep_their_order_and_their_invariances() {
    let maps =
        [(6, 2), (6, 6), (6, 6), (1, 6)].map(|(m, n)| gaussian(m, n, 30 + m as u64 + n as u64));
    let bounds = |maps: &[Matrix]| {
        let chain = Chain::new(maps);
        let maxima: Vec<f64> = chain.interfaces().iter().map(Interface::exact).collect();
        let theorem: f64 = chain.theorem().iter().map(|terms| terms[0]).product();
        let (seqlip, autolip) = (maxima.iter().product(), chain.autolip());
        let others = [
            chain.released(&maxima),
            chain.searchless(),
            chain.frobenius(),
        ];
        [
            seqlip,
            autolip,
            theorem * autolip,
            others[0],
            others[1],
            others[2],
        ]
    };
    let own = bounds(&maps);
    let [sl, al, theorem, released, searchless, frobenius] = own;
    assert!(sl < released && released < al && al < frobenius && sl < theorem);
    let exact = network(&maps, 1.0).lipschitz_on_square();
    assert!(exact < searchless && searchless < al && exact < sl);
    // One map times −3, and hidden units in another order.
    let mut changed = maps.clone();
    let order = [3, 0, 5, 1, 4, 2];
    changed[1] = maps[1].scaled(&[-3.0; 6]).select(&order);
    changed[2] = maps[2].transposed().select(&order).transposed();
    let both = own.iter().zip(bounds(&changed));
    both.for_each(|(before, after)| near(after, 3.0 * before, 1e-10));
    let twin = Chain::new(&maps).aligned();
    for bound in [twin.autolip(), seqlip(&twin), twin.searchless()] {
        near(bound, al, 1e-9);
    }
    let two = Chain::new(&maps[1..3]);
    let product_norm = maps[2].times(&maps[1]).norm();
    near(
        two.searchless(),
        0.5 * (two.autolip() + product_norm),
        1e-12,
    );
}

#[test]
fn one_singular_value_leaves_the_largest_partial_sums() {
    let chain = Chain::new(&[40, 41, 42].map(|seed| gaussian(7, 7, seed)));
    let sums: f64 = chain.theorem().iter().map(|terms| terms[1]).product();
    near(seqlip(&chain.truncated(1)), sums * chain.autolip(), 1e-11);
    near(chain.truncated(100).greedy(), chain.greedy(), 0.0);
}

#[test]
fn partial_sums_have_the_mean_of_the_closed_form() {
    near(mean_partial_sum(3.0), 0.625, 1e-14);
    near(mean_partial_sum(1e9), std::f64::consts::FRAC_1_PI, 1e-4);
    let mut rng = seeded_rng(50);
    let mut draw = || spiked(1, 12, 0.5, &mut rng).right.entries;
    let sums = (0..20_000).map(|_| largest_partial_sum(&draw(), &draw()));
    near(sums.sum::<f64>() / 20_000.0, mean_partial_sum(12.0), 0.01);
}

// ── The exact constant ───────────────────────────────────────────────────────────────────────────

/// With these maps and normal biases.
fn network(maps: &[Matrix], bias: f64) -> Perceptron {
    let widths = [maps[0].columns, maps[0].rows, 1];
    let mut network = Perceptron::new(widths, maps.len(), &mut seeded_rng(1));
    network.parameters = normal_vector(&mut seeded_rng(2), bias, network.parameters.len());
    network.set_maps(maps.iter().cloned());
    assert_eq!(network.maps(), maps);
    network
}

#[test]
fn every_pattern_of_a_square_first_layer_occurs() {
    for (n, seed) in [(2, 60), (6, 62)] {
        let maps = [gaussian(n, n, seed), gaussian(1, n, seed + 1)];
        let interface = interface([&maps[0].svd(), &maps[1].svd()], [true; 2]);
        let (best, pattern) = enumerated(&interface);
        // Its pattern is that at M₁⁻¹(2σ − 1).
        let mut witness: Vec<f64> = pattern.iter().map(|on| 2.0 * on - 1.0).collect();
        assert!(solve_square(&mut maps[0].entries.clone(), &mut witness));
        near(network(&maps, 0.0).largest_gradient(&witness), best, 1e-11);
        if n == 2 {
            near(network(&maps, 1.0).lipschitz_on_square(), best, 1e-12);
        }
    }
}

#[test]
fn no_gradient_exceeds_the_exact_constant_and_some_come_near() {
    let maps = [
        gaussian(5, 2, 70),
        gaussian(5, 5, 71),
        gaussian(5, 5, 72),
        gaussian(1, 5, 73),
    ];
    let network = network(&maps, 1.0);
    let exact = network.lipschitz_on_square();
    let seen = network.largest_gradient(&normal_vector(&mut seeded_rng(90), 20.0, 40_000));
    assert!(
        seen <= exact * (1.0 + 1e-12) && seen > 0.9 * exact,
        "{seen} {exact}"
    );
}

#[test]
fn axes_refuse_what_makes_no_sense() {
    let counts: &[f64] = &[0.0, -1.0, 1.5, f64::INFINITY];
    refuses_nonsense(
        &PAPER,
        &[
            ("width", &[0.0, 1e6, 2.5]),
            ("networks", counts),
            ("spectrum", &[0.0, 1.0, -0.5]),
            ("second-value", &[0.0, 1.0, f64::NAN]),
            ("layers", &[0.0, 1.0, 33.0]),
            ("samples", counts),
            ("training-steps", &[-1.0, 0.5, 1e9]),
            ("side", &[2.0, 1e4]),
            ("kernels", &[0.0, 101.0]),
            ("rounds", counts),
            ("kept-values", counts),
            ("channels", counts),
            ("epochs", counts),
            ("graphs", counts),
        ],
    );
}
