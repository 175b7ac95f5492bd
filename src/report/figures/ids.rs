//! The ids of the figures that accompany a figure of throughput: its peak and its load curve. Users
//! know these ids from file names, and give them to `--only`.

const PEAK_SUFFIX: &str = "-peak";
const LOAD_CURVE_SUFFIX: &str = "-load-curve";
/// A load curve accompanies the default figure whose id ends so.
const THROUGHPUT_SUFFIX: &str = "-throughput";

/// The id of the figure that shows the figure `id` at the peak.
pub fn peak(id: &str) -> String {
    format!("{id}{PEAK_SUFFIX}")
}

/// The inverse of [`peak`].
pub fn without_peak(id: &str) -> Option<&str> {
    id.strip_suffix(PEAK_SUFFIX)
}

/// The id of the load curve of the figure `id`; None unless that is a default figure of throughput.
pub fn load_curve(id: &str) -> Option<String> {
    Some(format!("{}{LOAD_CURVE_SUFFIX}", id.strip_suffix(THROUGHPUT_SUFFIX)?))
}

/// The inverse of [`load_curve`].
pub fn without_load_curve(id: &str) -> Option<String> {
    Some(format!("{}{THROUGHPUT_SUFFIX}", id.strip_suffix(LOAD_CURVE_SUFFIX)?))
}
