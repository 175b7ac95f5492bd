//! The names that the `names` of a figure give in place of the default ones.

use distkv_experiment::figure::Adjusted;
use serde_json::Value;

/// The name that the figure's `names` give to the `value` of a parameter, or else its default
/// `text`. They may refer to it by that text, or as the experiment file has it.
pub fn given_text(style: &Adjusted, value: &Value, text: String) -> String {
    let given = style.names.get(&text).or_else(|| style.names.get(value.as_str()?));
    given.cloned().unwrap_or(text)
}

/// The `name` of a system with those of its parts replaced that the figure's `names` key by their
/// leading comma, such as `, direct reads`.
pub fn with_given_parts(style: &Adjusted, mut name: String) -> String {
    for (part, given) in style.names.iter().filter(|(key, _)| is_name_part(key)) {
        name = name.replace(part, given);
    }
    name
}

/// True if this key of `names` stands for a part of any name.
pub fn is_name_part(key: &str) -> bool {
    key.starts_with(", ")
}

/// True if an experiment file means the system with this `english_name` by `written`. It may list
/// the write route like any other condition, as in `EC 3+2, any-node writes`.
pub fn refers_to(written: &str, english_name: &str) -> bool {
    let without_route = |name: &str| {
        let name = name.replace(", leader writes", "");
        let system = name.replace(", any-node writes", "").replace(" with any-node writes", "");
        (system != name, system)
    };
    without_route(written) == without_route(english_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_may_list_the_write_route() {
        let any_node = "EC 3+2 with any-node writes, direct reads";
        assert!(refers_to("EC 3+2, direct reads, any-node writes", any_node));
        assert!(refers_to("EC 3+2, leader writes", "EC 3+2"));
        assert!(!refers_to("EC 3+2, direct reads", any_node));
    }
}
