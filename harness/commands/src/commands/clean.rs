//! `reproduce clean`: deletes cached results.

use anyhow::Result;
use harness_cluster::clean_shards;
use harness_scheduler::Cleaned;
use serde_json::json;

use crate::exit::Status;
use crate::session::Session;

/// Deletes all results, the stale ones or those of some papers, and prints the counts.
pub(crate) fn clean(session: &Session, papers: &[String], stale: bool) -> Result<Status> {
    let cleanup = match papers {
        [] => session.project()?.clean(stale, clean_shards)?,
        _ => session.project()?.clean_papers(papers)?,
    };
    let Cleaned {
        kept,
        removed,
        snapshots: checkpoints,
        bytes,
        in_use,
        foreign: owned_by_others,
    } = cleanup.store;
    let shards = cleanup.shards;
    let runs = cleanup.script_runs;

    // `in_use` and `foreign` count segments (files of results); `shards` counts cluster job files.
    let value = json!({
        "schema": 1, "kept": kept, "removed": removed, "snapshots": checkpoints, "bytes": bytes,
        "in_use": in_use, "foreign": owned_by_others, "shards": shards, "script_runs": runs,
    });

    let removed = match (runs, checkpoints) {
        (0, _) => format!("{removed} results and {checkpoints} checkpoints"),
        (_, 0) => {
            format!("{removed} results and {runs} runs of scripts with their logs and checkpoints")
        }
        _ => format!(
            "{removed} results, {checkpoints} checkpoints and {runs} runs of scripts with all their files"
        ),
    };
    let mut lines = vec![format!(
        "{kept} results kept, {removed} removed, {bytes} bytes freed"
    )];
    if let Some((folder, size_before, size_after)) = cleanup.cache {
        let [size_before, size_after] = [size_before, size_after].map(|bytes| bytes as f64 / 1e6);
        lines.push(format!(
            "{}: {size_before:.1} MB before, {size_after:.1} MB now",
            folder.display()
        ));
    }
    if shards > 0 {
        lines.push(format!("{shards} files of submitted runs removed"));
    }
    for (count, reason) in [
        (in_use, "are in use by another process"),
        (owned_by_others, "belong to another user or program"),
    ] {
        if count > 0 {
            lines.push(format!("{count} segments {reason} and were left alone"));
        }
    }

    session.print_result(&value, &lines.join("\n"))?;
    Ok(Status::Success)
}
