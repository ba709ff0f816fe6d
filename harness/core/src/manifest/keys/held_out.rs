//! The keys of a held-out problem.

use super::form::Kind::{Integer, Line, Map, OneOrMore, Text, Value};
use super::form::{Form, optional, required};

/// `[[held-out]]`.
pub(in crate::manifest) static HELD_OUT: Form = Form {
    title: "[[held-out]]",
    description: "A problem on which some tests run, with their criteria unchanged; see \
        [the methodology](methodology.md#9-what-makes-a-verdict-evidence). `set` or `data` must change every tested \
        experiment. Commit it, and then run `stability PAPER --held-out`.",
    keys: &[
        required("name", Line, "Unique in the paper. It identifies the recorded results.", "\"Wine\""),
        required("tests", OneOrMore(&Line), "Claims, or single tests as `CLAIM.TEST`.", "[\"C1\", \"C2.slope\"]"),
        optional("guards", OneOrMore(&Line), "Preconditions, in the same form. If one is refuted, the problem is *not tested*.",
            "\"C2.accuracy of the baseline\""),
        optional("set", Map(&OneOrMore(&Value)), "New values of an axis, in every tested experiment that has it. A key \
            `\"EXPERIMENT.AXIS\"` applies to one experiment, and may add an optional axis of its code. If a test's `where` \
            selects one value and this gives one, the test reads the new value.", "{ nodes = [33, 99], \"rates.steps\" = 500 }"),
        optional("data", Map(&Line), "What replaces a dataset: a file with the options of `--data`, relative to the \
            project, or in a Rust paper another dataset.", "{ iris = \"wine.csv,positive=0\", mnist = \"fashion-mnist\" }"),
        optional("replicates", Integer(1), "The replicates of all tested experiments at the first look. Further looks follow \
            one rule, whatever `looks` they declare.", "10").or("their own at full size"),
        optional("because", Text, "Why the problem is within the statement's assumptions.", "\"The loss is convex.\""),
        optional("analysis", Text, "Why it failed or has not run, written afterwards.", "\"The network did not train.\""),
    ],
};
