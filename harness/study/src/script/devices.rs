//! Decides when a run may start: each has its own CUDA device, and a run that is repeated has the machine to itself.

use std::collections::BTreeSet;
use std::env;
use std::path::Path;

use harness_scheduler::source::output_of;

use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::run_folder::POLL_INTERVAL;

/// The variable through which a process is granted devices.
pub(super) const VARIABLE: &str = "CUDA_VISIBLE_DEVICES";
/// Programs that spread one run over several devices.
const LAUNCHERS: [&str; 6] = [
    "torchrun",
    "torch.distributed.run",
    "torch.distributed.launch",
    "accelerate",
    "deepspeed",
    "mpirun",
];

/// The runs that are running.
#[derive(Debug, Default)]
pub(super) struct Occupancy {
    /// Their indices among the devices.
    busy: BTreeSet<usize>,
    /// The number of runs that have started.
    starts: u64,
    /// Whether a run is running alone, or waiting to.
    is_reserved: bool,
}

/// The permission to run. On drop, it passes to the next run.
pub(super) struct Slot<'a> {
    script: &'a Script,
    index: Option<usize>,
    has_reserved: bool,
    /// The number of starts including this one, if no other run was running then.
    alone_since: Option<u64>,
    /// The value of [`VARIABLE`], if the run has a device of its own.
    pub(super) device: Option<&'a str>,
}

impl Slot<'_> {
    /// Returns whether another run has been running at any time since this one started.
    pub(super) fn has_had_company(&self) -> bool {
        self.alone_since != Some(self.script.state().occupancy.starts)
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        let occupancy = &mut self.script.state().occupancy;
        occupancy.busy.retain(|index| Some(*index) != self.index);
        occupancy.is_reserved &= !self.has_reserved;
    }
}

impl Script {
    /// Waits for a free device, and for all other runs to end if this one must run `alone`.
    pub(super) fn take_slot(
        &self,
        alone: bool,
        callbacks: Callbacks<'_>,
    ) -> Result<Slot<'_>, Failure> {
        let devices = self
            .devices
            .get_or_init(|| self.find_devices(callbacks))
            .as_ref()
            .map_err(|problem| Failure::fatal(problem.clone()))?;
        let mut slot = Slot {
            script: self,
            index: None,
            has_reserved: false,
            alone_since: None,
            device: None,
        };

        loop {
            let mut state = self.state();
            let occupancy = &mut state.occupancy;
            if alone && !occupancy.is_reserved {
                occupancy.is_reserved = true;
                slot.has_reserved = true;
            }

            let running = occupancy.busy.len();
            let is_free = if slot.has_reserved {
                running == 0
            } else {
                !occupancy.is_reserved && (devices.is_empty() || running < devices.len())
            };
            if is_free {
                slot.index = (0..=running).find(|index| occupancy.busy.insert(*index));
                slot.device = slot
                    .index
                    .and_then(|index| devices.get(index))
                    .map(String::as_str);
                occupancy.starts += 1;
                slot.alone_since = (running == 0).then_some(occupancy.starts);
                return Ok(slot);
            }

            drop(state);
            (callbacks.stop)()?;
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns the value of [`VARIABLE`] for each run that may be running; empty if there is no limit.
    fn find_devices(&self, callbacks: Callbacks<'_>) -> Result<Vec<String>, String> {
        let granted = env::var_os(VARIABLE).map(|value| value.to_string_lossy().into_owned());
        let wanted = &self.study.devices;
        let command = &self.study.command;
        if !wanted.is_empty() {
            let names = available(wanted, granted.as_deref());
            if names.is_empty() {
                return Err(format!(
                    "none of `devices = {wanted:?}` is granted by {VARIABLE}=\"{}\"; they count from 0 within that list",
                    granted.unwrap_or_default()
                ));
            }
            return Ok(names);
        }

        if self.study.shares_devices || command.iter().any(|word| word.starts_with(VARIABLE)) {
            return Ok(Vec::new());
        }

        let mut names = granted.map_or_else(installed, |granted| {
            valid(&granted).map(str::to_owned).collect()
        });
        if !names.is_empty() {
            let is_launcher =
                |word: &String| LAUNCHERS.iter().any(|name| Path::new(word).ends_with(name));
            let plan = if command.iter().any(is_launcher) {
                names = vec![names.join(",")];
                "one job at a time runs on all of them"
            } else {
                "each runs one job at a time"
            };
            callbacks.progress.notice(&format!(
                "Visible GPUs: {}; {plan}. `devices = [0, 0]` in [study] runs two jobs on GPU 0, and `devices = []` sets no limit.",
                names.join(",")
            ));
        }
        Ok(names)
    }
}

/// Returns the numbers of the machine's NVIDIA devices.
fn installed() -> Vec<String> {
    let list =
        output_of(&["nvidia-smi", "-L"].map(str::to_owned), Path::new("/")).unwrap_or_default();
    let devices = list.lines().filter(|line| line.starts_with("GPU "));
    (0..devices.count())
        .map(|index| index.to_string())
        .collect()
}

/// Returns the devices of a value of [`VARIABLE`]. CUDA ignores the list from its first invalid entry on, and Slurm
/// writes `NoDevFiles` for none.
fn valid(granted: &str) -> impl Iterator<Item = &str> {
    granted.split(',').map(str::trim).take_while(|name| {
        name.parse::<u32>().is_ok() || name.starts_with("GPU-") || name.starts_with("MIG-")
    })
}

/// Returns the wanted devices that are granted. As in CUDA, numbers are indices into the granted list, unless they
/// only make sense as its members.
fn available(wanted: &[u32], granted: Option<&str>) -> Vec<String> {
    let literal: Vec<String> = wanted.iter().map(u32::to_string).collect();
    let Some(granted) = granted else {
        return literal;
    };

    let granted: Vec<&str> = valid(granted).collect();
    let indexed: Vec<String> = wanted
        .iter()
        .filter_map(|index| Some((*granted.get(*index as usize)?).to_owned()))
        .collect();
    if indexed.len() < wanted.len() && literal.iter().all(|name| granted.contains(&name.as_str())) {
        literal
    } else {
        indexed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_granted_devices_are_used() {
        for (wanted, granted, expected) in [
            (&[0, 0, 3][..], None, "0 0 3"),
            (&[0, 1], Some("4, GPU-f0"), "4 GPU-f0"),
            (&[0, 1], Some("1"), "1"),
            (&[2, 3], Some("2,3"), "2 3"),
            (&[2, 3], Some("2"), ""),
            (&[0], Some(""), ""),
            (&[0], Some("-1,0"), ""),
        ] {
            assert_eq!(available(wanted, granted).join(" "), expected);
        }
    }
}
