//! Finds the error with which a program ended, in its log. The tracker knows the exit status of a Python process, but
//! not that of other programs, nor an error that a script has caught and printed before giving up.

use std::sync::LazyLock;

use regex::Regex;

/// The heading of a stack trace, its frames, or the line that a runtime or a shell prints instead of one.
static HEADING: LazyLock<Regex> = LazyLock::new(|| {
    let heading = r"Traceback \(most recent call last\)|(?i-u:traceback|backtrace|stack ?trace)[a-z ]*:[ \t]*$";
    let runtimes =
        r#"^Execution halted|^Exception in thread "main"|^thread '.*panicked at|^terminate called"#;
    // In most languages, a frame is an indented line that says where in which source file a call was made.
    let place = r"\.[A-Za-z][A-Za-z0-9]*(?::|:line | line )[0-9]";
    let frames = format!(r"(?:^(?:[ \t]+(?:at|from|.* called at) .*|\t/[^ \n]*){place}.*\r?\n?)+");
    let shells =
        r"^Killed$|: line [0-9]+: +[0-9]+ (?:Killed|Aborted)|Segmentation fault|\(core dumped\)";
    Regex::new(&format!("(?mR){heading}|{frames}|{runtimes}|{shells}"))
        .expect("the expression is valid")
});
/// The words with which Python introduces an error that does not end the program.
const SURVIVED: [&str; 4] = [
    "Exception ignored",
    "Exception in thread",
    "Error in atexit",
    "Logging error",
];
/// The words with which Python joins two tracebacks of one error.
const CHAINED: &str = "above exception";

/// Returns whether a traceback has only the frame of a `python -c` probe. The tracker decides whether those count.
fn is_probe(traceback: &str) -> bool {
    let lines = traceback.lines().skip(1);
    let frames = lines.take_while(|line| line.starts_with(' '));
    let mut files = frames.filter(|line| line.starts_with("  File "));
    files.next().is_some_and(|it| it.contains("\"<string>\"")) && files.next().is_none()
}

/// Returns the text after the last traceback that may have ended the program; `None` if there is none.
pub(super) fn text_after_last(log: &str) -> Option<&str> {
    let mut last = None;
    let mut is_survived = false;
    for heading in HEADING.find_iter(log) {
        let start = log[..heading.start()]
            .rfind(['\n', '\r'])
            .map_or(0, |end| end + 1);
        let previous = log[..start]
            .trim_end()
            .lines()
            .next_back()
            .unwrap_or_default();
        if !previous.contains(CHAINED) {
            is_survived = SURVIVED.iter().any(|words| previous.contains(words));
        }
        if !is_survived && !is_probe(&log[start..]) {
            last = Some((start, heading));
        }
    }

    // The frames and the message may quote a metric. A launcher may start each of their lines with a rank.
    let (start, heading) = last?;
    let prefix = &log[start..heading.start()];
    let is_frame = |line: &&str| {
        let line = line.strip_prefix(prefix).unwrap_or(line);
        line.starts_with([' ', '\t', '│', '╰'])
    };
    let lines = || log[start..].split_inclusive('\n');
    let frames = lines().skip(1).take_while(is_frame).count();
    let has_message = heading.as_str().contains("most recent call");
    let length: usize = lines()
        .take(1 + frames + usize::from(has_message))
        .map(str::len)
        .sum();
    Some(&log[start + length..])
}
