//! Typed access to the parsed TOML. Every failed read records a problem with its span.

use std::cell::RefCell;

use toml::de::DeValue;

use super::keys::{Form, Key, Requirement};
use crate::diagnostics::{Problem, Span};

/// The problems found so far.
#[derive(Debug, Default)]
pub struct Problems(RefCell<Vec<Problem>>);

impl Problems {
    pub(super) fn push(&self, problem: Problem) {
        self.0.borrow_mut().push(problem);
    }

    /// Runs `work` and also returns whether it found no problem.
    pub fn track<T>(&self, work: impl FnOnce() -> T) -> (T, bool) {
        let before = self.0.borrow().len();
        let result = work();
        (result, self.0.borrow().len() == before)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    pub(super) fn take(&self) -> Vec<Problem> {
        self.0.take()
    }
}

/// A value with its span and its key.
#[derive(Clone, Copy)]
pub struct Node<'a> {
    /// Its key.
    pub key: &'a str,
    /// The location of its key.
    pub key_span: Span,
    /// Its location.
    pub span: Span,
    /// The value.
    pub value: &'a DeValue<'a>,
    /// The problems of its file.
    pub problems: &'a Problems,
}

impl<'a> Node<'a> {
    /// Returns the root node.
    pub(super) fn file(value: &'a DeValue<'a>, problems: &'a Problems) -> Self {
        Self {
            key: "the file",
            key_span: Span::default(),
            span: Span::default(),
            value,
            problems,
        }
    }

    /// Reports a problem.
    pub fn push(&self, problem: Problem) {
        self.problems.push(problem);
    }

    /// Reports a problem with this value.
    pub fn problem(&self, message: impl Into<String>) {
        self.push(Problem::new(self.span, message));
    }

    /// Reports a problem with this value, and a note on what is expected.
    pub fn reject(&self, message: impl Into<String>, note: impl Into<String>) {
        self.push(Problem::new(self.span, message).note(note));
    }

    /// Returns this node with its key as the location of problems.
    #[must_use]
    pub const fn at_key(self) -> Self {
        Self {
            span: self.key_span,
            ..self
        }
    }

    /// Pairs the values that were read from this array with their locations.
    pub(super) fn zip<T>(self, values: &[T]) -> impl Iterator<Item = (&T, Self)> {
        values.iter().zip((0..).map(move |index| self.nth(index)))
    }

    /// Reports that this value has the wrong type.
    pub(super) fn mismatch(&self, wanted: &str) {
        let actual = match self.value {
            DeValue::String(_) => "a string",
            DeValue::Integer(_) => "an integer",
            DeValue::Float(_) => "a number",
            DeValue::Boolean(_) => "true or false",
            DeValue::Datetime(_) => "a date or time",
            DeValue::Array(_) => "an array",
            DeValue::Table(_) => "a table",
        };
        let message = format!("`{}` must be {wanted}", self.key);
        self.push(Problem::new(self.span, message).label(format!("this is {actual}")));
    }

