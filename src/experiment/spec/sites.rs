//! The sites in an experiment file: their list may be an array, and their round trips a file.

use super::assignment::SITES;
use super::{Experiment, Values, kept};
use crate::model::sites::RoundTrips;
use std::path::Path;
use toml::Value;

pub(super) const ROUND_TRIPS: &str = "round_trips";

impl Experiment {
    /// Gives the sites and the round trips in `table` the form of parameters.
    pub(super) fn complete_sites(&self, table: &mut Values) -> Result<(), String> {
        let list = table.get(SITES).and_then(Value::as_array);
        let names: Option<Vec<&str>> = list.and_then(|all| all.iter().map(Value::as_str).collect());
        if let Some(list) = names.map(|names| names.join(",")) {
            table.insert(SITES.to_owned(), list.into());
        }
        if let Some(Value::String(name)) = table.get_mut(ROUND_TRIPS) {
            *name = self.round_trips(name)?;
        }
        Ok(())
    }

    /// The round trips that `name` stands for, spelt out. A file is beside that of the experiment or in
    /// the working directory.
    pub(super) fn round_trips(&self, name: &str) -> Result<String, String> {
        let paths = [Path::new(&self.file).with_file_name(name), name.into()];
        let path = paths.iter().find(|path| path.is_file());
        match (self.kept_file(name, path.is_some()), path) {
            (Some(copy), _) => kept::read(&copy),
            (None, None) if name.is_empty() || name.contains('=') => Ok(name.to_owned()),
            (None, path) => Ok(RoundTrips::read(path.unwrap_or(&paths[1]))?.to_string()),
        }
    }

    /// The files of round trips that it names, each with its contents.
    pub(super) fn files_of_round_trips(&self) -> impl Iterator<Item = (&str, String)> {
        let single = self.cases.iter().chain([&self.fixed]).filter_map(|one| one.get(ROUND_TRIPS));
        let names = single.chain(self.axes.get(ROUND_TRIPS).into_iter().flatten());
        names.filter_map(|name| {
            let name = name.as_str()?;
            Some((name, self.round_trips(name).ok().filter(|text| text != name)?))
        })
    }
}
