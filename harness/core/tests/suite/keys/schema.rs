//! The JSON Schema of `paper.toml`, which editors read.

use harness_core::Size;
use harness_core::manifest::keys::form::Kind;
use harness_core::manifest::keys::{Form, Key, Requirement, STATISTICS};
use serde::{Serialize, Serializer};

use super::forms::{FILE, forms};

/// A JSON value; objects keep their order, unlike those of `serde_json`.
enum Json<'a> {
    Text(String),
    Number(i64),
    False,
    List(Vec<Json<'a>>),
    Object(Vec<(&'a str, Json<'a>)>),
}

impl Serialize for Json<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Text(text) => serializer.serialize_str(text),
            Self::Number(number) => serializer.serialize_i64(*number),
            Self::False => serializer.serialize_bool(false),
            Self::List(items) => serializer.collect_seq(items),
            Self::Object(entries) => serializer.collect_map(entries.iter().map(|(k, v)| (k, v))),
        }
    }
}

/// Returns the text of `manifest.schema.json`.
pub(super) fn schema() -> String {
    let forms: Vec<(String, &Form)> = forms(&FILE)
        .into_iter()
        .map(|form| (name(form), form))
        .collect();
    let definitions = forms
        .iter()
        .map(|(name, form)| (name.as_str(), table(form)));

    let root = Json::Object(vec![
        (
            "$schema",
            text("https://json-schema.org/draft/2020-12/schema"),
        ),
        // Editors assume TOML 1.0, which rejects multi-line inline tables.
        ("x-tombi-toml-version", text("v1.1.0")),
        ("title", text("paper.toml, schema 2")),
        ("$ref", text(&format!("#/$defs/{}", name(&FILE)))),
        ("$defs", Json::Object(definitions.collect())),
    ]);
    // Serialising this value cannot fail.
    serde_json::to_string_pretty(&root).unwrap_or_default() + "\n"
}

fn text(text: &str) -> Json<'static> {
    Json::Text(text.to_owned())
}

/// Returns a form's name in the schema's definitions.
fn name(form: &Form) -> String {
    let name = form
        .title
        .trim_start_matches("a ")
        .trim_start_matches("an ")
        .trim_start_matches("the ");
    name.chars().filter(char::is_ascii_alphanumeric).collect()
}

fn table(form: &Form) -> Json<'static> {
    let properties = form.keys.iter().map(|key| (key.name, property(key)));
    let required: Vec<Json<'_>> = form
        .keys
        .iter()
        .filter(|key| key.requirement == Requirement::Required)
        .map(|key| text(key.name))
        .collect();

    let mut object = vec![
        ("type", text("object")),
        ("description", text(form.description)),
        ("properties", Json::Object(properties.collect())),
        ("additionalProperties", Json::False),
    ];
    if !required.is_empty() {
        object.push(("required", Json::List(required)));
    }
    if STATISTICS.iter().all(|key| form.key(key).is_some()) {
        let alternatives =
            STATISTICS.map(|key| Json::Object(vec![("required", Json::List(vec![text(key)]))]));
        object.push(("oneOf", Json::List(alternatives.into())));
    }
    Json::Object(object)
}

fn property(key: &Key) -> Json<'static> {
    let description = match key.requirement {
        Requirement::Default(default) => format!("{} Without it: {default}.", key.description),
        Requirement::Unless(other) => format!("{} Required unless {other}.", key.description),
        Requirement::Required | Requirement::Optional => key.description.to_owned(),
    };
    let mut object = vec![("description", Json::Text(description))];
    object.extend(kind_schema(&key.kind));
    Json::Object(object)
}

/// Returns the schema of a value type.
fn kind_schema(kind: &Kind) -> Vec<(&'static str, Json<'static>)> {
    let any = |kinds: Vec<Json<'static>>| vec![("anyOf", Json::List(kinds))];
    let one = |kind: &Kind| Json::Object(kind_schema(kind));

    match kind {
        Kind::Text => vec![("type", text("string")), ("pattern", text("\\S"))],
        Kind::Line => vec![
            ("type", text("string")),
            ("pattern", text("^[^\\n]*\\S[^\\n]*$")),
        ],
        Kind::Name => vec![
            ("type", text("string")),
            ("pattern", text("^[a-z]([a-z0-9-]*[a-z0-9])?$")),
        ],
        Kind::Words(words) => {
            let words = words.iter().map(|word| text(word));
            vec![("enum", Json::List(words.collect()))]
        }
        Kind::Flag => vec![("type", text("boolean"))],
        Kind::Number => vec![("type", text("number"))],
        Kind::Integer(min) => vec![
            ("type", text("number")),
            ("minimum", Json::Number(*min)),
            ("multipleOf", Json::Number(1)),
        ],
        Kind::Value => {
            let types = ["number", "string", "boolean"].map(text);
            vec![("type", Json::List(types.into()))]
        }
        Kind::Map(inner) => vec![
            ("type", text("object")),
            ("additionalProperties", one(inner)),
        ],
        Kind::List(inner) => vec![("type", text("array")), ("items", one(inner))],
        Kind::OneOrMore(inner) => any(vec![one(inner), one(&Kind::List(inner))]),
        Kind::Sizes(inner) => {
            let sizes = Size::ALL.map(|size| (size.name(), one(inner)));
            let by_size = Json::Object(vec![
                ("type", text("object")),
                ("properties", Json::Object(sizes.into())),
                ("required", Json::List(vec![text(Size::Smoke.name())])),
                ("additionalProperties", Json::False),
            ]);
            any(vec![one(inner), by_size])
        }
        Kind::Table(form) => vec![("$ref", Json::Text(format!("#/$defs/{}", name(form))))],
        Kind::Either(kinds) => any(kinds.iter().map(one).collect()),
    }
}
