//! Tests of the writers of tables.

use super::*;

fn value(text: &str) -> Field {
    Field::Named(Value::Null, text.to_owned())
}

fn latex(table: &Table, title: &str) -> String {
    PageLayout { table: table.visible(), heading: String::new(), label_columns: 1 }.tex(title)
}

#[test]
fn fields_are_quoted_for_csv_and_escaped_for_latex() {
    let rows = vec![
        vec![Field::plain("craft, sim"), Field::Number(1234.5)],
        vec![Field::plain("loss 5 %"), Field::Empty],
    ];
    let columns =
        vec![Column::new("series", "series"), Column::new("put_p50_us", "put_p50 (\u{b5}s)")];
    let table = Table { columns, rows };
    assert_eq!(table.csv(), "series,put_p50_us\n\"craft, sim\",1234.5\nloss 5 %,\n");
    let tex = latex(&table, "T");
    assert!(tex.contains("{lr}"), "{tex}");
    assert!(tex.contains("series & put\\_p50 (\\ensuremath{{\\mu}}s) \\\\"), "{tex}");
    assert!(tex.contains("loss 5 \\% & - \\\\") && tex.contains("craft, sim & 1234"), "{tex}");
}

#[test]
fn people_and_programs_each_have_their_own_columns() {
    let size = Field::Named(65536.into(), "64 KiB".to_owned());
    let columns = vec![
        Column::for_people("series"),
        Column::for_programs("policy"),
        Column::new("value_bytes", "size"),
    ];
    let rows = vec![vec![Field::plain("craft (sim)"), Field::plain("craft"), size]];
    let table = Table { columns, rows };
    assert_eq!(table.csv(), "policy,value_bytes\ncraft,65536\n");
    assert!(
        latex(&table, "T").contains("series & size \\\\\n\\midrule\ncraft (sim) & 64 KiB \\\\")
    );
}

#[test]
fn a_name_is_no_formula_and_no_argument() {
    for (name, in_csv) in [
        ("=1+1", "'=1+1"),
        ("@x", "'@x"),
        ("-a,b", "\"'-a,b\""),
        ("-5", "-5"),
        ("3+2", "3+2"),
        ("a\rb", "\"a\rb\""),
    ] {
        let table = Table {
            columns: vec![Column::for_programs("n")],
            rows: vec![vec![Field::plain(name)]],
        };
        assert_eq!(table.csv(), format!("n\n{in_csv}\n"));
    }
    let table = Table::for_people(["[h]", "y"], [vec![Field::plain("[a] b"), value("1")]]);
    let tex = latex(&table, "one\n\\input{two}");
    assert!(tex.starts_with("% one \\input{two}\n{\\ifdefined"), "{tex}");
    assert!(tex.contains("\n{}[h] & y \\\\\n\\midrule\n{}[a] b & 1 \\\\\n"), "{tex}");
}

#[test]
fn rows_beyond_a_page_continue_in_further_tables() {
    let mut pivot = Pivot::default();
    for row in 0..100 {
        pivot.insert(vec![format!("row{row}")], "craft", value("1"));
    }
    let layout =
        PageLayout { table: pivot.table(&["at"]), heading: String::new(), label_columns: 1 };
    let tex = layout.tex("T");
    assert!((0..100).all(|row| tex.contains(&format!("\nrow{row} & 1"))), "{tex}");
    assert!(tex.contains("longer than a page"), "{tex}");
    assert_eq!(layout.pages().len(), 3);
}

#[test]
fn a_column_that_begins_late_leaves_its_first_fields_empty() {
    let mut pivot = Pivot::default();
    pivot.insert(vec!["1 KiB".to_owned()], "replicate", value("10 (9-11)"));
    pivot.insert(vec!["4 KiB".to_owned()], "replicate", value("8"));
    pivot.insert(vec!["4 KiB".to_owned()], "craft", value("9\u{2020}"));
    let layout =
        PageLayout { table: pivot.table(&["size"]), heading: "op/s".to_owned(), label_columns: 1 };
    let tex = layout.tex("T");
    let wanted = "size & replicate & craft \\\\\n\\midrule\n1 KiB & 10 (9-11) & - \\\\\n\
        4 KiB & 8 & 9\\ensuremath{{\\dagger}} \\\\\n\\bottomrule";
    assert!(tex.contains(wanted), "{tex}");
    assert!((12.0..13.0).contains(&layout.width_em()), "{}", layout.width_em());
    assert!(tex.contains("\\toprule\n\\multicolumn{3}{c}{op/s} \\\\\n"), "{tex}");
}

/// A table of `rows` by `systems`, with long names and intervals. Each row has the `groups`.
fn systems_table(groups: &[&str], rows: usize, systems: usize) -> PageLayout {
    let mut cells = Pivot::default();
    for row in 0..rows {
        for system in 0..systems {
            let name = format!("Chain replication ({system}x), any-node writes");
            cells.insert(vec![format!("{row} KiB")], &name, value("22.2 (22.1-22.3)"));
        }
    }
    if groups.is_empty() {
        return PageLayout {
            table: cells.table(&["size"]),
            heading: "y".to_owned(),
            label_columns: 1,
        };
    }
    let mut grouped = Pivot::default();
    for group in groups {
        grouped.append(group, &cells);
    }
    PageLayout {
        table: grouped.table(&["loss", "size"]),
        heading: "y".to_owned(),
        label_columns: 2,
    }
}

#[test]
fn a_table_of_any_size_fits_the_width_of_a_page_and_keeps_every_value() {
    for systems in 1..12 {
        for rows in [1, 8, 70] {
            let layout = systems_table(&[], rows, systems);
            assert!(layout.width_em() <= 38.5, "{systems} by {rows}: {}", layout.width_em());
            assert_eq!(layout.tex("T").matches("(22.1-22.3)").count(), rows * systems);
        }
    }
}

#[test]
fn five_systems_stand_side_by_side_under_wrapped_headings_in_groups_of_rows() {
    let layout = systems_table(&["no loss", "5 % loss"], 2, 5);
    assert_eq!(layout.pages().len(), 1);
    insta::assert_snapshot!(layout.tex("T"));
}

#[test]
fn systems_that_do_not_fit_side_by_side_become_rows() {
    let tex = systems_table(&[], 2, 9).tex("T");
    assert!(tex.contains("\n & 0 KiB & 1 KiB \\\\\n"), "{tex}");
    assert_eq!(tex.matches("Chain replication").count(), 9);
}

#[test]
fn a_page_with_only_the_last_and_narrower_band_uses_all_its_columns() {
    let pages = systems_table(&["no loss"], 30, 7).pages();
    let most_cells = |page: &String| page.lines().map(|line| line.matches('&').count()).max();
    assert!(pages.len() > 1);
    assert!(pages.iter().all(|page| most_cells(page) == most_cells(&pages[0])), "{pages:?}");
}
