//! Selection against sorting, compressors, gradients against differences of plain values.

use harness_numerics::kernels::{axpy, norm};
use harness_numerics::random::select_front;
use harness_testkit::proptest::prelude::*;
use kit_tables::Labelled;
use rand::Rng;
use sparsified_sgd::fast::compressors::{Compressor, Message, Method, TopK};
use sparsified_sgd::fast::selection::Selector;
use sparsified_sgd::problems::classifier::NetworkModel;
use sparsified_sgd::problems::documents::text_like;
use sparsified_sgd::problems::gradients::{Clipped, Gradients};
use sparsified_sgd::problems::logistic::SparseLogistic;
use sparsified_sgd::problems::nonconvex::Nonconvex;

use super::{assert_close, normals, stream};

pub(crate) fn by_sorting(values: &[f64], kept: usize) -> Vec<u32> {
    let mut order: Vec<u32> = (0..values.len() as u32).collect();
    let size = |index: &u32| values[*index as usize].abs();
    order.sort_by(|a, b| size(b).total_cmp(&size(a)).then(a.cmp(b)));
    order.truncate(kept);
    order.sort_unstable();
    order
}

proptest! {
    /// Few different magnitudes, so that ties are the rule.
    #[test]
    fn any_vectors_one_after_another(
        vectors in prop::collection::vec(prop::collection::vec(prop_oneof![
            (-3_i8..=3).prop_map(f64::from), Just(-0.0), -1.0..1.0_f64, Just(f64::NAN), Just(f64::INFINITY),
        ], 1..200), 1..4),
        kept in 0_usize..220,
    ) {
        let (mut selector, mut chosen) = (Selector::new(), Vec::new());
        for values in &vectors {
            selector.select(values, kept, &mut chosen);
            prop_assert_eq!(&chosen, &by_sorting(values, kept));
        }
    }
}

#[test]
fn short_vectors_are_ordered_by_their_last_bits() {
    let (mut selector, mut chosen) = (Selector::new(), Vec::new());
    for (length, kept) in [(2, 1), (9, 1), (30, 3), (100, 4), (400, 1)] {
        for spread in [1.0, 1e-12, 1e-13, 1e-15] {
            let values: Vec<f64> = normals(length, 5)
                .iter()
                .map(|x| 1.5 + spread * x)
                .collect();
            selector.select(&values, kept, &mut chosen);
            assert_eq!(chosen, by_sorting(&values, kept), "{length}, {spread}");
        }
    }
}

#[test]
fn random_k_is_a_partial_shuffle() {
    for (length, kept) in [(1, 1), (7, 6), (7, 7), (500, 20)] {
        let (input, mut message) = (normals(length, 1), Message::default());
        let mut compressor = Method::RandkEf.compressor(kept);
        let mut order: Vec<u32> = (0..length as u32).collect();
        let (mut rng, mut plain_rng) = (stream(3), stream(3));
        for _ in 0..5 {
            compressor.compress(&input, &mut rng, &mut message);
            select_front(&mut plain_rng, &mut order, kept);
            assert_eq!(message.indices, order[..kept]);
        }
    }
}

#[test]
fn long_vectors_take_the_sampled_threshold() {
    let (mut selector, mut chosen) = (Selector::new(), Vec::new());
    for (seed, length, kept) in [
        (1, 5000, 50),
        (2, 20_000, 20),
        (3, 20_000, 19_999),
        (4, 9000, 1),
    ] {
        let mut values = normals(length, seed);
        selector.select(&values, kept, &mut chosen);
        assert_eq!(chosen, by_sorting(&values, kept));
        // Mostly zeros, and a scale at which the last threshold is useless.
        for (index, value) in values.iter_mut().enumerate() {
            *value *= if index % 97 == 0 { 1e-6 } else { 0.0 };
        }
        selector.select(&values, kept, &mut chosen);
        assert_eq!(chosen, by_sorting(&values, kept));
    }
}

