//! Checks a user's catalogue against the English one, before any of its messages is needed.
//!
//! A message may use the placeholders of its English text, and those that the comment on it or on its
//! group names.

use super::ENGLISH;
use fluent_syntax::ast::{
    Entry, Expression, InlineExpression, Pattern, PatternElement, VariantKey,
};
use fluent_syntax::parser;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;
use unic_langid::LanguageIdentifier;

/// The reason why a user's catalogue cannot be used.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum CatalogueError {
    #[error("{file}: {source}")]
    Unreadable { file: String, source: std::io::Error },
    #[error("{file}, line {line}: {reason}")]
    Invalid { file: String, line: usize, reason: String },
}

const PLURAL_FORMS: [&str; 6] = ["zero", "one", "two", "few", "many", "other"];

/// What a text names.
#[derive(Clone, Copy)]
enum Reference<'a> {
    Placeholder(&'a str),
    /// A term of the user's, such as `-thesis`.
    Term(&'a str),
    /// A word after a `$` outside of braces.
    Unbraced(&'a str),
    /// The key of a variant that a count selects.
    PluralForm(&'a str),
    /// A message or a function. The former is usually a placeholder that lacks its `$`.
    Other(&'a str),
}

struct Source<'a> {
    file: &'a str,
    text: &'a str,
}

/// Returns the language whose plural forms the catalogue uses.
pub(super) fn check(
    file: &str,
    text: &str,
    notice: &dyn Fn(&str),
) -> Result<LanguageIdentifier, CatalogueError> {
    let source = Source { file, text };
    let entries = source.entries()?;
    let mut terms = BTreeSet::new();
    for entry in &entries {
        if let Entry::Term(term) = entry {
            // Terms refer to nothing, so that no text can refer to itself.
            source.check_references(&term.value, &BTreeSet::new(), &BTreeSet::new())?;
            terms.insert(term.id.name);
        }
    }
    let mut language = LanguageIdentifier::default();
    let mut seen = BTreeSet::new();
    for entry in &entries {
        let Entry::Message(message) = entry else { continue };
        let id = message.id.name;
        let Some(allowed) = placeholders(id) else {
            notice(&source.error(id, format!("ignoring '{id}', which is no entry")).to_string());
            continue;
        };
        if !seen.insert(id) {
            return Err(source.error(id, format!("'{id}' is defined twice")));
        }
        let (Some(value), []) = (&message.value, message.attributes.as_slice()) else {
            return Err(source.error(id, format!("a line of '{id}' begins with a full stop")));
        };
        source.check_references(value, allowed, &terms)?;
        if id == "language" {
            let invalid = || source.error(id, "give a language tag, such as de or pt-BR".into());
            language = language_tag(value).ok_or_else(invalid)?;
        }
    }
    Ok(language)
}

/// The placeholders that the message `id` may use; None if there is no such message.
pub(super) fn placeholders(id: &str) -> Option<&'static BTreeSet<&'static str>> {
    static ALL: LazyLock<BTreeMap<&str, BTreeSet<&str>>> = LazyLock::new(english_placeholders);
    ALL.get(id)
}

impl<'a> Source<'a> {
    fn entries(&self) -> Result<Vec<Entry<&'a str>>, CatalogueError> {
        match parser::parse(self.text) {
            Ok(resource) => Ok(resource.body),
            Err((_, errors)) => Err(self.error_at(errors[0].pos.start, errors[0].to_string())),
        }
    }

    fn check_references(
        &self,
        pattern: &Pattern<&'a str>,
        allowed: &BTreeSet<&str>,
        terms: &BTreeSet<&str>,
    ) -> Result<(), CatalogueError> {
        for reference in references(pattern) {
            let (name, written) = match reference {
                Reference::Placeholder(name) if allowed.contains(name) => continue,
                Reference::Term(name) if terms.contains(name) => continue,
                Reference::Unbraced(name) if allowed.contains(name) => {
                    return Err(self.error(name, format!("write '${name}' in braces")));
                }
                Reference::Unbraced(_) => continue,
                Reference::PluralForm(key) if PLURAL_FORMS.contains(&key) => continue,
                Reference::PluralForm(key) => {
                    let forms = PLURAL_FORMS.join(", ");
                    return Err(
                        self.error(key, format!("'{key}' is no number, nor one of {forms}"))
                    );
                }
                Reference::Placeholder(name) => (name, format!("${name}")),
                Reference::Term(name) => (name, format!("-{name}")),
                Reference::Other(name) => (name, name.to_owned()),
            };
            let known: Vec<String> = allowed.iter().map(|name| format!("${name}")).collect();
            let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
            let reason = format!("'{written}' is no placeholder of this entry, which has {known}");
            return Err(self.error(name, reason));
        }
        Ok(())
    }

    /// An error in the line of `part`, which is a slice of the source.
    fn error(&self, part: &str, reason: String) -> CatalogueError {
        self.error_at(self.text.substr_range(part).map_or(0, |range| range.start), reason)
    }

    fn error_at(&self, offset: usize, reason: String) -> CatalogueError {
        let before = self.text.bytes().take(offset.min(self.text.trim_end().len()));
        let line = 1 + before.filter(|byte| *byte == b'\n').count();
        CatalogueError::Invalid { file: self.file.to_owned(), line, reason }
    }
}

fn language_tag(value: &Pattern<&str>) -> Option<LanguageIdentifier> {
    let [PatternElement::TextElement { value }] = value.elements.as_slice() else { return None };
    // A longer word, such as `deutsch`, is a well-formed tag of no language.
    value.parse().ok().filter(|tag: &LanguageIdentifier| tag.language.as_str().len() <= 3)
}

fn english_placeholders() -> BTreeMap<&'static str, BTreeSet<&'static str>> {
    let mut all = BTreeMap::new();
    let mut of_group = Vec::new();
    for entry in parser::parse(ENGLISH).unwrap_or_else(|(valid, _)| valid).body {
        if let Entry::GroupComment(comment) = &entry {
            of_group = named_in(&comment.content);
        }
        let Entry::Message(message) = entry else { continue };
        let mut names: BTreeSet<&str> = of_group.iter().copied().collect();
        names.extend(message.comment.iter().flat_map(|comment| named_in(&comment.content)));
        for reference in message.value.iter().flat_map(references) {
            if let Reference::Placeholder(name) = reference {
                names.insert(name);
            }
        }
        all.insert(message.id.name, names);
    }
    all
}

/// The words that follow a `$`.
fn named_in<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let ends_name = |character: char| !character.is_ascii_alphanumeric() && character != '_';
    let marked = lines.iter().flat_map(|line| line.split('$').skip(1));
    marked.filter_map(|rest| rest.split(ends_name).next()).collect()
}

fn references<'a>(pattern: &Pattern<&'a str>) -> Vec<Reference<'a>> {
    let mut found = Vec::new();
    for element in &pattern.elements {
        match element {
            PatternElement::Placeable { expression } => {
                found.extend(references_of_expression(expression));
            }
            PatternElement::TextElement { value } => {
                found.extend(named_in(&[value]).into_iter().map(Reference::Unbraced));
            }
        }
    }
    found
}

