//! Checks every unit of the program, and writes the record that the program compares with the disk when it starts.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use crate::evidence::{Source, is_indirect_current, is_library_current, linked_hashes};
use crate::inputs::{Inputs, Package};
use crate::unit::{Unit, entries};

/// The state of the check.
struct Check<'a> {
    inputs: &'a Inputs,
    /// The lines of the record.
    lines: Vec<String>,
    recorded: BTreeSet<PathBuf>,
    /// The packages of the discarded units.
    outdated: BTreeSet<&'a str>,
}

/// Returns the record. If a unit is outdated, the record tells the program to refuse every command.
pub(crate) fn record() -> io::Result<String> {
    let inputs = Inputs::read()?;
    let units = Unit::all(inputs.paths_of("-L").chain([&*inputs.out]));
    let script = units.iter().find(|unit| unit.has_written(&inputs.out));
    let script = script.ok_or(io::Error::other("the target folder has an unknown layout"))?;
    let linked = linked_hashes(&inputs)?;

    let program = inputs.relative(&inputs.program).display();
    let mut check = Check {
        inputs: &inputs,
        lines: vec![format!("program\t{program}")],
        recorded: BTreeSet::new(),
        outdated: BTreeSet::new(),
    };
    for package in &inputs.packages {
        for unit in units.iter().filter(|unit| unit.package == package.name) {
            let is_linked = linked.contains(unit.hash.as_bytes());
            check.unit(package, unit, is_linked)?;
        }
    }
    check.script(script);
    if check.outdated.is_empty() {
        return Ok(check.lines.join("\n") + "\n");
    }

    // Without its build script's run, Cargo compiles the program again too.
    script.discard()?;
    // Whatever outdated a library may also have outdated the code that was generated for it.
    for package in inputs.packages.iter().filter(|package| package.is_indirect) {
        let mut own = units.iter().filter(|unit| unit.package == package.name);
        own.try_for_each(Unit::discard)?;
    }
    let names = Vec::from_iter(check.outdated).join(", ");
    let reason = format!("Cargo reused a build of {names} that differs from the sources");
    eprintln!("note: {reason}, so the program needs another build");
    Ok(format!("refuse\t{reason}\n{}\n", check.lines[0]))
}

impl<'a> Check<'a> {
    /// Checks and records a unit, and discards it if it is outdated.
    fn unit(&mut self, package: &'a Package, unit: &Unit, is_linked: bool) -> io::Result<()> {
        let mut is_current =
            !package.is_indirect || is_indirect_current(self.inputs, package, unit)?;

        if is_linked && unit.is_library(&package.library) {
            // Without the list of its sources, nothing shows that the library is current.
            let mut names = unit.sources(&package.library).unwrap_or_default();
            names.retain(|name| !self.is_generated(unit, name) && !self.is_manifest(package, name));
            let read = |name: &String| Source::read(self.inputs.root.join(name));
            let sources: Vec<Source> = names.iter().map(read).collect();
            is_current &= !names.is_empty()
                && is_library_current(self.inputs, package, unit, &names, &sources)?;
            is_current &= self.add(unit, &sources);
        }

        if !is_current {
            unit.discard()?;
            self.outdated.insert(&package.name);
        }
        Ok(())
    }

    /// Checks and records the other files behind the keys, and records the program's own sources.
    fn script(&mut self, script: &'a Unit) {
        let mut paths: Vec<PathBuf> = self.inputs.key_files.keys().cloned().collect();
        add_rust_files(&self.inputs.program.join("src"), &mut paths);
        paths.retain(|path| !self.recorded.contains(path));
        let sources: Vec<Source> = paths.into_iter().map(Source::read).collect();
        if !self.add(script, &sources) {
            self.outdated.insert(&script.package);
        }
    }

    /// Records a unit's files, and returns whether the keys were computed from the same texts.
    fn add(&mut self, unit: &Unit, sources: &[Source]) -> bool {
        let fingerprint = unit.fingerprint.display();
        self.lines.push(format!("unit\t{fingerprint}"));

        let mut agrees_with_keys = true;
        for source in sources {
            let (digest, (inode, (seconds, nanoseconds))) = (source.digest(), source.identity);
            let path = self.inputs.relative(&source.path).display();
            let line = format!("{inode} {seconds} {nanoseconds}\t{digest}\t{path}");
            self.lines.push(line);
            self.recorded.insert(source.path.clone());

            let in_key = self.inputs.key_files.get(&source.path);
            agrees_with_keys &= in_key.is_none_or(|in_key| *in_key == digest);
        }
        agrees_with_keys
    }

    /// Returns whether a build script wrote a file. Its inputs are checked instead.
    fn is_generated(&self, unit: &Unit, name: &str) -> bool {
        let path = self.inputs.root.join(name).canonicalize();
        let scripts = unit.run.ancestors().find(|it| it.ends_with("build"));
        path.is_ok_and(|path| scripts.is_some_and(|scripts| path.starts_with(scripts)))
    }

    /// Returns whether a file belongs to a paper's manifest, which the program reads from disk.
    fn is_manifest(&self, package: &Package, name: &str) -> bool {
        let path = self.inputs.root.join(name);
        path.extension().is_some_and(|it| it == "toml")
            && !self.inputs.key_files.contains_key(&path)
            && package.folder.join("paper.toml").is_file()
    }
}

fn add_rust_files(folder: &Path, files: &mut Vec<PathBuf>) {
    for path in entries(folder) {
        if path.is_dir() {
            add_rust_files(&path, files);
        } else if path.extension().is_some_and(|it| it == "rs") {
            files.push(path);
        }
    }
}
