//! The section on threats to validity. Each statement follows from the trials of the chapter, and
//! names the figures to which it applies.

use super::floats::TableFloat;
use super::prose::prose;
use crate::analysis::precision::Precision;
use crate::analysis::scope::Scope;
use crate::figures::footnote::is_lasting_distortion;
use crate::figures::{Figure, Origin, Row};
use crate::format::{listed, trials_text};
use crate::model::{Chapter, Report};
use crate::text::caption::setup::shared_machine;
use crate::text::caption::trial_counts;
use crate::text::chapter::setup::duration_text;
use crate::text::chapter::{PRECISION_NOTE, margin_text, precision_cells};
use crate::text::quality;
use crate::trials::Note;
use std::fmt::Write as _;

/// A median interval above this share of the estimate is called wide.
const WIDE_MARGIN: f64 = 0.1;
/// Trials below this time cannot show how a store ages.
const SHORT_TRIAL_SECONDS: f64 = 60.0;
/// The number of figures that one table of intervals has room for.
const ROWS_PER_TABLE: usize = 20;
/// A sentence counts the points of up to this many figures, and only names more.
const COUNTED_FIGURES_MAX: usize = 3;
/// From this length on, a run of consecutive figures is written as a range.
const RANGE_MIN: usize = 3;

/// A figure of the chapter, with what is known of its trials.
struct Evidence<'a> {
    figure: &'a Figure,
    origin: Origin,
    scope: Scope,
    precision: Precision,
}

struct Threats<'a> {
    report: &'a Report<'a>,
    chapter: &'a Chapter<'a>,
    /// In the order of their numbers.
    figures: Vec<Evidence<'a>>,
    /// The origin of all figures together.
    origin: Origin,
}

pub fn section(report: &Report<'_>, chapter: &Chapter<'_>) -> String {
    let mut figures = Vec::new();
    for section in &chapter.sections {
        for figure in section.figures.iter().map(|shown| shown.figure) {
            let (origin, scope) = (figure.origin(), section.scope_of(figure));
            figures.push(Evidence { figure, origin, scope, precision: Precision::new(figure) });
        }
    }
    let origins = figures.iter().map(|evidence| evidence.origin.clone());
    let origin = origins.reduce(Origin::merged).unwrap_or_default();
    let threats = Threats { report, chapter, figures, origin };
    let mut text = "\n\\distkvheading{Threats to validity}{Threats to validity}\n\
                    \\label{sec:distkv-threats}\n"
        .to_owned();
    for (lead, sentences) in [
        ("Hardware", threats.hardware()),
        ("Emulation and simulation", [threats.emulation(), threats.simulation()].concat()),
        ("Bottlenecks", threats.bottlenecks()),
        ("Interference", threats.interference()),
        ("Scope", threats.scope()),
        ("Precision", threats.precision()),
    ] {
        if !sentences.is_empty() {
            let _ = writeln!(text, "\\distkvlead{{{lead}}}\n{}\n", sentences.join("\n"));
        }
    }
    text + &threats.precision_tables()
}

