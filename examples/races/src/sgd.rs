//! SGD with linear decay, as an entry of the `optimisers` race.

use std::process::ExitCode;

use optimisers::{Oracle, Parameter, Settings, Stop};

fn method(problem: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let mut x = problem.start();
    let mut gradient = vec![0.0; x.len()];
    for t in 0..problem.budget() {
        problem.gradient(&x, &mut gradient)?;
        let rate = settings["rate"] * (1.0 - t as f64 / problem.budget() as f64);
        for (x, g) in x.iter_mut().zip(&gradient) {
            *x -= rate * g;
        }
    }
    Ok(x)
}

fn main() -> ExitCode {
    optimisers::serve(&[Parameter::log("rate", 0.01, 10.0)], method)
}
