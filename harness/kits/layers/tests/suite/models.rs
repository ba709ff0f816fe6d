use kit_layers::{ConvNet, Transformer};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::workloads::{RACE, Workload};
use crate::{noise, widen};

const ODD: [&str; 2] = ["transformer-odd", "convnet-odd"];

fn dot(a: &[f32], b: &[f32]) -> f64 {
    widen(a).iter().zip(widen(b)).map(|(a, b)| a * b).sum()
}

fn bits(values: &[f32]) -> Vec<u32> {
    values.iter().map(|x| x.to_bits()).collect()
}

/// `reproduce/benchmarks/peers/networks/reference.py` prints the table.
#[test]
fn losses_and_gradients_match_pytorch() {
    for name in RACE.into_iter().chain(ODD) {
        let mut workload = Workload::named(name);
        let parameters = workload.parameters();
        let mut gradient = vec![f32::NAN; parameters.len()];
        let loss = workload.gradient(&parameters, &mut gradient);
        assert_eq!(loss.to_bits(), workload.loss(&parameters).to_bits());
        let rows: Vec<Vec<&str>> = (include_str!("pytorch.csv").lines())
            .map(|line| line.split(',').collect::<Vec<_>>())
            .filter(|row| row[0] == name)
            .collect();
        assert_eq!(rows.len(), workload.tensors().len());
        for (row, tensor) in rows.iter().zip(workload.tensors()) {
            let shape: Vec<String> = tensor.shape.iter().map(usize::to_string).collect();
            assert_eq!([row[2], row[3]], [&tensor.name, &shape.join("x")]);
            let [expected, norm, projection] = [1, 4, 5].map(|at| row[at].parse::<f64>().unwrap());
            assert!((loss - expected).abs() < 1e-6, "{name}: loss {loss}");
            let gradient = &gradient[tensor.range.clone()];
            let errors = [
                dot(gradient, gradient).sqrt() - norm,
                dot(gradient, &noise(4, gradient.len())) - projection,
            ];
            assert!(
                errors.iter().all(|error| error.abs() < 1e-5 * norm),
                "{row:?}: {errors:?}"
            );
        }
    }
}

#[test]
fn the_race_models_have_the_documented_sizes() {
    let sizes = RACE.map(|name| Workload::named(name).parameters().len());
    assert_eq!(sizes, [29_792, 108_736, 6_274, 24_058]);
}

#[test]
fn initial_parameters_have_the_documented_deviations() {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let (transformer, convnet) = (
        Transformer::new(79, 64, 1, 4, 8),
        ConvNet::new([8, 4, 4], &[64], 40),
    );
    let deviations = [
        0.125, 1.0, 0.125, 0.125, 0.125, 0.0625, 1.0, 0.125, 0.031_25, 1.0, 0.0625,
    ];
    let models = [
        (
            transformer.tensors(),
            transformer.initial(rng),
            &deviations[..],
        ),
        (
            convnet.tensors(),
            convnet.initial(rng),
            &[1.0 / 6.0, 1.0, 0.0, 0.125, 0.0],
        ),
    ];
    for (tensors, parameters, deviations) in models {
        assert_eq!(tensors.len(), deviations.len());
        for (tensor, expected) in tensors.iter().zip(deviations) {
            let values = &parameters[tensor.range.clone()];
            let count = values.len() as f64;
            let error = (dot(values, values) / count).sqrt() - expected;
            // Four standard errors.
            assert!(
                error.abs() <= 4.0 * expected / (2.0 * count).sqrt(),
                "{}",
                tensor.name
            );
        }
    }
}

#[test]
fn divergence_gives_nan_and_leaves_no_trace() {
    for name in ODD {
        let mut workload = Workload::named(name);
        let parameters = workload.parameters();
        let (mut expected, mut gradient) = (parameters.clone(), parameters.clone());
        workload.gradient(&parameters, &mut expected);
        let mut cases = vec![parameters.iter().map(|x| x * 1e30).collect::<Vec<_>>()];
        for tensor in workload.tensors() {
            for value in [f32::NAN, f32::INFINITY, f32::NEG_INFINITY] {
                let mut broken = parameters.clone();
                broken[tensor.range.start] = value;
                cases.push(broken);
            }
        }
        for (index, broken) in cases.iter().enumerate() {
            let loss = workload.gradient(broken, &mut gradient);
            // Normalisation can turn an overflow into zeros.
            if index > 0 {
                assert!(loss.is_nan() && workload.loss(broken).is_nan());
                assert!(gradient.iter().all(|x| x.to_bits() == f32::NAN.to_bits()));
            }
            workload.gradient(&parameters, &mut gradient);
            assert_eq!(bits(&gradient), bits(&expected));
        }
    }
}

#[test]
fn a_transformer_loss_is_the_mean_over_rows() {
    let mut model = Transformer::new(7, 4, 1, 1, 3);
    let parameters = noise(1, model.parameters());
    let tokens: Vec<u8> = (0..35 * 4)
        .map(|index| (index * index / 3 % 7) as u8)
        .collect();
    let sum: f64 = tokens
        .chunks(4)
        .map(|row| model.loss(&parameters, row))
        .sum();
    assert!((model.loss(&parameters, &tokens) - sum / 35.0).abs() < 1e-12);
}

#[test]
fn a_convnet_does_not_depend_on_earlier_batches() {
    let fresh = ConvNet::new([2, 5, 4], &[3, 4], 3);
    let (parameters, mut used) = (noise(1, fresh.parameters()), fresh.clone());
    for examples in [40, 1, 17, 50] {
        let (images, labels) = (noise(2, examples * 40), vec![1; examples]);
        let [found, expected] = [&mut used, &mut fresh.clone()].map(|model| {
            let mut gradient = parameters.clone();
            let loss = model.gradient(&parameters, &images, &labels, &mut gradient);
            assert!(loss.is_finite());
            (loss.to_bits(), bits(&gradient))
        });
        assert_eq!(found, expected);
    }
}

#[test]
#[should_panic(expected = "outside the vocabulary")]
fn a_transformer_refuses_unknown_tokens() {
    let mut model = Transformer::new(7, 4, 1, 1, 1);
    model.loss(&noise(1, model.parameters()), &[0, 7]);
}
