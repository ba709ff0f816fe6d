//! The options that may follow the path of an edge list.

use harness_cell::user_file::excerpt;

use crate::options::Separator;

const OPTION_NAMES: [&str; 7] = [
    "weights",
    "loops",
    "duplicates",
    "components",
    "header",
    "row-numbers",
    "separator",
];

/// Options for reading an edge list and reducing it to a simple undirected network.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct NetworkOptions {
    /// Whether weights and other columns are ignored.
    pub ignore_weights: bool,
    /// Whether self-loops are dropped.
    pub drop_loops: bool,
    /// Whether repeated edges, in either direction, become one.
    pub merge_duplicates: bool,
    /// Whether only the largest connected component is kept.
    pub largest_component: bool,
    /// Whether the first line is a header; detected if `None`.
    pub header: Option<bool>,
    /// Whether the first column numbers the edges; detected if `None`.
    pub row_numbers: Option<bool>,
    /// The separator; detected if `None`.
    pub separator: Option<Separator>,
}

impl NetworkOptions {
    /// Splits `PATH:NAME=VALUE:…` into the path and the options. Other colons belong to the path.
    pub(crate) fn split(file: &str) -> (&str, &str) {
        for (offset, _) in file.match_indices(':') {
            if let Some((name, _)) = file[offset + 1..].split_once('=')
                && OPTION_NAMES.contains(&name)
            {
                return file.split_at(offset);
            }
        }
        (file, "")
    }

    /// Parses options that are separated by colons.
    ///
    /// # Errors
    /// An unknown option or value.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut options = Self::default();
        for option in text.split(':').filter(|option| !option.is_empty()) {
            let separator = option.strip_prefix("separator=").and_then(Separator::named);
            match option {
                "weights=ignore" => options.ignore_weights = true,
                "loops=drop" => options.drop_loops = true,
                "duplicates=merge" => options.merge_duplicates = true,
                "components=largest" => options.largest_component = true,
                "header=yes" => options.header = Some(true),
                "header=no" => options.header = Some(false),
                "row-numbers=yes" => options.row_numbers = Some(true),
                "row-numbers=no" => options.row_numbers = Some(false),
                _ if separator.is_some() => options.separator = separator,
                _ => {
                    return Err(format!(
                        "unknown option `{}`; expected weights=ignore, loops=drop, duplicates=merge, \
                         components=largest, header=yes|no, row-numbers=yes|no or separator={}",
                        excerpt(option),
                        Separator::ALL.map(Separator::name).join("|")
                    ));
                }
            }
        }
        Ok(options)
    }
}
