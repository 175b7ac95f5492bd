//! Parser for requests of Redis clients: arrays of bulk strings, or a line of words.
//!
//! The parser keeps the parts of an incomplete request, so that each byte is examined once, however
//! the input is split. Limits and errors are those of Redis (`networking.c`). The arguments of long
//! requests are slices of the input.

use bytes::{Buf as _, Bytes, BytesMut};
use thiserror::Error;

/// An error in the input, after which the connection cannot go on.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ProtocolError {
    #[error("Protocol error: too big {0}")]
    LongLine(&'static str),
    #[error("Protocol error: {0} multibulk length")]
    Items(&'static str),
    #[error("Protocol error: {0} bulk length")]
    Bulk(&'static str),
    #[error("Protocol error: expected '$', got '{0}'")]
    NoBulk(char),
    #[error("Protocol error: unbalanced quotes in request")]
    Quotes,
}

/// A request that has arrived to its end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Its arguments.
    Whole(Vec<Bytes>),
    /// Its bytes were thrown away, for the reason in this error text.
    Discarded(&'static str),
}

/// The limits of a request.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// Maximum number of arguments.
    pub items: usize,
    /// Maximum bytes of one argument.
    pub bulk_bytes: usize,
    /// A request with a longer argument is discarded, and the connection goes on.
    pub kept_bytes: usize,
    /// The word for a length above these limits in error messages, such as `invalid`.
    pub beyond: &'static str,
}

/// Reads the requests of one connection.
#[derive(Debug, Default)]
pub struct Parser {
    /// The arguments so far.
    items: Vec<Bytes>,
    /// Number of arguments that are still to come.
    missing: usize,
    /// The bytes that the next argument takes from the input, with its line end, once known.
    bulk: Option<usize>,
    /// Number of input bytes that were searched for a line end without success.
    searched: usize,
    /// Memory of the arguments so far, in bytes.
    held_bytes: usize,
    /// The reason, if the present request is discarded.
    discarded: Option<&'static str>,
}

impl Parser {
    /// Takes the next request from `input`; None if it is not complete yet.
    ///
    /// # Errors
    /// A [`ProtocolError`], after which the rest of the input cannot be parsed.
    pub fn next(
        &mut self,
        input: &mut BytesMut,
        bounds: Bounds,
    ) -> Result<Option<Request>, ProtocolError> {
        loop {
            if self.missing > 0 {
                if !self.next_item(input, bounds)? {
                    return Ok(None);
                }
                if self.missing == 0 {
                    if let Some(reason) = self.discarded.take() {
                        return Ok(Some(Request::Discarded(reason)));
                    }
                    let mut items = std::mem::take(&mut self.items);
                    // Slices would keep the whole input buffer in memory until the request ends.
                    if std::mem::take(&mut self.held_bytes) < COPIED_BYTES {
                        let mut all = Bytes::from(items.concat());
                        items.iter_mut().for_each(|item| *item = all.split_to(item.len()));
                    }
                    return Ok(Some(Request::Whole(items)));
                }
                continue;
            }
            let Some(&first) = input.first() else { return Ok(None) };
            let what = if first == b'*' { "mbulk count string" } else { "inline request" };
            let Some(line) = self.line(input, what)? else { return Ok(None) };
            if first == b'*' {
                // An array of length zero or less is skipped: it is neither a request nor an error.
                let count = number(&line[1..]).ok_or(ProtocolError::Items("invalid"))?;
                let count = usize::try_from(count.max(0)).unwrap_or(usize::MAX);
                if count > bounds.items {
                    return Err(ProtocolError::Items(bounds.beyond));
                }
                self.missing = count;
                self.items = Vec::with_capacity(self.missing.min(ITEMS_AT_ONCE));
            } else {
                let words = words(&line).ok_or(ProtocolError::Quotes)?;
                if !words.is_empty() {
                    return Ok(Some(Request::Whole(words)));
                }
            }
        }
    }

    /// Memory of an incomplete request, without the bytes that are still in the input.
    #[must_use]
    pub const fn held_bytes(&self) -> usize {
        self.held_bytes
    }

    /// Number of bytes that the current argument still lacks, for which the caller can make room.
    #[must_use]
    pub fn wanted_bytes(&self, input: &BytesMut) -> usize {
        let kept = self.bulk.filter(|_| self.discarded.is_none());
        kept.map_or(0, |bytes| bytes.saturating_sub(input.len()))
    }

    /// Throws the incomplete request away, with the rest of it that is still to come.
    pub fn discard(&mut self, reason: &'static str) {
        if self.missing > 0 {
            (self.items, self.held_bytes, self.discarded) = (Vec::new(), 0, Some(reason));
        }
    }

    fn next_item(&mut self, input: &mut BytesMut, bounds: Bounds) -> Result<bool, ProtocolError> {
        let bytes = match self.bulk {
            Some(bytes) => bytes,
            None => {
                let Some(line) = self.line(input, "bulk count string")? else { return Ok(false) };
                match line.first() {
                    Some(b'$') => {}
                    other => {
                        let found = other.map_or('\r', |byte| char::from(*byte));
                        return Err(ProtocolError::NoBulk(found));
                    }
                }
                let bytes = number(&line[1..]).and_then(|bytes| usize::try_from(bytes).ok());
                let bytes = bytes.ok_or(ProtocolError::Bulk("invalid"))?;
                if bytes > bounds.bulk_bytes {
                    return Err(ProtocolError::Bulk(bounds.beyond));
                }
                if bytes > bounds.kept_bytes {
                    self.discard(TOO_LONG);
                }
                *self.bulk.insert(bytes + 2)
            }
        };
        if input.len() < bytes {
            if self.discarded.is_some() {
                self.bulk = Some(bytes - input.len());
                input.clear();
            }
            return Ok(false);
        }
        if self.discarded.is_some() {
            input.advance(bytes);
        } else {
            self.items.push(input.split_to(bytes - 2).freeze());
            // The line end is not checked, as in Redis.
            input.advance(2);
            self.held_bytes += bytes - 2 + ITEM_BYTES;
        }
        self.bulk = None;
        self.missing -= 1;
        Ok(true)
    }

    /// Takes the next line, without its end; None if it is not complete yet.
    fn line(
        &mut self,
        input: &mut BytesMut,
        what: &'static str,
    ) -> Result<Option<Bytes>, ProtocolError> {
        let Some(at) = input[self.searched..].iter().position(|byte| *byte == b'\n') else {
            self.searched = input.len();
            let is_long = self.searched > LINE_BYTES_MAX;
            return if is_long { Err(ProtocolError::LongLine(what)) } else { Ok(None) };
        };
        let end = self.searched + at;
        self.searched = 0;
        let mut line = input.split_to(end + 1).freeze();
        line.truncate(end);
        if line.last() == Some(&b'\r') {
            line.truncate(end - 1);
        }
        Ok(Some(line))
    }
}

/// An integer as Redis reads it: without a plus sign, blanks or leading zeros.
#[must_use]
pub fn number(text: &[u8]) -> Option<i64> {
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    let is_plain = digits.iter().all(u8::is_ascii_digit)
        && (digits.len() == 1 || digits[..].first() != Some(&b'0'));
    let number = std::str::from_utf8(text).ok().filter(|_| is_plain)?;
    number.parse().ok().filter(|number| *number != 0 || text == b"0")
}

/// Splits a line into words, as a shell would; None if its quotes are unbalanced.
fn words(line: &[u8]) -> Option<Vec<Bytes>> {
    let (mut words, mut rest) = (Vec::new(), line);
    loop {
        let start = rest.iter().position(|byte| !byte.is_ascii_whitespace() && *byte != 0x0b);
        let Some(start) = start else { return Some(words) };
        let (word, after) = one_word(&rest[start..])?;
        words.push(word.into());
        rest = after;
    }
}

fn one_word(mut rest: &[u8]) -> Option<(Vec<u8>, &[u8])> {
    let mut word = Vec::new();
    let mut quote = None;
    while let Some((&byte, after)) = rest.split_first() {
        rest = after;
        match (quote, byte) {
            (None, b'"' | b'\'') => quote = Some(byte),
            (None, b' ' | b'\n' | b'\r' | b'\t' | 0) => return Some((word, rest)),
            (Some(open), byte) if byte == open => {
                // A closing quote must end the word.
                let is_end = rest.first().is_none_or(u8::is_ascii_whitespace);
                return is_end.then_some((word, rest));
            }
            (Some(b'"'), b'\\') => {
                let (byte, after) = escaped(rest)?;
                word.push(byte);
                rest = after;
            }
            (Some(b'\''), b'\\') if rest.first() == Some(&b'\'') => {
                word.push(b'\'');
                rest = &rest[1..];
            }
            (_, byte) => word.push(byte),
        }
    }
    quote.is_none().then_some((word, rest))
}

/// The byte for the escape sequence after a backslash in double quotes, and the text after it.
fn escaped(rest: &[u8]) -> Option<(u8, &[u8])> {
    if let [b'x', high, low, after @ ..] = rest
        && let (Some(high), Some(low)) = (hex(*high), hex(*low))
    {
        return Some((high << 4 | low, after));
    }
    let (&byte, after) = rest.split_first()?;
    let byte = match byte {
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'b' => 8,
        b'a' => 7,
        other => other,
    };
    Some((byte, after))
}

fn hex(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).and_then(|digit| u8::try_from(digit).ok())
}

