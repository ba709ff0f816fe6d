//! The keys for statements, scope, revisions and published numbers.

use super::form::Kind::{Flag, Line, List, Number, OneOrMore, Text, Words};
use super::form::{Form, optional, required};

/// `scope` of `[paper]`.
pub(in crate::manifest) static SCOPE: Form = Form {
    title: "`scope`",
    description: "Text that follows the answer on the page. Give one of the first three keys, or two with `from`.",
    keys: &[
        optional("stand-ins", Text, "What replaces the paper's problems. A pass reads *Yes, on \
             smaller problems*.", "\"A small digit classifier stands in for CIFAR-10.\""),
        optional("as-published", Text, "Which of the paper's own experiments or constructions were \
             run. A pass reads *Yes* if every statement held in the authors' setting.", "\"We ran Figure 1 at the published size.\""),
        optional("not-run", Text, "Which central method or statement was not run, and what was run \
             instead. The answer is *Not tested as published*.", "\"We ran a simplified method.\""),
        optional("from", Words(&["quick", "paper", "large"]), "The smallest size at which \
             the stronger of two scopes applies. `as-published` is the strongest, and `not-run` the weakest.", "\"paper\""),
    ],
};

/// `native-arithmetic` of `[paper]`.
pub(in crate::manifest) static NATIVE_ARITHMETIC: Form = Form {
    title: "`native-arithmetic`",
    description: "How closely results [agree between processors](cache.md#native-arithmetic). The tolerance is the sum of both terms.",
    keys: &[
        required("relative", Number, "The tolerated fraction of the larger number, between 0 and 1.", "1e-9"),
        optional("absolute", Number, "The tolerated difference near zero.", "1e-12").or("0"),
    ],
};

/// An element of `revised`.
pub(in crate::manifest) static REVISION: Form = Form {
    title: "a revision",
    description: "A change to a claim's criterion, setting, baseline or replicates after its results were seen.",
    keys: &[
        required("change", Text, "What was changed, and why.", "\"The density was raised.\""),
        optional("earlier-criterion", Text, "The previous criterion.", "\"at most 1.1\""),
        optional("earlier-result", Text, "The previous result.",
            "\"1.49, not reproduced\""),
        optional("failed", Flag, "Marks a change to a deciding test that had failed, also in a pilot. A Yes then has a \
             reservation. Do not set it if the run was inconclusive, or invalid through a bug.", "true").or("false"),
        optional("test", Line, "The only test that was changed. If that test is `misread`, `failed` gives no reservation.",
            "\"slope of loss\""),
    ],
};

/// `misread` of a claim or a test.
pub(in crate::manifest) static MISREAD: Form = Form {
    title: "`misread`",
    description: "Marks a claim or a test that asks something that the paper does not say, whether it passed or failed. \
             It stays on the evidence page and its held-out results stay counted, but it gives no reservation.",
    keys: &[
        required("source", Line, "The passage that shows the mistake.", "\"Theorem 2\""),
        required("because", Text, "What that passage says instead.", "\"The rate is only an upper bound.\""),
        required("successor", Line, "The claim that tests the correct reading. Commit it with the mark, before it runs.", "\"C9\""),
    ],
};

/// `[[published]]`.
pub(in crate::manifest) static PUBLISHED: Form = Form {
    title: "[[published]]",
    description: "A number from the paper or its authors' code, shown beside ours.",
    keys: &[
        required("what", Text, "The quantity.", "\"Test accuracy on MNIST\""),
        required("source", Text, "Where the number is printed.", "\"Figure 1\""),
        required("value", Line, "The number as printed.", "\"97.8 %\""),
        required("ours", Text, "The measurement, with at least one [number in braces](#numbers-in-sentences).",
            "\"{C2.accuracy:%}\""),
        optional("within", List(&Number), "The tolerance: *matched* if the first number in `ours` lies in this \
             range, otherwise *missed*.", "[0.958, 0.998]"),
        optional("note", Text, "A remark, such as a difference in the setting.",
            "\"Read off the figure.\""),
    ],
};

/// `[[statement]]`.
pub(in crate::manifest) static STATEMENT: Form = Form {
    title: "[[statement]]",
    description: "One of up to five results of the paper, which decide the paper's answer. Choose them \
           before you compute it. With statements and any of `result`, `why`, `discussion` and `answers`, the tables of claims move to `evidence.md`.",
    keys: &[
        required("says", Text, "What the paper says.", "\"Top-k SGD converges.\""),
        optional("central", Flag, "Marks the paper's contribution: exactly one statement.",
            "true").or("false"),
        optional("lead", Flag, "Marks the statement whose numbers represent the paper in lists.",
            "true").or("the first tested one with `published`"),
        optional("claims", OneOrMore(&Line), "The claims that decide it, of any kind.", "[\"C1\", \"C2\"]"),
        optional("untested", Text, "Why it has no claims.", "\"needs a GPU\""),
        optional("setting", Words(&["authors", "ours"]), "`authors`: their own experiment or \
            construction, in every deciding test; `ours`: a problem that we chose, or hyperparameters that they did not state.", "\"authors\"").or("ours"),
        optional("authors-claims", OneOrMore(&Line), "Those of its claims that repeat the authors' own experiment, if the \
             `setting` is ours because of the others. The index counts such statements.", "\"C1\""),
        optional("published", Line, "The authors' number or rate, for the evidence page.", "\"97.8 %\""),
        optional("measured", OneOrMore(&Text), "Short phrases with our numbers in braces, each omitted at sizes that \
             lack one of its numbers.", "\"{C2.accuracy:%}\""),
        optional("size-note", Text, "Why quick and full results differ. `check` requires it if they are opposite.",
            "\"Quick trains too briefly.\""),
    ],
};
