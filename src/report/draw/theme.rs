//! What all figures of a run have in common: the look of each configuration, the size and the inks.

use super::panels::{Drawn, series};
use super::style::{Look, colour_of};
use crate::caption::panels;
use crate::data::FigureData;
use crate::published::MEASURED_BY;
use distkv_experiment::Experiment;
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The appearance of the figures of one run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Theme {
    /// Width and height in centimetres, where the user has asked for them.
    pub size_cm: [Option<f64>; 2],
    pub is_grey: bool,
    series: Vec<Dressed>,
}

/// A name in legends, the figures that have it, and the numbers of its look.
#[derive(Clone, Debug, Default)]
struct Dressed {
    name: String,
    figures: BTreeSet<usize>,
    /// The parameters behind the name, with the policy and the code as far as they are known.
    parameters: Vec<(String, Value)>,
    /// The colour of its policy or library, if that has one.
    fixed: Option<usize>,
    colour: usize,
    shade: usize,
    form: usize,
}

impl Theme {
    /// Gives each name one look for all `figures`. Their `experiments` tell what labels stand for.
    pub fn of(figures: &[FigureData], experiments: &[Experiment]) -> Self {
        Self::default().with(figures, experiments)
    }

    /// Adds the names of further figures. Known names keep their looks. Series of one figure differ
    /// first of all, and others as far as there are looks enough.
    pub fn with(self, figures: &[FigureData], experiments: &[Experiment]) -> Self {
        let (known, mut all) = (self.series.len(), self.series);
        all.iter_mut().for_each(|one| one.figures.clear());
        for (figure, data) in figures.iter().enumerate() {
            let experiment = experiments.iter().find(|one| one.id == data.experiment);
            for Drawn { plain: name, mut parameters, .. } in
                panels(data).into_iter().flat_map(series)
            {
                if let Some(known) = all.iter_mut().find(|known| known.name == name) {
                    known.figures.insert(figure);
                    parameters.retain(|(key, _)| {
                        key == "code" && value(&known.parameters, key).is_none()
                    });
                    known.parameters.extend(parameters);
                    continue;
                }
                let policy = experiment.and_then(|one| policy_of_label(one, &parameters));
                parameters.extend(policy.map(|policy| ("policy".to_owned(), policy.into())));
                let fixed = colour_of(&parameters);
                let code =
                    data.common_value("code").filter(|_| value(&parameters, "code").is_none());
                parameters.extend(code.map(|code| ("code".to_owned(), code.clone())));
                let figures = [figure].into();
                all.push(Dressed { name, parameters, fixed, figures, ..Dressed::default() });
            }
        }
        all[known..].sort_by_key(|one| {
            (one.is_published(), one.fixed.is_none(), Reverse(one.figures.len()))
        });
        for at in known..all.len() {
            let (done, [own, ..]) = all.split_at_mut(at) else { break };
            // The earlier series that are alike: those in a figure with this one, and all.
            let alike = |is_alike: &dyn Fn(&Dressed) -> bool| {
                let found = || done.iter().filter(|other| is_alike(other));
                (
                    found().filter(|other| !other.figures.is_disjoint(&own.figures)).count(),
                    found().count(),
                )
            };
            let rarest =
                (0..Look::KINDS).min_by_key(|colour| alike(&|other| other.colour == *colour));
            let colour = own.fixed.or(rarest).unwrap_or(0);
            let shade = (0..Look::SHADES).min_by_key(|shade| {
                alike(&|other| (other.colour, other.shade) == (colour, *shade)).0
            });
            let form =
                (0..Look::KINDS).map(|step| (colour + step) % Look::KINDS).min_by_key(|form| {
                    let (near, far) = alike(&|other| other.form == *form);
                    (near, alike(&|other| (other.colour, other.form) == (colour, *form)), far)
                });
            (own.colour, own.shade, own.form) = (colour, shade.unwrap_or(0), form.unwrap_or(0));
            // What others have published has the colour of our series of the same system.
            let is_twin = |other: &&Dressed| {
                other.system() == own.system() && !other.figures.is_disjoint(&own.figures)
            };
            if let Some(twin) = done.iter().find(is_twin).filter(|_| own.is_published()) {
                (own.colour, own.shade) = (twin.colour, twin.shade);
            }
        }
        Self { series: all, ..self }
    }

