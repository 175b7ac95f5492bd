//! The state of one connection, and the commands that show or change it.

use crate::commands::{
    COMMANDS, Command, Keys, Local, NO_TRANSACTIONS, Pattern, Verb, look_up, shown, subcommands,
    wrong_count,
};
use crate::proxy::Settings;
use crate::reply::{Protocol, Reply};
use crate::request::number;
use bytes::Bytes;
use std::net::SocketAddr;
use std::time::{Instant, SystemTime};

/// The state of one connection, with the options that its client has chosen.
#[derive(Debug)]
pub struct ConnectionState {
    id: u64,
    peer: Option<SocketAddr>,
    since: Instant,
    name: String,
    library: [String; 2],
    /// The protocol version of its replies.
    pub protocol: Protocol,
    /// True if the client has given the password, or needs none.
    pub is_authenticated: bool,
    /// True if its reads are eventual.
    pub is_eventual: bool,
    /// True from a MULTI until the next EXEC or DISCARD.
    is_in_transaction: bool,
    /// True if the client has asked to close the connection.
    pub is_over: bool,
}

impl ConnectionState {
    /// The state of a new connection.
    #[must_use]
    pub fn new(id: u64, peer: Option<SocketAddr>, settings: &Settings) -> Self {
        Self {
            id,
            peer,
            since: Instant::now(),
            name: String::new(),
            library: [const { String::new() }; 2],
            protocol: Protocol::default(),
            is_authenticated: settings.password.is_none(),
            is_eventual: false,
            is_in_transaction: false,
            is_over: false,
        }
    }

