//! The command with which the user started the program, so that advice can repeat it.
//!
//! Messages are adapted on output, because committed pages quote many of the same commands, and must not depend on it.

use std::borrow::Cow;
use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::sync::OnceLock;

use harness_core::shell::quoted;
use harness_project::Project;

/// Cargo's alias for the program.
pub(crate) const ALIAS: &str = "cargo reproduce";

/// The command that advice names; unset while messages are printed as they are.
static CALL: OnceLock<String> = OnceLock::new();

/// Returns the command by which `reproduce/launch` was started, such as `just reproduce`.
pub(crate) fn launcher() -> Option<String> {
    env::var_os("REPRODUCE_CALL")?.into_string().ok()
}

/// Returns Cargo's path, if it started the program inside a workspace that has the alias.
pub(crate) fn cargo() -> Option<OsString> {
    let cargo = env::var_os("CARGO")?;
    let has_program = |folder: &Path| folder.join("reproduce/Cargo.toml").is_file();
    let here = env::current_dir().ok()?;
    here.ancestors().any(has_program).then_some(cargo)
}

/// Returns the command that the user typed. An absolute path usually comes from another program, and is ignored.
pub fn typed() -> Option<String> {
    if env::var_os("CARGO").is_some() || launcher().is_some() {
        return launcher().or_else(|| cargo().map(|_| ALIAS.to_owned()));
    }
    let name = env::args_os().next()?.into_string().ok()?;
    let path = Path::new(&name);
    (path.is_relative() && path.ends_with("reproduce")).then(|| quoted(&name))
}

/// Names this command in all further advice, unless one has been chosen.
pub(crate) fn set(call: &str) {
    CALL.get_or_init(|| call.to_owned());
}

pub(crate) fn get() -> Option<&'static str> {
    CALL.get().map(String::as_str)
}

/// Returns the program's name for a command that is not in backticks.
pub fn of(project: &Project) -> &'static str {
    get().unwrap_or(project.call())
}

/// Adapts the commands in a message to how the user starts the program.
pub(crate) fn adapt(text: &str) -> Cow<'_, str> {
    let Some(call) = get() else {
        return text.into();
    };
    let in_backticks = format!("`{ALIAS} ");
    text.replace("`reproduce ", &in_backticks)
        .replace("`just reproduce ", &in_backticks)
        .replace(ALIAS, call)
        .into()
}
