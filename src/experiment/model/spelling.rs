//! The nearest right name for a misspelt one.

/// The end of a message that proposes the name nearest to `given`; empty if none is near.
pub(crate) fn suggestion(given: &str, known: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let given = given.to_lowercase();
    // A part of a name is often taken for all of it: `simd`, `loss`.
    let likeness = |name: &str| {
        let parts = name.split(['-', '_']).map(|part| 0.9 * strsim::jaro_winkler(&given, part));
        parts.fold(strsim::jaro_winkler(&given, name), f64::max)
    };
    let rated = known.into_iter().map(|name| (likeness(name.as_ref()), name));
    let nearest = rated.filter(|one| one.0 > 0.8).max_by(|one, other| one.0.total_cmp(&other.0));
    nearest.map_or_else(String::new, |(_, name)| format!("; did you mean '{}'?", name.as_ref()))
}
