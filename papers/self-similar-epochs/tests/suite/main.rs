//! Tests of reference values, the arrangements' distributions, naive implementations and invalid
//! axis values.

mod measurements;
mod reference;

use std::collections::BTreeMap;
use std::f64::consts::FRAC_1_SQRT_2;

use harness_numerics::elementary::sigmoid;
use harness_testkit::one::refuses_nonsense;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::{Arrangement, Example, Examples};
use self_similar_epochs::associations::{Associations, COLUMNS, Counts, Instance, ROWS, tastes};
use self_similar_epochs::embeddings::{Embeddings, Update};
use self_similar_epochs::weighted::Weighted;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

#[track_caller]
fn near(value: f64, expected: f64, tolerance: f64) {
    assert!(
        (value - expected).abs() <= tolerance,
        "{value}, not {expected}"
    );
}

/// Asserts that an observed frequency is within four standard errors of its probability.
#[track_caller]
fn assert_frequency(seen: f64, draws: f64, fraction: f64) {
    let error = (fraction * (1.0 - fraction) / draws).sqrt();
    near(seen / draws, fraction, 4.0 * error + 1e-9);
}

fn associations<const N: usize>(matrix: [[usize; N]; N]) -> Associations {
    let entries = (0..N).flat_map(|row| (0..N).map(move |column| (row, column)));
    let copies = entries.flat_map(|(row, column)| {
        std::iter::repeat_n([row as u32, column as u32], matrix[row][column])
    });
    Associations::new(copies.collect(), [N; 2])
}

fn similarity(associations: &Associations, side: usize, entities: [usize; 2]) -> f64 {
    let sizes = associations
        .sides
        .each_ref()
        .map(|side| side.partners.len());
    let counts = Counts::new(side, sizes, associations.pairs.iter().copied());
    let [both, either] = counts.overlap(entities);
    both / either
}

// ── Associations and arrangements ────────────────────────────────────────────────────────────────

const SMALL: [[usize; 3]; 3] = [[3, 1, 0], [1, 2, 0], [0, 1, 2]];

#[test]
fn a_small_matrix_has_its_reference_values() {
    let small = associations(SMALL);
    for (rows, expected) in [([0, 1], 0.4), ([0, 2], 1.0 / 6.0), ([1, 2], 0.2)] {
        near(similarity(&small, ROWS, rows), expected, 1e-12);
    }
    let [mut batches, mut examples, mut columns] = [0.0, 0.0, 0.0];
    for batch in microbatches(&small, 20_000, ROWS) {
        batches += 1.0;
        examples += batch.len() as f64;
        columns += f64::from(batch[0].pair[COLUMNS] == 0);
    }
    near(examples / batches, 10.0 / 7.0, 0.03);
    assert_frequency(columns, batches, 3.0 / 7.0);
}

/// Returns the microbatches with the given focus.
fn microbatches(of: &Associations, count: usize, focus: usize) -> Vec<Vec<Example>> {
    let examples = Examples::new(of, Arrangement::Coordinated, 1, seeded_rng(1));
    // The focus alternates, so a microbatch ends where it changes.
    let examples: Vec<Example> = examples.take(count * of.sides.len()).collect();
    let batches = examples.chunk_by(|one, other| one.focus == other.focus);
    let batches = batches.filter(|batch| batch[0].focus == focus);
    let mut batches: Vec<Vec<Example>> = batches.map(<[Example]>::to_vec).collect();
    // The last one may be incomplete.
    batches.pop();
    batches
}

#[test]
fn microbatches_have_the_frequencies_and_the_similarities_of_the_data() {
    let matrix = [
        [3, 1, 0, 0, 2],
        [2, 1, 1, 0, 2],
        [0, 4, 1, 1, 0],
        [0, 0, 0, 5, 1],
        [1, 0, 2, 2, 1],
    ];
    let data = associations(matrix);
    for focus in [ROWS, COLUMNS] {
        let batches = microbatches(&data, 150_000, focus);
        let count = batches.len() as f64;
        assert!(count > 50_000.0);
        let largest: f64 = data.sides[1 - focus].largest.iter().sum();
        let mut seen = BTreeMap::new();
        for example in batches.iter().flatten() {
            *seen.entry(example.pair).or_insert(0.0) += 1.0;
        }
        for (row, column) in (0..25).map(|index| (index / 5, index % 5)) {
            let times = seen
                .get(&[row as u32, column as u32])
                .copied()
                .unwrap_or_default();
            assert_frequency(times, count, matrix[row][column] as f64 / largest);
        }
        for entities in (0..25)
            .map(|index| [index / 5, index % 5])
            .filter(|[i, k]| i < k)
        {
            let [mut both, mut either] = [0.0, 0.0];
            for batch in &batches {
                let has = |entity| batch.iter().any(|of| of.pair[focus] as usize == entity);
                both += f64::from(entities.into_iter().all(has));
                either += f64::from(entities.into_iter().any(has));
            }
            assert_frequency(both, either, similarity(&data, focus, entities));
        }
    }
}

