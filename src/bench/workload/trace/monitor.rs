//! The output of `redis-cli monitor`, with lines such as `1700000000.1 [0 host:port] "set" "k" "v"`.
//!
//! It shows no replies, so reads have no size. A field of a hash counts as a key of its own.

use super::builder::Verb::{self, Add, Append, Delete, Expire, Get, Put, Replace};
use super::builder::{Builder, Condition, Expiry, Name, Row};
use super::lines::Lines;
use super::times;
use std::collections::HashMap;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

/// A word between quotation marks: its text with the escapes, and its length without them.
type Word<'a> = (&'a [u8], u64);
/// What a command does to one key or field: the verb, the key, the bytes that it writes, the expiry.
type Effect<'a> = (Verb, &'a Word<'a>, Option<u64>, Expiry);

pub(super) fn is_command(line: &[u8]) -> bool {
    parts(line).is_some()
}

/// Reads the commands, and names the format.
pub(super) fn read(mut lines: Lines, builder: &mut Builder) -> Result<&'static str, String> {
    (builder.unit, builder.has_time_column) = (Some(times::SECONDS), true);
    // The line of the last flush of each database, and of all as None. Keys are new after it.
    let mut flushes = HashMap::new();
    while !builder.is_full() && lines.advance()? {
        let text = lines.text();
        let command =
            parts(text).and_then(|(at, database, rest)| Some((at, database, words(rest)?)));
        let is_read = match command {
            Some((.., words)) if words.len() > WORDS_MAX => {
                return Err(lines.refused("it has more than four million words"));
            }
            Some((seconds, database, words)) => {
                push(&words, (lines.number, seconds, database), &mut flushes, builder)?
            }
            // A capture ends with an error when the server stops.
            None => matches!(text.trim_ascii(), b"" | b"OK") || text.starts_with(b"Error: "),
        };
        if !is_read && lines.is_whole {
            return Err(lines.refused("it is not a complete command"));
        }
        // Ctrl-C ends it in any place.
        builder.is_cut_off = !is_read;
    }
    Ok("the output of redis-cli monitor")
}

