//! A user's own question, from an empty folder: sweeps, short experiment files, and plots of
//! benchmarks.

use super::start::{PROGRAM, told, until};
use distkv_experiment::TrialResult;
use distkv_experiment::metric::Metric;
use std::fs;
use std::process::Command;
use tempfile::TempDir;

pub struct Folder(pub TempDir);

impl Folder {
    pub fn with(name: &str, text: &str) -> Self {
        let dir = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        fs::write(dir.path().join(name), text).unwrap();
        Self(dir)
    }

    pub fn run(&self, line: &str, code: i32) -> String {
        let mut command = Command::new(PROGRAM);
        let (found, said) =
            told(command.args(line.split(' ')).current_dir(&self.0).env("TMPDIR", self.0.path()));
        assert_eq!(found, Some(code), "{line}: {said}");
        said
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }

    pub fn column(&self, file: &str, name: &str) -> Vec<String> {
        let mut reader = csv::Reader::from_path(self.0.path().join(file)).unwrap();
        let at = reader.headers().unwrap().iter().position(|cell| cell == name).unwrap();
        reader.records().map(|row| row.unwrap()[at].to_owned()).collect()
    }
}

const MIXED: &str = "recordcount=20\nfieldcount=1\nfieldlength=100000\n\
    fieldlengthdistribution=uniform\nreadproportion=0\nupdateproportion=0.5\ninsertproportion=0.5";

#[test]
#[ignore = "long"]
fn a_sweep_of_an_own_workload_ends_with_a_table_resumes_and_leaves_its_experiment() {
    let folder = Folder::with("mixed", MIXED);
    let line = "sweep --code 2+1, 4+2 --workload mixed --rate 200 mbit --set target=sim \
        --policy craft \
        --set placement=apart --set repeats=1 --failure-rate 2% --out r";
    let planned = folder.run(&format!("{line} --dry-run"), 0);
    let plan: Vec<&str> = planned.lines().skip_while(|line| !line.starts_with("Plan: ")).collect();
    assert!(plan[0].starts_with("Plan: 4 trials, about "), "{planned}");
    assert_eq!(plan[1], "Live report: r/report.html");
    assert!(folder.run(&format!("{line} --budget 1s"), 1).contains("give at least --budget"));
    assert!(!folder.0.path().join("r").exists());
    let said = folder.run(line, 0);
    assert!(said.contains("\n  EC 4+2 ") && said.contains(" 2.00 %"), "{said}");
    let progress: Vec<&str> = said.lines().filter(|line| line.starts_with('[')).collect();
    assert!(
        progress.len() == 4 && progress.iter().all(|line| line.chars().count() <= 80),
        "{said}"
    );
    assert!(progress.iter().any(|line| line.contains(" left  EC 4+2: ")), "{said}");
    let column = |name| folder.column("r/sweep-table.csv", name);
    assert_eq!(
        column("configuration"),
        ["Replication (3x)", "EC 2+1", "Replication (5x)", "EC 4+2"]
    );
    assert_eq!([column("absent_nodes").concat(), column("lost_disks").concat()], ["1122", "2142"]);
    for (found, least) in column("disk_per_user_byte").iter().zip([3.0, 1.5, 5.0, 1.5]) {
        assert!((least..1.05 * least).contains(&found.parse::<f64>().unwrap()), "{said}");
    }
    assert_eq!(folder.column("r/figures/sweep-gain.csv", "code"), ["2+1", "4+2"]);
    // Inserts and updates are both puts, of which a second was measured.
    let [puts, rate] = ["put_count", "throughput_ops_per_s"]
        .map(|name| folder.column("r/trials.csv", name)[0].parse::<f64>().unwrap());
    assert!(puts > 0.8 * rate, "{puts} of {rate}");
    for again in [line, "reproduce --experiments r/sweep.toml --out r"] {
        assert!(folder.run(again, 0).contains("\nTrials: 4 reused"));
    }
    fs::remove_file(folder.0.path().join("mixed")).unwrap();
    fs::rename(folder.0.path().join("r"), folder.0.path().join("moved")).unwrap();
    assert!(folder.run("plot --results moved", 0).contains("\n  EC 4+2 "));
    assert!(folder.read("moved/report.html").contains("<td>EC 4+2"));
}

