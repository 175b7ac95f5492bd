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
        assert_eq!(used(text, "Oslo,New York,Rome").as_deref(), Ok(THREE), "{text}");
    }
    assert_eq!(RoundTrips::of_text(THREE).unwrap().to_string(), THREE);
}

const THREE: &str = "new-york/oslo=90 new-york/rome=100 oslo/rome=45.5";

/// The round trips that `sites` get from the table `text`.
fn used(text: &str, sites: &str) -> Result<String, String> {
    let table = RoundTrips::of_table("t", text)?;
    Ok(SiteLayout::new(sites, ("", ""), &table)?.round_trips.to_string())
}

#[test]
fn a_table_is_read_as_it_is_published() {
    for text in [
        "# Latency\n\nSome words, and more.\n\n| Average (ms) | Oslo | New York |\n|--|:-:|:-:|\n\
         | **Oslo** | | 90 |\n| [Rome](rome.md) | 45.5 | |\n\n\
         ## Bandwidth\n| | Rome |\n|-|-|\n| Oslo | 80 |\n\n\
         ## In seconds\n\nLast week:\n\nFrom | Rome\n--- | ---\nNew York | 0.1\n\n\
         The week before:\n| | New York |\n|-|-|\n| Oslo | 99 |\n",
        "| Pair | RTT | Source |\n|--|--|--|\n| Oslo \u{2194} New York | 90 ms | a to b |\n\
         | Oslo <-> Rome | 45.5 ms | |\n| **Rome** to **New York** | 100 ms | |\n",
        "from,to,avg_bitrate,avgrtt\noslo,new york,9,90\noslo,rome,9,45.5\nrome,new york,9,100",
        "a,b,one-way delay\noslo,new york,45\noslo,rome,22.75\nrome,new york,50",
        "# from us-east-1, every 10 seconds\nx,y,-\noslo,new york,90\noslo,rome,45.5\n\
         rome,new york,100",
        "Region(s),Oslo,New York,Rome\nOslo,,90,45.5\nNew York,,,100\n",
        "Latency, microseconds\n,Oslo,New York,Rome\nOslo,,9e4,45500\nNew York,,,1e5\n",
        "date,src,dst,min,avg,max,mdev\n2026-05-01,Oslo,New York,80,90,200,3\n\
         2026-05-01,Rome,Oslo,40,45.5,99,1\n2026-05-01,Rome,New York,99,100,101,1\n",
        "a,b,RTT (\u{b5}s),note\nOslo,New York,90000,cable\nRome,Oslo,45500\nRome,New York,1e5\n",
        "# from to latency_s\noslo new-york 0.09\noslo rome 0.0455\nrome new-york 100 ms\n",
        "#,Oslo,New York,Rome\nOslo,,90,45.5\nNew York,,,100\n",
        "Oslo New-York Rome\nOslo -\nNew-York 90\nRome 45.5 100\n",
        "from,to,time,unit\nOslo,New York,90,ms\nRome,Oslo,45500,us\nRome,New York,0.1,s\n",
        "oslo,rome,45\noslo,rome,45.5\nrome,oslo,900\noslo,new york,90\nrome,new york,100\n",
    ] {
        assert_eq!(used(text, "Oslo,New York,Rome").as_deref(), Ok(THREE), "{text}");
    }
}

#[test]
fn a_list_keeps_its_header_when_its_first_pairs_have_no_time() {
    let timed = "oslo,new york,0.09\noslo,rome,0.0455\nrome,new york,0.1\n";
    for untimed in [
        "oslo,oslo,",
        "oslo,oslo,-\noslo,riga",
        "oslo,rome,timeout",
        "lima,riga,timeout",
        "oslo,riga,Destination Host Unreachable",
        "lima,riga,100 % loss",
    ] {
        for header in ["from,to,rtt_s", "a,b,seconds"] {
            let text = format!("{header}\n{untimed}\n{timed}");
            assert_eq!(used(&text, "Oslo,New York,Rome").as_deref(), Ok(THREE), "{text}");
        }
    }
    for text in [
        "from,to,min,avg\noslo,oslo,,\noslo,rome,40,45.5\n",
        "day,from,to,rtt\n2026-03-02,oslo,oslo,\n2026-03-02,oslo,rome,45.5\n",
        "from,to,rtt_s,state\noslo,riga,,timeout\noslo,rome,0.0455,ok\n",
        "# from to rtt_s\noslo oslo\noslo rome 0.0455\n",
    ] {
        assert_eq!(used(text, "Oslo,Rome").as_deref(), Ok("oslo/rome=45.5"), "{text}");
    }
}

