//! The paper's figures, from equations 3, 7, 8 and 10 and from finite differences.

use bn_gd_ols::PAPER;
use bn_gd_ols::problem::{Problem, direction, log_spaced, scaled};
use harness_numerics::random::{uniform, uniform_below};
use harness_testkit::Cells;
use libm::{exp, log, pow};

/// Returns the effective learning rate, twice the loss of the direction, and the excess loss after `steps` steps.
fn normalised(problem: &Problem, mut a: f64, [rate, scale_rate]: [f64; 2], steps: u32) -> [f64; 3] {
    let (h, u, mut w) = (&problem.eigenvalues, &problem.target, problem.start.clone());
    let moments = |w: &[f64]| (problem.product(w, u), problem.product(w, w).sqrt());
    for _ in 0..steps {
        let (gamma, sigma) = moments(&w);
        for (index, w) in w.iter_mut().enumerate() {
            *w += rate * a / sigma * h[index] * (u[index] - gamma / (sigma * sigma) * *w);
        }
        a += scale_rate * (gamma / sigma - a);
    }
    let ((gamma, sigma), total) = (moments(&w), problem.product(u, u));
    [
        rate * a / sigma * gamma / (sigma * sigma),
        total - gamma * gamma / (sigma * sigma),
        0.5 * total - gamma / sigma * a + 0.5 * a * a,
    ]
}

fn plain(problem: &Problem, rate: f64, steps: u32) -> f64 {
    let pairs = problem.start.iter().zip(&problem.target);
    let mut error: Vec<f64> = pairs.map(|(w, u)| w - u).collect();
    for _ in 0..steps {
        for (e, lambda) in error.iter_mut().zip(&problem.eigenvalues) {
            *e -= rate * lambda * *e;
        }
    }
    0.5 * problem.product(&error, &error)
}

fn tuned(problem: &Problem, steps: u32) -> f64 {
    let rates = (1..=20_000).map(|index| f64::from(index) * 1e-4 / problem.largest());
    rates
        .map(|rate| plain(problem, rate, steps))
        .fold(f64::INFINITY, f64::min)
}

#[test]
fn figure_1_counts_pairs_of_learning_rates() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-5, 0.0);
    let (eigenvalues, target) = (
        log_spaced(9, 80.0),
        direction(9, &mut cells.stream("problem")),
    );
    let image = eigenvalues
        .iter()
        .zip(&target)
        .map(|(l, u)| l * u)
        .collect();
    let problem = Problem {
        eigenvalues,
        target,
        start: scaled(image, 1.0),
    };
    let mut ends = Vec::new();
    for (row, column) in (0..43).flat_map(|row| (0..41).map(move |column| (row, column))) {
        let rate = pow(10.0, f64::from(row) / 2.0 - 5.0);
        let scale_rate = 1.99 * pow(10.0, f64::from(column) / 4.0 - 10.0);
        ends.push(normalised(&problem, 0.5, [rate, scale_rate], 6));
    }

    let (plain, tuned) = (plain(&problem, 2.0 / 81.0, 6), tuned(&problem, 6));
    let count =
        |test: &dyn Fn(&[f64; 3]) -> bool| ends.iter().filter(|end| test(end)).count() as f64;
    let best = ends.iter().map(|end| end[2]).fold(f64::INFINITY, f64::min);
    let run = cells.run(
        "figure-1",
        "method=normalised dimension=9 condition=80 first-scale=0.5 steps=6",
        &[],
    );
    run.assert(
        "near-optimal",
        count(&|end| (1.6..2.5).contains(&(81.0 * end[0]))),
    );
    run.assert("below-plain", count(&|end| end[2] < plain));
    run.assert("below-tuned", count(&|end| end[2] < tuned));
    run.assert("best-over-plain", best / plain);
    run.assert("best-over-tuned", best / tuned);
    run.assert("tuned-over-plain", tuned / plain);
    assert!(run.value("near-optimal") > 0.0);
}

#[test]
fn figure_2_takes_geometric_means_over_a_systematic_sample() {
    for (spectrum, middle) in [("even", 5000.5), ("outlier", 1.0)] {
        let cells = Cells::new(&PAPER).with_tolerance(1e-4, 0.0);
        let mut rng = cells.stream("problem");
        let draw = |_| Problem {
            eigenvalues: vec![1.0, middle, 1e4],
            target: direction(3, &mut rng),
            start: direction(3, &mut rng),
        };
        let mut pool: Vec<Problem> = (0..80).map(draw).collect();
        pool.sort_by(|a, b| a.omega(1.0).total_cmp(&b.omega(1.0)));
        let first = uniform_below(&mut rng, 40) as usize;
        let mean =
            |of: &dyn Fn(&Problem) -> f64| exp(0.5 * log(of(&pool[first]) * of(&pool[first + 40])));

        let axes = "method=normalised dimension=3 first-scale=0 steps=5 draws=2 lowest-exponent=-1 per-decade=1";
        let run = cells.run("figure-2", &format!("spectrum={spectrum} {axes}"), &[0, 3]);
        let [low, high] = [(0, 0.1), (3, 100.0)].map(|(index, rate)| {
            let end = |problem: &Problem| normalised(problem, 0.0, [2e-4 * rate, 1.0], 5);
            let effective = mean(&|problem| end(problem)[0].abs() / 2e-4);
            let loss = mean(&|p| end(p)[1] / p.product(&p.target, &p.target));
            run.assert_at(index, "rate", rate);
            run.assert_at(index, "effective-rate", effective);
            run.assert_at(index, "loss", loss);
            [rate * effective, effective, loss]
        });

        let (omega, predicted) = (low[0].max(high[0]), mean(&|problem| problem.omega(1.0)));
        let tuned = mean(&|p| 2.0 * tuned(p, 5) / p.product(&p.target, &p.target));
        run.assert("omega", omega);
        run.assert("omega-predicted", predicted);
        run.assert("omega-ratio", omega / predicted);
        run.assert("peak-rate", low[1].max(high[1]));
        run.assert("best-over-tuned", low[2].min(high[2]) / tuned);
    }
}