#[test]
#[ignore = "long"]
fn a_run_is_drawn_as_measured_after_its_workload_file_is_changed_or_removed() {
    let folder = Folder::with("mixed", MIXED);
    let line = "sweep --workload mixed --clients 2 --set target=sim --set repeats=1 \
        --set duration=100ms --out r";
    folder.run(line, 0);
    let drawn = || {
        let output = folder.run("plot --results r", 0);
        [output, folder.read("r/report.html"), folder.read("r/sweep-table.csv")]
    };
    let measured = drawn();
    let workload = folder.0.path().join("mixed");
    fs::write(&workload, "recordcount=5\nreadproportion=1\nupdateproportion=0").unwrap();
    assert!(drawn() == measured, "a changed file");
    fs::remove_file(&workload).unwrap();
    fs::remove_dir_all(folder.0.path().join("r/definitions/sweep/workloads")).unwrap();
    assert!(drawn() == measured, "neither the file nor its copy");
}

#[test]
fn an_id_and_an_axis_are_an_experiment_and_set_adds_another_axis() {
    let folder = Folder::with("x.toml", "id = 'X'\naxes.code = ['2+1', '3+2']");
    folder.run(
        "reproduce --experiments x.toml --out r --set target=sim --set repeats=1 \
         --set duration=100ms --set loss=0,1%",
        0,
    );
    let column = |name| folder.column("r/figures/x-p99.csv", name);
    assert_eq!(column("code"), ["2+1", "2+1", "3+2", "3+2"]);
    assert_eq!(column("loss_percent"), ["0", "1", "0", "1"]);
}

