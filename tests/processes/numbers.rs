//! Trials fit themselves to their links and are held against arithmetic, and their folders stand alone.

use super::sweep::Folder;
use distkv_experiment::TrialResult;
use std::fs;

const SWEEP: &str = "sweep --set target=sim --set repeats=1 --out r";

fn numbers(folder: &Folder, file: &str, name: &str) -> Vec<f64> {
    folder.column(file, name).iter().map(|text| text.parse().unwrap()).collect()
}

#[test]
fn operations_that_are_longer_than_a_trial_reach_their_bound_and_name_their_limit() {
    let folder = Folder::with("empty", "");
    let said = folder.run(
        &format!(
            "{SWEEP} --code 2+3 --clients 1 --value 200kB --rate 1mbit --links shared \
             --set read_share=0,1 --set cache_bytes=0"
        ),
        0,
    );
    assert!(said.contains("values of 200000 B") && said.contains("reads only"), "{said}");
    let rates = numbers(&folder, "r/sweep-table.csv", "throughput_ops_per_s");
    for (rate, values) in rates.iter().zip([5.0, 3.0, 1.0, 1.5]) {
        assert!((0.8..1.0).contains(&(rate * values * 1.6)), "{said}");
    }
    let column = |name| folder.column("r/sweep-table.csv", name);
    assert_eq!(column("limited_by"), ["the shared link"; 4]);
    assert_eq!(column("baseline"), ["", "Replication (5x)", "", "Replication (5x)"]);
    assert!((column("gain")[1].parse::<f64>().unwrap() - rates[1] / rates[0]).abs() < 1e-6);
    assert_eq!([column("p99_ms"), column("source")], [[""; 4], ["simulated"; 4]]);
    for result in TrialResult::read_all(&folder.0.path().join("r/trials")).unwrap() {
        let [load, run] = &result.phases[..] else { panic!("{result:?}") };
        assert!(load.seconds < 2.0 && run.seconds >= 1.0 && run.has_one_leader(), "{said}");
    }
}

#[test]
#[ignore = "long"]
fn an_idle_link_is_not_the_limit_and_a_point_beyond_its_bound_is_marked_everywhere() {
    let folder = Folder::with("empty", "");
    folder.run(&format!("{SWEEP} --rate 20mbit,10gbit --value 16k --set duration_ms=100"), 0);
    let limits = folder.column("r/sweep-table.csv", "limited_by");
    assert!(limits[0] == "the leader's link" && !limits[2].contains("link"), "{limits:?}");
    assert!(numbers(&folder, "r/sweep-table.csv", "link_use_percent")[3] < 30.0);
    assert!(folder.read("r/trials.csv").contains("drift not judged"));
    let files = [
        "summary.md",
        "report.html",
        "trials.csv",
        "sweep-table.csv",
        "sweep-table.tex",
        "figures/sweep-gain.csv",
        "figures/sweep-p50.tex",
    ];
    let is_marked = |name: &str| {
        // CSV files have the key of the remark, and all others its term.
        let mark =
            if name.contains(".csv") { "beyond the bound" } else { "above the bandwidth bound" };
        folder.read(&format!("r/{name}")).contains(mark)
    };
    let marked = || files.map(is_marked);
    assert_eq!(marked(), [false; 7]);
    let trials = folder.0.path().join("r/trials");
    for mut result in TrialResult::read_all(&trials).unwrap() {
        if result.trial.config.policy == "replicate" {
            result.phases[1].throughput_ops_per_s *= 1.5;
            result.write(&trials).unwrap();
        }
    }
    assert!(folder.run("plot --results r", 0).contains("above the bandwidth bound"));
    assert_eq!(marked(), [true; 7]);
}

