//! The search index over papers and claims, shared by the command line and the site.
//!
//! Text is reduced to normalised words. A query matches if each of its words starts a word of the text.

use std::cmp::Reverse;

use harness_core::claims::Claim;
use harness_core::manifest::{Answers, Manifest, Piece, Quantity, Sentence};

use crate::index::counts::is_unread;
use crate::page::{fill_in_numbers, typeset};
use crate::results::Results;
use crate::templates::escape_markdown;

/// Replacements applied in order to lower-case text and queries. They remove accents, spell out Greek
/// letters, and map American and British spellings to one form.
#[rustfmt::skip]
pub const SEARCH_REPLACEMENTS: &[(&str, &str)] = &[
    ("á", "a"), ("à", "a"), ("â", "a"), ("ä", "a"), ("ã", "a"), ("å", "a"), ("ç", "c"), ("ć", "c"), ("č", "c"),
    ("é", "e"), ("è", "e"), ("ê", "e"), ("ë", "e"), ("í", "i"), ("î", "i"), ("ï", "i"), ("ł", "l"), ("ℓ", "l"),
    ("ñ", "n"), ("ń", "n"), ("ó", "o"), ("ô", "o"), ("ö", "o"), ("ø", "o"), ("ő", "o"), ("š", "s"), ("ß", "ss"),
    ("ú", "u"), ("ü", "u"), ("ý", "y"), ("ž", "z"), ("₁", "1"), ("₂", "2"), ("–", "-"),
    ("α", "alpha"), ("β", "beta"), ("γ", "gamma"), ("δ", "delta"), ("ε", "epsilon"), ("ζ", "zeta"), ("η", "eta"),
    ("θ", "theta"), ("κ", "kappa"), ("λ", "lambda"), ("μ", "mu"), ("ν", "nu"), ("ξ", "xi"), ("π", "pi"),
    ("ρ", "rho"), ("σ", "sigma"), ("τ", "tau"), ("φ", "phi"), ("χ", "chi"), ("ψ", "psi"), ("ω", "omega"),
    ("iz", "is"), ("yz", "ys"), ("bour", "bor"), ("iour", "ior"), ("lour", "lor"), ("vour", "vor"),
    ("centre", "center"), ("centered", "centerd"), ("elling", "eling"), ("elled", "eled"), ("learnt", "learned"),
];

/// A paper that matches a query.
#[derive(Clone, Debug)]
pub struct SearchHit<'a> {
    /// The paper.
    pub manifest: &'a Manifest,
    /// Its claims that match, in the order of the manifest; may be empty.
    pub claims: Vec<&'a Claim>,
}

/// A piece of a paper's indexed text, with which the site shows why the paper matches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Passage {
    /// Where it comes from, such as `Keywords`.
    pub source: String,
    /// Its Markdown.
    pub text: String,
}

impl Passage {
    fn new(source: &str, text: &str) -> Self {
        Self {
            source: source.to_owned(),
            text: text.trim().to_owned(),
        }
    }
}

/// Returns the papers that match every word of a query, best first. `assets/site.js` of the site mirrors this.
///
/// A match in title, authors or keywords ranks above one in the answers, and that above one in claims alone.
pub fn search<'a>(manifests: &[&'a Manifest], query: &str) -> Vec<SearchHit<'a>> {
    let query = Query::new(query);
    let mut ranked = Vec::new();
    for manifest in manifests {
        let claims: Vec<&Claim> = manifest
            .claims
            .iter()
            .filter(|claim| query.matches(&claim_terms(manifest, claim)))
            .collect();
        let rank = (
            query.matches(&name_terms(manifest)),
            query.matches(&paper_terms(manifest)),
            claims.len(),
        );
        if rank != (false, false, 0) {
            ranked.push((rank, SearchHit { manifest, claims }));
        }
    }

    ranked.sort_by_key(|(rank, _)| Reverse(*rank));
    ranked.into_iter().map(|(_, hit)| hit).collect()
}

/// Returns the indexed words that name a paper, each preceded by a space.
pub fn name_terms(manifest: &Manifest) -> String {
    passage_terms(&names(manifest))
}

/// Returns the indexed words of a paper, each preceded by a space.
pub fn paper_terms(manifest: &Manifest) -> String {
    let answers = answers(manifest).map(|sentence| without_numbers("Evidence", sentence));
    passage_terms(&[names(manifest), summary(manifest), answers.collect()].concat())
}

/// Returns the indexed words of a claim, each preceded by a space.
pub fn claim_terms(manifest: &Manifest, claim: &Claim) -> String {
    terms(&format!(
        "{} {} {}",
        manifest.paper.slug, claim.id, claim.says
    ))
}

/// Returns all the indexed text of a paper and its claims, with the most informative passages first.
/// A sentence whose numbers these results lack is left out, as on the paper's page.
pub fn passages(results: &Results<'_>) -> Vec<Passage> {
    let manifest = results.manifest;
    let answers = answers(manifest).filter_map(|sentence| fill_in_numbers(results, sentence));
    let answers = answers.map(|text| Passage::new("Evidence", &typeset(&escape_markdown(&text))));
    let claims = manifest.claims.iter();
    let claims = claims.map(|claim| Passage::new(&format!("Claim {}", claim.id), &claim.says));
    let mut all = [
        names(manifest),
        summary(manifest),
        claims.collect(),
        answers.collect(),
    ]
    .concat();
    all.retain(|passage| !passage.text.is_empty());
    all
}