    /// The look of the series with this plain name. A simulated one looks like its measured twin.
    pub(super) fn look(&self, name: &str, simulated: bool) -> Look {
        let look =
            |series: &Dressed| Look::new(series.colour, series.shade, series.form, simulated);
        let Some(own) = self.series.iter().find(|known| known.name == name) else {
            return look(&Dressed::default());
        };
        // A configuration keeps its marker under a condition. Dashes and shades tell those apart.
        let is_whole = |other: &&Dressed| {
            other.parameters.iter().all(|(key, _)| SYSTEM.contains(&key.as_str()))
                && other.system()[0] == own.system()[0]
                && own.system()[1].is_none_or(|code| other.system()[1] == Some(code))
        };
        let has_condition = own.parameters.iter().any(|(key, _)| !SYSTEM.contains(&key.as_str()));
        let is_marked = has_condition && own.system()[0].is_some() && !own.is_published();
        let whole = self.series.iter().find(is_whole).filter(|_| is_marked);
        Look { shape: look(whole.unwrap_or(own)).shape, ..look(own) }
    }

    /// A sheet's SVG with the inks of this theme.
    pub(super) fn inked(&self, svg: String) -> String {
        const BEFORE: &str = "=\"#";
        let grey = |part: &str| {
            let (colour, rest) = part.split_at_checked(6)?;
            let [_, red, green, blue] =
                u32::from_str_radix(colour, 16).ok()?.to_be_bytes().map(u32::from);
            Some(format!("{:02X}", (30 * red + 59 * green + 11 * blue) / 100).repeat(3) + rest)
        };
        if !self.is_grey {
            return svg;
        }
        Vec::from_iter(svg.split(BEFORE).map(|part| grey(part).unwrap_or(part.to_owned())))
            .join(BEFORE)
    }
}

impl Dressed {
    fn system(&self) -> [Option<&Value>; 2] {
        SYSTEM.map(|key| value(&self.parameters, key))
    }

    fn is_published(&self) -> bool {
        value(&self.parameters, MEASURED_BY).is_some()
    }
}

const SYSTEM: [&str; 2] = ["policy", "code"];

fn value<'a>(parameters: &'a [(String, Value)], key: &str) -> Option<&'a Value> {
    parameters.iter().find(|one| one.0 == key).map(|one| &one.1)
}

/// The policy of the first case with the label among `parameters`, unless these have a policy.
fn policy_of_label<'a>(
    experiment: &'a Experiment,
    parameters: &[(String, Value)],
) -> Option<&'a str> {
    let label = value(parameters, "label").filter(|_| value(parameters, "policy").is_none())?;
    let mut cases = experiment.cases.iter();
    let case = cases.find(|case| case.get("label").and_then(toml::Value::as_str) == label.as_str());
    case?.get("policy")?.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::findings::tests::built_in;

    fn looks<const N: usize>(ids: &[&str], names: [&str; N]) -> [Look; N] {
        let (experiments, figures) = built_in(ids);
        let theme = Theme::of(&figures, &experiments);
        assert!(
            names.iter().all(|name| theme.series.iter().any(|one| one.name == *name)),
            "{theme:?}"
        );
        names.map(|name| theme.look(name, false))
    }

    #[test]
    fn copies_are_blue_and_codes_are_warm_whatever_their_labels() {
        let names = [
            "5 copies",
            "3 copies",
            "chain of 5",
            "coded 3+2 via any node",
            "hybrid 3+2",
            "RS-Paxos 3+2",
        ];
        let all = looks(&["E23", "E19"], names);
        assert_eq!(
            all.map(|look| look.colour.2 > look.colour.0),
            [true, true, true, false, false, false]
        );
        let of_one_figure = BTreeSet::from_iter(all[..4].iter().map(|look| look.colour.1));
        assert_eq!(of_one_figure.len(), 4);
    }

    #[test]
    fn a_configuration_keeps_its_marker_under_a_condition() {
        let names = ["5 copies", "coded 3+2", "coded 3+2 on loopback", "coded 3+2 at 200 Mbit/s"];
        let [copies, coded, one, other] = looks(&["E1"], names);
        assert_eq!([one.shape, other.shape], [coded.shape; 2]);
        assert_ne!(copies.shape, coded.shape);
        assert!(one.dash != other.dash && one.pattern != other.pattern);
    }

    #[test]
    fn published_numbers_have_the_colour_of_ours_and_another_marker() {
        let names = ["coded 3+2", "paper: CRaft, k = 3", "coded 2+3", "paper: CRaft, k = 2"];
        let [ours, theirs, other, others] = looks(&["E25"], names);
        assert!(ours.colour == theirs.colour && other.colour == others.colour);
        assert!(ours.colour != other.colour && ours.shape != theirs.shape);
    }
}
