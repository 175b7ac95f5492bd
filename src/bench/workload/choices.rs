//! Workload properties with a fixed list of values, named as in YCSB.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

macro_rules! choices {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $text:literal),+ $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum $name {
            $($(#[$variant_doc])* #[serde(rename = $text)] $variant),+
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(match self { $(Self::$variant => $text),+ })
            }
        }

        impl FromStr for $name {
            type Err = String;

            fn from_str(text: &str) -> Result<Self, String> {
                match text {
                    $($text => Ok(Self::$variant),)+
                    _ => Err(format!("one of {}", [$($text),+].join(", "))),
                }
            }
        }
    };
}

choices! {
    /// The distribution of requests over records (`requestdistribution`).
    RequestDistribution {
        /// Every record is equally frequent.
        Uniform = "uniform",
        /// YCSB's scrambled Zipf distribution, which is less skewed than an exact one.
        Zipfian = "zipfian",
        /// An exact Zipf distribution over the records, with θ = 0.99.
        ZipfianTrue = "zipfian-true",
        /// Newer records are more frequent.
        Latest = "latest",
        /// A given fraction of the requests goes to a given fraction of the records.
        Hotspot = "hotspot",
        /// Records are accessed in the order of their numbers.
        Sequential = "sequential",
        /// The distance from the newest record is exponentially distributed.
        Exponential = "exponential",
    }
}
choices! {
    /// The distribution of field lengths (`fieldlengthdistribution`).
    LengthDistribution {
        /// Always `fieldlength`.
        Constant = "constant",
        /// Uniform from `minfieldlength` to `fieldlength`.
        Uniform = "uniform",
        /// A Zipf distribution that favours short lengths.
        Zipfian = "zipfian",
        /// The distribution in the histogram file `fieldlengthhistogram`.
        Histogram = "histogram",
        /// A generalised Pareto distribution with the parameters `distkv.pareto.*`, which models
        /// production workloads.
        Pareto = "pareto",
    }
}
choices! {
    /// The distribution of scan lengths (`scanlengthdistribution`).
    ScanDistribution {
        /// Every length is equally frequent.
        Uniform = "uniform",
        /// A Zipf distribution that favours short lengths.
        Zipfian = "zipfian",
    }
}
choices! {
    /// Whether key names are hashed (`insertorder`).
    InsertOrder {
        /// Hashed: inserts are spread over the key space.
        Hashed = "hashed",
        /// Not hashed: inserts go to the end of the key space.
        Ordered = "ordered",
    }
}
choices! {
    /// The way in which an update is performed (`distkv.update`).
    UpdateMode {
        /// YCSB's behaviour: reads the record, replaces one field and writes the record back,
        /// unless `writeallfields` is set.
        Ycsb = "ycsb",
        /// Writes whole records without reading them.
        Put = "put",
    }
}
choices! {
    /// The encoding of a record as a value (`distkv.record`).
    RecordFormat {
        /// Field names, lengths and bytes.
        Fields = "fields",
        /// The bytes of the only field, so that each value has exactly the length `fieldlength`.
        Raw = "raw",
    }
}
choices! {
    /// The latency that is reported under a target rate (`measurement.interval`).
    Interval {
        /// The latency from the time at which the operation is sent.
        Op = "op",
        /// The latency from the scheduled start of the operation.
        Intended = "intended",
        /// Both latencies.
        Both = "both",
    }
}
choices! {
    /// The arrival process under a target rate (`distkv.arrivals`).
    Arrivals {
        /// Equally spaced arrivals, as in YCSB.
        Fixed = "fixed",
        /// A Poisson process.
        Poisson = "poisson",
    }
}
