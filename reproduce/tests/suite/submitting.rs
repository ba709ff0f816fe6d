//! Tests of the calls that `submit` makes to Slurm, which is mocked by shell scripts. `reproduce/tests/slurm/run`
//! uses a real one.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use crate::world::{World, copy_program, script};

const SUBMIT: [&str; 7] = [
    "submit",
    "slurm",
    "sgd-max-margin/rates",
    "--size",
    "smoke",
    "--shards",
    "3",
];

/// A test project with a cluster called `near`, whose `sbatch` records its calls.
struct Cluster {
    world: World,
    programs: PathBuf,
}

impl Cluster {
    fn new() -> Self {
        let world = World::new();
        let programs = world.path().join("slurm");
        fs::create_dir(&programs).expect("a new folder");
        let cluster = Self { world, programs };
        cluster.program("sbatch", "(echo \"$*\"; cat) >>calls; echo 7");
        cluster.program(
            "scontrol",
            "printf 'ClusterName = near\\nMaxArraySize = 1001\\n'",
        );
        cluster
    }

    fn program(&self, name: &str, deed: &str) {
        script(&self.programs, name, deed);
    }

    /// Makes `squeue` list one task if its arguments after the state filter match this pattern.
    fn waiting(&self, arguments: &str) {
        let task = "${all##*--name=}|7_1|PENDING|0:00|(Priority)";
        let deed = format!(
            "all=\"$*\"\ncase \"$SQUEUE_STATES $all\" in {arguments}) echo \"{task}\";; esac"
        );
        self.program("squeue", &deed);
    }

    fn path(&self) -> String {
        format!("{}:/usr/bin:/bin", self.programs.display())
    }

    fn run(&self, arguments: &[&str]) -> Output {
        let mut command = self.world.command(arguments);
        command
            .env("PATH", self.path())
            .env("SQUEUE_STATES", "RUNNING");
        command.output().expect("the binary starts")
    }

    fn submit(&self, more: &[&str]) -> String {
        let output = self.run(&[&SUBMIT[..], more].concat());
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{errors}");
        String::from_utf8(output.stdout).expect("UTF-8")
    }

    /// Returns the arguments of both `sbatch` calls, and their input.
    fn calls(&self) -> ([String; 2], String) {
        let text = fs::read_to_string(self.world.path().join("calls")).expect("two calls");
        let calls = text.lines().filter(|line| line.starts_with("--parsable"));
        let calls: Vec<String> = calls.map(str::to_owned).collect();
        (calls.try_into().expect("two calls"), text)
    }

    fn plans(&self) -> usize {
        let files = fs::read_dir(self.world.path().join("runs/shards"));
        let files = files.into_iter().flatten().flatten();
        let paths = files.map(|entry| entry.path());
        paths
            .filter(|path| path.extension() == Some("plan".as_ref()))
            .count()
    }
}

#[test]
fn options_hold_on_the_command_line_and_an_array_is_for_the_shards() {
    let cluster = Cluster::new();
    cluster.submit(&["--", "-p", "long", "-a", "1-3%2", "--job-name=mine"]);
    let ([array, merge], text) = cluster.calls();
    assert!(!text.contains("#SBATCH"), "{text}");
    assert!(
        array.contains(" --array=1-3 ") && array.contains(" -a 1-3%2 "),
        "{array}"
    );
    assert!(merge.contains("--dependency=afterany:7"), "{merge}");
    assert!(!merge.contains("1-3") && !merge.contains(" -a"), "{merge}");
    for call in [array, merge] {
        assert!(call.contains(" -p long "), "{call}");
        let (_, name) = call.rsplit_once("--job-name=").expect("a name");
        assert!(
            name.starts_with("reproduce-"),
            "the last name holds: {call}"
        );
    }
}

#[test]
fn a_banner_is_not_taken_for_the_answer_of_slurm() {
    for answer in ["4711", "4711;far\\nGoodbye", "Submitted batch job 4711"] {
        let cluster = Cluster::new();
        let banner = format!("printf 'Welcome to cluster 3\\n2024\\nQuota...OK\\n{answer}\\n'");
        cluster.program("sbatch", &format!("(echo \"$*\"; cat) >>calls; {banner}"));
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", &cluster.submit(&["--plan"])]);
        shell.env("PATH", cluster.path());
        let output = shell.current_dir(cluster.world.path()).output();
        assert!(output.expect("a shell").status.success());
        assert!(cluster.calls().0[1].contains("=afterany:4711 "));
        fs::remove_file(cluster.world.path().join("calls")).expect("removed");
        cluster.submit(&[]);
        assert!(cluster.calls().0[1].ends_with("=afterany:4711"));
        cluster.program("squeue", "echo '| Down | for | maintenance |'");
        let status = cluster.run(&["status"]);
        assert!(!String::from_utf8_lossy(&status.stdout).contains("maintenance"));
    }
}

