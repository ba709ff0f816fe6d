//! Tokenises a source file, dropping comments and test-only code.

use proc_macro2::{Delimiter, Group, Spacing, TokenStream, TokenTree};

use crate::error::BuildError;

/// The words with which an item can start, after its attributes and visibility.
const ITEM_KEYWORDS: [&str; 15] = [
    "mod",
    "fn",
    "use",
    "impl",
    "const",
    "static",
    "struct",
    "enum",
    "type",
    "trait",
    "extern",
    "unsafe",
    "async",
    "union",
    "macro_rules",
];

/// The tokens of one file that can affect a result.
#[derive(Debug)]
pub(crate) struct TokenisedFile {
    pub(crate) tokens: Vec<TokenTree>,
    /// The names of out-of-line modules that are compiled only in tests.
    pub(crate) test_modules: Vec<String>,
}

impl TokenisedFile {
    /// Tokenises a file. Returns `None` if the text is not valid Rust.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let stream: TokenStream = text.parse().ok()?;
        let mut test_modules = Vec::new();
        let tokens = strip(stream, &mut test_modules);
        // A module may also be declared for non-test builds, with a different file.
        test_modules.retain(|name| count(&tokens, name) == 0);
        Some(Self {
            tokens,
            test_modules,
        })
    }
}

/// Removes documentation and test-only items.
fn strip(stream: TokenStream, test_modules: &mut Vec<String>) -> Vec<TokenTree> {
    let trees: Vec<TokenTree> = stream.into_iter().collect();
    let mut kept_trees = Vec::with_capacity(trees.len());
    let mut index = 0;
    while let Some(tree) = trees.get(index) {
        if let Some((attribute, after)) = attribute(&trees, index) {
            if is_documentation(attribute) {
                index = after;
                continue;
            }
            if is_test_only(attribute)
                && let Some(end) = end_of_item(&trees, after)
            {
                test_modules.extend(declared_module(&trees[after..end]));
                index = end;
                continue;
            }
        }

        kept_trees.push(match tree {
            TokenTree::Group(group) => {
                // Test modules nested inside inline modules are not resolved to files.
                let inner = strip(group.stream(), &mut Vec::new());
                Group::new(group.delimiter(), inner.into_iter().collect()).into()
            }
            other => other.clone(),
        });
        index += 1;
    }
    kept_trees
}

/// Parses the attribute that starts at `index`. Returns its contents and the index after it.
pub(crate) fn attribute(trees: &[TokenTree], index: usize) -> Option<(&Group, usize)> {
    if !is_punct(trees.get(index)?, '#') {
        return None;
    }
    let inner = usize::from(is_punct(trees.get(index + 1)?, '!'));
    match trees.get(index + 1 + inner)? {
        TokenTree::Group(group) if group.delimiter() == Delimiter::Bracket => {
            Some((group, index + inner + 2))
        }
        _ => None,
    }
}

fn is_documentation(attribute: &Group) -> bool {
    let first = attribute.stream().into_iter().next();
    first.is_some_and(|tree| is_ident(&tree, "doc"))
}

/// Returns whether the attribute is `#[test]` or `#[cfg(test)]`.
fn is_test_only(attribute: &Group) -> bool {
    let trees = tokens_of(attribute);
    match trees.as_slice() {
        [one] => is_ident(one, "test"),
        [cfg, TokenTree::Group(condition)] if is_ident(cfg, "cfg") => {
            matches!(tokens_of(condition).as_slice(), [one] if is_ident(one, "test"))
        }
        _ => false,
    }
}

/// Returns the index after the item that starts at `index`, or `None` for a non-item such as a
/// field. The end is never overestimated, so tokens outside the item are never dropped.
fn end_of_item(trees: &[TokenTree], index: usize) -> Option<usize> {
    let start = skip_attributes_and_visibility(trees, index)?;
    let keyword = ITEM_KEYWORDS
        .into_iter()
        .find(|word| is_ident(&trees[start], word))?;

    // These items can contain braces that do not end them.
    let only_semicolon = match keyword {
        "use" | "static" | "type" => true,
        "const" => !trees.get(start + 1).is_some_and(starts_function),
        _ => false,
    };

    let length = trees[start..].iter().position(|tree| match tree {
        TokenTree::Group(group) => !only_semicolon && group.delimiter() == Delimiter::Brace,
        other => is_punct(other, ';'),
    })?;
    Some(start + length + 1)
}

