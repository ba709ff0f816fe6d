//! Reading speed for each text format. Equal throughput at both sizes shows linear time.

use std::fmt::Write as _;

use harness_tools::criterion::{Criterion, Throughput, criterion_group};
use kit_files::Options;
use kit_files::network::Network;
use kit_files::prepare::Preparation;
use kit_files::sparse::SparseRows;
use kit_files::table::Table;

const FEATURES: usize = 30;

/// Returns rows of a label and 30 features; `prefix` gives the text before each feature.
fn table(header: &str, rows: usize, prefix: impl Fn(usize) -> String) -> String {
    let prefixes: Vec<String> = (1..=FEATURES).map(prefix).collect();
    let mut text = header.to_owned();
    for row in 0..rows {
        write!(text, "{}", row % 2).expect("a string");
        for (column, prefix) in prefixes.iter().enumerate() {
            let value = ((row * 7919 + column * 104_729) % 99_991) as f64 / 1e4;
            write!(text, "{prefix}{value}").expect("a string");
        }
        text.push('\n');
    }
    text
}

fn reading(criterion: &mut Criterion) {
    let (options, mut preparation) = (Options::default(), Preparation::default());
    preparation.label = Some("1".to_owned());
    let arff = format!(
        "@relation r\n{}@data\n",
        "@attribute a real\n".repeat(FEATURES + 1)
    );
    for rows in [5_000, 500_000] {
        let mut group = criterion.benchmark_group(format!("reading/{rows}-rows"));
        group.sample_size(10);
        group.throughput(Throughput::Elements(rows as u64));
        for (name, header, separator) in [
            ("comma", "", ","),
            ("semicolon", "", ";"),
            ("tab", "", "\t"),
            ("spaces", "", "  "),
            ("arff", &arff, ","),
        ] {
            group.bench_function(name, |bencher| {
                let text = table(header, rows, |_| separator.to_owned());
                bencher.iter(|| {
                    let table = Table::read(&text, &options).expect("a table");
                    table.prepare(&preparation, Some(2)).expect("two classes")
                });
            });
        }
        group.bench_function("libsvm", |bencher| {
            let text = table("", rows, |index| format!(" {index}:"));
            bencher.iter(|| SparseRows::read(&text).expect("sparse rows"));
        });
        group.bench_function("edge-list", |bencher| {
            let edges = (1..=rows).map(|node| format!("{node},{}\n", node / 2));
            let text = edges.collect::<Vec<_>>().concat();
            bencher.iter(|| Network::read(&text).expect("a tree"));
        });
        group.finish();
    }
}

criterion_group!(benches, reading);

fn main() {
    benches();
    Criterion::default().configure_from_args().final_summary();
}
