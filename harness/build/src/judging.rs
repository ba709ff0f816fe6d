//! Detects code that only evaluates claims and can therefore be excluded from cache keys.

use proc_macro2::TokenTree;

use crate::code::{count, is_ident, is_path_separator, is_punct, tokens_of, visit_token_lists};

/// Returns the modules that `lib.rs` names in the `checks` field of its `Paper`. Each comes with
/// the number of occurrences of its name that this use and its declaration account for.
pub(crate) fn statistics_modules(lib: &[TokenTree]) -> Vec<(String, usize)> {
    let mut modules: Vec<(String, usize)> = Vec::new();
    let _ = visit_token_lists(lib, &mut |list| {
        for index in 0..list.len() {
            let Some(value) = checks_field(&list[index..]) else {
                continue;
            };
            for name in first_segments(value) {
                if modules.iter().any(|(other, _)| *other == name) {
                    continue;
                }
                // The name appears in `mod NAME;`, in the value, and perhaps as the field's own name.
                let occurrences = 1 + count(value, &name) + usize::from(name == "checks");
                modules.push((name, occurrences));
            }
        }
        Ok(())
    });
    modules
}

/// Returns the value of the field `checks: VALUE`, if the tokens start with it.
fn checks_field(trees: &[TokenTree]) -> Option<&[TokenTree]> {
    let [name, colon, rest @ ..] = trees else {
        return None;
    };
    if !is_ident(name, "checks") || !is_punct(colon, ':') || is_path_separator(&trees[1..]) {
        return None;
    }
    rest.split(|tree| is_punct(tree, ',')).next()
}

/// Returns the first segment of every path.
fn first_segments(trees: &[TokenTree]) -> Vec<String> {
    let mut names = Vec::new();
    for (index, tree) in trees.iter().enumerate() {
        match tree {
            TokenTree::Group(group) => names.extend(first_segments(&tokens_of(group))),
            TokenTree::Ident(name)
                if is_path_separator(&trees[index + 1..])
                    && prefix_of(trees, index) == Prefix::Absent =>
            {
                names.push(name.to_string());
            }
            _ => {}
        }
    }
    names
}

/// Returns whether a file other than `lib.rs` uses the crate's top-level module `name`. Ignores
/// another crate's module of the same name, whether qualified or imported.
pub(crate) fn uses_own_module(trees: &[TokenTree], name: &str) -> bool {
    let imported = is_imported(trees, name);
    has_local_use(trees, name, imported)
}

/// The path that precedes a token.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Prefix {
    Absent,
    /// `crate::`, `self::` or `super::`.
    ThisCrate,
    Other,
}

fn prefix_of(trees: &[TokenTree], index: usize) -> Prefix {
    if index < 2 || !is_path_separator(&trees[index - 2..]) {
        return Prefix::Absent;
    }

    let is_this_crate = index >= 3
        && ["crate", "self", "super"]
            .iter()
            .any(|word| is_ident(&trees[index - 3], word));
    if is_this_crate {
        Prefix::ThisCrate
    } else {
        Prefix::Other
    }
}

fn is_imported(trees: &[TokenTree], name: &str) -> bool {
    trees.iter().enumerate().any(|(index, tree)| {
        let is_external = prefix_of(trees, index) == Prefix::Other;
        match tree {
            TokenTree::Group(group) if is_external => count(&tokens_of(group), name) > 0,
            TokenTree::Group(group) => is_imported(&tokens_of(group), name),
            other => is_external && is_ident(other, name),
        }
    })
}

fn has_local_use(trees: &[TokenTree], name: &str, imported: bool) -> bool {
    trees
        .iter()
        .enumerate()
        .any(|(index, tree)| match (prefix_of(trees, index), tree) {
            (Prefix::Other, _) => false,
            (Prefix::ThisCrate, TokenTree::Group(group)) => count(&tokens_of(group), name) > 0,
            (Prefix::ThisCrate, _) => is_ident(tree, name),
            (Prefix::Absent, TokenTree::Group(group)) => {
                has_local_use(&tokens_of(group), name, imported)
            }
            (Prefix::Absent, _) => !imported && is_ident(tree, name),
        })
}
