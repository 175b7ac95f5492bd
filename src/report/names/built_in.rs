//! The released spelling of the names that built-in figures write into CSV and JSON files.
//!
//! Released versions wrote the `names` of a figure's block there. These blocks now have other names or
//! use the default ones, while the values in files never change.

/// A name in the figures with these ids, and its spelling in files.
struct Spelling {
    figures: &'static [&'static str],
    name: &'static str,
    in_files: &'static str,
}

const fn spelling(
    figures: &'static [&'static str],
    name: &'static str,
    in_files: &'static str,
) -> Spelling {
    Spelling { figures, name, in_files }
}

const RIVALS: &[&str] = &["e23-rivals"];
const THESIS: &[&str] =
    &["thesis-write-by-size", "thesis-write-by-rate", "thesis-read-by-size", "thesis-read-by-rate"];

const SPELLINGS: [Spelling; 24] = [
    spelling(&["e1-gain"], "link, 3+2", "what the links allow"),
    spelling(&["e4-gain"], "link, coded", "what the links allow"),
    spelling(&["e4-gain-any"], "link, coded via any node", "what the links allow"),
    spelling(&["e6-throughput"], "link, coded", "links' bound, coded"),
    spelling(&["e6-throughput"], "link, full copies", "links' bound, copies"),
    spelling(&["e6-fixed-tolerance"], "link, coded via any node", "links' bound, coded"),
    spelling(&["e6-fixed-tolerance"], "link, full copies via any node", "links' bound, copies"),
    spelling(&["e27-other-stores"], "Bandwidth bound", "what the links allow"),
    spelling(THESIS, "link, 2+3", "arithmetic, 2+3"),
    spelling(THESIS, "link, full copies", "arithmetic, copies"),
    spelling(RIVALS, "Replication (5x)", "5 copies"),
    spelling(RIVALS, "Replication (3x)", "3 copies"),
    spelling(RIVALS, "Chain replication (5x)", "chain of 5"),
    spelling(RIVALS, "Replication (5x), any-node writes", "5 copies via any node"),
    spelling(RIVALS, "EC 3+2", "coded 3+2"),
    spelling(RIVALS, "EC 3+2, any-node writes, direct reads", "coded 3+2 via any node"),
    spelling(RIVALS, "writes/s", "puts a second"),
    spelling(RIVALS, "peak writes/s", "peak puts a second"),
    spelling(RIVALS, "write latency (ms), 1 ms RTT", "ms per put (RTT 1 ms)"),
    spelling(RIVALS, "write latency (ms), 20 ms RTT", "ms per put (RTT 20 ms)"),
    spelling(RIVALS, "reads/s", "reads a second"),
    spelling(RIVALS, "peak reads/s", "peak reads a second"),
    spelling(RIVALS, "traffic per user byte", "traffic per byte"),
    spelling(RIVALS, "storage overhead", "disk per byte"),
];

/// How files spell the `name` of a series, a bound or a panel in the figure with this id. A name that
/// a user has given stays as it is.
pub fn name_in_files<'a>(figure: &str, name: &'a str) -> &'a str {
    let known = SPELLINGS.iter().find(|row| row.name == name && row.figures.contains(&figure));
    known.map_or(name, |row| row.in_files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use distkv_experiment::spec::catalogue::Catalogue;

    #[test]
    fn the_table_of_the_rivals_keeps_its_released_values() {
        let (experiments, catalogue) = Catalogue::built_in().unwrap();
        let figure = &experiments[catalogue.rank("E23")].figures[0];
        for (label, name) in &figure.adjusted.names {
            let released = if label == "chain" { "chain of 5" } else { label };
            assert_eq!(name_in_files(&figure.id, name), released);
        }
        let panels = &catalogue.get("E23").unwrap().panels[&figure.id];
        assert_eq!(name_in_files(&figure.id, &panels[0].name), "puts a second");
    }

    #[test]
    fn other_figures_and_names_are_unchanged() {
        assert_eq!(name_in_files("e1-gain", "link, 3+2"), "what the links allow");
        assert_eq!(name_in_files("e1-policies", "link, 3+2"), "link, 3+2");
        assert_eq!(name_in_files("e1-gain", "batas"), "batas");
    }
}
