//! Patterns for keys, as in Redis: `*`, `?`, `[a-z]`, `[^a]` and the backslash.

use crate::reply::Reply;
use bytes::Bytes;

/// A pattern that is short enough to be matched quickly.
#[derive(Clone, Debug)]
pub struct Pattern(Bytes);

impl Pattern {
    /// The pattern with this text.
    ///
    /// # Errors
    /// The reply for a text that is too long.
    pub fn new(text: Bytes) -> Result<Self, Reply> {
        if text.len() > BYTES_MAX {
            return Err(Reply::error(format!("ERR a pattern has at most {BYTES_MAX} bytes")));
        }
        Ok(Self(text))
    }

    /// True if the pattern matches the whole of `text`.
    #[must_use]
    pub fn matches(&self, text: &[u8]) -> bool {
        matches(&self.0, text)
    }

    /// The most steps that [`Self::matches`] takes for `text`.
    #[must_use]
    pub fn cost(&self, text: &[u8]) -> usize {
        self.0.len() * text.len()
    }

    /// The literal prefix of every match.
    #[must_use]
    pub fn prefix(&self) -> Bytes {
        let end = self.0.iter().position(|byte| b"*?[\\".contains(byte));
        self.0.slice(..end.unwrap_or(self.0.len()))
    }
}

/// Backtracking returns only to the last star, so that the time is at most proportional to the
/// product of both lengths.
fn matches(pattern: &[u8], text: &[u8]) -> bool {
    let (mut at, mut seen) = (0, 0);
    let mut star = None;
    while seen < text.len() {
        if pattern.get(at) == Some(&b'*') {
            at += 1;
            star = Some((at, seen));
        } else if let Some(next) = one(&pattern[at..], text[seen]) {
            at += next;
            seen += 1;
        } else if let Some((after, from)) = star {
            // The star takes one more byte.
            star = Some((after, from + 1));
            (at, seen) = (after, from + 1);
        } else {
            return false;
        }
    }
    pattern[at..].iter().all(|byte| *byte == b'*')
}

/// The length of the first element of `pattern` if it matches `byte`.
fn one(pattern: &[u8], byte: u8) -> Option<usize> {
    match pattern {
        [b'?', ..] => Some(1),
        [b'[', set @ ..] => {
            let (is_in, length) = class(set, byte);
            is_in.then_some(length + 1)
        }
        [b'\\', literal, ..] => (*literal == byte).then_some(2),
        [literal, ..] => (*literal == byte).then_some(1),
        [] => None,
    }
}

/// Tells whether `byte` is in the set that begins here, and how long the set is. A set without a
/// closing bracket extends to the end of the pattern.
fn class(set: &[u8], byte: u8) -> (bool, usize) {
    let is_not = set.first() == Some(&b'^');
    let (mut at, mut is_in) = (usize::from(is_not), false);
    loop {
        match &set[at..] {
            [] => return (is_in != is_not, at),
            [b']', ..] => return (is_in != is_not, at + 1),
            [b'\\', literal, ..] => {
                is_in |= *literal == byte;
                at += 2;
            }
            [low, b'-', high, ..] => {
                is_in |= (*low.min(high)..=*low.max(high)).contains(&byte);
                at += 3;
            }
            [literal, ..] => {
                is_in |= *literal == byte;
                at += 1;
            }
        }
    }
}

const BYTES_MAX: usize = 4096;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_redis() {
        for (pattern, yes, no) in [
            ("", "", "a"),
            ("*", "", "\n*"),
            ("a*b*c", "aXbYbc", "aXbYb"),
            ("h?llo", "hello", "hllo"),
            ("h[ae]llo", "hallo", "hillo"),
            ("h[^e]llo", "hallo", "hello"),
            ("h[b-a]llo", "hbllo", "hcllo"),
            ("a\\*", "a*", "ab"),
            ("[\\]]x", "]x", "\\x"),
            ("user:*:name", "user:1:2:name", "user:1:names"),
        ] {
            assert!(matches(pattern.as_bytes(), yes.as_bytes()), "{pattern} {yes}");
            assert!(
                pattern == "*" || !matches(pattern.as_bytes(), no.as_bytes()),
                "{pattern} {no}"
            );
        }
        assert!(!matches(&b"*a".repeat(500), &b"a".repeat(400)));
    }

    #[test]
    fn a_pattern_says_where_its_matches_begin() {
        for (pattern, expected) in [("user:*", "user:"), ("a\\*", "a"), ("abc", "abc"), ("*", "")] {
            assert_eq!(Pattern::new(pattern.into()).unwrap().prefix(), expected);
        }
    }
}
