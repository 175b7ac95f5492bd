//! `reed-solomon-erasure`: GF(2^8) with the `simd-accel` feature. The library caches inverted
//! matrices itself.
//!
//! On x86-64 its C code is compiled for Haswell, and does not ask the processor what it supports.
//! Other processors get the same shards from a slow loop, so that they can still salvage data and
//! replay a simulation.

use super::coder::{ErasureCode, PerShard};
use crate::types::{Code, ShardSet};
use reed_solomon_erasure::{Field, ReedSolomon, galois_8};
use std::fmt;

/// Opens the code with arithmetic that this processor can run.
pub(super) fn open(code: Code) -> Box<dyn ErasureCode> {
    if is_supported() {
        Box::new(Library::<galois_8::Field>::new(code))
    } else {
        Box::new(Library::<PortableField>::new(code))
    }
}

/// True if this processor can run the library's C code.
pub(super) fn is_supported() -> bool {
    // With this variable, whoever builds the program chooses the processor.
    #[cfg(target_arch = "x86_64")]
    if option_env!("RUST_REED_SOLOMON_ERASURE_ARCH").is_none_or(|name| name == "haswell") {
        use std::arch::is_x86_feature_detected as has;
        let has_vectors = has!("avx2") && has!("fma");
        return has_vectors && has!("bmi1") && has!("bmi2") && has!("lzcnt") && has!("movbe");
    }
    true
}

struct Library<F: Field>(ReedSolomon<F>);

impl<F: Field> Library<F> {
    fn new(code: Code) -> Self {
        let library = ReedSolomon::new(usize::from(code.k()), usize::from(code.m()))
            .expect("1 <= k, 1 <= m and k + m <= NODES_MAX are within the library's range");
        Self(library)
    }
}

impl<F: Field<Elem = u8>> ErasureCode for Library<F> {
    fn encode(&mut self, data: &[&[u8]], parity: &mut [&mut [u8]]) {
        self.0.encode_sep(data, parity).expect("counts and lengths are those of the code");
    }

    fn recover(&mut self, present: &[Option<&[u8]>], lost: ShardSet, out: &mut [&mut [u8]]) {
        // The library requires mutable shards, and copying them would double the time. Reconstructing
        // from unit vectors yields the coefficients of each lost shard, which are applied below.
        let n = present.len();
        let mut rows = vec![0; n * n];
        let mut units = PerShard::new();
        for (index, row) in rows.chunks_exact_mut(n).enumerate() {
            row[index] = 1;
            units.push((row, present[index].is_some()));
        }
        self.0.reconstruct_data(&mut units).expect("k shards are present");
        let sources = present.iter().enumerate().filter_map(|(at, shard)| Some((at, (*shard)?)));
        for (count, (source, shard)) in sources.take(self.0.data_shard_count()).enumerate() {
            let multiply = if count == 0 { F::mul_slice } else { F::mul_slice_add };
            for (index, place) in lost.iter().zip(out.iter_mut()) {
                multiply(units[usize::from(index)].0[source], shard, place);
            }
        }
    }
}

impl<F: Field> fmt::Debug for Library<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("reed-solomon-erasure")
    }
}

/// The library's field without its C code.
struct PortableField;

impl Field for PortableField {
    const ORDER: usize = galois_8::Field::ORDER;
    type Elem = u8;

    fn add(a: u8, b: u8) -> u8 {
        galois_8::add(a, b)
    }

    fn mul(a: u8, b: u8) -> u8 {
        galois_8::mul(a, b)
    }

    fn div(a: u8, b: u8) -> u8 {
        galois_8::div(a, b)
    }

    fn exp(a: u8, n: usize) -> u8 {
        galois_8::exp(a, n)
    }

    fn zero() -> u8 {
        0
    }

    fn one() -> u8 {
        1
    }

    fn nth_internal(n: usize) -> u8 {
        galois_8::Field::nth_internal(n)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_processor_rebuilds_what_this_one_has_coded() {
        let code = Code::new(2, 2).unwrap();
        let data: [Vec<u8>; 2] = [(0..=255).collect(), (0..=255).rev().collect()];
        let [mut p, mut q, mut a, mut b] = [[0; 256]; 4];
        open(code).encode(&[&data[0], &data[1]], &mut [&mut p, &mut q]);
        let mut portable = Library::<PortableField>::new(code);
        let present = [None, None, Some(&p[..]), Some(&q[..])];
        portable.recover(&present, ShardSet::first(2), &mut [&mut a, &mut b]);
        assert_eq!(data, [a, b]);
    }
}
