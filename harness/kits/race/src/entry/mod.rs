//! Users' methods and problems, which run in child processes.
//!
//! [`Entry::load`] starts the program once and reads its [`Declaration`]. The entry's
//! [`id`](Entry::id) ends in a digest of everything that its results depend on; as an axis value it
//! puts that digest into the cache key. Cells look the entry up by this id and open a [`Session`] for
//! each run. A Rust entry is a program that calls [`serve`].
//!
//! Messages are [`Frame`]s. Each race sends the Python side of its [`Protocol`] with a header of its own.

mod frame;
mod inputs;
mod journal;
mod launch;
mod probe;
mod process;
mod protocol;
mod serve;
mod session;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

use harness_cell::CellError;
use serde::{Deserialize, Serialize};

pub use self::frame::{Frame, Kind, MAX_PAYLOAD};
use self::inputs::{Import, RunInputs};
pub use self::journal::Journal;
pub use self::launch::Launch;
pub use self::probe::Probe;
pub use self::process::CheckStop;
use self::process::Process;
pub use self::protocol::Protocol;
pub use self::serve::{Connection, serve};
pub use self::session::{Role, RunHeader, Session};
use crate::names;
use crate::tuning::{MAX_PARAMETERS, Parameter};

/// The loaded entries. A cell receives only axis values, so it finds its entry here. Ids are
/// content digests, so two projects in one process cannot confuse their entries.
static LOADED: Mutex<Vec<Weak<Entry>>> = Mutex::new(Vec::new());

/// The metadata that a program sends at start-up.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Declaration {
    /// The race that it enters, if it names one.
    pub race: Option<String>,
    /// The hyperparameters to tune.
    pub tune: Vec<Parameter>,
    /// A problem's own budgets, in gradients or bits per parameter; empty for those of the race.
    pub budgets: Vec<u64>,
    /// The versions of Python and of the imported packages.
    pub versions: BTreeMap<String, String>,
    /// A digest of the file, the modules that it imports, and the files and variables that it reads.
    pub sources: String,
}

/// The rest of what the Python runtime sends at start-up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Traits {
    /// Whether the problem is a PyTorch model with data loaders, which trains in its own process.
    pub is_workload: bool,
    /// Whether the step size's range only marks where a narrowing search starts and ends.
    pub has_open_range: bool,
    /// Whether it is a class in whose arguments the trials found no learning rate, although it may have one.
    pub is_rate_unknown: bool,
    /// A remark for the report, such as which settings of a class are tuned; may be empty.
    pub note: String,
    /// The SHA-256 digests of its local modules, by path. A workload that loads the entry checks them.
    pub files: BTreeMap<String, String>,
    /// The installed modules that it imports. A workload imports them once for all its runs.
    pub imports: Vec<String>,
    /// Whether the workload defines its current recipe.
    pub has_recipe: bool,
    /// The name of the workload's metric, which ranks the methods in place of its loss.
    pub metric: Option<String>,
    /// Whether that metric is maximised.
    pub is_higher_better: bool,
}

/// A user's method or problem. Dropping it ends its processes.
#[derive(Debug)]
pub struct Entry {
    id: String,
    launch: Launch,
    declaration: Declaration,
    traits: Traits,
    import: Arc<Import>,
    run_inputs: Mutex<RunInputs>,
    idle: Mutex<Vec<Process>>,
    /// The first failure. Later cells fail with it at once, so a hang costs only one timeout.
    failure: OnceLock<String>,
    /// Whether a later import has declared something else than the first.
    has_changed: AtomicBool,
    numerical_error: OnceLock<String>,
    cpu_time: Mutex<Duration>,
    probe: Mutex<Weak<Probe>>,
    journal: Mutex<Option<Weak<dyn Journal>>>,
}

impl Entry {
    /// Starts a file and reads its declaration.
    ///
    /// # Errors
    /// A message for the user that names the file, and the line if it is known.
    pub fn load(launch: Launch) -> Result<Arc<Self>, String> {
        let start = || Process::start(&launch, &|| Ok(())).map_err(|error| error.to_string());
        let (mut process, mut declaration, mut traits) = start()?;
        if process.import.has_created_files() {
            // Every later import sees those files, so the declaration must cover them.
            drop(process);
            (process, declaration, traits) = start()?;
        }

        let file = launch.file.display();
        if declaration.tune.len() > MAX_PARAMETERS {
            return Err(format!(
                "{file}: at most {MAX_PARAMETERS} parameters can be tuned"
            ));
        }
        if let Some(Parameter { name, .. }) = declaration
            .tune
            .iter()
            .find(|parameter| !parameter.range.is_valid())
        {
            return Err(format!(
                "{file}: the range of `{name}` needs finite bounds with low < high, and low > 0 on a log scale"
            ));
        }

        Ok(Self::register(
            launch,
            declaration,
            traits,
            Arc::clone(&process.import),
            vec![process],
            "",
        ))
    }

