//! The output of `redis-cli monitor`, with lines such as `1700000000.1 [0 host:port] "set" "k" "v"`.
//!
//! It shows no replies, so reads have no size. A field of a hash counts as a key of its own.

use super::Action::{self, Delete, Get, Put};
use super::builder::{Builder, Row};
use super::source::unreadable;
use std::io::BufRead;
use xxhash_rust::xxh3::{xxh3_64_with_seed, xxh3_128_with_seed};

/// A word between quotation marks: its text with the escapes, and its length without them.
type Word<'a> = (&'a [u8], u64);

pub(super) fn is_command(line: &[u8]) -> bool {
    parts(line).is_some()
}

/// Reads the commands of `input`, above which the file has so many lines, and names the format.
pub(super) fn read(
    mut input: impl BufRead,
    before: u64,
    builder: &mut Builder,
) -> Result<&'static str, String> {
    let (mut text, mut line) = (Vec::new(), before);
    while !builder.is_full() && input.read_until(b'\n', &mut text).map_err(unreadable)? > 0 {
        line += 1;
        // A capture ends with Ctrl-C in any place, or with an error when the server stops.
        let is_aside = matches!(text.trim_ascii(), b"" | b"OK") || text.starts_with(b"Error: ");
        if push(&text, line, builder).is_none() && !is_aside && text.ends_with(b"\n") {
            return Err(format!("line {line}: it is no whole command; correct or remove the line"));
        }
        text.clear();
    }
    Ok("the output of redis-cli monitor")
}

fn push(text: &[u8], line: u64, builder: &mut Builder) -> Option<()> {
    let (seconds, database, rest) = parts(text)?;
    let words = words(rest)?;
    let (name, arguments) = words.split_first()?;
    let name = &name.0.to_ascii_lowercase()[..];
    let is_hash = matches!(name, b"hget" | b"hmget" | b"hset" | b"hmset" | b"hsetnx" | b"hdel");
    let (hash, arguments) =
        if is_hash { arguments.split_first()? } else { (&(&[][..], 0), arguments) };
    let seed = xxh3_64_with_seed(hash.0, database);
    let mut add = |action: Option<Action>, key: &Word<'_>, bytes| {
        let key = (xxh3_128_with_seed(key.0, seed), hash.1 + key.1);
        builder.push(&Row { line, name, action, key, bytes, count: 1, seconds });
    };
    match name {
        b"get" | b"getex" | b"getrange" | b"hget" => add(Some(Get), arguments.first()?, None),
        b"mget" | b"hmget" => arguments.iter().for_each(|key| add(Some(Get), key, None)),
        b"set" | b"setnx" | b"getset" | b"append" => {
            add(Some(Put), arguments.first()?, Some(arguments.get(1)?.1))
        }
        b"setex" | b"psetex" => add(Some(Put), arguments.first()?, Some(arguments.get(2)?.1)),
        b"incr" | b"decr" | b"incrby" | b"decrby" => add(Some(Put), arguments.first()?, Some(8)),
        b"mset" | b"msetnx" | b"hset" | b"hmset" | b"hsetnx" => {
            arguments
                .as_chunks()
                .0
                .iter()
                .for_each(|[key, value]| add(Some(Put), key, Some(value.1)));
        }
        b"del" | b"unlink" | b"getdel" | b"hdel" => {
            arguments.iter().for_each(|key| add(Some(Delete), key, None))
        }
        _ => add(None, hash, None),
    }
    Some(())
}

/// The time, the database, and the rest of a line from its first quotation mark on.
fn parts(line: &[u8]) -> Option<(f64, u64, &[u8])> {
    let (head, rest) = line.split_at(line.iter().position(|byte| *byte == b'"')?);
    let (time, client) = str::from_utf8(head).ok()?.trim().strip_suffix(']')?.split_once(" [")?;
    let seconds = time.parse().ok().filter(|seconds: &f64| seconds.is_finite())?;
    Some((seconds, client.split(' ').next()?.parse().ok()?, rest))
}

fn words(mut rest: &[u8]) -> Option<Vec<Word<'_>>> {
    let mut words = Vec::new();
    while !rest.is_empty() {
        let (text, mut at, mut bytes) = (rest.strip_prefix(b"\"")?, 0, 0);
        while *text.get(at)? != b'"' {
            at += match text[at..] {
                [b'\\', b'x', ..] => 4,
                [b'\\', ..] => 2,
                _ => 1,
            };
            bytes += 1;
        }
        words.push((&text[..at], bytes));
        rest = text[at + 1..].trim_ascii_start();
    }
    Some(words)
}