impl Threats<'_> {
    /// `Figure 3`, `Figures 1 to 4 and 7`, or `all figures`; None if no figure is `chosen`.
    fn figures_with(&self, chosen: impl Fn(&Evidence<'_>) -> bool) -> Option<String> {
        let count = self.figures.iter().filter(|evidence| chosen(evidence)).count();
        if count > 1 && count == self.figures.len() {
            return Some("all figures".to_owned());
        }
        let mut parts = Vec::new();
        for run in self.figures.split(|evidence| !chosen(evidence)) {
            match run {
                [first, .., last] if run.len() >= RANGE_MIN => {
                    parts.push(format!("{} to~{}", first.reference(), last.reference()));
                }
                _ => parts.extend(run.iter().map(Evidence::reference)),
            }
        }
        match count {
            0 => None,
            1 => Some(format!("Figure~{}", parts.concat())),
            _ => Some(format!("Figures~{}", listed(&parts))),
        }
    }

    fn hardware(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if let Some(figures) = self.figures_with(|evidence| !evidence.origin.machines.is_empty()) {
            let counts: Vec<String> = self.origin.machines.iter().map(usize::to_string).collect();
            sentences.push(format!("The nodes ran on {} machines in {figures}.", listed(&counts)));
        }
        if let Some(figures) = self.figures_with(|evidence| evidence.origin.shared_machine) {
            let place = if sentences.is_empty() { String::new() } else { format!(" in {figures}") };
            sentences.push(format!(
                "All nodes and clients shared {}{place}, so they competed for its processor and \
                 its disk. Results that the network does not limit may differ on separate \
                 machines.",
                shared_machine(std::slice::from_ref(&self.origin))
            ));
        }
        sentences
    }

    fn emulation(&self) -> Vec<String> {
        let mut clauses = Vec::new();
        for (what, figures) in [
            ("limited bandwidth", self.figures_with(|evidence| evidence.scope.rates.is_some())),
            ("network delay", self.figures_with(|evidence| evidence.scope.has_delay())),
            ("packet loss", self.figures_with(|evidence| evidence.scope.losses.is_some())),
        ] {
            clauses.extend(figures.map(|figures| format!("{what} ({figures})")));
        }
        let mut sentences = Vec::new();
        if !clauses.is_empty() {
            sentences.push(format!(
                "We emulate {}. Emulated links have neither switches nor competing traffic.",
                listed(&clauses)
            ));
        }
        if let Some(figures) = self.figures_with(|evidence| evidence.scope.has_kernel_links) {
            sentences.push(format!("Points in {figures} use the traffic shaping of Linux."));
        }
        if let Some(figures) = self.figures_with(|evidence| evidence.scope.has_loopback) {
            sentences.push(format!(
                "Points in {figures} use the loopback interface without a bandwidth limit, which \
                 understates the cost of sending data."
            ));
        }
        sentences
    }

    fn simulation(&self) -> Vec<String> {
        let is_all = |scope: &Scope| scope.simulated_count == scope.trial_count;
        let wholly = self.figures_with(|found| found.origin.simulated && is_all(&found.scope));
        let partly = self.figures_with(|found| found.origin.simulated && !is_all(&found.scope));
        let mut sentences = Vec::new();
        sentences.extend(wholly.map(|figures| format!("The points in {figures} are simulated.")));
        sentences.extend(partly.map(|figures| {
            format!("Some points in {figures} are simulated, and are marked as such.")
        }));
        if sentences.is_empty() {
            return vec!["No point is simulated.".to_owned()];
        }
        let simulation = self.report.quality.simulation.as_ref();
        sentences.extend(simulation.map(|simulation| prose(&quality::model_error(simulation))));
        sentences
    }

    fn bottlenecks(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if let Some(points) = self.points_with(is_cpu_bound) {
            sentences.push(format!(
                "The CPU is the bottleneck at {points}. These results depend on the processor, and \
                 do not show what the network allows."
            ));
        }
        if let Some(points) = self.points_with(is_window_bound) {
            sentences.push(format!(
                "The congestion control of DistKV is the bottleneck at {points}. Another \
                 implementation of the same protocol may be faster there."
            ));
        }
        if let Some(points) = self.points_with(|point| point.has(Note::LOWER_BOUND)) {
            sentences.push(format!(
                "At {points}, the benchmark reached its limit before the store did. Such a peak is \
                 only a lower bound."
            ));
        }
        sentences
    }

    /// `3 of the 28 points in Figure 6, and at every point in Figure 2`; None without such points.
    fn points_with(&self, chosen: impl Fn(&Row) -> bool) -> Option<String> {
        let counts = |evidence: &Evidence<'_>| {
            let points = || evidence.figure.all_points();
            (points().filter(|point| chosen(point)).count(), points().count())
        };
        let mut parts = Vec::new();
        for evidence in &self.figures {
            let (count, total) = counts(evidence);
            if 0 < count && count < total {
                parts.push(format!(
                    "{count} of the {total} points in Figure~{}",
                    evidence.reference()
                ));
            }
        }
        if parts.len() > COUNTED_FIGURES_MAX {
            let partly = self.figures_with(|evidence| {
                let (count, total) = counts(evidence);
                0 < count && count < total
            });
            parts = partly.into_iter().map(|figures| format!("some points in {figures}")).collect();
        }
        let wholly = self.figures_with(|evidence| {
            let (count, total) = counts(evidence);
            0 < count && count == total
        });
        parts.extend(wholly.map(|figures| format!("every point in {figures}")));
        if parts.is_empty() { None } else { Some(parts.join(", and at ")) }
    }

    fn interference(&self) -> Vec<String> {
        let Scope { trial_count, simulated_count, stolen_count, .. } = self.chapter.scope;
        let mut sentences = Vec::new();
        if stolen_count > 0 {
            sentences.push(format!(
                "CPU steal, the time that the hypervisor withheld, exceeded 5\\,\\% in \
                 {stolen_count} of the {trial_count} trials, which remain in the results."
            ));
        } else if simulated_count < trial_count {
            sentences.push("CPU steal did not exceed 5\\,\\% in any trial.".to_owned());
        }
        for &note in self.origin.notes.keys() {
            let figures = self.figures_with(|evidence| evidence.origin.notes.contains_key(&note));
            let Some(figures) = figures else { continue };
            if note == Note::OTHER_PROCESSES {
                sentences.push(format!(
                    "Other processes used more than 10\\,\\% of the CPU time during trials \
                     in {figures}."
                ));
            } else if is_lasting_distortion(note) {
                let term = prose(&note.term());
                sentences.push(format!("A caveat applies to trials in {figures}: {term}."));
            }
        }
        let results = || self.chapter.sections.iter().map(|section| section.results);
        let repeated: usize = results().map(|results| results.repeated_count).sum();
        let excluded: usize = results().map(|results| results.invalid_count).sum();
        let invalid = trials_text(repeated + excluded);
        sentences.push(match (repeated, excluded) {
            (0, 0) => "No trial was invalid.".to_owned(),
            (0, _) => format!("We excluded {invalid} as invalid."),
            (_, 0) => format!("We excluded and repeated {invalid} as invalid."),
            _ => format!("We excluded {invalid} as invalid, and repeated {repeated} of them."),
        });
        sentences
    }

    fn scope(&self) -> Vec<String> {
        let scope = &self.chapter.scope;
        let mut sentences = Vec::new();
        if let Some(seconds) = scope.median_seconds()
            && seconds < SHORT_TRIAL_SECONDS
        {
            sentences.push(format!(
                "Trials are short: the median trial measures for {}. The results therefore \
                 miss effects that build up slowly, such as compaction in a full store.",
                prose(&duration_text(seconds))
            ));
        }
        if scope.policies.len() > 1 && scope.other_stores.is_empty() {
            sentences.push(
                "All systems that we measured share the code of DistKV, so the results compare \
                 protocols, and not independent implementations."
                    .to_owned(),
            );
        }
        sentences
    }

    fn precision(&self) -> Vec<String> {
        let mut sentences = vec![format!("Each point rests on {}.", trial_counts(&self.origin))];
        let medians =
            self.figures.iter().filter_map(|found| Some((found, found.precision.median()?)));
        let Some((widest, margin)) = medians.max_by(|left, right| left.1.total_cmp(&right.1))
        else {
            if self.figures.iter().any(|evidence| evidence.precision == Precision::Unknown) {
                sentences.push("That is too few for confidence intervals.".to_owned());
            }
            return sentences;
        };
        let margin = prose(&margin_text(margin));
        if self.figures.len() == 1 {
            sentences.push(format!("The median 95\\,\\% confidence interval is {margin}."));
            return sentences;
        }
        sentences.push(format!(
            "Table~\\ref{{tab:distkv-precision}} gives the median 95\\,\\% confidence interval of \
             each figure. The largest median is that of Figure~{}, at {margin}.",
            widest.reference()
        ));
        let is_wide = |found: &Evidence<'_>| {
            found.precision.median().is_some_and(|share| share > WIDE_MARGIN)
        };
        if let Some(figures) = self.figures_with(is_wide) {
            sentences.push(format!(
                "Small differences should not be interpreted where it exceeds {}: in {figures}.",
                prose(&margin_text(WIDE_MARGIN))
            ));
        }
        if let Some(figures) = self.figures_with(|found| found.precision == Precision::Unknown) {
            sentences.push(format!("There are too few trials for intervals in {figures}."));
        }
        sentences
    }

    fn precision_tables(&self) -> String {
        let has_intervals = self.figures.iter().any(|found| found.precision.median().is_some());
        let mut text = String::new();
        if !has_intervals || self.figures.len() == 1 {
            return text;
        }
        for (index, figures) in self.figures.chunks(ROWS_PER_TABLE).enumerate() {
            let mut content =
                "\\begin{tabular}{rp{\\dimexpr\\linewidth-19em\\relax}rrr}\n\\toprule\n\
                               Figure & Subject & Trials & Median & Widest \\\\\n\\midrule\n"
                    .to_owned();
            content.extend(figures.iter().map(Evidence::row));
            content.push_str("\\bottomrule\n\\end{tabular}");
            let (lead, label) = match index {
                0 => ("Precision of the figures", Some("distkv-precision")),
                _ => ("Precision of the figures, continued", None),
            };
            let caption = prose(&format!("Trials are counted per point. {PRECISION_NOTE}"));
            let table =
                TableFloat { lead, caption: &caption, label, width_em: 36.0, content: &content };
            text.push_str(&table.latex());
        }
        text
    }
}

impl Evidence<'_> {
    fn reference(&self) -> String {
        format!("\\ref{{fig:{}}}", self.figure.id)
    }

    fn row(&self) -> String {
        let Origin { trials_min, trials_max, .. } = self.origin;
        let trials = if trials_min == trials_max {
            trials_min.to_string()
        } else {
            format!("{trials_min}--{trials_max}")
        };
        let [median, widest] = precision_cells(self.precision).map(|cell| prose(&cell));
        format!(
            "{} & \\raggedright {} & {trials} & {median} & {widest} \\\\\n",
            self.reference(),
            prose(&self.figure.title)
        )
    }
}

fn is_window_bound(point: &Row) -> bool {
    point.notes.iter().any(|note| note.bottleneck() == Some("the send windows"))
}

/// False for a point whose links were saturated too.
fn is_cpu_bound(point: &Row) -> bool {
    let names_cores = |note: &Note| note.bottleneck() == Some("the cores");
    let were_cores_full = point.has(Note::PEAK_OF_CORES) || point.notes.iter().any(names_cores);
    // Other processes fill the cores too, and have a paragraph of their own.
    were_cores_full && !point.has(Note::OTHER_PROCESSES)
}
