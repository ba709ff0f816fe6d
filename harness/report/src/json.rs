//! The verdicts as JSON: `claims.json`, which `claims.schema.json` describes, and `conclusion.json`.

use harness_core::claims::{
    Basis, Claim, Control, Controlled, Counts, Criterion, Estimand, Finding, Part, Tested, Verdict,
};
use harness_core::manifest::Setting;
use harness_core::size::Size;
use minijinja::value::{Serde, ValueKind};
use minijinja::{Value, context};
use serde::ser::{Error as _, Serialize, Serializer};

use crate::misread::misread;
use crate::page::{StatementRow, fill_in_numbers, is_matched};
use crate::published::{BAND_RULE, EARLIER_RULE};
use crate::results::{JudgedClaim, Results};
use harness_formats::axes_text::encode;
use harness_formats::error::ReportError;
use harness_formats::json::JsonNumber;

/// The version of the format; a reader should refuse others.
pub(crate) const CLAIMS_SCHEMA: u32 = 2;

/// Returns a number as `claims.json` writes it: non-finite values become `"inf"`, `"-inf"` or `"nan"`.
pub fn json_number(value: f64) -> serde_json::Value {
    // Serialising a number or a string cannot fail.
    serde_json::to_value(JsonNumber(value)).unwrap_or_default()
}

/// A JSON value whose objects keep their key order, unlike those of `serde_json`, and omit `None`.
struct OrderedJson(Value);

impl Serialize for OrderedJson {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let items = || self.0.try_iter().map_err(S::Error::custom);
        match self.0.kind() {
            ValueKind::Map => serializer.collect_map(items()?.filter_map(|key| {
                let value = self.0.get_item(&key).ok()?;
                (!value.is_none()).then_some((key, Self(value)))
            })),
            ValueKind::Seq => serializer.collect_seq(items()?.map(Self)),
            _ => self.0.serialize(serializer),
        }
    }
}

/// Returns the text of `claims.json`.
pub(crate) fn claims(results: &Results<'_>) -> Result<String, ReportError> {
    let manifest = results.manifest;
    let coverage = manifest.coverage.iter().map(|covered| {
        context! {
            sentence => &covered.sentence,
            claims => &covered.claims,
            untested => covered.untested.as_ref(),
        }
    });
    let warnings = results.warnings();
    let claims = results
        .judged()
        .map(|(claim, finding)| claim_object(results, claim, finding, warnings.get(&claim.id)));

    let document = context! {
        schema => CLAIMS_SCHEMA,
        paper => &manifest.paper.slug,
        size => results.size.name(),
        basis => names(&manifest.paper.basis),
        coverage => coverage.collect::<Value>(),
        claims => claims.collect::<Value>(),
    };
    pretty("claims.json", document)
}

