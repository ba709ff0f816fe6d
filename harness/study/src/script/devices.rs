//! Gives each running job its own CUDA device.

use std::env;

use super::Script;
use crate::failure::Failure;
use crate::kept::{POLL_INTERVAL, Stop};

/// The variable through which a process is granted devices.
pub(super) const VARIABLE: &str = "CUDA_VISIBLE_DEVICES";

/// A device in use. On drop, it is free for the next run.
pub(super) struct Device<'a> {
    script: &'a Script,
    index: usize,
    pub(super) name: String,
}

impl Drop for Device<'_> {
    fn drop(&mut self) {
        self.script.state().busy.remove(&self.index);
    }
}

impl Script {
    /// Waits for a free device; `None` if the study lists none.
    pub(super) fn take_device(&self, stop: Stop<'_>) -> Result<Option<Device<'_>>, Failure> {
        let wanted = &self.study.devices;
        if wanted.is_empty() {
            return Ok(None);
        }
        let granted = env::var_os(VARIABLE).map(|value| value.to_string_lossy().into_owned());
        let mut names = available(wanted, granted.as_deref());
        if names.is_empty() {
            return Err(Failure::Fatal(format!(
                "none of `devices = {wanted:?}` is granted by {VARIABLE}=\"{}\"; they count from 0 within that list",
                granted.unwrap_or_default()
            )));
        }
        loop {
            if let Some(index) = (0..names.len()).find(|index| self.state().busy.insert(*index)) {
                return Ok(Some(Device {
                    script: self,
                    index,
                    name: names.swap_remove(index),
                }));
            }
            stop()?;
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

/// Returns the wanted devices that are granted. As in CUDA, numbers are indices into the granted list, unless they
/// only make sense as its members.
fn available(wanted: &[u32], granted: Option<&str>) -> Vec<String> {
    let literal: Vec<String> = wanted.iter().map(u32::to_string).collect();
    let Some(granted) = granted else {
        return literal;
    };
    // CUDA ignores the list from its first invalid entry on. Slurm writes `NoDevFiles` for none.
    let is_valid = |name: &&str| {
        name.parse::<u32>().is_ok() || name.starts_with("GPU-") || name.starts_with("MIG-")
    };
    let granted: Vec<&str> = granted
        .split(',')
        .map(str::trim)
        .take_while(is_valid)
        .collect();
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
