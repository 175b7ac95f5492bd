//! The client side of the Redis protocol (RESP2): encodes commands and decodes answers.

use thiserror::Error;

/// An answer of a server, which borrows its bytes from the input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Answer<'a> {
    /// A status or a value.
    Text(&'a [u8]),
    Number(i64),
    /// A missing value.
    Null,
    Array(Vec<Answer<'a>>),
    /// A refusal: a code, a blank and an explanation.
    Refusal(&'a [u8]),
}

/// Bytes that are not a valid answer.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
#[error("the server does not speak the Redis protocol")]
pub(super) struct Malformed;

impl<'a> Answer<'a> {
    /// The first answer in `text` and the bytes after it, or `None` if the answer is incomplete.
    pub fn read(text: &'a [u8]) -> Result<Option<(Self, &'a [u8])>, Malformed> {
        Self::read_nested(text, DEPTH_MAX)
    }

    fn read_nested(
        text: &'a [u8],
        depth_left: usize,
    ) -> Result<Option<(Self, &'a [u8])>, Malformed> {
        let searched = &text[..text.len().min(LINE_BYTES_MAX)];
        let Some(end) = searched.iter().position(|byte| *byte == b'\n') else {
            return if searched.len() < LINE_BYTES_MAX { Ok(None) } else { Err(Malformed) };
        };
        let (line, rest) = (&text[..end], &text[end + 1..]);
        let (kind, line) =
            line.strip_suffix(b"\r").ok_or(Malformed)?.split_first().ok_or(Malformed)?;
        let number = || {
            let digits = std::str::from_utf8(line).map_err(|_| Malformed)?;
            digits.parse::<i64>().map_err(|_| Malformed)
        };
        let answer = match kind {
            b'+' => Self::Text(line),
            b'-' => Self::Refusal(line),
            b':' => Self::Number(number()?),
            b'$' | b'*' if number()? == -1 => Self::Null,
            b'$' => {
                let length = usize::try_from(number()?).map_err(|_| Malformed)?;
                let Some((value, rest)) = rest.split_at_checked(length) else { return Ok(None) };
                let Some((end, rest)) = rest.split_at_checked(2) else { return Ok(None) };
                return if end == b"\r\n" {
                    Ok(Some((Self::Text(value), rest)))
                } else {
                    Err(Malformed)
                };
            }
            b'*' => {
                let depth_left = depth_left.checked_sub(1).ok_or(Malformed)?;
                let (mut items, mut rest) = (Vec::new(), rest);
                for _ in 0..u64::try_from(number()?).map_err(|_| Malformed)? {
                    let Some((item, after)) = Self::read_nested(rest, depth_left)? else {
                        return Ok(None);
                    };
                    items.push(item);
                    rest = after;
                }
                return Ok(Some((Self::Array(items), rest)));
            }
            _ => return Err(Malformed),
        };
        Ok(Some((answer, rest)))
    }
}

/// Appends a command to `output`.
pub(super) fn push_command(output: &mut Vec<u8>, arguments: &[&[u8]]) {
    let mut digits = itoa::Buffer::new();
    let bytes: usize = arguments.iter().map(|argument| argument.len() + HEAD_BYTES).sum();
    output.reserve(bytes + HEAD_BYTES);
    let mut head = |output: &mut Vec<u8>, kind: &[u8], count: usize| {
        output.extend_from_slice(kind);
        output.extend_from_slice(digits.format(count).as_bytes());
        output.extend_from_slice(b"\r\n");
    };
    head(output, b"*", arguments.len());
    for argument in arguments {
        head(output, b"$", argument.len());
        output.extend_from_slice(argument);
        output.extend_from_slice(b"\r\n");
    }
}

/// Room for a length and the line ends.
const HEAD_BYTES: usize = 16;
/// Status lines and refusals are shorter than this.
const LINE_BYTES_MAX: usize = 64 << 10;
/// The deepest answers that the generator requests are lists of rows.
const DEPTH_MAX: usize = 4;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_whole_or_not_there_yet() {
        let text = b"*5\r\n$3\r\na\r\n\r\n$-1\r\n:-7\r\n*1\r\n+OK\r\n-ERR no\r\nrest";
        let whole = Answer::Array(vec![
            Answer::Text(b"a\r\n"),
            Answer::Null,
            Answer::Number(-7),
            Answer::Array(vec![Answer::Text(b"OK")]),
            Answer::Refusal(b"ERR no"),
        ]);
        assert_eq!(Answer::read(text), Ok(Some((whole, b"rest".as_slice()))));
        for end in 0..text.len() - 4 {
            assert_eq!(Answer::read(&text[..end]), Ok(None), "cut at {end}");
        }
    }

    #[test]
    fn what_is_no_answer_is_refused_at_once() {
        let deep = "*1\r\n".repeat(100_000);
        let long = "+".repeat(LINE_BYTES_MAX);
        for text in
            ["HTTP/1.1 400\r\n", "\r\n", "$x\r\n", "$-2\r\n", "$1\r\nabc", "+a\n", &deep, &long]
        {
            assert_eq!(Answer::read(text.as_bytes()), Err(Malformed), "{:.20}", text);
        }
    }

    #[test]
    fn commands_are_arrays_of_strings() {
        let mut output = Vec::new();
        push_command(&mut output, &[b"SET", b"k", b"a\r\n"]);
        assert_eq!(&output[..], b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\na\r\n\r\n");
    }
}