/// Returns the text of `conclusion.json`: the paper's answer, and the data for which `claims.json` has no keys.
/// `table_answers` are a variant's answers to the paper's question about the user's table.
pub(crate) fn conclusion(
    results: &Results<'_>,
    table_answers: &[String],
) -> Result<String, ReportError> {
    let manifest = results.manifest;
    let conclusion = results.conclusion();

    let revisions = manifest.claims.iter().flat_map(|claim| {
        claim.revisions.iter().map(|revision| {
            context! {
                claim => &claim.id,
                change => &revision.change,
                earlier_criterion => &revision.earlier_criterion,
                earlier_result => &revision.earlier_result,
                failed => revision.has_failed.then_some(true),
            }
        })
    });
    let reclassified = manifest.claims.iter().filter_map(|claim| {
        Some(context! { claim => &claim.id, reason => claim.reclassified.as_ref()? })
    });
    let published = manifest.published.iter().map(|row| {
        context! {
            what => &row.what,
            source => &row.source,
            value => &row.value,
            ours => fill_in_numbers(results, &row.ours),
            note => &row.note,
            matched => is_matched(results, row),
        }
    });

    let superseded = manifest.claims.iter().filter_map(|claim| {
        Some(context! { claim => &claim.id, by => claim.superseded_by.as_ref()? })
    });
    let withdrawn = manifest.claims.iter().filter_map(|claim| {
        Some(context! { claim => &claim.id, reason => claim.withdrawn.as_ref()? })
    });
    let detached = manifest.claims.iter().filter_map(|claim| {
        Some(context! { claim => &claim.id, reason => claim.detached.as_ref()? })
    });

    let misread = results.judged().flat_map(|(claim, finding)| {
        misread(claim, finding).into_iter().map(|it| {
            context! {
                claim => &claim.id,
                test => it.test,
                verdict => it.verdict.name(),
                source => &it.mark.source,
                reason => &it.mark.because,
                successor => &it.mark.successor,
            }
        })
    });

    let document = context! {
        schema => 1,
        // Shows that a paper's own report was written with `digests.json`.
        report_format => 2,
        paper => &manifest.paper.slug,
        size => results.size.name(),
        answer => conclusion.answer.name(),
        reservations => reservations(results),
        scope => &conclusion.scope,
        statements => unless_empty(results.statements().iter().map(statement_object).collect()),
        superseded => unless_empty(superseded.collect()),
        withdrawn => unless_empty(withdrawn.collect()),
        detached => unless_empty(detached.collect()),
        misread => unless_empty(misread.collect()),
        main => counts_object(&conclusion.main),
        other => counts_object(&conclusion.other),
        revisions => revisions.collect::<Value>(),
        reclassified => reclassified.collect::<Value>(),
        published => published.collect::<Value>(),
        figures => unless_empty(figures(results)),
        validated => &manifest.paper.validated,
        table_answers => unless_empty(table_answers.iter().collect()),
    };
    pretty("conclusion.json", document)
}

/// Returns the result of each repeated figure.
fn figures(results: &Results<'_>) -> Value {
    let figures = results.repeated_figures().into_iter().map(|figure| {
        let worst = figure.worst_points().first().map(|(curve, point)| {
            let number = |value| Value::from(Serde(JsonNumber(value)));
            context! {
                curve => &curve.cells.curve.id,
                series => encode(&point.published.series),
                x => number(point.published.x),
                published => number(point.published.y),
                mean => number(point.comparison.ours),
                gap => point.comparison.gap.ok().map(number),
            }
        });
        context! {
            source => figure.source,
            result => figure.agreement.name(),
            at_full_size => results.full_size().and_then(|it| it.figures.get(figure.source)),
            rule => if figure.is_earlier { EARLIER_RULE } else { BAND_RULE },
            fitted => figure.is_fitted(),
            claims => figure.claims.iter().map(|claim| &claim.id).collect::<Value>(),
            worst_point => worst,
            note => results.explain_figure(&figure),
        }
    });
    figures.collect()
}

impl Results<'_> {
    /// Returns the list `figures` of `conclusion.json`.
    pub fn figures_as_json(&self) -> serde_json::Value {
        // Numbers, strings and lists always serialise.
        serde_json::to_value(OrderedJson(figures(self))).unwrap_or_default()
    }
}

fn reservations(results: &Results<'_>) -> Value {
    let all = results.reservations();
    all.iter()
        .map(|(kind, name)| context! { kind, name })
        .collect()
}

/// Omits an empty list, so that a manifest which does not use a key keeps its file's bytes.
fn unless_empty(list: Value) -> Option<Value> {
    list.is_true().then_some(list)
}

fn counts_object(counts: &Counts) -> Value {
    context! {
        reproduced => &counts.reproduced,
        not_reproduced => &counts.not_reproduced,
        inconclusive => &counts.inconclusive,
        untested => &counts.untested,
        revised => &counts.revised,
    }
}

fn statement_object(row: &StatementRow) -> Value {
    let statement = &row.judged.statement;
    let is_from_full_size = row.judged.at_full_size.is_some();
    context! {
        says => &statement.says,
        central => statement.is_central,
        result => row.judged.result(),
        partial => row.judged.is_partial,
        decided_at_full_size => is_from_full_size.then_some(true),
        setting => statement.setting.map(Setting::name),
        published => &statement.published,
        measured => &row.measured,
        measured_in_this_run => is_from_full_size.then(|| row.own.join("; ")),
        claims => &statement.claims,
    }
}