#[test]
fn equal_rows_come_together_and_disjoint_ones_never_do() {
    let data = associations([[2, 1, 0, 0], [2, 1, 0, 0], [0, 0, 3, 1], [0, 0, 1, 1]]);
    for batch in microbatches(&data, 10_000, ROWS) {
        let has = |row| batch.iter().any(|example| example.pair[ROWS] == row);
        assert_eq!(has(0), has(1));
        assert!(!(has(0) && (has(2) || has(3))));
    }
}

#[test]
fn every_arrangement_has_the_frequencies_of_the_data() {
    let data = associations(SMALL);
    for arrangement in [
        Arrangement::Independent,
        Arrangement::Permuted,
        Arrangement::Coordinated,
        Arrangement::OwnThresholds,
        Arrangement::ShuffledEpochs,
        Arrangement::ShuffledRuns,
    ] {
        let mut seen = [[[0.0; 3]; 3]; 2];
        for example in Examples::new(&data, arrangement, 100, seeded_rng(2)).take(200_000) {
            let [row, column] = example.pair.map(|index| index as usize);
            seen[example.focus][row][column] += 1.0;
        }
        for (focus, row, column) in (0..18).map(|i| (i / 9, i / 3 % 3, i % 3)) {
            let fraction = SMALL[row][column] as f64 / 20.0;
            near(seen[focus][row][column] / 200_000.0, fraction, 0.006);
        }
    }
    let epochs = Examples::new(&data, Arrangement::Permuted, 1, seeded_rng(3));
    let epochs: Vec<Example> = epochs.take(100).collect();
    for epoch in epochs.chunks(10) {
        let mut pairs: Vec<[u32; 2]> = epoch.iter().map(|example| example.pair).collect();
        pairs.sort_unstable();
        assert_eq!(pairs, data.pairs);
    }
}

#[test]
fn draws_are_in_proportion_to_weights() {
    let weights = [0.0, 3.0, 0.5, 0.0, 6.0, 0.5];
    let (weighted, mut rng) = (Weighted::new(weights), seeded_rng(4));
    let mut seen = [0.0; 6];
    (0..100_000).for_each(|_| seen[weighted.draw(&mut rng) as usize] += 1.0);
    for (seen, weight) in seen.iter().zip(weights) {
        assert_frequency(*seen, 1e5, weight / 10.0);
    }
}

#[test]
fn generated_data_have_their_classes() {
    let rng = &mut seeded_rng(5);
    let blocks = Instance::blocks(200, 4, 80, rng);
    let pairs = &blocks.associations.pairs;
    let inside = pairs.iter().filter(|[row, column]| row / 50 == column / 50);
    // 0.9 + 0.1/4.
    assert_frequency(inside.count() as f64, 16_000.0, 0.925);
    let ratings = Instance::ratings(200, 5, 30, rng).associations;
    assert!(
        ratings.sides[ROWS]
            .largest
            .iter()
            .all(|largest| largest.to_bits() == 1.0_f64.to_bits())
    );
    // The expected sum of squares of Dirichlet(0.1, …) with five entries is 1.1/1.5.
    let squares = (0..20_000).map(|_| {
        let tastes = tastes(5, rng);
        let sum: f64 = tastes.iter().sum();
        tastes.iter().map(|taste| taste * taste).sum::<f64>() / (sum * sum)
    });
    near(squares.sum::<f64>() / 20_000.0, 1.1 / 1.5, 0.008);
}

// ── Embeddings ───────────────────────────────────────────────────────────────────────────────────

#[test]
fn an_update_has_its_reference_value() {
    // The negative samples that the fact sheet omits are zero vectors and have no effect.
    let others = vec![0.5, 0.5, 0.0, 1.0, -1.0, 0.25, 0.0, 0.0];
    let start = Embeddings::new(2, [vec![1.0, 0.0], others]);
    let update = Update {
        focus: ROWS,
        entity: 0,
        others: [0, 1, 2, 3, 3, 3],
    };
    let mut embeddings = start.clone();
    embeddings.learn(&[update], 0.2, false);
    near(embeddings.sides[ROWS][0].into(), 1.091_542_35, 1e-6);
    near(embeddings.sides[ROWS][1].into(), -0.075_693_00, 1e-6);
    assert_eq!(embeddings.sides[COLUMNS], start.sides[COLUMNS]);
}

