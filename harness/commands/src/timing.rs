//! Reads the rounds of `--time`, and says how to decide the claims on running time.

use std::num::NonZeroU32;

use harness_core::claims::{Claim, Verdict};
use harness_project::{PaperRun, Project, RunRequest, TimingRounds};

use crate::output;

/// The rounds that are suggested for an inconclusive claim, unless it had more.
const MORE_ROUNDS: u32 = 45;
/// The most rounds that a user can ask for. More would hardly narrow an interval.
const MAX_ROUNDS: u32 = 1000;

/// Parses the value of `--time`.
pub(crate) fn rounds(text: &str) -> Result<NonZeroU32, String> {
    let rounds = text.parse().ok().filter(|it| *it <= MAX_ROUNDS);
    rounds.and_then(NonZeroU32::new).ok_or_else(|| {
        format!("expected 1 to {MAX_ROUNDS} rounds; `--time` alone chooses their number")
    })
}

/// Returns whether a claim reads a running time.
pub(crate) fn is_timed(paper: &PaperRun, claim: &Claim) -> bool {
    let mut tests = claim.tests.iter();
    tests.any(|test| paper.manifest.tests_time(test))
}

/// Returns the command that times a run with claims on seconds, or that times it longer if they are inconclusive.
pub(crate) fn advice(project: &Project, request: &RunRequest, paper: &PaperRun) -> Option<String> {
    let manifest = &paper.manifest;
    let is_open = |claim: &&Claim| match request.time {
        None => {
            let mut findings = paper.claims.iter();
            findings.any(|it| it.claim == claim.id && it.verdict == Verdict::Untested)
        }
        Some(_) => manifest.is_undecided(claim, &paper.claims),
    };
    let timed = manifest.claims.iter().filter(|it| is_timed(paper, it));
    let open: Vec<&Claim> = timed.filter(is_open).collect();
    let mut specs = manifest.experiments_of(open.first()?);
    let replicates = specs.next().map_or(1, |it| *it.replicates.at(request.size));
    let ids: Vec<&str> = open.iter().map(|claim| claim.id.as_str()).collect();
    let ids = ids.join(", ");

    let mut next = request.clone();
    next.until_decided = false;
    let sentence = match request.time {
        None => {
            next.time = Some(TimingRounds::Automatic);
            // The paper's other experiments may mark nothing.
            if let [claim] = open[..]
                && manifest.experiments.len() > 1
            {
                next.claim = Some(claim.id.clone());
            }
            format!("Only a timed run tests {ids}:")
        }
        Some(_) if replicates > 1 => {
            next.replicates = Some(replicates.saturating_mul(3));
            format!("More replicates may decide {ids}:")
        }
        Some(TimingRounds::Exactly(rounds)) if rounds.get() >= MAX_ROUNDS => return None,
        Some(rounds) => {
            let more = match rounds {
                TimingRounds::Automatic => MORE_ROUNDS,
                TimingRounds::Exactly(rounds) => (3 * rounds.get()).clamp(MORE_ROUNDS, MAX_ROUNDS),
            };
            next.time = more.try_into().ok().map(TimingRounds::Exactly);
            format!("More rounds may decide {ids}:")
        }
    };
    let command = project.command(paper.paper.slug, &next);
    let options = crate::remedies::options();
    Some(format!(
        "{}\n  {command}{options}",
        output::wrapped(&sentence)
    ))
}
