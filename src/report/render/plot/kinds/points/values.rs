//! The values on bars: at the height of their bar, and clear of its error bar.

use crate::render::plot::canvas::font::{NOTE_SIZE, text_width};
use crate::render::plot::canvas::{Canvas, Position, Rect, TextStyle};
use plotters::style::text_anchor::{HPos, VPos};
use plotters::style::{Color as _, WHITE};

/// How all values of a panel are placed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ValueLayout {
    pub is_rotated: bool,
    /// True if values stand to the left of the error bars, which are too long to stand below them.
    is_beside_error_bar: bool,
    /// The horizontal extent of the widest value.
    width: i32,
}

impl ValueLayout {
    /// None if the bars are too narrow for legible values. `longest_whisker` is the greatest
    /// distance by which an error bar rises above its bar.
    pub fn new(bar_width: i32, text_width: i32, longest_whisker: i32) -> Option<Self> {
        let is_beside_error_bar = longest_whisker > MAX_LIFT;
        let room = if is_beside_error_bar { bar_width - ERROR_BAR_ROOM } else { bar_width - 10 };
        let is_rotated = text_width > room;
        let width = if is_rotated { DIGIT_HEIGHT } else { text_width };
        (width <= room).then_some(Self { is_rotated, is_beside_error_bar, width })
    }

    /// The centre of the bar, unless the value needs part of that room.
    pub fn error_bar_x(self, bar: Rect) -> i32 {
        if !self.is_beside_error_bar {
            return bar.centre_x();
        }
        bar.centre_x().max(bar.left + self.width + self.error_bar_gap(bar) + 6)
    }

    /// The distance between a value and the error bar beside it.
    fn error_bar_gap(self, bar: Rect) -> i32 {
        ((bar.width() - self.width) / 2).min(36)
    }

    /// Draws `text` on a white background, which interrupts any line that would cross it.
    pub fn draw(self, canvas: &mut Canvas, text: &str, bar: Rect, whisker_top: i32) {
        let length = text_width(text, NOTE_SIZE);
        let (width, height) =
            if self.is_rotated { (DIGIT_HEIGHT, length) } else { (length, DIGIT_HEIGHT) };
        let foot = if self.is_beside_error_bar {
            Position::new(self.error_bar_x(bar) - self.error_bar_gap(bar) - width / 2, bar.top)
        } else {
            Position::new(bar.centre_x(), whisker_top)
        };
        let centre = foot.offset(0, -GAP - height / 2);
        let mut left = centre.x - width / 2 - 16;
        // A short rest of a line in front of a value would look like a minus sign.
        if left < bar.left + MIN_VISIBLE_LINE {
            left = bar.left;
        }
        let right = (centre.x + width / 2 + 16).min(bar.right);
        let background = Rect { left, top: centre.y - height / 2 - 14, right, bottom: foot.y - 10 };
        canvas.rectangle(background, WHITE.filled());
        let style = TextStyle::new(NOTE_SIZE, HPos::Center, VPos::Center);
        if self.is_rotated {
            canvas.text(text, centre.offset(DIGIT_OFFSET, 0), style.rotated());
        } else {
            canvas.text(text, centre.offset(0, DIGIT_OFFSET), style);
        }
    }
}

/// The room above a bar that a value of this width needs.
pub(super) fn height_above_bar(bar_width: i32, text_width: i32) -> i32 {
    let layout = ValueLayout::new(bar_width, text_width, i32::MAX);
    GAP + if layout.is_none_or(|layout| layout.is_rotated) { text_width } else { DIGIT_HEIGHT }
}

const DIGIT_HEIGHT: i32 = 72;
/// Text is centred on its small letters, so digits must be moved by this to be centred.
const DIGIT_OFFSET: i32 = 10;
const MIN_VISIBLE_LINE: i32 = 90;
/// The space between a bar and its value.
const GAP: i32 = 28;
/// A value may stand on an error bar that rises this little above its bar.
const MAX_LIFT: i32 = 40;
const ERROR_BAR_ROOM: i32 = 40;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_stands_beside_a_long_error_bar_and_not_on_its_end() {
        let bar = Rect { left: 0, top: 500, right: 300, bottom: 900 };
        let short = ValueLayout::new(300, 200, 20).unwrap();
        assert!(!short.is_beside_error_bar && short.error_bar_x(bar) == 150);
        let long = ValueLayout::new(300, 200, 400).unwrap();
        assert!(long.is_beside_error_bar && (201..300).contains(&long.error_bar_x(bar)));
        assert!(ValueLayout::new(120, 200, 400).unwrap().is_rotated);
        assert_eq!(ValueLayout::new(60, 200, 0), None);
    }
}
