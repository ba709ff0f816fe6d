//! Writes `docs/manifest.md`: every key of every table.

use std::fmt::Write as _;

use harness_core::manifest::Plugin as _;
use harness_core::manifest::keys::form::Kind;
use harness_core::manifest::keys::{
    AT, CLAIM, CLAIM_AT, DEFAULTS, DETAILS, EXPERIMENT, Form, Key, OWN_DATA, PAPER, Requirement,
    STATISTICS, TARGET, WORKER,
};
use harness_race_core::RacePlugin;
use harness_study_core::StudyPlugin;

use super::forms::{FILE, forms};

const HEAD: &str = "\
<!-- Generated from harness/core/src/manifest/keys by the test `the_key_documents_are_current`. -->

# The manifest

`paper.toml` declares what a reproduction runs, measures and claims. It is TOML 1.1: inline \
tables may span lines, which the editor extension Tombi reads and Taplo does not yet. Its first \
line gives editors the schema:

```toml
#:schema ../../manifest.schema.json
schema = 2
```

A *name* is lower-case letters, digits and hyphens and begins with a letter. A *line* is text without \
line breaks. An *axis value* is a number, a word or a boolean. *By size* means one value for all \
sizes, or a table such as \
`{ smoke = 2, quick = 10, paper = 20 }`: an omitted size inherits from the next smaller one. Manifests write `paper` for the size full.

Keys are optional unless marked; see the [example manifest](../examples/my-paper/paper.toml). \
This repository's papers also require:

- `authors`, `year`, `venue`, `summary`, `basis`, `pseudocode`, `limits`, `lead`, and `why` or \
`formula` in `[paper]`, and one or two `figures` if `featured`;
- `coverage`, one to five statements (three to five in the shipped papers) and each experiment's `question`;
- each claim's `source` and `sheet` and, unless it is `untested`, `tolerance` and either `controls` \
or `uncontrolled`.

