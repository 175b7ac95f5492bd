//! The options of `distkv reproduce` that set the default point of the chapter.

use distkv_experiment::study;

#[derive(Clone, Debug, clap::Args)]
pub struct SettingArgs {
    /// Policy under evaluation; the one that it replaces becomes a baseline [default: craft]
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    policy: Option<String>,
    /// Erasure code as K+M, on K+M nodes [default: 3+2]
    #[arg(long, value_name = "K+M", help_heading = HEADING)]
    code: Option<String>,
    /// Number of nodes; without --code, half of them, rounded down, hold parity [default: 5]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    nodes: Option<String>,
    /// Size of the values [default: 16KiB]
    #[arg(long, value_name = "SIZE", help_heading = HEADING)]
    value: Option<String>,
    /// Bandwidth per node, in Mbit/s; 0 means no limit [default: 50mbit]
    #[arg(long, value_name = "RATE", help_heading = HEADING)]
    rate: Option<String>,
    /// Scope of the bandwidth limit: duplex, shared or egress [default: duplex]
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    links: Option<String>,
    /// Packet loss between nodes, in percent [default: 0]
    #[arg(long, value_name = "PERCENT", help_heading = HEADING)]
    loss: Option<String>,
    /// One-way delay between nodes, in milliseconds [default: 0]
    #[arg(long, value_name = "TIME", help_heading = HEADING)]
    delay: Option<String>,
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    #[arg(help = crate::cli::cluster::backend_help())]
    backend: Option<String>,
    /// Policies to compare with; ratios refer to the first [default: replicate,chain]
    #[arg(long, value_name = "LIST", help_heading = HEADING)]
    baseline: Option<String>,
}

impl SettingArgs {
    /// The options that were given, with their values.
    pub(super) fn options(self) -> Vec<(String, String)> {
        let Self { policy, code, nodes, value, rate, links, loss, delay, backend, baseline } = self;
        let values = [policy, code, nodes, value, rate, links, loss, delay, backend, baseline];
        let options = study::OPTIONS.into_iter().zip(values);
        options.filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
    }
}

const HEADING: &str = "Default point of the chapter";
