//! The diagram of a write in each system: who sends which part of the value, and who must store it.

use super::canvas::font::{NOTE_SIZE, TEXT_SIZE, text_width, wrap_words};
use super::canvas::{Canvas, Drawing, Position, Rect, TextStyle, to_units};
use super::{PlotError, Theme};
use crate::analysis::systems::SystemCost;
use crate::format::number_text;
use distkv_experiment::text;
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{BLACK, Color as _, RGBColor, WHITE};

const UNITS_PER_CM: f64 = 1000.0 / 2.54;
const TEXT_WIDTH_CM: f64 = 17.8;
const PANEL_WIDTH_MIN: i32 = 1200;
const LINE_HEIGHT: i32 = 140;
/// The distance between the client, the first node and the others.
const STEP: i32 = 430;
const RADIUS_MAX: i32 = 85;
const QUORUM_COLOUR: RGBColor = RGBColor(90, 90, 90);

impl Theme {
    /// Draws the diagram of these `systems` as PDF.
    pub fn draw_systems(&self, systems: &[SystemCost]) -> Result<Vec<u8>, PlotError> {
        let width = to_units(self.width_cm.unwrap_or(TEXT_WIDTH_CM) * UNITS_PER_CM);
        let count = i32::try_from(systems.len()).unwrap_or(i32::MAX).max(1);
        let rows = (count - 1) / (width / PANEL_WIDTH_MIN).max(1) + 1;
        let columns = (count - 1) / rows + 1;
        let panel_width = width / columns;
        let titles: Vec<Vec<String>> = systems
            .iter()
            .map(|system| wrap_words(&system.name, TEXT_SIZE, panel_width - 60))
            .collect();
        let lines = titles.iter().map(Vec::len).max().unwrap_or(1);
        let title_height = LINE_HEIGHT * i32::try_from(lines).unwrap_or(1) + 60;
        let panel_height = title_height + 2 * STEP + 3 * LINE_HEIGHT;
        let mut canvas = Canvas::new(width, rows * panel_height, 0.001);
        for ((system, title), index) in systems.iter().zip(&titles).zip(0..) {
            let (x, top) = (index % columns * panel_width, index / columns * panel_height);
            let centre = Position::new(x + panel_width / 2, top + LINE_HEIGHT / 2 + 20);
            for (line, row) in title.iter().zip(0..) {
                let style = TextStyle::new(TEXT_SIZE, HPos::Center, VPos::Center);
                canvas.text(line, centre.offset(0, row * LINE_HEIGHT), style);
            }
            draw_write(&mut canvas, system, centre.offset(0, title_height), panel_width - 120);
        }
        Drawing::pdf_from_canvas(&canvas)
    }
}

/// Draws the nodes of one system below its `client`.
fn draw_write(canvas: &mut Canvas, system: &SystemCost, client: Position, width: i32) {
    let Some((&own_part, parts)) = system.cost.parts.split_first() else { return };
    let spacing = width / i32::try_from(parts.len()).unwrap_or(i32::MAX).max(1);
    let radius = (spacing * 3 / 10).min(RADIUS_MAX);
    let first = client.offset(0, STEP);
    let follower = |index: i32| first.offset(spacing * index + (spacing - width) / 2, STEP);
    let note = |horizontal| TextStyle::new(NOTE_SIZE, horizontal, VPos::Center);

    let name = text!("diagram-client");
    let half = text_width(&name, NOTE_SIZE) / 2 + 50;
    let outline = Rect::from_corners(client.offset(-half, -80), client.offset(half, 80));
    canvas.rectangle(outline, RGBColor(225, 225, 225).filled());
    canvas.text(&name, client, note(HPos::Center));
    draw_arrow(canvas, [client, first], radius, 1.0);
    let role =
        text!(if system.has_any_node_writes { "diagram-any-node" } else { "diagram-leader" });
    canvas.text(&role, first.offset(radius + 40, -40), note(HPos::Left));
    canvas.text(&part_text(own_part), first.offset(-radius - 40, -40), note(HPos::Right));
    draw_node(canvas, first, radius, true);

    for (&part, index) in parts.iter().zip(0..) {
        let sender = if system.is_relayed && index > 0 { follower(index - 1) } else { first };
        draw_arrow(canvas, [sender, follower(index)], radius, part);
        let is_awaited = usize::try_from(index).is_ok_and(|index| index + 1 < system.cost.quorum);
        draw_node(canvas, follower(index), radius, is_awaited);
        // In a crowded row, the first label stands for its equals.
        let label = part_text(part);
        if index == 0 || text_width(&label, NOTE_SIZE) + 20 < spacing {
            canvas.text(&label, follower(index).offset(0, radius + 90), note(HPos::Center));
        }
    }
}

/// A part of a value, as a fraction if it is one shard.
fn part_text(part: f64) -> String {
    let shards = part.recip().round();
    if (part * shards - 1.0).abs() > 1e-9 {
        number_text(part)
    } else if shards > 1.0 {
        format!("1/{shards}")
    } else {
        "1".to_owned()
    }
}

fn draw_node(canvas: &mut Canvas, centre: Position, radius: i32, is_in_quorum: bool) {
    let colour = if is_in_quorum { QUORUM_COLOUR } else { WHITE };
    canvas.circle(centre, radius.unsigned_abs(), colour.filled());
    canvas.circle(centre, radius.unsigned_abs(), BLACK.stroke_width(10));
}

/// Draws an arrow between the rims of two nodes, whose width shows the `part` of the value.
fn draw_arrow(canvas: &mut Canvas, [from, to]: [Position; 2], radius: i32, part: f64) {
    let (dx, dy) = (f64::from(to.x - from.x), f64::from(to.y - from.y));
    let length = dx.hypot(dy);
    let at = |along: f64, across: f64| {
        let [x, y] = [dx * along - dy * across, dy * along + dx * across];
        from.offset(to_units(x / length), to_units(y / length))
    };
    let (rim, thickness) = (f64::from(radius), 27.0 * part);
    let tip = length - rim;
    let neck = tip - 70.0_f64.min((tip - rim) * 0.7);
    let stroke = BLACK.stroke_width(to_units(thickness).unsigned_abs().max(4));
    canvas.polyline(&[at(rim, 0.0), at(neck + 5.0, 0.0)], stroke);
    let wing = 18.0 + thickness * 0.7;
    canvas.fill_polygon(&[at(tip, 0.0), at(neck, wing), at(neck, -wing)], BLACK.to_rgba());
}
