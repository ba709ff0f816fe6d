//! Trains a benchmark workload: `training_steps WORKLOAD STEPS`. Prints the nominal floating-point
//! operations of a step and the last loss. `reproduce/benchmarks/peers/networks` times this program.

#[path = "../benches/workloads/mod.rs"]
mod workloads;

use workloads::{Training, Workload};

#[expect(clippy::print_stdout, reason = "the program's output")]
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [name, steps] = &arguments[..] else {
        return Err("usage: training_steps WORKLOAD STEPS".into());
    };
    let workload = Workload::named(name);
    let flops = workload.flops();
    let mut training = Training::new(workload);
    let mut loss = f64::NAN;
    for _ in 0..steps.parse::<usize>()? {
        loss = training.step();
    }
    println!("{flops} {loss}");
    Ok(())
}
