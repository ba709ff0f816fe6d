//! The keys for the top of a paper's page.

use super::form::Kind::{Line, OneOrMore, Table, Text};
use super::form::{Form, optional, required};

/// `answers` of `[paper]`.
pub(in crate::manifest) static ANSWERS: Form = Form {
    title: "`answers`",
    description: "The page omits these if the grid was changed.",
    keys: &[
        required("holds", Table(&ANSWER), "Does it hold? This follows the computed answer and \
             the `scope`, so write facts that fit any verdict. If the paper has statements, it appears only in \
             `evidence.md`.", "{ claims = \"C1\", says = \"The loss falls by half in \
             {C1.steps} steps.\" }"),
        required("gain", Table(&ANSWER), "What does it gain, or how large is the effect?", "{ \
             claims = \"C2\", says = \"It takes {C2.steps over SGD's:more|fewer} steps than SGD.\" \
             }"),
        optional("use", Table(&ANSWER), "When should it be used, and when not? Advice that rests on a \
             small comparison rarely holds elsewhere.", "{ claims = \"C3\", says = \"When memory is \
             scarce.\" }"),
    ],
};

/// One answer.
pub(in crate::manifest) static ANSWER: Form = Form {
    title: "an answer",
    description: "Write [numbers in braces](#numbers-in-sentences), so that each size shows its own.",
    keys: &[
        optional("question", Line, "A different question.",
            "\"How large is the effect?\"")
            .or("*Does it hold?*, *What does it gain?*, *When should I use it?*"),
        required("claims", OneOrMore(&Line), "The claims that support it.", "[\"C1\", \"C2\"]"),
        required("says", OneOrMore(&Text), "One to three sentences, one string each. A sentence is omitted \
             at sizes that lack one of its numbers.",
            "\"It reaches {C1.accuracy:%} test accuracy.\""),
    ],
};

/// `formula` of `[paper]`.
pub(in crate::manifest) static FORMULA: Form = Form {
    title: "`formula`",
    description: "The main result, displayed.",
    keys: &[
        required("latex", Text, "The formula in LaTeX. Single quotes preserve backslashes.",
            "'f(x_t) - f^* \\le \\frac{C}{t}'"),
        required("says", Text, "A sentence that explains every symbol.",
            "\"Here x_t is the t-th iterate, f* the minimum and C a constant.\""),
    ],
};
