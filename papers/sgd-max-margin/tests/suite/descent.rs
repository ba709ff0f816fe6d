use harness_numerics::random::uniform;
use sgd_max_margin::fast::descent::Descent;
use sgd_max_margin::problems::data::SETS;
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};
use sgd_max_margin::supplementary::plane::Plane;
use sgd_max_margin::supplementary::relu_network::{Network, UNITS, images};

use crate::{LOSSES, close, fixed, seeded_rng, vectors_close};

#[test]
fn pulls_are_the_slopes_of_the_losses() {
    for loss in LOSSES {
        let mut bend: f64 = 0.0;
        for index in -60..90 {
            let (u, h) = (0.1 * f64::from(index) + 0.013, 1e-5);
            let slope = (loss.value(u - h) - loss.value(u + h)) / (2.0 * h);
            assert!(
                (loss.pull(u) - slope).abs() < 1e-9 * (1.0 + slope.abs()),
                "{loss:?} {u}"
            );
            bend = bend.max((loss.pull(u - h) - loss.pull(u + h)).abs() / (2.0 * h));
        }
        let is_smooth = loss != Loss::Exponential;
        assert_eq!(
            bend <= loss.smoothness() * (1.0 + 1e-6),
            is_smooth,
            "{loss:?} {bend}"
        );
        assert!(loss.pull(f64::NAN).is_nan(), "{loss:?}");
    }
    for loss in &LOSSES[..4] {
        let pull = loss.pull(30.0) * libm::exp(30.0);
        assert!(close(pull, 1.0, 1e-10), "{loss:?}");
    }
}

#[test]
fn samplers_draw_what_they_say() {
    let mut batches = Sampler::new(Order::WithReplacement, 12, 4, seeded_rng(5));
    let mut skewed = Sampler::new(Order::Skewed, 12, 1, seeded_rng(5));
    let mut reshuffled = Sampler::new(Order::Reshuffled, 12, 1, seeded_rng(5));
    let (mut even, mut uneven) = ([0.0_f64; 12], [0.0_f64; 12]);
    for _ in 0..5000 {
        let drawn = batches.next_epoch();
        for batch in drawn.chunks_exact(4) {
            let repeated = |index: usize| batch[..index].contains(&batch[index]);
            assert!(!(0..4).any(repeated), "{batch:?}");
        }
        for (even_row, uneven_row) in drawn.iter().zip(skewed.next_epoch()) {
            even[*even_row as usize] += 1.0;
            uneven[*uneven_row as usize] += 1.0;
        }
        let mut all = reshuffled.next_epoch().to_vec();
        all.sort_unstable();
        assert!(
            all.iter()
                .enumerate()
                .all(|(index, row)| index == *row as usize)
        );
    }
    for row in 0..12 {
        assert!((even[row] - 5000.0).abs() < 5.0 * 71.0);
        let expected = 2500.0 * (1.0 + 2.0 * row as f64 / 11.0);
        assert!(
            (uneven[row] - expected).abs() < 5.0 * expected.sqrt(),
            "{row}: {}",
            uneven[row]
        );
    }
}

/// Weights after 1, 10, 1000 and 100 000 epochs or steps.
fn compare(mut after: impl FnMut(u64) -> Vec<f64>, known: [[f64; 2]; 4]) {
    let mut done = 0;
    for (horizon, known) in [1, 10, 1000, 100_000].into_iter().zip(known) {
        let weights = after(horizon - done);
        done = horizon;
        assert!(
            vectors_close(&weights, &known, 1e-9),
            "{horizon}: {weights:?}"
        );
    }
}

#[test]
fn known_paths_on_the_fixed_instance() {
    let sets = vec![fixed(); SETS];
    for (order, known) in [
        (
            Order::Cyclic,
            [
                [0.238_758_688_702, 0.305_273_506_488],
                [0.713_840_683_347, 0.974_425_460_988],
                [2.320_754_949_44, 2.863_300_568_03],
                [4.578_810_017_21, 5.133_212_705_04],
            ],
        ),
        (
            Order::FullBatch,
            [
                [0.35, 0.425],
                [0.764_976_999_971, 1.014_876_512_22],
                [2.322_781_670_71, 2.864_074_747_24],
                [4.578_832_199_24, 5.133_220_962_79],
            ],
        ),
    ] {
        let mut descent = Descent::new(&sets, vec![vec![0.0; 2]; SETS]);
        let mut sampler = Sampler::new(order, 8, 1, seeded_rng(0));
        let after = |epochs| {
            descent.advance(&mut sampler, Loss::Logistic, &[0.05; SETS], epochs);
            descent.weights(3, &sets[3].rows)
        };
        compare(after, known);
    }
    let plane = |loss, known| {
        let mut plane = Plane::new(&sets, [0.05; SETS]);
        let after = |steps| {
            plane.advance(loss, steps);
            plane.of(5)
        };
        compare(after, known);
    };
    let exponential = [
        [0.7, 0.85],
        [0.892_678_225_123, 1.152_463_213_72],
        [2.336_507_784_02, 2.871_089_520_11],
        [4.579_188_194_69, 5.133_393_498_34],
    ];
    plane(Loss::Exponential, exponential);
    let polynomial = [
        [0.7, 0.85],
        [0.978_137_533_017, 1.233_426_507_51],
        [4.492_084_329_22, 5.919_092_880_9],
        [21.791_098_304_8, 28.713_865_459_6],
    ];
    plane(Loss::PolynomialTail, polynomial);
}

/// A batch moves the network along the differences of its loss.
#[test]
fn a_networks_step_is_its_gradient() {
    let rng = &mut seeded_rng(7);
    let mut values: Vec<f64> = (0..30).map(|_| uniform(rng, -1.0, 1.0)).collect();
    values[7] = 0.0;
    let images = images(5, &values);
    let labels = [1.0, -1.0, 1.0, 1.0, -1.0, -1.0];
    let network = Network::draw(5, rng);
    let mut moved = network.clone();
    moved.epoch(&images, &labels, 1.0, 6, &[0, 1, 2, 3, 4, 5]);
    let slope = |change: &dyn Fn(&mut Network, f64)| {
        let loss = |h: f64| {
            let mut other = network.clone();
            change(&mut other, h);
            other.loss(&images, &labels)
        };
        (loss(-1e-6) - loss(1e-6)) / 2e-6
    };
    for (index, unit) in (0..5 * UNITS).map(|it| (it / UNITS, it % UNITS)) {
        let slope = slope(&|network, h| network.hidden[index].0[unit] += h);
        let moved = moved.hidden[index].0[unit] - network.hidden[index].0[unit];
        assert!((moved - slope).abs() < 1e-8);
    }
    for unit in 0..UNITS {
        let slope = slope(&|network, h| network.outer[unit] += h);
        assert!((moved.outer[unit] - network.outer[unit] - slope).abs() < 1e-8);
    }
}
