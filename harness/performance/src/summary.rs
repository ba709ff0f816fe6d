//! The top of the front page: a row for each core paper, and the known slowdowns.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::input::Input;
use crate::origin::{self, Origin};
use crate::peers::PeerTime;
use crate::revisions::{self, Progress, Releases};
use crate::{PerformanceError, table};

/// The file that lists the slowdowns which no recorded benchmark shows.
const SLOWDOWNS_FILE: &str = "slowdowns.csv";

#[derive(Default, Serialize)]
pub(crate) struct Summary {
    papers: Vec<PaperRow>,
    /// When their running times were measured.
    measured: String,
    /// The versions of the last two timed revisions.
    versions: Option<[String; 2]>,
    slowdowns: Vec<Slowdown>,
    /// The chart of all papers by release, as SVG.
    pub(crate) chart: Option<String>,
}

#[derive(Serialize)]
struct PaperRow {
    paper: String,
    /// The time of size quick.
    seconds: Option<f64>,
    /// Our time divided by the fastest peer's, in the cell where that ratio is highest.
    peer_ratio: Option<f64>,
    progress: Option<Progress>,
}

/// A case in which we are slower than we were, or than an alternative.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Slowdown {
    what: String,
    /// The page with the measurement, relative to the report's folder.
    link: String,
}

impl Summary {
    pub(crate) fn read(
        input: &Input<'_>,
        folder: &Path,
        core: &[&str],
    ) -> Result<Self, PerformanceError> {
        let rows = revisions::read(folder)?;
        let releases = Releases::new(&rows);
        let optimised = || input.peers.iter().filter(|row| !row.is_plain());
        let ratio = |row: &PeerTime| row.seconds / row.peer_seconds;
        let row = |paper: &&str| {
            let seconds = input.seconds.iter().filter(|row| row.paper == *paper);
            let peers = optimised().filter(|row| row.paper == *paper);
            PaperRow {
                paper: (*paper).to_owned(),
                seconds: seconds.map(|row| row.seconds).reduce(|a, b| a + b),
                peer_ratio: peers.map(ratio).reduce(f64::max),
                progress: releases.progress(paper),
            }
        };
        let mut slowdowns: Vec<Slowdown> = table::read(&folder.join(SLOWDOWNS_FILE))?;
        slowdowns.extend(releases.slowdowns().map(|(paper, name, version)| Slowdown {
            what: format!("{paper}'s benchmark `{name}` is slower than in {version}"),
            link: format!("history.md#{paper}"),
        }));
        slowdowns.extend(
            optimised()
                .filter(|row| ratio(row) > 1.0)
                .map(|row| Slowdown {
                    what: format!(
                        "{}'s cell `{}` is slower than {}",
                        row.paper, row.experiment, row.peer
                    ),
                    link: "times.md#against-optimised-python".to_owned(),
                }),
        );
        let timed = input
            .seconds
            .iter()
            .filter(|row| core.contains(&row.paper.as_str()));
        let origins = timed.map(|row| Origin::new(&row.date, &row.revision));
        Ok(Self {
            measured: origin::list(&origins.collect()),
            papers: core.iter().map(row).collect(),
            versions: releases.last_versions(),
            slowdowns,
            chart: releases.overview()?,
        })
    }
}
