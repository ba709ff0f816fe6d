//! The paper's trainer and measures, against naive versions.

use harness_numerics::elementary::sigmoid;
use harness_numerics::normal::normal_vector;
use harness_testkit::Cells;
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::Example;
use self_similar_epochs::associations::{Associations, COLUMNS, Instance, ROWS};
use self_similar_epochs::embeddings::Embeddings;
use self_similar_epochs::minibatches::{BATCH, Minibatches, Scheme};
use self_similar_epochs::trainer::{Model, NEGATIVES};

use super::tasks::{cosine, mean};
use crate::{assert_frequency, near, seeded_rng};

/// Takes a step pair by pair, with every gradient evaluated at `old`.
fn naive_step(
    old: &Model,
    batch: &[Example],
    negatives: &[[u32; NEGATIVES]; 2],
    rate: f32,
) -> Model {
    let weight = |[i, j]: [u32; 2], label: f32| {
        let [f, c] = [
            old.embeddings.vector(ROWS, i),
            old.embeddings.vector(COLUMNS, j),
        ];
        let score = f.iter().zip(c).map(|(f, c)| f * c).sum::<f32>() + old.biases[j as usize];
        rate * (label - sigmoid(f64::from(score)) as f32)
    };
    let mut new = old.clone();
    for &Example { focus, pair } in batch {
        let with_negatives = |side: usize| {
            let others = negatives[side].map(|negative| {
                let mut other = pair;
                other[side] = negative;
                (other, 0.0)
            });
            others.into_iter().chain([(pair, 1.0)])
        };
        for (other, label) in with_negatives(1 - focus) {
            let vector =
                &mut new.embeddings.sides[focus][pair[focus] as usize * old.embeddings.width..];
            for (x, y) in vector
                .iter_mut()
                .zip(old.embeddings.vector(1 - focus, other[1 - focus]))
            {
                *x += weight(other, label) * y;
            }
        }
        for (other, label) in with_negatives(ROWS) {
            new.biases[pair[COLUMNS] as usize] += weight(other, label);
        }
    }
    new
}

/// Returns the cosine gap and the precision of 60 rows and columns in three blocks, pair by pair.
fn naive_qualities(embeddings: &Embeddings) -> [f64; 2] {
    let mut cosines = [Vec::new(), Vec::new()];
    let mut hits = Vec::new();
    for i in 0..60 {
        let of_column = |j| {
            (
                cosine(embeddings.vector(ROWS, i), embeddings.vector(COLUMNS, j)),
                i / 20 == j / 20,
            )
        };
        let mut row: Vec<_> = (0..60).map(of_column).collect();
        row.sort_by(|a, b| b.0.total_cmp(&a.0));
        row.iter()
            .for_each(|(cosine, is_same)| cosines[usize::from(*is_same)].push(*cosine));
        if i % 3 == 0 {
            hits.extend(row[..10].iter().map(|(_, is_same)| f64::from(*is_same)));
        }
    }
    let [between, within] = cosines.map(mean);
    [within - between, mean(hits)]
}

#[test]
fn the_curves_and_savings_are_those_of_a_naive_trainer() {
    let cells = Cells::new(&PAPER).with_tolerance(2e-3, 1e-4);
    let data = Instance::stochastic_blocks(60, 3, 200, &mut cells.stream("data")).associations;
    let checkpoints: Vec<u64> = (1..=60).map(|k| 400 * k).collect();
    let shape = "data=stochastic-blocks entities=60 classes=3 degree=200";
    let axes = format!("{shape} rate=0.06 dimension=19 initial=0.1 queries=20");

    let needed = [
        ("coordinated", Scheme::Coordinated),
        ("independent", Scheme::Independent),
    ]
    .map(|(name, scheme)| {
        let rng = &mut cells.substream("starts", "training=0");
        let start = [(); 2].map(|()| normal_vector(rng, 0.1, 60 * 19));
        let mut model = Model::new(Embeddings::new(19, start));
        let mut minibatches =
            Minibatches::new(&data, scheme, cells.substream("examples", "training=0"));
        let rng = &mut cells.substream("negatives", "training=0");

        let metrics = cells.run(
            "figure-3",
            &format!("{axes} arrangement={name}"),
            &checkpoints,
        );
        let (mut examples, mut gaps) = (0, vec![0.0]);
        for &checkpoint in &checkpoints {
            while examples < checkpoint {
                let (batch, negatives) = minibatches.draw_with_negatives(rng);
                model = naive_step(&model, batch, &negatives, 0.06);
                examples += batch.len() as u64;
            }
            let [gap, precision] = naive_qualities(&model.embeddings);
            metrics.assert_at(checkpoint, "gap", gap);
            near(metrics.value_at(checkpoint, "precision"), precision, 0.006);
            gaps.push(gap);
        }
        let peak = gaps.iter().copied().fold(0.0, f64::max);
        assert!(peak > 0.5, "{gaps:?}");
        metrics.assert("peak", peak);
        (peak, gaps)
    });

    let level = 0.75 * needed[0].0;
    let [coordinated, independent] = needed.map(|(_, gaps)| {
        let k = gaps.iter().position(|gap| *gap >= level).unwrap();
        400.0 * (k as f64 - (gaps[k] - level) / (gaps[k] - gaps[k - 1]))
    });
    let table = cells.run(
        "table-1",
        &format!("{axes} arrangement=coordinated length=1440"),
        &[75],
    );
    table.assert_at(75, "gap-baseline", independent);
    table.assert_at(75, "gap-saving", 1.0 - coordinated / independent);
}

