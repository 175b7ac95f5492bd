//! Positions, rectangles and paths in units of the canvas, whose y runs downwards.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Position {
    pub x: i32,
    pub y: i32,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Rect {
    pub left: i32,
    pub top: i32,
    pub right: i32,
    pub bottom: i32,
}

impl Position {
    pub const fn new(x: i32, y: i32) -> Self {
        Self { x, y }
    }

    pub const fn offset(self, dx: i32, dy: i32) -> Self {
        Self::new(self.x + dx, self.y + dy)
    }
}

impl Rect {
    /// The rectangle between two opposite corners.
    pub fn from_corners(first: Position, second: Position) -> Self {
        Self {
            left: first.x.min(second.x),
            top: first.y.min(second.y),
            right: first.x.max(second.x),
            bottom: first.y.max(second.y),
        }
    }

    pub fn width(&self) -> i32 {
        self.right - self.left
    }

    pub fn height(&self) -> i32 {
        self.bottom - self.top
    }

    pub fn centre_x(&self) -> i32 {
        i32::midpoint(self.left, self.right)
    }

    /// The position itself, or the nearest one inside the rectangle.
    pub fn clamp(&self, position: Position) -> Position {
        let x = position.x.clamp(self.left, self.right);
        Position::new(x, position.y.clamp(self.top, self.bottom))
    }

    /// The pieces of a path that lie within the rectangle.
    pub fn clip(&self, path: &[Position]) -> Vec<Vec<Position>> {
        let mut pieces: Vec<Vec<Position>> = Vec::new();
        for segment in path.windows(2) {
            let Some([start, end]) = self.clip_segment(segment[0], segment[1]) else { continue };
            match pieces.last_mut() {
                Some(piece) if piece.last() == Some(&start) => piece.push(end),
                Some(_) | None => pieces.push(vec![start, end]),
            }
        }
        pieces
    }

    /// The part of a segment within the rectangle, by the algorithm of Liang and Barsky.
    fn clip_segment(&self, start: Position, end: Position) -> Option<[Position; 2]> {
        let x = f64::from(start.x);
        let y = f64::from(start.y);
        let dx = f64::from(end.x) - x;
        let dy = f64::from(end.y) - y;
        let mut enters = 0.0_f64;
        let mut leaves = 1.0_f64;
        for (step, distance) in [
            (-dx, x - f64::from(self.left)),
            (dx, f64::from(self.right) - x),
            (-dy, y - f64::from(self.top)),
            (dy, f64::from(self.bottom) - y),
        ] {
            if step < 0.0 {
                enters = enters.max(distance / step);
            } else if step > 0.0 {
                leaves = leaves.min(distance / step);
            } else if distance < 0.0 {
                return None;
            }
        }
        if enters > leaves {
            return None;
        }
        let at = |share: f64| Position::new(to_units(x + share * dx), to_units(y + share * dy));
        Some([at(enters), at(leaves)])
    }
}

#[expect(clippy::cast_possible_truncation, reason = "clamped to far beyond the drawing")]
pub(crate) fn to_units(value: f64) -> i32 {
    value.round().clamp(-1e6, 1e6) as i32
}

/// The dashes along a path. The pattern continues around corners, as in plotters' dashed paths.
pub(super) fn split_into_dashes(path: &[Position], length: u16, gap: u16) -> Vec<Vec<Position>> {
    let Some((first, rest)) = path.split_first() else { return Vec::new() };
    let round = |x: f32, y: f32| Position::new(to_units(x.into()), to_units(y.into()));
    let mut x = first.x as f32;
    let mut y = first.y as f32;
    let mut dashes = Vec::new();
    let mut dash = vec![*first];
    let mut is_in_dash = true;
    // This is the part of the current dash or gap that lies behind x and y.
    let mut covered = 0.0;
    for corner in rest {
        let corner_x = corner.x as f32;
        let corner_y = corner.y as f32;
        while x != corner_x || y != corner_y {
            let distance = (corner_x - x).hypot(corner_y - y);
            let period = f32::from(if is_in_dash { length } else { gap });
            let remaining = period - covered;
            if remaining < distance {
                x += (corner_x - x) * (remaining / distance);
                y += (corner_y - y) * (remaining / distance);
                covered += remaining;
            } else {
                x = corner_x;
                y = corner_y;
                covered += distance;
            }
            if is_in_dash {
                dash.push(round(x, y));
            }
            if period <= covered {
                if is_in_dash {
                    dashes.push(std::mem::take(&mut dash));
                } else {
                    dash.push(round(x, y));
                }
                covered = 0.0;
                is_in_dash = !is_in_dash;
            }
        }
    }
    if dash.len() > 1 {
        dashes.push(dash);
    }
    dashes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn path(corners: &[(i32, i32)]) -> Vec<Position> {
        corners.iter().map(|&(x, y)| Position::new(x, y)).collect()
    }

    #[test]
    fn a_path_is_cut_where_it_leaves_the_rectangle() {
        let whole = path(&[(0, 5), (10, 5), (10, 25), (20, 25), (20, 5), (30, 5)]);
        assert_eq!(
            Rect { left: 5, top: 0, right: 25, bottom: 15 }.clip(&whole),
            [path(&[(5, 5), (10, 5), (10, 15)]), path(&[(20, 15), (20, 5), (25, 5)])]
        );
        assert!(Rect { left: 40, top: 0, right: 50, bottom: 30 }.clip(&whole).is_empty());
        assert_eq!(Rect { left: 0, top: 0, right: 30, bottom: 30 }.clip(&whole), [whole]);
    }

    #[test]
    fn dashes_continue_around_corners() {
        assert_eq!(
            split_into_dashes(&path(&[(0, 0), (20, 0), (20, 14)]), 10, 5),
            [
                path(&[(0, 0), (10, 0)]),
                path(&[(15, 0), (20, 0), (20, 5)]),
                path(&[(20, 10), (20, 14)])
            ]
        );
    }
}
