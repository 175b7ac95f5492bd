//! Tests of the formats of traces, of the part that is used, and of bad input.

use super::Action::{Delete, Get, Miss, Put};
use super::*;
use std::io::Write as _;

const OWN: &str = "op,key,size\nget,old,5000\nget,new,0\nset,new,3\nget,new,3\ndel,old,\n";

fn read_part(bytes: impl AsRef<[u8]>, part: TracePart) -> Result<Trace, String> {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    file.write_all(bytes.as_ref()).unwrap();
    assert!(Trace::is_at(file.path()));
    Trace::read(file.path(), part).map_err(|error| error.to_string())
}

fn read(bytes: impl AsRef<[u8]>) -> Result<Trace, String> {
    read_part(bytes, TracePart::first(1000))
}

#[test]
fn only_keys_that_are_found_before_they_are_written_are_loaded() {
    let trace = read(OWN).unwrap();
    assert_eq!(trace.load, [Step(Put, 0, 5000)]);
    assert_eq!(
        trace.run,
        [
            Step(Get, 0, 5000),
            Step(Miss, 1, 0),
            Step(Put, 1, 3),
            Step(Get, 1, 3),
            Step(Delete, 0, 0)
        ]
    );
    assert_eq!([1, 2].map(|at| trace.key(trace.run[at])), ["-1.", "1.."]);
    assert!(trace.notes[1].starts_with("5 operations on 2 keys (1 preloaded);"));
    let twice = trace.for_trial(2);
    assert_eq!(twice.load, [Step(Put, 0, 5000), Step(Put, 2, 3), Step(Put, 3, 5000)]);
    assert_eq!(twice.run[5..8], [Step(Get, 3, 5000), Step(Miss, 4, 0), Step(Put, 4, 3)]);
    assert_eq!((twice.facts().live_bytes, twice.facts().writes), (9, 4));
}

#[test]
fn every_way_to_save_a_trace_gives_the_same_one() {
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(OWN.as_bytes()).unwrap();
    let sheet = OWN
        .to_uppercase()
        .replace(',', ";")
        .replace('\n', "\r\n;;\r\n")
        .replace("5000", "\"5.000\"");
    let saved: [Vec<u8>; 13] = [
        gzip.finish().unwrap(),
        [&OWN[..20], &OWN[20..]].map(|half| zstd::encode_all(half.as_bytes(), 1).unwrap()).concat(),
        format!("\u{feff}Traffic of \"May;;\r\n\r\n{sheet}").into(),
        format!("\u{feff}{}", OWN.replace(',', "\t"))
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect(),
        OWN.replace('\n', "\r").into(),
        OWN.replace(',', "|").replacen('\n', "\n---|---|--:\n", 1).into(),
        OWN.replace(',', "   ").into(),
        format!("# The op, key and size of all requests\n# {OWN}# end").into(),
        format!("op,key,size\n{}", OWN[12..].replace('\n', ",\n")).into(),
        format!("{}size,op,key\n3,get,\"new\"\n,del,old", &OWN[..45]).into(),
        OWN.replace(',', " , ").trim().into(),
        "key,op,size,op_count,key_size\na,GET_LEASE,5000,1,3\nb,GET,0,1,3\nb,SET_LEASE,3,1,3\n\
         b,GET,3,1,3\na,DELETE,0,1,3"
            .into(),
        "0,a,a,3,5000,1,gets,0\n0,a,b,3,0,1,get,0\n1,a,b,3,3,1,add,60\n1,a,b,3,3,2,get,0\n\
         1,a,a,3,0,1,delete,0\n"
            .into(),
    ];
    for (index, bytes) in saved.iter().enumerate() {
        assert_eq!(read(bytes).unwrap().facts(), read(OWN).unwrap().facts(), "{index}");
    }
}

#[test]
fn commands_of_redis_become_gets_puts_and_deletes() {
    let commands = [
        r#""SET" "k" "a\xff\"""#,
        r#""mget" "k" "x""#,
        r#""hset" "h" "f" "abc""#,
        r#""lpush" "l" "v""#,
        r#""del" "k""#,
        r#""set" "cut"#,
    ];
    let lines = commands.map(|command| format!("1700000000.5 [0 [::1]:5] {command}")).join("\n");
    let trace = read(format!("OK\n{lines}")).unwrap();
    assert_eq!(
        trace.run,
        [Step(Put, 0, 3), Step(Get, 0, 3), Step(Get, 1, 3), Step(Put, 2, 3), Step(Delete, 0, 0)]
    );
    assert_eq!(
        trace.notes[5..7],
        [
            "mapped: 1 hset to put, 2 mget to get",
            "left out: 1 lpush (from line 5), the last line, which is truncated"
        ]
    );
    assert!(trace.notes[7].starts_with("guessed: 1 key of unknown size"));
    assert!(read(format!("OK\n{lines}\n")).unwrap_err().contains("line 7: "));
}

