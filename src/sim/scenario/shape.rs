//! Network partitions that do not split the nodes into two sides, such as a star or a ring.

use serde::{Deserialize, Serialize};

/// The links that a partition leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    /// Every node reaches only the middle, which reaches all.
    Star,
    /// Every node reaches its two neighbours in a circle.
    Ring,
    /// A ring that is cut at the middle.
    Chain,
    /// The node after the middle reaches only the middle.
    OneLink,
    /// Two halves that both reach the middle.
    Bridge,
    /// No node hears the middle, which hears all.
    Mute,
    /// The middle hears no node, but all hear it.
    Deaf,
}

impl Shape {
    /// All of them.
    pub const ALL: [Self; 7] =
        [Self::Star, Self::Ring, Self::Chain, Self::OneLink, Self::Bridge, Self::Mute, Self::Deaf];

    /// True if it cuts the link from one rank to another, among `nodes` around `middle`.
    pub const fn cuts(self, from: usize, to: usize, middle: usize, nodes: usize) -> bool {
        // Places in the circle, counted from the middle.
        let a = (from + nodes - middle % nodes) % nodes;
        let b = (to + nodes - middle % nodes) % nodes;
        let is_next = (a + 1) % nodes == b || (b + 1) % nodes == a;
        match self {
            Self::Star => a != 0 && b != 0,
            Self::Ring => !is_next,
            Self::Chain => !is_next || (a == 0 && b == nodes - 1) || (b == 0 && a == nodes - 1),
            Self::OneLink => (a == 1 && b != 0) || (b == 1 && a != 0),
            Self::Bridge => a != 0 && b != 0 && (a <= nodes / 2) != (b <= nodes / 2),
            Self::Mute => a == 0,
            Self::Deaf => b == 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(shape: Shape, nodes: usize) -> Vec<(usize, usize)> {
        (0..nodes)
            .flat_map(|from| (0..nodes).map(move |to| (from, to)))
            .filter(|(from, to)| from != to && !shape.cuts(*from, *to, 1, nodes))
            .collect()
    }

    #[test]
    fn shapes_leave_the_links_that_they_are_named_for() {
        assert_eq!(links(Shape::Star, 4), [(0, 1), (1, 0), (1, 2), (1, 3), (2, 1), (3, 1)]);
        assert_eq!(links(Shape::Ring, 5).len(), 10);
        assert_eq!(links(Shape::Chain, 5).len(), 8);
        assert!(!links(Shape::Chain, 5).contains(&(1, 0)));
        let seen: Vec<_> = links(Shape::OneLink, 5).into_iter().filter(|l| l.0 == 2).collect();
        assert_eq!(seen, [(2, 1)]);
        assert!(links(Shape::Mute, 3).iter().all(|(from, _)| *from != 1));
        assert!(links(Shape::Deaf, 3).iter().all(|(_, to)| *to != 1));
        let bridge = links(Shape::Bridge, 5);
        assert!(bridge.contains(&(2, 3)) && !bridge.contains(&(3, 4)) && bridge.contains(&(1, 4)));
    }
}
