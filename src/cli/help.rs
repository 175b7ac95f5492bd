//! Arranges the help: the commands in groups, and under `-h` only the common options of each.

use clap::{Arg, Command};
use std::fmt::Write as _;

const GROUPS: [(&str, &[&str]); 4] = [
    (
        "Measure",
        &[
            "sweep",
            "reproduce",
            "init",
            "plot",
            "explain",
            "compare",
            "claims",
            "bench",
            "failover",
            "calibrate",
        ],
    ),
    ("Run the store", &["cluster", "kv", "status", "node", "proxy", "keys"]),
    ("Maintain it", &["admin", "export", "import", "salvage"]),
    ("Check it", &["check", "sim"]),
];

/// The options that `-h` shows. A command that is not here has only a few.
const COMMON: [(&str, &str); 8] = [
    (
        "sweep",
        "workload code nodes loss backend value rate delay policy write-to read-from out budget \
         dry-run",
    ),
    (
        "reproduce",
        "profile out experiments list only set budget wait dry-run policy code value rate",
    ),
    ("plot", "results out only paper x metric"),
    ("bench", "cluster workload p clients duration rate json target"),
    ("failover", "kills nodes policy code json"),
    ("cluster", "nodes code policy data port loss delay rate sites proxy"),
    ("proxy", "cluster listen http password-file read-from write-to"),
    ("sim", "seeds start seed nodes policy"),
];

pub(super) fn arranged(mut program: Command) -> Command {
    for (name, common) in COMMON {
        program =
            program.mut_subcommand(name, |command| command.mut_args(|arg| ranked(arg, common)));
    }
    let (header, literal) =
        (*program.get_styles().get_header(), *program.get_styles().get_literal());
    let mut groups = String::new();
    for (heading, names) in GROUPS {
        let _ = writeln!(groups, "{header}{heading}:{header:#}");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let (name, about) =
                (command.get_name(), command.get_about().cloned().unwrap_or_default());
            let _ = writeln!(groups, "  {literal}{name:9}{literal:#}  {about}");
        }
        groups.push('\n');
    }
    let options = format!("{header}Options:{header:#}\n{{options}}");
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{groups}{options}{{after-help}}"
    ))
}

/// Gives an option its place among the `common` ones, or leaves it to `--help`.
fn ranked(arg: Arg, common: &str) -> Arg {
    let short = arg.get_short().map(String::from);
    let Some(name) = arg.get_long().or(short.as_deref()) else { return arg };
    match common.split(' ').position(|one| one == name) {
        Some(place) => arg.display_order(place),
        None if arg.get_help_heading().is_some() => arg.hide_short_help(true),
        None => arg.hide_short_help(true).help_heading("Further options"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory as _;

    #[test]
    fn every_command_is_in_a_group_or_hidden_and_short_help_has_the_common_options() {
        let mut program = arranged(crate::cli::Cli::command());
        let help = program.render_help().to_string();
        for command in program.get_subcommands().filter(|one| one.get_name() != "help") {
            let is_listed = help.contains(&format!("\n  {:9}  ", command.get_name()));
            assert_ne!(is_listed, command.is_hide_set(), "{}", command.get_name());
        }
        for (name, common) in COMMON {
            let all = program.find_subcommand(name).unwrap().get_arguments();
            let is_shown = |arg: &&Arg| {
                !arg.is_hide_short_help_set() && !arg.is_positional() && arg.get_id() != "help"
            };
            assert_eq!(all.filter(is_shown).count(), common.split(' ').count(), "{name}");
        }
    }
}
