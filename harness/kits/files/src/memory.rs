//! Checks that data fit in memory before they are expanded. A failed allocation would abort the process.

use std::fs::read_to_string;
use std::hint::black_box;
use std::path::Path;
use std::sync::Arc;

use harness_cell::user_file;

/// Smaller amounts are not worth the check.
const MIN_CHECKED_BYTES: usize = 4 << 20;

/// Checks that `copies` blocks of `bytes` each can be held at once. `task` completes "… needs 2 GB".
///
/// # Errors
/// The amount exceeds the machine's memory, or a limit of the control group or the process.
pub fn check_memory(task: &str, bytes: usize, copies: usize) -> Result<(), String> {
    let needed = bytes.saturating_mul(copies);
    if needed < MIN_CHECKED_BYTES {
        return Ok(());
    }

    // The system grants more address space than it has memory, and kills the process that uses it.
    if let Some(capacity) = capacity()
        && capacity < needed
    {
        let available = format!("only {} are available", amount(capacity));
        return Err(refusal(task, needed, &available));
    }
    if !can_reserve(bytes, copies) {
        return Err(out_of_memory(task, needed));
    }
    Ok(())
}

/// Reads a user's file if it fits in memory.
///
/// # Errors
/// As [`user_file::read`] and [`check_memory`].
pub fn read_file(path: &str) -> Result<Vec<u8>, String> {
    check_file(path, 1)?;
    user_file::read(path)
}

/// Like [`read_file`], through the cache of [`user_file::bytes`], which copies the file once.
pub(crate) fn shared_file(path: &str) -> Result<Arc<[u8]>, String> {
    // A cached file needs no more memory, so the check only explains a failure.
    user_file::bytes(path).map_err(|problem| check_file(path, 2).err().unwrap_or(problem))
}

fn check_file(path: &str, copies: usize) -> Result<(), String> {
    match std::fs::metadata(path).map(|file| file.len()) {
        Ok(size @ ..=user_file::LARGEST) => check_memory("reading the file", size as usize, copies),
        _ => Ok(()),
    }
}

/// Describes an allocation of `needed` bytes that failed.
pub(crate) fn out_of_memory(task: &str, needed: usize) -> String {
    refusal(task, needed, "less is available")
}

fn refusal(task: &str, needed: usize, available: &str) -> String {
    format!(
        "{task} needs about {} of memory, but {available}; use a subset, or allow more memory \
         (`ulimit -v`, or Slurm's `--mem`)",
        amount(needed)
    )
}

fn can_reserve(bytes: usize, copies: usize) -> bool {
    let mut blocks = vec![Vec::<u8>::new(); copies];
    // Without `black_box`, the compiler may remove allocations that are never used.
    blocks
        .iter_mut()
        .map(black_box)
        .all(|block| block.try_reserve_exact(bytes).is_ok())
}

/// Returns the smallest of the machine's memory and the limits of the control groups, on Linux.
fn capacity() -> Option<usize> {
    let machine = machine_bytes(&read_to_string("/proc/meminfo").ok()?);
    let groups = read_to_string("/proc/self/cgroup").unwrap_or_default();
    let group = group_limit(&groups, Path::new("/sys/fs/cgroup"));
    machine.into_iter().chain(group).min()
}

/// Adds up the memory and the swap space in the text of `/proc/meminfo`.
fn machine_bytes(meminfo: &str) -> Option<usize> {
    let kibibytes = |key: &str| {
        let line = meminfo.lines().find_map(|line| line.strip_prefix(key))?;
        line.split_whitespace().next()?.parse::<usize>().ok()
    };
    let total = kibibytes("MemTotal:")? + kibibytes("SwapTotal:").unwrap_or_default();
    Some(total.saturating_mul(1024))
}

/// Returns the lowest memory limit of the listed control groups (version 1 or 2) and their ancestors.
fn group_limit(groups: &str, mount: &Path) -> Option<usize> {
    groups
        .lines()
        .filter_map(|line| hierarchy_limit(line, mount))
        .min()
}

/// Returns the lowest limit for one line of `/proc/self/cgroup`, which is `ID:CONTROLLERS:/PATH`.
fn hierarchy_limit(line: &str, mount: &Path) -> Option<usize> {
    let (controllers, group) = line.split_once(':')?.1.split_once(":/")?;
    let file = match controllers {
        "" => "memory.max",
        "memory" => "memory.limit_in_bytes",
        _ => return None,
    };

    Path::new(group)
        .ancestors()
        .map(|group| mount.join(controllers).join(group).join(file))
        .filter_map(|file| read_to_string(file).ok()?.trim().parse().ok())
        .min()
}

fn amount(bytes: usize) -> String {
    if bytes < 1_000_000_000 {
        format!("{} MB", bytes.div_ceil(1_000_000))
    } else {
        format!("{:.1} GB", bytes as f64 / 1e9)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_impossible_amount_is_refused_with_its_size() {
        assert_eq!(check_memory("it", 8 << 20, 2), Ok(()));
        assert!(!can_reserve(1 << 60, 1));
        let refused = check_memory("it", 1_000_000_000_000_000, 3).expect_err("3 PB");
        assert!(refused.starts_with("it needs about 3000000.0 GB of memory"));
    }

    #[test]
    fn the_limits_of_the_machine_and_its_groups_are_read() {
        let meminfo = "MemTotal:  3 kB\nMemFree: 1 kB\nSwapTotal: 2 kB\n";
        assert_eq!(machine_bytes(meminfo), Some(5120));
        let mount = tempfile::tempdir().expect("a folder");
        for (file, limit) in [
            ("job/step/memory.max", "max\n"),
            ("job/memory.max", "700\n"),
            ("memory/old/memory.limit_in_bytes", "900\n"),
        ] {
            let path = mount.path().join(file);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
            std::fs::write(path, limit).expect("a file");
        }
        let limit = |groups| group_limit(groups, mount.path());
        assert_eq!(limit("0::/job/step\n"), Some(700));
        assert_eq!(limit("4:memory:/old\n1:cpu:/job\n0::/\n"), Some(900));
        assert_eq!(limit("0::/\n"), None);
    }
}
