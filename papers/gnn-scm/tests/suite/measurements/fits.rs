//! The runners `fits` and `latent`, which compare several fits of one distribution.

use gnn_scm::autoencoder::Decoder;
use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::{Distribution, Truth};
use gnn_scm::maxmin::Model;

use super::{cells, digits, signed};

const STEPS: u64 = 12;
const SIZE: (usize, usize) = (3, 4);
const SIZE_AXES: &str = "levels=3 units=4";

/// Returns the effect as 2·E[±Y], where the sign is that of X, which a fair coin sets.
fn effect(query: &Query, trial: &Distribution) -> f64 {
    let terms = trial.shares.iter().enumerate().map(|(state, p)| {
        let values = digits(state, query.graph.parents.len());
        2.0 * p * signed(values[query.cause]) * values[query.outcome] as f64
    });
    terms.sum()
}

fn fit(query: &Query, direction: f64, target: &Distribution, rng: &mut impl rand::Rng) -> Model {
    let mut model = Model::new(query, SIZE, direction, STEPS, rng);
    (0..STEPS).for_each(|_| model.step(target));
    model
}

/// Compares a cell with fits of the `assumed` graph to a distribution of the `actual` one.
fn assert_fits(axes: &str, shape: Shape, actual: &Query, assumed: &Query) {
    let estimators = [
        ("pushed", vec![1.0, -1.0]),
        ("pushed-up", vec![1.0]),
        ("pushed-down", vec![-1.0]),
    ];
    for (replicate, (estimate, directions)) in (0..8).zip(estimators.iter().cycle()) {
        let cells = cells().with_replicate(replicate);
        let truth = Truth::draw(actual, &mut cells.stream("truth"));
        let width = truth
            .law
            .width(shape, actual, axes.contains("covariate=true"));

        let rng = &mut cells.stream("starts");
        let mut offsets = Vec::new();
        let mut misfit = 0.0_f64;
        for &direction in directions {
            let [observed, trial] = fit(assumed, direction, &truth.law, rng).laws();
            offsets.push(effect(assumed, &trial) - effect(actual, &truth.trial));
            misfit = misfit.max(truth.law.divergence(&observed));
        }
        offsets.sort_by(f64::total_cmp);
        let (low, high) = (offsets[0], offsets[offsets.len() - 1]);

        let metrics = cells.run(
            "fits",
            &format!("{SIZE_AXES} {axes} estimate={estimate}"),
            &[0, 5, STEPS],
        );
        metrics.assert_at(STEPS, "gap", high - low);
        metrics.assert_at(STEPS, "share-of-range", (high - low) / width);
        metrics.assert_at(STEPS, "offset", low.midpoint(high));
        metrics.assert_at(STEPS, "error", low.midpoint(high).abs());
        metrics.assert_at(STEPS, "misfit", misfit);
    }
}

#[test]
fn the_extreme_fits_give_the_gap_and_the_estimate() {
    for (name, shape, covariate) in [
        ("napkin", Shape::Napkin, true),
        ("bow", Shape::Bow, true),
        ("instrument", Shape::Instrument, true),
        ("extended-bow", Shape::ExtendedBow, false),
    ] {
        let query = Query::new(shape, false, covariate);
        assert_fits(
            &format!("graph={name} covariate={covariate}"),
            shape,
            &query,
            &query,
        );
    }
}

#[test]
fn the_fits_know_a_turned_confounder_but_not_one_that_is_left_out() {
    let [plain, confounded] =
        [Shape::Backdoor, Shape::ConfoundedBackdoor].map(|shape| Query::new(shape, false, false));
    for (hidden, assumed) in [("turned", &confounded), ("left-out", &plain)] {
        let axes = format!("graph=backdoor covariate=false hidden-causes={hidden}");
        assert_fits(&axes, Shape::Backdoor, &confounded, assumed);
    }
}

#[test]
fn adjusting_is_exact_on_the_back_door_and_conditioning_on_the_m_graph() {
    for (graph, exact, biased) in [
        ("backdoor covariate=true", "adjusting", "seeing"),
        ("m covariate=false", "seeing", "adjusting"),
    ] {
        let run = |estimate| {
            cells().run(
                "fits",
                &format!("{SIZE_AXES} graph={graph} estimate={estimate}"),
                &[1],
            )
        };
        for metric in ["error", "gap", "misfit"] {
            run(exact).assert_at(1, metric, 0.0);
        }
        assert!(run(biased).value_at(1, "error") > 1e-3);
    }
}

#[test]
fn the_predicted_gap_is_twice_lambda_times_the_variance() {
    let query = Query::new(Shape::Alone, false, false);
    let truth = Truth::draw(&query, &mut cells().stream("truth"));
    let arms = truth.law.shares.chunks(2);
    let variance: f64 = arms
        .map(|p| p[0] * p[1] / libm::pow(p[0] + p[1], 3.0))
        .sum();

    let axes = format!("{SIZE_AXES} graph=alone covariate=false estimate=pushed");
    let metrics = cells().run("fits", &axes, &[STEPS]);
    metrics.assert_at(
        STEPS,
        "over-theory",
        metrics.value_at(STEPS, "gap") / (0.002 * variance),
    );

    // The fits lag behind λ, which falls until the last step.
    let axes = "levels=4 units=6 graph=alone covariate=false estimate=pushed";
    let long = cells().run("fits", axes, &[1500]);
    assert!((0.95..1.1).contains(&long.value_at(1500, "over-theory")));
}

#[test]
fn decoders_are_compared_with_the_messages_into_x_deleted() {
    let query = Query::new(Shape::Backdoor, false, false);
    for replicate in 0..8 {
        let cells = cells().with_replicate(replicate);
        let trial = replicate % 2 == 1;
        let truth = Truth::draw(&query, &mut cells.stream("truth"));

        let rng = &mut cells.stream("starts");
        let fits = [1.0, -1.0].map(|direction| {
            let mut decoder = Decoder::new(&query, SIZE, direction, STEPS, rng);
            (0..STEPS).for_each(|_| decoder.step(&truth, trial));
            decoder.forward();
            decoder.laws
        });
        let effects = fits.each_ref().map(|[_, deleted]| deleted.seeing(1, 2));
        let misfits = fits
            .each_ref()
            .map(|[observed, _]| truth.law.divergence(observed));

        let metrics = cells.run("latent", &format!("{SIZE_AXES} trial={trial}"), &[STEPS]);
        metrics.assert_at(STEPS, "gap", (effects[0] - effects[1]).abs());
        metrics.assert_at(STEPS, "misfit", misfits[0].max(misfits[1]));
    }
}
