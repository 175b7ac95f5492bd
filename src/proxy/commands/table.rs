//! The table of all commands, which also answers `COMMAND`, and the reasons for those that are
//! refused.

use super::{Command, Keys, Local, Read, Verb, Write};

const fn local(name: &'static str, arity: i64, local: Local, summary: &'static str) -> Command {
    Command { name, arity, keys: Keys::None, verb: Verb::Local(local), summary }
}

const fn read(
    name: &'static str,
    arity: i64,
    keys: Keys,
    read: Read,
    summary: &'static str,
) -> Command {
    Command { name, arity, keys, verb: Verb::Read(read), summary }
}

const fn write(
    name: &'static str,
    arity: i64,
    keys: Keys,
    write: Write,
    summary: &'static str,
) -> Command {
    Command { name, arity, keys, verb: Verb::Write(write), summary }
}

const fn refused(name: &'static str, reason: &'static str) -> Command {
    local(name, -1, Local::Refused(reason), reason)
}

/// Why transactions are refused, and the ways out.
pub const NO_TRANSACTIONS: &str = "DistKV has no transactions: send the commands without MULTI \
    (redis-py: pipeline(transaction=False)), or change one key with DISTKV CAS";
/// Why a key cannot be given a time to live, and the way out.
pub const NO_EXPIRY: &str = "DistKV's keys do not expire: use SET without EX, PX, EXAT and PXAT";
const NO_SCRIPTS: &str =
    "DistKV runs no scripts: read with DISTKV GETV, and write conditionally with DISTKV CAS";
const NO_ATOMIC: &str = "DistKV changes one key at a time, so it cannot do this atomically: use \
    GET, SET NX and DEL";
const NO_FLUSH: &str = "DistKV changes one key at a time: find the keys with SCAN, and DEL them";
const NO_DUMP: &str = "DistKV has no RDB files and no Redis replicas: use 'distkv export'";
const NO_TTL: &str = "-1, since no key expires; -2 if there is no such key.";
const NO_COUNTS: &str = "DistKV keeps no statistics of single keys, such as how often one is used";

pub(super) const ONE: Keys = Keys::Some { first: 1, step: 0 };
pub(super) const SECOND: Keys = Keys::Some { first: 2, step: 0 };
pub(super) const EVERY: Keys = Keys::Some { first: 1, step: 1 };
pub(super) const PAIRS: Keys = Keys::Some { first: 1, step: 2 };