#[test]
fn the_output_of_sbatch_is_shown_if_it_names_no_job() {
    for (code, problem) in [(1, "rejected the job"), (0, "whether the job is queued")] {
        let cluster = Cluster::new();
        cluster.program("sbatch", &format!("echo 'No allocation'; exit {code}"));
        let errors = String::from_utf8(cluster.run(&SUBMIT).stderr).expect("UTF-8");
        assert!(
            errors.contains(problem) && errors.contains("No allocation"),
            "{errors}"
        );
    }
}

#[test]
fn more_shards_than_an_array_has_tasks_are_refused_with_the_limit() {
    let cluster = Cluster::new();
    cluster.program(
        "scontrol",
        "printf 'ClusterName = near\\nMaxArraySize = 3\\n'",
    );
    let refused = cluster.run(&SUBMIT);
    let errors = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(refused.status.code(), Some(2), "{errors}");
    assert!(
        errors.contains("at most 2 tasks") && errors.contains("MaxArraySize = 3"),
        "{errors}"
    );
    assert_eq!(cluster.plans(), 0);
    cluster.submit(&["--", "--array=1-2"]);
}

#[test]
fn jobs_are_looked_for_on_the_cluster_that_has_them() {
    let cluster = Cluster::new();
    cluster.program("sbatch", "(echo \"$*\"; cat) >>calls; echo '7;far'");
    // The task is visible only on that cluster, and only if no filter hides it.
    cluster.waiting("' '*--clusters=far*");
    let told = cluster.submit(&["--", "-M", "far,farther"]);
    assert!(told.contains("squeue --clusters=far --jobs=7,7"), "{told}");
    let ([_, merge], _) = cluster.calls();
    assert!(
        merge.ends_with("--clusters=far --dependency=afterany:7"),
        "{merge}"
    );
    let status = cluster.run(&["status"]).stdout;
    assert!(String::from_utf8_lossy(&status).starts_with("7_1  PENDING"));
    cluster.run(&["clean", "--stale"]);
    assert_eq!(cluster.plans(), 1, "its jobs wait");
}

#[test]
fn a_job_on_the_current_cluster_is_found_without_its_name() {
    let cluster = Cluster::new();
    cluster.submit(&[]);
    cluster.waiting("' --noheader --all '*%R' '--name=*");
    cluster.run(&["clean", "--stale"]);
    assert_eq!(cluster.plans(), 1, "its jobs wait");
    // Seen from another cluster that shares the folder.
    cluster.program("scontrol", "echo 'ClusterName = other'");
    cluster.program("squeue", "case \"$*\" in *--clusters=near*) exit 1;; esac");
    cluster.run(&["clean", "--stale"]);
    assert_eq!(cluster.plans(), 1, "`near` does not answer");
}

#[test]
fn the_printed_script_submits_the_same() {
    let cluster = Cluster::new();
    cluster.submit(&["--", "--comment=it's mine", "--array", "1-3%1"]);
    let (calls, submitted) = cluster.calls();
    fs::remove_file(cluster.world.path().join("calls")).expect("removed");
    let printed = cluster.submit(&["--plan", "--", "--comment=it's mine", "--array", "1-3%1"]);
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &printed]).env("PATH", cluster.path());
    let output = shell.current_dir(cluster.world.path()).output();
    assert!(output.expect("a shell").status.success(), "{printed}");
    let (by_hand, text) = cluster.calls();
    let words = |call: &str| {
        let mut words: Vec<String> = call.split(' ').map(str::to_owned).collect();
        words.sort();
        words
    };
    assert_eq!(
        calls.map(|call| words(&call)),
        by_hand.map(|call| words(&call))
    );
    let scripts = |text: &str| {
        text.lines()
            .filter(|line| line.starts_with("exec "))
            .count()
    };
    assert_eq!([scripts(&submitted), scripts(&text)], [2, 2]);
}

#[test]
fn slurm_replaces_nothing_in_the_path_of_a_log() {
    let world = World::new();
    let printed = |store: &str| {
        let store = ["--store", store, "--plan"];
        world.succeed(&[&SUBMIT[..], &store].concat())
    };
    let percent = printed("run%a");
    assert!(
        percent.contains("/run%%a/shards/") && percent.contains(".%a.log"),
        "{percent}"
    );
    assert!(
        percent.contains("/run%a/shards/"),
        "the plan itself: {percent}"
    );
    let backslash = printed("run\\%a");
    assert!(backslash.contains("/run\\\\%a/shards/"), "{backslash}");
}

#[test]
fn a_program_that_is_built_anew_meanwhile_is_called_by_its_name() {
    let world = World::new();
    let program = world.path().join("program");
    let put = || copy_program(&program);
    put();
    let mut command = Command::new(&program);
    command.args(SUBMIT).arg("--plan").current_dir(world.path());
    let child = command.stdout(std::process::Stdio::piped()).spawn();
    fs::remove_file(&program).expect("removed");
    put();
    let output = child.expect("it starts").wait_with_output();
    let printed = String::from_utf8(output.expect("it ends").stdout).expect("UTF-8");
    let call = format!("exec {} work ", program.display());
    assert!(printed.contains(&call), "{printed}");
}
