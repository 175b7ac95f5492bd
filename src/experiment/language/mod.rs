//! The catalogue of all text in figures, tables and documents, in English or as a user has edited it.
//!
//! The catalogue is written in [Fluent](https://projectfluent.org). Code names a message and gives
//! its placeholders with [`text!`](crate::text). It never joins words into a sentence, because their
//! order is a matter of the language. Messages are plain text, which each output escapes.
//!
//! A [`Catalogue`] is current on one thread while its [`Scope`] lives. Outside of any scope, all
//! text is English, so that plans, errors and stored results do not depend on a translation.

mod check;
#[cfg(test)]
mod tests;

pub use check::CatalogueError;
pub use fluent_bundle::FluentValue as Argument;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource};
use std::cell::RefCell;
use std::marker::PhantomData;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use unic_langid::LanguageIdentifier;

/// The English catalogue, which `distkv init` writes for the user to edit.
pub const ENGLISH: &str = concat!(
    include_str!("english/general.ftl"),
    "\n",
    include_str!("english/sections.ftl"),
    "\n",
    include_str!("english/findings.ftl"),
    "\n",
    include_str!("english/chapter.ftl"),
    "\n",
    include_str!("english/answers.ftl"),
    "\n",
    include_str!("english/figures.ftl"),
    "\n",
    include_str!("english/names.ftl"),
    "\n",
    include_str!("english/experiments.ftl"),
    "\n",
    include_str!("english/predictions.ftl"),
);

/// The name of a user's catalogue in a directory of experiments.
pub const FILE: &str = "text.ftl";

/// Returns a message of the current catalogue: `text!("trial-count", count = 3)`.
#[macro_export]
macro_rules! text {
    ($id:expr $(, $name:ident = $value:expr)* $(,)?) => {
        $crate::language::message(
            $id,
            &[$((stringify!($name), $crate::language::Argument::from($value))),*],
        )
    };
}

/// The English messages, of which a user's file may have replaced any.
#[derive(Clone)]
pub struct Catalogue(Arc<FluentBundle<Arc<FluentResource>>>);

/// Keeps a catalogue current on this thread. Dropping it restores the previous one.
#[must_use]
pub struct Scope {
    previous: Catalogue,
    /// A scope must end on the thread on which it began.
    not_send: PhantomData<*const ()>,
}

impl Catalogue {
    /// Returns the built-in catalogue.
    pub fn english() -> Self {
        static CATALOGUE: LazyLock<Catalogue> =
            LazyLock::new(|| Catalogue::new(LanguageIdentifier::default(), None));
        CATALOGUE.clone()
    }

    /// Returns the catalogue that is current on this thread.
    pub fn current() -> Self {
        CURRENT.with_borrow(Self::clone)
    }

    /// Reads a user's catalogue. `notice` is called for each entry that nothing uses.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or as [`Self::parse`] does.
    pub fn read(file: &Path, notice: &dyn Fn(&str)) -> Result<Self, CatalogueError> {
        let name = file.display().to_string();
        match distkv_store::system::text::read(file) {
            Ok(source) => Self::parse(&name, &source, notice),
            Err(source) => Err(CatalogueError::Unreadable { file: name, source }),
        }
    }

    /// Parses the `source` of a user's catalogue. Entries that it lacks stay English.
    ///
    /// # Errors
    /// Names the line of a syntax error, or of a placeholder that its entry does not have.
    pub fn parse(file: &str, source: &str, notice: &dyn Fn(&str)) -> Result<Self, CatalogueError> {
        let language = check::check(file, source, notice)?;
        Ok(Self::new(language, Some(resource(source))))
    }

    /// Makes it the current catalogue of this thread.
    pub fn enter(self) -> Scope {
        Scope { previous: CURRENT.replace(self), not_send: PhantomData }
    }

    fn new(language: LanguageIdentifier, own: Option<Arc<FluentResource>>) -> Self {
        static BUILT_IN: LazyLock<Arc<FluentResource>> = LazyLock::new(|| resource(ENGLISH));
        let mut bundle = FluentBundle::new_concurrent(vec![language]);
        // The marks that isolate right-to-left text would reach LaTeX and the drawings.
        bundle.set_use_isolating(false);
        bundle.add_resource_overriding(Arc::clone(&BUILT_IN));
        if let Some(own) = own {
            bundle.add_resource_overriding(own);
        }
        Self(Arc::new(bundle))
    }

    fn message(&self, id: &str, arguments: &[(&str, Argument<'_>)]) -> Option<String> {
        let pattern = self.0.get_message(id)?.value()?;
        let arguments: FluentArgs<'_> = arguments.iter().cloned().collect();
        let mut errors = Vec::new();
        let text = self.0.format_pattern(pattern, Some(&arguments), &mut errors);
        debug_assert!(errors.is_empty(), "the message {id} failed: {errors:?}");
        // An entry may be wrapped over several lines.
        Some(text.replace('\n', " "))
    }
}

impl Drop for Scope {
    fn drop(&mut self) {
        CURRENT.set(self.previous.clone());
    }
}

/// Returns the message `id` of the current catalogue. [`text!`](crate::text) is its short form.
///
/// # Panics
/// Panics if the English catalogue has no such message.
pub fn message(id: &str, arguments: &[(&str, Argument<'_>)]) -> String {
    find(id, arguments).unwrap_or_else(|| panic!("the catalogue has no message '{id}'"))
}

/// Like [`message`], for an id that is derived from data, and that may not exist.
pub fn find(id: &str, arguments: &[(&str, Argument<'_>)]) -> Option<String> {
    CURRENT.with_borrow(|catalogue| catalogue.message(id, arguments))
}

/// Returns the text that an experiment file means by `written`.
///
/// `@id` stands for that message, with its placeholders in the notation of experiment files, such
/// as `{ratio}`. Any other text stands for itself.
pub fn resolve(written: &str) -> String {
    let from_catalogue = || {
        let id = written.strip_prefix('@')?;
        let names = check::placeholders(id)?.iter();
        let arguments: Vec<_> = names.map(|&name| (name, format!("{{{name}}}").into())).collect();
        find(id, &arguments)
    };
    from_catalogue().unwrap_or_else(|| written.to_owned())
}

/// Returns the current text of the message `id` if `stored` is its English text, and otherwise
/// `stored`.
pub fn translated(id: &str, arguments: &[(&str, Argument<'_>)], stored: &str) -> String {
    let is_built_in = in_english(|| find(id, arguments)).is_some_and(|english| english == stored);
    find(id, arguments).filter(|_| is_built_in).unwrap_or_else(|| stored.to_owned())
}

/// Runs `work` with the English catalogue, for names that files and programs rely on.
pub fn in_english<T>(work: impl FnOnce() -> T) -> T {
    let _scope = Catalogue::english().enter();
    work()
}

/// Returns true if the built-in catalogue is current.
pub fn is_english() -> bool {
    Arc::ptr_eq(&Catalogue::current().0, &Catalogue::english().0)
}

/// Returns a formatted `number` with the decimal mark of the current catalogue.
pub fn decimal(number: impl ToString) -> String {
    let number = number.to_string();
    if number.contains('.') { number.replace('.', &text!("decimal-mark")) } else { number }
}

/// The source is the built-in one or has been checked, so that no entry is lost.
fn resource(source: &str) -> Arc<FluentResource> {
    Arc::new(FluentResource::try_new(source.to_owned()).unwrap_or_else(|(valid, _)| valid))
}

thread_local! {
    static CURRENT: RefCell<Catalogue> = RefCell::new(Catalogue::english());
}
