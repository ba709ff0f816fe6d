//! An entry's process, with timeouts and interruption.

use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use harness_cell::CellError;
use kit_process::{Group, cannot_start, prepared as reproducible_command, without_spawning};
use kit_tracker::{Mentions, Observed, Observer, Scope};

use super::frame::{Channel, Kind};
use super::inputs::Import;
use super::{Declaration, Launch, Traits};

/// The interval at which a waiting cell checks for an interruption.
const POLL: Duration = Duration::from_millis(50);

/// The time allowed for a failing process to report its error and exit.
const GRACE: Duration = Duration::from_secs(2);

/// The Python runtime in import order. The first module also runs as a script, and installs them all.
const MODULES: &[(&str, &str)] = &[
    ("__init__", include_str!("../../runtime/_race/__init__.py")),
    ("frames", include_str!("../../runtime/_race/frames.py")),
    ("errors", include_str!("../../runtime/_race/errors.py")),
    ("seeding", include_str!("../../runtime/_race/seeding.py")),
    ("sources", include_str!("../../runtime/_race/sources.py")),
    ("problems", include_str!("../../runtime/_race/problems.py")),
    (
        "schedulers",
        include_str!("../../runtime/_race/schedulers.py"),
    ),
    ("stepping", include_str!("../../runtime/_race/stepping.py")),
    (
        "prescriptions",
        include_str!("../../runtime/_race/prescriptions.py"),
    ),
    ("ranges", include_str!("../../runtime/_race/ranges.py")),
    ("trials", include_str!("../../runtime/_race/trials.py")),
    ("classes", include_str!("../../runtime/_race/classes.py")),
    ("batches", include_str!("../../runtime/_race/batches.py")),
    ("layers", include_str!("../../runtime/_race/layers.py")),
    (
        "measuring",
        include_str!("../../runtime/_race/measuring.py"),
    ),
    ("workload", include_str!("../../runtime/_race/workload.py")),
    ("recipes", include_str!("../../runtime/_race/recipes.py")),
    (
        "inspecting",
        include_str!("../../runtime/_race/inspecting.py"),
    ),
    (
        "declaring",
        include_str!("../../runtime/_race/declaring.py"),
    ),
    ("loading", include_str!("../../runtime/_race/loading.py")),
    ("workers", include_str!("../../runtime/_race/workers.py")),
    ("runs", include_str!("../../runtime/_race/runs.py")),
];

/// Returns an error if the race is being interrupted.
pub type CheckStop<'a> = &'a dyn Fn() -> Result<(), CellError>;

/// Returns the race's end of a new connection, and the entry's.
fn socket_pair(write_timeout: Duration) -> io::Result<(UnixStream, OwnedFd)> {
    let (ours, theirs) = without_spawning(UnixStream::pair)?;
    ours.set_read_timeout(Some(POLL))?;
    ours.set_write_timeout(Some(write_timeout))?;
    Ok((ours, theirs.into()))
}

/// Creates the observer of a Python entry that runs in the real path `here`.
fn observe(launch: &Launch, here: &Path) -> io::Result<Observer> {
    let mut mentions = Mentions::default();
    let mut bases = vec![here.to_owned()];
    if let Some(file) = launch.path().and_then(|it| it.canonicalize().ok()) {
        mentions.add_file(&file);
        bases.extend(file.parent().map(Path::to_owned));
    }
    // The harness itself reads its cache and its reports.
    let reports = here.join("reports");
    let is_output = move |path: &Path| path.join("segments").is_dir() || path == reports;
    let scope = Scope::new(here, bases, is_output, |_, _| Ok(()));
    scope.add(mentions)?;
    Observer::in_place(Arc::new(scope))
}

/// A running entry. Dropping it kills its process group.
#[derive(Debug)]
pub(super) struct Process {
    pub(super) channel: Channel<UnixStream>,
    group: Group,
    /// `None` for a compiled entry.
    observer: Option<Observer>,
    pub(super) import: Arc<Import>,
    /// What its runs have observed, until an entry's ledger takes it.
    pub(super) pending: Observed,
}

impl Process {
    /// Starts the program and reads its declaration.
    pub(super) fn start(
        launch: &Launch,
        check_stop: CheckStop<'_>,
    ) -> Result<(Self, Declaration, Traits), CellError> {
        let failed =
            |problem: String| CellError::Bug(format!("{}: {problem}", launch.file.display()));
        let mut process = Self::spawn(launch).map_err(failed)?;
        if launch.is_python() {
            let sources = serde_json::json!(MODULES).to_string();
            // If the interpreter has exited, waiting for its reply gives the better message.
            drop(process.channel.send(Kind::Message, 0.0, sources.as_bytes()));
        }

        process.receive(launch, launch.start_timeout(), check_stop)?;
        let frame = process.channel.frame();
        if frame.kind == Kind::Hello
            && let Ok(mut declaration) = serde_json::from_slice(frame.payload)
        {
            let traits = serde_json::from_slice(frame.payload).unwrap_or_default();
            process.import = Arc::new(Import::new(process.new_events(), &mut declaration, &traits));
            // A path may have been built for output, so its file does not enter the id.
            let observed = &process.import.observed;
            for file in observed.of("built").filter(|it| !observed.has_read(it)) {
                process.pending.add("built", file.clone());
            }
            return Ok((process, declaration, traits));
        }
        Err(failed(
            "not an entry; expected a Python file, or a program that calls `serve`".into(),
        ))
    }

