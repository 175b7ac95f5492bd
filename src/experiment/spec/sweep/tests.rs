//! Tests of the experiments that sweeps stand for.

use super::*;
use std::cell::RefCell;

fn sweep(set: &[&str]) -> Sweep {
    Sweep { set: set.iter().map(ToString::to_string).collect(), ..Sweep::default() }
}

/// The experiment of a sweep, and its notices.
fn planned(sweep: &Sweep) -> (Experiment, Vec<String>) {
    let notices = RefCell::new(Vec::new());
    let text = sweep.experiment(&|line| notices.borrow_mut().push(line.to_owned())).unwrap();
    (Experiment::parse("sweep.toml", &text).unwrap(), notices.into_inner())
}

fn points(sweep: &Sweep) -> Vec<Parameters> {
    let (experiment, _) = planned(sweep);
    experiment.points().unwrap()
}

fn codes(sweep: &Sweep) -> String {
    let codes: Vec<String> = points(sweep).into_iter().map(|point| point.code).collect();
    codes.join(" ")
}

#[test]
fn each_code_meets_the_copies_that_tolerate_as_much_or_the_given_baseline() {
    assert_eq!(codes(&sweep(&["code=2+1, 3 + 2 4+2,6+3,"])), "2+1 3+2 4+2 6+3 1+2 1+4 1+6");
    assert_eq!(codes(&sweep(&["nodes=3,7"])), "2+1 4+3 1+2 1+6");
    assert_eq!(codes(&sweep(&["policy=rs-paxos"])), "3+2 1+2");
    assert_eq!(codes(&sweep(&["code=5+2", "policy=craft,replicate", "clients=0,1k"])), "5+2 1+4");
    assert_eq!(codes(&sweep(&["backend=rusty-erasure,reed-solomon-simd"])), "3+2 3+2 1+4");
    for (baseline, expected) in
        [("1+2", "6+3 1+2"), ("replicate", "6+3 1+8"), ("hybrid", "6+3 6+3")]
    {
        assert_eq!(
            codes(&Sweep { baseline: Some(baseline.into()), ..sweep(&["code=6+3"]) }),
            expected
        );
    }
}

#[test]
fn a_sweep_searches_for_the_peaks_unless_its_load_is_given() {
    let peaks = |set: &[&str]| points(&sweep(set)).iter().filter(|point| point.has_peak()).count();
    assert_eq!([peaks(&[]), peaks(&["clients=4", "peak=true"]), peaks(&["workload=a"])], [2; 3]);
    for set in ["clients=8", "peak=false", "offered_ops_per_s=0,100", "clients_max=64"] {
        assert_eq!(peaks(&[set]), 0, "{set}");
    }
}

#[test]
fn a_tolerance_chooses_codes_or_selects_among_them() {
    let tolerating = |set: &[&str]| codes(&Sweep { tolerate: Some(2), ..sweep(set) });
    assert_eq!(tolerating(&[]), "2+3 3+2 4+2 6+2 1+4");
    assert_eq!(tolerating(&["nodes=4,7"]), "5+2 1+4");
    assert_eq!(tolerating(&["code=2+1,6+3"]), "6+3 1+6");
}

#[test]
fn impossible_combinations_are_named_once_and_the_rest_goes_on() {
    let (experiment, notices) =
        planned(&sweep(&["code=3+2,6+3", "policy=craft,crossword", "loss=0,1 %,200"]));
    assert_eq!((experiment.cases.len(), experiment.points().unwrap().len()), (5, 10));
    assert!(
        notices.len() == 2 && notices.concat().contains(r#"code = "6+3", policy = "crossword""#),
        "{notices:?}"
    );
    assert!(sweep(&["code=3+2", "nodes=4"]).experiment(&|_| ()).is_err());
}

#[test]
fn a_misspelt_name_gets_the_nearest_right_one() {
    for (set, right) in [
        ("policy=craft,hybird", "hybrid"),
        ("backend=simd", "reed-solomon-simd"),
        ("workload=zipydb", "zippydb"),
        ("read_shar=1", "read_share"),
        ("durability=snyc", "sync"),
    ] {
        let error = sweep(&[set]).experiment(&|_| ()).unwrap_err().to_string();
        assert!(error.ends_with(&format!("did you mean '{right}'?")), "{error}");
    }
}

#[test]
fn what_varies_goes_on_the_axis_and_further_lists_into_panels_and_series() {
    let layout = |set: &[&str]| {
        let (mut experiment, _) = planned(&sweep(set));
        let figure = experiment.figures.remove(0);
        format!(
            "{} / {} / {}",
            figure.x,
            figure.series.join(" "),
            figure.adjusted.facet.unwrap_or_default()
        )
    };
    assert_eq!(layout(&["code=2+1,3+2"]), "code / policy / ");
    assert_eq!(layout(&["nodes=3,5"]), "nodes / policy / ");
    assert_eq!(layout(&["workload=a,cachelib"]), "workload / policy code / ");
    assert_eq!(
        layout(&["value=1KiB,4KiB,1MiB", "clients=1,8", "delay=0,1ms"]),
        "value_bytes / policy code delay_ms / clients"
    );
}

#[test]
fn a_trial_carries_its_workload_file_and_changes_with_it() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let point = |text: &str| {
        std::fs::write(&file, format!("recordcount=30\nthreadcount=3\nfieldlength=7\n{text}"))
            .unwrap();
        points(&sweep(&[&format!("workload={}", file.path().display())])).remove(0)
    };
    let first = point("");
    let commented = point("# a remark");
    let changed = point("readproportion=0\nscanproportion=0.95");
    drop(file);
    assert_eq!((first.records, first.clients, first.value_bytes), (30, 3, 70));
    assert!(first == commented && first != changed && changed.has_scans());
}

