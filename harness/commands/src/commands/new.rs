//! `reproduce new`: creates a paper from a template and registers it.

pub(crate) mod files;
mod names;
mod python;
mod templates;
mod workspace;

use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::{manifest, shell};
use harness_project::{Project, usage_error};
use serde_json::json;

use self::files::{Changes, read};
use self::names::{check_name, check_slug};
use self::templates::{PAPER, Template};
use self::workspace::{HarnessSource, compile_incrementally, create_workspace};
use crate::args::NewArguments;
use crate::exit::Status;
use crate::session::Session;
use crate::session::plugin::{NewStudy, PluginCommand};

const LINTS: &str = "[lints]\nworkspace = true\n\n";

/// The files of the program in which a paper is registered.
const PROGRAM_MANIFEST: &str = "reproduce/Cargo.toml";
const PROGRAM_MAIN: &str = "reproduce/src/main.rs";

/// Creates a paper in the current project, or in the workspace given by `--outside`.
pub(crate) fn new(session: &Session, arguments: &NewArguments) -> Result<Status> {
    if let Some(race) = &arguments.race {
        let name = &arguments.slug;
        return session.delegate(PluginCommand::NewEntry { name, race });
    }

    let slug = arguments.slug.as_str();
    let manifest_text = manifest_text(arguments)?;
    check_slug(slug)?;
    let links = arxiv(arguments)?
        .map(|number| format!("\npaper.links = {{ arxiv = \"{number}\" }}"))
        .unwrap_or_default();

    if arguments.python {
        return python::new(session, arguments, &links);
    }
    if arguments.command.is_some() || arguments.results.is_some() {
        return session.delegate(PluginCommand::NewStudy(NewStudy {
            slug,
            title: arguments.title.as_deref(),
            links: &links,
            command: arguments.command.as_deref(),
            results: arguments.results.as_deref(),
        }));
    }
    new_rust_paper(session, arguments, &manifest_text)
}

/// Writes a paper's crate and registers it with the program.
fn new_rust_paper(
    session: &Session,
    arguments: &NewArguments,
    manifest_text: &str,
) -> Result<Status> {
    let slug = arguments.slug.as_str();
    // An installed program cannot run the new paper.
    if crate::call::launcher().is_none() {
        crate::call::set(crate::call::ALIAS);
    }

    let mut changes = Changes::default();
    let root = prepare_workspace(session, arguments, &mut changes)?;
    if !root.join(PROGRAM_MAIN).is_file() {
        return usage_error(format!(
            "{} has no Rust program to register a paper in; create one with \
             --outside DIR, or use --python",
            root.display()
        ));
    }
    let folder = root.join("papers").join(slug);
    if folder.exists() {
        return usage_error(format!("{} already exists", folder.display()));
    }
    check_name(&root, slug)?;

    let has_lints = read(&root.join("Cargo.toml"))?.contains("[workspace.lints");
    changes.write(&folder.join("paper.toml"), manifest_text)?;
    let template = Template::of(arguments);
    for (name, text) in template.files {
        let mut text = rename_package(text, template.package, slug);
        if !has_lints {
            text = text.replace(LINTS, "");
        }
        changes.write(&folder.join(name), &text)?;
    }

    register(&mut changes, &root, slug)?;
    compile_incrementally(&mut changes, &root, slug)?;
    let edited = changes.edited();
    changes.keep();

    let value =
        json!({ "schema": 1, "root": root, "paper": slug, "folder": folder, "edited": edited });
    let mut lines = vec![format!("wrote {}: {}", folder.display(), template.contents)];
    if !edited.is_empty() {
        let names = edited
            .iter()
            .map(|path| path.strip_prefix(&root).unwrap_or(path));
        let names: Vec<_> = names.map(Path::to_string_lossy).collect();
        lines.push(format!("registered it in {}", names.join(", ")));
    }
    lines.extend(
        arguments
            .outside
            .iter()
            .map(|outside| format!("cd {}", shell::quoted(&outside.to_string_lossy()))),
    );
    lines.push(format!("cargo reproduce run {slug}"));
    session.print_result(&value, &lines.join("\n"))?;
    Ok(Status::Success)
}

/// Returns the root of the paper's workspace. That of `--outside` is created if necessary.
fn prepare_workspace(
    session: &Session,
    arguments: &NewArguments,
    changes: &mut Changes,
) -> Result<PathBuf> {
    let Some(folder) = &arguments.outside else {
        let project = session.project()?;
        project.require_own("new")?;
        return Ok(project.root().to_owned());
    };

    if !folder.join(PROGRAM_MAIN).is_file() {
        let sources = HarnessSource::find(&session.config, arguments.repository.as_deref())?;
        check_name(&sources.folder, &arguments.slug)?;
        create_workspace(changes, folder, &sources)?;
    }
    Ok(folder.clone())
}

