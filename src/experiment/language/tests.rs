//! Tests of the catalogue.

use super::*;
use crate::model::parallel;
use crate::text;

fn parse(source: &str) -> Result<Catalogue, String> {
    Catalogue::parse("text.ftl", source, &|notice| panic!("{notice}")).map_err(|e| e.to_string())
}

#[test]
fn the_english_catalogue_passes_the_checks_of_a_users() {
    parse(ENGLISH).unwrap();
}

#[test]
fn a_missing_entry_stays_english_and_the_scope_ends() {
    let scope = parse("decimal-mark = ,\n").unwrap().enter();
    assert_eq!(decimal(2.5), "2,5");
    assert_eq!(text!("trial-count", count = 1), "one trial");
    assert_eq!(in_english(|| decimal(2.5)), "2.5");
    assert!(parallel::map(0..100, |_| decimal(0.5)).iter().all(|text| text == "0,5"));
    drop(scope);
    assert_eq!(decimal(2.5), "2.5");
}

#[test]
fn a_language_has_its_own_plural_forms() {
    let source = "language = pl\n-word = pr\u{f3}b\ntrial-count = { $count ->\n  \
        [few] { $count } { -word }y\n  *[many] { $count }\n    { -word }\n}\n";
    let _scope = parse(source).unwrap().enter();
    assert_eq!(text!("trial-count", count = 22), "22 pr\u{f3}by");
    assert_eq!(text!("trial-count", count = 25), "25 pr\u{f3}b");
}

#[test]
fn an_error_names_its_line() {
    for (source, expected) in [
        (
            "\ntrial-count = a\n  { $cuont }",
            "line 3: '$cuont' is no placeholder of this entry, which has $count",
        ),
        ("trial-count = {count}", "line 1: 'count' is no placeholder"),
        ("trial-count = US$ $count", "line 1: write '$count' in braces"),
        ("trial-count = { -word }", "line 1: '-word' is no placeholder"),
        ("decimal-mark = ,\r\ntrial-count = { $count\r\n", "line 2: "),
        ("decimal-mark = ,\n\ndecimal-mark = .", "line 3: 'decimal-mark' is defined twice"),
        ("language = deutsch", "line 1: give a language tag"),
        ("trial-count = { $count ->\n [eins] a\n *[other] b\n}", "line 2: 'eins' is no number"),
        ("language = plain English", "line 1: give a language tag"),
    ] {
        let error = parse(source).err().unwrap();
        assert!(error.starts_with(&format!("text.ftl, {expected}")), "{error}");
    }
}

#[test]
fn an_unknown_entry_gets_a_notice() {
    let notices = RefCell::new(Vec::new());
    let note = |text: &str| notices.borrow_mut().push(text.to_owned());
    Catalogue::parse("text.ftl", "\ndecimal = ,", &note).unwrap();
    assert_eq!(notices.take(), ["text.ftl, line 2: ignoring 'decimal', which is no entry"]);
}

#[test]
fn an_experiment_file_can_name_a_message() {
    assert_eq!(resolve("@list-last"), "{others} and {last}");
    assert_eq!(resolve("@home"), "@home");
    assert_eq!(resolve("list-last"), "list-last");
}
