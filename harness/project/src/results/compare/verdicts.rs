//! Describes the answers, statements and claims whose results differ between two reports, in those reports' words.

use harness_core::claims::Criterion;
use serde_json::Value;

use super::estimates::{group, items, number, numbers, text};

/// A paper whose answer or statements have other results.
#[derive(Clone, Debug)]
pub struct ChangedConclusion {
    /// The paper, as the tables name it.
    pub paper: String,
    /// The earlier and the later answer, which may be equal.
    pub answers: [String; 2],
    /// The statements whose results differ.
    pub statements: Vec<ChangedStatement>,
}

/// A statement with another result.
#[derive(Clone, Debug)]
pub struct ChangedStatement {
    /// Its sentence.
    pub says: String,
    /// Whether it is the paper's main contribution.
    pub is_central: bool,
    /// The earlier and the later result.
    pub results: [String; 2],
    /// The later numbers; may be empty.
    pub measured: String,
}

/// The later report's account of a claim with another verdict.
#[derive(Clone, Debug)]
pub struct ChangedClaim {
    /// The paper and the id, as the tables name the claim.
    pub name: String,
    /// Its sentence.
    pub says: String,
    /// The reason for the verdict, if a test does not give it; may be empty.
    pub reason: String,
    /// The test that decided it.
    pub test: Option<DecidingTest>,
}

/// A test of a claim, in one group.
#[derive(Clone, Debug)]
pub struct DecidingTest {
    /// The test and its group.
    pub name: String,
    /// The estimate, with the ends of its confidence interval.
    pub estimate: [f64; 3],
    /// The limits of the estimate; `None` if the estimate is a proportion of runs, to which they do not apply.
    pub criterion: Option<Criterion>,
}

/// Compares two documents `conclusion.json`. A run of only some claims has no statements, and so no answer to compare.
pub(super) fn changed_conclusion(
    paper: &str,
    was: &Value,
    is: &Value,
) -> Option<ChangedConclusion> {
    let earlier = was["statements"].as_array()?;
    let mut statements = Vec::new();
    for now in is["statements"].as_array()? {
        if let Some(before) = earlier.iter().find(|other| other["says"] == now["says"])
            && before["result"] != now["result"]
        {
            statements.push(ChangedStatement {
                says: text(&now["says"]).to_owned(),
                is_central: now["central"] == true,
                results: [before, now].map(|side| text(&side["result"]).to_owned()),
                measured: text(&now["measured"]).to_owned(),
            });
        }
    }

    (was["answer"] != is["answer"] || !statements.is_empty()).then(|| ChangedConclusion {
        paper: paper.to_owned(),
        answers: [was, is].map(|side| text(&side["answer"]).to_owned()),
        statements,
    })
}

/// Compares two documents `claims.json`.
pub(super) fn changed_claims(paper: &str, was: &Value, is: &Value) -> Vec<ChangedClaim> {
    let has_changed = |claim: &&Value| {
        items(&was["claims"])
            .any(|before| before["id"] == claim["id"] && before["verdict"] != claim["verdict"])
    };
    items(&is["claims"])
        .filter(has_changed)
        .map(|claim| ChangedClaim {
            name: format!("{paper} {}", text(&claim["id"])),
            says: text(&claim["says"]).to_owned(),
            reason: text(&claim["reason"]).to_owned(),
            test: deciding_test(claim),
        })
        .collect()
}

fn deciding_test(claim: &Value) -> Option<DecidingTest> {
    let part = claim["parts"].get(claim["deciding_part"].as_u64()? as usize)?;
    let limits = &part["criterion"];
    let has_limits =
        ["mean", "median", "surely", "deterministic"].contains(&text(&part["estimand"]));

    Some(DecidingTest {
        name: format!("{} {}", text(&part["test"]), group(part))
            .trim_end()
            .to_owned(),
        estimate: numbers(part),
        criterion: has_limits.then(|| Criterion {
            low: number(&limits["low"]),
            high: number(&limits["high"]),
            open: limits["open"] == true,
        }),
    })
}