fn pretty(file: &str, document: Value) -> Result<String, ReportError> {
    let text = serde_json::to_string_pretty(&OrderedJson(document))
        .map_err(|error| ReportError::Template(format!("{file}: {error}")))?;
    Ok(text + "\n")
}

fn names(basis: &[Basis]) -> Value {
    basis.iter().map(|basis| basis.name()).collect()
}

fn test_object(test: &Tested<'_>) -> Value {
    let (controlled, control, uncontrolled) = match test.controlled {
        Controlled::By {
            control: name,
            missed,
            parts,
        } => ("yes", Some(context! { name, missed, parts }), None),
        Controlled::Not { reason } => ("no", None, reason),
        Controlled::NotJudged => ("not judged", None, None),
    };
    context! {
        name => test.test,
        controlled,
        // The control under which most of the test's parts are missed.
        control,
        uncontrolled,
        doing_nothing => test.idle.name(),
    }
}

fn control_object(declared: &Control, finding: &JudgedClaim, size: Size) -> Value {
    let control = finding.control(&declared.name);
    let state = match control.map(|control| control.verdict) {
        Some(Verdict::NotReproduced) => "fails",
        Some(Verdict::Reproduced) => "survives",
        Some(Verdict::Inconclusive) => "undecided",
        Some(Verdict::Untested) | None => "untested",
    };
    context! {
        name => &declared.name,
        set => encode(&declared.set),
        judged => declared.is_judged_at(size),
        state,
        reason => control.map(Finding::reason).unwrap_or_default(),
        finding => declared.finding.as_ref(),
        parts => part_objects(control.map_or(&[], |control| &control.parts)),
    }
}

fn claim_object(
    results: &Results<'_>,
    claim: &Claim,
    finding: &JudgedClaim,
    warnings: Option<&Vec<String>>,
) -> Value {
    let deciding = finding.deciding(claim);
    let tests = finding.tests(claim, results.size);
    let controls = claim
        .controls
        .iter()
        .map(|declared| control_object(declared, finding, results.size));

    context! {
        id => &claim.id,
        kind => claim.kind.name(),
        basis => names(results.manifest.basis(claim)),
        says => &claim.says,
        source => &claim.source,
        verdict => finding.verdict.name(),
        reason => finding.reason(),
        warnings,
        // Its index among the parts.
        deciding_part => deciding
            .and_then(|part| finding.parts.iter().position(|other| std::ptr::eq(other, part))),
        // Whether its numbers have the same bits as at size quick.
        as_at_quick => finding.is_as_at_quick,
        other_seeds => finding.under_other_seeds.map(|other| context! {
            size => other.size.name(),
            flips => other.flips,
            seeds => other.seeds,
            fragile => other.is_fragile(),
        }),
        tests => tests.iter().map(test_object).collect::<Value>(),
        parts => part_objects(&finding.parts),
        controls => controls.collect::<Value>(),
    }
}

fn part_objects(parts: &[Part]) -> Value {
    let parts = parts.iter().map(|part| {
        let (estimand, share) = match part.estimand {
            Estimand::Mean => ("mean", None),
            Estimand::Median => ("median", None),
            Estimand::Share { at_least } => ("share", Some(at_least)),
            Estimand::ViolationsAtMost { p } => ("violations", Some(p)),
            Estimand::Surely => ("surely", None),
            Estimand::Deterministic => ("deterministic", None),
        };
        let Criterion { low, high, open } = part.criterion;
        context! {
            test => &part.test,
            group => encode(&part.group),
            estimand,
            // The required proportion, if the estimand is a proportion.
            share,
            criterion => context! { low => number(low), high => number(high), open },
            n => part.n,
            value => number(part.estimate),
            interval => [part.low, part.high].map(number).into_iter().collect::<Value>(),
            coverage => number(part.coverage),
            range => [part.smallest, part.largest].map(number).into_iter().collect::<Value>(),
            margin => number(part.margin),
            state => part.state.name(),
            replicates_needed => part.needed,
        }
    });
    parts.collect()
}

fn number(value: f64) -> Value {
    Value::from(Serde(JsonNumber(value)))
}
