//! The numbers of a figure as tables.

mod data;
mod print;

pub use data::data_table;
pub use print::{dagger_note, print_table};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::samples::{self, experiment, figure, results};
    use crate::format::table::{Field, Table};
    use distkv_experiment::quantity::UNPLANNED_ELECTIONS;
    use distkv_experiment::remarks::ELECTION;
    use distkv_experiment::sample::sample;

    fn column<'a>(table: &'a Table, name: &str) -> Vec<&'a Field> {
        let index = table.columns.iter().position(|column| column.name == name).unwrap();
        table.rows.iter().map(|row| &row[index]).collect()
    }

    #[test]
    fn a_parameter_is_a_number_in_a_column_of_its_own_whatever_the_repeats() {
        let experiment = experiment("x = 'value_bytes'\ny = 'put_p50'\nbound = 'link'");
        for repeats in [1, 2] {
            let mut results = results(&[(1024, 200.0), (1 << 20, 200.0)]);
            results.retain(|result| result.trial.repeat < repeats);
            let csv = data_table(&figure(&experiment, &results)).csv();
            let mut lines = csv.lines();
            let header = "policy,value_bytes,put_p50_ms,low,high,trials,interval,source,notes";
            assert_eq!(lines.next(), Some(header));
            for line in lines {
                let fields: Vec<&str> = line.split(',').collect();
                assert!(["1024", "1048576"].contains(&fields[1]), "{line}");
                assert!(fields[2].parse::<f64>().is_ok(), "{line}");
                let trials =
                    if fields[7] == "theory" { String::new() } else { repeats.to_string() };
                assert_eq!(fields[5], trials, "{line}");
            }
        }
    }

    #[test]
    fn only_points_with_enough_trials_have_an_interval_and_each_has_its_notes() {
        let mut results = results(&[(1024, 0.0)]);
        results[2].phases[1].numbers.insert(UNPLANNED_ELECTIONS.to_owned(), 2.0);
        let config = results[0].trial.config.clone();
        for repeat in 2..6 {
            results.push(sample("X", repeat, config.clone(), 1000 + u64::from(repeat)));
        }
        let table =
            data_table(&figure(&experiment("x = 'value_bytes'\ny = 'throughput'"), &results));
        assert_eq!(column(&table, "trials"), [&Field::count(6), &Field::count(2)]);
        assert_eq!(column(&table, "interval"), [&Field::plain("95 %"), &Field::Empty]);
        assert!(table.read_by_people().0.contains(&"95 % low"));
        let notes = column(&table, "notes");
        assert!(notes.iter().map(|notes| notes.text().contains(ELECTION)).eq([false, true]));
    }

    #[test]
    fn a_table_has_the_given_labels_and_explains_its_daggers() {
        let mut results = results(&[(1024, 0.0), (4096, 0.0)]);
        let block = "x = 'value_bytes'\ny = 'throughput'";
        let plain = figure(&experiment(block), &results);
        assert_eq!(dagger_note(&plain), None);
        results[0].phases[1].errors = 100;
        let label = plain.y_quantity().label();
        let block = format!("{block}\nx_label = 'ukuran'\nnames = {{ '{label}' = 'laju' }}");
        let figure = figure(&experiment(&block), &results);
        let layout = print_table(&figure);
        assert_eq!(layout.heading, "laju");
        assert_eq!(layout.table.columns[0].heading, "ukuran");
        assert_eq!(dagger_note(&figure), Some(format!("\u{2020} {}", crate::trials::Note::ERRORS)));
    }

    #[test]
    fn a_load_curve_has_the_throughput_of_each_number_of_clients() {
        let figure = samples::load_curve();
        let csv = data_table(&figure).csv();
        let header = "value_bytes,policy,code,clients,throughput_ops_per_s,all_mean_ms,";
        assert!(csv.starts_with(header), "{csv}");
        let rows = print_table(&figure).table.rows;
        assert_eq!(rows.len(), 6);
        assert_eq!(rows[2][1].text(), "4 clients");
        assert!(rows[2][3].text().starts_with("300 "), "{rows:?}");
    }
}