#[test]
fn a_claim_in_its_experiments_file_is_judged() {
    let text = "id = 'X'\nrepeats = 3\naxes.rate_mbit = [10, 40]\n\
        fixed = { target = 'sim', duration_ms = 300 }\n[[claims]]\n\
        above = { rate_mbit = '40mbit' }\nbelow = { rate_mbit = 10 }\nthreshold = 2";
    let (folder, line) = (Folder::with("x.toml", text), "reproduce --experiments x.toml --out r");
    folder.run(line, 0);
    assert!(folder.read("r/claims.json").contains(r#""verdict": "holds""#));
    let wrong = Folder::with("x.toml", &text.replace("40mbit", "50mbit"));
    assert!(wrong.run(line, 1).contains("prediction 1: no trial has { rate_mbit = 50 }"));
}

#[test]
fn results_of_benchmarks_are_drawn_side_by_side() {
    let folder = Folder::with("old.json", include_str!("../released/bench.json"));
    folder.run("bench --workload workloada --dry-run -o new.json", 0);
    folder.run("plot old.json new.json", 0);
    let labels = folder.column("figures/bench-throughput.csv", "label");
    assert!(labels[0].starts_with("old") && labels[1].starts_with("new (dry run)"), "{labels:?}");
    assert!(!folder.read("figures/bench-get.tex").contains("nodes"));
    assert!(folder.run("plot figures/bench-get.csv", 1).contains("no result of 'distkv bench"));
}

#[test]
#[ignore = "long"]
fn the_disk_of_real_nodes_is_taken_when_their_surplus_shards_are_gone() {
    let folder = Folder::with("empty", "");
    folder.run(
        "sweep --policy hybrid --sites east-us,central-us,west-europe --clients 8 \
         --set records=48 --set duration_ms=300 --set repeats=1 --out r",
        0,
    );
    let last = |column: &str| -> f64 {
        folder.column("r/sweep-table.csv", column).last().unwrap().parse().unwrap()
    };
    let (staying, passing) = (last("disk_per_user_byte"), last("passing_disk_per_user_byte"));
    assert!((5.0 / 3.0..1.72).contains(&staying) && passing > 1.8, "{staying}, {passing}");
}

#[test]
fn a_parameter_without_effect_is_named_once_before_the_first_trial() {
    let folder = Folder::with("x.toml", "id = 'X'\naxes.code = ['2+1', '3+2']");
    for (line, named) in [
        ("reproduce --experiments x.toml --set kills=5", "X: kills has no effect on its real"),
        ("sweep --set placement=shared,apart", "placement has no effect on its real"),
        ("sweep --set target=sim --set direct_writes=true,false", "no effect on its simulated"),
    ] {
        let said = folder.run(&format!("{line} --dry-run"), 0);
        assert!(said.contains(named) && said.matches("no effect").count() == 1, "{said}");
    }
    let said = folder.run("sweep --set target=sim --set space_multiple=2,3 --dry-run", 0);
    assert!(!said.contains("no effect"), "{said}");
}

#[test]
#[ignore = "long"]
fn a_sweep_of_policies_shows_what_their_leaders_send() {
    let folder = Folder::with("empty", "");
    folder.run(
        "sweep --policy hybrid,flexraft --rate 200mbit --set failed_nodes=1 --set warmup=2s \
         --set target=sim --set repeats=1 --out r",
        0,
    );
    let policies = folder.column("r/trials.csv", "policy");
    let sent = folder.column("r/trials.csv", "sent_by_leader_per_user_byte");
    for (policy, least) in [("flexraft", 1.5), ("hybrid", 2.0)] {
        let at = policies.iter().position(|name| name == policy).unwrap();
        assert!((least..1.1 * least).contains(&sent[at].parse::<f64>().unwrap()), "{sent:?}");
    }
    let drawn = folder.column("r/figures/sweep-sent.csv", "policy");
    assert_eq!(drawn, ["replicate", "hybrid", "flexraft"]);
}

#[test]
fn a_fault_changes_to_any_named_policy() {
    let text = "id = 'X'\nrepeats = 1\n[fixed]\ntarget = 'sim'\nvalue_bytes = 65536\n\
        rate_mbit = 200\nfailed_nodes = 1\ndatagram_bytes = 8160\nwarmup_ms = 2000\n\
        faults = [{ at_ms = 0, do = 'policy flexraft 3+2' }]";
    let folder = Folder::with("x.toml", text);
    folder.run("reproduce --experiments x.toml --out r", 0);
    let results = TrialResult::read_all(&folder.0.path().join("r/trials")).unwrap();
    let sent = Metric::WireLeader.of(&results[0]).unwrap();
    assert!((1.5..1.7).contains(&sent), "{sent}");
}

#[test]
#[ignore = "long"]
fn options_choose_the_axes_the_size_and_the_inks_of_figures() {
    let folder = Folder::with("empty", "");
    let line = "sweep --code 2+1,3+2,4+2 --value 4k --set read_share=0.5 --set target=sim \
        --set duration_ms=50 --set records=20 --set repeats=1 --out r";
    assert!(folder.run(&format!("{line} --x loss"), 1).contains("vary only these: code"));
    assert!(
        folder.run(&format!("{line} --metric heal_ms"), 1).contains("do not record this metric")
    );
    let said = folder.run(&format!("{line} --x k"), 0);
    assert!(said.contains("sweep-gain-by-k: "), "{said}");
    assert_eq!(folder.column("r/figures/sweep-gain-by-k.csv", "k"), ["2", "3", "4"]);
    assert!(
        folder
            .read("r/figures/sweep-gain.tex")
            .contains("3 for EC 2+1, 5 for EC 3+2, 5 for EC 4+2")
    );
    assert_ne!(
        folder.read("r/figures/sweep-get-p50.csv"),
        folder.read("r/figures/sweep-put-p50.csv")
    );

    folder.run("plot --results r --x m --metric get_p50 --width 12.7 --height 76.2mm --bw", 0);
    let svg = folder.read("r/figures/sweep-get-p50-by-m.svg");
    assert!(svg.starts_with("<svg width=\"480\" height=\"288\""), "{}", &svg[..80]);
    assert!(svg.split("=\"#").skip(1).all(|ink| ink[..2].repeat(3) == ink[..6]));
    assert!(folder.run("plot --results r --width 4 --height 3", 1).contains("give --width 5"));
    assert!(folder.run("plot --results r --width 5 --height 3", 1).contains("give --height"));

    let own = "[[figures]]\nid = 'cut'\ntitle = '\u{7b26}'\nkind = 'bars'\nx = 'code'\n\
        y = 'throughput'\ny_range = [0, 1]";
    fs::write(folder.0.path().join("r/sweep.toml"), folder.read("r/sweep.toml") + own).unwrap();
    assert!(folder.run("plot --results r", 0).contains("cut: the font lacks '\u{7b26}'"));
    assert!(folder.read("r/figures/cut.tex").contains("broken bars"));
}

#[test]
fn a_run_with_wait_queues_behind_another_and_a_sweep_names_its_main_figures() {
    let folder = Folder::with("distkv-reproduce.lock", "");
    let other = fs::File::open(folder.0.path().join("distkv-reproduce.lock")).unwrap();
    other.lock().unwrap();
    let line = "sweep --set target=sim --set repeats=1 --clients 2 --value 4KiB --out r";
    assert!(folder.run(line, 1).contains("--wait"));
    let mut command = Command::new(PROGRAM);
    command
        .args(line.split(' '))
        .arg("--wait")
        .current_dir(&folder.0)
        .env("TMPDIR", folder.0.path());
    let log = fs::File::create(folder.0.path().join("log")).unwrap();
    let mut waiting = command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
    let waits = || folder.read("log").contains("waiting for another run to finish");
    until("it waits", std::time::Duration::from_secs(120), waits);
    assert!(!folder.0.path().join("r/trials").exists());
    other.unlock().unwrap();
    assert!(waiting.wait().unwrap().success());
    let said = folder.read("log");
    let figures: Vec<&str> =
        said.lines().filter_map(|line| line.strip_prefix("figure: ")).collect();
    assert!(
        figures.len() == 3 && figures.iter().all(|figure| folder.read(figure).contains("<svg")),
        "{said}"
    );
}
