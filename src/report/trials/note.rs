//! Notes: the facts about a trial or a point that a reader of its numbers must know.

use distkv_experiment::bottleneck::Bottleneck;
use distkv_experiment::conditions::is_distortion;
use distkv_experiment::{remarks, terms};

/// A note, identified by the key that CSV and JSON files have for it.
///
/// The runner's remarks are an open set, so this is no enum. Notes sort by their keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Note(&'static str);

impl Note {
    /// More than [`ERROR_SHARE_BOUND`](super::ERROR_SHARE_BOUND) of the operations failed.
    pub const ERRORS: Self = Self("errors > 1 %");
    /// Only all trials together have enough operations for the percentile.
    pub const POOLED: Self = Self("percentile of all trials together");
    /// Even all trials together have too few operations, so their point is not drawn.
    pub const TOO_FEW_OPERATIONS: Self =
        Self("left out, with too few operations for this percentile,");
    /// All trials gave the same number.
    pub const DETERMINISTIC: Self = Self("deterministic: the same in all trials");
    /// The trial shared interleaved time slices with those that it is compared with.
    pub const INTERLEAVED: Self = Self("loaded in alternating turns");
    /// The throughput is zero, because more nodes have failed than the system tolerates.
    pub const UNAVAILABLE: Self = Self("calculated: too many nodes are away");
    /// The number follows from the parameters alone.
    pub const CALCULATED: Self = Self("calculated");
    /// A simulation has none of the stalls that make the tail of a real machine.
    pub const SIMULATED_TAIL: Self = Self("simulated tail, which is no prediction");
    /// The harness, and not the store, has limited the peak.
    pub const LOWER_BOUND: Self = Self("peak is a lower bound");
    /// The baseline of this peak is a lower bound, so their ratio is an upper bound.
    pub const BASELINE_IS_LOWER_BOUND: Self = Self("baseline's peak is a lower bound");
    /// The plotted ratio has a lower bound as its baseline.
    pub const UPPER_BOUND: Self = Self("ratio is an upper bound");

    // The remarks of the runner that the report treats specially. `remarks` explains them.
    pub const BEHIND: Self = Self(remarks::BEHIND);
    pub const BEYOND_BOUND: Self = Self(remarks::BEYOND_BOUND);
    pub const MOST_CLIENTS: Self = Self(remarks::MOST_CLIENTS);
    pub const NO_PREDICTION: Self = Self(remarks::NO_PREDICTION);
    pub const NOT_STARTED: Self = Self(remarks::NOT_STARTED);
    pub const OTHER_PROCESSES: Self = Self("other programs took over 10 % of CPU time");
    pub const PEAK_OF_CORES: Self = Self(remarks::PEAK_OF_CORES);
    pub const PEAK_OF_GENERATOR: Self = Self(remarks::PEAK_OF_GENERATOR);
    pub const PEAK_OF_LOAD_LINK: Self = Self(remarks::PEAK_OF_LOAD_LINK);
    pub const PEAK_OF_RECORDS: Self = Self(remarks::PEAK_OF_RECORDS);
    pub const READING_UPDATES: Self = Self(remarks::READING_UPDATES);
    pub const STOLEN: Self = Self(remarks::STOLEN);
    pub const STORED_BEFORE_FAILURES: Self = Self(remarks::STORED_BEFORE_FAILURES);
    pub const UNSTEADY: Self = Self(remarks::UNSTEADY);

    /// The notes for which a point is drawn hollow, in the order in which a caption lists them.
    pub const HOLLOW: [Self; 8] = [
        Self::ERRORS,
        Self::NOT_STARTED,
        Self::BEHIND,
        Self::BEYOND_BOUND,
        Self::NO_PREDICTION,
        Self::SIMULATED_TAIL,
        Self::LOWER_BOUND,
        Self::UPPER_BOUND,
    ];

    pub const fn from_key(key: &'static str) -> Self {
        Self(key)
    }

    /// Its spelling in results and in files for programs.
    pub const fn key(self) -> &'static str {
        self.0
    }

    /// The words for readers.
    pub fn term(self) -> String {
        terms::note(self.0)
    }

    /// The terms of `notes`, with `separator` between them.
    pub fn join(notes: &[Self], separator: &str) -> String {
        let terms: Vec<String> = notes.iter().map(|note| note.term()).collect();
        terms.join(separator)
    }

    /// The keys of `notes`, with `separator` between them.
    pub fn join_keys(notes: &[Self], separator: &str) -> String {
        let keys: Vec<&str> = notes.iter().map(|note| note.key()).collect();
        keys.join(separator)
    }

    /// The resource that limited the trial, if this note names one.
    pub fn bottleneck(self) -> Option<&'static str> {
        remarks::limit_words(self.0)
    }

    /// True if it names the CPU or the disk as the bottleneck, and no link.
    pub fn is_machine_bottleneck(self) -> bool {
        Bottleneck::OF_MACHINE.iter().any(|bottleneck| bottleneck.key() == self.0)
    }

    /// True for a condition of the machine that distorts a trial.
    pub fn is_distortion(self) -> bool {
        is_distortion(self.0)
    }
}

impl std::fmt::Display for Note {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.term())
    }
}
