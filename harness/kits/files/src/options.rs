//! Options that override what is detected from a file.

/// The separator between the cells of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Separator {
    /// `,`
    Comma,
    /// `;`
    Semicolon,
    /// One tab.
    Tab,
    /// `|`
    Bar,
    /// Any number of spaces and tabs.
    Spaces,
}

impl Separator {
    /// All separators. If two fit a file equally well, the earlier one is used.
    pub const ALL: [Self; 5] = [
        Self::Comma,
        Self::Semicolon,
        Self::Tab,
        Self::Bar,
        Self::Spaces,
    ];

    /// Returns its name in options and messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Comma => "comma",
            Self::Semicolon => "semicolon",
            Self::Tab => "tab",
            Self::Bar => "bar",
            Self::Spaces => "spaces",
        }
    }

    /// Returns the separator with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|other| other.name() == name)
    }

    pub(crate) const fn byte(self) -> u8 {
        match self {
            Self::Comma => b',',
            Self::Semicolon => b';',
            Self::Bar => b'|',
            Self::Tab | Self::Spaces => b'\t',
        }
    }
}

/// The decimal separator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecimalSign {
    /// `0.5`
    Point,
    /// `0,5`
    Comma,
}

impl DecimalSign {
    /// Both signs.
    pub const ALL: [Self; 2] = [Self::Point, Self::Comma];

    /// Returns its character.
    pub const fn symbol(self) -> char {
        match self {
            Self::Point => '.',
            Self::Comma => ',',
        }
    }

    /// Returns the sign that may group thousands if this one is the decimal sign.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::Point => Self::Comma,
            Self::Comma => Self::Point,
        }
    }

    /// Returns its name in options and messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Point => "point",
            Self::Comma => "comma",
        }
    }
}

/// Parsing options. Any that is `None` is detected from the file.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Whether the user can pass these options, so that messages may suggest them.
    pub can_be_given: bool,
    /// The name of its encoding.
    pub encoding: Option<String>,
    /// The separator between cells.
    pub separator: Option<Separator>,
    /// The decimal separator.
    pub decimal: Option<DecimalSign>,
    /// The sign that groups thousands. Numbers may then also have a currency sign.
    pub thousands: Option<DecimalSign>,
    /// Whether the first line is a header.
    pub header: Option<bool>,
    /// Whether the first column numbers the rows.
    pub row_numbers: Option<bool>,
    /// Columns to drop, by name or by number from 1.
    pub without: Vec<String>,
    /// Columns that are features, although they look like identifiers, categories or copies of the labels.
    pub keep: Vec<String>,
    /// The expected number of rows, if known.
    pub rows: Option<usize>,
}

impl Options {
    /// Returns the suffix of a remedy that suggests an option, if the user can pass options.
    pub(crate) fn or_option(&self, option: &str) -> String {
        if self.can_be_given {
            format!(", or {option}")
        } else {
            String::new()
        }
    }
}
