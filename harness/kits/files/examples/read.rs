//! Prints the parsed content of a file: `read numbers|table|network|texts|sparse FILE`.

use harness_cell::user_file;
use kit_files::Options;
use kit_files::axis::numbers_in;
use kit_files::network::Network;
use kit_files::sparse::SparseRows;
use kit_files::table::Table;
use kit_files::text::decode;
use kit_files::texts;
use kit_files::words::count;

#[expect(clippy::print_stdout, reason = "that is what it is for")]
fn main() -> Result<(), String> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [kind, path] = arguments.as_slice() else {
        return Err("expected: numbers|table|network|texts|sparse FILE".to_owned());
    };
    let options = Options {
        can_be_given: true,
        ..Options::default()
    };
    let remarks = if kind == "texts" {
        let (documents, remarks) = texts::read(path, &options, [None, None])?;
        println!("{:?}", count(&documents));
        remarks
    } else {
        let bytes = user_file::read(path)?;
        let text = decode(&bytes, &options)?;
        match kind.as_str() {
            "network" => {
                let network = Network::read(&text.text)?;
                println!("{:?} {:?}", network.names, network.edges);
                network.remarks
            }
            "numbers" => {
                let (numbers, remarks) = numbers_in(&text.text, &options)?;
                println!("{numbers:?}");
                remarks
            }
            "sparse" => {
                println!("{:?}", SparseRows::read(&text.text)?);
                Vec::new()
            }
            _ => table(&Table::read(&text.text, &options)?)?,
        }
    };
    eprintln!("{}", remarks.join("; "));
    Ok(())
}

#[expect(clippy::print_stdout, reason = "that is what it is for")]
fn table(table: &Table) -> Result<Vec<String>, String> {
    let class = table.class_column(None)?;
    for column in 0..table.columns.len() {
        if column != class {
            println!("{:?}", table.numbers(column)?);
        }
    }
    let (classes, names) = table.classes(class)?;
    println!("{names:?} {classes:?}");
    Ok(table.remarks.clone())
}
