//! The runner `figure-8`, against a network in double precision that handles one unit at a time.

use harness_numerics::random::shuffle;
use kit_optimisers::Nesterov;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use super::images::{CLASSES, Images, Mnist, PIXELS, Score};
use super::normalised::{Layer, WIDTH};

/// Returns the values and derivatives of tanh or sign units. With `rng`, a fifth of their inputs are
/// dropped. The draws come in groups of 16 examples, unit by unit.
fn activate(codes: &[f64], is_sign: bool, rng: Option<&mut ChaCha8Rng>) -> [Vec<f64>; 2] {
    let mut factors = vec![1.0; codes.len()];
    if let Some(rng) = rng {
        let mut bytes = vec![0; 2 * 208 * WIDTH];
        rng.fill_bytes(&mut bytes);
        for (index, factor) in factors.iter_mut().enumerate() {
            let (row, unit) = (index / WIDTH, index % WIDTH);
            let draw = bytes.as_chunks().0[(row / 16 * WIDTH + unit) * 16 + row % 16];
            *factor = f64::from(f64::from(u16::from_le_bytes(draw)) / 65_536.0 >= 0.2) / 0.8;
        }
    }

    let unit = |(z, factor): (&f64, f64)| {
        let smooth = libm::tanh(factor * z);
        let sign = 2.0 * f64::from(smooth > 0.0) - 1.0;
        let value = if is_sign { sign } else { smooth };
        (value, factor * (1.0 - smooth * smooth))
    };
    let units: (Vec<f64>, Vec<f64>) = codes.iter().zip(factors).map(unit).unzip();
    units.into()
}

fn improve_codes(
    codes: &mut [f64],
    is_sign: bool,
    step_size: f64,
    rng: &mut ChaCha8Rng,
    mut gradient: impl FnMut(&[f64]) -> Vec<f64>,
) {
    let mut nesterov = Nesterov::new(codes);
    for _ in 0..10 {
        let [values, derivatives] = activate(codes, is_sign, Some(rng));
        let pairs = gradient(&values).into_iter().zip(derivatives);
        let gradient: Vec<f64> = pairs.map(|(g, derivative)| g * derivative).collect();
        nesterov.step(step_size, 0.9, codes, &gradient);
    }
}

fn update(layers: &mut [Layer; 3], trains_first: bool, batch: &Images<f64>, rng: &mut ChaCha8Rng) {
    let [first, second, output] = layers;
    let mut z1 = first.forward(&batch.inputs, true);
    let mut z2 = second.forward(&activate(&z1, true, Some(rng))[0], true);

    // The released code has the step size 0.3, and divides the cross-entropy by μ = 0.003.
    improve_codes(&mut z2, false, 0.3 / 0.003, rng, |x| {
        output.cross_entropy(x, &batch.classes)
    });
    if trains_first {
        improve_codes(&mut z1, true, 0.3, rng, |x| second.squared_error(x, &z2));
        first.squared_error(&batch.inputs, &z1);
    }
    output.cross_entropy(&activate(&z2, false, Some(rng))[0], &batch.classes);
    second.squared_error(&activate(&z1, true, Some(rng))[0], &z2);

    for layer in layers {
        layer.step("adam");
    }
}

fn score([first, second, output]: &mut [Layer; 3], images: &Images<f64>) -> Score {
    let z1 = first.forward(&images.inputs, false);
    let z2 = second.forward(&activate(&z1, true, None)[0], false);
    let logits = output.forward(&activate(&z2, false, None)[0], false);
    Score::of(&logits, &images.classes)
}

#[test]
fn the_binary_network_trains_on_all_training_images_and_halves_its_step_size() {
    // Three batches per epoch. Longer runs amplify rounding errors, because they flip signs.
    let mut mnist = Mnist::with_rows(700);
    mnist.cells = mnist.cells.with_tolerance(1e-4, 0.0);
    let test_images = mnist.select(&(600..700).collect::<Vec<_>>());

    for derivative in ["tanh", "zero"] {
        let axes = format!("sign-derivative={derivative} width={WIDTH} step-size=0.01");
        let metrics = mnist.cells.run("figure-8", &axes, &[1, 8, 9]);

        let rng = &mut mnist.cells.stream("weights");
        let mut layers = [
            Layer::new(PIXELS, WIDTH, true, rng),
            Layer::new(WIDTH, WIDTH, true, rng),
            Layer::new(WIDTH, CLASSES, false, rng),
        ];
        let [order_rng, dropout_rng] =
            &mut ["order", "dropout"].map(|name| mnist.cells.stream(name));
        let mut order: Vec<u32> = (0..600).collect();
        for epoch in 1..=9 {
            for layer in &mut layers {
                layer.set_adam_step_size(if epoch <= 8 { 0.01 } else { 0.005 });
            }
            shuffle(order_rng, &mut order);
            for batch in order.chunks(200) {
                update(
                    &mut layers,
                    derivative == "tanh",
                    &mnist.select(batch),
                    dropout_rng,
                );
            }

            if matches!(epoch, 1 | 8 | 9) {
                let score = score(&mut layers, &test_images);
                metrics.assert_at(epoch, "loss", score.loss);
                metrics.assert_at(epoch, "error", 1.0 - score.accuracy);
            }
        }
        let accuracy = score(&mut layers, &mnist.select(&order)).accuracy;
        metrics.assert("training-error", 1.0 - accuracy);
    }
}
