//! Decides which of the user's files get a copy, because compiled code overwrites files unseen, and reports changes.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::fs::File;
use std::io::{self, Read as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, RwLock};
use std::time::{SystemTime, UNIX_EPOCH};

use harness_core::shell::quoted;
use kit_tracker::observer::{is_newer, left_by_runs};
use kit_tracker::{Contact, Observed, lock};
use rustix::fs::{Access, access};

use super::journal::{Fate, Journal, abandoned, lasting};
use crate::failure::Failure;
use crate::workspace::{is_code, modified, stamp};

/// The most bytes that are copied of the files that runs name, and again of those that are only nearby.
const MAX_BYTES: u64 = 256 << 20;
/// The number of nearby files that are copied. The hook limits the others.
const MAX_FILES: usize = 100;

/// The user's files that the runs of one command have come near.
#[derive(Debug)]
pub(super) struct Originals {
    pub(super) journal: Journal,
    began: SystemTime,
    /// The files that were as earlier runs had left them.
    left: BTreeSet<PathBuf>,
    /// The folders in which an earlier command has already reported a change.
    disputed: BTreeSet<PathBuf>,
    state: Mutex<State>,
    /// The file that could not be copied, with the reason for stopping.
    pub(super) failure: OnceLock<(PathBuf, String)>,
    /// The lock that each run shares while it watches files. It would see the study read them.
    pub(super) watching: RwLock<()>,
}

#[derive(Debug, Default)]
struct State {
    /// The stamp with which each file was last intact; `None` once it has changed.
    stamps: BTreeMap<PathBuf, Option<String>>,
    /// The number and the bytes of the copies for each kind of contact.
    used: [(usize, u64); 3],
    notices: Vec<String>,
}

/// Returns whether a file is code or an executable, which runs do not overwrite. Some file systems call every file
/// executable, so that spares only the copy of a file that no run has named.
fn is_program(file: &Path, contact: Contact) -> bool {
    let is_executable =
        contact == Contact::Nearby && file.metadata().is_ok_and(|it| it.mode() & 0o100 != 0);
    let has_no_type =
        file.extension().is_none() || file.parent().is_some_and(|it| it.ends_with("bin"));
    is_code(file) || is_executable && has_no_type
}

/// Returns whether a file is a database, which runs may update.
fn is_database(file: &Path) -> bool {
    let mut start = [0; 15];
    let read = File::open(file).and_then(|mut it| it.read_exact(&mut start));
    read.is_ok() && start == *b"SQLite format 3"
}

/// Says what has happened to a file, unless it is intact.
fn notice(file: &Path, fate: &Fate, journal: &Journal) -> Option<String> {
    let (name, copy) = (file.display(), journal.copy_of(file));
    Some(match fate {
        Fate::Intact => return None,
        Fate::Restored(version) => format!(
            "`{name}` has been restored; the version that a run saved is in `{}`",
            version.display()
        ),
        Fate::Changed if copy.exists() => format!(
            "`{name}` changed while a study ran; its earlier contents are in `{}`, until you delete that copy",
            copy.display()
        ),
        Fate::Changed => {
            format!("`{name}` changed while a study ran, and was beyond the limits on copies")
        }
    })
}

/// Settles the journals of earlier commands. Returns the files that are not intact, each with a notice, the latest first.
pub(super) fn settle_earlier(outputs: &Path) -> Vec<(PathBuf, String)> {
    let mut journals: Vec<_> = abandoned(outputs).collect();
    journals.sort_by(|a, b| b.folder.cmp(&a.folder));
    let files = journals
        .iter()
        .flat_map(|it| it.files().into_iter().map(move |file| (file, it)));
    files
        .filter_map(|(file, it)| notice(&file, &it.settle(&file), it).map(|text| (file, text)))
        .collect()
}

impl Originals {
    pub(super) fn new(outputs: &Path, began: SystemTime) -> Result<Self, Failure> {
        let time = began.duration_since(UNIX_EPOCH).unwrap_or_default();
        let earlier = settle_earlier(outputs).into_iter();
        Ok(Self {
            disputed: earlier.map(|(file, _)| file.with_file_name("")).collect(),
            journal: Journal::create(
                outputs,
                &format!("{}-{}", time.as_nanos(), std::process::id()),
            )?,
            began,
            left: left_by_runs(&lasting(outputs)),
            state: Mutex::default(),
            failure: OnceLock::new(),
            watching: RwLock::default(),
        })
    }

