//! The grammar of a one-line claim.

use crate::model::{Criterion, Scale};
use crate::value::Value;

pub(super) const FORMS: &str = "write `A beats B [by MARGIN]`, `A matches B within MARGIN` or `A reaches NUMBER [within MARGIN]`, \
    optionally with `on METRIC`";

/// The words that start a clause after the object.
const PREPOSITIONS: [&str; 3] = ["on", "by", "within"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Verb {
    Beats,
    Matches,
    Reaches,
}

impl Verb {
    /// Returns the verb of a sentence, with its index among the words.
    fn find(words: &[String]) -> Option<(Self, usize)> {
        [
            (Self::Beats, "beats"),
            (Self::Matches, "matches"),
            (Self::Reaches, "reaches"),
        ]
        .into_iter()
        .find_map(|(verb, name)| Some((verb, words.iter().position(|word| word == name)?)))
    }

    /// Returns the word that introduces the margin.
    const fn margin_word(self) -> &'static str {
        match self {
            Self::Beats => "by",
            Self::Matches | Self::Reaches => "within",
        }
    }
}

/// The parts of a claim's sentence.
pub(super) struct Sentence {
    pub(super) subject: String,
    pub(super) verb: Verb,
    pub(super) object: String,
    margin: f64,
    /// The scale of the margin, if there is one: relative for a percentage.
    pub(super) scale: Option<Scale>,
    pub(super) metric: Option<String>,
}

impl Sentence {
    /// Returns `None` unless the text has one of the [`FORMS`].
    pub(super) fn parse(text: &str) -> Option<Self> {
        let words = shlex::split(text)?;
        let (verb, index) = Verb::find(&words)?;
        let mut clauses = words[index..].chunk_by(|_, next| !PREPOSITIONS.contains(&next.as_str()));
        let mut sentence = Self {
            subject: words[..index].join(" "),
            verb,
            object: clauses.next()?[1..].join(" "),
            margin: 0.0,
            scale: None,
            metric: None,
        };

        for clause in clauses {
            let preposition = &clause[0];
            let rest = clause[1..].join(" ");
            if preposition == "on" && sentence.metric.is_none() {
                sentence.metric = Some(rest);
            } else if preposition == verb.margin_word() && sentence.scale.is_none() {
                sentence.margin = Value::parse(rest.trim_end_matches(['%', ' '])).as_f64()?;
                sentence.scale = Some(if rest.ends_with('%') {
                    Scale::Relative
                } else {
                    Scale::Absolute
                });
            } else {
                return None;
            }
        }

        let has_valid_margin = match verb {
            Verb::Matches => sentence.margin > 0.0,
            Verb::Beats | Verb::Reaches => sentence.margin >= 0.0,
        };
        (has_valid_margin && !sentence.object.is_empty()).then_some(sentence)
    }

    /// Returns the criterion around `centre`, which is 0 for a difference.
    pub(super) fn criterion(&self, centre: f64, higher_is_better: bool) -> Criterion {
        // Rounded, so that 0.3 − 0.1 is printed as 0.2.
        let shifted = |by: f64| format!("{:.14e}", centre + by).parse().unwrap_or(centre);
        let open = self.verb == Verb::Beats;
        let lead = if open { self.margin } else { -self.margin };

        let mut criterion = Criterion {
            open,
            ..Criterion::ALL
        };
        if self.verb == Verb::Matches || higher_is_better {
            criterion.low = shifted(lead);
        }
        if self.verb == Verb::Matches || !higher_is_better {
            criterion.high = shifted(-lead);
        }
        criterion
    }
}
