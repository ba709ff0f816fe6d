//! `reproduce open`: opens the website in a browser.

use std::ffi::OsString;
use std::process::{Command, Stdio};

use anyhow::Result;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Opens the page of a paper or a variant, or the start page.
pub(crate) fn open(session: &Session, target: Option<&str>) -> Result<Status> {
    let page = session.project()?.site_page(target)?;
    session.project()?.warn_if_earlier(target);

    // Printed first, because a terminal browser keeps running.
    let value = json!({ "schema": 1, "page": page });
    session.print_result(&value, &format!("opening {}", page.display()))?;

    let default_browser = if cfg!(target_os = "macos") {
        "open"
    } else {
        "xdg-open"
    };
    let browser = std::env::var_os("BROWSER").unwrap_or_else(|| OsString::from(default_browser));
    let mut command = Command::new(browser);
    let opened = command.arg(&page).stderr(Stdio::null()).status();
    if !opened.is_ok_and(|status| status.success()) {
        output::error_line(&format!(
            "could not start a browser; open {} yourself, or set BROWSER",
            page.display()
        ));
    }
    Ok(Status::Success)
}
