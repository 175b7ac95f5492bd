//! Fits an experiment to its study: it replaces the variables of the file, such as `$system`, and
//! gives each point the parameters of the setting that the file leaves open.

use super::assignment::shortest;
use super::load::unfitted;
use super::points::with;
use super::study::{CLUSTER, Study, parameter_name, replicates};
use super::wording::Wording;
use super::{Experiment, Values};
use crate::model::parameters::Parameters;
use distkv_core::config::{NamedPolicy, Policy};
use distkv_core::types::WriteTo;
use toml::Value;

impl Experiment {
    /// Replaces its variables by the values of `study`.
    pub(super) fn fit_to(&mut self, study: &Study) {
        let variables = Variables(study);
        if self.follows_setting == Some(true) {
            self.setting = study.setting.clone();
        }
        if self.is_general_section() && !replicates(&study.baselines[0]) {
            // An erasure-coded baseline is compared under the same code.
            self.fixed.remove("baseline_by");
        }
        if self.is_section {
            self.system = Some(study.system().to_owned());
        }
        let profiles = self.profile.values_mut();
        let parts = profiles.map(|own| (&mut own.fixed, &mut own.axes, &mut own.cases));
        for (fixed, axes, cases) in
            parts.chain([(&mut self.fixed, &mut self.axes, &mut self.cases)])
        {
            fixed.values_mut().for_each(|value| variables.replace(value));
            for values in axes.values_mut() {
                *values = values.iter().flat_map(|value| variables.expand(value)).collect();
            }
            *cases = cases.iter().flat_map(|case| variables.cases(case)).collect();
        }
        self.baseline = self.baseline.as_deref().map(|name| variables.in_text(name));
        for figure in &mut self.figures {
            let order = figure.adjusted.order.iter();
            figure.adjusted.order = order.flat_map(|name| variables.texts(name)).collect();
            let of_panels = figure
                .panels
                .iter_mut()
                .flat_map(|panel| panel.only.values_mut().chain(panel.except.values_mut()));
            figure.only.values_mut().chain(of_panels).for_each(|value| variables.replace(value));
        }
        let sides = self.claims.iter_mut().flat_map(|claim| claim.iter_mut());
        for side in sides.filter_map(|(_, side)| side.as_table_mut()) {
            side.iter_mut().for_each(|(_, value)| variables.replace(value));
        }
        let selections = self.situations.iter_mut().map(|situation| &mut situation.at);
        selections.flat_map(Values::values_mut).for_each(|value| variables.replace(value));
        if self.is_general_section() {
            // The replication that is drawn beside a code survives as many disk failures.
            let copies = study.point().ok().and_then(|point| point.equally_durable_copies());
            for panel in self.figures.iter_mut().flat_map(|figure| &mut figure.panels) {
                panel.spread = panel.spread.and(copies);
            }
        }
        for blocks in [&mut self.answers, &mut self.findings, &mut self.catches] {
            *blocks = blocks.iter().flat_map(|block| variables.blocks(block)).collect();
        }
    }

    /// Completes the parameters of a point from the setting. None if the section does without it.
    pub(super) fn with_setting(&self, mut table: Values) -> Option<Values> {
        // The cluster of the setting also stands for all clusters of its size.
        let has_own_cluster = table.contains_key("code")
            || table.get("nodes").is_some_and(|nodes| Some(nodes) != self.setting.get("nodes"));
        for (key, value) in &self.setting {
            if !has_own_cluster || !CLUSTER.contains(&key.as_str()) {
                table.entry(key.clone()).or_insert_with(|| value.clone());
            }
        }
        if self.is_section && self.has_built_in_id() && self.is_beyond_policy(&table) {
            return None;
        }
        if self.setting.is_empty() {
            return Some(table);
        }
        // Short values always take the usual routes.
        let has_route = text(&table, "write_to") == "any" || text(&table, "read_from") == "shards";
        if has_route && self.point(unfitted(&table)).is_ok_and(|point| has_short_values(&point)) {
            if text(&table, "write_to") == "any" {
                return None;
            }
            table.insert("read_from".to_owned(), "any".into());
        }
        if text(&table, "baseline_by") == "tolerance" && replicates(text(&table, "policy")) {
            self.match_tolerance(&mut table);
        }
        Some(table)
    }

    /// True if the policy of `table` is all that makes its point impossible, as Crossword is with most
    /// codes.
    fn is_beyond_policy(&self, table: &Values) -> bool {
        let is_possible =
            |table: Values| self.point(table).is_ok_and(|point| point.problem().is_none());
        let policy = text(table, "policy");
        policy.parse::<NamedPolicy>().is_ok()
            && policy != Policy::Craft.name()
            && !replicates(policy)
            && !is_possible(unfitted(table))
            && is_possible(with(&unfitted(table), "policy", Policy::Craft.name()))
    }

