//! Oversized input is refused before it is expanded.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::GzEncoder;
use kit_files::Options;
use kit_files::limits::{MOST_COLUMNS, MOST_EDGES, check_table_file};
use kit_files::network::Network;
use kit_files::sparse::SparseRows;
use kit_files::table::Table;

#[test]
fn a_gzipped_table_is_measured_as_a_stream() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("table.gz");
    let dense = |separator: &str| ["0"; 1000].join(separator);
    for row in [dense(","), dense(" "), "1 1:1 1000:1".to_owned()] {
        // Concatenated gzip members are one stream: 300,000 rows of 1,000 columns.
        let mut member = GzEncoder::new(Vec::new(), Compression::fast());
        let rows = format!("{row}\n").repeat(100);
        member.write_all(rows.as_bytes()).expect("written");
        std::fs::write(&path, member.finish().expect("written").repeat(3000)).expect("a file");
        let refused = check_table_file(&path.to_string_lossy(), &Options::default());
        assert!(refused.is_err_and(|why| why.contains("the limit is 200000000 numbers")));
    }
}

#[test]
fn shapes_are_checked_before_allocation() {
    let options = Options::default();
    let columnar = Table::from_columns(vec![String::new(); 3], 1 << 40, &options, |_, _| {
        panic!("no column is read")
    });
    assert!(columnar.is_err_and(|why| why.contains("the limit is 200000000")));
    let sparse = SparseRows::read("1 4000000000:1\n").expect("one entry");
    assert!(Table::from_sparse(&sparse, 0, &options).is_err());
    let wide = "1,".repeat(MOST_COLUMNS + 1);
    assert!(Table::read(&wide, &options).is_err_and(|why| why.contains("1000000 columns")));
    let long = Network::read(&"1 2\n".repeat(MOST_EDGES + 1));
    assert!(long.is_err_and(|why| why.contains("5000000 lines")));
}
