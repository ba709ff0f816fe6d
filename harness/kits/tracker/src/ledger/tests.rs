use super::*;
use crate::fingerprint::stamp;
use crate::observed::Observed;

/// A folder with the file `table`, and a ledger.
struct Folder(
    PathBuf,
    Ledger,
    #[expect(dead_code, reason = "it removes the folder")] tempfile::TempDir,
);

impl Folder {
    fn new() -> Self {
        let temporary = tempfile::tempdir().unwrap();
        let root = temporary.path().canonicalize().unwrap();
        fs::write(root.join("table"), "1").unwrap();
        let ledger = Ledger::open(root.join(".ledger"), &root);
        Self(root, ledger, temporary)
    }

    fn observe(&mut self, events: &[(&str, &str)]) {
        let mut text = String::new();
        for (kind, name) in events {
            let path = self.0.join(name);
            let stamp = if *kind == "data" {
                stamp(&path)
            } else {
                String::new()
            };
            text.extend([kind, " ", &stamp, path.to_str().unwrap(), "\0"]);
        }
        let observed = Observed::parse(text.as_bytes());
        self.1.add(&observed, &|_| false);
        self.1.save().unwrap();
    }

    fn settle(&mut self) {
        self.1.settle();
        self.1.save().unwrap();
    }

    fn changes_after(&self, name: &str, text: &str) -> Vec<String> {
        fs::write(self.0.join(name), text).unwrap();
        let saved = Ledger::open(self.0.join(".ledger"), &self.0);
        Vec::from_iter(saved.changed_files(&|_| false))
    }
}

#[test]
fn a_file_is_compared_by_its_bytes() {
    let mut folder = Folder::new();
    folder.observe(&[("data", "table")]);
    assert_eq!(folder.changes_after("table", "22"), ["`table`"]);
    assert!(folder.changes_after("table", "1").is_empty());
}

#[test]
fn results_of_two_versions_are_never_current() {
    let mut folder = Folder::new();
    folder.observe(&[("data", "table")]);
    folder.changes_after("table", "22");
    folder.observe(&[("data", "table")]);
    for text in ["1", "22"] {
        assert_eq!(folder.changes_after("table", text), ["`table`"]);
    }
}

#[test]
fn a_new_file_matters_if_it_was_looked_for() {
    let mut folder = Folder::new();
    folder.observe(&[("absent", "settings")]);
    assert!(folder.changes_after("notes", "").is_empty());
    assert_eq!(folder.changes_after("settings", ""), ["`settings`"]);
}

#[test]
fn a_listing_omits_only_the_names_that_the_program_has_made() {
    let mut folder = Folder::new();
    folder.observe(&[("listed", "")]);
    assert_eq!(folder.changes_after("log", ""), ["`./`"]);
    folder.observe(&[("made", "log"), ("made", "table")]);
    fs::remove_file(folder.0.join("table")).unwrap();
    assert!(folder.changes_after("log", "later").is_empty());
    assert_eq!(folder.changes_after("data", ""), ["`./`"]);
}

#[test]
fn a_file_that_is_read_and_written_is_compared_with_its_final_state() {
    let memo = [("absent", "table"), ("made", "table"), ("data", "table")];
    let rewritten = [("data", "table"), ("made", "table")];
    let database = [("writable", "table"), ("data", "table")];
    for events in [&memo[..], &rewritten, &database] {
        let mut folder = Folder::new();
        folder.observe(events);
        folder.changes_after("table", "22");
        folder.settle();
        assert!(folder.changes_after("table", "22").is_empty(), "{events:?}");
        assert_eq!(folder.changes_after("table", "1"), ["`table`"]);
    }
}

#[test]
fn a_scratch_file_is_no_input() {
    let mut folder = Folder::new();
    folder.observe(&[("made", "table"), ("data", "table")]);
    folder.settle();
    assert!(folder.changes_after("table", "22").is_empty());
}

#[test]
fn a_killed_program_may_leave_its_own_files_in_any_state() {
    let mut folder = Folder::new();
    folder.observe(&[("data", "table"), ("made", "table")]);
    assert!(folder.changes_after("table", "22").is_empty());
}

#[test]
fn a_merge_keeps_the_inputs_of_both_ledgers() {
    let (mut ours, mut theirs) = (Folder::new(), Folder::new());
    ours.observe(&[("absent", "settings")]);
    // These events withdraw the look in their own ledger only.
    theirs.observe(&[("absent", "settings"), ("data", "table")]);
    theirs.observe(&[("made", "settings")]);
    Ledger::merge(ours.0.join(".ledger"), theirs.0.join(".ledger")).unwrap();
    assert_eq!(ours.changes_after("table", "22"), ["`table`"]);
    assert_eq!(
        ours.changes_after("settings", ""),
        ["`settings`", "`table`"]
    );
}

#[test]
fn a_package_is_found_whether_or_not_it_moves_with_the_project() {
    let mut folder = Folder::new();
    folder.observe(&[("package", "table")]);
    let copy = folder.0.join("copy");
    fs::create_dir(&copy).unwrap();
    let changes = || Ledger::open(folder.0.join(".ledger"), &copy).changed_packages();
    assert!(changes().is_empty());
    fs::write(copy.join("table"), "22").unwrap();
    assert_eq!(changes().len(), 1);
    fs::rename(folder.0.join("table"), copy.join("table")).unwrap();
    assert!(changes().is_empty());
}

#[test]
fn a_built_path_is_an_input_until_the_program_writes_there() {
    let mut folder = Folder::new();
    folder.observe(&[("built", "table")]);
    assert_eq!(folder.changes_after("table", "22"), ["`table`"]);
    folder.settle();
    assert!(folder.changes_after("table", "22").is_empty());
}
