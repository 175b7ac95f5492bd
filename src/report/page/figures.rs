//! One figure of the page: drawing, controls, caption, data and command.

use crate::caption::{capitalised, footnote, method};
use crate::data::FigureData;
use crate::table::Table;
use askama::Template;
use distkv_experiment::figure_spec::Width;
use distkv_experiment::spec::Experiment;

#[derive(Template)]
#[template(path = "figure.html")]
pub(super) struct Figure<'a> {
    pub experiment: &'a Experiment,
    pub data: &'a FigureData,
    pub svg: &'a str,
    /// The command that reproduces it.
    pub command: String,
    /// What it shows, unless the answer says that.
    pub finding: String,
}

impl Figure<'_> {
    /// The drawing behind its opening `<svg `, with a view box so that it scales with its frame.
    fn drawing(&self) -> String {
        let rest = self.svg.split_once("<svg ").map_or("", |split| split.1);
        if !self.attribute("viewBox").is_empty() {
            return rest.to_owned();
        }
        format!("viewBox=\"0 0 {} {}\" {rest}", self.attribute("width"), self.attribute("height"))
    }

    /// The names of the series that can be switched on and off.
    fn switches(&self) -> Vec<String> {
        let names: Vec<String> = self.data.series_names().iter().map(ToString::to_string).collect();
        if names.len() > 1 && self.svg.contains("data-s=") { names } else { Vec::new() }
    }

    /// The end of the slider over the plotted values.
    fn last_point(&self) -> Option<usize> {
        self.attribute("data-at").split_whitespace().count().checked_sub(1)
    }

    /// An attribute of the drawing's outermost element.
    fn attribute(&self, name: &str) -> &str {
        let head = self.svg.split_once("<svg").map_or("", |split| split.1);
        let head = head.split('>').next().unwrap_or_default();
        let value = head.split_once(&format!(" {name}=\"")).map_or("", |split| split.1);
        value.split('"').next().unwrap_or_default()
    }

    /// The rows are in the order of the points in the drawing.
    fn table(&self) -> String {
        Table::of(self.data).html()
    }

    fn is_wide(&self) -> bool {
        self.data.adjusted.width == Width::Text
    }

    fn footnote(&self) -> Option<String> {
        Some(capitalised(&footnote(self.data))).filter(|text| !text.is_empty())
    }
}
