//! All hosts of a hosts file as one launcher of trials. It also passes on the requests between
//! them.

use crate::hosts::cluster::Site;
use crate::hosts::file::{HostsError, HostsFile};
use crate::hosts::generators::Generators;
use crate::hosts::host_pipe::{ALIVE_EVERY, HostPipe, HostPipes, Pipes, held};
use crate::hosts::load::Sessions;
use crate::hosts::place::Place;
use crate::hosts::preflight;
use crate::hosts::reach::{Process, Program, StartedAgent, reach};
use crate::hosts::wire::{Answer, Ask, HostPlace, Message, Refusal};
use crate::measure::{LauncherError, ProcessLauncher, TrialLauncher, skipped};
use crate::model::calibration::CalibrationError;
use crate::model::error::TrialError;
use crate::model::facts::{HostFacts, machines};
use crate::model::median::median;
use crate::model::result::{Provenance, TrialOutcome};
use crate::model::trial::{Parameters, TrialTarget};
use distkv_bench::CancelFlag;
use distkv_sim::timed::Costs;
use std::path::Path;
use std::sync::mpsc::RecvTimeoutError;
use std::sync::{Arc, Mutex, Weak};
use std::thread;
use std::time::{Duration, Instant};

/// A launcher that runs trials on the hosts of a hosts file. Their agents exit when it is dropped.
pub struct Fleet {
    file: HostsFile,
    program: Program,
    agents: Vec<Option<Process>>,
    host_pipes: HostPipes,
    facts: Vec<HostFacts>,
}

impl Fleet {
    /// Reads the hosts file. No host is contacted until it is needed.
    pub fn new(file: &Path) -> Result<Self, HostsError> {
        let file = HostsFile::read(file)?;
        let program = Program::this().map_err(|error| {
            let what = "this binary, which is copied to the hosts";
            HostsError::Hosts(format!("cannot read {what}: {error}"))
        })?;
        let agents = file.hosts.iter().map(|_| None).collect();
        let host_pipes: HostPipes = Arc::new(Mutex::new(file.hosts.iter().map(|_| None).collect()));
        let known = Arc::downgrade(&host_pipes);
        thread::spawn(move || say_alive(&known));
        Ok(Self { file, program, agents, host_pipes, facts: Vec::new() })
    }

    /// Connects to all hosts and checks them before any measurement. Returns remarks about the
    /// hosts.
    ///
    /// `disk_bytes` is the disk space that a trial needs on all hosts together.
    pub fn look(&mut self, disk_bytes: u64) -> Result<Vec<String>, HostsError> {
        self.reach()?;
        let host_pipes: Vec<_> = held(&self.host_pipes).iter().flatten().cloned().collect();
        self.facts = preflight::look(&self.file, &host_pipes).map_err(HostsError::Hosts)?;
        let errors = preflight::errors(&self.facts, disk_bytes);
        if errors.is_empty() {
            Ok(preflight::remarks(&self.facts))
        } else {
            Err(HostsError::Hosts(errors.join("\n")))
        }
    }

    /// Returns the hosts that run nodes, for a cluster whose load comes from this machine.
    pub fn site(&self) -> Site {
        Site::hosts(self.pipes(), self.places().1, Vec::new())
    }

    /// Starts load generators on all load hosts, for a store that each of them can reach.
    pub fn generators(&self, sessions: &Sessions) -> Result<Generators, HostsError> {
        let places = Place::hosts(&self.pipes(), &self.loads());
        Generators::open(places, 0, sessions).map_err(HostsError::Hosts)
    }

    fn pipes(&self) -> Pipes {
        Pipes::Own(Arc::clone(&self.host_pipes))
    }

    /// The hosts that make load.
    fn loads(&self) -> Vec<HostPlace> {
        self.file.loads().into_iter().map(|host| self.place(host)).collect()
    }

    fn place(&self, host: usize) -> HostPlace {
        let known = &self.file.hosts[host];
        let (name, address, port) = (known.name.clone(), known.address, known.port);
        let links = self.facts.get(host).into_iter().flat_map(|facts| facts.links.values());
        let round_trip_ms = links.map(|link| link.round_trip_us / 1e3).fold(0.0, f64::max);
        HostPlace { host, name, address, port, cluster: 0, round_trip_ms }
    }

    /// The host that runs trials, and those with nodes.
    fn places(&self) -> (usize, Vec<HostPlace>) {
        let (load, nodes) = self.file.places();
        (load, nodes.into_iter().map(|host| self.place(host)).collect())
    }