#[test]
fn only_the_stated_part_is_read() {
    let text = "time,op,key,size,op_count\n7,set,a,10,4\n8,set,b,99999999,2\n9,get,a,10,2\nbroken";
    let first = TracePart::first(5);
    let trace = read_part(text, TracePart { seconds: Some(60.0), ..first }).unwrap();
    assert_eq!(trace.seconds, [0.0, 0.25, 0.5, 0.75, 2.0]);
    assert_eq!(trace.offered(4.0).unwrap().duration().unwrap().as_millis(), 500);
    assert!(
        trace.notes[0].contains("up to line 4")
            && trace.notes[4].contains("2 operations on values beyond")
    );
    for part in [TracePart { bytes: 40, ..first }, TracePart { seconds: Some(1.0), ..first }] {
        assert_eq!(read_part(text, part).unwrap().run.len(), 4);
    }
}

#[test]
fn errors_name_the_line_or_the_columns_but_no_key() {
    for (text, said) in [
        ("verb,name\nget,secret\n", "columns op, key and size"),
        ("title\r\nop,key,size\r\n\r\nget,secret,big\r\n", "line 4: the size"),
        ("op,key,size\n\n\nset,secret", "line 4: a write needs"),
        ("op,key,size\nset,secret,-1", "line 2: the size"),
        ("op,key,size\nset,a,1\nget,\"secret,1\nset,a,1\n", "line 3: a quotation mark"),
        ("op,key,size\nget,\"secret,1\nset,\"a,1\n", "line 2: a quotation mark"),
        ("op,key,size\nset,a,1\nset,secret,5,70\n", "line 3: it has 4 cells"),
        ("op,key,size\nset,a,1\nget,secret,5,\n", "line 3: it has 4 cells"),
        ("key,op,size\n#secret,set,big\n", "line 2: the size"),
        ("set secret 7\nget secret 7\n", "neither a trace nor a YCSB file"),
        (&"target:secret,set,7\n".repeat(20), "neither a trace nor a YCSB file"),
        ("op key size client\nget secret 17\n", "line 2: it has fewer cells"),
        ("BZh91AY&SY", "<(bzip2 -dc FILE)"),
        ("op,key,size\nget,secret,0\n", "nothing can be replayed"),
    ] {
        let error = read(text).unwrap_err();
        assert!(error.contains(said) && !error.contains("secret"), "{error}");
    }
    let timed = TracePart { seconds: Some(1.0), ..TracePart::first(9) };
    assert!(read_part(OWN, timed).unwrap_err().contains("no column 'time'"));
}

#[test]
fn no_file_of_ycsb_is_taken_for_a_trace() {
    for (name, _) in crate::workload::WORKLOADS {
        assert!(!Trace::is_at(&Path::new(env!("CARGO_MANIFEST_DIR")).join("workloads").join(name)));
    }
}

#[test]
fn only_properties_are_taken_for_ycsb() {
    for (text, is_trace) in [
        ("key,op,size\ntarget:7,set,900\n", true),
        ("op key size\nset recordcount 5\n", true),
        ("# op key size\nrecordcount 5\ndb.url=a,b,c\n", false),
        ("db.url=a\ndb.hosts=a,\\\n b,\\\n c,\\\n d,\\\n e\n", false),
        ("recordcount: 5\ndb.host: x\nuser y\ndb.columns=op,key,size\n", false),
        ("dXNlcjE=,get,500\ndXNlcjI=,get,500\n", true),
        ("# all is given with -p\n", false),
    ] {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        assert_eq!(Trace::is_at(file.path()), is_trace, "{text}");
    }
}

/// A capture of these commands, one in each second.
fn capture(commands: &str) -> String {
    let line = |(at, command): (usize, &str)| {
        format!("{}.5 [0 a:1] \"{}\"\n", 1000 + at, command.replace(' ', "\" \""))
    };
    commands.split(", ").enumerate().map(line).collect()
}

