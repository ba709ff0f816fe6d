//! Keeps runs from changing the user's Python environments, which they all share.

use std::env;
use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, OnceLock};

use regex::Regex;

use crate::failure::Failure;
use crate::run_folder::glob;
use crate::workspace::{Inputs, LEVELS, Listing, is_current, is_environment, stamp};

/// A line of a shell script that installs the working directory.
static INSTALLS: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let installers =
        r"pip3? install (?:[^#\n]* )?(?:-e|--editable) |uv sync|poetry install|setup\.py develop";
    Regex::new(&format!(r"(?m)^[^#\n]*(?:{installers})[^\n]*")).ok()
});

/// The options and assignments that can keep Python from loading the observer.
static HIDES: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?m)^[^#\n]*(python[\d.]*(?: +-[bBOqsu]+)* +-[bBOqsu]*[IES]|\bPYTHONPATH=\S*)")
        .ok()
});

/// The environments that a script may use.
#[derive(Debug)]
pub(super) struct Environment {
    folders: Vec<PathBuf>,
    /// Whether `uv run` would find one of them.
    is_uv_project: bool,
    /// The stamps of their packages when the first run began.
    packages: OnceLock<Inputs>,
}

impl Environment {
    pub(super) fn new(listing: &Listing) -> Self {
        let projects = listing
            .root
            .ancestors()
            .take(LEVELS + 1)
            .filter(|folder| folder.join("pyproject.toml").is_file());
        let name = env::var_os("UV_PROJECT_ENVIRONMENT").unwrap_or_else(|| ".venv".into());
        let mut folders: Vec<PathBuf> = projects.map(|project| project.join(&name)).collect();
        let is_uv_project = folders.iter().any(|folder| is_environment(folder));

        let local = listing
            .in_place
            .iter()
            .filter(|name| !name.starts_with(".."));
        folders.extend(local.map(|name| listing.root.join(name)));
        folders.extend(
            ["VIRTUAL_ENV", "CONDA_PREFIX"]
                .iter()
                .filter_map(env::var_os)
                .map(PathBuf::from),
        );
        folders.retain(|folder| is_environment(folder));

        Self {
            folders,
            is_uv_project,
            packages: OnceLock::new(),
        }
    }

    /// Returns the variables of one run.
    pub(super) fn variables(&self) -> Vec<(&'static str, String)> {
        let mut variables = Vec::new();
        if self.is_uv_project {
            // Otherwise uv reinstalls the project from the run's copy, which is then removed.
            variables.push(("UV_NO_SYNC", "1".to_owned()));
        }

        // Parallel jobs would all use the default port of `torchrun`.
        let free =
            TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|listener| listener.local_addr());
        variables.extend(free.map(|address| ("PET_MASTER_PORT", address.port().to_string())));
        variables
    }

    /// Refuses a command or shell script that would point a shared environment at one run's copy, and warns of one
    /// that hides Python from the study.
    pub(super) fn check_commands(
        &self,
        code: &Inputs,
        root: &Path,
        arguments: &[String],
        warn: impl FnOnce(&str),
    ) -> Result<(), Failure> {
        let scripts = code
            .keys()
            .filter(|name| name.extension().is_some_and(|extension| extension == "sh"))
            .filter_map(|name| fs::read_to_string(root.join(name)).ok());
        let text = scripts
            .chain([arguments.join(" ")])
            .collect::<Vec<_>>()
            .join("\n");

        let hiding = HIDES
            .iter()
            .flat_map(|regex| regex.captures_iter(&text))
            .map(|captures| captures[1].to_owned())
            // The observer adds itself to an assignment that is an argument.
            .find(|words| words.matches("PYTHONPATH").count() < 2 && !arguments.contains(words));
        if let Some(words) = hiding {
            let mut commands = text
                .lines()
                .filter(|line| !line.trim_start().starts_with('#'));
            if commands.any(|line| line.contains("pycache_prefix")) {
                return Err(Failure::fatal(format!(
                    "with `{words}` and `-X pycache_prefix`, Python can run the old bytecode of an edited module; remove one of them"
                )));
            }
            warn(&format!(
                "`{words}` hides Python from the study, so an installed project is imported from your own folder, and can overwrite files there. Keep `$PYTHONPATH`, and pass none of -I, -E and -S."
            ));
        }

        for installation in INSTALLS.iter().flat_map(|regex| regex.find_iter(&text)) {
            let line = installation.as_str().trim();
            let is_harmless =
                line.starts_with("echo") || line.contains("uv sync") && !self.is_uv_project;
            if !is_harmless {
                return Err(Failure::fatal(format!(
                    "`{line}` would install a run's temporary copy into your environment; run it once by hand, and remove it from the script"
                )));
            }
        }
        Ok(())
    }

    /// Fails if a package was replaced or removed since the first call.
    pub(super) fn check_packages(&self) -> Result<(), Failure> {
        for (file, old) in self.packages.get_or_init(|| self.package_stamps()) {
            if !is_current(file, old) {
                return Err(Failure::fatal(format!(
                    "a package changed while the study was running (`{}`); if the script installs packages, install them by hand instead, then run it again",
                    file.display()
                )));
            }
        }
        Ok(())
    }

    fn package_stamps(&self) -> Inputs {
        let mut stamps = Inputs::new();
        for folder in &self.folders {
            for pattern in ["*.dist-info/RECORD", "*.pth"] {
                for file in glob(folder, &format!("lib/python*/site-packages/{pattern}")) {
                    stamps.insert(file.clone(), stamp(&file));
                }
            }
        }
        stamps
    }
}
