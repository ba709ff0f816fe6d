//! `ro-crate-metadata.json`: describes a run for archives, following RO-Crate 1.1.

use serde_json::{Value, json};

use crate::files::Files;
use crate::kind::ReportKind;
use crate::results::Results;
use harness_formats::error::ReportError;

/// The file that makes a folder a crate.
pub(super) const FILE: &str = "ro-crate-metadata.json";

/// The metadata and extra files of an RO-Crate.
#[derive(Clone, Debug, Default)]
pub struct RoCrate {
    /// The command that reproduces the results.
    pub command: String,
    /// Whether the results are a variant's, and so do not give the paper's answer.
    pub is_variant: bool,
    /// The date of the results, as `2026-01-31`.
    pub date: String,
    /// The commit that was run; may be empty.
    pub revision: String,
    /// The compiler or interpreter of the paper's code.
    pub toolchain: String,
    /// Extra files: the report, the manifest and the licences, whose names begin with `LICENSE`.
    pub files: Files,
}

/// Returns a reference to another entity.
fn id(id: &str) -> Value {
    json!({ "@id": id })
}

fn author_id(index: usize) -> String {
    format!("#author-{}", index + 1)
}

/// Returns the entity of the crate as a whole.
fn root(name: &str, about: &RoCrate, files: &Files) -> Value {
    let parts: Vec<Value> = files.keys().map(|name| id(name)).collect();
    let licences: Vec<Value> = files
        .keys()
        .filter(|name| name.starts_with("LICENSE"))
        .map(|name| id(name))
        .collect();

    let mut root = json!({
        "@id": "./",
        "@type": "Dataset",
        "name": name,
        "description": format!("Measurements and verdicts of `{}`.", about.command),
        "datePublished": about.date,
        "about": id("#paper"),
        "mentions": id("#run"),
        "hasPart": parts,
    });
    if !licences.is_empty() {
        root["license"] = licences.into();
    }
    root
}

/// Returns the entity of the work that the crate is about.
fn article(results: &Results<'_>, subject_type: &str) -> Value {
    let paper = &results.manifest.paper;
    let author_ids: Vec<Value> = (0..paper.authors.len())
        .map(|index| id(&author_id(index)))
        .collect();
    let mut article = json!({
        "@id": "#paper",
        "@type": subject_type,
        "name": paper.title,
        "author": author_ids,
    });
    // A manifest without a year has 0.
    if paper.year > 0 {
        article["datePublished"] = paper.year.to_string().into();
    }
    article
}

/// Returns the contents of [`FILE`] for a crate with these files.
pub(super) fn description(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    about: &RoCrate,
    files: &Files,
) -> Result<Vec<u8>, ReportError> {
    let names = kind.names(results);
    let mut graph = vec![
        json!({
            "@id": FILE,
            "@type": "CreativeWork",
            "conformsTo": id("https://w3id.org/ro/crate/1.1"),
            "about": id("./"),
        }),
        root(&names.dataset, about, files),
        article(results, names.subject_type),
        json!({
            "@id": "#run",
            "@type": "CreateAction",
            "name": about.command,
            "description": format!("Commit {}.", about.revision),
            "endTime": about.date,
            "instrument": id("#reproduce"),
            "result": id("./"),
        }),
        json!({
            "@id": "#reproduce",
            "@type": "SoftwareApplication",
            "name": "reproduce",
            "version": harness_core::VERSION,
            "softwareRequirements": about.toolchain,
        }),
    ];
    for (index, name) in results.manifest.paper.authors.iter().enumerate() {
        graph.push(json!({ "@id": author_id(index), "@type": "Person", "name": name }));
    }
    graph.extend(files.iter().map(|(name, bytes)| file(name, bytes)));

    let document = json!({ "@context": "https://w3id.org/ro/crate/1.1/context", "@graph": graph });
    serde_json::to_vec_pretty(&document)
        .map_err(|error| ReportError::Template(format!("{FILE}: {error}")))
}

fn file(name: &str, bytes: &[u8]) -> Value {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension);
    let (format, description) = match extension {
        "bib" => ("application/x-bibtex", "The citation of the program"),
        "csv" => ("text/csv", "A table"),
        "json" => ("application/json", "Verdicts"),
        "md" => ("text/markdown", "A page"),
        "parquet" => ("application/vnd.apache.parquet", "A table of the run"),
        "svg" => ("image/svg+xml", "A figure"),
        "toml" => ("application/toml", "What was run and claimed"),
        "xml" => ("application/xml", "Verdicts as tests"),
        _ => ("text/plain", "A text"),
    };
    json!({
        "@id": name,
        "@type": "File",
        "name": name,
        "description": description,
        "encodingFormat": format,
        "contentSize": bytes.len().to_string(),
    })
}
