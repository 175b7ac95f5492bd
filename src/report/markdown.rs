//! Escapes text from the user so that it can stand in Markdown.

use distkv_store::system::quoting::one_line;

/// Escapes what would be markup within a line or a table's cell. Characters that are harmless where
/// they stand are left alone, because people also read these files as they are.
pub(crate) fn text(plain: &str) -> String {
    let letters: Vec<char> = one_line(plain).chars().collect();
    let mut escaped = String::new();
    for (at, letter) in letters.iter().enumerate() {
        let (before, after) = (at.checked_sub(1).map(|at| letters[at]), letters.get(at + 1));
        let is_markup = match letter {
            '\\' | '`' | '*' | '|' | '~' | '$' => true,
            '_' => {
                !(before.is_some_and(char::is_alphanumeric)
                    && after.is_some_and(|c| c.is_alphanumeric()))
            }
            '<' | '&' => after != Some(&' '),
            ']' => after == Some(&'('),
            _ => false,
        };
        match letter {
            '<' if is_markup => escaped.push_str("&lt;"),
            _ if is_markup => escaped.extend(['\\', *letter]),
            _ => escaped.push(*letter),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_becomes_text_and_ordinary_text_stays() {
        let plain = "value_bytes < 5 & [a] (b), 1 %";
        assert_eq!(text(plain), plain);
        assert_eq!(text("<img>|*a* _b_\n# ![c](d)"), r"&lt;img>\|\*a\* \_b\_ # ![c\](d)");
    }
}
