//! The section on threats to validity. Each statement follows from the trials of the chapter, and
//! names the figures to which it applies.

use super::document::{Heading, Paragraph, Part};
use super::floats::{self, Float, Width, reference};
use crate::analysis::precision::Precision;
use crate::analysis::scope::Scope;
use crate::figures::footnote::is_lasting_distortion;
use crate::figures::{Figure, Origin, Row};
use crate::format::{listed, trials_text};
use crate::model::{Chapter, Report};
use crate::text::caption::setup::shared_machine;
use crate::text::caption::trial_counts;
use crate::text::chapter::setup::duration_text;
use crate::text::chapter::{margin_text, precision_cells};
use crate::text::quality;
use crate::trials::Note;
use distkv_experiment::text;

/// The label of the section.
pub const LABEL: &str = "distkv-threats";
const TABLE_LABEL: &str = "distkv-precision";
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

pub fn section(report: &Report<'_>, chapter: &Chapter<'_>) -> Part {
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
    let topics = [
        ("threats-hardware", threats.hardware()),
        ("threats-emulation", [threats.emulation(), threats.simulation()].concat()),
        ("threats-bottlenecks", threats.bottlenecks()),
        ("threats-interference", threats.interference()),
        ("threats-scope", threats.scope()),
        ("threats-precision", threats.precision()),
    ];
    let filled = topics.into_iter().filter(|(_, sentences)| !sentences.is_empty());
    let paragraph =
        |(id, sentences)| Paragraph { lead: Some(text!(id)), sentences, footnote: None };
    Part {
        heading: Some(Heading::new(text!("threats-title"), LABEL)),
        paragraphs: filled.map(paragraph).collect(),
        floats: threats.precision_table(),
    }
}

