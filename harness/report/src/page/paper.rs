//! The template data for a paper as a whole.

use harness_core::Size;
use harness_core::claims::{Basis, Conclusion, Counts, Kind, Verdict};
use harness_core::manifest::{Answers, Manifest, NativeArithmetic, PaperInfo, Published};
use harness_core::markdown::portable_latex;
use harness_core::run::Outcome;
use minijinja::{Value, context};

use super::example::{example, link_sources, unlink_manual};
use super::experiment::outcomes;
use super::failures::failed_self_tests;
use super::held_out::held_out_view;
use super::statements::{StatementRow, is_matched};
use super::text::{self, symbol};
use super::words::{describe_range, fill_in_intervals, fill_in_numbers};
use crate::results::Results;
use crate::stability::JudgedSeeds;
use crate::tally::Tally;
use crate::templates::escape_markdown;

/// Returns the template data of a paper; every text is Markdown.
pub(super) fn paper_view(results: &Results<'_>, seeds: Option<&JudgedSeeds>) -> Value {
    let manifest = results.manifest;
    let paper = &manifest.paper;
    let cells = &results.report.cells;
    let failed = cells
        .iter()
        .filter(|cell| matches!(cell.outcome, Outcome::Failed { .. }));

    let coverage = manifest.coverage.iter().map(|covered| {
        context! {
            sentence => escape_markdown(&covered.sentence),
            claims => claim_links(results, &covered.claims, Sign::Shown),
            untested => escape_markdown(covered.untested.as_deref().unwrap_or_default()),
        }
    });
    let published = manifest
        .published
        .iter()
        .map(|row| published_view(results, row));
    let deviations = manifest.deviations.iter().map(|deviation| {
        context! {
            id => &deviation.id,
            claims => &deviation.claims,
            says => escape_markdown(deviation.says.trim()),
        }
    });
    let recorded = results.evidence.on_request.iter().map(|claim| {
        context! {
            id => &claim.id,
            says => escape_markdown(&claim.says),
            measured => escape_markdown(&claim.measured),
            verdict => text::verdict_word(Kind::Finding, claim.verdict),
        }
    });

    let formula = paper.formula.as_ref();
    let program = manifest.worker.as_ref();
    context! {
        slug => &paper.slug,
        citation => citation(paper),
        links => paper.links.iter().map(|(name, url)| link(name, url)).collect::<Value>(),
        intro => escape_markdown(manifest.paper.intro.trim()),
        summary => escape_markdown(paper.summary.trim()),
        basis => describe_sources(manifest),
        formula => formula.map(|main| context! { latex => portable_latex(&main.latex), says => escape_markdown(&main.says) }),
        recorded => recorded.collect::<Value>(),
        published => published.collect::<Value>(),
        validated => manifest.paper.validated.iter().map(|text| escape_markdown(text.trim())).collect::<Value>(),
        example => example(&manifest.paper.example),
        unlinked_example => unlink_manual(&example(&manifest.paper.example)),
        is_core => manifest.paper.featured.is_some(),
        own_question => manifest.own_data.as_ref().map(|own| escape_markdown(&own.question)),
        fetch => super::commands::optional_datasets(results, &manifest.experiments, results.size),
        example_claim => super::commands::example_claim(results),
        races => &manifest.paper.races,
        coverage => coverage.collect::<Value>(),
        deviations => deviations.collect::<Value>(),
        cells => outcomes(cells.iter()),
        failed => failed.count(),
        program => program.map(|worker| harness_core::shell::join(&worker.command)),
        ..context! { ..conclusion_view(results, seeds), ..statements_view(results) }
    }
}

/// Returns the template data of the paper's answer, and of the main claims behind it.
fn conclusion_view(results: &Results<'_>, seeds: Option<&JudgedSeeds>) -> Value {
    let conclusion = results.conclusion();
    let main = &conclusion.main;
    let other_seeds = seeds.and_then(|seeds| {
        let tally = Tally::of_main_claims(results.manifest, seeds)?;
        Some(format!("Under {}: {}.", seeds.description(), tally.signs()))
    });

    let self_tests = failed_self_tests(results).into_iter().map(|claim| {
        context! { id => &claim.id, says => text::statement(claim) }
    });

    context! {
        failed_self_tests => self_tests.collect::<Value>(),
        answer => results.headline(),
        answer_sign => results.answer_sign(),
        reservations => results.reasons().map(|reasons| text::capitalised(&reasons) + "."),
        statement_counts => conclusion.statement_counts(),
        scope => escape_markdown(&conclusion.scope),
        answers => answers_view(results, main),
        not_reproduced => claim_links(results, &main.not_reproduced, Sign::Hidden),
        inconclusive => claim_links(results, &main.inconclusive, Sign::Hidden),
        reclassified => claim_links(results, &conclusion.reclassified, Sign::Hidden),
        counts => (main.total() > 0).then(|| main.to_string()),
        other_seeds,
        held_out => results.held_out().map(|summary| held_out_view(results.manifest, &summary)),
    }
}

