//! Released names that this crate does not use itself, by the module that offers them.

pub mod answer;
pub mod claims;
mod conversions;
pub mod paired;
pub mod reproduced;

pub mod draw {
    /// True, because every build draws PDFs.
    pub const fn has_pdf() -> bool {
        true
    }
}

pub mod data {
    pub use crate::data::BarPart as Part;
    pub use crate::data::Timeline as Course;
    pub use crate::data::TimelineEstimate as CoursePoint;
}

pub mod findings {
    /// The chapters of reports up to commit 4a5afaf7. Questions and their order now stand in the
    /// experiment files.
    #[rustfmt::skip]
    pub const STORY: [(&str, &[&str]); 4] = [
        ("When does coding pay?", &[
            "E2", "E18", "E18-size", "E19", "E1", "E6", "E6-seven", "E20", "E11-capacity", "E11",
            "E8", "E8-best", "E8-puts", "E8-floors", "E8-new", "E8-aged", "E8-aged-small",
            "E8-reads", "E8-unsynced", "E8-sockets", "E1-storage", "E1-data", "E1-growth",
            "E1-stalls", "E1-cores", "E1-direct", "E1-compaction", "E1-large", "E1-sockets", "S2",
            "S3", "S4",
        ]),
        ("What does it cost?", &[
            "E3", "S5", "E4", "E4-policies", "E4-sealed", "E12-reads", "E14", "E12", "E7", "E7-e2e",
            "E16", "E16-pipelines", "E16-latency", "E16-connections", "E16-reads",
        ]),
        ("What happens under failures?", &[
            "E9", "E9-time", "E10", "E10-many", "E10-repair", "E10-return", "E5", "E13", "E17",
            "E15", "E16-failures",
        ]),
        ("How is it checked?", &[
            "AA", "S1"
        ]),
    ];

    /// The position of an experiment in [`STORY`].
    pub fn rank(experiment: &str) -> usize {
        let all = STORY.iter().flat_map(|chapter| chapter.1);
        all.clone().position(|known| *known == experiment).unwrap_or(all.count())
    }
}

pub mod caption {
    use crate::caption::panels;
    use crate::data::{FigureData, Plot};
    use crate::stats::RANGE_BELOW;

    /// True if the points with few trials are the rarer kind.
    pub fn marks_few(data: &FigureData) -> bool {
        let trial_counts = |one: &&FigureData| -> Vec<usize> {
            match &one.plot {
                Plot::Points(points) => {
                    let all = points.series.iter().flat_map(|line| &line.points);
                    all.map(|point| point.y.trials).collect()
                }
                Plot::Stacked(bars) => bars.stacks.iter().map(|stack| stack.total.trials).collect(),
                Plot::Surface(surface) => {
                    surface.cells.iter().map(|cell| cell.ratio.trials).collect()
                }
                Plot::Timeline(_) | Plot::Distributions(_) | Plot::Facets(_) => Vec::new(),
            }
        };
        let all: Vec<usize> = panels(data).iter().flat_map(trial_counts).collect();
        2 * all.iter().filter(|trials| **trials < RANGE_BELOW).count() <= all.len()
    }
}