/// Passes on the rows of one command. False if it lacks an argument.
fn push(
    words: &[Word<'_>],
    (line, seconds, database): (u64, f64, u64),
    flushes: &mut HashMap<Option<u64>, u64>,
    builder: &mut Builder,
) -> Result<bool, String> {
    let name = &words[0].0.to_ascii_lowercase()[..];
    let is_of_fields = matches!(
        name,
        b"hget"
            | b"hmget"
            | b"hset"
            | b"hmset"
            | b"hsetnx"
            | b"hdel"
            | b"hincrby"
            | b"hincrbyfloat"
    );
    let arguments = words.get(1 + usize::from(is_of_fields)..);
    let Some(effects) = arguments.and_then(|arguments| effects(name, arguments, seconds)) else {
        return Ok(false);
    };
    let is_flush = name == b"flushall" || name == b"flushdb" && flushes.len() < WORDS_MAX;
    if is_flush {
        flushes.insert((name == b"flushdb").then_some(database), line);
    }
    let flushed = flushes.get(&None).max(flushes.get(&Some(database))).copied().unwrap_or(0);
    let seed = xxh3_64([database, flushed].map(u64::to_le_bytes).as_flattened());
    let named = |word: &Word<'_>| Name { digest: xxh3_128_with_seed(word.0, seed), bytes: word.1 };
    let hash = is_of_fields.then(|| named(&words[1]));
    let unknown = Row {
        line,
        name,
        verb: None,
        key: Name { digest: 0, bytes: 0 },
        hash,
        is_flushed: flushed > 0,
        bytes: None,
        expiry: Expiry::Keep,
        count: 1,
        seconds: Some(seconds),
    };
    if effects.is_empty() {
        builder.push(&Row { verb: is_flush.then_some(Expire), ..unknown })?;
    }
    for (verb, word, bytes, expiry) in effects {
        let key = hash.map_or(named(word), |hash| hash.with_field(word.0, word.1));
        builder.push(&Row { verb: Some(verb), key, bytes, expiry, ..unknown })?;
    }
    Ok(true)
}

/// The effects of the command `name` at the time `now`; none if the store has nothing like it.
fn effects<'a>(name: &[u8], words: &'a [Word<'a>], now: f64) -> Option<Vec<Effect<'a>>> {
    use Expiry::{Keep, Never};
    let (key, length) = (words.first(), |at: usize| Some(words.get(at)?.1));
    let option = |from: usize, wanted: &str| {
        (from..words.len()).find(|at| words[*at].0.eq_ignore_ascii_case(wanted.as_bytes()))
    };
    let has = |from, wanted| option(from, wanted).is_some();
    // The seconds until the expiry that the word `at` gives in the manner of EX, PX, EXAT or PXAT.
    let life = |at: usize, is_millis: bool, is_date: bool| {
        let number: f64 = str::from_utf8(words.get(at)?.0).ok()?.parse().ok()?;
        Some(number / if is_millis { 1e3 } else { 1.0 } - if is_date { now } else { 0.0 })
    };
    let optional_life = |from| {
        ["ex", "px", "exat", "pxat"].into_iter().find_map(|unit| {
            life(option(from, unit)? + 1, unit.starts_with('p'), unit.ends_with('t'))
        })
    };
    let after = |seconds| Expiry::after(seconds, Condition::Always);
    let each = |verb| words.iter().map(|key| (verb, key, None, Keep)).collect();
    let pairs = |verb| {
        let pairs = words.as_chunks().0.iter();
        pairs.map(|[key, value]| (verb, key, Some(value.1), Never)).collect()
    };
    Some(match name {
        b"get" | b"getrange" | b"hget" | b"hgetall" | b"hvals" => vec![(Get, key?, None, Keep)],
        b"getex" => {
            let usual = if has(1, "persist") { Never } else { Keep };
            vec![(Get, key?, None, optional_life(1).map_or(usual, after))]
        }
        b"mget" | b"hmget" => each(Get),
        b"set" | b"getset" => {
            let verb = if has(2, "nx") {
                Add
            } else if has(2, "xx") {
                Replace
            } else {
                Put
            };
            let usual = if has(2, "keepttl") { Keep } else { Never };
            let put = (verb, key?, Some(length(1)?), optional_life(2).map_or(usual, after));
            let get = (name == b"getset" || has(2, "get")).then_some((Get, key?, None, Keep));
            get.into_iter().chain([put]).collect()
        }
        b"setex" | b"psetex" => {
            let expiry = life(1, name[0] == b'p', false).map_or(Keep, after);
            vec![(Put, key?, Some(length(2)?), expiry)]
        }
        b"mset" | b"hset" | b"hmset" => pairs(Put),
        b"setnx" | b"msetnx" | b"hsetnx" => pairs(Add),
        b"append" => vec![(Append, key?, Some(length(1)?), Keep)],
        b"incr" | b"decr" | b"incrby" | b"decrby" | b"incrbyfloat" | b"hincrby"
        | b"hincrbyfloat" => vec![(Put, key?, Some(COUNTER_BYTES), Keep)],
        b"del" | b"unlink" | b"hdel" => each(Delete),
        b"getdel" => vec![(Get, key?, None, Keep), (Delete, key?, None, Keep)],
        b"expire" | b"pexpire" | b"expireat" | b"pexpireat" => {
            let conditions = [
                ("nx", Condition::IfNone),
                ("gt", Condition::IfLater),
                ("lt", Condition::IfEarlier),
                ("xx", Condition::IfAny),
            ];
            let condition = conditions.into_iter().find(|one| has(2, one.0));
            let condition = condition.map_or(Condition::Always, |one| one.1);
            let seconds = life(1, name[0] == b'p', name.ends_with(b"at"));
            vec![(Expire, key?, None, seconds.map_or(Keep, |life| Expiry::after(life, condition)))]
        }
        b"persist" => vec![(Expire, key?, None, Never)],
        _ => Vec::new(),
    })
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
    while !rest.is_empty() && words.len() <= WORDS_MAX {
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

const WORDS_MAX: usize = 4_000_000;
/// A capture does not show the numbers of counters.
const COUNTER_BYTES: u64 = 8;
