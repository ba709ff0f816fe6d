//! The experiments on text: `text-methods` and `text-withheld`.

use harness_numerics::random::{uniform_below, unit};
use harness_numerics::statistics::median;
use harness_testkit::Metrics;
use libm::log;

use super::logistic::{Logistic, draw_label, sign};
use super::naive_sgd::{Sgd, shards};
use super::residuals::Trace;
use super::vector::{deviation, dot, gaussian, mean, normalise};
use super::{cells, stream};

const DOCUMENTS: usize = 44;
const CORPUS: &str = "documents=44 length=9";
/// The last three lie in the last fifth of the run.
const CHECKPOINTS: [u64; 7] = [0, 30, 156, 160, 162, 180, 200];

/// Returns rows of unit length with the weights (1 + ln tf)(ln((1 + m)/(1 + df)) + `offset`).
fn tf_idf(counts: &[Vec<f64>], offset: f64) -> Vec<Vec<f64>> {
    let mut rows = counts.to_vec();
    for term in 0..counts[0].len() {
        let df = counts.iter().filter(|row| row[term] > 0.0).count();
        let idf = log((1 + counts.len()) as f64 / (1 + df) as f64) + offset;
        for row in rows.iter_mut().filter(|row| row[term] > 0.0) {
            row[term] = (1.0 + log(row[term])) * idf;
        }
    }
    rows.iter().map(|row| normalise(row)).collect()
}

fn generate_corpus(terms: usize) -> Logistic {
    let rng = &mut stream("instance", "");
    let odds: Vec<f64> = (0..terms)
        .map(|j| libm::pow((j + 10) as f64, -1.1))
        .collect();
    let mut counts = vec![vec![0.0; terms]; DOCUMENTS];
    for document in &mut counts {
        // This counts the arrivals of a Poisson process in 8 units of time, plus one.
        let mut words = 0;
        let mut time = 0.0;
        while time < 8.0 {
            time -= log(unit(rng));
            words += 1;
        }

        for _ in 0..words {
            let mut mass = unit(rng) * odds.iter().sum::<f64>();
            let mut term = 0;
            while mass >= odds[term] {
                mass -= odds[term];
                term += 1;
            }
            document[term] += 1.0;
        }
    }

    let rows = tf_idf(&counts, 0.0);
    let w = gaussian(terms, rng);
    let scores: Vec<f64> = rows.iter().map(|row| dot(row, &w)).collect();
    let labels = scores
        .iter()
        .map(|score| draw_label((score - median(&scores)) / deviation(&scores), rng))
        .collect();
    Logistic { rows, labels }
}

/// Returns the excess loss and the bits sent at each checkpoint.
fn train(problem: &Logistic, mut sgd: Sgd, first_step_size: f64) -> (Vec<f64>, Vec<f64>) {
    let minimum = problem.value(&problem.minimiser());
    let mut gaps = Vec::new();
    let mut bits = Vec::new();
    for checkpoint in CHECKPOINTS {
        for t in sgd.steps..checkpoint {
            let alpha = first_step_size / (1.0 + t as f64 / 20.0).sqrt();
            sgd.step(alpha, &mut |v, rows| problem.gradient(v, rows));
        }
        gaps.push(problem.value(&sgd.v) - minimum);
        bits.push(sgd.bits_up);
    }
    (gaps, bits)
}

fn assert_matches(
    metrics: &Metrics,
    problem: &Logistic,
    [sgd, dense]: [Sgd; 2],
    first_step_size: f64,
) {
    let (gaps, bits) = train(problem, sgd, first_step_size);
    let (dense_gaps, _) = train(problem, dense, first_step_size);
    for (index, step) in CHECKPOINTS.into_iter().enumerate() {
        metrics.assert_at(step, "suboptimality", gaps[index]);
        metrics.assert_at(step, "dense", dense_gaps[index]);
        metrics.assert_at(step, "megabits", bits[index] / 1e6);
    }

    metrics.assert("late", mean(&gaps[4..]));
    metrics.assert("dense-late", mean(&dense_gaps[4..]));
    metrics.assert("over-dense", mean(&gaps[4..]) / mean(&dense_gaps[4..]));
    metrics.assert("bits-per-step", bits[6] / 200.0);
}

/// The larger vocabulary is sparse enough for the optimised top-k step.
#[test]
fn each_method_is_compared_with_dense_sgd_on_the_same_samples() {
    let cells = cells();
    for (terms, percent, index_bits) in [(30, 9.0, 5.0), (400, 0.8, 9.0)] {
        let problem = generate_corpus(terms);
        let non_zeros = problem.rows.iter().flatten().filter(|x| **x > 0.0).count();

        for method in ["topk-ef", "topk-noef", "randk-ef", "cyclic-ef"] {
            let axes = format!(
                "corpus=generated {CORPUS} terms={terms} steps=200 split=uniform \
                 method={method} percent={percent}"
            );
            let metrics = cells.run("text-methods", &axes, &CHECKPOINTS);
            let runs = [method, "dense"]
                .map(|method| problem.sgd(&problem.origin(), &problem.random_shards(), method, 3));
            assert_matches(&metrics, &problem, runs, 4.0);
            metrics.assert("row-bits", non_zeros as f64 / 44.0 * (32.0 + index_bits));
        }
    }
}

