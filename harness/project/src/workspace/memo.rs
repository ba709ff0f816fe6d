//! Keeps answers that are costly to compute for as long as a project is open.

use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// One value of each type. The module that computes an answer defines its type, so the project need not know it.
#[derive(Debug, Default)]
pub(crate) struct Memos(Mutex<BTreeMap<TypeId, Box<dyn Any + Send>>>);

impl Memos {
    /// Calls `access` with the value of its type, which starts as the default. All values are locked meanwhile.
    pub(crate) fn with<T: Any + Default + Send, R>(&self, access: impl FnOnce(&mut T) -> R) -> R {
        let mut memos = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let memo = memos
            .entry(TypeId::of::<T>())
            .or_insert_with(|| Box::new(T::default()));
        access(memo.downcast_mut().expect("the key is the value's type"))
    }
}
