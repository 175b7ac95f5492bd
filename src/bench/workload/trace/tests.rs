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
    assert_eq!(trace.key(1), "1..");
    assert!(trace.notes[1].starts_with("5 operations on 2 keys, of which 1 are"));
    let twice = trace.for_trial(2);
    assert_eq!(twice.load, [Step(Put, 0, 5000), Step(Put, 2, 3)]);
    assert_eq!(twice.run[5..8], [Step(Miss, 0, 0), Step(Miss, 3, 0), Step(Put, 3, 3)]);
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
    let saved: [Vec<u8>; 8] = [
        gzip.finish().unwrap(),
        [&OWN[..20], &OWN[20..]].map(|half| zstd::encode_all(half.as_bytes(), 1).unwrap()).concat(),
        format!("\u{feff}Traffic of \"May;;\r\n\r\n{sheet}").into(),
        format!("\u{feff}{}", OWN.replace(',', "\t"))
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect(),
        OWN.replace('\n', "\r").into(),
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
        r#""hset" "k" "f" "abc""#,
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
        trace.notes[3..5],
        ["mapped: 1 hset to put, 2 mget to get", "left out: 1 lpush (from line 5)"]
    );
    assert!(trace.notes[5].starts_with("1 keys of unknown size"));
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
            && trace.notes[3].contains("2 operations on values beyond")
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
