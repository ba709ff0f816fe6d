//! The short citation that names a paper in lists and in the terminal.

use harness_core::manifest::Manifest;

/// Formats a title with whatever is known of its authors, venue and year.
pub fn citation(manifest: &Manifest) -> String {
    let paper = &manifest.paper;
    let authors = authors(&paper.authors);

    // The volume and pages follow the first comma.
    let venue = paper.venue.split(',').next().unwrap_or_default();
    let year = paper.year.to_string();
    let venue = if paper.year == 0 || venue.contains(&year) {
        venue.to_owned()
    } else if venue.ends_with(|c: char| c.is_ascii_digit()) {
        // The year must not run into another number.
        format!("{venue}, {year}")
    } else {
        format!("{venue} {year}")
    };

    let mut parts = vec![authors.as_str(), venue.trim()];
    parts.retain(|part| !part.is_empty());
    match parts.as_slice() {
        [] => paper.title.clone(),
        _ => format!("{} ({})", paper.title, parts.join(", ")),
    }
}

fn authors(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [one] => surname(one),
        [one, two] => format!("{} and {}", surname(one), surname(two)),
        [first, ..] => format!("{} et al.", surname(first)),
    }
}

fn surname(name: &str) -> String {
    name.rsplit(' ').next().unwrap_or_default().to_owned()
}