    /// Returns `command` if it may run on this connection now.
    ///
    /// # Errors
    /// The reply to a client without the password, or to one within a transaction. Clients send a
    /// whole transaction before they read that it is refused, so none of its commands may run.
    pub fn allow(&self, command: &'static Command) -> Result<&'static Command, Reply> {
        let is = |all: &[Local]| matches!(command.verb, Verb::Local(one) if all.contains(&one));
        if !self.is_authenticated && !is(&[Local::Auth, Local::Hello, Local::Quit, Local::Reset]) {
            return Err(Reply::error("NOAUTH Authentication required."));
        }
        let ends = [Local::Exec, Local::Discard, Local::Quit, Local::Reset];
        if self.is_in_transaction && !is(&ends) {
            let said = "not done: after MULTI nothing runs until EXEC or DISCARD";
            return Err(Reply::error(format!("ERR {said}; {NO_TRANSACTIONS}")));
        }
        Ok(command)
    }

    /// Runs a command whose number of arguments was checked.
    pub fn run(&mut self, local: Local, arguments: &[Bytes], settings: &Settings) -> Reply {
        match local {
            Local::Ping => match arguments {
                [_] => Reply::Simple("PONG".into()),
                [_, text] => Reply::Bulk(text.clone()),
                _ => wrong_count("ping"),
            },
            Local::Echo => Reply::Bulk(arguments[1].clone()),
            Local::Hello => self.hello(&arguments[1..], settings).unwrap_or_else(|error| error),
            Local::Auth => self.authenticate(&arguments[1..], settings),
            Local::Select => match number(&arguments[1]) {
                Some(0) => Reply::OK,
                Some(_) => Reply::error("ERR DB index is out of range"),
                None => Reply::error("ERR value is not an integer or out of range"),
            },
            Local::Quit => {
                self.is_over = true;
                Reply::OK
            }
            Local::Reset => {
                *self = Self { since: self.since, ..Self::new(self.id, self.peer, settings) };
                Reply::Simple("RESET".into())
            }
            Local::ReadOnly | Local::ReadWrite => {
                self.is_eventual = local == Local::ReadOnly;
                Reply::OK
            }
            Local::Multi | Local::Exec | Local::Discard => self.transact(local),
            Local::Unwatch => Reply::OK,
            Local::Refused(reason) => Reply::error(format!("ERR {reason}")),
            Local::Time => time(),
            Local::Container => Reply::error(SYNTAX),
            Local::Help => help(&arguments[0]),
            Local::ClientGetName if self.name.is_empty() => Reply::Null,
            Local::ClientGetName => Reply::bulk(&self.name),
            Local::ClientId => Reply::Integer(i64::try_from(self.id).unwrap_or(i64::MAX)),
            Local::ClientInfo | Local::ClientList => Reply::Text(self.line()),
            Local::ClientNoEvict => match &arguments[2].to_ascii_uppercase()[..] {
                b"ON" | b"OFF" => Reply::OK,
                _ => Reply::error(SYNTAX),
            },
            Local::ClientReply => match &arguments[2].to_ascii_uppercase()[..] {
                b"ON" => Reply::OK,
                b"OFF" | b"SKIP" => {
                    Reply::error("ERR every command is answered: CLIENT REPLY supports only ON")
                }
                _ => Reply::error(SYNTAX),
            },
            Local::ClientSetInfo => self.set_library(&arguments[2], &arguments[3]),
            Local::ClientSetName => match plain(&arguments[2]) {
                Some(name) => {
                    self.name = name;
                    Reply::OK
                }
                None => Reply::error(NAME),
            },
            Local::Command => Reply::Array(top_level().map(description).collect()),
            Local::CommandCount => Reply::count(top_level().count()),
            Local::CommandDocs => documentation(&arguments[2..]),
            Local::CommandGetKeys => keys_of(&arguments[2..]).unwrap_or_else(|error| error),
            Local::CommandInfo if arguments.len() == 2 => {
                Reply::Array(top_level().map(description).collect())
            }
            Local::CommandInfo => {
                let named = arguments[2..].iter().map(|name| by_name(name));
                Reply::Array(named.map(|found| found.map_or(Reply::Null, description)).collect())
            }
            Local::CommandList => names(&arguments[2..]).unwrap_or_else(|error| error),
            Local::ConfigGet => settings_like(&arguments[2..]).unwrap_or_else(|error| error),
        }
    }

    /// Answers MULTI, EXEC or DISCARD.
    fn transact(&mut self, local: Local) -> Reply {
        let was_open = std::mem::replace(&mut self.is_in_transaction, local == Local::Multi);
        match (local, was_open) {
            (Local::Multi, _) => Reply::error(format!("ERR {NO_TRANSACTIONS}")),
            (Local::Exec, true) => {
                Reply::error(format!("EXECABORT nothing was done: {NO_TRANSACTIONS}"))
            }
            (Local::Exec, false) => Reply::error("ERR EXEC without MULTI"),
            (_, true) => Reply::OK,
            (_, false) => Reply::error("ERR DISCARD without MULTI"),
        }
    }

    fn hello(&mut self, words: &[Bytes], settings: &Settings) -> Result<Reply, Reply> {
        let (version, mut options) =
            words.split_first().map_or((None, words), |(v, o)| (Some(v), o));
        let protocol = match version.map(|version| number(version)) {
            None => self.protocol,
            Some(Some(2)) => Protocol::Resp2,
            Some(Some(3)) => Protocol::Resp3,
            Some(Some(_)) => return Err(Reply::error("NOPROTO unsupported protocol version")),
            Some(None) => {
                let said = "ERR Protocol version is not an integer or out of range";
                return Err(Reply::error(said));
            }
        };
        let mut name = None;
        while let [option, rest @ ..] = options {
            options = match (&option.to_ascii_uppercase()[..], rest) {
                (b"AUTH", [user, password, rest @ ..]) => {
                    let answer = self.authenticate(&[user.clone(), password.clone()], settings);
                    if answer != Reply::OK {
                        return Err(answer);
                    }
                    rest
                }
                (b"SETNAME", [wanted, rest @ ..]) => {
                    name = Some(plain(wanted).ok_or(Reply::error(NAME))?);
                    rest
                }
                _ => {
                    let said = format!("ERR Syntax error in HELLO option '{}'", shown(option));
                    return Err(Reply::error(said));
                }
            };
        }
        if !self.is_authenticated {
            return Err(Reply::error(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the \
                 HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client \
                 and select the RESP protocol version at the same time",
            ));
        }
        self.name = name.unwrap_or(std::mem::take(&mut self.name));
        self.protocol = protocol;
        let text = Reply::bulk;
        let id = i64::try_from(self.id).unwrap_or(i64::MAX);
        Ok(Reply::Map(vec![
            (text("server"), text("distkv")),
            (text("version"), text(env!("CARGO_PKG_VERSION"))),
            (text("proto"), Reply::Integer(if protocol == Protocol::Resp3 { 3 } else { 2 })),
            (text("id"), Reply::Integer(id)),
            (text("mode"), text("standalone")),
            (text("role"), text("master")),
            (text("modules"), Reply::Array(Vec::new())),
        ]))
    }

    fn authenticate(&mut self, words: &[Bytes], settings: &Settings) -> Reply {
        let (user, password) = match words {
            [password] => (&b"default"[..], password),
            [user, password] => (&user[..], password),
            _ => return Reply::error(SYNTAX),
        };
        let is_right = match &settings.password {
            Some(expected) => is_same(expected, password),
            None if words.len() == 1 => {
                return Reply::error(
                    "ERR AUTH <password> called without any password configured for the default \
                     user. Are you sure your configuration is correct?",
                );
            }
            None => true,
        };
        if is_right && user == b"default" {
            self.is_authenticated = true;
            return Reply::OK;
        }
        Reply::error("WRONGPASS invalid username-password pair or user is disabled.")
    }

    fn set_library(&mut self, what: &Bytes, value: &Bytes) -> Reply {
        let name = shown(what).to_lowercase();
        let place = match &name[..] {
            "lib-name" => &mut self.library[0],
            "lib-ver" => &mut self.library[1],
            _ => return Reply::error(format!("ERR Unrecognized option '{name}'")),
        };
        let Some(value) = plain(value) else {
            let said = "cannot contain spaces, newlines or special characters.";
            return Reply::error(format!("ERR {name} {said}"));
        };
        *place = value;
        Reply::OK
    }

    fn line(&self) -> String {
        let peer = self.peer.map_or(String::new(), |peer| peer.to_string());
        let resp = if self.protocol == Protocol::Resp3 { 3 } else { 2 };
        let flags = if self.is_eventual { "r" } else { "N" };
        let [library, version] = &self.library;
        format!(
            "id={} addr={peer} name={} age={} flags={flags} db=0 user=default lib-name={library} \
             lib-ver={version} resp={resp}\n",
            self.id,
            self.name,
            self.since.elapsed().as_secs()
        )
    }
}

fn top_level() -> impl Iterator<Item = &'static Command> {
    COMMANDS.iter().filter(|command| !command.name.contains('|'))
}

