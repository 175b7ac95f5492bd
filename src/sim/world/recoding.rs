//! The operator's recoding of old values, in half of the runs that change the code or the members.
//!
//! Like `distkv admin recode`, it asks the leader for old values, reads each, and writes it by a
//! compare-and-set. It goes on while faults or changes do.

use super::World;
use crate::scenario::Scenario;
use crate::scenario::fault::Fault;
use distkv_core::client::{ClientOutcome, Token};
use distkv_core::kv::{Admin, Finding, Inquiry, Op, Outcome};
use distkv_core::replica::Replica;
use distkv_core::rng::Rng;
use distkv_core::time::{Duration, Instant};
use distkv_core::types::Bytes;

#[derive(Debug, Default)]
pub(super) struct Recoding {
    /// The request under way, and the answer to it.
    pub(super) asked: Option<Token>,
    pub(super) answer: Option<ClientOutcome>,
    /// The key that is being recoded, and those that wait.
    key: Bytes,
    waiting: Vec<Bytes>,
    inquire_at: Instant,
}

impl Recoding {
    /// Draws whether the operator of a run recodes.
    pub(super) fn draw(scenario: &Scenario, seed: u64) -> Option<Self> {
        let faults = || scenario.faults.iter().map(|(_, fault)| fault);
        let has_old_values = faults().any(|fault| {
            matches!(
                fault,
                Fault::Operator(Admin::Policy { .. })
                    | Fault::AddNode {}
                    | Fault::RemoveNode { .. }
            )
        });
        // A version that was read in one cluster means another value in the next.
        let is_one_cluster = faults().all(|fault| !matches!(fault, Fault::SetUpAnew { .. }));
        (has_old_values && is_one_cluster && Rng::new(seed ^ 0x2E_C0DE).chance(0.5))
            .then(Self::default)
    }
}

impl World {
    /// Sends the next request of the recoding, once the last one has ended.
    pub(super) fn step_recoding(&mut self) {
        if self.is_healed() && self.plans.is_empty() {
            return;
        }
        let Some(mut recoding) =
            self.operator.recoding.take_if(|recoding| recoding.asked.is_none())
        else {
            return;
        };
        let mut next = None;
        match recoding.answer.take() {
            Some(ClientOutcome::Done(Outcome::Controlled { answer })) => {
                if let Some(Finding::Keys(page)) = Finding::decode(&answer) {
                    recoding.waiting = page.keys.into_iter().map(|(key, _)| key.into()).collect();
                }
            }
            Some(ClientOutcome::Done(Outcome::Value { version, value })) => {
                *self.totals.faults.entry(KIND).or_default() += 1;
                next =
                    Some(Op::CompareAndSet { key: recoding.key.clone(), expected: version, value });
            }
            Some(ClientOutcome::Done(Outcome::Written { .. })) => self.totals.note_effect(KIND),
            Some(_) | None => {}
        }
        if next.is_none()
            && let Some(key) = recoding.waiting.pop()
        {
            recoding.key = key.clone();
            next = Some(Op::Get { key });
        }
        if let Some(op) = next {
            recoding.asked = self.operator.machine.submit(self.now, SESSION, op).ok();
        } else if self.now >= recoding.inquire_at
            && let Some(leader) = self.leader().map(Replica::node)
        {
            recoding.inquire_at = self.now + INQUIRY_INTERVAL;
            let inquiry = Inquiry::OldValues { start: Vec::new(), limit: 4 }.encode();
            recoding.asked =
                self.operator.machine.submit_control(self.now, SESSION, leader, inquiry).ok();
        }
        self.operator.recoding = Some(recoding);
    }
}

/// The operator's other sessions are for its changes.
pub(super) const SESSION: usize = 2;
const KIND: &str = "value recoded";
const INQUIRY_INTERVAL: Duration = Duration::from_millis(200);
