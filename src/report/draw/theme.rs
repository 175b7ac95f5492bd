//! What all figures of a run have in common: the look of each configuration, the size and the inks.

use super::panels::names;
use super::style::{Look, colour_of};
use crate::caption::panels;
use crate::data::FigureData;
use distkv_core::types::Code;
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
    /// The colour of its policy or library, if that has one.
    fixed: Option<usize>,
    colour: usize,
    shade: usize,
    form: usize,
}

impl Theme {
    /// Gives each name one look for all `figures`.
    pub fn of(figures: &[FigureData]) -> Self {
        Self::default().with(figures)
    }

    /// Adds the names of further figures. Known names keep their looks.
    pub fn with(self, figures: &[FigureData]) -> Self {
        let named = |data| panels(data).into_iter().flat_map(names).map(|one| (one.0, one.1));
        self.with_names(figures.iter().map(named))
    }

    /// Adds figures with these series, each with its name and the parameters behind it. Series
    /// of one figure differ first of all, and others as far as there are looks enough.
    pub(super) fn with_names(
        self,
        figures: impl IntoIterator<Item = impl Iterator<Item = (String, String)>>,
    ) -> Self {
        let (known, mut all) = (self.series.len(), self.series);
        all.iter_mut().for_each(|one| one.figures.clear());
        for (figure, names) in figures.into_iter().enumerate() {
            for (name, written) in names {
                let (name, fixed) = (plain(&name).to_owned(), colour_of(&written));
                match all.iter_mut().find(|known| known.name == name) {
                    Some(known) => known.figures.extend([figure]),
                    None => all.push(Dressed {
                        name,
                        fixed,
                        figures: [figure].into(),
                        ..Dressed::default()
                    }),
                }
            }
        }
        all[known..].sort_by_key(|one| (one.fixed.is_none(), Reverse(one.figures.len())));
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
        }
        Self { series: all, ..self }
    }

    pub(super) fn look(&self, name: &str, simulated: bool) -> Look {
        let find = |name: &str| self.series.iter().find(|known| known.name == name);
        let look =
            |series: &Dressed| Look::new(series.colour, series.shade, series.form, simulated);
        let own = look(find(plain(name)).unwrap_or(&Dressed::default()));
        // A configuration keeps its marker under a condition. Dashes and shades tell those apart.
        let whole = configuration(name).and_then(find);
        Look { shape: whole.map_or(own.shape, |series| look(series).shape), ..own }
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

/// A simulated series looks like its measured twin.
fn plain(name: &str) -> &str {
    name.trim_end_matches(" (sim)")
}

/// `coded 3+2` for `coded 3+2 on loopback`; None for a name that begins with no code or copies.
fn configuration(name: &str) -> Option<&str> {
    let end = name.match_indices([' ', ',']).nth(1)?.0;
    let (first, second) = name[..end].split_once(' ')?;
    let is_copies = first.parse::<u8>().is_ok() && second == "copies";
    (is_copies || second.parse::<Code>().is_ok()).then(|| &name[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_marker_stands_for_one_configuration_in_all_figures() {
        let names = ["5 copies", "coded 3+2", "coded 6+3", "7 copies"];
        let figures = [&names[..3], &names[2..], &names[1..2]];
        let theme = Theme::default().with_names(
            figures.map(|all| all.iter().map(|name| ((*name).to_owned(), (*name).to_owned()))),
        );
        let shapes = BTreeSet::from_iter(names.map(|name| theme.look(name, false).shape as u8));
        assert_eq!(shapes.len(), names.len());
    }

    #[test]
    fn a_configuration_keeps_its_marker_under_a_condition() {
        let names = ["5 copies", "coded 3+2", "coded 3+2 on loopback", "coded 3+2, lease"];
        let theme = Theme::default().with_names(
            [&names[..2], &names[2..]]
                .map(|all| all.iter().map(|name| ((*name).to_owned(), (*name).to_owned()))),
        );
        let [copies, coded, one, other] = names.map(|name| theme.look(name, false));
        assert_eq!([one.shape, other.shape], [coded.shape; 2]);
        assert_ne!(copies.shape, coded.shape);
        assert!(one.dash != other.dash && one.pattern != other.pattern);
    }
}
