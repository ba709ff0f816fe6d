//! Tests against closed forms, reference values and naive implementations.

mod measurements;
mod reference;

use co3_compression::PAPER;
use co3_compression::co3::{Co3, Design};
use co3_compression::laws::Family;
use co3_compression::quantise::{
    MAGNITUDES, code_lengths, count_symbols, entropy, expected_symbols, levels, mean_length,
    nearest, relative_error, scale,
};
use co3_compression::sketch::Sketch;
use harness_numerics::normal::normal_vector;
use harness_testkit::one::refuses_nonsense;
use harness_testkit::statrs::distribution::{ContinuousCDF, Normal};
use harness_testkit::statrs::function::gamma::gamma_lr;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

#[track_caller]
fn near(found: f64, expected: f64, tolerance: f64) {
    let error = (found - expected).abs();
    assert!(error <= tolerance, "{found} is not {expected}");
}

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(7)
}

fn four_bits(family: Family, power: f64) -> [f64; 6] {
    levels(MAGNITUDES, scale(&family.law(power, 1.0)))
}

// ── Distributions ────────────────────────────────────────────────────────────────────────────────

#[test]
fn two_moments_fit_a_law() {
    let entries = [0.3, -1.2, 0.05, 2.0, -0.4, 0.0, 0.0, 0.7];
    let distribution = Family::Gennorm.fit(&entries).expect("they differ");
    near(distribution.power, 1.453_539_2, 1e-6);
    near(distribution.scale, 1.148_767_2, 1e-6);
    near(scale(&distribution), 1.072_324, 1e-6);
    let levels = levels(MAGNITUDES, scale(&distribution));
    let rounded = entries.map(|x| nearest(&levels, x));
    let expected = [
        0.466_277, -1.398_83, 0.0, 1.865_107, -0.466_277, 0.0, 0.0, 0.932_554,
    ];
    for (found, expected) in rounded.into_iter().zip(expected) {
        near(found, expected, 1e-5);
    }
    for alike in [&[][..], &[0.0], &[0.0, -0.0], &[0.1; 5]] {
        assert_eq!(Family::Gennorm.fit(alike), None);
    }
}

#[test]
fn probabilities_and_quantiles_are_those_of_known_laws() {
    for power in [0.2, 0.5, 1.0, 3.0, 5.0] {
        for size in [0.01, 0.3, 1.0, 2.5, 40.0] {
            let argument = libm::pow(size / 0.7, power);
            let [found, _] = Family::Gennorm.law(power, 0.7).up_to(size);
            near(found, gamma_lr(1.0 / power, argument), 1e-12);
            let [found, _] = Family::Weibull.law(power, 0.7).up_to(size);
            near(found, -libm::expm1(-argument), 1e-12);
        }
    }
    let normal = Family::Normal.law(2.0, libm::sqrt(2.0));
    let probabilities = [1e-5, 0.1, 0.4999, 0.5, 0.7, 0.999];
    let found = normal.quantiles(probabilities);
    for (found, p) in found.into_iter().zip(probabilities) {
        near(found, Normal::standard().inverse_cdf(p), 1e-3);
    }
    // A distribution's own quantiles are at distance 0 from it.
    let count = 1001;
    let midpoints = (0..count).map(|i| (f64::from(i) + 0.5) / f64::from(count));
    assert!(normal.distance(&normal.quantiles(midpoints)) < 1e-12);
}

#[test]
fn levels_of_least_error_have_their_golden_values() {
    // Mean square 1.
    let distribution = Family::Weibull.law(1.0, libm::sqrt(0.5));
    let expected = [
        &[0.419_756, 1.833_969][..],
        &[0.233_401, 0.832_962, 1.672_473, 3.086_687],
    ];
    for expected in expected {
        for (found, expected) in distribution.lloyd_max(expected.len()).iter().zip(expected) {
            near(*found, *expected, 1e-5);
        }
    }
}

// ── 4-bit numbers and their code ─────────────────────────────────────────────────────────────────