/// Replaces the names of a template's paper, package and crate.
fn rename_package(template: &str, package: &str, slug: &str) -> String {
    // The slug goes in last, because it may contain one of the template's names.
    const PLACEHOLDER: &str = "example-slug";
    template
        .replace("my-paper", PLACEHOLDER)
        .replace(package, PLACEHOLDER)
        .replace(&package.replace('-', "_"), &slug.replace('-', "_"))
        .replace(PLACEHOLDER, slug)
}

/// Returns a warning for each document of a paper that still has the template's text, whatever its title.
pub(super) fn template_documents(project: &Project, slug: &str) -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, template) in PAPER.files {
        let path = Path::new("papers").join(slug).join(name);
        if path.extension() == Some("md".as_ref())
            && let Ok(text) = read(&project.root().join(&path))
            && template.lines().skip(1).all(|line| text.contains(line))
        {
            warnings.push(format!(
                "warning: {} still has the template's text about averaged SGD; describe your paper there",
                path.display()
            ));
        }
    }
    warnings
}

/// Returns the template's manifest with the given title and arXiv link.
fn manifest_text(arguments: &NewArguments) -> Result<String> {
    let folder = format!("\"papers/{}/", arguments.slug);
    let template = Template::of(arguments);
    let mut text = template.manifest.replacen("\"papers/my-paper/", &folder, 1);

    if let Some(title) = &arguments.title {
        // A JSON string is also a valid TOML string.
        let title = json!(title).to_string();
        text = text.replacen(template.title, &title, 1);
    }
    if let Some(number) = arxiv(arguments)? {
        let links = format!("\nlinks = {{ arxiv = \"{number}\" }}\nbasis = ");
        text = text.replacen("\nbasis = ", &links, 1);
    }

    match manifest::parse("paper.toml", &text) {
        Ok(_) => Ok(text),
        Err(problems) => usage_error(problems.to_string()),
    }
}

/// Adds a paper to the program's dependencies and to its list of papers.
fn register(changes: &mut Changes, root: &Path, slug: &str) -> Result<()> {
    insert_sorted(
        changes,
        &root.join(PROGRAM_MANIFEST),
        "[dependencies]",
        ".path = \"../papers/",
        &format!("{slug}.path = \"../papers/{slug}\""),
    )?;
    insert_sorted(
        changes,
        &root.join(PROGRAM_MAIN),
        "const PAPERS",
        "::PAPER,",
        &format!("    &{}::PAPER,", slug.replace('-', "_")),
    )
}

/// Inserts a line into the alphabetical list that follows `opening`. The lines of papers contain `pattern`.
fn insert_sorted(
    changes: &mut Changes,
    path: &Path,
    opening: &str,
    pattern: &str,
    line: &str,
) -> Result<()> {
    let text = read(path)?;
    let mut lines: Vec<&str> = text.lines().collect();
    let Some(start) = lines.iter().position(|line| line.starts_with(opening)) else {
        return usage_error(format!("{}: `{opening}` not found", path.display()));
    };

    let mut position = start + 1;
    for (index, other) in lines.iter().enumerate().skip(position) {
        if other.starts_with(['[', ']']) {
            break;
        }
        let comes_before = if other.contains(pattern) {
            registered_slug(other) < registered_slug(line)
        } else {
            !other.is_empty()
        };
        if comes_before {
            position = index + 1;
        }
    }

    lines.insert(position, line);
    changes.write(path, &(lines.join("\n") + "\n"))
}

/// Returns the slug in a line such as `my-paper.path = …` or `&my_paper::PAPER,`.
fn registered_slug(line: &str) -> String {
    line.trim_start_matches([' ', '&'])
        .split(['.', ':'])
        .next()
        .unwrap_or_default()
        .replace('_', "-")
}

/// Returns the identifier given with `--arxiv`.
fn arxiv(arguments: &NewArguments) -> Result<Option<&str>> {
    let Some(given) = &arguments.arxiv else {
        return Ok(None);
    };

    let number = given.rsplit("/abs/").next().unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "./-".contains(c);
    let is_number = number.contains(['.', '/']) && number.chars().all(is_allowed);
    if !is_number || !number.ends_with(|c: char| c.is_ascii_digit()) {
        return usage_error(format!(
            "--arxiv {given}: expected an identifier such as 2204.07702 or math/0211159"
        ));
    }
    Ok(Some(number))
}