fn by_name(name: &[u8]) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| name.eq_ignore_ascii_case(command.name.as_bytes()))
}

/// The description of a command in the reply to `COMMAND`.
fn description(command: &'static Command) -> Reply {
    let (first, last, step) = match command.keys {
        Keys::None | Keys::All => (0, 0, 0),
        Keys::Some { first, step: 0 } => (first, i64::try_from(first).unwrap_or(0), 1),
        Keys::Some { first, step } => (first, -1, step),
    };
    let flag = match command.verb {
        Verb::Local(_) => "fast",
        Verb::Read(_) => "readonly",
        Verb::Write(_) => "write",
    };
    let inner = subcommands(command.name).map(|(_, command)| description(command));
    Reply::Array(vec![
        Reply::bulk(command.name),
        Reply::Integer(command.arity),
        Reply::Set(vec![Reply::Simple(flag.into())]),
        Reply::count(first),
        Reply::Integer(last),
        Reply::count(step),
        Reply::Set(Vec::new()),
        Reply::Set(Vec::new()),
        Reply::Set(Vec::new()),
        Reply::Array(inner.collect()),
    ])
}

/// The lines about the subcommands of `container`, as Redis writes them.
fn help(container: &[u8]) -> Reply {
    let container = String::from_utf8_lossy(container).to_lowercase();
    let lines = subcommands(&container).flat_map(|(name, command)| {
        [String::from_utf8_lossy(name).to_uppercase(), format!("    {}", command.summary)]
    });
    let usage = "<subcommand> [<arg> [value] [opt] ...]. Subcommands are:";
    let first = format!("{} {usage}", container.to_uppercase());
    Reply::Array([first].into_iter().chain(lines).map(|l| Reply::Simple(l.into())).collect())
}

