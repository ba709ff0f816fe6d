//! The generator of linear tasks.

use harness_numerics::kernels::{dot, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use libm::{hypot, sqrt};
use mtl_finetuning_feature_reuse::tasks::{Counts, Tasks};

use super::{cells, scaled};

const COUNTS: Counts = Counts {
    dimension: 3000,
    auxiliary: 1600,
    main: 900,
    common: 300,
};

fn two_samples() -> Tasks {
    Tasks::draw(COUNTS, 2, &mut cells().stream("tasks")).expect("the inputs are finite")
}

#[test]
fn teachers_are_unit_vectors_with_random_signs_and_the_declared_overlap() {
    let Tasks {
        auxiliary, main, ..
    } = two_samples();

    for (teacher, features) in [(&auxiliary, 1600), (&main, 900)] {
        let magnitudes: Vec<f64> = teacher
            .iter()
            .map(|x| x.abs())
            .filter(|x| *x > 0.0)
            .collect();
        near(
            &magnitudes,
            &vec![1.0 / sqrt(features as f64); features],
            1e-15,
        );
        // With fair signs, this sum is nearly standard normal.
        assert!(teacher.iter().sum::<f64>().abs() < 3.0);
    }

    let shared = auxiliary
        .iter()
        .zip(&main)
        .filter(|(a, b)| (*a * *b).abs() > 0.0);
    assert_eq!(shared.count(), COUNTS.common);
}

#[test]
fn samples_are_gaussian_directions_on_the_sphere_with_exact_targets() {
    let Tasks { main, samples, .. } = two_samples();
    let d = COUNTS.dimension;
    let gaussian = normal_vector(&mut cells().stream("tasks"), 1.0, 2 * d);

    for ((x, y), z) in samples
        .inputs
        .chunks(d)
        .zip(samples.targets)
        .zip(gaussian.chunks(d))
    {
        near(x, &scaled(z, sqrt(d as f64) / norm(z)), 1e-12);
        near(&[y], &[dot(x, &main)], 1e-12);
    }
}

/// With two inputs, the Hessian 2XᵀX/n has eigenvalues in closed form.
#[test]
fn the_curvature_is_the_largest_eigenvalue_of_the_hessian() {
    let counts = Counts {
        dimension: 2,
        auxiliary: 1,
        main: 1,
        common: 0,
    };
    let samples = Tasks::draw(counts, 5, &mut cells().stream("tasks"))
        .expect("the inputs are finite")
        .samples;

    let (u, v): (Vec<f64>, Vec<f64>) = samples.inputs.chunks(2).map(|x| (x[0], x[1])).unzip();
    let trace = squared_norm(&u) + squared_norm(&v);
    let gap = hypot(squared_norm(&u) - squared_norm(&v), 2.0 * dot(&u, &v));
    near(&[samples.curvature], &[(trace + gap) / 5.0], 1e-8);
}
