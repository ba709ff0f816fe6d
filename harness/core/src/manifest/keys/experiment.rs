//! The keys of experiments. As a size, `paper` is the manifest's name for `full`.

use super::common::{AXIS, ESTIMAND, LIMITS, METRIC_TEXT, SCALE, TUNED_AXIS, VALUES, WHERE};
use super::form::Kind::{
    Either, Flag, Line, List, Map, Name, Number, OneOrMore, Sizes, Table, Text, Value, Integer, Words,
};
use super::form::{Form, Kind, optional, required};

/// Metrics selected by name or described inline.
const METRICS: Kind = Either(&[
    Map(&METRIC_TEXT),
    List(&Either(&[Name, Map(&METRIC_TEXT)])),
]);

const SCOPE: Kind = Either(&[
    Words(&["paper", "experiment"]),
    List(&Name),
]);

/// `record = { … }`. In the descriptions, k is the value of the key.
pub(in crate::manifest) static RECORD: Form = Form {
    title: "`record`",
    description: "The steps at which curves are recorded; give exactly one of the first three keys, with value k.",
    keys: &[
        optional("per-decade", Integer(1), "round(10^(i/k)) for i ≥ 0.", "10"),
        optional("every", Integer(1), "k, 2k, 3k, …", "1"),
        optional("points", Integer(1), "k equally spaced steps.", "100"),
        optional("until", Name, "The axis whose value is the last step.", "\"steps\"").or("steps"),
        optional("from-zero", Flag, "Whether step 0 is recorded too.", "true").or("false"),
    ],
};

/// `[defaults]`. A test is one condition of a claim: an element of its `all`.
pub static DEFAULTS: Form = Form {
    title: "[defaults]",
    description: "Defaults for all experiments and claims.",
    keys: &[
        optional("replicates", Sizes(&Integer(1)), "As in `[[experiment]]`.",
            "{ smoke = 2, quick = 10 }"),
        optional("looks", Integer(1), "As in `[[experiment]]`.", "4"),
        optional("record", Table(&RECORD), "As in `[[experiment]]`.", "{ every = 1 }"),
        optional("streams", Map(&SCOPE), "As in `[[experiment]]`.", "{ noise = \"paper\" }"),
        optional("estimand", ESTIMAND, "As in a test.", "\"median\""),
    ],
};

/// A dataset with the minimum size that reads it.
pub(in crate::manifest) static DATASET: Form = Form {
    title: "a dataset",
    description: "An optional dataset. Below size `from`, the experiment has no cells, \
             and its claims are untested for this reason.",
    keys: &[
        required("name", Line, "Its folder under `datasets/`.", "\"mnist-10k\""),
        required("from", Words(&["quick", "paper", "large"]), "The smallest size that reads it.",
            "\"paper\""),
    ],
};

/// `[[experiment]]`.
pub static EXPERIMENT: Form = Form {
    title: "[[experiment]]",
    description: "A grid of cells, what they record, and how that is shown.",
    keys: &[
        required("name", Name, "Unique in the paper.", "\"rates\""),
        optional("runs", Name, "The code that it runs.", "\"study\"")
            .or("its own name"),
        optional("like", Name, "Inherits an earlier experiment's keys except `name`, `question`, `analysis`, `note` and \
             `on-request`; `axes` and `defaults` are merged per axis.", "\"tanh\""),
        optional("question", Text, "The question that it answers.", "\"How fast does the loss fall?\""),
        optional("analysis", Text, "A paragraph written after seeing the results.",
            "\"As fast as it should.\""),
        optional("note", Text, "A caveat that is printed with its results at any setting, such as which code ran.",
            "\"The baseline runs optimised code.\""),
        optional("axes", Either(&[Map(&AXIS), List(&Either(&[Name, Map(&AXIS)]))]), "The product grid: values by \
             axis, or a list of such tables and names from `[axes]`.",
            "[\"nodes\", { steps = { smoke = 10, quick = 1e4 } }]"),
        optional("cases", List(&Map(&VALUES)), "Small grids, each combined with the whole of `axes`. Cases that differ in a \
             word may have different keys, for which the code takes an `Option` or a default argument.",
            "[{ method = \"sgd\", step-size = [0.1, 1] }, { method = \"newton\" }]"),
        optional("defaults", Map(&Value), "Values for the axes that a case omits.",
            "{ momentum = 0 }"),
        optional("tune", OneOrMore(&Either(&[Name, Table(&TUNED_AXIS)])), "Axes on which each combination of the other \
             axes gets its [best value](methodology.md#tuning). A test, figure, table or sweep sees only that value, \
             unless it names the axis. `[]` cancels an inherited `tune`.", "\"step-size\""),
        optional("tune-on", Name, "The metric whose final value `tune` and `--tune` minimise, or maximise if its \
             `better` is `higher`.",
            "\"loss\"").or("the only metric"),
        optional("control-axes", OneOrMore(&Name), "Axes outside the grid that only controls set. Each needs \
             `#[serde(default)]` in the code.", "\"oracle\""),
        required("replicates", Sizes(&Integer(1)), "Runs per point, each with fresh randomness.",
            "{ smoke = 2, quick = 10 }").unless("`[defaults]` gives it"),
        optional("looks", Integer(1), "How often it may be \
             [judged on doubled replicates](methodology.md#7-more-replicates-until-a-claim-is-decided), up to 8.",
            "4").or("1"),
        optional("looks-taken", Sizes(&Integer(1)), "How many looks the paper's report runs. Raise it while a claim is inconclusive.",
            "{ smoke = 1, paper = 3 }").or("1"),
        optional("streams", Map(&SCOPE), "The [scope](methodology.md#1-random-numbers) of each random stream, by \
             label. An array lists the axes that it depends on.", "{ instance = \"paper\", noise = \
             [\"batch\"] }"),
        optional("paired", OneOrMore(&Name), "Axes whose values compete on the same randomness: no \
             stream may depend on them.", "\"method\"").or("the axes that no stream depends on"),
        optional("datasets", OneOrMore(&Either(&[Line, Table(&DATASET)])),
            "The datasets that its cells may read.", "\"digits\""),
        optional("from", Words(&["quick", "paper", "large"]), "The smallest size at which it runs. Below \
             it, its claims are untested.", "\"paper\"").or("every size"),
        optional("on-request", Flag, "Whether it runs only when named, as `PAPER/EXPERIMENT`. It and its claims, \
             which cannot decide the answer, then enter no committed report. After marking an existing experiment, \
             run `report`: it moves the claims' full-size results to `reports/on-request/`, and the evidence page \
             lists those that are not superseded.", "false").or("false"),
        optional("metrics", METRICS, "What it records over steps: descriptions by name, or a list \
             of such tables and names from `[metrics]`.",
            "[\"loss\", { distance = \"‖w − w*‖\" }]"),
        optional("scalars", METRICS, "What it records once, in the same way.", "[\"gap\"]"),
        optional("chance", Map(&Number), "Each metric's chance level. Claims that read a run at this level get a \
             warning.", "{ accuracy = 0.5 }"),
        required("record", Table(&RECORD), "The steps recorded.", "{ per-decade = 10 }")
            .unless("there are no `metrics`"),
        optional("figures", List(&Table(&FIGURE)), "The figures of its section.",
            "[{ id = \"loss\", title = \"It falls\", x = \"step\", y = \"loss\" }]"),
        optional("tables", List(&Table(&TABLE)), "The tables of its section.",
            "[{ id = \"end\", title = \"At the end\", metrics = \"loss\" }]"),
    ],
};

