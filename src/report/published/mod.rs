//! Puts measurements that others have published beside ours.

pub(crate) mod flexraft;
pub(crate) mod thesis;

use crate::caption::panels;
use crate::data::{FigureData, SeriesKey};

/// The parameter that only published series have. Its value is the name of their [`Source`].
pub(crate) const MEASURED_BY: &str = "measured_by";

/// A publication.
struct Source {
    /// It begins the names of its series.
    name: &'static str,
    credit: &'static str,
}

/// True for the name of a series that others have measured.
pub(crate) fn is_published(data: &FigureData, name: &str) -> bool {
    let key = panels(data).into_iter().flat_map(|one| &one.keys).find(|key| key.name == name);
    key.is_some_and(|key| key.parameters.last().is_some_and(|last| last.0 == MEASURED_BY))
}

/// The source of the published series, if the figure has any.
pub(crate) fn credit(data: &FigureData) -> Option<String> {
    let source = [thesis::SOURCE, flexraft::SOURCE].into_iter().find(|one| one.is_in(data))?;
    Some(format!("{}: {}", source.name, source.credit))
}

impl Source {
    fn is_in(&self, data: &FigureData) -> bool {
        let mut keys = panels(data).into_iter().flat_map(|one| &one.keys);
        keys.any(|key| key.parameters.iter().any(|one| one.0 == MEASURED_BY && one.1 == self.name))
    }

    /// Gives the figure the key of a series with these `values` of parameters, and returns its name.
    fn add_key(&self, data: &mut FigureData, name: &str, values: &[(&str, &str)]) -> String {
        let mut parameters = data.keys[0].parameters.clone();
        for (key, value) in &mut parameters {
            *value = values.iter().find(|own| own.0 == key).map(|own| own.1).into();
        }
        parameters.push((MEASURED_BY.to_owned(), self.name.into()));
        let name = format!("{}: {name}", self.name);
        data.keys.push(SeriesKey { name: name.clone(), simulated: false, parameters });
        name
    }
}