#[test]
fn quality_has_its_reference_value() {
    let side = vec![1.0, 0.0, 1.0, 1.0, 0.0, 1.0, -1.0, 1.0];
    let classes = vec![0, 0, 1, 1];
    let quality = Embeddings::new(2, [side.clone(), side]).quality(&[classes.clone(), classes]);
    near(quality, FRAC_1_SQRT_2, 1e-6);
}

fn inner(x: &[f64], y: &[f64]) -> f64 {
    x.iter().zip(y).map(|(x, y)| x * y).sum()
}

/// A naive double-precision implementation of the updates.
fn slowly(start: &Embeddings, updates: &[Update], rate: f64, both: bool) -> [Vec<Vec<f64>>; 2] {
    let wide = |vector: &[f32]| vector.iter().copied().map(f64::from).collect::<Vec<f64>>();
    let mut sides = start.sides.each_ref().map(|side| {
        let vectors = side.chunks_exact(start.width);
        vectors.map(wide).collect::<Vec<_>>()
    });
    for update in updates {
        let old = sides.clone();
        let own = &old[update.focus][update.entity as usize];
        for (index, other) in update.others.iter().enumerate() {
            let theirs = &old[1 - update.focus][*other as usize];
            let label = f64::from(index == 0);
            let weight = rate * (label - sigmoid(inner(own, theirs)));
            for coordinate in 0..start.width {
                sides[update.focus][update.entity as usize][coordinate] +=
                    weight * theirs[coordinate];
                if both {
                    sides[1 - update.focus][*other as usize][coordinate] +=
                        weight * own[coordinate];
                }
            }
        }
    }
    sides
}

#[test]
fn fast_updates_and_qualities_agree_with_slow_ones() {
    let Instance {
        associations,
        classes,
    } = Instance::blocks(40, 4, 20, &mut seeded_rng(6));
    let start = Embeddings::random([40; 2], 10, &mut seeded_rng(7));
    let examples = Examples::new(&associations, Arrangement::Coordinated, 1, seeded_rng(8));
    // With 40 entities, negative samples repeat and sometimes equal the partner.
    let negatives = &mut seeded_rng(9);
    let updates = examples
        .take(300)
        .map(|example| Update::new(example, &associations, negatives));
    let updates: Vec<Update> = updates.collect();
    for both in [false, true] {
        let mut fast = start.clone();
        fast.learn(&updates, 0.3, both);
        let slow = slowly(&start, &updates, 0.3, both);
        let mut quality = 0.0;
        for ((fast, slow), classes) in fast.sides.iter().zip(&slow).zip(&classes) {
            for (fast, slow) in fast.iter().zip(slow.iter().flatten()) {
                near((*fast).into(), *slow, 1e-4);
            }
            let mut cosines = [(0.0, 0.0); 2];
            for (i, k) in (0..1600)
                .map(|index| (index / 40, index % 40))
                .filter(|(i, k)| i < k)
            {
                let (x, y) = (&slow[i], &slow[k]);
                let (sum, count) = &mut cosines[usize::from(classes[i] == classes[k])];
                *sum += inner(x, y) / (inner(x, x) * inner(y, y)).sqrt();
                *count += 1.0;
            }
            let [between, within] = cosines.map(|(sum, count)| sum / count);
            quality += 0.5 * (within - between);
        }
        near(fast.quality(&classes), quality, 1e-4);
    }
}

// ── Experiments ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("entities", &[0.0, 19.0, 1e5]),
            ("classes", &[0.0, 1.0, 7.0, 40.0]),
            ("degree", &[0.0, 1.5]),
            ("epochs", &[0.0, -1.0]),
            ("rate", &[0.0, -1.0]),
            ("dimension", &[0.0, 1001.0]),
            ("trainings", &[0.0, 1.5]),
            ("examples", &[0.0]),
            ("every", &[0.0]),
            ("level", &[0.0]),
            ("initial", &[0.0, -1.0]),
            ("length", &[0.0, -1.0]),
            ("active", &[0.0, 1.5]),
            ("queries", &[0.0, 1.5]),
            ("percent", &[0.0]),
            ("shortest", &[0.0]),
            ("budgets", &[1.0, 2.5]),
            ("per-doubling", &[0.0]),
        ],
    );
}