The keys for [users' data](#users-data), [workers](#workers), [studies](#studies) and [races](#races) come last. An `EXAMPLE.md` beside the manifest appears on the evidence page under \"Use the method\".

## The page

A paper with statements and any of `result`, `against-baseline`, `why`, `discussion`, `trust` and `answers` has a short page and an \
evidence page, and only the latter shows `formula` and `summary`. Other papers have one long page, without `method-heading` and `try`. \
The short page shows, in this order:

| Part | Keys |
|---|---|
| The introduction | `intro` |
| The box | the computed answer, `result`, `scope` and the reservations of a Yes |
| The first figure | `lead`, with its `title` and `caption` below it |
| The method | `method-heading`, `pseudocode` and `symbols` |
| Why it works | `why` |
| What we found | `discussion`, with `figures` and a table of each statement's `says` and `measured` |
| Against other methods | `against-baseline`, and then the part of `discussion` under this heading |
| How far to trust this | `trust`, a generated sentence on the `basis`, `limits`, and generated sentences on the revisions, the confirmation and the held-out problems |
| Try it | `try` |

In `why` or `discussion`, a line that holds only `<!-- table -->` or `<!-- figure EXPERIMENT/FIGURE -->` places the table or one of \
the page's figures. Otherwise, the table precedes `discussion`, and the `figures` precede its first heading.

Each row of the table links its tests. A sentence of `measured` is followed by a test's threshold if that threshold applies to all of \
its measured numbers, and explains the row's result. A failed row starts with the phrase that quotes the failure.

If there is a full-size report, the quick page is generated instead, and shows that run's tests, numbers and figures beside the \
full-size ones. It omits those of a stale report. A paragraph, list item or table row is left out if one of its numbers is missing. \
Editing this text runs no cell.

Texts are GitHub's Markdown, except that HTML stays text, and so do `2*a*b` and `$5-$10`. Formulas between `$` or `$$`, or in a `math` \
fence, are typeset on GitHub and on the site, and no Markdown is read in them. A `$$` formula is displayed if it has lines of its own, \
except in a table or a one-paragraph key. The LaTeX export typesets those of claims, titles and captions, and prints the source of one \
with an uncommon command. `check` warns of a key that the page omits, of a reference in a key that takes none, and \
of a macro that GitHub refuses.

## Several files

A long manifest can continue in files beside it or in its subfolders, such as `include = [\"experiments.toml\", \"findings.toml\"]`. They are \
read in that order, as if appended to `paper.toml`, so each must start with a table header. `[paper]`, `[worker]` and \
`[study]` stay in `paper.toml`. A paper in Rust embeds the same files in its `manifest`:

```text
concat!(include_str!(\"../paper.toml\"), \"\\n#:file experiments.toml\\n\", include_str!(\"../experiments.toml\"), …)
```
";

const NUMBERS: &str = "
`found`, `result`, `against-baseline`, `why`, `discussion`, `trust`, `limits`, `try`, `answers`, `ours` and `measured` refer to numbers in \
braces, except in fenced blocks. In code spans and formulas, braces that name no result are literal. Elsewhere, a literal brace \
needs a backslash. Numbers are rounded to two or three \
digits, as their interval allows, but an integer part below 100,000 is written in full. `check` reports unknown names, and axis \
values that match several groups or rows at some size. In `measured`, and in a featured paper's `gain`, the number is followed by its \
confidence interval. `{C1.slope}[CI]` adds the interval elsewhere, and `{C1.slope}[no CI]` omits it. On the evidence page, a tested \
statement also names the criterion of each mean or median that it quotes from its own claims, \
as in “(passes if at most 2.3)”. A figure's `caption` may contain references too, and is printed unchanged if one is unknown. \
It omits a sentence whose number was not measured.

| in the text | what it is | on the page |
|---|---|---|
";

/// The notation for numbers in sentences: syntax, meaning and sample output.
pub(super) const NOTATION: [(&str, &str, &str); 11] = [
    (
        "{C2.accuracy}",
        "the estimate of test `accuracy` of claim C2",
        "0.967",
    ),
    (
        "{C2.accuracy[data=iris, batch=1]}",
        "the same, for the one group of `each` that the axis values select",
        "0.967",
    ),
    (
        "{C2.accuracy[data=iris, run=second]}",
        "the same in the confirmation; not in `answers`, `ours`, `measured` or a caption",
        "0.964",
    ),
    (
        "{C2.accuracy[held-out=Wine]}",
        "the same for the worst group of a held-out problem, whose name is given up to any comma; allowed where `run=second` is",
        "0.91",
    ),
    (
        "{rates/loss[method=gd]}",
        "the median over replicates of the last `loss` in experiment `rates`. The axis values must \
         select one row of a table that shows it",
        "0.0291",
    ),
    (
        "{rates/steps}",
        "the value of the numeric axis `steps` in experiment `rates`, at the size of the page",
        "10000",
    ),
    (
        "{rates/loss[method=gd] / rates/loss[method=sgd]}",
        "a quotient, with spaces around the `/`",
        "0.85",
    ),
    ("{1 / C4.bits sent}", "a reciprocal", "1.7"),
    (
        "{C2.accuracy:%}",
        "a fraction as a percentage, or as percentage points if the word “points” follows",
        "96.7 %; 0.7 points",
    ),
    (
        "{C4.bits sent:more|fewer}",
        "a ratio, with your words for above and below 1; a statistic named `log-ratio…` is exponentiated first",
        "69 % more; 2.1× more; 600× fewer",
    ),
    (
        "{}",
        "in a test's `measured`, its own number; also `{:%}` and `{:more|fewer}`",
        "0.967",
    ),
];

/// The keys of a claim that only a study can use. They are listed with `[study]`.
const STUDY_CLAIM_KEYS: [&str; 3] = ["tune-on", "confirm", "differences"];

/// Returns the text of `docs/manifest.md`.
pub(super) fn guide() -> String {
    // A table that several parts use is described in the first of these that leads to it.
    let mut listed = vec![&CLAIM_AT, &*FILE];
    let mut part = |roots: &[&'static Form]| {
        let start = listed.len();
        for form in roots.iter().flat_map(|root| forms(root)) {
            if listed.iter().all(|other| other.title != form.title) {
                listed.push(form);
            }
        }
        listed[start..]
            .iter()
            .map(|form| section(form))
            .collect::<String>()
    };
    let experiments = part(&[&EXPERIMENT, &TARGET]);
    let claims = part(&[&CLAIM, &DETAILS, &DEFAULTS]);
    let [own_data, worker, study, race] =
        [&OWN_DATA, &WORKER, StudyPlugin.form(), RacePlugin.form()].map(|form| part(&[form]));
    let paper = part(&[&PAPER, &FILE]);

    let keys = CLAIM.keys.iter().filter(|key| is_for_studies(key));
    let study_claim = table(
        "a study's claim",
        "These keys add to those of [[claim]](#claim).",
        keys,
    );
    let parts = [
        ("Top-level keys", section(&FILE)),
        ("Experiments", experiments),
        ("Claims", claims),
        ("The paper and its answer", paper),
        ("Numbers in sentences", notation()),
        ("Users' data", own_data),
        ("Workers", worker),
        ("Studies", study + &study_claim + &section(&CLAIM_AT)),
        ("Races", race),
    ];
    let parts = parts.map(|(heading, text)| format!("\n## {heading}\n{text}"));
    HEAD.to_owned() + &parts.concat()
}

fn is_for_studies(key: &Key) -> bool {
    STUDY_CLAIM_KEYS.contains(&key.name)
}

fn notation() -> String {
    let mut text = NUMBERS.to_owned();
    for (example, description, shown) in NOTATION {
        let cells =
            [&format!("`{example}`"), description, shown].map(|cell| cell.replace('|', "\\|"));
        // Writing to a string cannot fail.
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
    text
}

fn section(form: &Form) -> String {
    let is_elsewhere = |key: &Key| {
        // The description of `CLAIM_AT` links to the keys that it shares with `AT`.
        form.title == CLAIM_AT.title && AT.key(key.name).is_some()
            || form.title == CLAIM.title && is_for_studies(key)
    };
    table(
        form.title,
        form.description,
        form.keys.iter().filter(|key| !is_elsewhere(key)),
    )
}

fn table<'a>(title: &str, description: &str, keys: impl Iterator<Item = &'a Key>) -> String {
    let mut text =
        format!("\n### {title}\n\n{description}\n\n| key | value | meaning |\n|---|---|---|\n");
    for key in keys {
        let kind = describe_kind(&key.kind);
        let _ = writeln!(text, "| `{}` | {kind} | {} |", key.name, describe_key(key));
    }
    text
}

/// Describes a key: its meaning, its statistics, its default and an example.
fn describe_key(key: &Key) -> String {
    let mut sentences = vec![key.description.to_owned()];
    if !key.with.is_empty() {
        let mut excluded = STATISTICS.to_vec();
        excluded.retain(|name| !key.with.contains(name));
        sentences.push(if excluded.len() < key.with.len() {
            format!("Not with {}.", code_list(&excluded))
        } else {
            format!("Only with {}.", code_list(key.with))
        });
    }

    match key.requirement {
        Requirement::Required => sentences.push("**Required.**".to_owned()),
        Requirement::Unless(other) => sentences.push(format!("**Required** unless {other}.")),
        Requirement::Default(default) => sentences.push(format!("Default: {default}.")),
        Requirement::Optional => {}
    }
    if needs_example(&key.kind, key.example) {
        sentences.push(format!("Example: `{}`", key.example.replace('|', "\\|")));
    }
    sentences.join(" ")
}

/// Returns whether an example shows more than the type does. A form has its own section instead.
fn needs_example(kind: &Kind, example: &str) -> bool {
    match kind {
        Kind::Name
        | Kind::Words(_)
        | Kind::Flag
        | Kind::Number
        | Kind::Integer(_)
        | Kind::Table(_)
        | Kind::List(Kind::Table(_)) => false,
        // Braces mark a placeholder, a reference to a number or LaTeX.
        Kind::Text => example.contains('{'),
        // A single word shows nothing.
        Kind::Line => example.contains([' ', '{', '/']),
        Kind::OneOrMore(inner) => needs_example(inner, example),
        _ => true,
    }
}

/// Joins words with commas, each as a code span.
fn code_list(words: &[&str]) -> String {
    let words: Vec<String> = words.iter().map(|word| format!("`{word}`")).collect();
    words.join(", ")
}

/// Returns the anchor of a form's heading.
fn anchor(form: &Form) -> String {
    let mut anchor = form.title.replace(' ', "-");
    anchor.retain(|letter| letter.is_ascii_lowercase() || letter == '-');
    anchor
}

/// Describes a value type in words.
fn describe_kind(kind: &Kind) -> String {
    match kind {
        Kind::Text => "text".to_owned(),
        Kind::Line => "line".to_owned(),
        Kind::Name => "name".to_owned(),
        Kind::Words(words) => code_list(words),
        Kind::Flag => "boolean".to_owned(),
        Kind::Number => "number".to_owned(),
        Kind::Integer(min) => format!("integer ≥ {min}"),
        Kind::Value => "axis value".to_owned(),
        Kind::Map(inner) => format!("table: {}", describe_kind(inner)),
        Kind::List(inner) => format!("array: {}", describe_kind(inner)),
        Kind::OneOrMore(inner) => format!("{} (or array)", describe_kind(inner)),
        Kind::Sizes(inner) => format!("{}; by size", describe_kind(inner)),
        Kind::Table(form) => format!("[{}](#{})", form.title, anchor(form)),
        Kind::Either(kinds) => {
            let kinds: Vec<String> = kinds.iter().map(describe_kind).collect();
            kinds.join(" or ")
        }
    }
}
