//! The keys of `[worker]`.

use super::form::Kind::{Line, List, OneOrMore, Integer};
use super::form::{Form, optional, required};

/// `[worker]`.
pub static WORKER: Form = Form {
    title: "[worker]",
    description: "A [program in any language](workers.md) that runs the cells. Changing its sources or versions \
             reruns them.",
    keys: &[
        required("command", List(&Line), "The program and its arguments, started in the paper's \
             folder.", "[\"python3\", \"experiment.py\"]"),
        required("sources", OneOrMore(&Line), "Its files or folders in the paper's folder; `*` is a wildcard.",
            "[\"*.py\", \"tables\"]"),
        optional("version", List(&Line), "A command that prints the versions of all other dependencies.",
            "[\"python3\", \"-c\", \"import numpy; \
             print(numpy.__version__)\"]").or("the program with `--version`"),
        optional("timeout", Integer(1), "Seconds allowed per cell.", "3600").or("600"),
    ],
};
