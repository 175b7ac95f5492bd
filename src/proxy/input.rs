//! The input of one connection, from its bytes to requests that have not begun.
//!
//! Invariant: nothing more is read unless the input's memory beyond [`FREE_BYTES`] is charged.

use crate::budget::{Budget, Charge};
use crate::request::{Bounds, ITEM_BYTES, Parser, ProtocolError, Request};
use bytes::{Bytes, BytesMut};
use std::sync::Arc;

/// The received bytes of a connection, and the request that waits to begin.
#[derive(Debug)]
pub struct Input {
    /// Bytes that the parser has not taken. The connection reads into this buffer.
    pub bytes: BytesMut,
    parser: Parser,
    /// A whole request that could not begin yet, with its memory in bytes.
    waiting: Option<(Vec<Bytes>, usize)>,
    /// Number of bytes by which the buffer grows at a time.
    room_bytes: usize,
    charge: Charge,
}

impl Input {
    /// An empty input that is charged to `budget`.
    pub fn new(budget: Arc<Budget>) -> Self {
        Self {
            bytes: BytesMut::new(),
            parser: Parser::default(),
            waiting: None,
            room_bytes: ROOM_BYTES_MIN,
            charge: Charge::new(budget),
        }
    }

    /// Takes the next request; None if it is not complete yet.
    ///
    /// # Errors
    /// As [`Parser::next`].
    pub fn take(&mut self, bounds: Bounds) -> Result<Option<Request>, ProtocolError> {
        match self.waiting.take() {
            Some((arguments, _)) => Ok(Some(Request::Whole(arguments))),
            None => self.parser.next(&mut self.bytes, bounds),
        }
    }

    /// Keeps a request for the next [`Self::take`].
    pub fn put_back(&mut self, arguments: Vec<Bytes>) {
        let bytes = memory_of(&arguments);
        self.waiting = Some((arguments, bytes));
    }

    /// Throws the incomplete request away. [`Self::take`] reports it once its rest has arrived.
    pub fn discard(&mut self, reason: &'static str) {
        self.parser.discard(reason);
    }

    /// Memory of all that has arrived and has not begun as a command.
    pub fn held_bytes(&self) -> usize {
        let waiting = self.waiting.as_ref().map_or(0, |(_, bytes)| *bytes);
        self.bytes.len() + self.parser.held_bytes() + waiting
    }

    /// The memory that must be charged before more is read. A long argument counts whole once its
    /// beginning has arrived. Otherwise many clients could each hold half of one, and wait for the
    /// memory of the others.
    pub fn needed_bytes(&self) -> usize {
        match self.held_bytes().saturating_sub(FREE_BYTES) {
            0 => 0,
            beyond => beyond + self.parser.wanted_bytes(&self.bytes),
        }
    }

    /// Adjusts the charge to [`Self::needed_bytes`]. Returns false if that is not available.
    pub fn settle(&self) -> bool {
        self.charge.set(self.needed_bytes())
    }

    /// Makes room for the next read.
    pub fn make_room(&mut self) {
        let length = self.bytes.len();
        // Room for a long value grows as its bytes arrive, not when its length is announced.
        let wanted = self.parser.wanted_bytes(&self.bytes).min(length.max(FREE_BYTES));
        if self.bytes.capacity() - length < wanted.max(self.room_bytes / 4) {
            // Growing may copy the buffer, so a long one grows by a part of its length.
            self.bytes.reserve(wanted.max(self.room_bytes).max(length / 4));
        }
    }

    /// Notes a read. A client that filled its buffer gets a larger one.
    pub fn received(&mut self) {
        if self.bytes.len() == self.bytes.capacity() {
            self.room_bytes = FREE_BYTES.min(2 * self.room_bytes);
        }
    }

    /// Frees the buffer if it is empty.
    pub fn shrink(&mut self) {
        if self.bytes.is_empty() {
            (self.bytes, self.room_bytes) = (BytesMut::new(), ROOM_BYTES_MIN);
        }
    }
}

/// The memory that the arguments of a request take, in bytes.
pub fn memory_of(arguments: &[Bytes]) -> usize {
    arguments.iter().map(|argument| argument.len() + ITEM_BYTES).sum()
}

/// Input that every client may hold without a charge.
pub const FREE_BYTES: usize = 64 << 10;
const ROOM_BYTES_MIN: usize = 2 << 10;
