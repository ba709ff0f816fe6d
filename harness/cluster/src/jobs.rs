//! The two jobs of a plan, as `sbatch` takes them.

use std::path::{Path, PathBuf};

use harness_project::text::quoted;

use super::options::take;

/// What one call of `sbatch` submits.
pub(super) struct Job {
    /// For the command line. In a script they would give way to variables such as
    /// `SBATCH_PARTITION`.
    pub(super) options: Vec<String>,
    pub(super) script: String,
}

impl Job {
    /// The call as a shell takes it.
    fn call(&self, more: &str) -> String {
        let options: Vec<String> = self.options.iter().map(|option| quoted(option)).collect();
        let options = options.join(" \\\n  ");
        format!(
            "sbatch --parsable {more}\\\n  {options} <<'END'\n{}END\n",
            self.script
        )
    }
}

/// What both jobs are made from.
pub(super) struct Jobs<'a> {
    pub(super) program: PathBuf,
    /// The project; `None` for an installed program without one.
    pub(super) root: Option<PathBuf>,
    pub(super) store: &'a Path,
    pub(super) plan: &'a Path,
    pub(super) shards: usize,
    /// Cells at the same time in one task, if the user says so.
    pub(super) processors: Option<u32>,
    /// Whether each task keeps its results on its node until it ends.
    pub(super) local_store: bool,
    /// The user's options of `sbatch`.
    pub(super) options: &'a [String],
}

impl Jobs<'_> {
    /// One task for each shard. The program takes the script's place, so that it hears the signal
    /// that Slurm sends before the time is up.
    pub(super) fn array(&self) -> Job {
        let shards = self.shards;
        let own = [
            format!("--array=1-{shards}"),
            "--requeue".to_owned(),
            "--signal=B:TERM@60".to_owned(),
        ];
        let processors = self
            .processors
            .map(|count| format!("--cpus-per-task={count}"));
        let options = own
            .into_iter()
            .chain(processors)
            .chain(self.options.iter().cloned());
        let local = if self.local_store {
            " --local-store"
        } else {
            ""
        };
        let shard = format!(
            " --shard \"$SLURM_ARRAY_TASK_ID/{shards}\" --jobs \"${{SLURM_CPUS_ON_NODE:-1}}\"{local}"
        );
        self.job("%a", options, "work", &shard)
    }

    /// Gathers and reports.
    pub(super) fn merge(&self) -> Job {
        let (options, _) = take(self.options, 'a', "array");
        self.job("merge", options.into_iter(), "merge", "")
    }

    /// A shell script that submits both.
    pub(super) fn shell_script(&self) -> String {
        let array = self.array().call("");
        let merge = self.merge().call("--dependency=\"afterany:${array%;*}\" ");
        format!("set -e\narray=$({array})\nunset SBATCH_ARRAY_INX\n{merge}")
    }

    fn job(&self, log: &str, options: impl Iterator<Item = String>, verb: &str, rest: &str) -> Job {
        let log = format!("--output={}", self.log(log));
        let own = [log, "--open-mode=append".to_owned()].into_iter();
        // Last, so that no other name holds.
        let name = format!("--job-name={}", job_name(self.plan));
        let word = |path: &Path| quoted(&path.display().to_string());
        let root = self.root.as_ref();
        let root = root.map_or_else(String::new, |root| format!(" --root {}", word(root)));
        let script = format!(
            "#!/bin/sh\nexec {} {verb}{root} --store {} --plan {}{rest}\n",
            word(&self.program),
            word(self.store),
            word(self.plan)
        );
        Job {
            options: own.chain(options).chain([name]).collect(),
            script,
        }
    }

    /// The pattern of a log's path; `%a` stands for the number of the task.
    fn log(&self, number: &str) -> String {
        let path = self.plan.with_extension("").display().to_string();
        if path.contains('\\') {
            // Such a pattern is a path, but for the backslashes: one log for all tasks.
            return format!("{}.{number}.log", path.replace('\\', r"\\"));
        }
        format!("{}.{number}.log", path.replace('%', "%%"))
    }
}

/// The name of both jobs of a plan, by which `status` finds them.
pub(super) fn job_name(plan: &Path) -> String {
    let digest = plan.file_stem().unwrap_or_default().to_string_lossy();
    format!("reproduce-{digest}")
}
