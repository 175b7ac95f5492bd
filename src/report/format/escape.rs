//! Escapes text from the user for HTML, LaTeX and Markdown.

use super::marks::without_marks;
use distkv_store::system::quoting::one_line;

/// Escapes text for an HTML element or a double-quoted attribute. Apostrophes stay, so that commands
/// remain readable in the page's source.
pub fn html(text: &str) -> String {
    let text = without_marks(text);
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// Escapes the characters that are special in LaTeX.
pub fn latex(text: &str) -> String {
    let mut escaped = String::new();
    for character in one_line(&without_marks(text)).chars() {
        match character {
            '%' | '_' | '&' | '#' | '$' | '{' | '}' => {
                escaped.push('\\');
                escaped.push(character);
            }
            '\\' => escaped.push_str("\\textbackslash{}"),
            '~' => escaped.push_str("\\textasciitilde{}"),
            '^' => escaped.push_str("\\textasciicircum{}"),
            '|' => escaped.push_str("\\textbar{}"),
            // With babel, it begins a shorthand in many languages.
            '"' => escaped.push_str("\\symbol{34}"),
            '\u{b2}' => escaped.push_str("\\textsuperscript{2}"),
            other => match math_symbol(other) {
                Some(name) => escaped.extend(["\\ensuremath{{", name, "}}"]),
                None => escaped.push(other),
            },
        }
    }
    escaped
}

/// The symbols that text fonts lack, or have only as bitmaps in some installations.
const fn math_symbol(character: char) -> Option<&'static str> {
    Some(match character {
        '\u{b1}' => "\\pm",
        '\u{b5}' => "\\mu",
        '\u{b7}' => "\\cdot",
        '\u{d7}' => "\\times",
        '\u{2020}' => "\\dagger",
        '\u{221e}' => "\\infty",
        '\u{2264}' => "\\leq",
        '\u{2265}' => "\\geq",
        '<' => "<",
        '>' => ">",
        _ => return None,
    })
}

/// `text` as one line of comment in LaTeX.
pub fn latex_comment(text: &str) -> String {
    let text = without_marks(text);
    let words: Vec<&str> = text.split_whitespace().collect();
    format!("% {}\n", words.join(" "))
}

/// Escapes what would be markup within a line or a table's cell. Characters that are harmless where
/// they stand are left alone, because people also read these files as they are.
pub fn markdown(text: &str) -> String {
    let characters: Vec<char> = one_line(&without_marks(text)).chars().collect();
    let mut escaped = String::new();
    let mut previous = None;
    for (index, &character) in characters.iter().enumerate() {
        let next = characters.get(index + 1).copied();
        if !is_markup(previous, character, next) {
            escaped.push(character);
        } else if character == '<' {
            escaped.push_str("&lt;");
        } else {
            escaped.push('\\');
            escaped.push(character);
        }
        previous = Some(character);
    }
    escaped
}

fn is_markup(previous: Option<char>, character: char, next: Option<char>) -> bool {
    let is_within_word =
        previous.is_some_and(char::is_alphanumeric) && next.is_some_and(char::is_alphanumeric);
    match character {
        '\\' | '`' | '*' | '|' | '~' | '$' => true,
        '_' => !is_within_word,
        '<' | '&' => next != Some(' '),
        ']' => next == Some('('),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_becomes_text_and_ordinary_text_stays() {
        let plain = "value_bytes < 5 & [a] (b), 1 %";
        assert_eq!(markdown(plain), plain);
        assert_eq!(markdown("<img>|*a* _b_\n# ![c](d)"), r"&lt;img>\|\*a\* \_b\_ # ![c\](d)");
    }
}