fn references_of_expression<'a>(expression: &Expression<&'a str>) -> Vec<Reference<'a>> {
    let (inline, variants) = match expression {
        Expression::Select { selector, variants } => (selector, variants.as_slice()),
        Expression::Inline(inline) => (inline, [].as_slice()),
    };
    let mut found = match inline {
        InlineExpression::StringLiteral { .. } | InlineExpression::NumberLiteral { .. } => vec![],
        InlineExpression::VariableReference { id } => vec![Reference::Placeholder(id.name)],
        InlineExpression::TermReference { id, attribute: None, .. } => {
            vec![Reference::Term(id.name)]
        }
        InlineExpression::TermReference { id, .. }
        | InlineExpression::MessageReference { id, .. }
        | InlineExpression::FunctionReference { id, .. } => vec![Reference::Other(id.name)],
        InlineExpression::Placeable { expression } => references_of_expression(expression),
    };
    if matches!(found[..], [Reference::Placeholder(name)] if name.ends_with("count")) {
        found.extend(variants.iter().filter_map(|variant| match variant.key {
            VariantKey::Identifier { name } => Some(Reference::PluralForm(name)),
            VariantKey::NumberLiteral { .. } => None,
        }));
    }
    found.extend(variants.iter().flat_map(|variant| references(&variant.value)));
    found
}