#[test]
fn the_authors_scale_is_nearly_the_best() {
    let cases = [
        (0.4, 0.01011, 0.0124, 0.1049),
        (0.5, 0.05375, 0.0527, 0.0814),
        (0.7, 0.24360, 0.2386, 0.0546),
        (1.0, 0.65000, 0.6515, 0.0363),
        (1.5, 1.28125, 1.292, 0.0246),
        (2.0, 1.76000, 1.751, 0.0199),
    ];
    for (power, expected, best, min_error) in cases {
        let distribution = Family::Gennorm.law(power, 1.0);
        near(scale(&distribution), expected, 1e-5);
        let entries =
            distribution.quantiles((0..200_000).map(|i| (f64::from(i) + 0.5) / 200_000.0));
        let error = |scale| {
            let levels = levels(MAGNITUDES, scale);
            relative_error(&entries, |x| nearest(&levels, x))
        };
        near(error(best) / min_error, 1.0, 0.01);
        assert!(
            error(scale(&distribution)) < 1.06 * error(best),
            "β = {power}"
        );
        assert!(error(best) < error(0.8 * best).min(error(1.25 * best)));
    }
}

#[test]
fn rounding_gives_the_nearest_number_and_keeps_it() {
    let levels = four_bits(Family::Gennorm, 1.0);
    for x in normal_vector(&mut seeded_rng(), 3.0, 1000) {
        let both = levels.iter().flat_map(|level| [*level, -level]);
        let min_error = both.map(|q| (x - q).abs()).fold(f64::INFINITY, f64::min);
        let rounded = nearest(&levels, x);
        near((x - rounded).abs(), min_error, 1e-15);
        assert_eq!(nearest(&levels, rounded).to_bits(), rounded.to_bits());
    }
}

#[test]
fn symbols_of_the_laplace_law_have_their_golden_values() {
    let fractions = expected_symbols(
        &four_bits(Family::Laplace, 1.0),
        &Family::Laplace.law(1.0, 1.0),
    );
    let expected = [0.31929, 0.18265, 0.08463, 0.03922, 0.02318, 0.01068];
    for (index, expected) in expected.into_iter().enumerate() {
        near(fractions[5 + index], expected, 1e-5);
        near(fractions[5 - index], expected, 1e-5);
    }
    near(entropy(&fractions), 2.7831, 1e-4);
    near(
        mean_length(&fractions, &code_lengths(&fractions)),
        2.8429,
        1e-4,
    );
}

#[test]
fn messages_can_be_read() {
    let levels = four_bits(Family::Gennorm, 0.8);
    let message = normal_vector(&mut seeded_rng(), 1.0, 500)
        .into_iter()
        .map(|x| nearest(&levels, x));
    let message: Vec<f64> = message.collect();
    let mut counts = [0.0; 11];
    count_symbols(&levels, &message, &mut counts);
    let lengths = code_lengths(&counts);
    let mean = mean_length(&counts, &lengths);
    assert!((entropy(&counts)..entropy(&counts) + 1.0).contains(&mean));
    let kraft = lengths.iter().map(|length| libm::exp2(-f64::from(*length)));
    near(kraft.sum(), 1.0, 1e-15);

    // Build the canonical Huffman code: words in order of length, each the previous one plus 1.
    let mut order: Vec<usize> = (0..lengths.len()).collect();
    order.sort_by_key(|symbol| lengths[*symbol]);
    let (mut words, mut next, mut last) = (vec![String::new(); 11], 0_u32, 0);
    for symbol in order {
        next <<= lengths[symbol] - last;
        last = lengths[symbol];
        words[symbol] = format!("{next:0width$b}", width = last as usize);
        next += 1;
    }
    let number = |symbol: usize| match symbol {
        5.. => levels[symbol - 5],
        _ => -levels[5 - symbol],
    };
    let word = |x: &f64| (0..11).find(|symbol| (number(*symbol) - x).abs() < 1e-12);
    let sent: String = message
        .iter()
        .map(|x| words[word(x).unwrap()].as_str())
        .collect();
    near(sent.len() as f64 / 500.0, mean, 1e-12);
    let (mut read, mut rest) = (Vec::new(), sent.as_str());
    while let Some(symbol) = words.iter().position(|word| rest.starts_with(word)) {
        read.push(number(symbol));
        rest = &rest[words[symbol].len()..];
        if rest.is_empty() {
            break;
        }
    }
    assert_eq!(read, message);
}

