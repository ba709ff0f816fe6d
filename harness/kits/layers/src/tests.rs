//! Tests that the software fallback and this processor's instructions give the same, pinned bits.

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::lanes::LANES;
use crate::product::{Matrix, blend_product};
use crate::softmax::exp;
use crate::vector::portable::{FORCED, software_fma};
use crate::vector::{Cpu, dispatch};
use crate::{ConvNet, Transformer};

thread_local! {
    /// Keeps this thread from using AVX-512.
    pub(crate) static WITHOUT_AVX512: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

/// Checks the FNV-1a digest of what `compute` returns, with each instruction set that this processor has.
#[track_caller]
fn assert_pinned(expected: u64, compute: impl Fn(&mut ChaCha8Rng) -> (f64, Vec<f32>)) {
    let digests = [(false, false), (true, false), (true, true)].map(|(narrow, portable)| {
        WITHOUT_AVX512.set(narrow);
        FORCED.set(portable);
        let (loss, values) = compute(&mut ChaCha8Rng::seed_from_u64(1));
        assert!(loss.is_finite() && values.iter().all(|x| x.is_finite()));
        let bytes = values
            .iter()
            .flat_map(|x| x.to_le_bytes())
            .chain(loss.to_le_bytes());
        bytes.fold(0xCBF2_9CE4_8422_2325_u64, |digest, byte| {
            (digest ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3)
        })
    });
    assert_eq!(digests, [expected; 3]);
}

fn integers(rng: &mut impl Rng, count: usize, bound: u32) -> Vec<u8> {
    (0..count).map(|_| (rng.next_u32() % bound) as u8).collect()
}

fn fractions(rng: &mut impl Rng, count: usize) -> Vec<f32> {
    (0..count)
        .map(|_| rng.next_u32() as i32 as f32 / 2e9)
        .collect()
}

fn assert_transformer(expected: u64, [width, heads, context, batch]: [usize; 4], scale: f32) {
    assert_pinned(expected, |rng| {
        let mut model = Transformer::new(79, width, 2, heads, context);
        let parameters: Vec<f32> = model.initial(rng).iter().map(|x| scale * x).collect();
        let (tokens, mut out) = (integers(rng, batch * (context + 1), 79), parameters.clone());
        (model.gradient(&parameters, &tokens, &mut out), out)
    });
}

fn assert_convnet(expected: u64, image: [usize; 3], channels: &[usize], batch: usize) {
    assert_pinned(expected, |rng| {
        let mut model = ConvNet::new(image, channels, 10);
        let (parameters, labels) = (model.initial(rng), integers(rng, batch, 10));
        let images = fractions(rng, batch * image.iter().product::<usize>());
        let mut out = parameters.clone();
        (model.gradient(&parameters, &images, &labels, &mut out), out)
    });
}

#[test]
fn the_full_transformer_is_pinned() {
    assert_transformer(0x3318_71CA_3C08_C468, [64, 4, 32, 32], 1.0);
}

#[test]
fn an_odd_transformer_with_saturated_softmaxes_is_pinned() {
    assert_transformer(0x8BD1_8282_721D_B3A3, [18, 3, 13, 19], 6.0);
}

#[test]
fn the_full_convnet_is_pinned() {
    assert_convnet(0xF9B5_6B5D_E8CD_999C, [1, 14, 14], &[16, 32, 64], 32);
}

#[test]
fn an_odd_convnet_is_pinned() {
    assert_convnet(0x3E0F_3427_5737_31DD, [3, 9, 11], &[5, 7, 19], 21);
}

#[test]
fn products_are_pinned() {
    assert_pinned(0x144B_AFA7_332C_6BFE, |rng| {
        let (a, b) = (fractions(rng, 37 * 300), fractions(rng, 37 * 300));
        let mut out = fractions(rng, 37 * 37);
        for left in [Matrix::new(&a, 37, 300), Matrix::new(&a, 300, 37).t()] {
            for right in [
                Matrix::new(&b, 300, 37),
                Matrix::new(&b, 37, 300).t(),
                left.t(),
            ] {
                blend_product(0.9, 0.3, left, right, &mut out);
            }
        }
        (0.0, out)
    });
}

#[test]
fn the_software_fma_rounds_once() {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let check = |a: f32, b: f32, c: f32| {
        let (found, expected) = (software_fma(a, b, c), libm::fmaf(a, b, c));
        let same = found.to_bits() == expected.to_bits() || (found.is_nan() && expected.is_nan());
        assert!(same, "{a:e} · {b:e} + {c:e}");
    };
    let special = [
        0.0,
        1e-45,
        1e-38,
        1e-30,
        1.0,
        f32::MAX,
        f32::INFINITY,
        f32::NAN,
    ];
    let special = [special, special.map(|x| -x)].concat();
    for index in 0..16 * 16 * 16 {
        check(
            special[index / 256],
            special[index / 16 % 16],
            special[index % 16],
        );
    }
    for _ in 0..200_000 {
        let [a, b, c] = [(); 3].map(|()| f32::from_bits(rng.next_u32()));
        check(a, b, c);
        check(a, b, -a * b);
        // The product is halfway between two numbers, so a tiny addend decides the rounding.
        let [a, b] = [(); 2].map(|()| (4097 + 2 * (rng.next_u32() % 800)) as f32);
        check(a, b, 1e-20_f32.copysign(c));
    }
}

#[test]
fn the_exponential_is_accurate_down_to_its_cutoff() {
    let exp = |x: f32| dispatch!(|cpu| exp(cpu, cpu.load(&[x; LANES])).lanes()[0]);
    for index in 0..=400_000 {
        let x = index as f32 / -1e4;
        let expected = libm::exp(f64::from(x)) as f32;
        assert!(
            exp(x).to_bits().abs_diff(expected.to_bits()) <= 1,
            "exp({x})"
        );
    }
    assert_eq!(
        [-40.01, -1e30, f32::NEG_INFINITY].map(|x| exp(x).to_bits()),
        [0; 3]
    );
    assert_eq!(exp(0.0).to_bits(), 1.0_f32.to_bits());
    assert!(exp(f32::NAN).is_nan());
}
