//! The keys of `[[curve]]`.

use super::common::SCALE;
use super::form::Kind::{Either, Integer, Line, Name, Number, OneOrMore, Text};
use super::form::{Form, optional, required};

/// `[[curve]]`.
pub(in crate::manifest) static CURVE: Form = Form {
    title: "[[curve]]",
    description: "[Points from a figure or table of the paper](published-curves.md). A figure or table shows them with \
           `published`, and one rule then judges them. They enter no cache key.",
    keys: &[
        required("id", Name, "Unique in the paper.", "\"figure-3b\""),
        required("source", Line, "The paper's figure or table. Curves with the same source are judged as one. If it starts \
             with `Table`, x has no reading error.", "\"Figure 3\""),
        required("file", Line, "A table of up to 2,000 points, beside or below `paper.toml`. It has a column for each axis \
             that varies, and then x and y. Two columns need no header. A column `error` beside `y` holds half \
             the length of each error bar.", "\"published/figure-3b.csv\""),
        optional("columns", Name, "The axis whose values head the columns, if each series has a column beside x, or its \
             own columns X and Y.", "\"method\""),
        optional("reading-error", Either(&[Line, Number]), "How precisely y was read: a percentage, a factor such as `\"1.5x\"`, or a \
             difference. It widens the band.", "\"2 %\""),
        optional("averaged", Integer(1), "The number of *our* runs that one published point averages.", "5").or("1"),
        optional("inferred", Text, "The settings that the paper does not state. Pages continue “We inferred”.",
            "\"the step size\""),
        optional("fitted", Text, "The settings that were fitted to these points. The figure is then counted separately.",
            "\"the schedule\""),
        optional("claims", OneOrMore(&Line), "Claims that test the figure's message, such as an exponent. The figure's \
             section links to them, but they do not decide its result.", "\"M4\""),
        optional("x", Text, "The meaning of x, as in a figure.", "\"axis:bits\"").or("that of its figure, or the step"),
        optional("x-scale", SCALE, "The scale of the paper's picture.", "\"linear\"").or("that of its figure, or log"),
        optional("y-scale", SCALE, "The scale of the paper's picture.", "\"linear\"").or("that of its figure, or log"),
    ],
};