#[test]
fn an_extra_learning_rate_is_inserted_in_order() {
    let axes = "method=normalised spectrum=outlier dimension=3 first-scale=0 steps=1 draws=1 lowest-exponent=0 \
                per-decade=1 extra-rate=37";
    let run = Cells::new(&PAPER).run("figure-2", axes, &[0, 1, 2, 3, 4]);
    for (index, rate) in (0..).zip([1.0, 10.0, 37.0, 100.0, 1000.0]) {
        run.assert_at(index, "rate", rate);
    }
}

/// Returns the loss on rows of four pixels and a label. Each class has four weights, a scale and a shift.
fn network_loss(parameters: &[f64], rows: &[Vec<f64>], normalised: bool) -> f64 {
    let count = rows.len() as f64;
    let exponentials = |unit: &[f64]| -> Vec<f64> {
        let sums: Vec<f64> = rows
            .iter()
            .map(|x| (0..4).map(|i| x[i] * unit[i]).sum())
            .collect();
        let mean = sums.iter().sum::<f64>() / count;
        let variance = sums.iter().map(|z| (z - mean) * (z - mean)).sum::<f64>() / count;
        let output = |z: f64| {
            if normalised {
                unit[4] * (z - mean) / (variance + 1e-3).sqrt()
            } else {
                z
            }
        };
        sums.iter().map(|z| exp(output(*z) + unit[5])).collect()
    };
    let units: Vec<Vec<f64>> = parameters.chunks(6).map(exponentials).collect();

    let mut sum = 0.0;
    for (example, row) in rows.iter().enumerate() {
        let total: f64 = units.iter().map(|unit| unit[example]).sum();
        for (class, unit) in units.iter().enumerate() {
            sum += pow(
                unit[example] / total - f64::from(row[4] as usize == class),
                2.0,
            );
        }
    }
    sum / (count * units.len() as f64)
}

#[test]
fn figure_4_follows_finite_differences() {
    // Eighteen classes need two blocks. Row 0 is set aside, and rows 18 to 20 are the test set.
    let pixel = |row: u32, index: u32| f64::from(row * (index + 2) % 7) / 8.0;
    let row = |row| {
        (0..4)
            .map(|index| pixel(row, index))
            .chain([f64::from(row % 18)])
            .collect()
    };
    let rows: Vec<Vec<f64>> = (0..21).map(row).collect();
    let cells = Cells::new(&PAPER)
        .with_rows("mnist", &rows)
        .with_tolerance(1e-5, 0.0);
    for (axes, rate, scale_rate) in [
        ("optimiser=plain rate=50", 50.0, 50.0),
        ("optimiser=one-rate rate=20", 20.0, 20.0),
        ("optimiser=scale-one rate=20", 20.0, 1.0),
        ("optimiser=scale-tenth rate=10", 10.0, 0.1),
    ] {
        let (mut rng, bound) = (cells.stream("weights"), (6.0_f64 / 22.0).sqrt());
        let initial = |index| match index % 6 {
            4 => 1.0,
            5 => 0.0,
            _ => uniform(&mut rng, -bound, bound),
        };
        let mut parameters: Vec<f64> = (0..18 * 6).map(initial).collect();
        let loss =
            |parameters: &[f64], rows| network_loss(parameters, rows, !axes.contains("plain"));

        let mut mean = 0.0;
        for _ in 0..3 {
            let shifted = |index: usize, by: f64| {
                let mut moved = parameters.clone();
                moved[index] += by;
                loss(&moved, &rows[1..18])
            };
            let stepped = |index: usize| {
                let gradient = (shifted(index, 1e-5) - shifted(index, -1e-5)) / 2e-5;
                parameters[index] - gradient * if index % 6 < 4 { rate } else { scale_rate }
            };
            parameters = (0..parameters.len()).map(stepped).collect();
            mean += loss(&parameters, &rows[1..18]) / 3.0;
        }

        let run = cells.run("figure-4", &format!("{axes} steps=3"), &[]);
        run.assert("loss", mean);
        run.assert("batch-loss", loss(&parameters, &rows[1..18]));
        run.assert("test-loss", loss(&parameters, &rows[18..]));
    }
}