    /// Copies a real path if it is a file of the user's from before the command, within the limits for its contact.
    pub(super) fn keep(&self, file: &Path, contact: Contact) -> io::Result<()> {
        let mut state = lock(&self.state);
        let length = file
            .metadata()
            .map_or(0, |it| it.len() * u64::from(it.is_file()));
        let is_writable = file
            .ancestors()
            .take(2)
            .any(|it| access(it, Access::WRITE_OK).is_ok());
        // The hidden folders of the home hold keys and tokens.
        let hidden = env::home_dir()
            .and_then(|it| it.canonicalize().ok())
            .unwrap_or_default()
            .join(".");
        let is_hidden = file
            .to_string_lossy()
            .starts_with(&*hidden.to_string_lossy());
        let is_needless = contact != Contact::Saved
            && (self.left.contains(file)
                || is_program(file, contact)
                || is_newer(file, self.began));
        if length == 0 || !is_writable || is_needless || is_hidden && contact == Contact::Nearby {
            return Ok(());
        }
        if self.journal.copy_of(file).exists() {
            if contact != Contact::Saved {
                return Ok(());
            }
            let renewed = self.journal.renew(file).map(|version| {
                state.notices.extend(version.map(|version| {
                    let [name, version] = [file, &version].map(Path::display);
                    format!(
                        "`{name}` had changed before a run saved it; that version is in `{version}`"
                    )
                }));
            });
            return self.stop_unless_copied(file, renewed);
        }

        state.stamps.insert(file.to_owned(), Some(stamp(file)));
        let (files, bytes) = &mut state.used[contact as usize];
        let is_full =
            *bytes + length > MAX_BYTES || contact == Contact::Nearby && *files == MAX_FILES;
        if is_full && contact != Contact::Saved {
            return Ok(());
        }
        (*files, *bytes) = (*files + 1, *bytes + length);
        let copied = match self.failure.get() {
            None => self.journal.keep(file),
            Some(_) => Ok(()),
        };
        self.stop_unless_copied(file, copied)
    }

    /// Fails if this copy or an earlier one has failed.
    fn stop_unless_copied(&self, file: &Path, copied: io::Result<()>) -> io::Result<()> {
        if let Err(error) = copied {
            let reason = format!(
                "could not be copied to `{}` ({error}), so the script was stopped before it could overwrite it",
                self.journal.folder.display()
            );
            self.failure.get_or_init(|| (file.to_owned(), reason));
        }
        self.failure
            .get()
            .map_or(Ok(()), |_| Err(io::ErrorKind::Other.into()))
    }

    /// Returns whether a file has changed during the command, and was not the user's before.
    pub(super) fn is_output(&self, file: &Path) -> bool {
        !lock(&self.state).stamps.contains_key(file) && modified(file) > Some(self.began)
    }

    /// Returns the notices of all checks since the last call.
    pub(super) fn take_notices(&self) -> Vec<String> {
        std::mem::take(&mut lock(&self.state).notices)
    }

    /// Looks for changes after a run, which has `spelt` out some paths. The files that it has not named wait until it is
    /// `alone`. Returns notices, and the first file for which the study must stop, with the reason.
    pub(super) fn check(
        &self,
        observed: &Observed,
        spelt: &BTreeSet<PathBuf>,
        alone: bool,
    ) -> (Vec<String>, Option<(PathBuf, String)>) {
        let mut state = lock(&self.state);
        let mut notices = Vec::new();
        let mut loss = self.failure.get().cloned();
        for (file, known) in &mut state.stamps {
            let is_named = spelt.contains(file)
                || ["built", "passed", "saved", "writable"]
                    .iter()
                    .any(|kind| observed.contains(kind, file))
                || observed.of("filled").any(|folder| file.starts_with(folder));
            let now = Some(stamp(file));
            let fate = match known {
                None => self
                    .journal
                    .restore(file)
                    .map_or(Fate::Intact, Fate::Restored),
                _ if *known == now || !is_named && !alone => continue,
                _ => self.journal.settle(file),
            };
            notices.extend(notice(file, &fate, &self.journal));

            let copy = self.journal.copy_of(file);
            match fate {
                Fate::Intact => *known = known.take().and(now),
                Fate::Restored(_) => {
                    *known = Some(stamp(file));
                    loss = Some((
                        file.clone(),
                        "was overwritten by the script, and has been restored".to_owned(),
                    ));
                }
                Fate::Changed => {
                    *known = None;
                    let is_allowed = observed.contains("updated", file)
                        || is_database(file) && is_database(&copy)
                        || self.disputed.contains(&file.with_file_name(""));
                    if is_named && !is_allowed && copy.exists() {
                        let [folder, copy, name] = [&file.with_file_name(""), &copy, file]
                            .map(|it| quoted(&it.to_string_lossy()));
                        let reason = format!(
                            "changed during a run that names it. If another program did that, run the study again. If the script did, restore it with `mkdir -p {folder} && cp -p {copy} {name}`"
                        );
                        loss.get_or_insert((file.clone(), reason));
                    }
                }
            }
        }
        state.notices.extend_from_slice(&notices);
        (notices, loss)
    }
}
