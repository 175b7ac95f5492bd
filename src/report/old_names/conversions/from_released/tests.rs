//! Tests that the changes which a program makes to the released data reach the figure.

use super::*;
use crate::figures::samples;
use crate::render::tables::data_table;
use distkv_experiment::metric::Metric;

fn released_figure(block: &str, conditions: &[(u64, f64)]) -> FigureData {
    let figure = samples::figure(&samples::experiment(block), &samples::results(conditions));
    FigureData::from_figure(&figure)
}

fn texts(axis: &Axis) -> Vec<&str> {
    axis.values.iter().map(|value| value.text.as_str()).collect()
}

#[test]
fn stacked_bars_have_the_listed_categories_bars_and_heading() {
    let block = "kind = 'stacked'\nx = 'value_bytes'\nparts = ['put_p50', 'put_p99']";
    let mut data = released_figure(block, &[(1024, 0.0), (4096, 0.0)]);
    let released::Plot::Stacked(bars) = &mut data.plot else { panic!("{data:?}") };
    bars.categories = vec!["4 KiB".to_owned(), "small".to_owned()];
    bars.bars = vec!["mine".to_owned()];
    bars.stacks.retain(|stack| stack.bar == 0);
    bars.y_label = "my heading".to_owned();

    let figure = data.to_figure();
    let panel = figure.first_panel();
    assert_eq!(texts(&panel.x_axis), ["4 KiB", "small"]);
    assert_eq!(panel.x_axis.values[0].value, 4096);
    let legends: Vec<&str> = panel.series.iter().map(|series| series.legend.as_str()).collect();
    assert_eq!(legends, ["mine"]);
    let Plot::Stacked(bars) = &panel.plot else { panic!("{panel:?}") };
    let places: Vec<_> = bars.stacks.iter().map(|stack| (stack.position, stack.series)).collect();
    assert_eq!(places, [(0, 0), (1, 0)]);
    assert!(data_table(&figure).columns.iter().any(|column| column.heading == "my heading"));
}

#[test]
fn a_surface_has_the_listed_coordinates_with_their_texts() {
    let block = "kind = 'surface'\nx = 'value_bytes'\ny_axis = 'rate_mbit'\ny = 'throughput'";
    let conditions = [(1024, 100.0), (4096, 100.0), (1024, 200.0), (4096, 200.0)];
    let mut data = released_figure(block, &conditions);
    let released::Plot::Surface(surface) = &mut data.plot else { panic!("{data:?}") };
    surface.xs = vec![(4096.0, legend_name("4 KiB", true))];
    surface.cells.retain(|cell| cell.x == 0);
    surface.ys[0].1 = "slow".to_owned();

    let figure = data.to_figure();
    let panel = figure.first_panel();
    assert_eq!(panel.x_axis.values, [AxisValue { value: 4096.into(), text: "4 KiB".to_owned() }]);
    assert_eq!(texts(panel.surface_y_axis()), ["slow", "200 Mbit/s"]);
    let Plot::Surface(surface) = &panel.plot else { panic!("{panel:?}") };
    assert!(surface.xs[0].is_simulated);
    assert!(!surface.ys[0].is_simulated);
}

#[test]
fn the_fields_beside_the_panels_take_precedence_over_them() {
    let block = "x = 'value_bytes'\ny = 'throughput'\nfacet = 'rate_mbit'";
    let mut data = released_figure(block, &[(1024, 100.0), (1024, 200.0)]);
    assert_eq!(data.to_figure().ratios().len(), 2);
    let metric: Metric = "put_p50".parse().unwrap();
    data.metric = metric.clone();
    data.baseline = Some("theirs".to_owned());
    data.origin.builds = 7;
    data.invalid_count = 3;
    data.absent = vec!["one point".to_owned()];
    data.ratios.remove(0);
    data.ratios[0].x_text = "fast".to_owned();
    data.axes.truncate(1);
    let values = vec![("my rack".to_owned(), Value::Null)];
    data.axes.push(AxisValues { key: "rack".to_owned(), values });

    let figure = data.to_figure();
    assert_eq!(*figure.metric(), metric);
    assert_eq!(figure.baseline_name(), "theirs");
    assert_eq!(figure.origin().builds, 7);
    assert_eq!(figure.invalid_count(), 3);
    assert_eq!(figure.missing_points(), ["one point"]);
    let positions: Vec<String> = figure.ratios().into_iter().map(|ratio| ratio.position).collect();
    assert_eq!(positions, ["fast"]);
    let setup: Vec<&str> = figure.setup().iter().map(|setting| setting.text.as_str()).collect();
    assert_eq!(setup, ["my rack"]);

    data.baseline = None;
    assert!(!data.to_figure().has_baseline());
}