    /// Gives a replicated cluster the fewest nodes that tolerate as many failures as the system under
    /// evaluation does with the code of `table`.
    fn match_tolerance(&self, table: &mut Values) {
        let coded = with(&unfitted(table), "policy", self.setting["policy"].clone());
        if let Some(tolerated) = self.point(coded).ok().and_then(|point| point.tolerated()) {
            table.remove("code");
            table.insert("nodes".to_owned(), (2 * tolerated + 1).into());
        }
    }
}

fn text<'a>(table: &'a Values, key: &str) -> &'a str {
    table.get(key).and_then(Value::as_str).unwrap_or_default()
}

fn has_short_values(point: &Parameters) -> bool {
    !Parameters { write_to: WriteTo::Any, leader_copy: false, ..point.clone() }.has_entry_nodes()
}

/// The values that a study gives to the names after a `$`.
#[derive(Clone, Copy)]
struct Variables<'a>(&'a Study);

impl Variables<'_> {
    /// The values of `name`, which may be followed by a divisor, as in `rate/10`.
    fn get(self, name: &str) -> Option<Vec<Value>> {
        let Study { baselines, setting, .. } = self.0;
        let listed = |policies: &[String]| policies.iter().cloned().map(Value::from).collect();
        if let Some((name, divisor)) = name.split_once('/') {
            let [value] = <[Value; 1]>::try_from(self.get(name)?).ok()?;
            let number = serde_json::json!(value).as_f64()? / divisor.parse::<f64>().ok()?;
            let default = Parameters::default_fields().get(parameter_name(name));
            let is_whole = default.is_some_and(serde_json::Value::is_u64);
            return Some(vec![shortest(if is_whole { number.round() } else { number })]);
        }
        Some(match name {
            "system" => vec![self.0.system().into()],
            "baseline" => listed(&baselines[..1]),
            "others" => listed(&baselines[1..]),
            "baselines" => listed(baselines),
            "failures" => (0..=self.0.point().ok()?.tolerated()?).map(Value::from).collect(),
            _ => {
                let key = parameter_name(name);
                let default = || Value::try_from(Parameters::default_fields().get(key)?).ok();
                vec![setting.get(key).cloned().or_else(default)?]
            }
        })
    }

    /// The values that `value` stands for, which is itself unless it is a variable.
    fn expand(self, value: &Value) -> Vec<Value> {
        let values = value.as_str().and_then(|text| self.get(text.strip_prefix('$')?));
        values.unwrap_or_else(|| vec![value.clone()])
    }

    /// Replaces a variable by its value, or by the list of its values.
    fn replace(self, value: &mut Value) {
        *value = match <[Value; 1]>::try_from(self.expand(value)) {
            Ok([only]) => only,
            Err(several) => Value::Array(several),
        };
    }

    /// A case for each combination of the values of its variables.
    fn cases(self, case: &Values) -> Vec<Values> {
        let mut cases = vec![Values::new()];
        for (key, value) in case {
            let values = self.expand(value);
            let extended = cases
                .iter()
                .flat_map(|case| values.iter().map(|value| with(case, key, value.clone())));
            cases = extended.collect();
        }
        cases
    }

    fn texts(self, text: &str) -> Vec<String> {
        let plain = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        self.expand(&text.into()).into_iter().map(plain).collect()
    }

    /// Replaces the variables in a name, or in a selector such as `policy=$system code=$code`.
    fn in_text(self, text: &str) -> String {
        let words = text.split(' ').map(|word| match word.find('$') {
            Some(start) => word[..start].to_owned() + &self.texts(&word[start..]).join(","),
            None => word.to_owned(),
        });
        words.collect::<Vec<_>>().join(" ")
    }

    /// A block whose `over` names `$others` is repeated for each of these baselines.
    fn blocks(self, block: &Wording) -> Vec<Wording> {
        const OTHERS: &str = "$others";
        let is_repeated = block.over.as_ref().is_some_and(|over| over.contains(OTHERS));
        let mut others = if is_repeated { self.texts(OTHERS) } else { Vec::new() };
        // Without other baselines, the block selects nothing, but its name still exists.
        if others.is_empty() && !block.name.as_ref().is_some_and(|name| name.contains(OTHERS)) {
            others.push(String::new());
        }
        let mut blocks = Vec::new();
        for other in others {
            let mut block = block.clone();
            for text in [&mut block.of, &mut block.over].into_iter().flatten() {
                *text = self.in_text(&text.replace(OTHERS, &other));
            }
            let in_name = other.to_lowercase().replace(|c: char| !c.is_ascii_alphanumeric(), "-");
            block.name = block.name.map(|name| name.replace(OTHERS, &in_name));
            block.at.values_mut().for_each(|value| self.replace(value));
            blocks.push(block);
        }
        blocks
    }
}
