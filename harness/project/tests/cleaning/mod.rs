//! `clean --stale` on a paper that has no results yet.

use std::fs;

use harness_core::seeds::ROOT_SEED;
use harness_project::Size;
use harness_scheduler::Work;

use super::{config, open};

/// Returns a snapshot without state, for a key in hexadecimal.
fn snapshot(key: &str) -> Vec<u8> {
    let key = blake3::Hash::from_hex(key).expect("32 bytes");
    let checksum = blake3::hash(key.as_bytes());
    [&b"snapshot"[..], key.as_bytes(), checksum.as_bytes()].concat()
}

#[test]
fn the_snapshot_of_a_first_cell_is_kept_and_a_stale_one_is_removed() {
    let (_folder, project) = open(3, config());
    let loaded = project.load_one("my-paper").expect("a paper");
    let engine = project.engine(project.store(), project.datasets());
    let work = Work::whole(&loaded.paper, &loaded.manifest, Size::Quick, ROOT_SEED);
    let plan = engine.expect("a store").plan([work]).expect("a plan");
    let keys = [plan.jobs()[0].key.to_string(), "0".repeat(64)];
    let snapshots = project.store().join("snapshots");
    fs::create_dir_all(&snapshots).expect("a folder");
    for key in &keys {
        fs::write(snapshots.join(key), snapshot(key)).expect("written");
    }

    let cleanup = project.clean(true, |_| Ok(0)).expect("it cleans");
    assert_eq!(cleanup.store.snapshots, 1);
    assert_eq!(keys.map(|key| snapshots.join(key).exists()), [true, false]);
}