impl Threats<'_> {
    /// `Figure 3`, `Figures 1 to 4 and 7`, or `all figures`; None if no figure is `chosen`.
    fn figures_with(&self, chosen: impl Fn(&Evidence<'_>) -> bool) -> Option<String> {
        let count = self.figures.iter().filter(|evidence| chosen(evidence)).count();
        if count > 1 && count == self.figures.len() {
            return Some(text!("threats-all-figures"));
        }
        let mut parts = Vec::new();
        for run in self.figures.split(|evidence| !chosen(evidence)) {
            match run {
                [first, .., last] if run.len() >= RANGE_MIN => {
                    parts.push(text!("range", low = first.reference(), high = last.reference()));
                }
                _ => parts.extend(run.iter().map(Evidence::reference)),
            }
        }
        (count > 0).then(|| text!("threats-figures", count = count, numbers = listed(&parts)))
    }

    /// The entry `id` for the `chosen` figures; None if there are none.
    fn about(&self, id: &str, chosen: impl Fn(&Evidence<'_>) -> bool) -> Option<String> {
        Some(text!(id, figures = self.figures_with(chosen)?))
    }

    fn hardware(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        if let Some(figures) = self.figures_with(|evidence| !evidence.origin.machines.is_empty()) {
            let counts: Vec<String> = self.origin.machines.iter().map(usize::to_string).collect();
            sentences.push(text!("threats-machines", counts = listed(&counts), figures = figures));
        }
        if let Some(figures) = self.figures_with(|evidence| evidence.origin.shared_machine) {
            let id = if sentences.is_empty() { "threats-shared" } else { "threats-partly-shared" };
            let machine = shared_machine(std::slice::from_ref(&self.origin));
            sentences.push(text!(id, machine = machine, figures = figures));
            sentences.push(text!("threats-separate-machines"));
        }
        sentences
    }

    fn emulation(&self) -> Vec<String> {
        let conditions = [
            self.about("threats-bandwidth", |evidence| evidence.scope.rates.is_some()),
            self.about("threats-delay", |evidence| evidence.scope.has_delay()),
            self.about("threats-loss", |evidence| evidence.scope.losses.is_some()),
        ];
        let conditions: Vec<String> = conditions.into_iter().flatten().collect();
        let mut sentences = Vec::new();
        if !conditions.is_empty() {
            sentences.push(text!("threats-emulated", conditions = listed(&conditions)));
        }
        sentences.extend(self.about("threats-kernel", |evidence| evidence.scope.has_kernel_links));
        sentences.extend(self.about("threats-loopback", |evidence| evidence.scope.has_loopback));
        sentences
    }

    fn simulation(&self) -> Vec<String> {
        let is_all = |scope: &Scope| scope.simulated_count == scope.trial_count;
        let wholly = |found: &Evidence<'_>| found.origin.simulated && is_all(&found.scope);
        let partly = |found: &Evidence<'_>| found.origin.simulated && !is_all(&found.scope);
        let mut sentences = Vec::new();
        sentences.extend(self.about("threats-simulated", wholly));
        sentences.extend(self.about("threats-partly-simulated", partly));
        if sentences.is_empty() {
            return vec![text!("threats-not-simulated")];
        }
        sentences.extend(self.report.quality.simulation.as_ref().map(quality::model_error));
        sentences
    }

    fn bottlenecks(&self) -> Vec<String> {
        let limits = [
            ("threats-cpu-bound", self.points_with(is_machine_bound)),
            ("threats-window-bound", self.points_with(is_window_bound)),
            ("threats-lower-bounds", self.points_with(|point| point.has(Note::LOWER_BOUND))),
        ];
        limits.into_iter().filter_map(|(id, points)| Some(text!(id, points = points?))).collect()
    }

    /// `3 of the 28 points in Figure 6 and every point in Figure 2`; None without such points.
    fn points_with(&self, chosen: impl Fn(&Row) -> bool) -> Option<String> {
        let counts = |evidence: &Evidence<'_>| {
            let points = || evidence.figure.all_points();
            (points().filter(|point| chosen(point)).count(), points().count())
        };
        let mut parts = Vec::new();
        for evidence in &self.figures {
            let (count, total) = counts(evidence);
            if 0 < count && count < total {
                let figure = evidence.reference();
                parts.push(text!("threats-points", count = count, total = total, figure = figure));
            }
        }
        if parts.len() > COUNTED_FIGURES_MAX {
            parts.clear();
            parts.extend(self.about("threats-some-points", |evidence| {
                let (count, total) = counts(evidence);
                0 < count && count < total
            }));
        }
        parts.extend(self.about("threats-every-point", |evidence| {
            let (count, total) = counts(evidence);
            0 < count && count == total
        }));
        if parts.is_empty() { None } else { Some(listed(&parts)) }
    }

    fn interference(&self) -> Vec<String> {
        let Scope { trial_count, simulated_count, stolen_count, .. } = self.chapter.scope;
        let mut sentences = Vec::new();
        if stolen_count > 0 {
            sentences.push(text!("threats-steal", count = stolen_count, total = trial_count));
        } else if simulated_count < trial_count {
            sentences.push(text!("threats-no-steal"));
        }
        for &note in self.origin.notes.keys() {
            let figures = self.figures_with(|evidence| evidence.origin.notes.contains_key(&note));
            let Some(figures) = figures else { continue };
            if note == Note::OTHER_PROCESSES {
                sentences.push(text!("threats-other-processes", figures = figures));
            } else if is_lasting_distortion(note) {
                sentences.push(text!("threats-caveat", figures = figures, note = note.term()));
            }
        }
        let results = || self.chapter.sections.iter().map(|section| section.results);
        let repeated: usize = results().map(|results| results.repeated_count).sum();
        let excluded: usize = results().map(|results| results.invalid_count).sum();
        let id = match (repeated, excluded) {
            (0, 0) => "threats-no-invalid",
            (0, _) => "threats-excluded",
            (_, 0) => "threats-repeated",
            _ => "threats-partly-repeated",
        };
        sentences.push(text!(id, trials = trials_text(repeated + excluded), repeated = repeated));
        sentences
    }

    fn scope(&self) -> Vec<String> {
        let scope = &self.chapter.scope;
        let mut sentences = Vec::new();
        if let Some(seconds) = scope.median_seconds()
            && seconds < SHORT_TRIAL_SECONDS
        {
            sentences.push(text!("threats-short-trials", time = duration_text(seconds)));
        }
        if scope.policies.len() > 1 && scope.other_stores.is_empty() {
            sentences.push(text!("threats-shared-code"));
        }
        sentences
    }

    fn precision(&self) -> Vec<String> {
        let mut sentences = vec![text!("threats-trials", trials = trial_counts(&self.origin))];
        let medians =
            self.figures.iter().filter_map(|found| Some((found, found.precision.median()?)));
        let Some((widest, margin)) = medians.max_by(|left, right| left.1.total_cmp(&right.1))
        else {
            if self.figures.iter().any(|evidence| evidence.precision == Precision::Unknown) {
                sentences.push(text!("threats-no-intervals"));
            }
            return sentences;
        };
        let margin = margin_text(margin);
        if self.figures.len() == 1 {
            sentences.push(text!("threats-median-interval", margin = margin));
            return sentences;
        }
        sentences.push(text!("threats-intervals", figure = widest.reference(), margin = margin));
        let is_wide = |found: &Evidence<'_>| {
            found.precision.median().is_some_and(|share| share > WIDE_MARGIN)
        };
        if let Some(figures) = self.figures_with(is_wide) {
            let margin = margin_text(WIDE_MARGIN);
            sentences.push(text!("threats-wide-intervals", margin = margin, figures = figures));
        }
        let lacks_intervals = |found: &Evidence<'_>| found.precision == Precision::Unknown;
        sentences.extend(self.about("threats-too-few-trials", lacks_intervals));
        sentences
    }

    fn precision_table(&self) -> Vec<Float> {
        let has_intervals = self.figures.iter().any(|found| found.precision.median().is_some());
        if !has_intervals || self.figures.len() == 1 {
            return Vec::new();
        }
        const WIDTHS: [Width; 5] = [
            Width::Text(3.5),
            Width::Rest,
            Width::Number(4.0),
            Width::Number(4.0),
            Width::Number(4.0),
        ];
        let headings = [
            "latex-figure",
            "precision-subject",
            "precision-trials",
            "precision-median",
            "precision-widest",
        ];
        let pages = self.figures.chunks(ROWS_PER_TABLE).map(|figures| {
            let mut rows = vec![headings.map(|id| text!(id)).to_vec()];
            rows.extend(figures.iter().map(Evidence::row));
            floats::text_table(&rows, &WIDTHS, true)
        });
        let caption = [text!("precision-trials-note"), text!("precision-note")].join(" ");
        floats::table(TABLE_LABEL, &text!("precision-title"), &caption, 36.0, pages.collect())
    }
}

impl Evidence<'_> {
    fn reference(&self) -> String {
        reference("fig", &self.figure.id)
    }

    fn row(&self) -> Vec<String> {
        let Origin { trials_min, trials_max, .. } = self.origin;
        let trials = if trials_min == trials_max {
            trials_min.to_string()
        } else {
            text!("range-short", low = trials_min, high = trials_max)
        };
        let [median, widest] = precision_cells(self.precision);
        vec![self.reference(), self.figure.title.clone(), trials, median, widest]
    }
}

fn is_window_bound(point: &Row) -> bool {
    point.notes.iter().any(|note| note.bottleneck() == Some("the send windows"))
}

/// False for a point whose links were saturated too.
fn is_machine_bound(point: &Row) -> bool {
    let was_full = point.has(Note::PEAK_OF_CORES) || point.is_machine_bound();
    // Other processes fill the cores too, and have a paragraph of their own.
    was_full && !point.has(Note::OTHER_PROCESSES)
}
