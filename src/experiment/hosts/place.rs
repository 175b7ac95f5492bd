//! Where a generator runs: on another host, or on a thread of this process.

use super::host_pipe::{Pipes, held};
use super::load::{self, Generator, LoadAsk};
use super::preflight::clock;
use super::wire::{Answer, Ask, HostPlace, Refusal};
use distkv_store::system::process::allow_open_files;
use std::sync::Mutex;

#[derive(Debug)]
pub(crate) enum Place {
    Host(Pipes, HostPlace),
    Thread(Mutex<Option<Generator>>),
}

impl Place {
    pub(crate) fn hosts(pipes: &Pipes, hosts: &[HostPlace]) -> Vec<Self> {
        hosts.iter().map(|host| Self::Host(pipes.clone(), host.clone())).collect()
    }

    pub(super) fn threads(count: u32, nodes: u8) -> Result<Vec<Self>, String> {
        // A generator of etcd has a connection to each member, and about as many to the leader.
        let files = count as usize * (FILES_EACH + 2 * usize::from(nodes));
        if allow_open_files(files) < files {
            return Err(format!("generators: they need {files} open files; raise `ulimit -Hn`"));
        }
        Ok((0..count).map(|_| Self::Thread(Mutex::default())).collect())
    }

    pub(super) fn ask(&self, ask: LoadAsk) -> Result<Answer, String> {
        let answer = match self {
            Self::Host(pipes, host) => pipes.ask(host.host, Ask::Load(host.cluster, ask)),
            Self::Thread(generator) => load::answer(&mut held(generator), ask),
        };
        answer.map_err(|refusal| self.explain(&refusal))
    }

    /// How far its clock is ahead, and the uncertainty of that, in milliseconds.
    pub(super) fn clock(&self) -> Result<(f64, f64), String> {
        let Self::Host(pipes, host) = self else { return Ok((0.0, 0.0)) };
        clock(|ask| pipes.ask(host.host, ask)).map_err(|refusal| self.explain(&refusal))
    }

    fn explain(&self, Refusal { reason, .. }: &Refusal) -> String {
        match self {
            Self::Host(_, host) => format!("host {}: {reason}", host.name),
            Self::Thread(_) => format!("a generator's thread: {reason}"),
        }
    }
}

/// The socket, the timer and the runtime of a generator need at most so many descriptors.
const FILES_EACH: usize = 10;
