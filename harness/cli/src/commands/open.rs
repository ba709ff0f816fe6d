//! `reproduce open`: the site in a browser.

use std::ffi::OsString;
use std::process::{Command, Stdio};

use anyhow::Result;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Makes the site and opens it at the page of a paper or of a variant, or at its beginning.
pub(crate) fn open(session: &Session, what: Option<&str>) -> Result<Status> {
    let page = session.project()?.site_page(what)?;
    let usual = if cfg!(target_os = "macos") {
        "open"
    } else {
        "xdg-open"
    };
    let browser = std::env::var_os("BROWSER").unwrap_or_else(|| OsString::from(usual));
    let mut command = Command::new(browser);
    let opened = command.arg(&page).stderr(Stdio::null()).status();
    if !opened.is_ok_and(|status| status.success()) {
        output::line(&format!("open {} in a browser", page.display()))?;
    }
    Ok(Status::Success)
}
