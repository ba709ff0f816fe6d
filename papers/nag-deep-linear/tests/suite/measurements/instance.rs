//! An initial network, with the hyperparameters that the fact sheet gives each method.

use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::Cells;
use nag_deep_linear::PAPER;
use nag_deep_linear::descent::Method;
use nag_deep_linear::descent::MomentumKind::{self, HeavyBall, Nesterov};
use nag_deep_linear::network::Network;
use nag_deep_linear::parameters::{Choice, Known};
use nag_deep_linear::start::{Architecture, Data};

use crate::{method, same};

pub(super) const CONDITION: f64 = 17.0;
pub(super) const DEPTH: usize = 3;
pub(super) const WIDTH: usize = 40;
pub(super) const ARCHITECTURES: [(&str, Architecture); 2] = [
    ("fully-connected", Architecture::FullyConnected),
    ("residual", Architecture::Residual),
];

pub(super) fn axes(architecture: &str, rest: &str) -> String {
    format!("architecture={architecture} condition={CONDITION} depth={DEPTH} width={WIDTH} {rest}")
}

pub(super) fn data(cells: &Cells) -> Data {
    Data::draw(CONDITION, &mut cells.stream("data"))
}

/// Returns the replicates with several outputs and even more examples, which the set-up transposes.
pub(super) fn replicates() -> impl Iterator<Item = Cells> {
    (0..100)
        .map(|replicate| Cells::new(&PAPER).with_replicate(replicate))
        .filter(|cells| {
            let data = data(cells);
            (2..data.singular_values.len()).contains(&data.outputs)
        })
}

pub(super) fn distance(a: &[f64], b: &[f64]) -> f64 {
    a.iter()
        .zip(b)
        .map(|(a, b)| (a - b) * (a - b))
        .sum::<f64>()
        .sqrt()
}

/// Returns the smallest and the largest non-zero eigenvalue.
pub(super) fn spectrum_ends(gram: &[f64]) -> [f64; 2] {
    let mut values = symmetric_eigenvalues(gram, gram.len().isqrt()).expect("finite");
    values.retain(|value| *value > 1e-9);
    [values[0], values[values.len() - 1]]
}

pub(super) struct Instance {
    pub(super) network: Network,
    pub(super) known: Known,
}

impl Instance {
    pub(super) fn new(network: Network, architecture: Architecture, condition: f64) -> Self {
        let mut nominal = DEPTH as f64 / network.outputs() as f64;
        if architecture == Architecture::Residual {
            nominal *= WIDTH as f64;
        }
        let ends = spectrum_ends(&network.gram());
        Self {
            network,
            known: Known {
                condition,
                nominal,
                ends,
            },
        }
    }

    pub(super) fn draw(cells: &Cells, architecture: Architecture, draw: usize, scale: f64) -> Self {
        let mut rng = cells.substream("weights", &format!("draw={draw}"));
        let network = architecture.network(&data(cells), DEPTH, WIDTH, scale, &mut rng);
        Self::new(network, architecture, CONDITION)
    }

    pub(super) fn method(&self, choice: Choice) -> Method {
        choice.methods(&self.known)[0]
    }
}

#[test]
fn each_method_has_the_step_size_and_momentum_of_the_theory() {
    let known = Known {
        condition: 20.0,
        nominal: 4.0,
        ends: [0.3, 6.0],
    };
    let recalled = 1.0 - 4.0 / (180.0_f64.sqrt() + 2.0);
    let descent = [0.3, 2.0 / 6.3].map(|step_size| method(MomentumKind::None, step_size, 0.0));

    // Both tuned methods critically damp the slowest mode, for these condition numbers.
    let conditions = [20.0_f64, 30.0, 50.0];
    let nesterov = conditions.map(|k| {
        let root = 2.0 / (3.0 * k + 1.0).sqrt();
        method(Nesterov, root * root * k / 6.0, (1.0 - root) / (1.0 + root))
    });
    let heavy_ball = conditions.map(|k| {
        let root = 2.0 / (k.sqrt() + 1.0);
        method(
            HeavyBall,
            root * root * k / 6.0,
            (1.0 - root) * (1.0 - root),
        )
    });

    for (choice, expected) in [
        (Choice::Nesterov, &[method(Nesterov, 0.125, 9.0 / 11.0)][..]),
        (Choice::HeavyBall, &[method(HeavyBall, 0.125, 9.0 / 11.0)]),
        (
            Choice::RecalledMomentum,
            &[method(Nesterov, 0.125, recalled)],
        ),
        (
            Choice::FixedMomentum,
            &[method(Nesterov, 0.125, 0.752_201_313_8)],
        ),
        (Choice::Descent, &descent[..1]),
        (Choice::TunedDescent, &descent),
        (Choice::TunedNesterov, &nesterov),
        (Choice::TunedHeavyBall, &heavy_ball),
    ] {
        let methods = choice.methods(&known);
        assert_eq!(methods.len(), expected.len(), "{choice:?}");
        for (a, b) in methods.iter().zip(expected) {
            assert_eq!(a.memory, b.memory, "{choice:?}");
            same(
                &[a.step_size, a.momentum],
                &[b.step_size, b.momentum],
                1e-10,
            );
        }
    }
}
