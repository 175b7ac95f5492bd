//! Lists, plurals and line breaks.

pub use distkv_experiment::terms::capitalised;
use distkv_experiment::text;

/// `a`, `a and b`, or `a, b and c`.
pub fn listed(names: &[impl AsRef<str>]) -> String {
    joined(names, "list-last")
}

/// `a`, `a or b`, or `a, b or c`.
pub fn alternatives(names: &[impl AsRef<str>]) -> String {
    joined(names, "list-or")
}

/// A list whose last item is added by the entry `conjunction`.
fn joined(names: &[impl AsRef<str>], conjunction: &str) -> String {
    let Some((last, others)) = names.split_last() else { return String::new() };
    let others = others.iter().map(|name| name.as_ref().to_owned());
    match others.reduce(|others, next| text!("list-next", others = others, next = next)) {
        Some(others) => text!(conjunction, others = others, last = last.as_ref()),
        None => last.as_ref().to_owned(),
    }
}

/// `one trial`, or `3 trials`.
pub fn trials_text(count: usize) -> String {
    text!("trial-count", count = count)
}

/// The words of `text` in lines of at most `width` characters.
pub fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.chars().count() + word.chars().count() < width => {
                line.push(' ');
                line.push_str(word);
            }
            Some(_) | None => lines.push(word.to_owned()),
        }
    }
    lines
}
