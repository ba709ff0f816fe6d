//! Finds the files that a source file references through `include_str!`, similar macros and
//! `#[path]`.

use std::path::{Path, PathBuf};

use proc_macro2::{Delimiter, TokenTree};

use crate::code::{attribute, is_ident, is_punct, tokens_of, visit_token_lists};
use crate::error::{BuildError, path_error};

/// Returns the files referenced by `file`, a source of the package in `folder`.
///
/// # Errors
/// Fails if a path is not a literal, because the file then cannot be determined.
pub(crate) fn included(
    trees: &[TokenTree],
    file: &Path,
    folder: &Path,
) -> Result<Vec<PathBuf>, BuildError> {
    let parent = file.parent().unwrap_or(Path::new(""));
    let mut files = Vec::new();
    visit_token_lists(trees, &mut |list| {
        for index in 0..list.len() {
            if let Some(path) = path_attribute(list, index) {
                files.push(parent.join(path));
            }

            let Some((name, arguments)) = include_macro(&list[index..]) else {
                continue;
            };
            match included_path(&arguments, folder) {
                Some(IncludedPath::File(path)) => files.push(parent.join(path)),
                // The build script generates this file, and all of the script's possible inputs are
                // hashed.
                Some(IncludedPath::Generated) => {}
                None => {
                    let message =
                        "must name its file by a literal, so that cache keys can cover it";
                    return Err(path_error(file, format!("{name}!(…) {message}")));
                }
            }
        }
        Ok(())
    })?;
    Ok(files)
}

/// Parses `#[path = "file"]` at `index`.
fn path_attribute(trees: &[TokenTree], index: usize) -> Option<String> {
    let (attribute, _) = attribute(trees, index)?;
    match tokens_of(attribute).as_slice() {
        [word, symbol, literal] if is_ident(word, "path") && is_punct(symbol, '=') => {
            string_literal(literal)
        }
        _ => None,
    }
}

/// Returns the name and arguments of the macro with which the tokens start, if it includes a file.
fn include_macro(trees: &[TokenTree]) -> Option<(&'static str, Vec<TokenTree>)> {
    let [word, symbol, TokenTree::Group(arguments), ..] = trees else {
        return None;
    };
    let name = ["include", "include_str", "include_bytes"]
        .into_iter()
        .find(|name| is_ident(word, name))?;
    is_punct(symbol, '!').then(|| (name, tokens_of(arguments)))
}

enum IncludedPath {
    File(PathBuf),
    Generated,
}

/// Parses `"file"` or `concat!(env!("CARGO_MANIFEST_DIR"), "file")`.
fn included_path(arguments: &[TokenTree], folder: &Path) -> Option<IncludedPath> {
    match arguments {
        [literal] | [literal, TokenTree::Punct(_)] => {
            string_literal(literal).map(|name| IncludedPath::File(name.into()))
        }
        [word, symbol, TokenTree::Group(parts)]
            if is_ident(word, "concat") && is_punct(symbol, '!') =>
        {
            concatenated_path(&tokens_of(parts), folder)
        }
        _ => None,
    }
}

/// Evaluates the arguments of `concat!`.
fn concatenated_path(arguments: &[TokenTree], folder: &Path) -> Option<IncludedPath> {
    let mut path = String::new();
    for part in arguments.split(|tree| is_punct(tree, ',')) {
        match part {
            [] => {}
            [literal] => path.push_str(&string_literal(literal)?),
            [env, symbol, TokenTree::Group(variable)]
                if is_ident(env, "env") && is_punct(symbol, '!') =>
            {
                match string_literal(tokens_of(variable).first()?)?.as_str() {
                    "CARGO_MANIFEST_DIR" => path.push_str(folder.to_str()?),
                    "OUT_DIR" => return Some(IncludedPath::Generated),
                    _ => return None,
                }
            }
            _ => return None,
        }
    }
    Some(IncludedPath::File(path.into()))
}

/// Returns the contents of a string literal, or `None` if it contains escapes.
fn string_literal(tree: &TokenTree) -> Option<String> {
    match tree {
        TokenTree::Literal(literal) => {
            let text = literal.to_string();
            let inner = text
                .trim_start_matches('r')
                .trim_matches('#')
                .strip_prefix('"')?
                .strip_suffix('"')?;
            (!inner.contains('\\')).then(|| inner.to_owned())
        }
        TokenTree::Group(group) if group.delimiter() == Delimiter::None => {
            string_literal(tokens_of(group).first()?)
        }
        _ => None,
    }
}
