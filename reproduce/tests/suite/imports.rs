//! Tests what ARCHITECTURE.md says about the imports between files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::world::{files, repository};

/// The path of a module below its crate's root.
type Module = Vec<String>;
type Imports = BTreeMap<Module, BTreeSet<Module>>;

/// Returns the code of each file of a harness crate, without comments and unit tests.
fn sources(name: &str) -> BTreeMap<Module, String> {
    let source = |(path, bytes): (String, Vec<u8>)| {
        let parts = path.strip_suffix(".rs")?.split('/');
        let parts = parts.filter(|part| !["mod", "lib"].contains(part));
        let text = String::from_utf8(bytes).expect("Rust is UTF-8");
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        let lines = lines.filter(|line| !line.trim_start().starts_with("//"));
        Some((parts.map(str::to_owned).collect(), lines.collect()))
    };
    let folder = repository().join("harness").join(name).join("src");
    files(&folder).into_iter().filter_map(source).collect()
}

/// Returns the paths that start with `crate`, `super` or `self`, with braces expanded.
fn paths(code: &str) -> Vec<Vec<&str>> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let starts = ["crate::", "super::", "self::"].map(|start| code.match_indices(start));
    let mut found = Vec::new();
    for (start, _) in starts.into_iter().flatten() {
        if code[..start].ends_with(|c| is_word(c) || c == ':') {
            continue;
        }
        // The length of the path at each open brace.
        let (mut path, mut braces) = (Vec::new(), Vec::new());
        for token in code[start..].split_inclusive(|c| !is_word(c)) {
            let word = token.trim_end_matches(|c| !is_word(c));
            path.extend((!word.is_empty()).then_some(word));
            match &token[word.len()..] {
                ":" => {}
                " " if !braces.is_empty() => {}
                "{" if word.is_empty() => braces.push(path.len()),
                end => {
                    found.push(path.clone());
                    path.truncate(braces.last().copied().unwrap_or(0));
                    if end == "}" {
                        braces.pop();
                    }
                    if braces.is_empty() {
                        break;
                    }
                }
            }
        }
    }
    found
}

/// Returns the files that each file uses, apart from its parent modules.
fn imports(sources: &BTreeMap<Module, String>) -> Imports {
    let resolve = |from: &Module, path: Vec<&str>| {
        let mut module = from.clone();
        for segment in path {
            match segment {
                "crate" => module.clear(),
                "super" => drop(module.pop()),
                "self" => {}
                name => {
                    module.push(name.to_owned());
                    if !sources.contains_key(&module) {
                        module.pop();
                        break;
                    }
                }
            }
        }
        (!from.starts_with(&module)).then_some(module)
    };
    let used = |(module, code): (&Module, &String)| {
        let paths = paths(code).into_iter();
        let used = paths.filter_map(|path| resolve(module, path));
        (module.clone(), used.collect())
    };
    sources.iter().map(used).collect()
}

/// Returns the files that a file uses, directly or through others.
fn reachable<'a>(imports: &'a Imports, from: &Module) -> BTreeSet<&'a Module> {
    let (mut reached, mut pending) = (BTreeSet::new(), Vec::from_iter(&imports[from]));
    while let Some(module) = pending.pop() {
        if reached.insert(module) {
            pending.extend(&imports[module]);
        }
    }
    reached
}

fn cyclic(imports: &Imports) -> Vec<String> {
    let modules = imports.keys();
    let cyclic = modules.filter(|module| reachable(imports, module).contains(module));
    cyclic.map(|module| module.join("::")).collect()
}

#[test]
fn a_cycle_through_nested_braces_is_found() {
    let sources = [
        ("a", "use crate::{c, b::{self, inner::Item}};"),
        ("b", ""),
        ("b/inner", "fn f() { super::super::a::g(super::X); }"),
        ("c", "use crate::b::Other;"),
    ];
    let module = |path: &str| path.split('/').map(str::to_owned).collect();
    let sources = sources.map(|(path, code)| (module(path), code.to_owned()));
    assert_eq!(cyclic(&imports(&sources.into())), ["a", "b::inner"]);
}

#[test]
fn the_files_of_these_crates_have_no_cycles() {
    for name in [
        "commands",
        "cluster",
        "core",
        "performance",
        "project",
        "race",
        "race/core",
        "race/plugin",
        "study/core",
        "study/plugin",
        "study/report",
    ] {
        let mut imports = imports(&sources(name));
        // A manifest holds its plug-in's table, whose two traits in turn take the manifest and its runs.
        for interface in [["claims", "audit"], ["manifest", "plugin"]] {
            if name == "core" {
                imports.insert(interface.map(str::to_owned).into(), BTreeSet::new());
            }
        }
        assert!(imports.values().any(|used| !used.is_empty()), "{name}");
        assert_eq!(cyclic(&imports), [""; 0], "cycles in harness/{name}");
    }
}

/// The folders of `harness/project/src`, as its README lists them. Each may use only those before it.
fn project_folders() -> Vec<String> {
    let readme = fs::read_to_string(repository().join("harness/project/README.md"));
    let readme = readme.expect("the crate has a README");
    let table = readme
        .lines()
        .skip_while(|it| !it.starts_with("| In `src`"));
    let rows = table.skip(2).take_while(|line| line.starts_with('|'));
    let names = rows.filter_map(|row| row.split('`').nth(1));
    names.map(str::to_owned).collect()
}

