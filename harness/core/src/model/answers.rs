//! The text at the top of a paper's page.

use crate::axes::Axes;

/// The answers to a reader's three questions: `answers`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    /// Whether the paper holds. The page prints the computed answer before this text.
    pub holds: Answer,
    /// The gain, or the size of the effect.
    pub gain: Answer,
    /// Advice on when to use the method. It has no sentences if the manifest omits it.
    pub usage: Answer,
}

impl Answers {
    /// Returns all three, in the order of the page.
    pub const fn all(&self) -> [&Answer; 3] {
        [&self.holds, &self.gain, &self.usage]
    }
}

/// The answer to one question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// The question as printed.
    pub question: String,
    /// The claims that support it; at least one.
    pub claims: Vec<String>,
    /// One to three sentences. A sentence is omitted at a size where one of its numbers was not measured.
    pub says: Vec<Sentence>,
}

/// The paper's main result: `formula`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Formula {
    /// The formula, without delimiters.
    pub latex: String,
    /// The explanation of its symbols.
    pub says: String,
}

/// Text with measured numbers in it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sentence(pub Vec<Piece>);

/// A piece of a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    /// Literal text.
    Words(String),
    /// A number: `{C2.accuracy:%}`.
    Number(Shown),
}

/// A measured number and its format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The number.
    pub quantity: Quantity,
    /// The divisor, if any.
    pub over: Option<Quantity>,
    /// The format.
    pub format: Format,
}

/// A reference to a measured number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Quantity {
    /// The constant 1, for a reciprocal: `{1 / C4.bits}`.
    One,
    /// The number of the test that the sentence belongs to: `{}`.
    Own,
    /// The estimate of a test: `{C2.accuracy[data=iris]}`.
    Estimate {
        /// The claim's id.
        claim: String,
        /// The test's name.
        test: String,
        /// Values of the test's `each` axes that select one group.
        group: Axes,
    },
    /// The median over replicates of a metric's last value, as a table of the experiment shows it:
    /// `{rates/loss[method=gd]}`.
    Last {
        /// The experiment's name.
        experiment: String,
        /// The metric.
        metric: String,
        /// Axis values that select one row of the table.
        point: Axes,
    },
}

/// The format of a number in a sentence.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Format {
    /// The number itself.
    #[default]
    Plain,
    /// A fraction as a percentage: `%`.
    Percent,
    /// A ratio in words, such as `2.1× more` or `43 % fewer`: `more|fewer`.
    Compared {
        /// The word for a ratio above 1.
        more: String,
        /// The word for a ratio below 1.
        less: String,
    },
}