#[test]
#[ignore = "long"]
fn a_folder_is_drawn_extended_and_repeated_without_the_files_that_made_it() {
    let author = Folder::with("shop", "readproportion=0.5\nupdateproportion=0.5");
    let text = "id = 'X'\nrepeats = 1\n[fixed]\ntarget = 'sim'\nworkload = 'shop'\nrecords = 9\n\
        warmup_ms = 5\nduration_ms = 20\n[axes]\nclients = [1, 2]";
    fs::write(author.0.path().join("x.toml"), text).unwrap();
    author.run("reproduce --experiments x.toml --out r", 0);
    let (table, reader) = (author.read("r/X-table.csv"), Folder::with("x.toml", "id = 'Y'"));
    fs::rename(author.0.path().join("r"), reader.0.path().join("sent")).unwrap();
    drop(author);
    reader.run("plot --results sent", 0);
    assert_eq!(reader.read("sent/X-table.csv"), table);
    let own = "--experiments sent/definitions/x";
    assert!(reader.read("sent/report.html").contains(own));
    let said = reader.run(&format!("reproduce {own} --set repeats=2 --out sent"), 0);
    assert!(said.contains("Trials: 2 run, 2 reused"), "{said}");
    reader.run(&format!("reproduce {own} --out again"), 0);
    assert_eq!(reader.read("again/X-table.csv"), table);
    for (wrong, why) in [
        ("--set clients=3 --out sent", "a different --out"),
        ("--out x.toml/r", "x.toml/r"),
        ("--set failed_nodes=3", "tolerates at most 2"),
        ("--set loss=1", "a unit"),
        ("--set target=processes --set records=1G", "MiB free"),
    ] {
        let said = reader.run(&format!("reproduce {own} {wrong} --dry-run"), 1);
        assert!(said.contains(why), "{said}");
    }
}

#[test]
#[ignore = "long"]
fn the_thesis_stands_beside_our_points_with_its_credit() {
    let folder = Folder::with("empty", "");
    assert!(folder.run("reproduce --profile thesis --dry-run", 0).contains("total: 504 trials"));
    let said = folder.run(
        "reproduce --profile thesis --out r --set repeats=1 --set value=200kB --set rate=1mbit \
         --set target=sim",
        0,
    );
    let row = said.lines().find(|line| line.trim().starts_with("EC writes large")).unwrap();
    assert!(row.contains(" yes ") && row.ends_with(" 0.70"), "{said}");
    let file = "r/figures/chapter-thesis-write-by-size.csv";
    assert_eq!(numbers(&folder, file, "put_mean_ms")[2..4], [9498.4, 6626.1]);
    assert_eq!(
        folder.column(file, "source")[1..5],
        ["simulated", "published", "published", "theory"]
    );
    assert!(folder.read("r/figures/chapter-thesis.tex").contains("commit bd22625"));
}

#[test]
fn a_sweep_is_predicted_before_it_runs_and_explained_afterwards() {
    let folder = Folder::with("empty", "");
    let sweep = format!("{SWEEP} --rate 50mbit --clients 8 --set records=8");
    // 50 Mbit/s carry 95.4 values of 64 KiB per second, and the leader sends each four times.
    let has_row = |said: &str| {
        let mut rows = said.lines().filter(|line| line.contains("Replication (5x)"));
        rows.any(|row| row.contains(" 23.8 ") && row.contains("leader's link, out"))
    };
    let said = folder.run(&format!("{sweep} --dry-run"), 0);
    assert!(has_row(&said) && !said.contains("Warning"), "{said}");
    assert!(folder.run(&sweep, 0).contains("% bound"));
    let said = folder.run("explain r", 0);
    assert!(has_row(&said), "{said}");
    let said = folder.run("explain r sweep --point 2", 0);
    assert!(said.contains("leader ") && said.contains("needs 5 of the 5"), "{said}");
    assert!(folder.run("explain r --point 3", 1).contains("the numbers 1 to 2"));
    assert!(folder.run("explain r other", 1).contains("choose one of sweep"));
    let results: serde_json::Value = serde_json::from_str(&folder.read("r/results.json")).unwrap();
    for point in results["points"].as_array().unwrap() {
        assert_eq!(point["bottleneck"], point["prediction"]["bottleneck"]);
        assert_eq!(point["bottleneck"]["direction"], "out");
        assert!((0.85..1.03).contains(&point["bound_share"].as_f64().unwrap()), "{point}");
    }
}
