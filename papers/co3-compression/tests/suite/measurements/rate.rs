//! The stationary gradient on a quadratic with skewed noise.

use co3_compression::PAPER;
use co3_compression::co3::{Co3, Design};
use harness_numerics::kernels::{axpy, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::unit;
use harness_testkit::Cells;
use libm::{log1p, pow};

use super::mean;

#[test]
fn the_level_is_the_mean_squared_gradient_over_the_second_half() {
    let cells = Cells::new(&PAPER);
    let mut rng = cells.stream("instance");
    let curvatures = [(); 100].map(|()| pow(0.3, 1.0 - unit(&mut rng)));
    let start = normal_vector(&mut rng, 1.0, 100);

    // Under SGD, the variance of a coordinate is the fixed point of v = (1 − ηh)²v + η².
    let eta = 1.0 / 9.0;
    let stationary = curvatures.map(|h| pow(eta * h, 2.0) / (1.0 - pow(1.0 - eta * h, 2.0)));

    for method in ["sgd", "co3"] {
        let mut co3 = Co3::new(Design::Shared, 0.7, 1, &[100]);
        let (mut x, mut rng) = (start.clone(), cells.stream("noise"));
        let mut squares = Vec::new();
        for step in 0..81 {
            let mut gradient: Vec<f64> = x.iter().zip(curvatures).map(|(x, h)| h * x).collect();
            squares.push(squared_norm(&gradient) / 100.0);
            for entry in &mut gradient {
                let exponential = -log1p(-unit(&mut rng));
                *entry += exponential - 1.0;
            }

            if method == "co3" {
                if [32, 64].contains(&step) {
                    co3.end_epoch();
                }
                co3.exchange(&gradient.clone(), &mut gradient);
            }
            axpy(-eta, &gradient, &mut x);
        }

        let metrics = cells.run("rate", &format!("steps=81 method={method} memory=0.7"), &[]);
        metrics.assert("level", mean(&squares[40..]));
        metrics.assert("excess", mean(&squares[40..]) / mean(&stationary));
    }
}