#[test]
fn dense_sgd_gets_the_same_split_sampling_and_step_size() {
    let problem = generate_corpus(30);
    let (negative, positive): (Vec<u32>, Vec<u32>) = problem
        .all_rows()
        .iter()
        .partition(|row| problem.labels[**row as usize] < 0.0);
    let sorted = shards([negative, positive].concat(), 8);

    let cells = cells();
    for (split, shards) in [("uniform", problem.random_shards()), ("sorted", sorted)] {
        for (draws, alpha) in [
            ("independent", 1.5),
            ("reshuffled", 1.5),
            ("reshuffled", 2.5),
        ] {
            let axes = format!(
                "corpus=generated {CORPUS} terms=30 steps=200 method=topk-ef percent=10 \
                 split={split} draws={draws} step-size={alpha}"
            );
            let runs = ["topk-ef", "dense"].map(|method| Sgd {
                reshuffles: draws == "reshuffled",
                ..problem.sgd(&problem.origin(), &shards, method, 3)
            });
            assert_matches(
                &cells.run("text-methods", &axes, &CHECKPOINTS),
                &problem,
                runs,
                alpha,
            );
        }
    }
}

fn run_on_dataset(name: &str, rows: &[Vec<f64>], percent: f64) -> Metrics {
    let axes = format!(
        "corpus={name} {CORPUS} terms=20 steps=200 method=topk-ef percent={percent} split=uniform"
    );
    cells()
        .with_rows(name, rows)
        .run("text-methods", &axes, &CHECKPOINTS)
}

#[test]
fn datasets_of_word_counts_and_of_features_are_trained_on() {
    let rng = &mut crate::stream(1);
    let mut counts = Vec::new();
    let mut triples = Vec::new();
    let mut table = Vec::new();
    for document in 0..DOCUMENTS {
        let class = (document % 5) as f64;
        let row: Vec<f64> = (0..20).map(|_| f64::from(uniform_below(rng, 4))).collect();
        for (term, &count) in row.iter().enumerate().filter(|(_, count)| **count > 0.0) {
            triples.push(vec![document as f64, term as f64, count, class]);
        }
        counts.push(row);
        table.push([gaussian(20, rng), vec![class]].concat());
    }

    let news = Logistic {
        rows: tf_idf(&counts, 1.0),
        labels: (0..DOCUMENTS)
            .map(|i| sign(matches!(i % 5, 0 | 4)))
            .collect(),
    };
    let features = Logistic {
        rows: table.iter().map(|row| normalise(&row[..20])).collect(),
        labels: (0..DOCUMENTS).map(|i| sign(i % 5 != 0)).collect(),
    };
    for (name, rows, problem) in [
        ("bbc-news", triples, news),
        ("rcv1-sample", table, features),
    ] {
        let runs = ["topk-ef", "dense"]
            .map(|method| problem.sgd(&problem.origin(), &problem.random_shards(), method, 3));
        assert_matches(&run_on_dataset(name, &rows, 15.0), &problem, runs, 4.0);
    }
}

#[test]
fn the_density_on_the_rcv1_sample_refers_to_the_whole_vocabulary() {
    // The sample is recognised by its number of entries. These fill 1,172 rows.
    let entries: Vec<_> = (0..117_187)
        .map(|i| {
            vec![
                f64::from(i / 100),
                f64::from(i % 100),
                0.1,
                sign(i < 30_000),
            ]
        })
        .collect();
    let metrics = run_on_dataset("rcv1-sample", &entries, 0.1);
    metrics.assert("bits-per-step", 47.0 * (32.0 + 16.0));
    metrics.assert("row-bits", 117_187.0 / 1172.0 * (32.0 + 16.0));
}

#[test]
fn every_fifth_document_of_the_news_corpus_is_held_out() {
    // The corpus is recognised by its number of word counts. These fill 427 documents.
    let counts: Vec<_> = (0..426_166)
        .map(|i| vec![f64::from(i / 1000), f64::from(i % 1000), 2.0, 0.0])
        .collect();
    let entries_per_row = (426_166.0 - 85_000.0) / (427.0 - 85.0);
    run_on_dataset("bbc-news", &counts, 1.0).assert("row-bits", entries_per_row * (32.0 + 10.0));
}

#[test]
fn residuals_are_measured_from_either_start() {
    let problem = generate_corpus(30);
    for (option, start) in [("", problem.minimiser()), ("start=zero", problem.origin())] {
        for method in ["topk-ef", "topk-noef", "randk-ef", "cyclic-ef"] {
            let axes = format!(
                "corpus=generated {CORPUS} terms=30 percent=10 every=3 method={method} {option}"
            );
            let metrics = cells().run("text-withheld", &axes, &[30, 120]);
            let sgd = problem.sgd(&start, &problem.random_shards(), method, 3);
            Trace::record(sgd, &[2.0; 120], 3, &mut |v, rows| {
                problem.gradient(v, rows)
            })
            .assert_matches(&metrics, [30, 120]);
        }
    }
}
