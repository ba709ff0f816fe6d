//! The keys of `[race]`.

use harness_core::manifest::keys::form::Kind::{Flag, Integer, Line, Name, OneOrMore, Table, Text};
use harness_core::manifest::keys::form::{Form, optional, required};

/// `[race]`.
pub(crate) static RACE: Form = Form {
    title: "[race]",
    description: "Makes the manifest a [race](races.md). It needs an experiment `leaderboard` with the axes \
           `method`, `problem`, `budget` and `trials`.",
    keys: &[
        optional("problems", Text, "The problems, described in Markdown. A user's problem \
             replaces it.", "\"The problem is a noisy quadratic.\""),
        optional("template", Text, "The Python entry that `new NAME --race RACE` writes.",
            "\"def method(problem): return problem.start\""),
        optional("accepts", OneOrMore(&Name), "Other races whose entries run in this one unchanged.",
            "\"optimisers\""),
        optional("reference", Line, "The baseline over which speed-ups are measured. An experiment \
             `reference` runs it at `factor` times the budget.", "\"adamw\""),
        optional("is-recorded", Flag, "Whether its own results ship with the program, so that only entries run.",
            "true").or("false"),
        optional("own-problem", Table(&ECONOMY), "Fewer runs for a user's problem.",
            "{ trials = 6, replicates = 3 }"),
        optional("scope", Text, "What the ranking shows, for the top of the page.",
            "\"It screens for large gains.\""),
        optional("resolution-percent", Integer(1), "The speed-up that cheap changes gain over `strong-adam`, \
             printed beside each “Yes”.", "11"),
        optional("handicapped", OneOrMore(&Name), "Baselines to mark while `initialisation` is `tuned`.",
            "\"nesterov\""),
    ],
};

/// `own-problem` of `[race]`.
pub(crate) static ECONOMY: Form = Form {
    title: "`own-problem`",
    description: "The runs on a user's problem at size quick, in a race that tunes once for all replicates.",
    keys: &[
        required("trials", Integer(1), "The number of tuning trials.", "6"),
        required("replicates", Integer(2), "The number of scored runs.", "3"),
    ],
};
