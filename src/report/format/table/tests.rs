//! Tests of the writers of tables.

use super::*;

fn value(text: &str) -> Field {
    Field::Named(Value::Null, text.to_owned())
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
    let tex = table.tex("T");
    assert!(tex.contains("{lr}"), "{tex}");
    assert!(tex.contains("series & put\\_p50 ($\\mu$s) \\\\"), "{tex}");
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
    assert!(table.tex("T").contains("series & size \\\\\n\\midrule\ncraft (sim) & 64 KiB \\\\"));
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
        assert_eq!(Field::plain(name).csv(), in_csv);
    }
    let table =
        Table { columns: vec![Column::new("n", "[h]")], rows: vec![vec![Field::plain("[a] b")]] };
    let tex = table.tex("one\n\\input{two}");
    assert!(tex.starts_with("% one \\input{two}\n\\begin"), "{tex}");
    assert!(tex.contains("\n{}[h] \\\\\n\\midrule\n{}[a] b \\\\\n"), "{tex}");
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
    assert!(layout.is_long() && tex.matches("\\begin{tabular}").count() == 3, "{tex}");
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
        4 KiB & 8 & 9\\dag{} \\\\\n\\bottomrule";
    assert!(tex.contains(wanted), "{tex}");
    assert_eq!(layout.width(), 8 + 12 + 8);
    assert!(tex.contains("\\toprule\n\\multicolumn{3}{c}{op/s} \\\\\n"), "{tex}");
}
