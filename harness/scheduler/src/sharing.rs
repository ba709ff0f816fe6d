//! Caches the set-ups that cells share, each until the last cell that needs it finishes.

use std::any::Any;
use std::cell::Cell as MutableCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use harness_core::CellError;
use harness_core::setup::{Made, SetupKey, Sharing};

use crate::clock;
use crate::parallel::lock;
use crate::plan::{Job, Point};
use crate::run_cell::catch;

/// The cache capacity in bytes. A value that does not fit is rebuilt by each cell that needs it.
const MAX_BYTES: usize = 2 << 30;

type Value = Arc<dyn Any + Send + Sync>;

/// The set-up cache of one run.
#[derive(Debug, Default)]
pub(crate) struct Setups {
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    entries: BTreeMap<SetupKey, Entry>,
    bytes: usize,
}

#[derive(Debug, Default)]
struct Entry {
    users: usize,
    /// Filled by the first cell that needs the value, while the others wait.
    slot: Arc<OnceLock<Result<Value, CellError>>>,
    bytes: usize,
    too_large: bool,
}

impl Setups {
    /// Registers a cell as a user of each set-up that it may request.
    pub(crate) fn register(&self, job: &Job, point: &Point<'_>) {
        let mut cache = lock(&self.cache);
        for key in point.setup_keys(job) {
            cache.entries.entry(key).or_default().users += 1;
        }
    }

    /// Returns a cell's handle to the cache. Dropping it releases the cell's set-ups.
    pub(crate) fn of_cell<'a>(&'a self, job: &Job, point: &Point<'_>) -> CellSetups<'a> {
        CellSetups {
            setups: self,
            keys: point.setup_keys(job).collect(),
            waited: MutableCell::new(Duration::ZERO),
        }
    }

    /// Returns the slot for a key's value, or `None` if the value is not to be cached.
    fn slot(&self, key: &SetupKey) -> Option<Arc<OnceLock<Result<Value, CellError>>>> {
        let cache = lock(&self.cache);
        let entry = cache.entries.get(key).filter(|entry| !entry.too_large)?;
        Some(Arc::clone(&entry.slot))
    }

    /// Charges a new value to the capacity, or evicts it if it does not fit.
    fn charge(&self, key: &SetupKey, bytes: usize) {
        let mut cache = lock(&self.cache);
        let fits = bytes <= MAX_BYTES.saturating_sub(cache.bytes);
        let Some(entry) = cache.entries.get_mut(key) else {
            return;
        };

        if fits {
            entry.bytes = bytes;
            cache.bytes += bytes;
        } else {
            entry.too_large = true;
            entry.slot = Arc::default();
        }
    }
}

/// One cell's handle to the set-up cache.
pub(crate) struct CellSetups<'a> {
    setups: &'a Setups,
    keys: Vec<SetupKey>,
    /// The time spent waiting for other cells to build values.
    waited: MutableCell<Duration>,
}

impl CellSetups<'_> {
    pub(crate) fn waited(&self) -> Duration {
        self.waited.get()
    }
}

impl Sharing for CellSetups<'_> {
    fn get(
        &self,
        key: SetupKey,
        make: &mut dyn FnMut() -> Result<Made, CellError>,
    ) -> Result<Value, CellError> {
        let begin = clock::now();
        let Some(slot) = self.setups.slot(&key) else {
            return make().map(|(value, _)| value);
        };

        let mut is_builder = false;
        let value = slot.get_or_init(|| {
            is_builder = true;
            let built = catch(make).unwrap_or_else(|panic| Err(CellError::Bug(panic)));
            let bytes = built.as_ref().map_or(0, |(_, bytes)| *bytes);
            self.setups.charge(&key, bytes);
            built.map(|(value, _)| value)
        });

        if !is_builder {
            self.waited.set(self.waited.get() + begin.elapsed());
        }
        value.clone()
    }
}

impl Drop for CellSetups<'_> {
    fn drop(&mut self) {
        let mut cache = lock(&self.setups.cache);
        for key in &self.keys {
            let Some(entry) = cache.entries.get_mut(key) else {
                continue;
            };
            entry.users = entry.users.saturating_sub(1);
            if entry.users == 0 {
                let bytes = entry.bytes;
                cache.entries.remove(key);
                cache.bytes -= bytes;
            }
        }
    }
}
