//! Tests the key definitions against manifests and their own examples.

mod forms;
mod guide;
mod schema;

use std::collections::BTreeSet;
use std::path::Path;

use harness_core::Size;
use harness_core::manifest::keys::form::Kind;
use harness_core::manifest::keys::{Form, Requirement, STATISTICS};
use harness_core::manifest::{Piece, Sentence, parse_sentence};
use toml::de::{DeTable, DeValue};

use self::forms::{FILE, forms};
use self::guide::{NOTATION, guide};
use self::schema::schema;

/// A manifest that uses every key.
const OTHER_KEYS: &str = r#"
include = "findings.toml"
targets = { a = { metric = "loss", at-most = 0.1, cost = "bits" }, b = { metric = "accuracy", at-least = 0.9, stays = true } }
axis-help = { steps = "number of iterations" }
revised = { C1 = { change = "Longer." } }
details = { C1 = { sheet = "slope −1", tolerance = "Exact.", controls = [] } }

[paper]
says = "Either order will do."
benchmark = false
short-title = "Descent"
topic = "Toys"
keywords = ["order"]
featured = 1
first-stability-seed = 20
native-arithmetic = { relative = 1e-9, absolute = 1e-12 }
confirmation-seed = 1001
races = "optimisers"
intro = "Gradient descent."
pseudocode = "w ← w − g"
symbols = "Here g is the gradient."
algorithm = "descent.rs"
limits = "It is a toy."
found = "The loss was {C1.loss}."
result = "The loss fell to {C1.loss}."
against-baseline = "No."
trust = "Rely on it."
method-heading = "The experiment"
why = "Each step descends."
discussion = "It is slow."
try = "Change the step."
figures = "rates/loss"
scope = { stand-ins = "A.", as-published = "B.", not-run = "C.", from = "paper" }
validated = "It matches a closed form."
lead = "rates/loss"
formula = { latex = 'w_t', says = "Here w_t are the weights." }

[paper.answers]
holds = { claims = "C1", says = "It does." }
gain = { question = "How large is the effect?", claims = "C1", says = ["Small."] }
use = { claims = ["C1", "C2"], says = "Always." }

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"
version = ["python3", "--version"]
timeout = 60

[study]
command = "python3 train.py {lr}"
results = "metrics.csv"
pattern = "loss {loss}"
metrics = { loss = "lower" }
axes = { lr = [1, 2] }
at = { last = 5 }
tune-on = "loss"
step = "epoch"
seed = "seed"
replicates = 3
tasks = "lr"
normalised = true
differences = "absolute"
reversed = { loss = 1 }
folds = "fold"
columns = "{method}"
ignore = "rank"
finished = "stopped"
unfinished = "evicted"
decimal = "comma"
split-at = "last"
unconfirmed = "Higher is assumed to be better."
failures = "diverged"
devices = [0, 1]
seeds = [0, 1, 2]
shared = "data"
ignored-variables = "SLURM_JOB_ID"
step-line = "below"
folder = ".."
sources = "data"
version = ["python3", "--version"]
timeout = 60

[[claim]]
test = "a beats b"
tune = "lr"
at = { best = "loss", last = 5, share = 0.5, step = 1, ratio-from = 1 }
tune-on = "loss"
confirm = 5
accept = "peak"
differences = "relative"

[race]
problems = "Two."
template = "def method(problem): ..."
accepts = "other"
reference = "adamw"
is-recorded = true
scope = "It screens."
resolution-percent = 11
handicapped = "nesterov"
own-problem = { trials = 6, replicates = 3 }

[own-data]
experiment = { name = "your-table" }
setting = "It is logistic regression."
metric = "loss"
tune = "step"
methods = [{ name = "ours", where = { method = "a" } }]
baselines = [{ name = "theirs", where = { method = "b" } }]
within = [0, 1]
at = "After {} steps"
result = "has a loss of {}"
never = "diverges"
remarks = { rounds = "It takes {} rounds." }

