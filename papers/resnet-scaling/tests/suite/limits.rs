//! Closed forms of the limits, and how fast networks approach them.

use harness_numerics::normal::fill_inverted;
use resnet_scaling::fast::network::{Activation, Identity, Softplus, Tanh};
use resnet_scaling::problems::noise::{coarsened, noisy_output};
use resnet_scaling::problems::scalar::{Equation, Paths, squared_errors};
use resnet_scaling::problems::smooth::{Coefficients, largest_distance, squared_distance};
use resnet_scaling::problems::system;

use super::{near, seeded_rng};

#[test]
fn closed_forms_in_one_dimension() {
    let paths = Paths::draw(1024, &mut seeded_rng(1));
    // x exp(a Bₜ) and x exp(a B₁ − a²/(2m)) have the same path in them.
    let stratonovich = paths.limit(Equation::of(0.0, 0.0), 8);
    let groups = paths.limit(Equation::of(0.25, 0.0), 8);
    for index in 0..=8 {
        let ratio = groups[index][0][3] / stratonovich[index][0][3];
        near(ratio, libm::exp(-0.49 / 8.0 * index as f64 / 8.0), 1e-12);
        // Where c = 0 the solution is linear in its start.
        near(
            groups[index][1][3],
            groups[8][0][3] / groups[index][0][3],
            1e-12,
        );
    }
}

#[test]
fn the_backward_pass_of_a_scalar_network_is_its_derivative() {
    let paths = Paths::draw(64, &mut seeded_rng(2));
    let layers = paths.network::<Softplus>(16, 1);
    // Move h₁₀ and follow it to the end by the factors' definition.
    let (last, from) = (layers.len() - 1, 10);
    let weight = |layer: usize| {
        // hₖ₊₁ − hₖ = σ(w hₖ) gives w by Newton's method from w = 0.
        let (h, step) = (
            layers[layer][0][0],
            layers[layer + 1][0][0] - layers[layer][0][0],
        );
        (0..50).fold(0.0, |w, _| {
            let s = Softplus::value::<f64>(w * h);
            w - (s - step) / (h * Softplus::slope(s))
        })
    };
    let end =
        |start: f64| (from..last).fold(start, |h, k| h + Softplus::value::<f64>(weight(k) * h));
    let here = layers[from][0][0];
    let difference = (end(here + 1e-5) - end(here - 1e-5)) / 2e-5;
    let product: f64 = layers[from..].iter().map(|layer| layer[1][0]).product();
    near(product, difference, 1e-8);
}

#[test]
fn scalar_networks_approach_the_limit_of_their_group_only() {
    let mut rng = seeded_rng(3);
    let own = |group: usize| Equation::of(1.0 / group as f64, Softplus::CURVATURE);
    let mut sums = [[0.0; 3]; 2];
    for _ in 0..25 {
        let paths = Paths::draw(4096, &mut rng);
        for (depth, sums) in [32, 512].into_iter().zip(&mut sums) {
            let layers = paths.network::<Softplus>(depth, 2);
            for (equation, sum) in [own(2), own(1), Equation::of(0.0, 0.0)]
                .into_iter()
                .zip(sums)
            {
                *sum += squared_errors(&layers, &paths.limit(equation, 512), 2)[0];
            }
        }
    }
    let fall = |equation: usize| (sums[0][equation] / sums[1][equation]).sqrt();
    assert!((3.0..6.0).contains(&fall(0)), "16^½ is 4: {}", fall(0));
    assert!(fall(1) < 2.0 && fall(2) < 2.0, "{} {}", fall(1), fall(2));
}

