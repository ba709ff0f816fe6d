//! Tells apart the kinds of line in which a name appears, such as those of training and of testing.

/// Words that vary within one kind of line.
const NOISE: [&str; 3] = ["am", "pm", "eta"];
/// Words that stand where a number usually does.
const VALUES: [&str; 7] = ["nan", "inf", "none", "null", "true", "false", "tensor"];
/// Words whose number tells quantities apart, instead of counting steps.
const INSTANCES: [&str; 3] = ["rank", "fold", "class"];

/// The part of the data that a word names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Split {
    Train,
    Validation,
    Test,
}

impl Split {
    pub(crate) fn of(word: &str) -> Option<Self> {
        match word.to_lowercase().as_str() {
            "train" | "training" => Some(Self::Train),
            "val" | "valid" | "validation" | "dev" | "eval" | "evaluation" => {
                Some(Self::Validation)
            }
            "test" | "testing" => Some(Self::Test),
            _ => None,
        }
    }

    /// Returns the splits that a text names.
    pub(crate) fn all_in(text: &str) -> Vec<Self> {
        let words = text.split(|c: char| !c.is_alphabetic());
        words.filter_map(Self::of).collect()
    }
}

/// The words around a number that stay the same from step to step.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Kind {
    pub(super) splits: Vec<Split>,
    pub(super) words: Vec<String>,
    /// The words whose number tells quantities apart, such as `rank0`.
    pub(super) instances: Vec<String>,
    /// Whether the line calls its value final.
    pub(super) is_final: bool,
}

impl Kind {
    /// Describes a line by its text before a name and after the number.
    pub(super) fn of(before: &str, after: &str) -> Self {
        let mut kind = Self::default();
        let before = tokens(before);
        for (index, token) in before.iter().enumerate() {
            let value = before.get(index + 1).filter(|next| is_value(next));
            let word = token.replace(char::is_numeric, "");
            if is_value(token) || NOISE.contains(&word.as_str()) {
                continue;
            }

            if let Some(split) = Split::of(token) {
                kind.splits.push(split);
            } else if token == "final" {
                kind.is_final = true;
            } else if INSTANCES.contains(&token.as_str()) {
                kind.instances.push(format!("{token}{value:?}"));
            } else if ["rank", "fold", "gpu", "top", "top-"].contains(&word.as_str()) {
                kind.instances.push(token.clone());
            } else if value.is_none() || kind == Self::default() {
                // Later words with a value are other metrics, which come and go.
                kind.words.push(word);
            }
        }

        let mut after = tokens(after);
        after.pop_if(|last| last == "set" || last == "data");
        kind.splits
            .extend(after.last().and_then(|last| Split::of(last)));
        kind
    }
}

fn tokens(text: &str) -> Vec<String> {
    text.split(|c: char| c.is_whitespace() || ":=,;|()[]{}'\"".contains(c))
        .filter(|token| token.contains(char::is_alphanumeric))
        .map(|token| token.trim_matches(['*', '#']).to_lowercase())
        .collect()
}

fn is_value(token: &str) -> bool {
    !token.starts_with(char::is_alphabetic) || VALUES.contains(&token) || token.starts_with("np.")
}