#[test]
fn reads_of_a_capture_find_what_redis_would() {
    // For each step: the bytes that a read finds or -, + and the bytes of a put, or x for a delete.
    for (commands, expected) in [
        (
            "hset h a 123 b 1, hgetall h, hincrby h b 1, hvals h, del h, hgetall h, hget h c",
            "+3 +1 3 1 +8 3 8 x x - -",
        ),
        (
            "hset h a 123, hdel h a, hgetall h, hsetnx h a 1, hsetnx h a 12, hmget h a",
            "+3 x - +1 +2 1",
        ),
        ("hset h a 123, hdel h a, hget h b, hgetall g, hset g a 1, hgetall g", "+3 x 3 3 +1 1"),
        (
            "set a 1, expire a 1 xx, get a, expire a 9, expire a 1 gt, get a, expire a 1 lt, get a",
            "+1 1 1 -",
        ),
        ("set a 12, append a 123, get a, getdel a, get a, append a 1, get a", "+2 +3 5 5 x - +1 1"),
        ("set a 12 EX 2, get a, get a, setex a 2 1, set a 123, get a", "+2 2 - +1 +3 3"),
        ("hset h a 1, pexpire h 2500, hset h b 12, hgetall h, hget h a", "+1 +2 1 2 -"),
        ("set a 1 exat 1003, persist a, get a, expire a 2 nx, expire a 9 nx, get a", "+1 1 -"),
        (
            "set a 1, set a 12 nx ex 1, get a, getset a 123, flushall, get a, get b",
            "+1 +2 1 1 +3 - -",
        ),
    ] {
        let step = |Step(action, _, bytes): &Step| match action {
            Get => bytes.to_string(),
            Miss => "-".to_owned(),
            Put => format!("+{bytes}"),
            Delete => "x".to_owned(),
        };
        let trace = read(capture(commands)).unwrap();
        assert_eq!(Vec::from_iter(trace.run.iter().map(step)).join(" "), expected, "{commands}");
    }
}

#[test]
fn times_are_sorted_and_their_unit_and_span_are_said() {
    let timed = TracePart { seconds: Some(f64::INFINITY), ..TracePart::first(9) };
    let table = |times: [u64; 3], first: u64, unit: u64| {
        let row = |at: u64| format!("{},set,k{at},{at}\n", first + at * unit);
        read_part(format!("time,op,key,size\n{}", times.map(row).concat()), timed).unwrap()
    };
    let sorted = table([1, 2, 5], 0, 1);
    assert_eq!(sorted.notes[4], "its times, read as seconds, span 4 s");
    for (times, said) in [([5, 2, 1], "is reversed"), ([2, 5, 1], "are sorted")] {
        assert_eq!(table(times, 0, 1).facts(), sorted.facts());
        assert!(table(times, 0, 1).notes[4].ends_with(said));
    }
    for (first, unit, name) in [
        (1_700_000_000_000, 1000, "milliseconds"),
        (128_166_372_000_000_000, 10_000_000, "100 ns"),
        (1_700_000_000_000_000_000, 1_000_000_000, "nanoseconds"),
    ] {
        assert!(table([1, 2, 5], first, unit).notes[4].ends_with(&format!("{name}, span 4 s")));
    }
    let dates = "time,op,key,size\n46143.5,set,a,1\n46143.5000116,set,a,1\n46143.5011574,get,a,\n";
    assert!(read(dates).unwrap().notes.concat().contains("dates, in days, span 100 s"));
    let backwards = read("time,op,key,size\n2,get,a,\n2,set,a,7\n1,set,a,5\n0,del,a,0").unwrap();
    assert_eq!(backwards.run[1..], [Step(Put, 0, 5), Step(Put, 0, 7), Step(Get, 0, 7)]);
    let one_late = read("time,op,key,size\n2,set,b,1\n1,set,a,7\n,get,a,\n").unwrap();
    assert_eq!(one_late.run, [Step(Put, 0, 7), Step(Get, 0, 7), Step(Put, 1, 1)]);
    let short = TracePart { seconds: Some(5.0), ..timed };
    let error =
        read_part("time,op,key,size\n8,set,a,1\n9,set,a,1\n0,set,a,1\n", short).unwrap_err();
    assert!(error.contains("line 4: the timestamp decreases by 9 s"), "{error}");
}

#[test]
fn limits_count_repeats_and_reads_without_a_size() {
    let part = TracePart { bytes: 1000, ..TracePart::first(u64::MAX) };
    let repeated = "op,key,size,op_count\nset,a,100,1000000000000000\n";
    let reads = capture(&format!("set a {}{}", "v".repeat(100), ", get a".repeat(50)));
    let deletes = String::from_iter((0..50).map(|key| format!("delete,{key},100\n")));
    for text in [repeated, &reads, &format!("op,key,size\n{deletes}")] {
        let trace = read_part(text, part).unwrap();
        assert!(trace.run.len() == 10 && trace.is_cut, "{:?}", trace.notes);
    }
    let error = read_part(repeated, TracePart::first(u64::MAX)).unwrap_err();
    assert!(error.contains("line 2: the limit is 20 million operations"), "{error}");
    let fields = read_part(capture("hset h a 1 b 1, hgetall h, hgetall h"), TracePart::first(5));
    assert_eq!(fields.unwrap().run.len(), 5);
}

#[test]
fn the_pieces_of_a_long_trace_give_it_again() {
    let part = TracePart { seconds: Some(9.0), ..TracePart::first(u64::MAX) };
    let text = "time,op,key,size,op_count\n1,get,a,5,300000\n2,set,b,7,300000\n";
    let (trace, mut joined) = (read_part(text, part).unwrap(), Trace::default());
    assert_eq!(trace.pieces().map(|piece| joined.append(piece)).count(), 3);
    assert_eq!(joined.facts(), trace.facts());
}
