//! Outside reference values: the background paper's Figure 1, PyTorch, scikit-learn and `scipy`.

use sgd_max_margin::fast::epoch::epoch;
use sgd_max_margin::problems::data::{Change, Instance, SETS};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::separator::{Rows, separate};
use sgd_max_margin::supplementary::plane::Plane;

use crate::{close, seeded_rng, vectors_close};

/// Returns the sixteen points y·x of Figure 1 of Soudry et al. (JMLR 19, 2018). The caption gives
/// the first four; the others were read from the vector graphic, to about ±0.02.
fn published_points() -> Instance {
    let values = vec![
        0.5, 1.5, 0.5, 1.5, 1.5, 0.5, 1.5, 0.5, 1.93, 2.09, 2.42, 2.01, 2.93, 2.98, 2.38, 1.98,
        1.42, 2.29, 2.28, 1.49, 2.32, 1.61, 2.47, 1.44, 2.99, 2.59, 2.52, 2.01, 2.73, 1.5, 1.85,
        1.22,
    ];
    let rows = Rows {
        dimension: 2,
        values,
    };
    Instance::new(rows, Change::None, &mut seeded_rng(0)).expect("separable")
}

/// Returns the weights after full-batch steps from the origin on the summed logistic loss.
fn train(set: &Instance, step: f64, steps: u64) -> Vec<f64> {
    let mut plane = Plane::new(&vec![set.clone(); SETS], [step; SETS]);
    plane.advance(Loss::Logistic, steps);
    plane.of(0)
}

/// Panel C plots the mean loss. Its values come from the path of the curve "GD" in
/// `18-188/source/Plots/ToyDataset.pdf` of `JmlrOrg/v19`, commit fac5242, which resolves 2 %.
/// After the first step the plot is 3 % below our loss.
#[test]
fn gradient_descent_follows_the_published_loss_curve() {
    let set = published_points();
    for (steps, plotted, tolerance) in [
        (1, 0.48, 0.04),
        (100_000, 3.8e-5, 0.02),
        (2_000_000, 1.93e-6, 0.02),
    ] {
        let weights = train(&set, 1.0 / (set.sigma * set.sigma), steps);
        let margins = set.rows.margins(&weights).into_iter();
        let mean = margins.map(|u| Loss::Logistic.value(u)).sum::<f64>() / 16.0;
        assert!(
            close(mean, plotted, tolerance),
            "{mean} after {steps} steps"
        );
    }
}

/// 200 steps of PyTorch 2.13 in double precision: `SGD(lr=1/σ²)`.
#[test]
fn gradient_descent_matches_pytorch() {
    let set = published_points();
    // NumPy's σ, because ours is rounded to be the same on every processor.
    let sigma = 11.073_763_202_209_555;
    assert!(close(set.sigma, sigma, 1e-8));
    let step = 1.0 / (sigma * sigma);
    let (ours, theirs) = (
        train(&set, step, 200),
        [1.595_626_652_355_556, 1.448_237_351_262_369],
    );
    assert!(vectors_close(&ours, &theirs, 1e-12), "{ours:?}");
}

fn six_rows() -> Rows {
    let values = vec![
        2.0, 1.0, 0.5, 1.0, 3.0, -1.0, 0.5, -1.0, 2.0, 3.0, -0.5, 1.0, 1.0, 1.0, 4.0, -0.5, 2.0,
        1.5,
    ];
    Rows {
        dimension: 3,
        values,
    }
}

/// 100 epochs of scikit-learn 1.9.1's `SGDClassifier` with the log loss and the constant learning
/// rate 0.05, without penalty, intercept or shuffling.
#[test]
fn sgd_matches_scikit_learn() {
    let (rows, mut weights) = (six_rows(), [0.0; 3]);
    let order = [0, 1, 2, 3, 4, 5];
    for _ in 0..100 {
        epoch(&rows, Loss::Logistic, 0.05, 1, &order, &mut weights);
    }
    let theirs = [
        1.478_749_687_734_962,
        1.263_356_595_741_36,
        1.729_733_039_602_194,
    ];
    assert!(vectors_close(&weights, &theirs, 1e-12), "{weights:?}");
}

/// `scipy.optimize.minimize(method="SLSQP")`, version 1.17.1, on ‖w‖²/2 subject to w·xₙ ≥ 1.
#[test]
fn the_hard_margin_solution_matches_scipy() {
    let ours = separate(&six_rows()).expect("separable").weights;
    let theirs = [
        0.466_666_666_666_666_6,
        0.366_666_666_666_666_8,
        0.566_666_666_666_666_5,
    ];
    assert!(vectors_close(&ours, &theirs, 1e-12), "{ours:?}");
}