#[test]
fn minibatches_balance_the_sides_and_have_the_frequencies_of_weighted_data() {
    let pairs = vec![[0, 0], [0, 1], [0, 2], [1, 1]];
    let weight = |[i, j]: [u32; 2]| f64::from(1 + 2 * i + j) / 10.0;
    let data = Associations::weighted(pairs.clone(), [2, 3], weight);
    for scheme in [Scheme::Independent, Scheme::Coordinated, Scheme::Scattered] {
        let mut minibatches = Minibatches::new(&data, scheme, seeded_rng(1));
        let mut seen = [Vec::new(), Vec::new()];
        for _ in 0..1000 {
            let batch = minibatches.draw();
            assert!(
                batch.len() <= BATCH && batch.iter().all(|example| example.focus == batch[0].focus)
            );
            seen[batch[0].focus].extend(batch.iter().map(|example| example.pair));
            assert!(seen[ROWS].len().abs_diff(seen[COLUMNS].len()) <= BATCH + 2);
        }
        for (seen, pair) in seen
            .iter()
            .flat_map(|seen| pairs.iter().map(move |pair| (seen, pair)))
        {
            let count = seen.iter().filter(|other| *other == pair).count();
            assert_frequency(count as f64, seen.len() as f64, weight(*pair));
        }
    }

    let rng = &mut seeded_rng(2);
    let negatives = (0..10_000).filter(|_| data.sides[COLUMNS].by_sum.draw(rng) == 1);
    assert_frequency(negatives.count() as f64, 1e4, 0.6);
}

#[test]
fn the_minibatches_of_a_microbatch_share_their_negatives() {
    // All entries are equal, so every microbatch is a whole row or column.
    let pairs = (0..150 * 150).map(|k| [k / 150, k % 150]).collect();
    let data = Associations::new(pairs, [150; 2]);
    for (scheme, lengths) in [
        (Scheme::Coordinated, &[64, 64, 22][..]),
        (Scheme::Independent, &[64][..]),
    ] {
        let mut minibatches = Minibatches::new(&data, scheme, seeded_rng(1));
        let (rng, naive) = (&mut seeded_rng(2), &mut seeded_rng(2));
        for _ in 0..3 {
            let sides = data.sides.each_ref();
            let expected = sides.map(|side| std::array::from_fn(|_| side.by_sum.draw(naive)));
            for length in lengths {
                let (batch, negatives) = minibatches.draw_with_negatives(rng);
                assert_eq!((batch.len(), negatives), (*length, expected));
            }
        }
    }
}

#[test]
fn stochastic_blocks_have_seven_tenths_of_their_entries_in_the_blocks() {
    let pairs = Instance::stochastic_blocks(40, 4, 1000, &mut seeded_rng(1))
        .associations
        .pairs;
    assert_eq!(pairs.len(), 40_000);
    for (row, column) in (0..4).flat_map(|row| (0..4).map(move |column| (row, column))) {
        let count = pairs
            .iter()
            .filter(|[i, j]| i / 10 == row && j / 10 == column)
            .count();
        assert_frequency(
            count as f64,
            4e4,
            if row == column { 0.7 } else { 0.1 } / 4.0,
        );
    }
}
