//! The keys for statements, scope, revisions and published numbers.

use super::form::Kind::{Flag, Line, List, Number, OneOrMore, Text, Words};
use super::form::{Form, optional, required};

/// `scope` of `[paper]`.
pub(in crate::manifest) static SCOPE: Form = Form {
    title: "`scope`",
    description: "How the experiments relate to the paper's own. Give one of the first three keys, or two \
           of them with `from`. The text follows the answer on the page.",
    keys: &[
        optional("stand-ins", Text, "What replaces the paper's problems. A pass reads *Yes, on \
             smaller problems*.", "\"A small digit classifier stands in for CIFAR-10.\""),
        optional("as-published", Text, "Which of the paper's own experiments or constructions were \
             run. A pass reads *Yes*.", "\"We ran Figure 1 at the published size.\""),
        optional("not-run", Text, "Which central method or statement was not run, and what was run \
             instead. The answer is *Not tested as published*.", "\"We ran a simplified method.\""),
        optional("from", Words(&["quick", "paper", "large"]), "The smallest size at which \
             the stronger of two scopes applies. `as-published` is the strongest, and `not-run` the weakest.", "\"paper\""),
    ],
};

/// An element of `revised`.
pub(in crate::manifest) static REVISION: Form = Form {
    title: "a revision",
    description: "A change to a claim's criterion, setting, baseline or replicates that was made after its \
           results were seen.",
    keys: &[
        required("change", Text, "What was changed, and why.", "\"The density was raised.\""),
        optional("earlier-criterion", Text, "The criterion before the change.", "\"at most 1.1\""),
        optional("earlier-result", Text, "The result before the change.",
            "\"1.49, not reproduced\""),
    ],
};

/// `[[published]]`.
pub(in crate::manifest) static PUBLISHED: Form = Form {
    title: "[[published]]",
    description: "A number from the paper or its authors' code, shown beside the corresponding measurement.",
    keys: &[
        required("what", Text, "The quantity.", "\"Test accuracy on MNIST\""),
        required("source", Text, "Where the number is printed.", "\"Figure 1\""),
        required("value", Line, "The number as printed.", "\"97.8 %\""),
        required("ours", Text, "The measurement, with at least one number in braces (\"Numbers in \
             sentences\", below).", "\"{C2.accuracy:%}\""),
        optional("within", List(&Number), "The tolerance: the published number is *matched* if the first \
             number in `ours` lies in this range, and otherwise *missed*.", "[0.958, 0.998]"),
        optional("note", Text, "A remark, such as a difference in the setting.",
            "\"Read off the figure.\""),
    ],
};

/// `[[statement]]`.
pub(in crate::manifest) static STATEMENT: Form = Form {
    title: "[[statement]]",
    description: "One of three to five statements from the abstract, which decide the paper's answer. Choose them \
           before you compute it. With statements and `answers`, the tables of claims move to `evidence.md`.",
    keys: &[
        required("says", Text, "What the paper says.", "\"Top-k SGD converges.\""),
        optional("central", Flag, "Whether it is the paper's contribution. Exactly one statement is central.",
            "true").or("false"),
        optional("claims", OneOrMore(&Line), "The claims that decide it, of any kind.", "[\"C1\", \"C2\"]"),
        optional("untested", Text, "Why it has no claims.", "\"needs a GPU\""),
        optional("setting", Words(&["authors", "ours"]), "`authors`: their experiment, or an instance of their \
             theorem; `ours`: a stand-in problem, or hyperparameters that they did not state.", "\"authors\"").or("ours"),
        optional("published", Line, "The authors' number or rate.", "\"97.8 %\""),
        optional("measured", OneOrMore(&Text), "Short phrases with our numbers in braces. A phrase is omitted at a \
             size where one of its numbers was not measured.", "\"{C2.accuracy:%}\""),
        optional("size-note", Text, "Why sizes quick and full give different results. `check` requires it if they \
             are opposite.", "\"Quick trains too briefly.\""),
    ],
};
