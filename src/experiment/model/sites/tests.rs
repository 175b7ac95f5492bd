//! Tables of round trips, and the places of nodes.

use super::*;

#[test]
fn a_table_is_read_in_the_forms_that_spreadsheets_give_it() {
    for text in [
        ",Oslo,New York,Rome\nOslo,,90,45.5\nNew York,,,100\n",
        ",Oslo,New York,Rome\nOslo,,90,45.5\nNew York,0,,100\nRome,0,0,\n",
        ",Oslo,New York,Rome\nOslo,NA,NA,NA\nNew York,90,NA,NA\nRome,45.5,100,NA\n",
        "from,Oslo,New York,Rome\nOslo,-,88,45.5\nNew York,92,-,100\nRome,45.5,100,-\n",
        "Round trips, measured in May;;;\n\n\
         ;Oslo;New York;Rome\nOslo;-\nNew York;90\nRome;45,5;100\n",
        ",,\"Oslo\",\"New York\",Rome,\n,Oslo,,90 ms,\"45,5\",\n\
         ,New York,,,0.1s,\n,,,,,\n,Source: ping",
        "from\tto\tms\nOslo\tNew York\t90\nRome\tOslo\t45,5\nRome\tNew York\t100\n",
        "# by hand\noslo new-york 90\noslo rome 45.5\nrome new-york 100\n",
    ] {
        let table = RoundTrips::of_table(text).unwrap();
        let spelt = "new-york/oslo=90 new-york/rome=100 oslo/rome=45.5";
        assert_eq!(table.to_string(), spelt, "{text}");
        assert_eq!(RoundTrips::of_text(spelt), Ok(table));
    }
}

#[test]
fn what_is_no_table_is_refused_by_its_line() {
    for (text, why) in [
        ("", "has the sites in its first row"),
        ("a,10,20\nb,5,6", "has the sites in its first row"),
        (",a,b\na,0,ten", "line 2: 'ten' is no round trip"),
        (",a,b\na,0,5\nb,-5,0", "line 3: '-5'"),
        ("a b c\na -\nb 10\nc 20 30", "begin it with an empty cell"),
        ("a,b,90\nb,a,900", "a and b have 90 and 900 ms"),
        ("a,b,1 5", "'1 5'"),
        ("from,to,rtt (s)\na,b,0.045", "in milliseconds"),
        ("a,b,-45\nb,c,5", "line 1: '-45'"),
        ("a,b,45,5", "line 1 does not fit"),
        ("a,b,45000", "line 1: '45000'"),
    ] {
        let error = RoundTrips::of_table(text).unwrap_err();
        assert!(error.contains(why), "{text}: {error}");
    }
}

#[test]
fn nodes_take_the_sites_in_turn_and_only_known_ones() {
    let built_in = RoundTrips::of_text("").unwrap();
    assert_eq!(built_in.pairs().count(), 21);
    let layout = SiteLayout::new("East US, west-europe", ("west-europe", ""), &built_in).unwrap();
    assert_eq!([2, 3].map(|node| layout.site_of(node)), ["east-us", "west-europe"]);
    assert_eq!(layout.first_leader(5), Ok(1));
    assert_eq!(layout.round_trips.to_string(), "east-us/west-europe=85");
    assert!(layout.first_leader(1).unwrap_err().contains("west-europe"));
    let error = SiteLayout::new("east-us,west-euro", ("", ""), &built_in).unwrap_err();
    assert!(error.contains("japan-east") && error.ends_with("mean 'west-europe'?"), "{error}");
    let own = RoundTrips::of_text("a/b=5 b/c=7").unwrap();
    let error = SiteLayout::new("a,b", ("", "c"), &own).unwrap_err();
    assert!(error.contains("between a and c"), "{error}");
    let alone = SiteLayout::new("a", ("", ""), &own).unwrap().round_trips;
    assert!(SiteLayout::new("a", ("", ""), &alone).is_ok());
}