    /// Starts an agent on every host that has none, in parallel.
    pub(crate) fn reach(&mut self) -> Result<(), HostsError> {
        let is_there = |pipe: &Arc<HostPipe>| pipe.is_open() && !pipe.is_silent();
        let lost = |pipe: &Option<Arc<HostPipe>>| !pipe.as_ref().is_some_and(is_there);
        let lost: Vec<bool> = held(&self.host_pipes).iter().map(lost).collect();
        let (program, file) = (&self.program, &self.file);
        let reached: Vec<_> = thread::scope(|scope| {
            let start = |(index, is_lost): (usize, &bool)| {
                is_lost.then(|| (index, scope.spawn(move || reach(&file.hosts[index], program))))
            };
            let started: Vec<_> = lost.iter().enumerate().filter_map(start).collect();
            let join = |(index, thread): (usize, thread::ScopedJoinHandle<'_, _>)| {
                (index, thread.join().unwrap_or_else(|_| Err("its thread panicked".to_owned())))
            };
            started.into_iter().map(join).collect()
        });
        let mut errors = Vec::new();
        for (index, reached) in reached {
            self.end(index, Instant::now());
            match reached {
                Ok(reached) => self.connect(index, reached),
                Err(why) => errors.push(format!("host {}: {why}", self.file.hosts[index].name)),
            }
        }
        if errors.is_empty() { Ok(()) } else { Err(HostsError::Hosts(errors.join("\n"))) }
    }

    fn connect(&mut self, index: usize, agent: StartedAgent) {
        let StartedAgent { process, input, output } = agent;
        let pipe = Arc::new(HostPipe::new(Box::new(input)));
        held(&self.host_pipes)[index] = Some(Arc::clone(&pipe));
        self.agents[index] = Some(process);
        let host_pipes = Arc::downgrade(&self.host_pipes);
        thread::spawn(move || {
            pipe.read(output, |number, ask| {
                let (host_pipes, pipe) = (host_pipes.clone(), Arc::clone(&pipe));
                // Not on this thread: the answer may come through the pipe that is read here.
                thread::spawn(move || {
                    pipe.say(&Message::Answer(number, pass_on(&host_pipes, ask)))
                });
            });
        });
    }

    /// Closes the pipe of a host, and gives its agent until `deadline` to end.
    fn end(&mut self, index: usize, deadline: Instant) {
        if let Some(pipe) = held(&self.host_pipes)[index].take() {
            pipe.close();
        }
        if let Some(mut agent) = self.agents[index].take() {
            agent.end(deadline);
        }
    }

    fn pipe(&self, index: usize) -> Option<Arc<HostPipe>> {
        held(&self.host_pipes)[index].clone()
    }
}

impl TrialLauncher for Fleet {
    fn prepare(&mut self, disk_bytes: u64) -> Result<Vec<String>, TrialError> {
        self.look(disk_bytes).map_err(|error| TrialError::Failed(error.to_string()))
    }

    fn provenance(&self, here: Provenance) -> Provenance {
        let Some(first) = self.facts.iter().find(|host| host.has_nodes) else { return here };
        Provenance {
            cpu_model: first.cpu_model.clone(),
            cores: first.cores,
            memory_bytes: first.memory_bytes,
            kernel: first.kernel.clone(),
            governor: first.governor.clone(),
            disk: first.disk.clone(),
            file_system: first.file_system.clone(),
            shared_machine: machines(&self.facts) == 1,
            hosts: self.facts.clone(),
            ..here
        }
    }

    fn machine_costs(&mut self, _: &Path) -> Result<Costs, CalibrationError> {
        let place = &self.places().1[0];
        let failed = |why: &str| TrialError::Failed(format!("host {}: {why}", place.name));
        let asked = self.pipes().ask(place.host, Ask::Costs);
        let Answer::Costs(costs) = asked.map_err(|why| failed(&why.reason))? else {
            return Err(failed("unexpected response from its agent").into());
        };
        let links = self.facts.iter().filter(|host| host.has_nodes).flat_map(|one| &one.links);
        let ways: Vec<f64> = links.map(|(_, link)| link.round_trip_us / 2.0).collect();
        // The round trip of a probe includes the wake-ups of both ends.
        let way_us = median(&ways).map_or(costs.wire_us, |way| way - costs.wake_us);
        Ok(Costs { wire_us: way_us.max(0.0), ..costs })
    }

    fn run(
        &mut self,
        trial: &Parameters,
        dir: &Path,
        cancel: &CancelFlag,
    ) -> Result<TrialOutcome, TrialError> {
        if trial.target == TrialTarget::Sim {
            let here = ProcessLauncher::of_this_program();
            let here = here.map_err(|error: LauncherError| TrialError::Failed(error.to_string()));
            return here?.run(trial, dir, cancel);
        }
        self.run_there(vec![trial.clone()], cancel)?.remove(0)
    }

    fn skips(&self, trial: &Parameters) -> Option<String> {
        skipped(trial, true)
    }

