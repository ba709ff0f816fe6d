//! The interface through which a plug-in reads its own table of a manifest.
//!
//! A [`Plugin`] parses the table, and stores it in [`Manifest::table`]. From then on, the manifest needs no list of
//! plug-ins: its [`PluginTable`] gives its [`Properties`], its [`Columns`] and its [`Audit`]. This module also exports the parts of the
//! reader that a plug-in needs.

use std::any::Any;
use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use toml::de::{DeTable, DeValue};

pub use super::axes::{RESERVED, free_values, per_size};
pub use super::claim_rules::is_checkpoint;
pub use super::experiment::{ExperimentDraft, MAX_REPLICATES, replicates};
use super::keys::{Form, PLUGIN_TABLES};
pub use super::metrics::DIRECTIONS;
pub use super::one_line::draft::{Completion, OneLineDraft};
pub use super::paper::Draft;
pub use super::range::{is_range, values_or};
use super::reader::Problems;
pub use super::reader::{Node, Table, forbid};
pub use super::variation::varying_axes;
use crate::claims::audit::Audit;
use crate::model::{Columns, ExperimentSpec, Manifest, Properties, Rules, Target, Test, Worker};
use crate::size::Size;
use crate::value::Value;

/// The plug-ins that may read a manifest.
pub type Plugins<'a> = &'a [&'a dyn Plugin];

/// Data that a plug-in has read from outside the manifest, such as a table of results. Only that plug-in knows the type.
pub type ImportedData = dyn Any + Send + Sync;

/// The reader of one top-level table. It is called only for files that have that table, and reports problems through
/// the draft's nodes.
pub trait Plugin: Debug + Sync {
    /// Returns the table's key, which must be one of [`PLUGIN_TABLES`].
    fn key(&self) -> &'static str;

    /// Returns the table's keys.
    fn form(&self) -> &'static Form;

    /// Rewrites the table into a worker and experiments, before the rest of the file is read.
    fn expand(&self, _: &mut Draft<'_>, _: Option<&ImportedData>) {}

    /// Reads a table that refers to the file's own experiments, after them.
    fn complete(&self, _: &mut Draft<'_>) {}

    /// Returns the worker that [`Self::expand`] derives from a file, which need not be valid.
    fn worker(&self, _: Node<'_>) -> Option<Worker> {
        None
    }

    /// Adds the table to a stored manifest that is the plug-in's, but older than that table.
    fn adopt(&self, _: &mut Manifest) {}
}

/// A table that a [`Plugin`] has read. Each method defaults to what a paper needs.
pub trait PluginTable: Audit + Columns + DynTable + Send + RefUnwindSafe + UnwindSafe {
    /// Returns the key of its [`Plugin`].
    fn key(&self) -> &'static str;

    /// Returns the ways in which its manifest differs from a paper's.
    fn properties(&self) -> Properties<'_>;

    /// Translates an entry of `[targets]` into the manifest's names, or explains why it cannot have that target.
    fn adapt_target(&self, target: Target) -> Result<Target, &'static str> {
        Ok(target)
    }

    /// Reads the keys of a claim that say how its runs are scored; `None` if it has no such keys.
    fn read_rules(&self, _claim: &Table<'_>) -> Option<Arc<dyn PluginRules>> {
        None
    }

    /// Completes the test and the rules of a one-line claim, or explains why the claim is invalid.
    fn complete_one_line(
        &self,
        draft: &OneLineDraft<'_>,
        _: &mut Test,
        _: &mut Rules,
    ) -> Result<Completion, String> {
        draft.on_one_task()
    }

    /// Returns each key on which the results depend, with the [encoded](crate::encoding) text that reports digest.
    fn encoded_keys(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// Parses a value that the user has typed for an axis of these experiments. The table may record its spelling.
    fn read_value(
        &mut self,
        _: &[ExperimentSpec],
        _: Size,
        _axis: &str,
        typed: TypedValue<'_>,
    ) -> Value {
        Value::parse(typed.text())
    }
}

/// The keys of a claim that a [`PluginTable`] has read.
pub trait PluginRules: Any + Debug + Send + Sync + RefUnwindSafe + UnwindSafe {
    /// Returns whether the claim chooses among settings.
    fn tunes(&self) -> bool;

    /// Returns the metric that chooses settings, unless it is the judged one.
    fn tuning_metric(&self, judged: &str) -> Option<TuningMetric>;

    /// Returns the function that gives the difference between the two sides of one task.
    fn difference(&self) -> fn(f64, f64) -> f64;

    /// Returns whether other rules have the same type and value.
    fn equals(&self, other: &dyn PluginRules) -> bool;
}

/// A metric that chooses the settings of a claim on another one.
#[derive(Clone, Debug)]
pub struct TuningMetric {
    /// Its name in the manifest.
    pub name: String,
    /// The user's name for it.
    pub column: String,
    /// Whether it is the scalar of a target.
    pub is_target: bool,
}

impl dyn PluginRules {
    /// Returns the rules if they have this type.
    pub fn get<T: PluginRules>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref()
    }
}

impl PartialEq for dyn PluginRules {
    fn eq(&self, other: &Self) -> bool {
        self.equals(other)
    }
}

/// An axis value on the command line.
#[derive(Clone, Copy, Debug)]
pub enum TypedValue<'a> {
    /// One of `--set`, which replaces the manifest's values.
    Replacing(&'a str),
    /// One of `--case`, which adds to them.
    Added(&'a str),
}

impl<'a> TypedValue<'a> {
    /// Returns the value as it was typed.
    pub const fn text(self) -> &'a str {
        let (Self::Replacing(text) | Self::Added(text)) = self;
        text
    }
}

/// `Clone` and `PartialEq` for a [`PluginTable`] of unknown type.
pub trait DynTable: Any {
    /// Returns a copy.
    fn boxed(&self) -> Box<dyn PluginTable>;

    /// Returns whether another table has the same type and value.
    fn equals(&self, other: &dyn PluginTable) -> bool;
}

impl<T: PluginTable + Clone + PartialEq> DynTable for T {
    fn boxed(&self) -> Box<dyn PluginTable> {
        Box::new(self.clone())
    }

    fn equals(&self, other: &dyn PluginTable) -> bool {
        other.get() == Some(self)
    }
}

impl dyn PluginTable {
    /// Returns the table if it has this type.
    pub fn get<T: PluginTable>(&self) -> Option<&T> {
        (self as &dyn Any).downcast_ref()
    }
}

impl Clone for Box<dyn PluginTable> {
    fn clone(&self) -> Self {
        self.as_ref().boxed()
    }
}

impl PartialEq for dyn PluginTable {
    fn eq(&self, other: &Self) -> bool {
        self.equals(other)
    }
}

impl Manifest {
    /// Returns the key of the table that a plug-in has read.
    pub fn table_key(&self) -> Option<&'static str> {
        self.table.as_deref().map(PluginTable::key)
    }
}

/// Returns the key of a manifest's table that needs a plug-in. The manifest need not be valid.
pub fn plugin_table(text: &str) -> Option<&'static str> {
    // A top-level key starts a line, so most manifests can be ruled out without parsing.
    let may_declare = |line: &str| {
        let line = line.trim_start_matches(['[', '"', '\'', ' ', '\t', '\u{feff}']);
        let mut rests = PLUGIN_TABLES
            .iter()
            .filter_map(|key| line.strip_prefix(key));
        rests.any(|rest| !rest.starts_with(char::is_alphanumeric))
    };
    if !text.lines().any(may_declare) {
        return None;
    }
    inspect(text, |file| tables_of(file).next())
}

/// Passes the root of a manifest to `read`, and ignores all problems.
pub fn inspect<T>(text: &str, read: impl FnOnce(Node<'_>) -> T) -> T {
    let (document, _) = DeTable::parse_recoverable(text);
    let root = DeValue::Table(document.into_inner());
    read(Node::file(&root, &Problems::default()))
}

/// Returns the keys of a file's tables that need a plug-in.
pub(super) fn tables_of(file: Node<'_>) -> impl Iterator<Item = &'static str> {
    PLUGIN_TABLES.into_iter().filter(move |key| file.has(key))
}

/// Returns whether a file has a table that needs a plug-in.
pub(super) fn has_table(file: Node<'_>) -> bool {
    tables_of(file).next().is_some()
}

/// Returns the plug-ins whose tables a file has.
pub(super) fn needed<'p>(file: Node<'_>, plugins: Plugins<'p>) -> Vec<&'p dyn Plugin> {
    let find = |key| plugins.iter().copied().find(|plugin| plugin.key() == key);
    tables_of(file).filter_map(find).collect()
}