#[test]
fn a_system_follows_a_plain_loop_and_its_network_the_limit_with_all_terms() {
    let coefficients = system::Coefficients::draw(&mut seeded_rng(4));
    let length: f64 = coefficients.start.iter().map(|x| x * x).sum();
    near(length, 0.36 * 3.0, 1e-12);
    let mut rng = seeded_rng(5);
    let steps = 2048;
    let mut noise = vec![[[0.0; 8]; 8]; steps];
    let mut sums = [[[0.0; 4]; 2]; 2];
    for _ in 0..10 {
        let draws = noise.as_flattened_mut().as_flattened_mut();
        fill_inverted(&mut rng, draws);
        for draw in draws {
            *draw /= (steps as f64).sqrt();
        }
        for joint in [false, true] {
            let states = coefficients.simulate(&noise, joint, 256);
            let [independent, of_joint] = &mut sums;
            let sums = if joint { of_joint } else { independent };
            for (depth, sums) in [16, 256].into_iter().zip(sums) {
                let found = coefficients.squared_errors(&states, depth);
                sums.iter_mut()
                    .zip(found)
                    .for_each(|(sum, found)| *sum += found);
            }
        }
    }
    // Wᴬ of the last paths, entry by entry.
    let end = &coefficients.simulate(&noise, true, 1)[1];
    let mut weight = 0.0;
    for (index, noise) in noise.iter().enumerate() {
        let time = index as f64 / steps as f64;
        let size = 1.0 + 0.5 * libm::sin(2.0 * std::f64::consts::PI * time);
        let moved: f64 = (0..4)
            .map(|l| coefficients.weights[2][1][l] * noise[l][6])
            .sum();
        weight += size * moved - weight / steps as f64;
    }
    near(end.weights[2][1][6], weight, 1e-12);
    for (joint, sums) in sums.iter().enumerate() {
        let fall = |equation: usize| (sums[0][equation] / sums[1][equation]).sqrt();
        assert!((2.0..8.0).contains(&fall(0)), "16^½ is 4: {}", fall(0));
        assert!(fall(2) < 2.0 && fall(3) < 2.5, "{sums:?}");
        // Without joint noise there are no cross terms to leave out.
        let uncrossed = sums[1][1] / sums[1][0];
        assert!(if joint == 0 {
            (uncrossed - 1.0).abs() < 1e-12
        } else {
            uncrossed > 1.2
        });
    }
}

#[test]
fn ordinary_equations_have_their_closed_forms() {
    let mut constant = Coefficients::draw(3, &mut seeded_rng(6));
    constant.matrices[1].fill(0.0);
    constant.vectors = [vec![0.0; 3], vec![0.0; 3]];
    // exp(M₀) x by its series.
    let (mut term, mut sum) = (constant.start.clone(), constant.start.clone());
    for order in 1..40 {
        let rows = constant.matrices[0].chunks_exact(3);
        let product = rows.map(|row| row.iter().zip(&term).map(|(a, x)| a * x).sum::<f64>());
        term = product.map(|x| x / f64::from(order)).collect();
        sum.iter_mut()
            .zip(&term)
            .for_each(|(sum, term)| *sum += term);
    }
    let path = constant.ordinary::<Identity>(256);
    near(squared_distance(&path[3 * 256..], &sum).sqrt(), 0.0, 1e-9);
    // H′ = tanh(a H) has sinh(a Hₜ) = sinh(a x) e^(a t).
    let single = Coefficients {
        matrices: [vec![0.8], vec![0.0]],
        vectors: [vec![0.0], vec![0.0]],
        start: vec![0.5],
    };
    let end = single.ordinary::<Tanh>(256)[256];
    near(
        libm::sinh(0.8 * end),
        libm::sinh(0.4) * libm::exp(0.8),
        1e-9,
    );
}

#[test]
fn smooth_networks_are_eulers_method() {
    let coefficients = Coefficients::draw(5, &mut seeded_rng(7));
    let path = coefficients.ordinary::<Tanh>(1024);
    let error =
        |depth: usize| largest_distance(&coefficients.network::<Tanh>([1.0, 0.0], depth), &path, 5);
    let ratio = error(256) / error(512);
    assert!((ratio - 2.0).abs() < 0.05, "order 1: {ratio}");
}

#[test]
fn noise_in_the_weights_has_the_exact_second_moment() {
    // For linear layers E‖h_L − x‖² = ‖x‖² ((1 + d s²)ᴸ − 1), s² the variance of an entry.
    let mut still = Coefficients::draw(3, &mut seeded_rng(8));
    for part in still.matrices.iter_mut().chain(&mut still.vectors) {
        part.fill(0.0);
    }
    still.start = vec![4e-3, -2e-3, 3e-3];
    let square: f64 = still.start.iter().map(|x| x * x).sum();
    let mut rng = seeded_rng(9);
    let mut motions = vec![0.0; 64 * 9];
    let mut sum = 0.0;
    for _ in 0..4000 {
        fill_inverted(&mut rng, &mut motions);
        let output = noisy_output(&still, 0.0, &coarsened(&motions, 9, 2, 0.5 / 8.0));
        sum += squared_distance(&output, &still.start) / 4000.0;
    }
    let exact = square * (libm::pow(1.0 + 0.75 / 32.0, 32.0) - 1.0);
    near(sum / exact, 1.0, 0.1);
}

#[test]
fn a_diverged_layer_makes_the_distance_from_the_limit_nan() {
    let distance = largest_distance(&[0.0, f64::NAN, 1.0], &[0.0; 3], 1);
    assert!(distance.is_nan());
}
