//! The fixed style of each system, which follows from its policy or store and its code.
//!
//! Replication is blue and erasure coding is warm, in every store. Anything else has a neutral
//! colour, so that no colour suggests the wrong family.

use super::style::{
    BLUE, GREY, INDIGO, ORANGE, PURPLE, SKY_BLUE, SLATE_BLUE, StyleIndex, VERMILION, WINE,
};
use crate::figures::Panel;
use crate::trials::ParameterList;
use distkv_core::config::{NamedPolicy, Policy};
use distkv_core::types::Code;
use distkv_experiment::trial::DISTKV;
use serde_json::Value;

/// What the parameters of a series say about its system.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct System {
    /// One of our policies, or the name of another store.
    pub policy: Option<String>,
    pub code: Option<Code>,
}

impl System {
    /// The parameters that identify a system. All others are conditions.
    pub const KEYS: [&str; 3] = ["policy", "store", "code"];

    /// The system with these `parameters`, completed by those that do not vary in `panel`.
    pub fn in_panel(parameters: &ParameterList, panel: &Panel) -> Self {
        let text =
            |key| parameters.get(key).or_else(|| panel.common_value(key)).and_then(Value::as_str);
        let other_store = text("store").filter(|store| *store != DISTKV);
        Self {
            policy: text("policy").or(other_store).map(str::to_owned),
            code: text("code").and_then(|code| code.parse().ok()),
        }
    }

    /// None if the parameters do not tell replication from erasure coding.
    pub fn style(&self) -> Option<StyleIndex> {
        let is_coded = self.code.map(|code| code.k() > 1);
        let Some(name) = self.policy.as_deref() else {
            return Some(if is_coded? { CRAFT } else { REPLICATION });
        };
        if let Some((_, style)) = OWN_STYLES.iter().find(|(known, _)| *known == name) {
            return Some(*style);
        }
        let Ok(policy) = name.parse::<NamedPolicy>() else {
            let colour = if is_coded? { WINE } else { SLATE_BLUE };
            return Some(StyleIndex { colour, shade: 0, form: FOREIGN_FORMS[0] });
        };
        if is_coded == Some(false) {
            return Some(REPLICATION);
        }
        Some(match policy.family() {
            Policy::Replicate => REPLICATION,
            Policy::Craft => CRAFT,
            Policy::RsPaxos => StyleIndex { colour: VERMILION, shade: 1, form: 2 },
            Policy::Crossword => StyleIndex { colour: PURPLE, shade: 0, form: 3 },
            Policy::Hybrid => StyleIndex { colour: ORANGE, shade: 0, form: 5 },
        })
    }

    /// True for another store.
    pub fn is_foreign(&self) -> bool {
        self.policy.as_ref().is_some_and(|name| name.parse::<NamedPolicy>().is_err())
    }
}

const REPLICATION: StyleIndex = StyleIndex { colour: BLUE, shade: 0, form: 0 };
const CRAFT: StyleIndex = StyleIndex { colour: VERMILION, shade: 0, form: 1 };
/// The forms of other stores, best first. They exclude those of our replication and our EC.
pub(super) const FOREIGN_FORMS: [usize; 8] = [9, 5, 2, 4, 3, 8, 7, 6];

/// The policies that differ from their family, and the known stores. Redis is a single server.
const OWN_STYLES: [(&str, StyleIndex); 4] = [
    ("chain", StyleIndex { colour: SKY_BLUE, shade: 0, form: 4 }),
    ("flexraft", StyleIndex { colour: PURPLE, shade: 1, form: 6 }),
    ("etcd", StyleIndex { colour: INDIGO, shade: 0, form: 7 }),
    ("redis", StyleIndex { colour: GREY, shade: 0, form: 8 }),
];

#[cfg(test)]
mod tests {
    use super::super::style::PALETTE;
    use super::*;
    use std::collections::BTreeSet;

    fn style(policy: &str, code: &str) -> Option<StyleIndex> {
        System { policy: Some(policy.to_owned()), code: code.parse().ok() }.style()
    }

    #[test]
    fn replication_is_blue_and_erasure_coding_is_warm_in_every_store() {
        let is_blue = |policy, code| {
            style(policy, code).map(|style| PALETTE[style.colour]).map(|rgb| rgb.2 > rgb.0)
        };
        for policy in ["replicate", "chain", "etcd", "Ceph"] {
            assert_eq!(is_blue(policy, "1+4"), Some(true), "{policy}");
        }
        for policy in ["craft", "hybrid", "flexraft", "Ceph"] {
            assert_eq!(is_blue(policy, "3+2"), Some(false), "{policy}");
        }
        assert_eq!(is_blue("Ceph", ""), None);
    }

    #[test]
    fn every_system_has_its_own_marker_and_hatching() {
        let names = NamedPolicy::all().map(NamedPolicy::name).chain(["etcd", "redis", "Ceph"]);
        let forms: Vec<usize> = names.map(|name| style(name, "3+2").unwrap().form).collect();
        assert_eq!(forms.iter().collect::<BTreeSet<_>>().len(), forms.len());
    }
}
