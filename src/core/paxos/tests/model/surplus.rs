//! The shards of one value over its life (rules 2 and M4): it is spread with a surplus, nodes catch
//! up, drop their surplus and lose their disks, and a member is replaced, added or removed.
//!
//! It asks the real `Quorums`, `wanted`, `is_chosen`, `held_by_all`, `excused` and homes. Old
//! leaders may send the value, or a rival of a lower ballot, at any time. A report counts for ever
//! once it could be sent, and a node that drops may go by any configuration up to the present one.
//! Which value is chosen is left to the other models.

use super::checking::{StatePath, shortest, visit, walk};
use crate::config::{Change, Configuration, EpochConfig, Epochs, Policy, Seat};
use crate::paxos::assignment::wanted;
use crate::paxos::members::closing::excused;
use crate::paxos::{held_by_all, is_chosen};
use crate::types::{Code, Epoch, NodeId, NodeSet, ShardSet, Slot};
use stateright::{Model, Property};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Node {
    held: ShardSet,
    has_rival: bool,
    has_applied: bool,
    has_reported: bool,
    is_lost: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct State {
    nodes: Vec<Node>,
    is_chosen: bool,
    is_closed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    /// The node accepts so many shards.
    Accept(u8),
    AcceptRival,
    /// It applies the slot or repairs it, with its own shard or with those of its peers.
    Hold,
    /// It applies the slot by a peer's index snapshot, without a shard.
    Skip,
    Drop,
    Lose,
    /// The change of members is closed.
    Close,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Broken {
    Nothing,
    /// The reports of a prepare quorum suffice.
    DropsAtQuorum,
    /// A node reports what it has applied, whether or not it holds its shard.
    ReportsApplied,
    /// A node reports any shard in the slot, even one of an old leader's value.
    ReportsAccepted,
    /// A change waits for the newcomer alone.
    ExcusesAll,
    /// A wide code has the prepare quorum of a narrow one.
    PreparesWithMajority,
}

struct Life {
    code: Code,
    /// The configurations before, during and after the change; only the first without a change.
    configurations: Vec<Configuration>,
    homes: Vec<u8>,
    broken: Broken,
}

impl Life {
    fn new(code: &str, (joins, leaves): (bool, bool), broken: Broken) -> Self {
        let code: Code = code.parse().unwrap();
        let (nodes, policy) = (code.n(), Policy::DEFAULT);
        let rules = EpochConfig { epoch: Epoch(0), nodes, policy, code, hybrid_bytes: 0 };
        let first = Configuration::of_ranks(rules);
        let seat = Seat { id: NodeId(nodes), address: ([127, 0, 0, 1], 1).into(), incarnation: 0 };
        let (mut epochs, mut configurations) = (Epochs::new(first.clone()), vec![first]);
        if joins || leaves {
            let code = rules.code_for(nodes + u8::from(joins) - u8::from(leaves)).unwrap();
            let change =
                Change { joins: joins.then_some(seat), leaves: leaves.then_some(NodeId(0)), code };
            let begun = configurations[0].with_change(change).unwrap();
            epochs.enter(Slot(2), begun.changed(0));
            configurations.extend([begun, epochs.current.clone()]);
        }
        let homes = (0..nodes + u8::from(joins)).map(|id| epochs.home(Epoch(0), id)).collect();
        Self { code, configurations, homes, broken }
    }

    fn members(&self, state: &State) -> &Configuration {
        &self.configurations[if state.is_closed { 2 } else { 0 }]
    }

    fn prepare(&self, configuration: &Configuration) -> u32 {
        match self.broken == Broken::PreparesWithMajority {
            true => u32::from(configuration.rules.nodes) / 2 + 1,
            false => configuration.rules.quorums().prepare,
        }
    }

    fn shards(&self, id: u8, c: u8) -> ShardSet {
        wanted(self.code, self.homes[usize::from(id)], c)
    }

    /// The members that have not lost their disks.
    fn left(&self, state: &State) -> NodeSet {
        self.members(state).ids().without(state.those(|node| node.is_lost))
    }

    fn is_recoverable(&self, state: &State) -> bool {
        let held: Vec<_> =
            self.left(state).iter().map(|id| state.nodes[usize::from(id)].held).collect();
        is_chosen(&held, self.prepare(self.members(state)), self.code.k().into())
    }

    fn may_drop(&self, state: &State) -> bool {
        let reported = state.those(|node| node.has_reported);
        let mut known = self.configurations.iter().take(if state.is_closed { 3 } else { 2 });
        known.any(|configuration| {
            held_by_all(configuration, |id| Slot(reported.contains(id).into())) == Slot(1)
                || self.broken == Broken::DropsAtQuorum
                    && reported.count() >= self.prepare(configuration)
        })
    }

    /// Restates `Paxos::is_ready`.
    fn may_close(&self, state: &State) -> bool {
        let [_, begun, after] = &self.configurations[..] else { return false };
        let level = state.those(|node| node.has_reported && !node.is_lost);
        let counted = level.union(excused(begun, state.those(|node| node.is_lost)));
        let home = |id| match counted.contains(id) || self.broken == Broken::ExcusesAll {
            true => self.shards(id, 1),
            false => ShardSet::EMPTY,
        };
        let homes: Vec<_> = after.ids().iter().map(home).collect();
        begun.newcomer().is_none_or(|seat| level.contains(seat.id.0))
            && (counted == level || level.intersection(after.ids()).count() >= self.prepare(after))
            && is_chosen(&homes, self.prepare(after), self.code.k().into())
    }

    fn is_possible(&self, state: &State, id: u8, step: Step) -> bool {
        let node = state.nodes[usize::from(id)];
        let served = state.nodes.iter().filter(|peer| peer.has_applied);
        let served = served.fold(ShardSet::EMPTY, |all, peer| all.union(peer.held));
        let is_founder = id < self.code.n();
        match step {
            Step::Close => id == 0 && self.may_close(state),
            _ if node.is_lost => false,
            Step::Accept(_) => is_founder && !node.has_applied,
            Step::AcceptRival => id == 1 && !node.has_applied && node.held.is_empty(),
            Step::Hold => {
                state.is_chosen && (!node.held.is_empty() || served.count() >= self.code.k().into())
            }
            Step::Skip => !served.is_empty() && node.held.is_empty(),
            Step::Drop => node.has_applied && self.may_drop(state),
            Step::Lose => {
                let left = self.left(state);
                state.is_chosen
                    && left.contains(id)
                    && left.count() > self.prepare(self.members(state))
            }
        }
    }
}

impl State {
    fn those(&self, is_one: impl Fn(&Node) -> bool) -> NodeSet {
        (0..).zip(&self.nodes).filter(|(_, node)| is_one(node)).map(|(id, _)| id).collect()
    }
}

impl Model for Life {
    type State = State;
    type Action = (u8, Step);

    fn init_states(&self) -> Vec<State> {
        vec![State {
            nodes: vec![Node::default(); self.homes.len()],
            is_chosen: false,
            is_closed: false,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<(u8, Step)>) {
        // With m nodes away, the others are sent m + 1 shards.
        let accepts = (1..=self.code.m() + 1).chain([self.code.k()]).map(Step::Accept);
        let others =
            [Step::AcceptRival, Step::Hold, Step::Skip, Step::Drop, Step::Lose, Step::Close];
        for step in accepts.chain(others) {
            let ids = (0..self.homes.len() as u8).filter(|id| self.is_possible(state, *id, step));
            actions.extend(ids.map(|id| (id, step)));
        }
    }

    fn next_state(&self, state: &State, (id, step): (u8, Step)) -> Option<State> {
        let mut next = state.clone();
        let (node, home) = (&mut next.nodes[usize::from(id)], self.shards(id, 1));
        match step {
            Step::Accept(c) => node.held = node.held.union(self.shards(id, c)),
            Step::AcceptRival => node.has_rival = true,
            Step::Hold => (node.held, node.has_applied) = (node.held.union(home), true),
            Step::Skip => node.has_applied = true,
            Step::Drop => node.held = node.held.intersection(home),
            Step::Lose => {
                *node = Node { is_lost: true, has_reported: node.has_reported, ..Node::default() }
            }
            Step::Close => next.is_closed = true,
        }
        node.has_rival &= node.held.is_empty();
        node.has_reported |= node.has_applied
            && (!node.held.is_empty() || self.broken == Broken::ReportsApplied)
            || node.has_rival && self.broken == Broken::ReportsAccepted;
        next.is_chosen = next.is_chosen || self.is_recoverable(&next);
        (next != *state).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(RECOVERABLE, |life: &Self, state: &State| {
                !state.is_chosen || life.is_recoverable(state)
            }),
            Property::always(REPLACEABLE, |life: &Self, state: &State| {
                let is_replaced = life.homes.get(usize::from(life.code.n())) == Some(&0);
                let is_level = state.nodes.iter().all(|node| node.is_lost || node.has_reported);
                let is_due = is_replaced && is_level && state.nodes[0].is_lost && !state.is_closed;
                !is_due || life.may_close(state)
            }),
        ]
    }
}

const RECOVERABLE: &str = "every prepare quorum of the members that are left can rebuild the value";
const REPLACEABLE: &str = "a lost member can be replaced, whoever else is lost";
const STATES_MAX: usize = 30_000_000;
/// Whether a node joins, and whether one leaves.
const NONE: (bool, bool) = (false, false);
const REPLACE: (bool, bool) = (true, true);
const ADD: (bool, bool) = (true, false);
const REMOVE: (bool, bool) = (false, true);

fn trace(path: StatePath<Life>) -> String {
    format!("{:?}", path.iter().filter_map(|(_, step)| *step).collect::<Vec<_>>())
}

#[test]
#[ignore = "long"]
fn values_stay_recoverable_while_their_surplus_is_dropped() {
    let runs = [
        ("2+1", REPLACE),
        ("2+1", ADD),
        ("2+2", REMOVE),
        ("3+1", REPLACE),
        ("3+1", ADD),
        ("3+1", REMOVE),
        ("3+2", REPLACE),
        ("4+1", NONE),
    ];
    for (code, change) in runs {
        let life = Life::new(code, change, Broken::Nothing);
        assert!(visit(&format!("{code}, {change:?}"), life, STATES_MAX, trace));
    }
    for code in ["4+2", "6+3"] {
        walk(code, &Life::new(code, REPLACE, Broken::Nothing), 1_000, trace);
    }
}

#[test]
#[ignore = "long"]
fn broken_rules_of_dropping_are_found() {
    let runs = [
        ("2+1", NONE, Broken::DropsAtQuorum),
        ("2+1", NONE, Broken::ReportsApplied),
        ("2+1", NONE, Broken::ReportsAccepted),
        ("2+1", REPLACE, Broken::ExcusesAll),
        ("4+1", NONE, Broken::PreparesWithMajority),
    ];
    for (code, change, broken) in runs {
        shortest(&format!("{broken:?}"), Life::new(code, change, broken), RECOVERABLE, STATES_MAX);
    }
}
