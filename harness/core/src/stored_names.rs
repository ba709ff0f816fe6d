//! Names that runs and reports store beside their metrics. A plug-in writes them, and caches, digests and reports must
//! recognise them even without it.

/// The prefix of every name below that is a scalar or a curve.
pub const PREFIX: &str = "study:";
/// The prefix of a run's scalars that carry a note for the report in their name.
pub const NOTE: &str = "study:note:";
/// A scalar of a run that logs no counter, so that its steps only number the values.
pub const UNCOUNTED: &str = "study:uncounted";
/// Follows a metric's column in the note of a run whose counter does not give its steps.
pub const NUMBERED: &str = "are numbered from 1";
/// The prefix of a run's scalar whose name goes on with a metric, a colon, and where its steps start again.
pub const RESTART: &str = "study:restart:";
/// The prefix of a run's curves `METRIC:INDEX`, the possible readings of unclear steps. Even indices take
/// the counter above each value, and odd ones the counter below it. Of several values at one step, indices 0 and 1
/// keep the last, and the optional 2 and 3 the first.
pub const READING: &str = "study:reading:";
/// The prefix of the other readings of a table's repeated rows. In `:METRIC`, a later row replaces the earlier ones at
/// its step. In `COLUMN:LABEL:METRIC`, the rows with that label replace the others.
pub const LATER: &str = "study:later:";
/// The prefix of a run's scalars that record a notation.
pub const NOTATION: &str = "study:notation:";
/// The prefix of a run's scalars `COLUMN@VALUE`, the final values of unused columns. Exports leave them out.
pub const FLAG: &str = "study:flag:";
/// The prefix of the scalar that holds the cost which a run's count omits, followed by the target's name.
pub const OMITTED: &str = "study:omitted:";

/// The Parquet files that plug-ins add to a run's tables. A later run removes those that it lacks.
pub const PLUGIN_FRAMES: [&str; 7] = [
    "means",
    "tasks",
    "ranks",
    "profiles",
    "leaderboard",
    "problems",
    "comparisons",
];
/// The figures that are drawn from a report's tables, and so have no CSV file to show that the program wrote them.
pub const DERIVED_FIGURES: [&str; 3] = ["leaderboard", "leaderboard-profile", "leaderboard-tuning"];
