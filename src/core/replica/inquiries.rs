//! Answers the read-only queries ([`Inquiry`]) that the command line sends to one node.

use super::Replica;
use super::writes::Caller;
use crate::kv::{CodeUse, Entry, Finding, Inquiry, KeyPage, Outcome, Redundancy};
use crate::paxos::MemberStanding;
use crate::time::Instant;
use crate::types::{Code, NodeSet, pack};
use std::collections::BTreeMap;

impl Replica {
    pub(super) fn handle_inquiry(&mut self, now: Instant, caller: Caller, inquiry: &Inquiry) {
        if *inquiry == Inquiry::Expired {
            return self.withdraw(caller);
        }
        let takes_part = !self.paxos.is_barred() && self.paxos.standing() == MemberStanding::Member;
        let finding = takes_part.then(|| self.find(now, inquiry)).flatten();
        let answer = pack(&finding.ok_or("this node cannot tell")).into();
        self.reply(now, caller, self.state.applied(), Outcome::Controlled { answer });
    }

    /// What the live values survive. Only a leader that has applied all chosen values knows that.
    #[must_use]
    pub fn redundancy(&self) -> Option<Redundancy> {
        let (counted, survived) = self.paxos.failures_survived()?;
        let tolerated = self.paxos.epoch().quorums().tolerated;
        let mut counts = BTreeMap::new();
        for (shape, count) in self.paxos.live().counts() {
            let survive = self.paxos.survived_among(shape, NodeSet::ALL).min(tolerated);
            *counts.entry((survive, shape.1)).or_default() += count;
        }
        let codes = counts.into_iter().map(|((survive, code), values)| CodeUse {
            code: code.to_string(),
            values,
            survive,
        });
        Some(Redundancy { survived, tolerated, counted, codes: codes.collect() })
    }

    /// The code that a change to `nodes` members takes by default, if there is one.
    #[must_use]
    pub fn code_for(&self, nodes: u8) -> Option<Code> {
        self.paxos.applied_epochs().code_for(nodes).ok()
    }

    /// Forgets the congestion windows, because a harness has replaced the emulated links.
    pub fn forget_paths(&mut self) {
        self.transport.forget_paths();
    }

    fn find(&mut self, now: Instant, inquiry: &Inquiry) -> Option<Finding> {
        match inquiry {
            Inquiry::Keys { start, limit } => {
                Some(Finding::Keys(self.key_page(self.state.range(start), *limit, |_| true)))
            }
            Inquiry::PinnedKeys { pin, start } => {
                let keys = self.state.pinned_range(*pin, start)?;
                Some(Finding::Keys(self.key_page(keys, u32::MAX, |entry| entry.version.0 > 0)))
            }
            Inquiry::OldValues { start, limit } => {
                let is_old = self.paxos.old_value_test()?;
                let is_wanted = |entry: Entry| is_old(entry.version, entry.payload_bytes as usize);
                Some(Finding::Keys(self.key_page(self.state.range(start), *limit, is_wanted)))
            }
            Inquiry::ForgetPaths => {
                let is_allowed = self.paxos.settings().allows_netem_control;
                is_allowed.then(|| self.forget_paths()).map(|()| Finding::Count(0))
            }
            Inquiry::Expired => None,
            Inquiry::Redundancy => self.redundancy().map(Finding::Redundancy),
            Inquiry::ValuesToRepair => Some(Finding::Count(self.values_to_repair())),
            Inquiry::Lag => self
                .lag()
                .map(Finding::Lag)
                .or_else(|| self.bottleneck(now).map(Finding::Objection)),
            Inquiry::Objection(admin) => self.objection(now, admin).map(Finding::Objection),
            Inquiry::Obstacle => self.obstacle(now).map(Finding::Objection),
            Inquiry::CodeFor { nodes } => {
                self.code_for(*nodes).map(|code| Finding::Code(code.to_string()))
            }
        }
    }

    /// Lists the next keys whose entries are wanted. A page fits any message that a value fits.
    fn key_page<'a>(
        &self,
        keys: impl Iterator<Item = (&'a [u8], Entry)>,
        limit: u32,
        is_wanted: impl Fn(Entry) -> bool,
    ) -> KeyPage {
        let limits = &self.config.cluster.limits;
        let (mut page, mut bytes) = (KeyPage::default(), 0);
        for (key, entry) in keys {
            let is_full = page.keys.len() >= limit as usize
                || page.examined_count >= EXAMINED_MAX
                || bytes + key.len() > limits.value_bytes.min(PAGE_BYTES);
            if is_full && page.examined_count > 0 {
                page.next = Some(key.to_vec());
                break;
            }
            page.examined_count += 1;
            if is_wanted(entry) {
                bytes += key.len() + ROW_BYTES;
                page.keys.push((key.to_vec(), entry.payload_bytes));
            }
        }
        page
    }
}

/// So many keys take the node about a millisecond.
const EXAMINED_MAX: u32 = 4096;
const PAGE_BYTES: usize = 64 << 10;
/// The most bytes that a key takes in a page beside its own.
const ROW_BYTES: usize = 10;
