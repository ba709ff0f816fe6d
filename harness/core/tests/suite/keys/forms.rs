//! The forms of the core, joined with those of all plug-ins.

use std::sync::LazyLock;

use harness_core::manifest::Plugins;
use harness_core::manifest::keys::form::Kind;
use harness_core::manifest::keys::{self, Form};
use harness_race_core::RacePlugin;
use harness_study_core::StudyPlugin;

const PLUGINS: Plugins<'_> = &[&StudyPlugin, &RacePlugin];

/// The whole file, with the plug-ins' tables in place of their placeholders.
pub(super) static FILE: LazyLock<Form> = LazyLock::new(|| {
    let mut keys = keys::FILE.keys.to_vec();
    for key in &mut keys {
        if keys::PLUGIN_TABLES.contains(&key.name) {
            let plugin = PLUGINS.iter().find(|plugin| plugin.key() == key.name);
            key.kind = Kind::Table(plugin.expect("every table has a plug-in").form());
        }
    }
    Form {
        keys: keys.leak(),
        ..keys::FILE
    }
});

/// Returns a form and all forms reachable from it, each once, in key order.
pub(super) fn forms(first: &'static Form) -> Vec<&'static Form> {
    let mut forms = Vec::new();
    add_form(first, &mut forms);
    forms
}

fn add_form(form: &'static Form, forms: &mut Vec<&'static Form>) {
    if forms.iter().any(|other| other.title == form.title) {
        return;
    }
    forms.push(form);
    for key in form.keys {
        add_forms_of(&key.kind, forms);
    }
}

fn add_forms_of(kind: &'static Kind, forms: &mut Vec<&'static Form>) {
    match kind {
        Kind::Map(inner) | Kind::List(inner) | Kind::OneOrMore(inner) | Kind::Sizes(inner) => {
            add_forms_of(inner, forms);
        }
        Kind::Either(kinds) => kinds.iter().for_each(|kind| add_forms_of(kind, forms)),
        Kind::Table(form) => add_form(form, forms),
        _ => {}
    }
}