/// Whether a link to a claim shows the sign of its verdict.
#[derive(Clone, Copy)]
enum Sign {
    Shown,
    Hidden,
}

fn claim_link(results: &Results<'_>, id: &str, sign: Sign) -> Value {
    let sign = match sign {
        Sign::Shown => sign_of(results, id),
        Sign::Hidden => "",
    };
    context! { id, sign, is_revised => results.manifest.is_revised(id) }
}

fn claim_links(results: &Results<'_>, ids: &[String], sign: Sign) -> Value {
    ids.iter().map(|id| claim_link(results, id, sign)).collect()
}

/// Returns the template data of the manifest's three answers.
fn answers_view(results: &Results<'_>, main: &Counts) -> Value {
    let answers = answers(results).into_iter().flat_map(Answers::all);
    let answers = answers.filter(|answer| !answer.says.is_empty());
    let answers = answers.enumerate().map(|(index, answer)| {
        // The first answer is followed by separate lists of these.
        let is_listed = |id| main.not_reproduced.contains(id) || main.inconclusive.contains(id);
        let claims = answer
            .claims
            .iter()
            .filter(|id| index > 0 || !is_listed(id));
        let claims = claims.map(|id| {
            let sign = match results.finding(id) {
                Some(finding) if finding.verdict == Verdict::Reproduced => Sign::Hidden,
                _ => Sign::Shown,
            };
            claim_link(results, id, sign)
        });

        let is_featured_gain = index == 1 && results.manifest.paper.featured.is_some();
        let fill = if is_featured_gain {
            fill_in_intervals
        } else {
            fill_in_numbers
        };
        let says = answer.says.iter().filter_map(|text| fill(results, text));

        context! {
            question => escape_markdown(&answer.question),
            text => escape_markdown(&says.collect::<Vec<_>>().join(" ")),
            claims => claims.collect::<Value>(),
        }
    });
    answers.collect()
}

fn published_view(results: &Results<'_>, row: &Published) -> Value {
    let sentence = row.ours.resolved(results.manifest);
    let ours = fill_in_numbers(results, &sentence);
    let tolerance = row
        .within
        .as_ref()
        .map(|range| describe_range(&sentence, range));
    context! {
        what => escape_markdown(&row.what),
        source => escape_markdown(row.source.trim().trim_end_matches('.')),
        value => escape_markdown(&row.value),
        ours => escape_markdown(ours.as_deref().unwrap_or("not measured at this size")),
        note => escape_markdown(&row.note),
        is_matched => is_matched(results, row),
        tolerance => tolerance.as_deref().map(escape_markdown),
    }
}

/// Returns the template data of the statement with this index.
fn statement_view(results: &Results<'_>, row: &StatementRow) -> Value {
    let statement = &row.judged.statement;
    let is_shipped = row.judged.at_full_size.is_some();
    let measured = if is_shipped {
        row.own.join("; ")
    } else {
        row.measured.clone()
    };

    let mut ids = statement.claims.clone();
    for id in statement
        .claims
        .iter()
        .flat_map(|id| results.manifest.lineage(id))
    {
        if !ids.iter().any(|listed| listed == id) {
            ids.push(id.to_owned());
        }
    }

    let mut second = None;
    if results.size == Size::Paper
        && let Some(verdicts) = row.judged.runs
        && let Some(numbers) = results.both_runs(row, &ids)
    {
        second = Some(context! {
            signs => Value::from_iter(verdicts.map(|verdict| symbol(Kind::Headline, verdict))),
            rows => numbers.into_iter().map(Value::from_iter).collect::<Value>(),
        });
    }

    context! {
        says => escape_markdown(statement.says.trim_end_matches('.')),
        is_central => statement.is_central,
        published => escape_markdown(&statement.published),
        measured => escape_markdown(&measured),
        is_shipped,
        shipped => row.shipped.as_deref().map(escape_markdown),
        second,
        sign => symbol(Kind::Headline, row.judged.verdict),
        result => &row.result,
        claims => claim_links(results, &ids, Sign::Shown),
    }
}

/// Returns the template data of the statements and of the text around them.
fn statements_view(results: &Results<'_>) -> Value {
    let statements = results
        .statements()
        .into_iter()
        .map(|row| statement_view(results, &row));

    let explanation = &results.manifest.paper.explanation;
    let symbols = escape_markdown(explanation.symbols.trim());
    let limits = explanation
        .limits
        .iter()
        .filter_map(|limit| fill_in_numbers(results, limit))
        .chain(
            results
                .manifest
                .paper
                .native_arithmetic
                .map(describe_tolerance),
        );
    context! {
        statements => statements.collect::<Value>(),
        pseudocode => &explanation.pseudocode,
        algorithm => &explanation.algorithm,
        linked_symbols => link_sources(&symbols, &explanation.algorithm),
        symbols,
        limits => limits.map(|limit| escape_markdown(&limit)).collect::<Value>(),
        has_judgement => !explanation.trust.is_empty(),
        caveats => results.limitations().join(" "),
        confirmation_details => results.confirmation_details().as_deref().map(escape_markdown),
    }
}

