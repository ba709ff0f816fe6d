//! Finds the crash of a Python process that a wrapper has hidden, as `python train.py | tee log` does.
//!
//! The hook reports the steps of a process. `OWN` is 1 if its main module is the user's file.
//!
//! | Event | Meaning |
//! |---|---|
//! | `began PID PLACE OWN COMMAND` | It has started in a shell's `foreground` or `background`, or `nested` in another Python. |
//! | `ended PID STATUS OWN` | The interpreter is exiting. The status is 1 after an uncaught exception. |
//! | `exited PID STATUS` | It is the command's own process, whose exit status is known. |
//! | `noticed` | Some Python has looked at the status of a failed child, and is left to deal with it. |

/// Where a process was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Place {
    Foreground,
    Background,
    Nested,
}

/// How far a process has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Began,
    Ended(i32),
    Exited(i32),
}

#[derive(Debug)]
struct Process {
    pid: String,
    place: Place,
    runs_own_file: bool,
    command: String,
    state: State,
}

impl Process {
    const fn has_succeeded(&self) -> bool {
        matches!(self.state, State::Ended(0) | State::Exited(0))
    }

    /// Returns whether its failure counts even if another process has succeeded. Wrappers often try an import with
    /// `python -c`, and kill the helpers that they have started.
    fn is_essential(&self) -> bool {
        self.runs_own_file && (self.state != State::Began || self.place == Place::Foreground)
    }
}

/// The Python processes of a run, in the order of their starts.
#[derive(Debug, Default)]
pub(crate) struct Endings(Vec<Process>);

impl Endings {
    /// Adds an event. Those of other programs and of forks are ignored.
    pub(crate) fn add(&mut self, event: &str) {
        let words: Vec<&str> = event.splitn(5, ' ').collect();
        match words[..] {
            ["began", pid, place, own, command] => self.0.push(Process {
                pid: pid.to_owned(),
                place: match place {
                    "foreground" => Place::Foreground,
                    "background" => Place::Background,
                    _ => Place::Nested,
                },
                runs_own_file: own == "1",
                command: command.to_owned(),
                state: State::Began,
            }),
            ["ended", pid, status, own] => {
                if let Some(process) = self.running(pid) {
                    process.state = State::Ended(status.parse().unwrap_or(1));
                    process.runs_own_file = own == "1";
                }
            }
            ["exited", pid, status] => {
                if let Some(process) = self.running(pid) {
                    process.state = State::Exited(status.parse().unwrap_or(1));
                }
            }
            ["noticed"] => {
                // A shell may lie between the two, so the child is not known.
                let nested = self.0.iter_mut().filter(|it| it.place == Place::Nested);
                for process in nested.filter(|it| it.state != State::Began) {
                    process.runs_own_file = false;
                }
            }
            _ => {}
        }
    }

    fn running(&mut self, pid: &str) -> Option<&mut Process> {
        let process = self.0.iter_mut().rfind(|process| process.pid == pid)?;
        (!matches!(process.state, State::Exited(_))).then_some(process)
    }

    /// Describes the first failure that counts. It does not count if the same command has succeeded later.
    pub(crate) fn failure(&self) -> Option<String> {
        let is_outermost = |process: &Process| process.place != Place::Nested;
        let has_success = self
            .0
            .iter()
            .any(|it| is_outermost(it) && it.has_succeeded());

        let (_, failed) = self.0.iter().enumerate().find(|(index, process)| {
            let mut later = self.0[*index..].iter();
            let is_needed = process.is_essential() || is_outermost(process) && !has_success;
            is_needed && !later.any(|it| it.command == process.command && it.has_succeeded())
        })?;
        Some(match failed.state {
            State::Began => "was killed, or had not ended".to_owned(),
            State::Ended(status) | State::Exited(status) => format!("ended with status {status}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(events: &str) -> Option<String> {
        let mut endings = Endings::default();
        events.split("; ").for_each(|event| endings.add(event));
        endings.failure()
    }

    const TRAINS: &str = "began 9 foreground 1 train; ended 9 0 1";

    #[test]
    fn the_failure_of_a_users_file_counts_beside_any_success() {
        for (events, expected) in [
            ("began 1 foreground 1 fit; ended 1 1 1", "status 1"),
            (
                "began 1 background 1 fit; ended 1 0 1; exited 1 3",
                "status 3",
            ),
            ("began 1 nested 1 fit; ended 1 1 1", "status 1"),
            ("began 1 foreground 1 fit; exited 2 0", "killed"),
        ] {
            let failure = failure(&format!("{events}; {TRAINS}"));
            assert!(failure.is_some_and(|it| it.contains(expected)), "{events}");
        }
    }

    #[test]
    fn probes_helpers_and_retries_count_only_alone() {
        for events in [
            "began 1 foreground 0 -c; ended 1 1 0",
            "began 1 background 1 monitor",
            "began 1 foreground 1 train; ended 1 1 1",
        ] {
            assert_eq!(failure(&format!("{events}; {TRAINS}")), None, "{events}");
            assert!(failure(events).is_some(), "{events}");
        }
    }

    #[test]
    fn a_failure_that_the_parent_has_noticed_is_left_to_it() {
        let child = "began 1 nested 1 probe; ended 1 1 1";
        assert_eq!(failure(&format!("{child}; noticed; {TRAINS}")), None);
        assert!(failure(&format!("noticed; {child}; {TRAINS}")).is_some());
    }

    #[test]
    fn a_reused_process_id_changes_nothing() {
        assert_eq!(failure(&format!("{TRAINS}; exited 9 0; exited 9 1")), None);
    }
}
