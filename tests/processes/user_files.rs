//! The files of users: no command destroys their text, an edit outdates the results that depend on
//! them, and a wrong file is refused without being read.

use super::start::{PROGRAM, told};
use super::sweep::Folder;
use std::fs;
use std::process::Command;

const OWN_STORE: &str =
    "id = 'mine'\nrepeats = 1\n[[cases]]\nstore = 'Mine'\ncommand = 'sh mine.sh 2>log'\n";
const REPRODUCE: &str = "reproduce --experiments mine.toml --out r";

/// A folder with a custom store whose script reads its throughput from a second one.
fn own_store() -> Folder {
    let folder = Folder::with("mine.toml", OWN_STORE);
    let script =
        ". ./rate.sh; echo $$ >&2; echo \"{\\\"seconds\\\": 1, \\\"operations\\\": $rate}\"";
    write(&folder, "mine.sh", script);
    write(&folder, "rate.sh", "rate=1111");
    write(&folder, "log", "of an earlier run");
    folder
}

fn write(folder: &Folder, name: &str, text: &str) {
    let path = folder.0.path().join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

fn throughput(folder: &Folder, run: &str) -> f64 {
    let column = folder.column(&format!("{run}/trials.csv"), "throughput_ops_per_s");
    assert_eq!(column.len(), 1);
    column[0].parse().unwrap()
}

#[test]
fn an_edited_script_is_measured_again_and_its_earlier_results_stay_usable() {
    let folder = own_store();
    folder.run(REPRODUCE, 0);
    assert!(folder.run(REPRODUCE, 0).contains("Trials: 1 reused."));
    write(&folder, "rate.sh", "rate=2222");
    let said = folder.run(&format!("{REPRODUCE} --keep"), 0);
    assert!(said.contains("rate.sh: kept") && said.contains("1 reused"), "{said}");
    assert_eq!(throughput(&folder, "r"), 1111.0);
    let said = folder.run(REPRODUCE, 0);
    assert!(said.contains("r/outdated/1") && said.contains("Trials: 1 run."), "{said}");
    assert_eq!(throughput(&folder, "r"), 2222.0);
    folder.run("plot --results r/outdated/1", 0);
    assert_eq!(throughput(&folder, "r/outdated/1"), 1111.0);
}

#[test]
fn a_mistyped_path_of_experiments_is_refused_by_every_command() {
    let folder = own_store();
    folder.run(REPRODUCE, 0);
    for command in ["reproduce --dry-run", "plot --results r", "claims --results r"] {
        let said = folder.run(&format!("{command} --experiments my-stdy"), 1);
        assert!(said.contains("my-stdy: no such file or directory"), "{command}: {said}");
    }
}

#[test]
fn an_experiment_with_a_new_id_is_compared_with_its_earlier_trials_and_replaces_them() {
    let folder = own_store();
    write(&folder, "mine.toml", &OWN_STORE.replace("'mine'", "'M1'"));
    folder.run(REPRODUCE, 0);
    write(&folder, "mine.toml", OWN_STORE);
    write(&folder, "rate.sh", "rate=2222");
    folder.run("reproduce --experiments mine.toml --out later", 0);
    let said = folder.run("compare r later", 2);
    assert!(said.contains("2.000") && said.contains("enough trials"), "{said}");
    let said = folder.run(&format!("{REPRODUCE} --keep"), 1);
    assert!(said.contains("trials of M1, which is now mine"), "{said}");
    folder.run(REPRODUCE, 0);
    assert_eq!(throughput(&folder, "r"), 2222.0);
    folder.run("plot --results r/outdated/1", 0);
    assert_eq!(folder.column("r/outdated/1/trials.csv", "experiment"), ["M1"]);
}

#[test]
fn a_report_says_that_it_mixes_two_versions_of_a_script() {
    let folder = own_store();
    folder.run(REPRODUCE, 0);
    write(&folder, "rate.sh", "rate=2222");
    let said = folder.run(&format!("{REPRODUCE} --keep --set repeats=3"), 0);
    assert!(said.contains("without --keep") && !said.contains("--fresh"), "{said}");
    for page in ["r/summary.md", "r/report.html"] {
        assert!(folder.read(page).contains("trials from 2 versions of"), "{page}");
    }
}

#[test]
fn a_trace_in_utf_16_without_a_byte_order_mark_is_refused_as_such() {
    for trace in ["op,key,size\nset,a,3\n", "op,key,size,time\r\nset,a,3,1\r\n"] {
        let wide = String::from_iter(trace.chars().flat_map(|sign| [sign, '\0']));
        let mut bench = Command::new(PROGRAM);
        let folder = Folder::with("wide.csv", &wide);
        bench.args(["bench", "--dry-run", "-P", "wide.csv"]).current_dir(&folder.0);
        let (code, said) = told(&mut bench);
        assert!(code != Some(0) && said.contains("UTF-16 without a byte-order mark"), "{said}");
    }
}

#[test]
fn a_log_of_the_run_that_a_script_happens_to_name_outdates_nothing() {
    for redirection in [">log 2>&1", "2>&1 | tee log"] {
        let folder = own_store();
        write(&folder, "mine.toml", &OWN_STORE.replace(" 2>log", ""));
        write(&folder, "rate.sh", "rate=1111; : --logfile log");
        for tally in ["Trials: 1 run.", "Trials: 1 reused."] {
            let script = format!("\"$0\" {REPRODUCE} {redirection}");
            let mut shell = Command::new("sh");
            shell.args(["-c", &script, PROGRAM]).current_dir(&folder.0);
            told(shell.env("TMPDIR", folder.0.path()));
            let said = folder.read("log");
            assert!(said.contains(tally) && !said.contains("outdated"), "{redirection}: {said}");
        }
    }
}

#[test]
fn outdated_results_keep_their_options_and_those_of_other_experiments_are_named() {
    let folder = own_store();
    write(&folder, "other.toml", &OWN_STORE.replace("'mine'", "'other'"));
    folder.run("reproduce --experiments other.toml --out r", 0);
    folder.run(REPRODUCE, 0);
    let options = folder.read("r/run.json");
    write(&folder, "rate.sh", "rate=2222");
    let said = folder.run(&format!("{REPRODUCE} --seed 7"), 0);
    assert!(said.contains("includes outdated trials of other,"), "{said}");
    assert_ne!(folder.read("r/run.json"), options);
    assert_eq!(folder.read("r/outdated/1/run.json"), options);
}

#[test]
#[cfg(feature = "manual")]
fn edited_man_pages_and_completions_are_kept() {
    let folder = Folder::with("notes", "");
    let names = ["man/man1/distkv.1", "completions/distkv.bash"];
    names.iter().for_each(|name| write(&folder, name, "mine"));
    let said = folder.run("manual .", 0);
    for name in names {
        let kept = format!("{name}.kept-1");
        assert!(said.contains(&kept) && folder.read(&kept) == "mine", "{said}");
        assert!(folder.read(name).contains("distkv"));
    }
    assert!(!folder.run("manual .", 0).contains(".kept-"));
}

#[test]
fn edited_and_foreign_files_of_a_run_are_kept_and_generated_ones_are_not() {
    let folder = own_store();
    let names = ["paper/main.tex", "paper/evaluation.tex", "summary.md", "claims.md", "trials.csv"];
    write(&folder, "r/paper/main.tex", "my paper");
    assert!(folder.run(REPRODUCE, 0).contains("r/paper/main.tex.kept-1"));
    assert_eq!(folder.read("r/paper/main.tex.kept-1"), "my paper");
    write(&folder, "rate.sh", "rate=2222");
    assert!(!folder.run(REPRODUCE, 0).contains(".kept-"));
    for name in &names[1..] {
        write(&folder, &format!("r/{name}"), "my edit");
    }
    let said = folder.run(REPRODUCE, 0);
    for name in &names[1..] {
        let kept = format!("r/{name}.kept-1");
        assert!(said.contains(&kept) && folder.read(&kept) == "my edit", "{name}: {said}");
    }
}

#[test]
fn a_file_that_is_named_as_an_output_is_kept_unless_a_command_generated_it() {
    let bench = "bench --dry-run --workload a -p recordcount=5 -p operationcount=50";
    for command in [
        &format!("{bench} --json notes --seed"),
        &format!("{bench} --history notes --seed"),
        "sim --write-scenario notes --seed",
    ] {
        let folder = Folder::with("notes", "my notes");
        assert!(folder.run(&format!("{command} 1"), 0).contains("notes.kept-1"), "{command}");
        assert_eq!(folder.read("notes.kept-1"), "my notes");
        assert!(!folder.run(&format!("{command} 2"), 0).contains(".kept-"), "{command}");
    }
}

#[test]
fn endless_and_huge_binary_files_are_refused_within_little_memory() {
    let folder = Folder::with("huge", "\u{1}binary");
    let huge = fs::File::options().write(true).open(folder.0.path().join("huge")).unwrap();
    huge.set_len(2 << 30).unwrap();
    for command in [
        "bench --dry-run --workload ",
        "bench --dry-run --workload a --trace ",
        "bench --dry-run --workload a \
            -p fieldlengthdistribution=histogram -p fieldlengthhistogram=",
        "bench --merge ",
        "check ",
        "plot ",
        "reproduce --dry-run --experiments ",
        "reproduce --dry-run --only chapter-storage --hosts ",
        "sim --scenario ",
        "status --cluster ",
        "sweep --dry-run --sites a,b,c --round-trips ",
    ] {
        for file in ["/dev/zero", "huge"] {
            let script = format!("ulimit -d 500000; exec \"$0\" {command}{file}");
            let mut shell = Command::new("sh");
            let (code, said) = told(shell.args(["-c", &script, PROGRAM]).current_dir(&folder.0));
            let is_refused =
                ["neither", "larger than the limit"].iter().any(|why| said.contains(why));
            assert!(matches!(code, Some(1 | 2)) && is_refused, "{command}{file}: {said}");
        }
    }
}