fn skip_attributes_and_visibility(trees: &[TokenTree], mut index: usize) -> Option<usize> {
    while let Some((_, after)) = attribute(trees, index) {
        index = after;
    }
    if !is_ident(trees.get(index)?, "pub") {
        return Some(index);
    }
    match trees.get(index + 1)? {
        TokenTree::Group(scope) if scope.delimiter() == Delimiter::Parenthesis => Some(index + 2),
        _ => Some(index + 1),
    }
}

fn starts_function(tree: &TokenTree) -> bool {
    ["fn", "unsafe", "async", "extern"]
        .iter()
        .any(|word| is_ident(tree, word))
}

/// Returns the module name if the item ends in `mod name;`.
pub(crate) fn declared_module(item: &[TokenTree]) -> Option<String> {
    match item {
        [.., word, TokenTree::Ident(name), end] if is_ident(word, "mod") && is_punct(end, ';') => {
            Some(name.to_string())
        }
        _ => None,
    }
}

/// Returns the tokens inside a group.
pub(crate) fn tokens_of(group: &Group) -> Vec<TokenTree> {
    group.stream().into_iter().collect()
}

pub(crate) fn is_punct(tree: &TokenTree, symbol: char) -> bool {
    matches!(tree, TokenTree::Punct(punct) if punct.as_char() == symbol)
}

pub(crate) fn is_ident(tree: &TokenTree, word: &str) -> bool {
    matches!(tree, TokenTree::Ident(ident) if *ident == word)
}

/// Returns whether the tokens start with `::`.
pub(crate) fn is_path_separator(trees: &[TokenTree]) -> bool {
    matches!(trees, [a, b, ..] if is_punct(a, ':') && is_punct(b, ':'))
}

/// Calls `visit` on the token list and, recursively, on the contents of every group.
pub(crate) fn visit_token_lists(
    trees: &[TokenTree],
    visit: &mut impl FnMut(&[TokenTree]) -> Result<(), BuildError>,
) -> Result<(), BuildError> {
    visit(trees)?;
    for tree in trees {
        if let TokenTree::Group(group) = tree {
            let inner = tokens_of(group);
            visit_token_lists(&inner, visit)?;
        }
    }
    Ok(())
}

/// Counts the occurrences of an identifier, including inside groups.
pub(crate) fn count(trees: &[TokenTree], word: &str) -> usize {
    trees
        .iter()
        .map(|tree| match tree {
            TokenTree::Group(group) => count(&tokens_of(group), word),
            other => usize::from(is_ident(other, word)),
        })
        .sum()
}

/// The byte that precedes each kind of token in a hash.
#[derive(Clone, Copy)]
enum Tag {
    Ident = 0,
    Literal = 1,
    Punct = 2,
    JointPunct = 3,
    GroupStart = 4,
    GroupEnd = 5,
}

fn hash_token(hasher: &mut blake3::Hasher, tag: Tag, text: &str) {
    hasher.update(&[tag as u8]);
    hasher.update(&(text.len() as u64).to_le_bytes());
    hasher.update(text.as_bytes());
}

/// Hashes tokens with an encoding that is unique to each token list.
pub(crate) fn hash(trees: &[TokenTree], hasher: &mut blake3::Hasher) {
    for tree in trees {
        match tree {
            TokenTree::Ident(ident) => hash_token(hasher, Tag::Ident, &ident.to_string()),
            TokenTree::Literal(literal) => hash_token(hasher, Tag::Literal, &literal.to_string()),
            TokenTree::Punct(punct) => {
                let tag = match punct.spacing() {
                    Spacing::Alone => Tag::Punct,
                    Spacing::Joint => Tag::JointPunct,
                };
                hash_token(hasher, tag, punct.as_char().encode_utf8(&mut [0; 4]));
            }
            TokenTree::Group(group) => {
                let delimiter = match group.delimiter() {
                    Delimiter::Parenthesis => "(",
                    Delimiter::Brace => "{",
                    Delimiter::Bracket => "[",
                    Delimiter::None => "",
                };
                hash_token(hasher, Tag::GroupStart, delimiter);
                hash(&tokens_of(group), hasher);
                hasher.update(&[Tag::GroupEnd as u8]);
            }
        }
    }
}
