//! The `sbatch` scripts and options of a plan's two jobs.

use std::path::{Path, PathBuf};

use harness_core::shell::quoted;

use super::options::take_option;

/// The script and options of one `sbatch` call.
pub(super) struct Job {
    /// Passed on the command line, because variables such as `SBATCH_PARTITION` override options in the script.
    pub(super) options: Vec<String>,
    pub(super) script: String,
}

impl Job {
    /// Returns the call as shell text.
    fn shell_command(&self, extra_options: &str) -> String {
        let options: Vec<String> = self.options.iter().map(|option| quoted(option)).collect();
        let options = options.join(" \\\n  ");
        format!(
            "sbatch --parsable {extra_options}\\\n  {options} <<'END'\n{}END\n",
            self.script
        )
    }
}

/// The settings of both jobs.
pub(super) struct JobSettings<'a> {
    pub(super) program: PathBuf,
    /// The project; `None` for an installed program without one.
    pub(super) root: Option<PathBuf>,
    pub(super) store: &'a Path,
    pub(super) plan: &'a Path,
    pub(super) shards: usize,
    /// The number of CPUs per task, if the user set one.
    pub(super) cpus: Option<u32>,
    /// Whether each task keeps its results on its node until it ends.
    pub(super) local_store: bool,
    /// The user's options of `sbatch`.
    pub(super) options: &'a [String],
}

impl JobSettings<'_> {
    /// Returns the array job, with one task per shard. The script uses `exec`, so that the program
    /// receives the signal that Slurm sends before the time limit.
    pub(super) fn array(&self) -> Job {
        let shards = self.shards;
        let defaults = [
            format!("--array=1-{shards}"),
            "--requeue".to_owned(),
            "--signal=B:TERM@60".to_owned(),
        ];
        let cpus = self.cpus.map(|count| format!("--cpus-per-task={count}"));
        let options = defaults
            .into_iter()
            .chain(cpus)
            .chain(self.options.iter().cloned());

        let local = if self.local_store {
            " --local-store"
        } else {
            ""
        };
        // Slurm may allocate more CPUs than were requested, such as a whole node.
        let jobs = self.cpus.map_or_else(
            || "\"${SLURM_CPUS_ON_NODE:-1}\"".to_owned(),
            |count| count.to_string(),
        );
        let shard = format!(" --shard \"$SLURM_ARRAY_TASK_ID/{shards}\" --jobs {jobs}{local}");

        self.job("%a", options, "work", &shard)
    }

    /// Returns the job that writes the reports.
    pub(super) fn merge(&self) -> Job {
        let (options, _) = take_option(self.options, 'a', "array");
        self.job("merge", options.into_iter(), "merge", "")
    }

    /// Returns a shell script that submits both jobs.
    pub(super) fn shell_script(&self) -> String {
        let array = self.array().shell_command("");
        let merge = self
            .merge()
            .shell_command("--dependency=\"afterany:${array:?$printed}\" ");
        // A site's wrapper may print other lines beside the job's number.
        let number = r#"printf '%s\n' "$printed" | sed -nE 's/^(Submitted batch job )?([0-9]+)(;[^ ]*| on cluster .*)?$/\2/p' | tail -n 1"#;
        format!("set -e\nprinted=$({array})\narray=$({number})\nunset SBATCH_ARRAY_INX\n{merge}")
    }

    /// Builds a job that runs `subcommand` with the further arguments `rest`. `log` tags its log
    /// file.
    fn job(
        &self,
        log: &str,
        options: impl Iterator<Item = String>,
        subcommand: &str,
        rest: &str,
    ) -> Job {
        let log = format!("--output={}", self.log(log));
        let defaults = [log, "--open-mode=append".to_owned()].into_iter();
        // Last, so that it overrides a name in the user's options.
        let name = format!("--job-name={}", job_name(self.plan));

        let root = match &self.root {
            Some(root) => format!(" --root {}", quote_path(root)),
            None => String::new(),
        };
        let script = format!(
            "#!/bin/sh\nexec {} {subcommand}{root} --store {} --plan {}{rest}\n",
            quote_path(&self.program),
            quote_path(self.store),
            quote_path(self.plan)
        );
        Job {
            options: defaults.chain(options).chain([name]).collect(),
            script,
        }
    }

    /// Returns the path pattern of a log; `%a` stands for the task's number.
    fn log(&self, number: &str) -> String {
        let path = self.plan.with_extension("").display().to_string();
        if path.contains('\\') {
            // Slurm expands no `%` in a pattern with a backslash, so all tasks share one log.
            return format!("{}.{number}.log", path.replace('\\', r"\\"));
        }
        format!("{}.{number}.log", path.replace('%', "%%"))
    }
}

fn quote_path(path: &Path) -> String {
    quoted(&path.display().to_string())
}

/// Returns the name of a plan's jobs, by which `status` finds them.
pub(super) fn job_name(plan: &Path) -> String {
    let digest = plan.file_stem().unwrap_or_default().to_string_lossy();
    format!("reproduce-{digest}")
}
