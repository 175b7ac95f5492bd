//! Sets plain sentences in LaTeX: with a times sign for factors, and numbers tied to their units.

use crate::format::escape;

/// The words that stay on the line of a number before them.
const UNITS: [&str; 19] = [
    "B", "kB", "KiB", "MB", "MiB", "GB", "GiB", "TB", "s", "ms", "us", "\u{b5}s", "min", "Mbit",
    "Gbit", "ops", "op", "writes", "reads",
];
/// The words that stay on the line of a number after them.
const PREFIXES: [&str; 3] = ["EC", "DistKV", "Linux"];

/// `text` for a paragraph, a heading or a caption. The result is also valid in math mode.
pub fn prose(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    let mut latex = String::new();
    for (index, word) in words.iter().enumerate() {
        if let Some(previous) = index.checked_sub(1) {
            latex.push_str(space(words[previous], word));
        }
        latex.push_str(&set_word(word));
    }
    latex
}

fn space(before: &str, after: &str) -> &'static str {
    let follows_number = before.ends_with(|character: char| character.is_ascii_digit());
    let precedes_number = after.starts_with(|character: char| character.is_ascii_digit());
    let unit = after.split(|character: char| !character.is_alphanumeric()).next();
    if follows_number && after.starts_with('%') {
        "\\,"
    } else if follows_number && unit.is_some_and(|unit| UNITS.contains(&unit))
        || precedes_number && PREFIXES.contains(&before)
        || is_replica_count(after)
    {
        "~"
    } else {
        " "
    }
}

fn set_word(word: &str) -> String {
    if let Some(quoted) = word.strip_prefix('\'') {
        return format!("`{}", set_word(quoted));
    }
    let mut latex = String::new();
    let mut characters = word.chars().peekable();
    let mut is_after_number = false;
    while let Some(character) = characters.next() {
        let ends_word = characters.peek().is_none_or(|next| !next.is_alphanumeric());
        let is_times = character == 'x' && is_after_number && ends_word && !is_replica_count(word);
        match symbol(if is_times { '\u{d7}' } else { character }) {
            Some(name) => latex.extend(["\\ensuremath{{", name, "}}"]),
            None => latex.push_str(&escape::latex(character.encode_utf8(&mut [0; 4]))),
        }
        is_after_number = character.is_ascii_digit() || character == '\u{221e}';
    }
    latex
}

/// True for the end of a name such as `Replication (5x)`, which must read as it does in the figures.
fn is_replica_count(word: &str) -> bool {
    let count = word.strip_prefix('(').and_then(|rest| rest.split_once("x)"));
    count.is_some_and(|(count, _)| count.parse::<u8>().is_ok())
}

const fn symbol(character: char) -> Option<&'static str> {
    Some(match character {
        '\u{d7}' => "\\times",
        '\u{b1}' => "\\pm",
        '\u{b5}' => "\\mu",
        '\u{221e}' => "\\infty",
        '\u{2264}' => "\\leq",
        '\u{2265}' => "\\geq",
        '<' => "<",
        '>' => ">",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_get_a_times_sign_and_numbers_keep_their_units() {
        assert_eq!(
            prose(
                "EC 3+2 has 2.2x. Replication (5x) loses 5 % at 50 Mbit/s with 3 sites & a 4x4 box"
            ),
            "EC~3+2 has 2.2\\ensuremath{{\\times}}. Replication~(5x) loses 5\\,\\% at 50~Mbit/s \
             with 3 sites \\& a 4x4 box"
        );
    }
}