    /// Returns what the program has observed since the last call.
    pub(super) fn new_events(&mut self) -> Observed {
        self.observer
            .as_mut()
            .map(Observer::read_new)
            .unwrap_or_default()
    }

    /// Adds what compiled code has read at the paths that the entry mentions. This never enters an id, because a watch
    /// also sees other processes.
    pub(super) fn add_watched(&mut self, observed: &mut Observed) {
        if let Some(observer) = &mut self.observer {
            observed.add_accesses(observer.read_watched());
        }
    }

    fn spawn(launch: &Launch) -> Result<Self, String> {
        match launch.path().map(Path::metadata) {
            Some(Ok(metadata)) if !metadata.is_file() => return Err("not a regular file".into()),
            Some(Err(error)) if launch.is_python() => return Err(error.to_string()),
            Some(Err(error)) => {
                return Err(format!("{error}; a PyTorch class is written MODULE:CLASS"));
            }
            _ => {}
        }

        let here = Path::new(".");
        let program = if launch.is_python() {
            launch.python.clone()
        } else {
            here.join(&launch.file)
        };
        let program = [program.to_string_lossy().into_owned()];
        let mut command = reproducible_command(&program, here);
        let mut observer = None;
        if launch.is_python() {
            let hook = here.canonicalize().and_then(|here| observe(launch, &here));
            let hook = hook.map_err(|error| {
                format!("cannot make a temporary folder ({error}); set `TMPDIR` to another")
            })?;
            command.env("REPRODUCE_HOOK", observer.insert(hook).folder());

            let role = if launch.is_problem {
                "problem"
            } else {
                "method"
            };
            command.args(["-c", MODULES[0].1, role]).arg(&launch.file);
        }

        let (ours, theirs) = socket_pair(launch.timeout).map_err(|error| error.to_string())?;
        // The socket is the child's standard input, which leaves printing harmless.
        command.stdin(theirs).stdout(io::stderr());

        let group = Group::start(&mut command).map_err(|error| {
            let remedy = if launch.is_python() {
                "choose an interpreter with `--python`"
            } else {
                "an entry is a Python file ending in `.py`, or an executable"
            };
            format!("{}; {remedy}", cannot_start(&program, here, &error))
        })?;
        Ok(Self {
            channel: Channel::new(ours),
            group,
            observer,
            import: Arc::default(),
            pending: Observed::default(),
        })
    }

    /// Waits for the next frame. An `Error` frame, a timeout or a closed socket becomes a message.
    pub(super) fn receive(
        &mut self,
        launch: &Launch,
        timeout: Duration,
        check_stop: CheckStop<'_>,
    ) -> Result<(), CellError> {
        if let Err(error) = self.wait(timeout, check_stop)? {
            return Err(CellError::Bug(self.diagnose(launch, timeout, &error)));
        }
        self.reported_error().map_or(Ok(()), Err)
    }

    /// Explains a failed read or write.
    pub(super) fn diagnose(
        &mut self,
        launch: &Launch,
        timeout: Duration,
        error: &io::Error,
    ) -> String {
        let file = launch.file.display();
        match error.kind() {
            ErrorKind::WouldBlock => {
                // The Python runtime answers the signal with the current file and line.
                self.group.send_user_signal();
                let location = self.final_error().unwrap_or_else(|| file.to_string());
                let seconds = timeout.as_secs_f64();
                format!(
                    "{location}: no response for {seconds} s; fix the hang, or raise `--timeout`"
                )
            }
            ErrorKind::InvalidData => format!("{file}: {error}"),
            _ => self
                .final_error()
                .unwrap_or_else(|| match self.group.wait(GRACE) {
                    Some(status) => format!("{file}: the program ended unexpectedly ({status})"),
                    None => format!("{file}: the program closed its connection to the race"),
                }),
        }
    }

    /// Polls for a frame. Counting polls and not the clock means that suspension is not a timeout.
    pub(super) fn wait(
        &mut self,
        timeout: Duration,
        check_stop: CheckStop<'_>,
    ) -> Result<io::Result<()>, CellError> {
        for _ in 0..timeout.as_millis().div_ceil(POLL.as_millis()) {
            check_stop()?;
            match self.channel.receive() {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => return Ok(result),
            }
        }
        Ok(Err(ErrorKind::WouldBlock.into()))
    }

    fn final_error(&mut self) -> Option<String> {
        self.wait(GRACE, &|| Ok(())).ok()?.ok()?;
        self.reported_error().map(|error| error.to_string())
    }

    /// Returns the error that the current frame reports, if any, without terminal control codes.
    fn reported_error(&self) -> Option<CellError> {
        let frame = self.channel.frame();
        if frame.kind != Kind::Error {
            return None;
        }

        let is_control = |c: char| c.is_control() && c != '\n';
        let text = String::from_utf8_lossy(frame.payload).replace(is_control, " ");
        Some(if frame.argument > 0.0 {
            CellError::Numerical(text)
        } else {
            CellError::Bug(text)
        })
    }
}