#[test]
fn few_entries_are_selected_by_block_maxima() {
    let (mut selector, mut chosen) = (Selector::new(), Vec::new());
    let shapes: [fn(f64) -> f64; 7] = [
        |x| x,
        f64::round,
        // Fewer non-zeros than are kept, and non-zeros whose upper 32 bits are zero.
        |x| if x > 3.0 { x } else { 0.0 },
        |x| if x > 2.0 { 1e-320 * x } else { 0.0 },
        |x| 0.0 * x,
        // These differ only in the lower 32 bits.
        |x| 1.5 + 1e-12 * x.abs(),
        |x| if x > 2.8 { f64::NAN } else { x },
    ];
    // The last two keep too many entries for the block maxima.
    for (length, kept) in [
        (512, 1),
        (575, 2),
        (2410, 2),
        (2410, 8),
        (6200, 9),
        (6200, 24),
        (6200, 64),
        (6200, 70),
    ] {
        for shape in shapes {
            let mut values: Vec<f64> = normals(length, 1).into_iter().map(shape).collect();
            for last in [0.0, f64::NEG_INFINITY] {
                values[length - 1] = last;
                selector.select(&values, kept, &mut chosen);
                assert_eq!(chosen, by_sorting(&values, kept));
            }
        }
    }
}

#[test]
fn bits_on_the_wire() {
    let input = normals(1000, 1);
    for (method, bits) in [
        (Method::TopkEf, 420),
        (Method::Dense, 32_000),
        (Method::DenseNonZeros, 42_000),
        (Method::RandkEf, 384),
        (Method::CyclicEf, 384),
        (Method::OnebitEf, 1064),
    ] {
        let mut message = Message::default();
        method
            .compressor(10)
            .compress(&input, &mut stream(3), &mut message);
        assert_eq!(message.bits, bits, "{method:?}");
    }
    // One entry at the only level: 32 + ⌈log₂ 1000 + 1.44 + 1⌉; four at one of seven: 32 + 4 · 4.
    let mut single = vec![0.0; 1000];
    single[7] = -3.0;
    for (method, input, bits) in [
        (Method::Qsgd1, single, 45),
        (Method::Qsgd7, vec![1.0; 4], 48),
    ] {
        let mut message = Message::default();
        method
            .compressor(1)
            .compress(&input, &mut stream(3), &mut message);
        assert_eq!(message.bits, bits, "{method:?}");
    }
    let (mut warm, mut message) = (TopK::warming_up(10, 2), Message::default());
    let kept = [250, 250, 62, 62, 15, 15, 10, 10, 10].map(|_| {
        warm.compress(&input, &mut stream(3), &mut message);
        message.indices.len()
    });
    assert_eq!(kept, [250, 250, 62, 62, 15, 15, 10, 10, 10]);
}

#[test]
fn quantisers_do_what_their_plain_versions_do() {
    let input = normals(203, 4);
    let sent = |method: Method| {
        let (mut message, mut sent) = (Message::default(), vec![0.0; input.len()]);
        method
            .compressor(1)
            .compress(&input, &mut stream(3), &mut message);
        message.add_to(1.0, &input, &mut sent);
        sent
    };
    let (unit, mut rng) = (norm(&input) / 7.0, stream(3));
    for (sent, value) in sent(Method::Qsgd7).into_iter().zip(&input) {
        let draw = f64::from(rng.next_u32()) / 4_294_967_296.0;
        let level = (value.abs() / unit + draw).floor();
        assert_close(sent, (unit * level).copysign(*value), 1e-14);
    }
    for (sent, value) in sent(Method::OnebitEf).into_iter().zip(&input) {
        let alike = || input.iter().filter(|x| (**x < 0.0) == (*value < 0.0));
        assert_close(sent, alike().sum::<f64>() / alike().count() as f64, 1e-14);
    }
}