    /// Returns this entry under an id that also covers the [fingerprint](Probe) of its behaviour. Its
    /// idle processes move to the new entry.
    #[must_use]
    pub fn with_fingerprint(&self, fingerprint: &str) -> Arc<Self> {
        let idle = std::mem::take(&mut *lock(&self.idle));
        Self::register(
            self.launch.clone(),
            self.declaration.clone(),
            self.traits.clone(),
            Arc::clone(&self.import),
            idle,
            fingerprint,
        )
    }

    fn register(
        launch: Launch,
        declaration: Declaration,
        traits: Traits,
        import: Arc<Import>,
        idle: Vec<Process>,
        fingerprint: &str,
    ) -> Arc<Self> {
        let class = launch.class().map(|(_, class)| class);
        let inputs = format!(
            "{:?}",
            (&declaration, class, processor_features(), fingerprint)
        );
        let digest = blake3::hash(inputs.as_bytes()).to_hex();

        let entry = Arc::new(Self {
            id: names::entry_id(&launch.slug(), &digest[..16]),
            launch,
            declaration,
            traits,
            import,
            run_inputs: Mutex::default(),
            idle: Mutex::new(idle),
            failure: OnceLock::new(),
            has_changed: AtomicBool::new(false),
            numerical_error: OnceLock::new(),
            cpu_time: Mutex::default(),
            probe: Mutex::default(),
            journal: Mutex::default(),
        });

        let mut loaded = lock(&LOADED);
        loaded.retain(|entry| entry.strong_count() > 0);
        loaded.push(Arc::downgrade(&entry));
        entry
    }

    /// Returns the most recently loaded entry with this id.
    pub fn find(id: &str) -> Option<Arc<Self>> {
        lock(&LOADED)
            .iter()
            .rev()
            .filter_map(Weak::upgrade)
            .find(|entry| entry.id == id)
    }

    /// Returns the loaded entry with this id.
    ///
    /// # Errors
    /// [`Entry::absent`] if there is none.
    pub fn require(id: &str) -> Result<Arc<Self>, CellError> {
        Self::find(id).ok_or_else(|| Self::absent(id))
    }

    /// Returns the error of a cell whose entry is not loaded.
    pub fn absent(id: &str) -> CellError {
        CellError::Bug(format!(
            "`{id}` is not loaded; pass its file to `reproduce race`"
        ))
    }

    /// Returns the axis value, `NAME+DIGEST`.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns the name: the file's stem in lower-case letters, digits and hyphens.
    pub fn name(&self) -> &str {
        names::short_name(&self.id)
    }

    /// Returns the name that users see, which keeps a class's capitals and letters outside ASCII.
    pub fn label(&self) -> String {
        self.launch.label()
    }

    /// Returns the file as the user named it.
    pub fn file(&self) -> &Path {
        &self.launch.file
    }

    /// Returns how the program is started.
    pub const fn launch(&self) -> &Launch {
        &self.launch
    }

    /// Returns what the program declared.
    pub const fn declaration(&self) -> &Declaration {
        &self.declaration
    }

    /// Returns what else the program declared.
    pub const fn traits(&self) -> &Traits {
        &self.traits
    }

    /// Returns the message of the first numerical exception, which counted as a diverged run.
    pub fn numerical_error(&self) -> Option<&str> {
        self.numerical_error.get().map(String::as_str)
    }

    /// Returns the message of the first failure, if a run has failed.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Returns the CPU time of the runs so far. Only Python entries report it.
    pub fn cpu_time(&self) -> Duration {
        *lock(&self.cpu_time)
    }
}

/// Returns the system and the features by which BLAS libraries choose their kernels, and so their rounding.
fn processor_features() -> (&'static str, &'static str, [bool; 4]) {
    #[cfg(target_arch = "x86_64")]
    let features = [
        is_x86_feature_detected!("avx"),
        is_x86_feature_detected!("avx2"),
        is_x86_feature_detected!("fma"),
        is_x86_feature_detected!("avx512f"),
    ];
    #[cfg(target_arch = "aarch64")]
    let features = [
        std::arch::is_aarch64_feature_detected!("sve"),
        std::arch::is_aarch64_feature_detected!("sve2"),
        false,
        false,
    ];
    #[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
    let features = [false; 4];
    (std::env::consts::OS, std::env::consts::ARCH, features)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
