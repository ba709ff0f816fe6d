//! The weighted Jaccard similarities in a subsequence of examples, from sets instead of counts.

use std::collections::BTreeSet;
use std::iter::repeat_with;

use harness_numerics::kernels::{axpy, norm, squared_norm};
use harness_numerics::random::uniform_below;
use harness_testkit::Cells;
use rand_chacha::ChaCha8Rng;
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::{COLUMNS, ROWS};

use super::tasks::{SHAPE, instance, mean};

/// Draws 1,000 pairs of distinct entities within a class, and then 1,000 between classes.
fn compared_entities(classes: &[usize], rng: &mut ChaCha8Rng) -> Vec<[usize; 2]> {
    let mut draws = repeat_with(|| [24, 24].map(|count| uniform_below(rng, count) as usize));
    let within = draws
        .by_ref()
        .filter(|&[i, k]| i != k && classes[i] == classes[k]);
    let mut pairs: Vec<_> = within.take(1000).collect();
    pairs.extend(draws.filter(|&[i, k]| classes[i] != classes[k]).take(1000));
    pairs
}

/// Returns the pooled similarity within classes, and the similarity of each compared pair.
fn similarities(pairs: &[[u32; 2]], side: usize, compared: &[[usize; 2]]) -> (f64, Vec<f64>) {
    // Numbering the copies of a partner turns the weighted similarity into that of sets.
    let mut sets = vec![BTreeSet::new(); 24];
    for pair in pairs {
        let mut copy = 0;
        while !sets[pair[side] as usize].insert((pair[1 - side], copy)) {
            copy += 1;
        }
    }

    let jaccard = |compared: &[[usize; 2]]| {
        let (mut both, mut total) = (0, 0);
        for &[i, k] in compared {
            both += sets[i].intersection(&sets[k]).count();
            total += sets[i].len() + sets[k].len();
        }
        if total == 0 {
            0.0
        } else {
            both as f64 / (total - both) as f64
        }
    };
    (
        jaccard(&compared[..1000]),
        compared.chunks(1).map(jaccard).collect(),
    )
}

#[test]
fn similarities_in_a_subsequence_are_compared_with_those_of_the_data() {
    let cells = Cells::new(&PAPER);
    for (data, name, arrangement, epochs, has_microbatches) in [
        ("blocks", "coordinated", Arrangement::Coordinated, 0.2, true),
        (
            "blocks",
            "own-thresholds",
            Arrangement::OwnThresholds,
            0.7,
            true,
        ),
        (
            "blocks",
            "independent",
            Arrangement::Independent,
            2.3,
            false,
        ),
        ("ratings", "permuted", Arrangement::Permuted, 0.7, false),
    ] {
        let instance = instance(&cells, data);
        let all = &instance.associations.pairs;
        let length = (epochs * all.len() as f64) as usize;
        let examples = Examples::new(
            &instance.associations,
            arrangement,
            length,
            cells.stream("examples"),
        );
        let axes = format!("{SHAPE} data={data} arrangement={name} epochs={epochs}");
        let metrics = cells.run("similarity", &axes, &[]);

        let rng = &mut cells.stream("compared");
        let mut error = 0.0;
        for (side, metric) in [(ROWS, "kept-rows"), (COLUMNS, "kept-columns")] {
            let mut sample: Vec<_> = examples.clone().take(length).collect();
            if has_microbatches {
                sample.retain(|example| example.focus == side);
            }
            let sample: Vec<_> = sample.iter().map(|example| example.pair).collect();
            let compared = compared_entities(&instance.classes[side], rng);
            let (pooled_truth, truth) = similarities(all, side, &compared);
            let (pooled, mut errors) = similarities(&sample, side, &compared);
            metrics.assert(metric, pooled / pooled_truth);

            axpy(-1.0, &truth, &mut errors);
            let centre = mean(truth.iter().copied());
            error += norm(&errors) / (squared_norm(&truth) - 2000.0 * centre * centre).sqrt();
        }
        metrics.assert("error", error);
    }
}
