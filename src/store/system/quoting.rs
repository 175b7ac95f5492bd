//! Sanitises external text for use in shell commands, file names, table rows and error messages.

use std::fmt::Display;

/// Quotes `text` so that a shell reads it as one word.
pub fn shell_word(text: impl Display) -> String {
    let text = text.to_string();
    let is_plain = |c: char| c.is_alphanumeric() || "-_./=,:+%@".contains(c);
    match !text.is_empty() && text.chars().all(is_plain) {
        true => text,
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}

/// Replaces each line break and control character with a space. Such characters would break a table
/// row, and XML forbids most of them.
#[must_use]
pub fn one_line(text: &str) -> String {
    text.replace(|c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}'), " ")
}

/// Converts `text` to a safe part of a file name by truncating it and replacing every character
/// other than letters, digits and `_` with `-`.
#[must_use]
pub fn file_name_part(text: &str) -> String {
    let plain = |c: char| if c.is_alphanumeric() || c == '_' { c } else { '-' };
    text.chars().map(plain).take(NAME_CHARS_MAX).collect()
}

/// Shortens a message for display in a terminal.
///
/// The middle of a long line, or of a message with many lines, is omitted, because the cause is
/// stated at the beginning and the remedy at the end.
pub fn abridged(message: impl Display) -> String {
    let message = message.to_string();
    let lines: Vec<&str> = message.split('\n').collect();
    let short = |line: &&str| {
        let head = line.char_indices().nth(2 * KEPT_CHARS).map(|(at, _)| at);
        let tail = line.char_indices().nth_back(KEPT_CHARS).map(|(at, _)| at);
        match head.zip(tail).filter(|(head, tail)| head < tail) {
            Some((head, tail)) => one_line(&format!("{} [...] {}", &line[..head], &line[tail..])),
            None => one_line(line),
        }
    };
    let kept = match lines.len() > 2 * KEPT_LINES {
        true => [&lines[..KEPT_LINES], &["[...]"], &lines[lines.len() - KEPT_LINES..]].concat(),
        false => lines,
    };
    kept.iter().map(short).collect::<Vec<_>>().join("\n")
}

const NAME_CHARS_MAX: usize = 48;
/// Characters that a long line keeps at its end. It keeps twice as many at its beginning.
const KEPT_CHARS: usize = 300;
/// Lines that a long message keeps at each end.
const KEPT_LINES: usize = 40;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_a_quoted_text_as_it_was() {
        for text in ["plain/a.toml", "my data", "it's $HOME; `x` *", "", "~", "a\nb"] {
            let script = format!("printf %s {}", shell_word(text));
            let output = std::process::Command::new("sh").args(["-c", &script]).output().unwrap();
            assert_eq!(output.stdout, text.as_bytes());
        }
    }

    #[test]
    fn a_long_message_keeps_its_cause_and_its_remedy() {
        let said = abridged(format!("cause '{}': remedy\n\x1b[2Jnext", "ä".repeat(100_000)));
        assert!(said.starts_with("cause 'ä") && said.ends_with("ä': remedy\n [2Jnext"), "{said}");
        assert!(said.chars().count() < 1000);
        assert_eq!(abridged("line\n".repeat(10_000)).lines().count(), 2 * KEPT_LINES);
        assert_eq!(abridged("short\n"), "short\n");
    }
}
