//! The keys of `[own-data]`.

use super::experiment::EXPERIMENT;
use super::form::Kind::{Line, List, Map, Name, Number, OneOrMore, Table, Text, Value};
use super::form::{Form, optional, required};

/// `[own-data]`.
pub static OWN_DATA: Form = Form {
    title: "[own-data]",
    description: "The question that the paper answers on [a user's table](yours.md). The page compares the first \
           method with the best baseline. In a phrase, `{}` or `{:%}` stands for the number.",
    keys: &[
        required("experiment", Table(&EXPERIMENT), "An experiment that runs only with `--data`. It needs a \
             `question`, a figure and exactly one dataset, which the table replaces.",
            "{ name = \"your-table\", like = \"budgets\" }"),
        required("setting", Text, "What is done with the table, for the page.",
            "\"The task is logistic regression on standardised columns.\""),
        required("metric", Name, "The metric that decides the answer.", "\"error\""),
        optional("tune", OneOrMore(&Name), "Axes on which each method and baseline gets its best value.",
            "\"step-size\""),
        required("methods", List(&Table(&CONTENDER)), "The paper's methods. The answer is about the first.",
            "[{ name = \"top-k SGD\", where = { method = \"topk\" } }]"),
        optional("baselines", List(&Table(&CONTENDER)), "The methods that it is compared with.",
            "[{ name = \"dense SGD\", where = { method = \"dense\" } }]"),
        optional("within", List(&Number), "Instead of `baselines`, the range of the metric that makes the \
             answer *yes*.", "[0.9, 1.1]"),
        required("at", Text, "The phrase that starts the answer. Its number is the last value of the figure's \
             horizontal axis.", "\"After {} epochs\""),
        required("result", Text, "The phrase for a method's value of the metric.", "\"has an error of {}\""),
        required("never", Text, "The phrase for a method without a finite value.", "\"diverges\""),
        optional("remarks", Map(&Text), "Further metrics for the table, each with a sentence about the first \
             method.", "{ rounds = \"It takes {} rounds.\" }"),
    ],
};

/// An element of `methods` or `baselines`.
pub(in crate::manifest) static CONTENDER: Form = Form {
    title: "a method or baseline",
    description: "One row of the table on the page.",
    keys: &[
        required("name", Line, "Its name, as it appears inside a sentence.", "\"dense SGD\""),
        required("where", Map(&Value), "The axis values that select its cells.", "{ method = \"dense\" }"),
    ],
};