    /// Reports that this value is an unknown name, and suggests the closest allowed one.
    pub fn unknown<'n>(&self, what: &str, given: &str, allowed: impl IntoIterator<Item = &'n str>) {
        self.push(Problem::unknown(self.span, what, given, allowed));
    }

    /// Returns the value under a key, or this node if the key is absent, so that there is always a span to report.
    #[must_use]
    pub fn child(self, key: &str) -> Self {
        self.get(key).unwrap_or(self)
    }

    /// Returns the value under a key.
    pub fn get(self, key: &str) -> Option<Self> {
        let (name, value) = self.value.as_table()?.get_key_value(key)?;
        Some(Self {
            key: name.get_ref(),
            key_span: name.span().into(),
            span: value.span().into(),
            value: value.get_ref(),
            problems: self.problems,
        })
    }

    /// Returns whether a key is present.
    pub fn has(&self, key: &str) -> bool {
        self.value
            .as_table()
            .is_some_and(|table| table.contains_key(key))
    }

    /// Returns an array element, or this node if there is none.
    pub(super) fn nth(self, index: usize) -> Self {
        let element = self.value.as_array().and_then(|array| array.get(index));
        element.map_or(self, |value| Self {
            span: value.span().into(),
            value: value.get_ref(),
            ..self
        })
    }

    /// Returns the elements of an array, or the single value.
    pub fn items(self) -> Vec<Self> {
        match self.value.as_array() {
            Some(array) => (0..array.len()).map(|index| self.nth(index)).collect(),
            None => vec![self],
        }
    }

    /// Returns the elements of an array.
    pub fn array(self, of: &str) -> Option<Vec<Self>> {
        if self.value.is_array() {
            return Some(self.items());
        }
        self.mismatch(&format!("an array of {of}"));
        None
    }

    /// Reads a string or an array of distinct strings.
    pub fn distinct_strings(self, read: impl Fn(Self) -> Option<&'a str>) -> Vec<String> {
        let mut texts: Vec<String> = Vec::new();
        for item in self.items() {
            let Some(text) = read(item) else { continue };
            if texts.iter().any(|other| other == text) {
                item.problem(format!("`{text}` appears twice in `{}`", self.key));
            } else {
                texts.push(text.to_owned());
            }
        }
        texts
    }

    /// Returns the entries of a table with user-defined keys, in file order.
    pub fn entries(self, of: &str) -> Vec<Self> {
        let Some(table) = self.value.as_table() else {
            self.mismatch(&format!("a table of {of}"));
            return Vec::new();
        };

        let mut entries: Vec<Self> = table.keys().map(|key| self.child(key.get_ref())).collect();
        entries.sort_by_key(|entry| entry.key_span);
        entries
    }

    /// Reports a key if it is missing.
    fn demand(self, form: &Form, key: &Key) {
        if !self.has(key.name) {
            let message = format!("missing key `{}` in {}", key.name, form.title);
            let example = format!("such as `{} = {}`", key.name, key.example);
            self.push(Problem::new(self.span, message).note(example));
        }
    }

    /// Reads a table with known keys, and reports unknown and missing keys.
    pub fn table(self, form: &'static Form) -> Option<Table<'a>> {
        let Some(entries) = self.value.as_table() else {
            self.mismatch("a table");
            return None;
        };

        for key in entries.keys() {
            let name = key.get_ref();
            if form.key(name).is_none() {
                let message = format!("unknown key `{name}` in {}", form.title);
                let known = form.keys.iter().map(|key| key.name);
                let problem = Problem::new(key.span().into(), message).suggest(name, known);
                self.push(problem.misspelt_in(self.span));
            }
        }

        for key in form.keys {
            if key.requirement == Requirement::Required {
                self.demand(form, key);
            }
        }

        Some(Table {
            form,
            node: self,
            fallbacks: Vec::new(),
        })
    }
}

/// A table with known keys, and the tables that supply its defaults.
pub struct Table<'a> {
    pub(super) form: &'static Form,
    /// The table itself.
    pub node: Node<'a>,
    pub(super) fallbacks: Vec<Node<'a>>,
}

