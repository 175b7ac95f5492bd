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
        /// YCSB's scrambled Zipf distribution, which is flatter than a true one.
        Zipfian = "zipfian",
        /// A true Zipf distribution over the records, θ = 0.99.
        ZipfianTrue = "zipfian-true",
        /// Newer records are more frequent.
        Latest = "latest",
        /// A share of the requests goes to a share of the records.
        Hotspot = "hotspot",
        /// In the order of the record numbers.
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
        /// Zipf: short lengths are more frequent.
        Zipfian = "zipfian",
        /// By the histogram in `fieldlengthhistogram`.
        Histogram = "histogram",
        /// Generalized Pareto with the parameters `distkv.pareto.*`, as measured in production
        /// systems.
        Pareto = "pareto",
    }
}
choices! {
    /// The distribution of scan lengths (`scanlengthdistribution`).
    ScanDistribution {
        /// Every length is equally frequent.
        Uniform = "uniform",
        /// Zipf: short lengths are more frequent.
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
    /// The effect of an update (`distkv.update`).
    UpdateMode {
        /// As in YCSB: reads the record, replaces a field and writes it, unless `writeallfields` is
        /// set.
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
        /// From the time at which the operation is sent.
        Op = "op",
        /// From the time at which it is due.
        Intended = "intended",
        /// Both latencies.
        Both = "both",
    }
}
choices! {
    /// The arrival process under a target rate (`distkv.arrivals`).
    Arrivals {
        /// At equal intervals, as in YCSB.
        Fixed = "fixed",
        /// A Poisson process.
        Poisson = "poisson",
    }
}