/// An element of `figures`. If `with` adds other experiments, `experiment` can be used as an axis.
pub(in crate::manifest) static FIGURE: Form = Form {
    title: "a figure",
    description: "The median over replicates with a band of quantiles.",
    keys: &[
        required("id", Name, "Unique in the experiment; part of the file name.", "\"loss\""),
        required("title", Text, "The title.", "\"The loss falls\""),
        required("x", Text, "\"step\", \"seconds\", a metric recorded at the same steps, \"axis:NAME\" or a scalar. The \
             last two draw the last value of `y`.", "\"step\""),
        required("y", Name, "The metric drawn.", "\"loss\""),
        optional("x-label", Text, "The x-axis label.", "\"epoch\"").or("the name of `x`"),
        optional("y-label", Text, "The y-axis label.", "\"loss\"").or("the description of `y`"),
        optional("x-scale", SCALE, "The scale.", "\"linear\"").or("log, or linear if that would hide data"),
        optional("y-scale", SCALE, "The scale.", "\"linear\"").or("log, or linear if that would hide data"),
        optional("x-limits", LIMITS, "The minimum x range.", "[1, 1e4]")
            .or("the data's range"),
        optional("x-range", LIMITS, "The range to which x is cropped.", "[1, 50]").or("all"),
        optional("y-limits", LIMITS, "The minimum y range. If it equals `x-limits` on one linear panel, the x range is \
             extended to give both axes the same scale.",
            "[1e-8, 1]").or("the data's range"),
        optional("series", OneOrMore(&Name), "Axes distinguished by colour; \
             `experiment` where there are several. A second axis with two values uses dashes, unless other lines do.", "\"method\""),
        optional("points", OneOrMore(&Value), "Values of `series` that are drawn as points, without a line.", "[\"samples\"]"),
        optional("panels", Name, "The axis with a panel for each value.", "\"delay\""),
        optional("where", WHERE, "The cells drawn.", "{ graph = \"path\" }").or("all"),
        optional("with", OneOrMore(&Name), "Other experiments drawn into it; they have the axes \
             that it names.", "\"divergence\""),
        optional("overlays", Map(&Text), "Bounds and predictions: metrics drawn dashed, with labels.",
            "{ bound = \"Theorem 4\" }"),
        optional("lines", List(&Table(&LINE)), "Reference lines.",
            "[{ coefficient = 2, exponent = -0.5, label = \"2/√t\" }]"),
        optional("published", Name, "A [curve](#curve) whose points are drawn as hollow markers.", "\"figure-3b\""),
        optional("caption", Text, "The caption.", "\"Both orders.\""),
    ],
};

/// An element of `lines`.
pub(in crate::manifest) static LINE: Form = Form {
    title: "a line",
    description: "A reference line: y = coefficient · x^exponent.",
    keys: &[
        required("coefficient", Number, "Its value at x = 1.", "2"),
        optional("exponent", Number, "Its slope on logarithmic axes.", "-0.5").or("0"),
        required("label", Line, "Its legend entry. After `PANEL TITLE: `, the line is drawn only there.", "\"2/√t\""),
    ],
};

/// An element of `tables`.
pub(in crate::manifest) static TABLE: Form = Form {
    title: "a table",
    description: "The final median and range of each metric (column) at each grid point (row).",
    keys: &[
        required("id", Name, "Unique in the experiment; part of the file name.", "\"end\""),
        required("title", Text, "The title.", "\"At the end\""),
        required("metrics", OneOrMore(&Name), "The columns.", "[\"loss\", \"gap\"]"),
        optional("where", WHERE, "The cells shown.", "{ graph = \"path\" }").or("all"),
        optional("published", Name, "A [curve](#curve). Each row then has one of its points, our value there, and their ratio.",
            "\"figure-3b\""),
        optional("at", List(&Number), "The positions at which both curves are read.", "[1, 10, 50]").or("the published ones"),
    ],
};