// ── The exchange ─────────────────────────────────────────────────────────────────────────────────

/// Returns the sum of one client's messages and its residual after each step, for a single tensor.
fn follow(memory: f64, gradients: &[f64], size: usize) -> (Vec<f64>, Vec<Vec<f64>>) {
    let mut co3 = Co3::new(Design::Shared, memory, 1, &[size]);
    let (mut sent, mut total, mut errors) = (vec![0.0; size], vec![0.0; size], Vec::new());
    for (step, gradient) in gradients.chunks_exact(size).enumerate() {
        co3.exchange(gradient, &mut sent);
        total
            .iter_mut()
            .zip(&sent)
            .for_each(|(total, q)| *total += q);
        errors.push(co3.errors.clone());
        if step % 7 == 6 {
            co3.end_epoch();
        }
    }
    (total, errors)
}

#[test]
fn what_is_sent_is_the_gradients_less_the_errors_that_were_forgotten() {
    let (size, steps) = (20, 50);
    let gradients = normal_vector(&mut seeded_rng(), 1.0, size * steps);
    for memory in [0.0, 0.7, 1.0] {
        let (sent, errors) = follow(memory, &gradients, size);
        for index in 0..size {
            let all: f64 = gradients.iter().skip(index).step_by(size).sum();
            let forgotten: f64 = errors[..steps - 1]
                .iter()
                .map(|e| (1.0 - memory) * e[index])
                .sum();
            near(
                sent[index],
                all - forgotten - errors[steps - 1][index],
                1e-12,
            );
        }
    }
}

#[test]
fn small_gradients_need_memory() {
    // Scale 1, g = 0.1.
    let send = |memory: f64, steps: u32| {
        let mut error = 0.0;
        let sent = (0..steps).map(|_| {
            let corrected = 0.1 + memory * error;
            let sent = nearest(&MAGNITUDES, corrected);
            error = corrected - sent;
            sent
        });
        sent.collect::<Vec<f64>>()
    };
    let mean = |memory| send(memory, 60_000).iter().sum::<f64>() / 60_000.0;
    assert!(mean(0.5) < 1e-12);
    assert_eq!(send(0.7, 4), [0.0, 0.0, 0.0, 0.5]);
    near(mean(0.7), 0.08335, 2e-5);
    near(mean(1.0), 0.1, 1e-5);
}

#[test]
fn a_tensor_without_gradients_sends_nothing() {
    let mut co3 = Co3::new(Design::Own, 1.0, 2, &[3, 2]);
    let mut mean = [f64::NAN; 5];
    for _ in 0..3 {
        co3.exchange(
            &[1.0, -2.0, 0.5, 0.0, 0.0, 0.3, 0.2, 0.1, 0.0, 0.0],
            &mut mean,
        );
        co3.end_epoch();
    }
    assert!(mean[..3].iter().all(|x| x.is_finite() && x.abs() > 0.0));
    assert_eq!(mean[3..].iter().map(|x| x.abs()).sum::<f64>().to_bits(), 0);
}

#[test]
fn a_wide_sketch_tells_every_entry() {
    let entries = normal_vector(&mut seeded_rng(), 1.0, 50);
    let mut seen = entries.clone();
    Sketch::new(50, 1e5, &mut seeded_rng()).pass(&mut seen);
    assert_eq!(seen, entries);
    Sketch::new(50, 3.2, &mut seeded_rng()).pass(&mut seen);
    assert_ne!(seen, entries);
}

#[test]
fn nonsense_is_refused_by_name() {
    let counts = &[0.0, -1.0, 1.5][..];
    let fractions = &[-0.1, 1.1][..];
    refuses_nonsense(
        &PAPER,
        &[
            ("least-width", &[0.0, 1.5, 2000.0]),
            ("most-width", &[0.0, 1.5, 10.0]),
            ("steps", counts),
            ("hidden-layers", &[0.0, 1.5, 9.0]),
            ("hidden-width", &[0.0, 7.0, 9.5]),
            ("clients", &[0.0, 1.5, 351.0]),
            ("memory", fractions),
            ("sketch-bits", &[-1.0, 2.5]),
            ("step-size", &[0.0, -1.0, f64::INFINITY]),
        ],
    );
}
