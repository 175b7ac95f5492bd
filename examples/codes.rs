//! Encodes a value into shards, discards as many as the code tolerates, and decodes the value.

use distkv::coding::{Coder, NamedBackend};
use distkv::types::{Bytes, Code};

/// Run this example with `cargo run --example codes`.
pub fn main() -> Result<(), Box<dyn std::error::Error>> {
    let value = Bytes::from(vec![7; 60_000]);
    // "k+m" means k data shards and m parity shards, so 1+4 is five-way replication.
    for code in ["3+2", "4+1", "1+4"] {
        let code: Code = code.parse()?;
        let mut coder = Coder::named(NamedBackend::default(), code);
        let mut shards = coder.encode(&value);
        let stored: usize = shards.iter().map(|shard| shard.bytes.len()).sum();

        shards.drain(..usize::from(code.m()));
        assert_eq!(coder.decode(value.len(), &shards)?, value);
        println!("{code}: {stored} bytes are stored, and {} shards may be lost", code.m());
    }
    Ok(())
}
