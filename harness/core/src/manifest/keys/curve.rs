//! The keys of `[[curve]]`.

use super::common::SCALE;
use super::form::Kind::{Either, Line, Name, Number, OneOrMore, Text};
use super::form::{Form, optional, required};

/// `[[curve]]`.
pub(in crate::manifest) static CURVE: Form = Form {
    title: "[[curve]]",
    description: "[Points from a figure or table of the paper](published-curves.md). Figures and tables show them with \
           `published`, and tests compare them with `matches`. They enter no cache key.",
    keys: &[
        required("id", Name, "Unique in the paper.", "\"figure-3b\""),
        required("source", Line, "The paper's figure or table. Curves with the same source count as one.", "\"Figure 3\""),
        required("file", Line, "A table of up to 2,000 points, beside or below `paper.toml`. It has a column for each axis \
             that varies, and then x and y. Two columns need no header.", "\"published/figure-3b.csv\""),
        optional("columns", Name, "The axis whose values head the columns, if each series has a column beside x, or its \
             own columns X and Y.", "\"method\""),
        optional("reading-error", Either(&[Line, Number]), "How precisely the points were read.", "\"2 %\""),
        optional("inferred", Text, "The settings that the paper does not state. Captions continue “We inferred”.",
            "\"the step size\""),
        optional("fitted", Text, "The settings that were fitted to these points. The figure is then counted separately.",
            "\"the schedule\""),
        optional("claims", OneOrMore(&Line), "Claims that decide whether it matched in another way than point by point, \
             such as by an exponent.", "\"M4\""),
        optional("x", Text, "The meaning of x, as in a figure.", "\"axis:bits\"").or("that of its figure, or the step"),
        optional("x-scale", SCALE, "The scale of interpolation.", "\"linear\"").or("that of its figure, or log"),
        optional("y-scale", SCALE, "The scale of interpolation.", "\"linear\"").or("that of its figure, or log"),
    ],
};