    fn run_in_turns(
        &mut self,
        trials: &[(&Parameters, &Path)],
        cancel: &CancelFlag,
    ) -> Vec<Result<TrialOutcome, TrialError>> {
        if trials.iter().all(|(trial, _)| trial.target == TrialTarget::Sim)
            && let Ok(mut here) = ProcessLauncher::of_this_program()
        {
            return here.run_in_turns(trials, cancel);
        }
        if !trials.iter().all(|(trial, _)| trial.can_be_interleaved()) {
            return trials.iter().map(|(trial, dir)| self.run(trial, dir, cancel)).collect();
        }
        let configs = trials.iter().map(|(trial, _)| (*trial).clone()).collect();
        self.run_there(configs, cancel).unwrap_or_else(|error| vec![Err(error); trials.len()])
    }
}

impl Fleet {
    /// Lets the host with the load run `trials`, or the first one with nodes if they need a single
    /// machine. The error is that of all of them.
    fn run_there(
        &mut self,
        trials: Vec<Parameters>,
        cancel: &CancelFlag,
    ) -> Result<Vec<Result<TrialOutcome, TrialError>>, TrialError> {
        // A lost host may be back. If not, the trial is skipped and waits for the next run.
        self.reach().map_err(|error| TrialError::Skipped(error.to_string()))?;
        let (load, places, further_loads) = if trials.iter().any(Parameters::needs_one_machine) {
            let only = self.facts.iter().position(|host| host.has_nodes).unwrap_or(0);
            (only, vec![HostPlace { round_trip_ms: 0.0, ..self.place(only) }], Vec::new())
        } else {
            let (load, places) = self.places();
            (load, places, self.loads().split_off(1))
        };
        let name = &self.file.hosts[load].name;
        let lost = || TrialError::Failed(format!("host {name}: connection lost during the trial"));
        let pipe = self.pipe(load).ok_or_else(lost)?;
        for trace in trials.iter().filter_map(|trial| trial.replayed()) {
            for piece in trace.pieces().map(Some).chain([None]) {
                if cancel.is_cancelled() {
                    // A new agent begins without the pieces so far.
                    pipe.close();
                    return Err(TrialError::Cancelled);
                }
                self.pipes().ask(load, Ask::Trace(piece)).map_err(|_| lost())?;
            }
        }
        let outcome = pipe.begin(Ask::Trials(trials, places, further_loads));
        let mut told: Option<Instant> = None;
        loop {
            match outcome.recv_timeout(POLL_INTERVAL) {
                Ok(Ok(Answer::Trials(outcomes))) => return Ok(outcomes),
                Ok(Ok(_)) | Err(RecvTimeoutError::Disconnected) => return Err(lost()),
                Ok(Err(refusal)) => {
                    return Err(TrialError::Failed(format!("host {name}: {}", refusal.reason)));
                }
                Err(RecvTimeoutError::Timeout) if pipe.is_silent() => return Err(lost()),
                Err(RecvTimeoutError::Timeout) => {}
            }
            if cancel.is_cancelled() {
                if told.is_some_and(|told| told.elapsed() > CANCEL_TIMEOUT) {
                    return Err(TrialError::Cancelled);
                }
                if told.is_none() {
                    pipe.begin(Ask::Cancel);
                    told = Some(Instant::now());
                }
            }
        }
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        for pipe in held(&self.host_pipes).iter().flatten() {
            pipe.close();
        }
        let deadline = Instant::now() + END_TIMEOUT;
        for index in 0..self.agents.len() {
            self.end(index, deadline);
        }
    }
}

/// Passes a trial's request on to the host that it names.
fn pass_on(
    host_pipes: &Weak<Mutex<Vec<Option<Arc<HostPipe>>>>>,
    ask: Ask,
) -> Result<Answer, Refusal> {
    let Ask::At(index, ask) = ask else {
        return Err(Refusal::new("invalid request from an agent"));
    };
    let host_pipes = host_pipes.upgrade().ok_or_else(|| Refusal::new("the run is over"))?;
    Pipes::Own(host_pipes).ask(index, *ask)
}

/// Sends signs of life to all agents while the fleet exists.
fn say_alive(host_pipes: &Weak<Mutex<Vec<Option<Arc<HostPipe>>>>>) {
    while let Some(host_pipes) = host_pipes.upgrade() {
        let open: Vec<Arc<HostPipe>> = held(&host_pipes).iter().flatten().cloned().collect();
        drop(host_pipes);
        open.iter().for_each(|pipe| pipe.say(&Message::Alive));
        thread::sleep(ALIVE_EVERY);
    }
}

const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Time for a cancelled trial to end.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for agents to remove their data.
const END_TIMEOUT: Duration = Duration::from_secs(15);