impl<'a> Table<'a> {
    /// Returns the value under a key, from this table or its defaults.
    pub fn get(&self, key: &str) -> Option<Node<'a>> {
        self.node.get(key).or_else(|| look_up(&self.fallbacks, key))
    }

    /// Like `get`, but reports a missing key. For keys that are conditionally required.
    pub(super) fn require(&self, key: &str) -> Option<Node<'a>> {
        let value = self.get(key);
        if value.is_none() {
            let message = format!("missing key `{key}` in {}", self.form.title);
            self.node.problem(message);
        }
        value
    }

    /// Reports those of `keys` that are missing, as if the form required them.
    pub(super) fn demand(&self, keys: &[&str]) {
        for key in keys.iter().filter_map(|key| self.form.key(key)) {
            self.node.demand(self.form, key);
        }
    }

    /// Returns the one key of `keys` that a test gives, and reports none or several. `what` names the
    /// kind of key, and `several` is the note that is shown if there is more than one.
    pub(super) fn one_of(&self, keys: &[&str], what: &str, several: &str) -> Option<Node<'a>> {
        let given: Vec<Node<'a>> = keys.iter().filter_map(|key| self.get(key)).collect();
        let [first, rest @ ..] = given.as_slice() else {
            let problem = Problem::new(self.node.span, format!("the test needs a {what}"));
            let note = format!("give one of {}", keys.join(", "));
            self.node.push(problem.note(note));
            return None;
        };

        for other in rest {
            let message = format!(
                "`{}` conflicts with `{}`: a test has one {what}",
                other.key, first.key
            );
            self.node
                .push(Problem::new(other.key_span, message).note(several));
        }
        rest.is_empty().then_some(*first)
    }

    /// Reads an optional integer in a range.
    pub fn integer(&self, key: &str, min: i64, max: i64) -> Option<i64> {
        self.get(key)?.integer(min, max)
    }

    /// Returns the items of a key that takes one value or an array.
    pub fn items(&self, key: &str) -> Vec<Node<'a>> {
        self.get(key).map(Node::items).unwrap_or_default()
    }

    /// Reads one of a fixed set of words.
    pub fn word<T: Copy>(&self, key: &str, words: &[(&str, T)]) -> Option<T> {
        self.get(key)?.word(words)
    }

    /// Reads a boolean; false if absent.
    pub fn flag(&self, key: &str) -> bool {
        self.get(key).and_then(Node::flag).unwrap_or(false)
    }

    /// Reads a string; empty if absent.
    pub fn text(&self, key: &str) -> String {
        self.optional_text(key).unwrap_or_default()
    }

    /// Reads an optional string.
    pub fn optional_text(&self, key: &str) -> Option<String> {
        self.get(key).and_then(Node::text).map(str::to_owned)
    }

    /// Reads a name; empty if absent.
    pub fn name(&self, key: &str) -> String {
        self.optional_name(key).unwrap_or_default()
    }

    /// Reads an optional name.
    pub fn optional_name(&self, key: &str) -> Option<String> {
        self.get(key).and_then(Node::name).map(str::to_owned)
    }

    /// Reads a single-line string; empty if absent.
    pub fn line(&self, key: &str) -> String {
        let text = self.get(key).and_then(Node::line);
        text.unwrap_or_default().to_owned()
    }

    /// Reads a single-line string or an array of distinct ones.
    pub fn lines(&self, key: &str) -> Vec<String> {
        self.get(key)
            .map(|node| node.distinct_strings(Node::line))
            .unwrap_or_default()
    }

    /// Reads a name or an array of distinct names.
    pub fn names(&self, key: &str) -> Vec<String> {
        self.get(key)
            .map(|node| node.distinct_strings(Node::name))
            .unwrap_or_default()
    }

    /// Returns the entries of an optional table.
    pub fn entries(&self, key: &str, of: &str) -> Vec<Node<'a>> {
        self.get(key).map_or_else(Vec::new, |node| node.entries(of))
    }

    /// Returns the elements of an optional array of tables.
    pub(super) fn tables(&self, key: &str, form: &'static Form) -> Vec<Table<'a>> {
        self.get(key)
            .and_then(|node| node.array("tables"))
            .unwrap_or_default()
            .into_iter()
            .filter_map(|item| item.table(form))
            .collect()
    }
}

/// Returns the value under a key in the first of these tables that has it.
pub(super) fn look_up<'a>(tables: &[Node<'a>], key: &str) -> Option<Node<'a>> {
    tables.iter().find_map(|table| table.get(key))
}

/// Reports those of `keys` that are present.
pub fn forbid(node: Node<'_>, keys: &[&str], reason: &str) {
    for key in keys.iter().filter(|key| node.has(key)) {
        let location = node.child(key).at_key();
        location.problem(format!("`{key}` {reason}"));
    }
}