/// Returns whether the numbers of a paper's [`passages`] need the tables of its report.
pub fn passages_quote_tables(manifest: &Manifest) -> bool {
    answers(manifest).any(|sentence| {
        let sentence = sentence.resolved(manifest);
        let mut quantities = sentence.quantities();
        quantities.any(|quantity| matches!(quantity, Quantity::Last { .. }))
    })
}

/// Returns the text that names a paper.
fn names(manifest: &Manifest) -> Vec<Passage> {
    let paper = &manifest.paper;
    let mut names = vec![
        Passage::new("Title", &paper.title),
        Passage::new("Authors", &paper.authors.join(", ")),
        Passage::new("Keywords", &paper.keywords.join(", ")),
        Passage::new("Topic", &paper.topic),
        Passage::new("Name", &paper.slug),
    ];
    let arxiv = paper.links.get("arxiv");
    names.extend(arxiv.map(|number| Passage::new("Preprint", &format!("arXiv:{number}"))));
    names
}

/// Returns a paper's result, and each sentence of its introduction.
fn summary(manifest: &Manifest) -> Vec<Passage> {
    let paper = &manifest.paper;
    let mut summary = vec![Passage::new("The paper says", &paper.says)];
    summary.extend(is_unread(manifest).then(|| Passage::new("Source", "text not read")));
    let intro = Sentence(vec![Piece::Words(paper.intro.clone())]).sentences();
    summary.extend(
        intro
            .iter()
            .map(|sentence| without_numbers("Introduction", sentence)),
    );
    summary
}

/// Returns each sentence of a paper's answers.
fn answers(manifest: &Manifest) -> impl Iterator<Item = &Sentence> {
    let answers = manifest.paper.answers.iter().flat_map(Answers::all);
    answers.flat_map(|answer| &answer.says)
}

/// Replaces the measured numbers of a sentence, which are not indexed, by ellipses.
fn without_numbers(source: &str, sentence: &Sentence) -> Passage {
    let pieces = sentence.0.iter().map(|piece| match piece {
        Piece::Words(words) => words.as_str(),
        Piece::Number(_) => "…",
    });
    Passage::new(source, &pieces.collect::<String>())
}

fn passage_terms(passages: &[Passage]) -> String {
    let texts: Vec<&str> = passages.iter().map(|passage| &*passage.text).collect();
    terms(&texts.join(" "))
}

/// Splits text into normalised words, which may contain hyphens.
fn words(text: &str) -> Vec<String> {
    let mut text = text.to_lowercase();
    for (from, to) in SEARCH_REPLACEMENTS {
        text = text.replace(from, to);
    }
    text.split(|c: char| !c.is_alphanumeric() && c != '-')
        .map(|word| word.trim_matches('-').to_owned())
        .filter(|word| !word.is_empty())
        .collect()
}

/// Removes the "s" of a plural. Short words, such as "bias", and words such as "smoothness" keep theirs.
fn singular(word: &str) -> &str {
    if word.chars().count() <= 4 || word.ends_with("ss") {
        return word;
    }
    word.strip_suffix('s').unwrap_or(word)
}

/// Indexes a hyphenated word both split and joined, so that "top-k" is found as "top k" and "topk".
fn terms(text: &str) -> String {
    let mut terms = String::new();
    for word in words(text) {
        terms.extend([" ", &word.replace('-', " ")]);
        if word.contains('-') {
            terms.extend([" ", &word.replace('-', "")]);
        }
    }
    terms
}

/// The words of a query, each in its split and joined form. `assets/site.js` of the site mirrors this.
struct Query(Vec<[String; 2]>);

impl Query {
    fn new(text: &str) -> Self {
        let forms = words(text).into_iter().map(|word| {
            [" ", ""].map(|hyphen| format!(" {}", singular(&word).replace('-', hyphen)))
        });
        Self(forms.collect())
    }

    fn matches(&self, terms: &str) -> bool {
        !self.0.is_empty()
            && self
                .0
                .iter()
                .all(|forms| forms.iter().any(|form| terms.contains(form)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spelling_and_punctuation_do_not_matter() {
        for (one, other) in [
            ("quantisation", "Quantization"),
            ("analysed behaviour", "analyzed behavior"),
            ("centred modelling", "centered modeling"),
            ("top-k", "TopK"),
            ("step-size", "step size"),
            ("Cédric", "cedric"),
            ("κ", "kappa"),
            ("gradient", "gradients"),
        ] {
            assert!(Query::new(one).matches(&terms(other)), "{one} in {other}");
            assert!(Query::new(other).matches(&terms(one)), "{other} in {one}");
        }
    }

    #[test]
    fn every_word_must_start_a_word() {
        let text = terms("Accelerated learning on separable data");
        assert!(Query::new("separ accel").matches(&text));
        for query in ["rate", "learning rate", "", "?"] {
            assert!(!Query::new(query).matches(&text), "{query}");
        }
    }
}
