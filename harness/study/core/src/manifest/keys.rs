//! The keys of `[study]`.

use harness_core::manifest::Scale;
use harness_core::manifest::keys::form::Kind::{
    Either, Flag, Integer, Line, List, Map, OneOrMore, Sizes, Table, Text, Words,
};
use harness_core::manifest::keys::form::{Form, optional, required};
use harness_core::manifest::keys::{AXIS, CLAIM_AT};

use crate::model::StepLine;

/// `[study]`
pub(super) static STUDY: Form = Form {
    title: "[study]",
    description: "An [unchanged script or a table of results](studies.md). It replaces \
         `[worker]` and `[[experiment]]`, and defines the experiment `runs`.",
    keys: &[
        required(
            "command",
            Text,
            "The command of one run, with `{seed}`, `{out}` and a placeholder \
             for each axis.",
            "\"python3 train.py --lr {lr} --seed {seed}\"",
        )
        .unless("`results` is a table"),
        optional(
            "results",
            Line,
            "The CSV, JSON or JSON Lines file that a run writes; without \
             `command`, the [table or pattern of files](study-tables.md) with all runs.",
            "\"{out}/metrics.csv\"",
        )
        .or("the printed lines"),
        optional(
            "pattern",
            OneOrMore(&Text),
            "A printed line, with a placeholder for each number.",
            "\"Average loss: {loss}\"",
        )
        .or("a metric's name, followed by a number"),
        required(
            "metrics",
            Map(&Words(&["lower", "higher", "smaller", "larger"])),
            "The metrics, and which values are \
             better. The first is the default for claims.",
            "{ val_loss = \"lower\" }",
        ),
        optional(
            "axes",
            Either(&[OneOrMore(&Map(&AXIS)), OneOrMore(&Line)]),
            "For a command, one or \
             more grids of values; for a table, the columns that identify a setting.",
            "{ lr = [0.01, 0.1] }",
        ),
        optional(
            "tasks",
            Line,
            "The axis over which claims [aggregate](study-tasks.md).",
            "\"dataset\"",
        ),
        optional(
            "differences",
            Words(&Scale::NAMES),
            "The default for claims across tasks.",
            "\"absolute\"",
        ),
        optional(
            "reversed",
            Map(&AXIS),
            "For each metric, the tasks on which its \
             [direction](study-tasks.md#tasks-with-different-directions) is the opposite of that in `metrics`.",
            "{ score = [\"housing\"] }",
        ),
        optional(
            "normalised",
            Flag,
            "Whether scores are already comparable between tasks.",
            "true",
        )
        .or("false"),
        optional(
            "folds",
            Line,
            "The axis of cross-validation folds; seeds are its repeats.",
            "\"fold\"",
        ),
        optional(
            "at",
            Table(&CLAIM_AT),
            "Where the table of means and all claims read a curve, instead of at \
             its last value.",
            "{ best = \"val_loss\" }",
        ),
        optional("tune-on", Line, "The default for claims.", "\"val_loss\""),
        optional(
            "columns",
            Line,
            "The pattern of a wide table's result columns.",
            "\"{method}\"",
        ),
        optional(
            "ignore",
            OneOrMore(&Line),
            "Columns that hold neither results nor settings.",
            "\"n_samples\"",
        ),
        optional("finished", OneOrMore(&Line), "Further words of a `status` column for finished runs, or any column's only such value, as `\"flag=0\"`.", "\"stopped\""),
        optional("unfinished", OneOrMore(&Line), "The same for other runs.", "\"evicted\""),
        optional("decimal", Words(&["point", "comma"]), "The decimal sign, where `1,050` is ambiguous.", "\"comma\""),
        optional("split-at", Words(&["first", "last"]), "The separator at which `{a}_{b}` divides the file name `x_y_z`.", "\"last\""),
        optional(
            "unconfirmed",
            OneOrMore(&Line),
            "Doubtful choices, which withhold verdicts until deleted.",
            "\"Assumes higher is better.\"",
        ),
        optional(
            "step",
            Line,
            "The column or printed counter of steps.",
            "\"epoch\"",
        )
        .or("a usual name for a command; one row per run in a table"),
        optional(
            "step-line",
            Either(&[Words(&StepLine::NAMES), Map(&Words(&StepLine::NAMES))]),
            "Where a script \
             prints the [step](study-scripts.md#steps) of a value, for all metrics or for each.",
            "\"below\"",
        )
        .or("inferred from the log"),
        optional(
            "seed",
            Line,
            "A table's column of seeds or run identifiers.",
            "\"seed\"",
        )
        .or("runs are not paired"),
        optional(
            "replicates",
            Sizes(&Integer(1)),
            "The number of seeds of a command.",
            "10",
        )
        .or("5, or the number of `seeds`"),
        optional(
            "seeds",
            List(&Integer(0)),
            "The values of `{seed}`. Further replicates get new seeds.",
            "[0, 1, 2]",
        )
        .or("derived from the root seed"),
        optional(
            "folder",
            Line,
            "The script's folder, relative to the manifest.",
            "\"..\"",
        )
        .or("`.`"),
        optional(
            "sources",
            OneOrMore(&Line),
            "Further input files and folders, relative to `folder`.",
            "\"../data\"",
        ),
        optional(
            "shared",
            OneOrMore(&Line),
            "Files and folders that runs [use in place](study-scripts.md#each-run-works-in-a-copy) \
             and may overwrite, relative to `folder`.",
            "\"data\"",
        ),
        optional(
            "ignored-variables",
            OneOrMore(&Line),
            "Environment variables whose values do not \
             [make runs start again](study-scripts.md#what-makes-runs-start-again). `*` stands for any text.",
            "[\"SLURM_JOB_ID\", \"WANDB_*\"]",
        ),
        optional(
            "version",
            List(&Line),
            "As in `[worker]`.",
            "[\"python3\", \"-m\", \"pip\", \"freeze\"]",
        )
        .or("Python's version, if it is the program"),
        optional("timeout", Integer(1), "Seconds allowed per run.", "3600").or("no limit"),
        optional(
            "failures",
            Words(&["error", "diverged"]),
            "What a run's crash or time-out counts as.",
            "\"diverged\"",
        )
        .or("`error`"),
        optional(
            "devices",
            List(&Integer(0)),
            "CUDA devices, one per running job. With `[]`, all jobs share all \
             devices.",
            "[0, 1]",
        )
        .or("every visible device"),
    ],
};