[defaults]
replicates = 3
looks = 2
record = { every = 5 }
streams = { noise = "paper" }

[[published]]
what = "Loss"
source = "Table 1"
value = "1"
ours = "{C1.loss}"
note = "Rounded."
within = [0.8, 1.2]

[[curve]]
id = "figure-2"
source = "Figure 2"
file = "figure-2.csv"
columns = "method"
reading-error = "2 %"
averaged = 5
inferred = "the start"
fitted = "the step size"
claims = "C2"
x = "step"
x-scale = "log"
y-scale = "linear"

[[held-out]]
name = "Wine"
tests = ["C1", "C2.slope"]
guards = "C2.loss"
set = { step = [1, 2], "rates.size" = 3 }
data = { iris = "wine.csv,positive=0" }
replicates = 10
because = "It is convex."
analysis = "It diverged."

[[statement]]
says = "It converges."
central = true
lead = true
claims = "C1"
untested = "No data."
size-note = "Too short."
setting = "ours"
authors-claims = "C1"
published = "1"
measured = "{C1.loss}"

[[experiment]]
note = "It runs optimised code."
from = "paper"
looks = 3
looks-taken = 2
on-request = true
tune = ["step", { name = "size", at-least = 1, at-most = 10, whole = true }]
tune-on = "loss"
chance = { accuracy = 0.5 }
record = { points = 7 }
axes = { step = { linear = [0, 1], points = 3 }, size = { log = [1, 10], per-decade = 2, whole = true } }
datasets = [{ name = "mnist-10k", from = "paper" }]
tables = [{ published = "figure-2", at = [1, 10] }]
figures = [{ published = "figure-2", x-range = [1, 5], points = "a", where = { step = { above = 0, at-most = 1 } } }]

[[claim]]
revised = { change = "Looser.", earlier-criterion = "1", earlier-result = "2", failed = true, test = "slope" }
reclassified = "It claims less."
expects-failed-runs = "It tests stability."
superseded-by = "C2"
withdrawn = "It diverged."
detached = "It is our variant."
misread = { source = "Theorem 2", because = "It is a bound.", successor = "C2" }
where = { step = 1 }
each = ["size"]
estimand = "median"
all = [{ measured = "a loss of {}", misread = { source = "Theorem 2" } }, { matches = "figure-2", x-range = [1, 5], within = "5 %" }]
"#;
const TOY: &str = include_str!("../fixtures/toy.toml");

/// Checks that a value has a given type. For examples, a partial table is accepted.
struct TypeChecker {
    allow_partial: bool,
    used: BTreeSet<(&'static str, &'static str)>,
}

impl TypeChecker {
    fn kind(&mut self, kind: &'static Kind, value: &DeValue<'_>) -> Result<(), String> {
        let text = || value.as_str().ok_or("no text");
        let fits = match kind {
            Kind::Text => !text()?.trim().is_empty(),
            Kind::Line => !text()?.trim().is_empty() && !text()?.contains('\n'),
            Kind::Name => text()?.starts_with(|first: char| first.is_ascii_lowercase()),
            Kind::Words(words) => words.contains(&text()?),
            Kind::Flag => value.is_bool(),
            Kind::Number | Kind::Integer(_) => value.is_integer() || value.is_float(),
            Kind::Value => !(value.is_table() || value.is_array()),
            Kind::Map(inner) => {
                let table = value.as_table().ok_or("no table")?;
                for entry in table.values() {
                    self.kind(inner, entry.get_ref())?;
                }
                true
            }
            Kind::List(inner) => {
                for item in value.as_array().ok_or("no array")? {
                    self.kind(inner, item.get_ref())?;
                }
                true
            }
            Kind::OneOrMore(inner) => match value.as_array() {
                Some(items) => items
                    .iter()
                    .all(|item| self.kind(inner, item.get_ref()).is_ok()),
                None => return self.kind(inner, value),
            },
            Kind::Sizes(inner) => {
                let sizes = Size::ALL.map(Size::name);
                match value.as_table() {
                    Some(table) if table.keys().all(|key| sizes.contains(&&**key.get_ref())) => {
                        table
                            .values()
                            .all(|item| self.kind(inner, item.get_ref()).is_ok())
                    }
                    _ => return self.kind(inner, value),
                }
            }
            Kind::Table(form) => {
                let table = value.as_table().ok_or("no table")?;
                return self.form(form, table);
            }
            Kind::Either(kinds) => kinds.iter().any(|kind| self.kind(kind, value).is_ok()),
        };
        if fits {
            Ok(())
        } else {
            Err(format!("{value:?} is no {kind:?}"))
        }
    }

