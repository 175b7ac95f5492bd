//! The sites in an experiment file: their list may be an array, and their round trips a file.

use super::assignment::SITES;
use super::point_error::PointError;
use super::{Experiment, PROFILES, Values, kept};
use crate::model::sites::{RoundTrips, SiteLayout, site_list};
use std::collections::BTreeSet;
use std::path::Path;
use toml::Value;

pub(super) const ROUND_TRIPS: &str = "round_trips";

impl Experiment {
    /// Gives the sites and the round trips in `table` the form of parameters.
    pub(super) fn complete_sites(&self, table: &mut Values) -> Result<(), PointError> {
        if let Some(list) = listed_sites(table) {
            table.insert(SITES.to_owned(), list.into());
        }
        if let Some(name) = table.get(ROUND_TRIPS).and_then(Value::as_str)
            && let Some(used) = self.round_trips(name, std::slice::from_ref(table))?
        {
            table.insert(ROUND_TRIPS.to_owned(), used.into());
        }
        Ok(())
    }

    /// The round trips of the file `name` that the points of these `tables` use, spelt out; None if
    /// `name` spells them out itself. A file is beside that of the experiment or in the working
    /// directory.
    pub(super) fn round_trips(
        &self,
        name: &str,
        tables: &[Values],
    ) -> Result<Option<String>, PointError> {
        let paths = [Path::new(&self.file).with_file_name(name), name.into()];
        let path = paths.iter().find(|path| path.is_file());
        let read = match (self.kept_file(name, path.is_some()), path) {
            (Some(copy), _) => RoundTrips::of_text(&kept::read::<String>(&copy)?),
            (None, None) if name.is_empty() || name.contains('=') => return Ok(None),
            (None, path) => RoundTrips::read(path.unwrap_or(&paths[1])),
        };
        let known = read.map_err(PointError::Sites)?;
        let mut used = RoundTrips::default();
        for table in tables {
            let text = |key: &str| table.get(key).and_then(Value::as_str).unwrap_or_default();
            let sites = site_list(&listed_sites(table).unwrap_or_else(|| text(SITES).to_owned()));
            if text(ROUND_TRIPS) == name && !sites.is_empty() {
                let places = (text("leader_site"), text("client_site"));
                let layout = SiteLayout::new(&sites, places, &known).map_err(PointError::Sites)?;
                used = used.and(&layout.round_trips);
            }
        }
        Ok(Some(used.to_string()))
    }

    /// The files of round trips that it names, each with the part that any of its profiles uses.
    pub(super) fn files_of_round_trips(&self) -> Vec<(String, String)> {
        let profiles = PROFILES.iter().flat_map(|name| self.clone().under_profile(name));
        let variants = profiles.chain([self.clone()]);
        let mut tables: Vec<Values> =
            variants.flat_map(|variant| variant.combinations().unwrap_or_default()).collect();
        tables.retain(|table| table.contains_key(ROUND_TRIPS) && self.point(table.clone()).is_ok());
        let names: BTreeSet<&str> =
            tables.iter().filter_map(|table| table[ROUND_TRIPS].as_str()).collect();
        let mut files = Vec::new();
        for name in names {
            if let Ok(Some(used)) = self.round_trips(name, &tables) {
                files.push((name.to_owned(), used));
            }
        }
        files
    }
}

/// The sites of `table` with commas, if they are an array there.
fn listed_sites(table: &Values) -> Option<String> {
    let names = table.get(SITES)?.as_array()?.iter().map(Value::as_str);
    Some(names.collect::<Option<Vec<_>>>()?.join(","))
}
