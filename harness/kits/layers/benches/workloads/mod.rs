//! Models with parameters and a batch that `reproduce/benchmarks/peers/networks` can reproduce.

#![allow(
    dead_code,
    reason = "benchmarks, tests and the example each use a part"
)]

use harness_numerics::kernels::vectorised_call;
use kit_layers::{ConvNet, Kind, Tensor, Transformer};

/// The workloads of the `networks` race.
pub(crate) const RACE: [&str; 4] = [
    "transformer-quick",
    "transformer-full",
    "convnet-quick",
    "convnet-full",
];

/// Returns numbers in [−1, 1) from the `SplitMix64` generator.
pub(crate) fn noise(seed: u64, count: usize) -> Vec<f32> {
    let value = |index: u64| {
        let z = ((seed << 32) + index + 1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
        let z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        (z >> 40) as f32 / 8_388_608.0 - 1.0
    };
    (0..count as u64).map(value).collect()
}

fn integers(count: usize, bound: usize) -> Vec<u8> {
    let integer = |x: f32| ((f64::from(x) + 1.0) * 0.5 * bound as f64) as u8;
    noise(2, count).into_iter().map(integer).collect()
}

/// A model and a batch.
pub(crate) enum Workload {
    /// Tokens and their number of rows.
    Text(Box<Transformer>, Vec<u8>, usize),
    /// Images and labels.
    Images(Box<ConvNet>, Vec<f32>, Vec<u8>),
}

impl Workload {
    pub(crate) fn named(name: &str) -> Self {
        let text = |vocabulary, width, layers, heads, context: usize, batch: usize| {
            let model = Transformer::new(vocabulary, width, layers, heads, context);
            Self::Text(
                Box::new(model),
                integers(batch * (context + 1), vocabulary),
                batch,
            )
        };
        let images = |image: [usize; 3], channels: &[usize], classes, batch| {
            let pixels = noise(3, batch * image.iter().product::<usize>());
            let model = ConvNet::new(image, channels, classes);
            Self::Images(Box::new(model), pixels, integers(batch, classes))
        };
        match name {
            "transformer-quick" => text(79, 32, 2, 2, 32, 16),
            "transformer-full" => text(79, 64, 2, 4, 32, 32),
            "transformer-odd" => text(11, 18, 3, 3, 13, 19),
            "convnet-quick" => images([1, 14, 14], &[8, 16, 32], 10, 32),
            "convnet-full" => images([1, 14, 14], &[16, 32, 64], 10, 32),
            "convnet-odd" => images([3, 9, 11], &[5, 7, 19], 3, 21),
            _ => panic!("unknown workload `{name}`; expected one of {RACE:?}"),
        }
    }

    pub(crate) fn tensors(&self) -> &[Tensor] {
        match self {
            Self::Text(model, ..) => model.tensors(),
            Self::Images(model, ..) => model.tensors(),
        }
    }

    /// Returns the nominal floating-point operations of a gradient.
    pub(crate) fn flops(&self) -> f64 {
        match self {
            Self::Text(model, _, rows) => model.flops() * *rows as f64,
            Self::Images(model, _, labels) => model.flops() * labels.len() as f64,
        }
    }

    /// Returns parameters of a realistic size, with no gain at 1 and no bias at 0.
    pub(crate) fn parameters(&self) -> Vec<f32> {
        let tensors = self.tensors();
        let mut parameters = noise(1, tensors.iter().map(|tensor| tensor.range.len()).sum());
        for tensor in tensors {
            let inputs = tensor.shape[1..].iter().product::<usize>() as f32;
            for x in &mut parameters[tensor.range.clone()] {
                *x = match tensor.kind {
                    Kind::Gain => 1.0 + *x / 4.0,
                    Kind::Bias | Kind::Embedding => *x / 4.0,
                    _ => 2.0 * *x / inputs.sqrt(),
                };
            }
        }
        parameters
    }

    pub(crate) fn loss(&mut self, parameters: &[f32]) -> f64 {
        match self {
            Self::Text(model, tokens, _) => model.loss(parameters, tokens),
            Self::Images(model, images, labels) => model.loss(parameters, images, labels),
        }
    }

    pub(crate) fn gradient(&mut self, parameters: &[f32], out: &mut [f32]) -> f64 {
        match self {
            Self::Text(model, tokens, _) => model.gradient(parameters, tokens, out),
            Self::Images(model, images, labels) => model.gradient(parameters, images, labels, out),
        }
    }
}

/// Adam on one batch, with PyTorch's defaults and a rate of 10⁻⁴.
pub(crate) struct Training {
    workload: Workload,
    parameters: Vec<f32>,
    gradient: Vec<f32>,
    moments: [Vec<f32>; 2],
    /// β₁ and β₂ to the power of the number of steps.
    decays: [f32; 2],
}

impl Training {
    pub(crate) fn new(workload: Workload) -> Self {
        let parameters = workload.parameters();
        let zeros = vec![0.0; parameters.len()];
        Self {
            workload,
            parameters,
            moments: [zeros.clone(), zeros.clone()],
            gradient: zeros,
            decays: [1.0; 2],
        }
    }

    /// Takes a step and returns the loss before it.
    pub(crate) fn step(&mut self) -> f64 {
        let loss = self.workload.gradient(&self.parameters, &mut self.gradient);
        self.decays = [0.9 * self.decays[0], 0.999 * self.decays[1]];
        let (rate, correction) = (1e-4 / (1.0 - self.decays[0]), 1.0 / (1.0 - self.decays[1]));
        let [first, second] = &mut self.moments;
        vectorised_call(
            #[inline(always)]
            || {
                let (rate, correction) = (rate, correction);
                let moments = first.iter_mut().zip(second.iter_mut());
                for ((x, g), (m, v)) in self.parameters.iter_mut().zip(&self.gradient).zip(moments)
                {
                    *m = 0.9 * *m + 0.1 * g;
                    *v = 0.999 * *v + 0.001 * g * g;
                    *x -= rate * *m / ((*v * correction).sqrt() + 1e-8);
                }
            },
        );
        loss
    }
}