/// States what a paper with native arithmetic promises.
fn describe_tolerance(tolerance: NativeArithmetic) -> String {
    let absolute =
        (tolerance.absolute > 0.0).then(|| format!(" plus an absolute {:e}", tolerance.absolute));
    format!(
        "The code uses native arithmetic. One machine gives the same bytes for any number of threads; other \
         processors must agree within a relative {:e}{}.",
        tolerance.relative,
        absolute.unwrap_or_default()
    )
}

/// Returns the sources that were read, and memory if the paper or any claim rests on it.
pub(crate) fn sources(manifest: &Manifest) -> Vec<Basis> {
    let basis = &manifest.paper.basis;
    let mut sources = basis.clone();
    sources.retain(|one| text::is_read(*one));
    let of_claims = manifest.claims.iter().flat_map(|claim| &claim.basis);
    sources.extend(of_claims.chain(basis).find(|one| **one == Basis::Recalled));
    sources
}

/// Lists the [`sources`], and says so if the full text was not read; empty if no source is stated.
pub(crate) fn describe_sources(manifest: &Manifest) -> String {
    let basis = &manifest.paper.basis;
    let sources = sources(manifest);
    match (sources.is_empty(), basis.contains(&Basis::FullText)) {
        (true, _) if basis.is_empty() => String::new(),
        (true, _) => "nothing of the paper itself".to_owned(),
        (false, true) => text::basis(&sources),
        (false, false) => format!("{}; no full text", text::basis(&sources)),
    }
}

/// Returns the authors, venue and year, as far as they are given.
fn citation(paper: &PaperInfo) -> String {
    let mut venue = Vec::new();
    if !paper.venue.is_empty() {
        venue.push(format!("*{}*", escape_markdown(&paper.venue)));
    }
    if paper.year != 0 && !paper.venue.contains(&paper.year.to_string()) {
        venue.push(paper.year.to_string());
    }

    let parts = [escape_markdown(&paper.authors.join(", ")), venue.join(", ")];
    let parts = parts.into_iter().filter(|part| !part.is_empty());
    parts.map(|part| part + ".").collect::<Vec<_>>().join(" ")
}

/// Like [`citation`], as plain text.
pub(crate) fn plain_citation(manifest: &Manifest) -> String {
    super::plain::plain_text(&citation(&manifest.paper))
}

/// A link from a name and an address, an arXiv number or a DOI.
fn link(name: &str, url: &str) -> String {
    if url.starts_with("https://") || url.starts_with("http://") {
        return format!("[{name}]({url})");
    }

    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_arxiv = url
        .split_once('.')
        .is_some_and(|(month, number)| month.len() == 4 && digits(month) && digits(number));
    match name {
        "arxiv" => format!("[arXiv:{url}](https://arxiv.org/abs/{url})"),
        "doi" => format!("[doi:{url}](https://doi.org/{url})"),
        _ if is_arxiv => {
            format!("{name}: [arXiv:{url}](https://arxiv.org/abs/{url})")
        }
        _ => format!("{name}: {url}"),
    }
}

/// Returns the manifest's answers, unless a claim that they cite was left out of the run.
pub(super) fn answers<'a>(results: &Results<'a>) -> Option<&'a Answers> {
    results.manifest.paper.answers.as_ref().filter(|answers| {
        let mut cited = answers.all().into_iter().flat_map(|answer| &answer.claims);
        cited.all(|id| results.finding(id).is_some())
    })
}

/// Returns the answer to "Does it hold?" as one line of plain text. `details` follow the counts of the statements.
pub(crate) fn answer(
    results: &Results<'_>,
    has_held_out: bool,
    details: impl Fn(&Conclusion) -> String,
) -> String {
    let conclusion = results.conclusion();
    let mut parts = vec![results.headline_with_reasons() + ".", details(&conclusion)];
    match (conclusion.statement_counts(), answers(results)) {
        // The rows of the statements have the numbers.
        (Some(counts), _) => parts.insert(1, counts + "."),
        (None, Some(all)) => {
            let says = all.holds.says.iter();
            parts.extend(says.filter_map(|sentence| fill_in_numbers(results, sentence)));
        }
        (None, None) => {}
    }

    let held_out = results.held_out().filter(|_| has_held_out);
    parts.extend(held_out.map(|summary| summary.sentences(str::to_owned)));

    let words: Vec<&str> = parts
        .iter()
        .flat_map(|part| part.split_whitespace())
        .collect();
    words.join(" ")
}

/// Returns the sign of a claim's verdict; that of an untested claim if it was left out of the run.
fn sign_of(results: &Results<'_>, id: &str) -> &'static str {
    match results.judged().find(|(claim, _)| claim.id == id) {
        Some((claim, finding)) => symbol(claim.kind, finding.verdict),
        None => symbol(Kind::Headline, Verdict::Untested),
    }
}
