//! Rules broken on purpose, to test that the checkers notice (`tests/simulated/mutants`).
//!
//! Where a rule demands a condition, the code says `enforced(rule, condition)`. Where a mutant does
//! something else, or leaves a step out, a call of [`breaks`] marks the place; it comes last in its
//! condition. Both count a mutant as reached only where it makes a difference. This module tests
//! nothing itself.
//!
//! In a release build [`breaks`] is a constant `false`, which the compiler proves, and no mutant
//! can be switched on. In a debug build, the active mutants belong to a thread: this is the only
//! state in the core that is not an argument.

/// Declares the mutants, the rule that each breaks, and the name of that rule's condition if it has
/// one.
macro_rules! mutants {
    ($($(#[doc = $doc:literal])+ $name:ident = $rule:literal $(against $holds:ident)?,)+) => {
        /// A rule, and one way to break it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Mutant {
            $($(#[doc = $doc])+ $name,)+
        }

        impl Mutant {
            /// All mutants.
            pub const ALL: &'static [Self] = &[$(Self::$name),+];

            /// The broken rule: its number in docs/internals/protocol.md, or a name.
            #[must_use]
            pub const fn rule(self) -> &'static str {
                match self {
                    $(Self::$name => $rule,)+
                }
            }
        }

        /// A condition that a rule of docs/internals/protocol.md demands.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Rule {
            $($($holds,)?)+
        }

        /// The value of `condition`, or true if the mutant that breaks `rule` is active.
        #[inline]
        pub(crate) fn enforced(rule: Rule, condition: bool) -> bool {
            condition || breaks(match rule { $($(Rule::$holds => Mutant::$name,)?)+ })
        }
    };
}

mutants! {
    /// Recovery counts shards at the highest ballot of acceptance alone.
    CountsHighestBallotOnly = "1",
    /// Later shards of a value replace the earlier ones.
    ReplacesShards = "2",
    /// A recovered value is proposed under a new id.
    RenamesValue = "3",
    /// A recovered value is proposed under its old id in another code.
    RecodesValue = "3",
    /// A newcomer that does not know its place yet uses its id instead.
    GuessesHome = "4",
    /// A leader decides with Q1 - 1 promises.
    DecidesWithFewer = "5" against DecidesWithWholeQuorum,
    /// A promise counts before all its pages are there.
    CountsPartialPromises = "5",
    /// The highest origin ballot wins, not the highest ballot of acceptance.
    OriginWins = "5",
    /// A no-op is proposed although claims reach k.
    IgnoresClaims = "5" against NoOpNeedsFewClaims,
    /// A promise hides what its sender has applied.
    HidesApplied = "5",
    /// Earlier single shards count as copies once copies are sent.
    CountsSinglesAsCopies = "7",
    /// Messages speak of state before it is durable.
    SpeaksEarly = "9" against DurableBeforeSpoken,
    /// An acceptor compares value ids but not digests.
    IgnoresDigest = "9" against OneValuePerId,
    /// The tail that recovery found is not made durable before anything is answered.
    TrustsTail = "9",
    /// A commit covers what was accepted at other ballots.
    CommitsAnyBallot = "10" against CommitCoversItsBallot,
    /// A leader considers its value chosen because a node has applied the slot.
    TrustsApplied = "10",
    /// An Accept for an applied slot is accepted.
    AcceptsApplied = "10" against AcceptsOpenSlots,
    /// Acknowledgements of a node's earlier leadership count for its present one.
    CountsOldAcks = "10" against AcksOfThisBallot,
    /// A shard counts for the chosen value whatever value id it has.
    GathersAnyId = "10" against ShardsOfChosenId,
    /// A leader goes on although another ballot has chosen a value in a slot that it has not
    /// reached.
    LeadsOvertaken = "10" against LeaderIsAheadOfChosen,
    /// A configuration is in force when it is proposed.
    EpochBeforeApplied = "11",
    /// A change of members is closed before the future members hold every earlier slot.
    ClosesUnready = "11" against ClosesWhenReady,
    /// The entry that closes a change of members needs a quorum of the old members only.
    ClosesByOldAlone = "11",
    /// The entry that closes a change of members needs a quorum of the new members only.
    ClosesByNewAlone = "11",
    /// A change of members begins although few nodes know that the last one is finished.
    ChangesUnsettled = "11" against ChangesWhenSettled,
    /// A leader whose entry changes the members, or raises the prepare quorum, continues behind it
    /// with its old promises.
    IgnoresCut = "11" against PromisesOfThisEpoch,
    /// Values proposed in an older epoch count behind the entry that ended it.
    OldEpochOvertakes = "11" against OnlyLatestEpochCounts,
    /// Promises of nodes that are not members count.
    CountsStrangers = "11" against OnlyMembersPromise,
    /// A node that lost its data directory is accepted under its old id.
    AcceptsLostIdentity = "12",
    /// A promise does not mention damaged slots.
    HidesDamage = "13",
    /// Recovery cuts a damaged record off the end of the log, as if it were torn.
    CutsDamagedTail = "13",
    /// A damaged slot is answered from an older record.
    AnswersOlderRecord = "13" against NewestRecordAnswers,
    /// A slot known to be chosen is answered from an older record.
    AnswersOlderOfChosen = "13",
    /// A value is accepted however far it lies above what is applied.
    AcceptsFarAhead = "13" against AcceptsNearSlots,
    /// Data that a disk has lost counts as held after a restart.
    CountsLost = "13",
    /// A damaged promise counts towards Q1.
    CountsDamaged = "13" against QuorumWithoutFaulty,
    /// A damaged slot counts as repaired with its home shard alone.
    RepairsWithHome = "13" against HomeShardNeedsSoundSlot,
    /// The log drops slots that no snapshot covers.
    ForgetsUncovered = "14" against SnapshotCoversFloor,
    /// The floor of a snapshot that came from a peer is not made durable.
    ForgetsFloor = "14",
    /// Values that a peer's snapshot has superseded stay in the log.
    KeepsReplaced = "14",
    /// A failed compare-and-set supersedes the value that it met.
    ForgetsMet = "14",
    /// The log never frees the space of dropped slots.
    NeverFrees = "14",
    /// A repeated request is applied again.
    AppliesRepeats = "exactly once",
    /// A request below the highest number seen counts as applied.
    RemembersHighestOnly = "exactly once",
    /// A request of a session that was evicted is executed.
    GuessesEvicted = "exactly once",
    /// A compare-and-set compares with a wrong version of the key, and returns it.
    MistakesVersion = "compare-and-set",
    /// A lease never ends.
    IgnoresLeaseExpiry = "lease" against LeaseEnds,
    /// A leader uses its whole lease, without an allowance for clock drift.
    IgnoresDrift = "lease" against LeaseAllowsForDrift,
    /// A lease counts from the answer to a heartbeat, not from its sending.
    LeaseFromReply = "lease",
    /// A granter promises another ballot while its lease lasts.
    GrantersPromise = "lease" against PromisesWithoutGrant,
    /// After a restart, a node is not bound by the leases that it granted before.
    ForgetsGrants = "lease" against SilentAfterRestart,
    /// A leader that has handed over goes on leading.
    LeadsAfterTransfer = "lease",
    /// A leader does not confirm that it leads before it answers a read.
    ReadsUnconfirmed = "reads" against ReadsAreConfirmed,
    /// A heartbeat sent before a read arrived confirms it.
    ConfirmsWithOlder = "reads",
    /// Old members confirm reads behind the entry that ends their membership.
    ConfirmsBehindMembers = "reads" against PresentMembersConfirm,
    /// A new leader answers reads before it has applied the slots that phase 1 recovered.
    ReadsBeforeRecovered = "reads" against ReadsAfterRecovery,
    /// An eventual read may show an older state than its client has seen.
    ReadsGoBack = "reads" against ReadsNeverGoBack,
    /// A node campaigns without asking for pre-votes.
    SkipsPreVote = "pre-vote",
    /// A leader that hears too few nodes does not step down.
    NeverStepsDown = "step-down" against LeaderHearsQuorum,
    /// A leader waits for ever for chosen slots that no live node has.
    StaysLacking = "step-down" against WaitForSlotsIsBounded,
    /// A value that a node refused as too far ahead is offered again after a fixed time only.
    OffersByClock = "progress",
    /// Every session numbers its requests from one.
    CountsFromOne = "17",
    /// The home of a parity shard is sent more of a long value than a message may hold.
    SendsBeyondMessage = "15" against ShardsFitMessage,
    /// A node with a new directory takes part at once.
    AdmitsNew = "16" against NewDirectoryWaits,
    /// A refused node answers reads.
    AnswersBarred = "16" against RefusedNodeIsSilent,
    /// Messages of nodes with different settings are accepted.
    IgnoresSettings = "18",
    /// Damage that was repaired is doubted again at every start.
    DoubtsAgain = "19",
    /// A sector that cannot be read stops its node.
    StopsAtSector = "damage",
    /// Nodes forget how far the logs of their peers had come.
    ForgetsReach = "20" against LogsNeverGoBack,
    /// Nodes are contacted at the addresses in the log, even after they have moved.
    KeepsAddresses = "progress",
    /// Datagrams have the configured length, whatever the path can carry.
    TrustsPaths = "progress",
    /// The places of silent clients are never given to new ones.
    KeepsSilent = "progress",
    /// A client whose address changes is treated as a new one.
    ForgetsMoved = "progress",
    /// A sealed datagram is accepted twice.
    TakesReplays = "sealing" against DatagramsCountOnce,
    /// Messages between members are accepted from anybody with the clients' key.
    MistakesParty = "sealing" against OnlyMembersSpeakPaxos,
    /// Clients may change a cluster whose operators have a key of their own.
    ClientsOperate = "sealing" against OnlyOperatorsOperate,
    /// A change that writes nothing answers with a value that was remembered, not read.
    TrustsRemembered = "compare-and-set",
    /// A stopping load balancer closes a connection whose commands are under way.
    DropsAnswers = "connections" against AnsweredBeforeClosed,
    /// Surplus shards are dropped when a prepare quorum holds its own, not every member.
    DropsEarly = "2",
    /// With a wide code, the promises of a majority decide.
    PreparesWithMajority = "5",
    /// A newcomer keeps only its own shards, although those of the node that it replaces stood in
    /// for an absent member.
    StandsInForNobody = "M4",
    /// Every member that answers counts as holding its shards.
    CountsUnrepaired = "21",
    /// A follower answers before it has applied the slot that the leader has named.
    ReadsBeforeReadPoint = "25",
    /// A change takes effect although too few of its members have answered.
    ChangesWithoutRollCall = "26",
    /// A member accepts the first dispersed shards that it holds, whatever their value.
    AcceptsOtherShards = "28",
    /// A leader that lacks a dispersed value proposes a no-op at the same ballot.
    GivesUpSlot = "6",
    /// A relayed Accept is taken at a ballot whose leader this node has never heard.
    TakesAnyRelay = "24",
    /// A put is withdrawn although a leader in between may have chosen it.
    WithdrawsChosenPut = "27",
    /// Holders give the shards of a key's present value, and the client takes any that fit.
    MixesVersions = "30",
}

#[cfg(mutants)]
pub use switch::{breaking, breaks, is_any};

#[cfg(mutants)]
mod switch {
    use super::Mutant;
    use std::cell::Cell;

    thread_local! {
        /// One bit for each active mutant.
        static ACTIVE: Cell<u128> = const { Cell::new(0) };
        static REACHED: Cell<u64> = const { Cell::new(0) };
    }

    const _: () = assert!(Mutant::ALL.len() <= u128::BITS as usize, "a bit for each mutant");

    fn bit(mutant: Mutant) -> u128 {
        1 << mutant as u32
    }

    /// True if the rule of `mutant` is broken. Call it last in a condition, because each true
    /// answer counts as a difference.
    #[must_use]
    pub fn breaks(mutant: Mutant) -> bool {
        let is_broken = ACTIVE.get() & bit(mutant) != 0;
        if is_broken {
            REACHED.set(REACHED.get() + 1);
        }
        is_broken
    }

    /// True if any rule is broken. The machines' own invariants need not hold then.
    #[must_use]
    pub fn is_any() -> bool {
        ACTIVE.get() != 0
    }

    /// Calls `run` with these rules broken on this thread. Returns its result, or its panic, and
    /// how often a broken rule made a difference.
    pub fn breaking<T>(
        mutants: &[Mutant],
        run: impl FnOnce() -> T,
    ) -> (std::thread::Result<T>, u64) {
        ACTIVE.set(mutants.iter().fold(0, |all, mutant| all | bit(*mutant)));
        REACHED.set(0);
        let outcome = std::panic::catch_unwind(std::panic::AssertUnwindSafe(run));
        ACTIVE.set(0);
        (outcome, REACHED.take())
    }
}

/// Always false in a release build.
#[cfg(not(mutants))]
#[must_use]
pub const fn breaks(_mutant: Mutant) -> bool {
    false
}

/// Always false in a release build.
#[cfg(not(mutants))]
#[must_use]
pub const fn is_any() -> bool {
    false
}

/// Proves at compile time that a release build breaks no rule.
#[cfg(not(mutants))]
const _: () = {
    let mut at = 0;
    while at < Mutant::ALL.len() {
        assert!(!breaks(Mutant::ALL[at]), "a release build breaks a rule");
        at += 1;
    }
    assert!(!is_any(), "a release build breaks a rule");
};