    fn form(&mut self, form: &'static Form, table: &DeTable<'_>) -> Result<(), String> {
        for (name, value) in table {
            let key = form.key(name.get_ref());
            let key = key.ok_or_else(|| format!("{} has no key {name:?}", form.title))?;
            self.kind(&key.kind, value.get_ref())?;
            self.used.insert((form.title, key.name));
        }
        let missing = form.keys.iter().find(|key| {
            key.requirement == Requirement::Required
                && !self.allow_partial
                && !table.contains_key(key.name)
        });
        missing.map_or(Ok(()), |key| {
            Err(format!("{} lacks {}", form.title, key.name))
        })
    }
}

#[test]
fn examples_are_of_their_kind() {
    let mut checker = TypeChecker {
        allow_partial: true,
        used: BTreeSet::new(),
    };
    for form in forms(&FILE) {
        for key in form.keys {
            let text = format!("key = {}", key.example);
            let table = DeTable::parse(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
            let value = table.get_ref().get("key").expect("it is the only one");
            if let Err(problem) = checker.kind(&key.kind, value.get_ref()) {
                panic!("{} of {}: {problem}", key.name, form.title);
            }
        }
    }
}

#[test]
fn two_manifests_use_every_key() {
    let table = DeTable::parse(TOY).expect("it is TOML");
    let mut checker = TypeChecker {
        allow_partial: false,
        used: BTreeSet::new(),
    };
    assert_eq!(checker.form(&FILE, table.get_ref()), Ok(()));
    // Keys that cannot appear in the same paper as the others.
    let more = DeTable::parse(OTHER_KEYS).expect("it is TOML");
    checker.allow_partial = true;
    assert_eq!(checker.form(&FILE, more.get_ref()), Ok(()));
    let all = forms(&FILE)
        .into_iter()
        .flat_map(|form| form.keys.iter().map(|key| (form.title, key.name)));
    let unused: Vec<_> = all.filter(|pair| !checker.used.contains(pair)).collect();
    assert_eq!(unused, []);
}

#[test]
fn keys_refer_to_existing_statistics() {
    for form in forms(&FILE) {
        for key in form.keys {
            assert!(
                key.with.iter().all(|name| STATISTICS.contains(name)),
                "{}",
                key.name
            );
        }
    }
}

#[test]
fn the_documented_notation_is_read() {
    for (example, ..) in NOTATION {
        let Sentence(pieces) = parse_sentence(example).expect(example);
        assert!(matches!(pieces[..], [Piece::Number(_)]), "{example}");
    }
}

/// If this environment variable is set, the generated files are rewritten.
const UPDATE: &str = "UPDATE_MANIFEST_KEYS";

#[test]
fn the_key_documents_are_current() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    for (name, text) in [
        ("docs/manifest.md", guide()),
        ("manifest.schema.json", schema()),
    ] {
        let path = root.join(name);
        if std::env::var_os(UPDATE).is_some() {
            std::fs::write(&path, &text).expect("the repository can be written to");
        }
        let found = std::fs::read_to_string(&path).unwrap_or_default();
        assert!(
            found == text,
            "{name} is not current; {UPDATE}=1 writes it anew"
        );
    }
}