#[test]
fn a_value_sets_the_size_of_a_workloads_records() {
    let (experiment, notices) =
        planned(&sweep(&["workload=a,cachelib", "value=4KiB,10kB", "policy=craft"]));
    let points = experiment.points().unwrap();
    let of_a = points.iter().filter(|point| point.workload == "a" && point.code == "3+2");
    let fields = of_a.map(|point| {
        let workload = point.named_workload().unwrap();
        (workload.field_count, workload.field_length, point.value_bytes, point.records)
    });
    assert_eq!(fields.collect::<Vec<_>>(), [(8, 512, 4096, 1000), (10, 1000, 10_000, 838)]);
    assert_eq!(points.iter().filter(|point| point.workload == "cachelib").count(), 2);
    assert!(notices.concat().contains("--value has no effect on cachelib"), "{notices:?}");
}

#[test]
fn a_default_for_sites_yields_to_the_user_in_any_spelling() {
    let times = |assignment: &str| {
        let point = points(&sweep(&["sites=east-us,west-europe", assignment])).remove(0);
        (point.warmup_ms, point.duration_ms)
    };
    assert_eq!(times("clients=4"), (2000, 5000));
    assert_eq!(times("duration=1s"), (2000, 1000));
    assert_eq!(times(" warmup_ms = 200"), (200, 5000));
}

#[test]
fn only_the_shaper_asks_for_kernel_links() {
    assert!(sweep(&["shaper=kernel"]).asks_for_kernel_links());
    assert!(sweep(&[" shaper = emulator,kernel"]).asks_for_kernel_links());
    assert!(!sweep(&["shaper=emulator", "label=kernel"]).asks_for_kernel_links());
}

#[test]
fn only_one_client_over_sizes_and_limited_bandwidths_gets_a_break_even_figure() {
    let metric = |set: &[&str]| {
        let (experiment, _) = planned(&sweep(set));
        let figure = experiment.figures.iter().find(|figure| figure.id == "sweep-break-even");
        figure.map(|figure| figure.y.to_string())
    };
    let [sizes, rates] = ["value_bytes=256,4096", "rate_mbit=10,100"];
    assert_eq!(metric(&[sizes, rates, "clients=1"]).unwrap(), "put_mean");
    assert_eq!(metric(&[sizes, rates, "clients=1", "read_share=1"]).unwrap(), "get_mean");
    assert_eq!(metric(&[sizes, rates]), None);
    assert_eq!(metric(&[sizes, rates, "clients=1,8"]), None);
    assert_eq!(metric(&[sizes, "rate_mbit=0,10", "clients=1"]), None);
    assert_eq!(metric(&[rates, "clients=1"]), None);
}

#[test]
fn trials_outlast_their_faults_and_get_a_timeline() {
    let faults = "faults=[{at_ms=2000,do='restart'},{at_ms=500,do='kill leader'}]";
    let point = &points(&sweep(&[faults]))[0];
    assert_eq!((point.duration_ms, point.interval_ms), (5000, 100));
    let (experiment, notices) = planned(&sweep(&[faults, "duration=1s"]));
    assert!(experiment.has_figure("sweep-timeline"));
    assert!(notices.iter().any(|line| line.contains("2000 ms")), "{notices:?}");
    assert!(!planned(&sweep(&[])).0.has_figure("sweep-timeline"));
}
