//! Maps links in the repository to links on the site.

use std::path::Path;

use crate::html::is_safe_url;

/// Returns a file's path on the site: pages become `.html`, and `README.md` becomes `index.html`. Rust sources become
/// pages too, because a browser would download them.
pub(crate) fn html(path: &str) -> String {
    match path.strip_suffix(".md") {
        None if crate::has_extension(path, "rs") => format!("{path}.html"),
        None => path.to_owned(),
        Some("README") => "index.html".to_owned(),
        Some(stem) => match stem.strip_suffix("/README") {
            Some(folder) => format!("{folder}/index.html"),
            None => format!("{stem}.html"),
        },
    }
}

/// Returns the path of a figure's wide version.
pub(crate) fn wide(path: &str) -> String {
    format!("{}-wide.svg", path.trim_end_matches(".svg"))
}

/// Returns the relative path from a page to the root.
pub(crate) fn path_to_root(page: &str) -> String {
    "../".repeat(page.matches('/').count())
}

/// The target of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LinkTarget {
    /// An external URL, or an anchor on the same page.
    Verbatim,
    /// A file of the repository, with its anchor (`#…`, or empty).
    File(String, String),
    /// A missing file, or a folder without a page.
    Missing,
}

/// Resolves a link, never to a file outside the repository.
pub(crate) fn target(root: &Path, page: &str, link: &str) -> LinkTarget {
    if is_safe_url(link) {
        return LinkTarget::Verbatim;
    }

    let (file, anchor) = link.split_at(link.find('#').unwrap_or(link.len()));
    let mut folders: Vec<&str> = page.split('/').collect();
    folders.pop();
    for component in file.split('/') {
        match component {
            "" | "." => {}
            ".." => {
                if folders.pop().is_none() {
                    return LinkTarget::Missing;
                }
            }
            name => folders.push(name),
        }
    }

    let path = folders.join("/");
    let readme = format!("{path}/README.md");
    if root.join(&path).is_file() {
        LinkTarget::File(path, anchor.to_owned())
    } else if root.join(&readme).is_file() {
        LinkTarget::File(readme, anchor.to_owned())
    } else {
        LinkTarget::Missing
    }
}

/// Rewrites the links in an SVG to pages of the site.
pub(crate) fn rewrite_svg_links(svg: &str) -> String {
    svg.replace(".md\">", ".html\">")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_keep_the_paths_of_their_sources() {
        assert_eq!(html("README.md"), "index.html");
        assert_eq!(html("a/README.md"), "a/index.html");
        assert_eq!(html("a/b.md"), "a/b.html");
        assert_eq!(html("a/b.rs"), "a/b.rs.html");
        assert_eq!(html("a/b.csv"), "a/b.csv");
        assert_eq!(path_to_root("a/b/c.md"), "../../");
    }

    #[test]
    fn links_stay_inside_the_repository() {
        let folder = tempfile::tempdir().expect("a folder");
        let root = folder.path().join("root");
        std::fs::create_dir_all(root.join("a/b")).expect("folders");
        std::fs::write(root.join("a/README.md"), "").expect("a page");
        std::fs::write(folder.path().join("secret"), "").expect("a file");
        let file = |anchor: &str| LinkTarget::File("a/README.md".into(), anchor.into());
        assert_eq!(target(&root, "a/x.md", "README.md#top"), file("#top"));
        assert_eq!(target(&root, "a/b/x.md", ".."), file(""));
        assert_eq!(target(&root, "a/x.md", "b"), LinkTarget::Missing);
        assert_eq!(target(&root, "a/x.md", "../../secret"), LinkTarget::Missing);
        assert_eq!(
            target(&root, "a/x.md", "https://a.org/b"),
            LinkTarget::Verbatim
        );
        let script = "javascript://a.org/%0ax()";
        assert_eq!(target(&root, "a/x.md", script), LinkTarget::Missing);
    }
}