#[test]
fn what_is_kept_of_a_matrix_grows_with_its_cells() {
    let names = Vec::from_iter((0..500).map(|number| format!("s{number}")));
    let short_rows = String::from_iter(names.iter().map(|name| format!("{name},10\n")));
    let twice = format!(",{}\n{}", vec!["s0"; 500].join(","), "s0,10\n".repeat(500));
    let long_name = format!(",{}\n{}{}", names.join(","), "x".repeat(5000), ",10".repeat(500));
    for text in [format!(",{}\n{short_rows}", names.join(",")), twice, long_name] {
        let table::Contents { entries, doubts } = table::contents(&text).unwrap();
        let names = entries.iter().flat_map(|entry| &entry.0);
        assert!(entries.len() + doubts.len() <= 1001, "{} entries", entries.len());
        assert!(names.map(String::len).sum::<usize>() < text.len());
    }
}

#[test]
fn a_site_may_have_any_name_in_any_form() {
    let spelt = Ok("s\u{e3}o-paulo/\u{6771}\u{4eac}1=260".to_owned());
    let table = "Sa\u{303}o Paulo,\u{6771}\u{4eac}\u{ff11},260";
    assert_eq!(used(table, "S\u{c3}O PAULO,\u{6771}\u{4eac}1"), spelt);
    for text in [",1,2\n1,,7\n", "id,1,2\n1,0,7\n2,7,0", "source,destination,avg\n1,2,7\n"] {
        assert_eq!(used(text, "1,2").as_deref(), Ok("1/2=7"), "{text}");
    }
    assert_eq!(used("client,server,rtt\nserver,a,7", "a,server").as_deref(), Ok("a/server=7"));
    assert_eq!(used("US regions,3rd,us\n3rd,,7\n", "3rd,us").as_deref(), Ok("3rd/us=7"));
}

#[test]
fn only_the_pairs_in_use_are_judged() {
    let text = "a,b,45\nc,d,24\nd,c,70\ne,f,9000\ng,h,timeout\na,i,0\n";
    assert_eq!(used(text, "a,b").as_deref(), Ok("a/b=45"));
    for (sites, why) in [("c,d", "24 and 70 ms"), ("e,f", "9000 ms"), ("g,h", "line 5: 'timeout'")]
    {
        assert!(used(text, sites).unwrap_err().contains(why), "{sites}");
    }
    let zeros = RoundTrips::of_text(&used(text, "a,i").unwrap()).unwrap();
    assert_eq!(zeros.zeros().count(), 1);
}

#[test]
fn what_is_no_table_is_refused_by_its_line() {
    for (text, why) in [
        ("", "has the sites in its first row"),
        ("a,10,20\nb,5,6", "has the sites in its first row"),
        (",a,b\na,0,ten", "line 2: 'ten' is not a round-trip time"),
        (",a,b\na,0,5\nb,-5,0", "line 3: '-5'"),
        (",a,b,c\na,10,20\nb,30", "line 2 has 3 cells and the table 4"),
        (",a,b,B\na,0,20,30", "two columns have the name b"),
        ("a,b,90\nb,a,900", "a and b have 90 and 900 ms"),
        ("b,c,5\na,b,1 5", "'1 5'"),
        ("a,b,\"1,200\"", "decimals or thousands"),
        ("from,to,km,rtt\na,b,100,12 +- 1", "'12 +- 1' is not a round-trip time"),
        ("from,to,loss\na,b,1", "'loss' does not seem to contain round-trip times"),
        ("a,b,-45\nb,c,5", "line 1: '-45'"),
        ("a,b,45,5", "several numbers, and no header"),
        ("from,to,rtt\na,b,45,5", "line 2 has 4 cells and the table 3"),
        ("from,to,may,june\na,b,45,50", "any of 'may', 'june'"),
        ("a,b,45000", "45000 ms apart"),
    ] {
        let error = used(text, "a,b").unwrap_err();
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
