//! Input validation, data, and the method against closed forms and naive implementations.

mod demo;
mod in_place;
mod kernels;
mod measurements;
mod method;
mod oracles;
mod plain;
mod reference;
mod vectors;

use harness_cell::Dataset;
use harness_testkit::one::{point, refuses_nonsense, run};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sparsified_sgd::PAPER;
use sparsified_sgd::problems::documents::{classes, news, read, text_like};

fn stream(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn normals(count: usize, seed: u64) -> Vec<f64> {
    let mut rng = stream(seed);
    (0..count)
        .map(|_| harness_numerics::random::standard_normal(&mut rng))
        .collect()
}

fn assert_close(value: f64, expected: f64, tolerance: f64) {
    let is_close = (value - expected).abs() <= tolerance * (1.0 + expected.abs());
    assert!(is_close, "{value} is not {expected}");
}

#[test]
fn no_axis_takes_nonsense() {
    let counts: &[f64] = &[-1.0, 0.0, 2.5, 1e300, 4_294_967_295.0];
    let sizes: &[f64] = &[-0.5, 0.0, 1e-310, f64::INFINITY];
    let mut table: Vec<(&str, &[f64])> = vec![
        ("length", &[-1.0, 0.0, 0.5, 501.0, f64::INFINITY]),
        ("percent", &[-1.0, 100.5, f64::INFINITY]),
        ("density", &[-0.1, 1.5, f64::INFINITY]),
        ("decay", &[-1.0, 2.5, f64::INFINITY]),
        ("momentum", &[-0.1, 0.0, 1.0, 2.0]),
    ];
    let of_counts = "terms documents steps every dimension nodes sparsity smallest largest precision \
                     horizon hidden epochs larger channels rounds rows batch epoch-steps copies";
    table.extend(of_counts.split_whitespace().map(|axis| (axis, counts)));
    let of_sizes = "step-size step-factor reaching growing clipping target target-loss server-step \
                    epoch-step-size step-decay";
    table.extend(of_sizes.split_whitespace().map(|axis| (axis, sizes)));
    refuses_nonsense(&PAPER, &table);
}

#[test]
fn what_two_axes_make_impossible_is_refused() {
    for (experiment, axis, value, message) in [
        (
            "level",
            "nodes",
            "256",
            "256 nodes exceed the number of rows (16 × 8), which grows with the dimension",
        ),
        ("corollary-1", "smallest", "33", "33 exceeds `largest` (32)"),
        (
            "text-methods",
            "terms",
            "10000000",
            "10000000 × 32 exceeds the limit of 200000000 values",
        ),
    ] {
        let mut spec = point(&PAPER, experiment, &[(axis, value)]);
        if axis == "nodes" {
            spec.set("dimension", 8);
        }
        let refusal = (PAPER.runner(experiment).expect("bound").validate)(&spec, Some("steps"));
        let refusal = refusal.expect_err("impossible").to_string();
        assert_eq!(refusal, format!("axis `{axis}`: {message}"));
    }
}

/// A corpus is read back from a LIBSVM file exactly, and the step size applies to both methods.
#[test]
fn a_file_with_the_vocabulary_of_rcv1_is_trained_on() {
    const TERMS: usize = 47_236;
    let _notes = harness_testkit::capture_file_notes();
    let (features, labels) = text_like(TERMS, 200, 73.0, &mut stream(1));
    let mut text = String::new();
    for (row, label) in labels.iter().enumerate() {
        let (columns, values) = features.row(row);
        let entries = columns.iter().zip(values);
        text += &label.to_string();
        text.extend(entries.map(|(column, value)| format!(" {}:{value}", column + 1)));
        text.push('\n');
    }
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let path = folder.path().join("rcv1").display().to_string();
    std::fs::write(&path, text).expect("written");
    assert_eq!(read(&path, TERMS), Ok((features, labels)));

    let corpus = format!("file:{path}");
    let scalars = |step_size| {
        let axes = [
            ("corpus", &*corpus),
            ("terms", "47236"),
            ("method", "topk-ef"),
            ("percent", "0.1"),
            ("step-size", step_size),
            ("steps", "100"),
        ];
        run(&PAPER, "text-methods", &axes).records.scalars
    };
    let (small, large) = (scalars("0.1"), scalars("1"));
    // 47 values of 32 bits, each with an index of 16.
    assert_close(small["bits-per-step"], 47.0 * 48.0, 1e-12);
    assert!(large["late"] < small["late"] && large["dense-late"] < small["dense-late"]);
}

#[test]
fn rows_of_the_libsvm_format() {
    let _notes = harness_testkit::capture_file_notes();
    let folder = harness_testkit::tempfile::tempdir().expect("a folder");
    let path = folder.path().join("rows.txt").display().to_string();
    std::fs::write(&path, "2 1:0.5 4:-2e-1 # a comment\n\n1 2:1\n1\n").expect("written");
    let (features, labels) = read(&path, 5).expect("sound");
    assert_eq!(labels, [1.0, -1.0, -1.0]);
    assert_eq!(features.columns, 5);
    assert_eq!(features.row(0), (&[0, 3][..], &[0.5, -0.2][..]));
    assert_eq!(features.row(2), (&[][..], &[][..]));
    let narrow = read(&path, 3).expect_err("too few terms");
    assert!(narrow.contains("index 4 is too large; allowed: 1 to 3"));
    assert_eq!(classes(&[2.0, 1.0, 2.0]), Ok([1.0, 2.0]));
    let message = classes(&[3.0]).expect_err("one class");
    assert_eq!(message, "expected 2 classes, found 1 (3)");
}

#[test]
fn triples_of_a_corpus_become_weighted_rows() {
    // Six documents, the fifth for testing; term 2 appears in all of them.
    let rows = (0..6).flat_map(|document| {
        let (document, class) = (f64::from(document), f64::from(document % 5));
        [
            document,
            2.0,
            1.0,
            class,
            document,
            document % 2.0,
            3.0,
            class,
        ]
    });
    let dataset = Dataset {
        name: "triples".into(),
        rows: 12,
        columns: 4,
        values: rows.collect(),
    };
    let (features, labels) = news(&dataset);
    assert_eq!((features.rows(), features.columns), (5, 3));
    assert_eq!(labels, [1.0, -1.0, -1.0, -1.0, 1.0]);
    let (columns, entries) = features.row(1);
    assert_eq!(columns, [1, 2]);
    let rare = (1.0 + libm::log(3.0)) * (libm::log(7.0 / 4.0) + 1.0);
    assert_close(entries[0] / entries[1], rare, 1e-12);
}