/// The keys among the words of a whole command.
fn keys_of(words: &[Bytes]) -> Result<Reply, Reply> {
    let command = look_up(words).map_err(|_| Reply::error("ERR Invalid command specified"))?;
    if matches!(command.keys, Keys::None | Keys::All) {
        return Err(Reply::error("ERR The command has no key arguments"));
    }
    if !command.takes(words.len()) {
        return Err(Reply::error("ERR Invalid number of arguments specified for command"));
    }
    Ok(Reply::Array(command.keys.of(words).cloned().map(Reply::Bulk).collect()))
}

/// The names of all commands and subcommands, or of those that `filter` lets through.
fn names(filter: &[Bytes]) -> Result<Reply, Reply> {
    let pattern = match filter {
        [] => b"*".to_vec(),
        [word, kind, pattern]
            if word.eq_ignore_ascii_case(b"FILTERBY") && kind.eq_ignore_ascii_case(b"PATTERN") =>
        {
            pattern.to_ascii_lowercase()
        }
        _ => return Err(Reply::error(SYNTAX)),
    };
    let pattern = Pattern::new(pattern.into())?;
    let found = COMMANDS.iter().filter(|command| pattern.matches(command.name.as_bytes()));
    Ok(Reply::Array(found.map(|command| Reply::bulk(command.name)).collect()))
}

/// The settings whose names match one of `patterns`.
fn settings_like(patterns: &[Bytes]) -> Result<Reply, Reply> {
    let patterns = patterns.iter().map(|pattern| Pattern::new(pattern.to_ascii_lowercase().into()));
    let patterns = patterns.collect::<Result<Vec<_>, _>>()?;
    let is_wanted = |name: &str| patterns.iter().any(|one| one.matches(name.as_bytes()));
    let wanted = CONFIG.iter().filter(|(name, _)| is_wanted(name));
    Ok(Reply::Map(wanted.map(|(name, value)| (Reply::bulk(name), Reply::bulk(value))).collect()))
}

/// The seconds since 1970, and the microseconds of the present second.
fn time() -> Reply {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let parts = [since.as_secs(), since.subsec_micros().into()];
    Reply::Array(parts.iter().map(|part| Reply::bulk(&part.to_string())).collect())
}

fn documentation(names: &[Bytes]) -> Reply {
    let named = names.iter().filter_map(|name| by_name(name));
    let all = top_level().filter(|_| names.is_empty());
    Reply::Map(named.chain(all).map(documented).collect())
}

fn documented(command: &'static Command) -> (Reply, Reply) {
    let group = if command.name.starts_with("distkv") { "distkv" } else { "generic" };
    let mut parts = vec![
        (Reply::bulk("summary"), Reply::bulk(command.summary)),
        (Reply::bulk("since"), Reply::bulk("1.0.0")),
        (Reply::bulk("group"), Reply::bulk(group)),
    ];
    let inner: Vec<_> = subcommands(command.name).map(|(_, inner)| documented(inner)).collect();
    if !inner.is_empty() {
        parts.push((Reply::bulk("subcommands"), Reply::Map(inner)));
    }
    (Reply::bulk(command.name), Reply::Map(parts))
}

/// The name as text; None if it is too long or would break a line of `CLIENT LIST`.
fn plain(name: &[u8]) -> Option<String> {
    let is_plain = name.len() <= NAME_BYTES_MAX && name.iter().all(u8::is_ascii_graphic);
    is_plain.then(|| String::from_utf8_lossy(name).into_owned())
}

/// Compares passwords in a time that does not depend on the position of the first difference.
fn is_same(expected: &[u8], given: &[u8]) -> bool {
    let pairs = expected.iter().zip(given);
    let differing = pairs.fold(0, |all, (a, b)| std::hint::black_box(all | (a ^ b)));
    expected.len() == given.len() && differing == 0
}

/// Settings that `redis-benchmark` and other tools ask for. `appendonly` is `yes`, because a write
/// is answered when the cluster has it.
const CONFIG: [(&str, &str); 4] =
    [("save", ""), ("appendonly", "yes"), ("maxmemory", "0"), ("databases", "1")];
const SYNTAX: &str = "ERR syntax error";
const NAME: &str = "ERR Client names cannot contain spaces, newlines or special characters.";
const NAME_BYTES_MAX: usize = 1024;