/// Adds the files that define the methods of `Project` that a file calls, since those need no import.
fn add_method_calls(sources: &BTreeMap<Module, String>, imports: &mut Imports) {
    let methods = |code: &str| -> Vec<String> {
        let signatures = code.split(" fn ").skip(1);
        let names = signatures.filter_map(|text| text.split(['(', '<']).next());
        names.map(str::to_owned).collect()
    };
    let is_extension = |(_, code): &(&Module, &String)| code.contains("impl Project {");
    for (owner, code) in sources.iter().filter(is_extension) {
        let blocks = code.split("impl Project {").skip(1);
        let names: Vec<String> = blocks.flat_map(|it| methods(block(it))).collect();
        for (module, code) in sources {
            let own = code.split("impl Project {").skip(1).map(block);
            let own = own.collect::<String>().replace(' ', "");
            let code = code.replace(' ', "");
            let is_called = |name: &String| {
                code.contains(&format!("project.{name}(")) || own.contains(&format!("self.{name}("))
            };
            if module != owner && names.iter().any(is_called) {
                imports
                    .entry(module.clone())
                    .or_default()
                    .insert(owner.clone());
            }
        }
    }
}

/// Returns the rest of a block whose opening brace has been read.
fn block(code: &str) -> &str {
    let mut depth = 1;
    let is_end = |c| {
        depth += i32::from(c == '{') - i32::from(c == '}');
        depth == 0
    };
    code.split(is_end).next().unwrap_or(code)
}

/// Lists the uses of a later folder. Files beside the folders come before all of them.
fn uses_against_order(sources: &BTreeMap<Module, String>, order: &[String]) -> Vec<String> {
    let mut imports = imports(sources);
    add_method_calls(sources, &mut imports);
    let rank = |module: &Module| order.iter().position(|name| module.first() == Some(name));

    let mut found = Vec::new();
    for (module, used) in imports.iter().filter(|(module, _)| !module.is_empty()) {
        let later = used.iter().filter(|used| rank(used) > rank(module));
        found.extend(later.map(|used| format!("{} uses {}", module.join("/"), used.join("/"))));
    }
    found
}

#[test]
fn an_import_or_a_method_of_a_later_folder_is_found() {
    let sources = [
        ("a", "impl Project { fn f(&self) { self.h() } }"),
        ("b", "use crate::{a::X, c::Y};"),
        ("c", "impl Project { pub fn h(&self) { self.f() } }"),
        ("shared", "fn g(project: &Project) { project    .f() }"),
    ];
    let sources = sources.map(|(name, code)| (vec![name.to_owned()], code.to_owned()));
    let order = ["a", "b", "c"].map(str::to_owned);
    assert_eq!(
        uses_against_order(&sources.into(), &order),
        ["a uses c", "b uses c", "shared uses a"]
    );
}

#[test]
fn each_folder_of_the_project_crate_uses_only_earlier_ones() {
    let sources = sources("project");
    let order = project_folders();
    let folders = sources.keys().filter(|module| module.len() > 1);
    let folders: BTreeSet<&String> = folders.map(|module| &module[0]).collect();
    assert_eq!(folders, order.iter().collect(), "the table in its README");
    assert_eq!(uses_against_order(&sources, &order), [""; 0]);
}

#[test]
fn only_one_judge_gives_verdicts_outside_the_core() {
    let mut callers = Vec::new();
    for name in [
        "commands",
        "cluster",
        "project",
        "race",
        "race/plugin",
        "report",
        "site",
        "study/plugin",
        "study/report",
    ] {
        let modules = sources(name).into_iter();
        let modules = modules.filter(|(_, code)| code.contains("judge_at"));
        callers.extend(modules.map(|(module, _)| format!("{name}/{}", module.join("/"))));
    }
    assert_eq!(callers, ["report/verdicts"], "call `Report::findings`");
}

/// Returns the files on the path of a paper that import code of studies, races or own data.
fn crossings(name: &str) -> BTreeSet<String> {
    let is_in = |module: &[String], names: &[&str]| module.iter().any(|it| names.contains(&&**it));
    let is_feature = |module: &Module| is_in(module, &["own_data", "race", "study"]);
    let is_aside = |module: &Module| {
        is_feature(module) || is_in(module, &["export", "maintenance", "variant"])
    };
    let crosses = |(module, used): &(Module, BTreeSet<Module>)| {
        let mut others = used.iter().filter(|used| !used.starts_with(module));
        !is_aside(module) && others.any(is_feature)
    };
    let found = imports(&sources(name)).into_iter().filter(crosses);
    found.map(|(module, _)| module.join("/")).collect()
}

/// The modules that may import the code of those features, by crate. So may the feature's parent module.
const CROSSINGS: &[(&str, &str)] = &[
    // Reads `[own-data]`.
    ("core", "manifest/paper manifest/keys/file"),
    // Adds the user's data to a request's papers.
    ("project", "selection"),
    // Prepare the user's data, record it among a run's inputs, and describe it.
    (
        "project",
        "run/conclude run/inputs run/runner run/variant_page",
    ),
    // Look up the cached results of a run on the user's data.
    ("project", "run/explain staleness/warnings"),
    // Collect the comparison on the user's data, write its Parquet table, and name its curves.
    ("report", "collect frames page/plots"),
    // `submit` has the options of a race's entries.
    ("commands", "args/cluster"),
];

#[test]
fn the_path_of_a_paper_meets_other_features_only_where_listed() {
    for name in ["commands", "core", "project", "report"] {
        let rows = CROSSINGS.iter().filter(|row| row.0 == name);
        let listed = rows.flat_map(|row| row.1.split(' '));
        assert_eq!(
            crossings(name),
            listed.map(str::to_owned).collect(),
            "the modules of harness/{name} that CROSSINGS must list"
        );
    }
}