#[test]
fn what_is_sent_at_random_has_no_bias() {
    let input = normals(20, 2);
    for method in [Method::RandkUnbiased, Method::Qsgd1, Method::Qsgd7] {
        let (mut rng, mut message) = (stream(9), Message::default());
        let mut compressor = method.compressor(7);
        let (mut sum, mut squares, draws) = (vec![0.0; 20], vec![0.0; 20], 40_000.0);
        for _ in 0..40_000 {
            compressor.compress(&input, &mut rng, &mut message);
            let mut sent = vec![0.0; 20];
            message.add_to(1.0, &input, &mut sent);
            axpy(1.0, &sent, &mut sum);
            squares
                .iter_mut()
                .zip(&sent)
                .for_each(|(sum, x)| *sum += x * x);
        }
        for ((sum, squares), input) in sum.iter().zip(&squares).zip(&input) {
            let mean = sum / draws;
            let error = ((squares / draws - mean * mean) / draws).sqrt();
            assert!((mean - input).abs() <= 5.0 * error + 1e-12, "{method:?}");
        }
    }
    let (mut message, mut sent) = (Message::default(), vec![0.0; 20]);
    Method::OnebitEf
        .compressor(1)
        .compress(&input, &mut stream(1), &mut message);
    message.add_to(1.0, &input, &mut sent);
    assert_close(sent.iter().sum(), input.iter().sum(), 1e-12);
    sent.sort_by(f64::total_cmp);
    sent.dedup();
    assert_eq!(sent.len(), 2);
}

/// The gradient over all rows, times 2 and added to 1, against differences of the value.
fn check(model: &mut impl Gradients, rows: u32, at: &[f64], value: &mut dyn FnMut(&[f64]) -> f64) {
    let mut gradient = vec![1.0; at.len()];
    model.add_gradient(at, &(0..rows).collect::<Vec<_>>(), 2.0, &mut gradient);
    model.add_regulariser(at, 2.0, &mut gradient);
    for (index, found) in gradient.iter().enumerate() {
        let mut moved = at.to_vec();
        moved[index] += 1e-6;
        let above = value(&moved);
        moved[index] -= 2e-6;
        assert_close((found - 1.0) / 2.0, (above - value(&moved)) / 2e-6, 1e-7);
    }
}

#[test]
fn gradients_are_the_derivatives_of_values() {
    let (features, labels) = text_like(40, 30, 9.0, &mut stream(1));
    let text = SparseLogistic { features, labels };
    check(&mut &text, 30, &normals(40, 11), &mut |x| text.value(x));
    let minimum = text.value(&text.minimiser());
    let near = (0..200).map(|seed| text.value(&normals(40, seed)));
    assert!(near.fold(f64::INFINITY, f64::min) > minimum);

    let matrix = normals(20 * 7, 4);
    let plain = |x: &[f64]| {
        let margins = matrix
            .chunks_exact(7)
            .map(|row| row.iter().zip(x).map(|(a, x)| a * x).sum());
        let losses = margins.map(|z: f64| libm::log1p(libm::exp(-z)));
        losses.sum::<f64>() / 20.0 + x.iter().map(|x| 0.01 * x * x / (1.0 + x * x)).sum::<f64>()
    };
    let mut nonconvex = Nonconvex::new(matrix.clone(), 7);
    check(&mut nonconvex, 20, &normals(7, 11), &mut |x| plain(x));
    let (mut gradient, at) = (vec![0.0; 7], normals(7, 12));
    nonconvex.add_gradient(&at, &(0..20).collect::<Vec<_>>(), 1.0, &mut gradient);
    let square = nonconvex.squared_gradient(&at, &mut Vec::new());
    assert_close(square.sqrt(), norm(&gradient), 1e-12);

    let rows = Labelled {
        width: 6,
        inputs: normals(67 * 6, 3),
        classes: (0..67).map(|row| row % 10).collect(),
    };
    let mut network = NetworkModel::<f64>::new(&rows, 5);
    let (mut twin, at) = (network.clone(), normals(6 * 5 + 5 + 5 * 10 + 10, 5));
    check(&mut network, 67, &at, &mut |x| twin.measure(x).0);

    let mut clipped = Clipped::new(&text, 0.01);
    let mut gradient = vec![0.0; 40];
    clipped.add_gradient(&normals(40, 11), &[3], 2.0, &mut gradient);
    assert_close(norm(&gradient), 0.02, 1e-12);
}