/// All commands. The common ones come first, because the search starts at the beginning.
#[rustfmt::skip]
pub static COMMANDS: &[Command] = &[
    read("get", 2, ONE, Read::Get, "The value of a key."),
    write("set", -3, ONE, Write::Set, "Write a key. Takes NX, XX, GET, KEEPTTL; nothing expires."),
    read("mget", -2, EVERY, Read::MGet, "The values of several keys, each read by itself."),
    write("mset", -3, PAIRS, Write::MSet, "Write several keys. Not atomic: others may see a part."),
    write("del", -2, EVERY, Write::Del, "Remove keys, each by itself."),
    write("unlink", -2, EVERY, Write::Del, "Remove keys, each by itself."),
    read("exists", -2, EVERY, Read::Exists, "How many of these keys there are."),
    write("incr", 2, ONE, Write::Incr, "Add one to a number."),
    write("decr", 2, ONE, Write::Decr, "Take one from a number."),
    write("incrby", 3, ONE, Write::IncrBy, "Add to a number."),
    write("decrby", 3, ONE, Write::DecrBy, "Take from a number."),
    write("setnx", 3, ONE, Write::SetNx, "Write a key if there is none."),
    write("getset", 3, ONE, Write::GetSet, "Write a key; gives the value that it had."),
    write("getdel", 2, ONE, Write::GetDel, "Remove a key; gives its value."),
    write("append", 3, ONE, Write::Append, "Add bytes to the end of a value."),
    write("setrange", 4, ONE, Write::SetRange, "Write over a part of a value."),
    read("strlen", 2, ONE, Read::StrLen, "The length of a value."),
    read("getrange", 4, ONE, Read::GetRange, "A part of a value."),
    read("substr", 4, ONE, Read::GetRange, "A part of a value."),
    read("getex", -2, ONE, Read::GetEx, "The value of a key. Takes PERSIST; nothing expires."),
    read("touch", -2, EVERY, Read::Exists, "How many of these keys there are."),
    read("type", 2, ONE, Read::Type, "'string', or 'none' if there is no such key."),
    read("ttl", 2, ONE, Read::Ttl, NO_TTL),
    read("pttl", 2, ONE, Read::Ttl, NO_TTL),
    read("expiretime", 2, ONE, Read::Ttl, NO_TTL),
    read("pexpiretime", 2, ONE, Read::Ttl, NO_TTL),
    read("persist", 2, ONE, Read::Persist, "Gives 0, since no key expires."),
    read("keys", 2, Keys::All, Read::Keys, "All keys that match a pattern, in order."),
    read("scan", -2, Keys::All, Read::Scan, "A page of keys, in order. Takes MATCH, COUNT, TYPE."),
    read("dbsize", 1, Keys::All, Read::DbSize, "The number of keys."),
    read("info", -1, Keys::None, Read::Info, "The state of the proxy and of its cluster."),
    local("distkv", -2, Local::Container, "What Redis has no word for."),
    read("distkv|range", -4, Keys::All, Read::Range,
        "Key, value and version from START to before END ('': no end). Takes LIMIT."),
    read("distkv|getv", 3, SECOND, Read::GetV, "The value of a key and its version."),
    write("distkv|cas", 5, SECOND, Write::Cas,
        "Write a key if its version is as given, 0 for none there; gives the new version."),
    local("distkv|help", 2, Local::Help, "Prints this help."),
    local("ping", -1, Local::Ping, "Answers PONG, or what it is given."),
    local("echo", 2, Local::Echo, "Answers what it is given."),
    local("hello", -1, Local::Hello, "Choose RESP2 or RESP3. Takes AUTH and SETNAME."),
    local("auth", -2, Local::Auth, "Give the password."),
    local("select", 2, Local::Select, "There is database 0 alone."),
    local("quit", -1, Local::Quit, "Close the connection."),
    local("reset", 1, Local::Reset, "Make the connection as it was at its start."),
    local("readonly", 1, Local::ReadOnly,
        "From now on any node answers reads: none is older than what was seen when it began."),
    local("readwrite", 1, Local::ReadWrite, "From now on reads are linearizable, as at the start."),
    local("client", -2, Local::Container, "About this connection."),
    local("client|getname", 2, Local::ClientGetName, "The name of this connection."),
    local("client|id", 2, Local::ClientId, "The number of this connection."),
    local("client|info", 2, Local::ClientInfo, "A line about this connection."),
    local("client|list", -2, Local::ClientList, "The same: other connections are not shown."),
    local("client|no-evict", 3, Local::ClientNoEvict, "Does nothing."),
    local("client|reply", 3, Local::ClientReply, "Takes ON alone."),
    local("client|setinfo", 4, Local::ClientSetInfo, "The library of the client and its version."),
    local("client|setname", 3, Local::ClientSetName, "Name this connection."),
    local("client|help", 2, Local::Help, "Prints this help."),
    local("command", -1, Local::Command, "All commands."),
    local("command|count", 2, Local::CommandCount, "The number of commands."),
    local("command|docs", -2, Local::CommandDocs, "What commands do."),
    local("command|getkeys", -4, Local::CommandGetKeys, "The keys in a whole command."),
    local("command|info", -2, Local::CommandInfo, "These commands."),
    local("command|list", -2, Local::CommandList,
        "The names of all commands. Takes FILTERBY PATTERN."),
    local("command|help", 2, Local::Help, "Prints this help."),
    local("cluster", -2, Local::Refused("This instance has cluster support disabled"),
        "Refused, as by a Redis without cluster mode."),
    local("config", -2, Local::Container, "Settings."),
    local("config|get", -3, Local::ConfigGet, "Settings that Redis' tools ask for."),
    local("config|help", 2, Local::Help, "Prints this help."),
    local("memory", -2, Local::Container, "The size of keys."),
    read("memory|usage", -3, SECOND, Read::MemoryUsage, "The bytes of a key and its value."),
    local("memory|help", 2, Local::Help, "Prints this help."),
    local("time", 1, Local::Time, "The time of the proxy's machine."),
    local("multi", -1, Local::Multi, "Refused, with all commands until EXEC or DISCARD."),
    local("exec", -1, Local::Exec, "Ends a refused transaction with an error."),
    local("discard", -1, Local::Discard, "Ends a refused transaction."),
    local("unwatch", 1, Local::Unwatch, "Does nothing."),
    refused("watch", NO_TRANSACTIONS),
    refused("setex", NO_EXPIRY),
    refused("psetex", NO_EXPIRY),
    refused("expire", NO_EXPIRY),
    refused("pexpire", NO_EXPIRY),
    refused("expireat", NO_EXPIRY),
    refused("pexpireat", NO_EXPIRY),
    refused("eval", NO_SCRIPTS),
    refused("eval_ro", NO_SCRIPTS),
    refused("evalsha", NO_SCRIPTS),
    refused("evalsha_ro", NO_SCRIPTS),
    refused("script", NO_SCRIPTS),
    refused("fcall", NO_SCRIPTS),
    refused("fcall_ro", NO_SCRIPTS),
    refused("function", NO_SCRIPTS),
    refused("msetnx", NO_ATOMIC),
    refused("rename", NO_ATOMIC),
    refused("renamenx", NO_ATOMIC),
    refused("copy", NO_ATOMIC),
    refused("flushdb", NO_FLUSH),
    refused("flushall", NO_FLUSH),
    refused("sync", NO_DUMP),
    refused("psync", NO_DUMP),
    refused("replconf", NO_DUMP),
    refused("save", NO_DUMP),
    refused("bgsave", NO_DUMP),
    refused("object", NO_COUNTS),
];
