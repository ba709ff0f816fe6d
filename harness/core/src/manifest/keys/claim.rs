//! The keys of claims.

use super::paper::{MISREAD, REVISION};
use super::common::{AT, BASIS, ESTIMAND, RATIO_FROM, SCALE, SHARE, STEP, TUNED_AXIS, WHERE};
use super::form::Kind::{
    Either, Integer, Line, List, Map, Name, Number, OneOrMore, Table, Text, Value, Words,
};
use super::form::{Form, Key, Kind, optional, required};
use crate::model::{Concern, Scale};

const SIZES: Kind = OneOrMore(&Words(&["smoke", "quick", "paper", "large"]));

const SHEET: Key = optional("sheet", Text, "The criterion in `SHEET.md`, verbatim.", "\"slope −1 ± 0.1\"");
const TOLERANCE: Key = optional("tolerance", Text, "The reason for the tolerances.",
    "\"The fit is over four decades.\"");
const CONTROL_LIST: Kind = List(&Table(&CONTROL));
const CONTROLS: Key = optional("controls", CONTROL_LIST, "The nearest settings without the property: \
     each must make a test fail.", "[{ name = \"frozen\", set = { order = \"frozen\" }, \
     because = \"It has a bias.\" }]");

/// `[details.ID]`.
pub static DETAILS: Form = Form {
    title: "the details of a claim",
    description: "A table `[details.ID]` holds keys of the claim `ID` apart from it, to keep `paper.toml` short. \
             A key cannot be both here and in the claim.",
    keys: &[SHEET, TOLERANCE, CONTROLS],
};

/// `[[claim]]`.
pub static CLAIM: Form = Form {
    title: "[[claim]]",
    description: "A statement that must pass its tests and fail under its controls. \
             `experiment`, `where`, `each` and `estimand` are defaults for its tests, but a test that \
             names another experiment inherits neither `where` nor `each`.",
    keys: &[
        required("id", Line, "Unique in the paper.", "\"C1\"").unless("it has a `test`"),
        required("says", Text, "The claim in a sentence.", "\"The loss falls like 1/t.\"")
            .unless("it has a `test`"),
        optional("test", Line, "A [one-line claim](studies.md#claims) about means, instead of `all`.",
            "\"adam beats sgd on loss\""),
        optional("tune", OneOrMore(&Either(&[Line, Table(&TUNED_AXIS)])), "Axes on which each side of `test` gets its \
             best value.", "\"lr\""),
        optional("at", Either(&[Words(&["last", "max", "min"]), Table(&CLAIM_AT)]), "Where `test` reads a curve.",
            "{ best = \"val_loss\" }").or("that of `[study]`, or last"),
        optional("tune-on", Line, "The metric by which `tune` chooses.", "\"val_loss\"")
            .or("that of `[study]` or of `best`, or the judged metric"),
        optional("confirm", Integer(0), "The new seeds on which a script's tuned settings run if the grid does not \
             decide; 0 for none.", "10").or("under half the grid's runs, at most 10, but at least `replicates`"),
        optional("differences", Words(&Scale::NAMES), "The [scale](study-tasks.md#absolute-or-relative-differences) \
             on which a claim compares across tasks.", "\"relative\"")
            .or("that of the margin or of `[study]`; otherwise both must agree"),
        optional("accept", OneOrMore(&Words(&Concern::NAMES)), "Flaws found by the [audit](studies.md#the-audit) that \
             become notes. Papers have only the last two.", "\"unequal-steps\""),
        optional("source", Text, "Where the paper states it.", "\"Theorem 1\""),
        SHEET,
        optional("kind", Words(&["headline", "secondary", "finding", "self-test"]), "A `headline` (main) \
             claim tests a statement of the paper, and a `secondary` one a smaller result. A `finding` tests our own question, and a \
             `self-test` our code.", "\"headline\"").or("secondary"),
        optional("basis", BASIS, "The source of the statement.", "\"abstract\"")
            .or("that of the paper"),
        TOLERANCE,
        optional("experiment", Name, "The experiment of its tests.", "\"rates\""),
        optional("where", WHERE, "The cells read. A test can extend or override this per axis.", "{ samples = 10 }"),
        optional("each", OneOrMore(&Name), "Axes over which its tests range.", "\"sampler\""),
        optional("estimand", ESTIMAND, "As in a test.", "\"median\"").or("that of `[defaults]`"),
        required("all", List(&Table(&TEST)), "The tests, which must all be met.",
            "[{ slope = \"loss\", within = [-1.1, -0.9] }]").unless("it is untested or has a `test`"),
        optional("lead", Line, "The test to show if all are met.", "\"slope of loss\""),
        CONTROLS,
        optional("uncontrolled", Text, "Why there is no control.", "\"A definition.\""),
        optional("untested", Text, "Why it is not tested.", "\"The data are not public.\""),
        optional("revised", OneOrMore(&Table(&REVISION)), "Changes made after results were seen, \
             oldest first. The claim is marked wherever it is counted.", "{ change = \"…\" }"),
        optional("reclassified", Text, "Why a failed main claim is now untested or has another `kind`. Its statement still fails.",
            "\"Section 4 claims less.\""),
        optional("superseded-by", Line, "A later claim that tests the same statement on new seeds. A failure stands \
             until that claim passes.", "\"C9\""),
        optional("withdrawn", Text, "Why the run is invalid. Without a successor, its statement is not tested.",
            "\"The network did not train.\""),
        optional("detached", Text, "Why it decides no statement: it tests our own question or our variant of the method, \
             or a precondition of its test failed, such as that the network trains.", "\"The authors clip gradients.\""),
        optional("misread", Table(&MISREAD), "Why it is not what the paper says. Its successor takes its place in the statements.",
            "{ source = \"Theorem 2\", because = \"…\", successor = \"C9\" }"),
        optional("expects-failed-runs", Text, "Why it reads diverged or chance-level runs. This replaces the warning.",
            "\"It tests stability.\""),
        optional("figure", Line, "Its figure: an id in its experiment, or \
             `EXPERIMENT/ID`.", "\"loss\""),
    ],
};