/// The reply for a value above the cluster's limit.
pub const TOO_LONG: &str = "ERR the value is longer than the cluster allows";
/// `PROTO_INLINE_MAX_SIZE` of Redis.
const LINE_BYTES_MAX: usize = 64 << 10;
/// More room is made as arguments arrive, because a client may announce more than it sends.
const ITEMS_AT_ONCE: usize = 64;
/// The arguments of requests below this length are copied.
const COPIED_BYTES: usize = 4 << 10;
/// Memory of an argument in addition to its bytes.
pub const ITEM_BYTES: usize = size_of::<Bytes>();

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: Bounds =
        Bounds { items: 1000, bulk_bytes: 1000, kept_bytes: 10, beyond: "invalid" };

    /// Parses all requests of `text`, which arrives in pieces that end at `cuts`.
    fn parsed(text: &[u8], cuts: &[usize]) -> Result<Vec<Vec<Bytes>>, ProtocolError> {
        let (mut parser, mut input, mut found) = (Parser::default(), BytesMut::new(), Vec::new());
        let mut from = 0;
        for to in cuts.iter().copied().chain([text.len()]) {
            input.extend_from_slice(&text[from..to]);
            from = to;
            while let Some(request) = parser.next(&mut input, BOUNDS)? {
                found.push(match request {
                    Request::Whole(words) => words,
                    Request::Discarded(reason) => vec![reason.into()],
                });
            }
        }
        assert!(input.is_empty() || parser.searched > 0 || parser.bulk.is_some());
        Ok(found)
    }

    #[test]
    fn requests_are_the_same_however_they_are_cut() {
        let text = b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$7\r\na\r\nb\0\xff$\r\n*0\r\n\r\nGET  'k'\r\n\
            *3\r\n$1\r\na\r\n$11\r\nmuch longer\r\n$1\r\nb\r\n\
            *-1\r\n*2\r\n$0\r\n\r\n$4\r\nPING\r\n\"a\\x41\\n\" 'it\\'s'\n";
        let expected: Vec<Vec<&[u8]>> = vec![
            vec![b"SET", b"k", b"a\r\nb\0\xff$"],
            vec![b"GET", b"k"],
            vec![TOO_LONG.as_bytes()],
            vec![b"", b"PING"],
            vec![b"aA\n", b"it's"],
        ];
        for first in 0..=text.len() {
            for second in [first, text.len().min(first + 1), text.len().min(first + 7)] {
                let found = parsed(text, &[first, second]).unwrap();
                assert_eq!(found, expected, "cut at {first} and {second}");
            }
        }
        let every_byte: Vec<usize> = (0..text.len()).collect();
        assert_eq!(parsed(text, &every_byte).unwrap(), expected);
    }

    #[test]
    fn short_requests_do_not_keep_the_input_in_memory() {
        for (length, is_slice) in [(1, false), (COPIED_BYTES, true)] {
            let text = format!("*2\r\n$3\r\nGET\r\n${length}\r\n{}\r\n", "k".repeat(length));
            let mut input = BytesMut::from(text.as_bytes());
            let buffer = input.as_ptr_range();
            let bounds = Bounds { bulk_bytes: COPIED_BYTES, kept_bytes: COPIED_BYTES, ..BOUNDS };
            let request = Parser::default().next(&mut input, bounds).unwrap();
            let Some(Request::Whole(request)) = request else { panic!("{request:?}") };
            assert_eq!(buffer.contains(&request[1].as_ptr()), is_slice, "{length} bytes");
        }
    }

    #[test]
    fn what_is_no_request_is_refused_in_the_words_of_redis() {
        for (text, said) in [
            ("*1\r\n$-5\r\n", "invalid bulk length"),
            ("*1\r\n$1001\r\n", "invalid bulk length"),
            ("*1\r\n$99999999999999999999\r\n", "invalid bulk length"),
            ("*99999999999\r\n", "invalid multibulk length"),
            ("*x\r\n", "invalid multibulk length"),
            ("*1\r\n:5\r\n", "expected '$', got ':'"),
            ("\"a\r\n", "unbalanced quotes in request"),
            ("'a'b\r\n", "unbalanced quotes in request"),
            (&"A".repeat(70_000), "too big inline request"),
            (&format!("*{}", "1".repeat(70_000)), "too big mbulk count string"),
            (&format!("*1\r\n${}", "1".repeat(70_000)), "too big bulk count string"),
        ] {
            let error = parsed(text.as_bytes(), &[]).unwrap_err().to_string();
            assert_eq!(error, format!("Protocol error: {said}"));
        }
    }

    #[test]
    fn numbers_are_what_redis_takes_for_them() {
        for (text, value) in [
            ("0", Some(0)),
            ("-12", Some(-12)),
            ("9223372036854775807", Some(i64::MAX)),
            ("-9223372036854775808", Some(i64::MIN)),
            ("9223372036854775808", None),
            ("+1", None),
            ("01", None),
            ("-0", None),
            ("", None),
            ("-", None),
            (" 1", None),
        ] {
            assert_eq!(number(text.as_bytes()), value, "{text}");
        }
    }
}
