//! Identifies the processor, on which the results of a paper with native arithmetic depend.

use std::hint::black_box;

use crate::workspace::provenance::cpu_level;

/// Returns the processor's name and instruction set level, with a digest that separates models of the same name and C
/// libraries that round differently.
pub(crate) fn processor() -> String {
    let (name, signature) = manifest();
    let mut hasher = blake3::Hasher::new();
    hasher.update(&signature.to_le_bytes());
    hasher.update(&c_library().to_le_bytes());
    format!(
        "{name} ({}, {})",
        cpu_level(),
        &hasher.finalize().to_hex()[..6]
    )
}

/// Asks the processor itself, since `/proc/cpuinfo` describes the host of an emulator.
#[cfg(target_arch = "x86_64")]
fn manifest() -> (String, u32) {
    use std::arch::x86_64::__cpuid;

    let leaves = (0x8000_0002..=0x8000_0004).map(__cpuid);
    let words = leaves.flat_map(|leaf| [leaf.eax, leaf.ebx, leaf.ecx, leaf.edx]);
    let bytes: Vec<u8> = words.flat_map(u32::to_le_bytes).collect();
    let name = String::from_utf8_lossy(&bytes);
    let name = name.split('\0').next().unwrap_or_default().trim();
    // The family, model and stepping determine the cache sizes, by which faer splits its sums.
    (name.to_owned(), __cpuid(1).eax)
}

#[cfg(not(target_arch = "x86_64"))]
fn manifest() -> (String, u32) {
    (crate::workspace::provenance::cpu(), 0)
}

/// Returns a checksum of the C library's elementary functions at some points.
#[expect(clippy::disallowed_methods, reason = "their bits are what is measured")]
fn c_library() -> u64 {
    let points = (1..=256).map(|index| black_box(f64::from(index) / 37.0));
    let values = points.flat_map(|x| {
        [
            x.exp(),
            x.ln(),
            x.powf(x),
            x.sin(),
            x.tanh(),
            x.ln_1p(),
            x.exp_m1(),
            x.cbrt(),
        ]
    });
    values.fold(0, |sum, value| sum.rotate_left(1) ^ value.to_bits())
}
