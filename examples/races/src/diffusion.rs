//! A subgradient step followed by one gossip round, as an entry of the `decentralised` race.

use std::process::ExitCode;

use decentralised::{Oracle, Parameter, Settings, Stop};

fn method(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let facts = problem.facts();
    let steps = facts.budget / (1 + facts.delay);
    let mut x = vec![0.0; facts.nodes * facts.dimension];
    let mut reply = x.clone();
    for t in 0..steps {
        let rate = settings["rate"] * (1.0 - t as f64 / steps as f64);
        problem.subgradients(&x, &mut reply)?;
        x.iter_mut().zip(&reply).for_each(|(x, g)| *x -= rate * g);
        problem.gossip(&x, &mut reply)?;
        x.iter_mut().zip(&reply).for_each(|(x, wx)| *x -= wx);
    }
    Ok(x)
}

fn main() -> ExitCode {
    decentralised::serve(&[Parameter::log("rate", 0.03, 30.0)], method)
}