/// `at = { … }` of a one-line claim or a study.
pub static CLAIM_AT: Form = Form {
    title: "`at` of a one-line claim",
    description: "Exactly one of `best`, `last` and the keys of [`at`](#at). `[study]` takes only the first two.",
    keys: &[
        optional("best", Line, "At the step where this metric of the study is best.", "\"val_loss\""),
        optional("last", Integer(1), "The mean of this many final values.", "5"),
        SHARE,
        STEP,
        RATIO_FROM,
    ],
};

/// The keys of a test that name its statistic.
pub const STATISTICS: [&str; 7] =
    ["metric", "slope", "ratio", "difference", "increasing", "decreasing", "statistic"];

/// This and the following lists name the statistics with which a key may be used.
const READINGS: &[&str] = &["metric", "slope", "ratio", "difference"];
const TRENDS: &[&str] = &["increasing", "decreasing"];
const OVER_AXIS: &[&str] = &["slope", "increasing", "decreasing"];
const COMPARISONS: &[&str] = &["ratio", "difference"];
const SLOPE: &[&str] = &["slope"];
const CELLS: &[&str] =
    &["metric", "slope", "ratio", "difference", "increasing", "decreasing"];
const WITH_LIMITS: &[&str] = &["metric", "slope", "ratio", "difference", "statistic"];
/// A metric or an outcome.
const READ: Kind = Line;
const BOUND: Kind = Either(&[Number, Name]);
const POINT: Kind = Map(&Value);

/// An element of `all`.
pub(in crate::manifest) static TEST: Form = Form {
    title: "a test",
    description: "One number for each replicate, and its criterion. Exactly one of the first seven \
           keys names the statistic.",
    keys: &[
        optional("metric", READ, "A metric's value. An [outcome](methodology.md#4-no-run-is-dropped), such as \
             `outcome:diverged`, can replace any metric that is read as one number.", "\"loss\""),
        optional("slope", READ, "A metric's log–log slope over a run's steps, or along the axis `over`.", "\"loss\""),
        optional("ratio", READ, "A metric at `numerator` divided by its value at `denominator`.", "\"loss\""),
        optional("difference", READ, "Like `ratio`, but subtracts.", "\"loss\""),
        optional("increasing", READ, "A metric that must rise, at `points` of a run or `over` an \
             axis: the number is the smallest step, and must be above 0.", "\"gap\""),
        optional("decreasing", READ, "A metric that must fall.", "\"loss\""),
        optional("statistic", Name, "A statistic of the paper's own code.", "\"crossing\""),
        optional("name", Line, "Unique in the claim.", "\"slope of the loss\"")
            .or("a description, such as `slope of loss`"),
        required("experiment", Name, "The experiment read.", "\"rates\"")
            .unless("the claim gives it"),
        optional("where", WHERE, "The cells read.", "{ n = { below = 0.4 } }").or("all"),
        optional("each", OneOrMore(&Name), "Axes whose combinations of values each form one part.",
            "[\"graph\", \"nodes\"]"),
        required("estimand", ESTIMAND, "What is estimated from the replicates.", "{ share = 0.9 }")
            .unless("the claim or `[defaults]` gives it"),
        optional("matches", Name, "A [curve](#curve) that the metric must match. Each of its points is one part, and \
             needs no `each`.", "\"figure-3b\"").with(&["metric"]),
        optional("x-range", List(&Number), "The positions of the points that `matches` compares.", "[10, 50]")
            .or("all").with(&["metric"]),
        optional("within", Either(&[List(&Number), Line, Number]), "Both ends, included. With `matches`, a tolerance: \
             \"15 %\", a factor such as \"2x\", or a difference such as 0.01.", "[-1.1, -0.9]").with(WITH_LIMITS),
        optional("at-least", BOUND, "The lower end, included; or a metric, which must be reached.",
            "0.5").with(WITH_LIMITS),
        optional("at-most", BOUND, "The upper end, included; or a bounding metric, over which the largest \
             relative excess is measured.", "\"bound\"").with(WITH_LIMITS),
        optional("above", Number, "The lower end, excluded.", "0").with(WITH_LIMITS),
        optional("below", Number, "The upper end, excluded.", "1").with(WITH_LIMITS),
        optional("slack", Number, "The limit is (1 + slack) × an upper bound, or (1 − slack) × a lower bound, \
             whose slack must be below 1.", "1e-12")
            .or("0").with(&["metric"]),
        optional("at", Either(&[Words(&["last", "max", "min"]), Table(&AT)]),
            "Where a curve is read.", "{ step = 100 }").or("last").with(READINGS),
        optional("combine", Words(&["max", "min", "mean", "median", "spread"]),
            "How several cells become one number. `min` and `max` choose in hindsight for each replicate, which favours \
             a noisier method; to compare tuned methods, use the experiment's `tune`.", "\"max\"")
            .or("there must be one cell").with(CELLS),
        optional("window", List(&Number), "The range of steps, as fractions of the last step. A logarithmic fit ends \
             early if the metric converges to 0.", "[0.1, 1]")
            .or("[0.01, 1] for a slope, [0, 1] for a bound").with(&["metric", "slope"]),
        optional("over", Name, "The numeric axis along which it is read.", "\"n\"").with(OVER_AXIS),
        optional("points", List(&Number), "The steps to read, as fractions of the last step.",
            "[0.01, 0.1, 1]").with(TRENDS),
        optional("x-scale", SCALE, "The scale of the fit.", "\"linear\"")
            .or("log").with(SLOPE),
        optional("y-scale", SCALE, "The scale of the fit.", "\"linear\"")
            .or("log").with(SLOPE),
        optional("numerator", POINT, "Axis values of the first side; the rest as in `where`.",
            "{ method = \"gd\" }").with(COMPARISONS),
        optional("denominator", Either(&[POINT, List(&POINT)]), "Axis values of the second side, \
             or of several.", "{ method = \"sgd\" }").with(COMPARISONS),
        optional("against", Line, "For a slope, another metric instead of the step; for \
             several denominators \"best\", the smallest (the largest where the metric says so).",
            "\"best\"").with(&["slope", "ratio", "difference"]),
        optional("uncontrolled", Text, "Why no control makes it fail.", "\"A floor.\""),
        optional("misread", Table(&MISREAD), "Why it is not what the paper says. It is still measured, but leaves the \
             claim's verdict.", "{ source = \"Theorem 2\", because = \"…\", successor = \"C9\" }"),
        optional("measured", Line, "A phrase for tables of claims, in which `{}` is the \
             [estimate](#numbers-in-sentences). The criterion uses the same format.",
            "\"{:worse|better} than plain SGD\"")
            .or("the number, with the baseline's name in a comparison"),
    ],
};

/// An element of `controls`.
pub(in crate::manifest) static CONTROL: Form = Form {
    title: "a control",
    description: "Axis values that replace the claim's own; nothing else changes.",
    keys: &[
        required("name", Line, "Unique in the claim.", "\"frozen order\""),
        required("set", POINT, "The axis values, which the grid need not have.",
            "{ order = \"frozen\" }"),
        optional("where", WHERE, "The cells changed.", "{ data = \"asym\" }")
            .or("all"),
        optional("experiment", Name, "The experiment changed.", "\"rates\"").or("every test's"),
        optional("tests", OneOrMore(&Line), "The tests controlled.", "[\"slope of loss\"]")
            .or("all"),
        optional("sizes", SIZES, "The sizes at which it is judged.", "[\"paper\"]").or("all"),
        required("because", Text, "Why this matters.", "\"The order has a bias.\""),
        optional("finding", Text, "The conclusion, if the claim is known to hold under this control.",
            "\"The batch does not matter.\""),
    ],
};

/// `[[coverage]]`.
pub(in crate::manifest) static COVERAGE: Form = Form {
    title: "[[coverage]]",
    description: "A sentence of the abstract, with `claims` or `untested`.",
    keys: &[
        required("sentence", Text, "The sentence, in our words.", "\"It is optimal.\""),
        optional("claims", OneOrMore(&Line), "The claims that test it.", "[\"C1\", \"C2\"]"),
        optional("untested", Text, "What is not tested, and why.", "\"A definition.\""),
    ],
};

/// `[[deviation]]`.
pub(in crate::manifest) static DEVIATION: Form = Form {
    title: "[[deviation]]",
    description: "A difference from the paper or its claims.",
    keys: &[
        required("id", Line, "Unique in the paper.", "\"D1\""),
        optional("claims", OneOrMore(&Line), "The claims that it affects.", "\"C1\"").or("all"),
        required("says", Text, "What differs, why, and what it may change.", "\"…\""),
    ],
};
