//! Tests of a race whose losses are power laws, so that its speed-ups are known.

use harness_core::cell::Cell;
use harness_core::grid;
use harness_core::manifest::{self, Manifest};
use harness_core::run::{Curve, Outcome, Records, Run, RunTable};
use harness_core::size::Size;
use harness_core::value::Value;
use harness_race::{
    Leaderboard, RaceReport, ScoreChange, ScoreChanges, Standing, settings, trials,
};
use harness_race_core::RacePlugin;
use harness_report::{
    Context, Files, Format, Origin, Report, Results, RoCrate, export_as, numbers,
};
use harness_testkit::near;
use harness_testkit::tempfile::tempdir;
use harness_tools::insta;
use harness_tools::svg::{assert_clear, assert_legible};
use kit_race::names::{LOSS, NUMERICAL_ERRORS, RULES, SCORE, Scalar, TRUNCATED, TUNED_ONCE};

const SIZE: Size = Size::Quick;
const MANIFEST: &str = include_str!("race.toml");
const INITIAL_LOSS: f64 = 4.0;

fn parse(text: &str) -> Manifest {
    manifest::parse_with("race.toml", text, &[&RacePlugin])
        .unwrap_or_else(|problems| panic!("{problems}"))
}

fn word(cell: &Cell, axis: &str) -> String {
    cell.axes
        .get(axis)
        .map(Value::to_string)
        .unwrap_or_default()
}

/// Returns the true speed-up of a cell's method.
fn speedup(cell: &Cell) -> f64 {
    match (&*word(cell, "method"), &*word(cell, "problem")) {
        ("", _) => word(cell, "factor").parse().expect("a factor"),
        ("lion", _) => 0.7,
        ("muon", _) => 1.6,
        ("soap", "convnet") => 1.0,
        ("soap", _) => 1.44,
        ("mine+01", _) => 1.3,
        ("mine_fast+02", _) => 3.0,
        _ => 1.0,
    }
}

/// Returns a run with the loss 4·(1 + steps)^−0.1 at first, and 4·(speed-up · steps)^−0.1 at the end.
fn run(cell: Cell) -> Run {
    let budget: u64 = word(&cell, "budget").parse().expect("a budget");
    // All methods share the first kind of noise. The second averages to 0 over the replicates.
    let shared = 0.004 * f64::from(cell.replicate);
    let own = match word(&cell, "method").as_str() {
        "" | "adamw" => 0.0,
        name => 0.001 * ((cell.replicate as usize + name.len()) % 8) as f64 - 0.0035,
    };
    let score = |step: u64| 0.1 * libm::log10(speedup(&cell) * step as f64) + shared + own;
    let steps: Vec<u64> = (1..=8).map(|eighth| eighth * budget / 8).collect();
    let values = steps.iter().map(|step| libm::exp10(-score(*step)));
    let curve = Curve {
        values: values.collect(),
        steps,
    };
    let loss = INITIAL_LOSS * libm::exp10(-score(budget));
    let mut records = Records::default();
    let scalars = &mut records.scalars;
    scalars.insert(SCORE.to_owned(), score(budget));
    scalars.insert(LOSS.to_owned(), loss);
    scalars.insert(Scalar::Tuned("lr").to_string(), 0.01 * speedup(&cell));
    scalars.insert(Scalar::Chosen("method", "None").to_string(), 1.0);
    for trial in 1..=8 {
        let decades = 0.5 * trial as f64 - 2.5 + f64::from(cell.replicate) / 16.0;
        let rate = 0.01 * speedup(&cell) * libm::exp10(decades);
        let error = match trial {
            8 => f64::INFINITY,
            _ => loss + 0.1 * decades * decades,
        };
        scalars.insert(Scalar::TrialError(trial).to_string(), error);
        scalars.insert(Scalar::TrialValue(trial, "beta").to_string(), 0.9);
        scalars.insert(Scalar::TrialValue(trial, "lr").to_string(), rate);
        let choice = ["None", "a,b"][trial % 2];
        scalars.insert(
            Scalar::TrialChoice(trial, "method", choice).to_string(),
            1.0,
        );
    }
    records.curves.insert("error".to_owned(), curve);
    Run {
        cell,
        outcome: Outcome::Done,
        records,
    }
}

fn runs(manifest: &Manifest) -> Vec<Run> {
    grid::cells(manifest, SIZE).into_iter().map(run).collect()
}

fn results(manifest: &Manifest, runs: Vec<Run>) -> Results<'_> {
    let table = RunTable::new(runs);
    Results::measure(
        manifest,
        &RaceReport,
        &[],
        SIZE,
        &table,
        &Context::default(),
    )
}

/// Returns the results after `edit` has changed the runs of one method.
fn edited<'a>(manifest: &'a Manifest, method: &str, edit: impl Fn(&mut Run)) -> Results<'a> {
    let mut runs = runs(manifest);
    let own = runs.iter_mut();
    own.filter(|run| word(&run.cell, "method") == method)
        .for_each(edit);
    results(manifest, runs)
}

fn board<'a>(results: &Results<'a>) -> Leaderboard<'a> {
    Leaderboard::new(results).expect("all cells ran")
}

fn standing<'a>(board: &'a Leaderboard<'_>, method: &str) -> &'a Standing {
    let mut rows = board.standings.iter();
    rows.find(|row| row.method == method).expect("a method")
}

fn pages(results: &Results<'_>, command: &str) -> Files {
    let origin = Origin {
        command: command.to_owned(),
        ..Origin::committed("formulas", SIZE)
    };
    results
        .render(&RaceReport, &origin, None)
        .expect("the templates fit")
}

fn text(files: &Files, name: &str) -> String {
    String::from_utf8_lossy(&files[name]).replace('\u{a0}', " ")
}

#[test]
fn speedups_are_those_of_the_power_laws() {
    let manifest = parse(MANIFEST);
    let board = board(&results(&manifest, runs(&manifest)));
    let order: Vec<&str> = board.standings.iter().map(|row| &*row.method).collect();
    assert_eq!(
        order,
        ["mine_fast", "muon", "mine", "soap", "adamw", "lion"]
    );
    let overall = |method| standing(&board, method).speedup.clone().expect("one");
    let estimates = ["muon", "soap", "lion"].map(|method| overall(method).estimate.expect("one"));
    near(&estimates, &[1.6, 1.2, 0.7], 1e-9);
    assert_eq!(overall("adamw").text, "1");
    assert_eq!(overall("mine_fast").text, "> 2×");
    // The replicates' own noise has a standard error of √(6/8)/1000, and t(7) is 2.3646.
    let ratio = libm::exp10(10.0 * 2.364_624 * (0.75_f64).sqrt() / 1e3);
    let ends = [overall("muon").low, overall("muon").high].map(|end| end.expect("an end"));
    near(&ends, &[1.6 / ratio, 1.6 * ratio], 1e-6);
    let soap = serde_json::to_value(standing(&board, "soap")).expect("JSON");
    let number = |value: &serde_json::Value| value.as_f64().expect("a number");
    let [convnet, transformer] = [0, 1].map(|index| &soap["problems"][index]);
    let speedups = [convnet, transformer].map(|row| number(&row["speedup"]));
    near(&speedups, &[1.0, 1.44], 1e-9);
    let product = number(&convnet["loss"]) * number(&transformer["loss"]);
    near(&[number(&soap["loss"])], &[product.sqrt()], 1e-12);
    assert_eq!(
        board.terms,
        "convnet (512 steps) and transformer (256 steps), 8 tuning trials"
    );
}

#[test]
fn entries_are_compared_with_each_other_apart_from_the_baselines() {
    let manifest = parse(MANIFEST);
    let board = board(&results(&manifest, runs(&manifest)));
    assert_eq!(board.comparisons.len(), 2 * 4);
    let [first, second] = &board.entry_comparisons[..] else {
        panic!("{:?}", board.entry_comparisons);
    };
    assert_eq!((&*first.entry, first.verdict), ("mine_fast", "better"));
    assert_eq!((&*second.entry, second.verdict), ("mine", "worse"));
    let ratio = libm::pow(1.3 / 3.0, 0.1);
    near(&[first.ratio, second.ratio], &[ratio, 1.0 / ratio], 1e-9);
}

#[test]
fn many_entries_share_one_answer_and_one_column() {
    let ids: Vec<String> = (10..35)
        .map(|index| format!("\"copy-{index}+0\""))
        .collect();
    let manifest = parse(&MANIFEST.replace("\"mine+01\"", &ids.join(", ")));
    let files = pages(
        &results(&manifest, runs(&manifest)),
        "reproduce race formulas",
    );
    let page = text(&files, "README.md");
    assert!(page.contains("**Which of the 26 entries beat every baseline?** mine_fast.\n"));
    assert_eq!(page.matches("Compared with").count(), 1);
    for name in ["chart", "curves-256", "tuning"] {
        assert_legible(&text(&files, &format!("figures/leaderboard-{name}.svg")));
    }
}

#[test]
fn each_yes_is_set_against_the_resolution() {
    let text = MANIFEST.replace("\"lion\", \"muon\", \"soap\"", "\"strong-adam\"");
    let answers = |text: &str, percent: u32| {
        let key = format!("[race]\nresolution-percent = {percent}");
        let manifest = parse(&text.replace("[race]", &key));
        board(&results(&manifest, runs(&manifest))).answers
    };
    // Here, strong Adam is no faster than the reference.
    let start = "Does mine beat strong-adam? Yes. Its lead of 1.30× over strong-adam";
    let [above, within] = [29, 31].map(|percent| answers(&text, percent).swap_remove(2));
    assert_eq!(
        above,
        format!("{start} exceeds the race's resolution of 1.29×.")
    );
    assert!(within.starts_with(&format!("{start} is within the race's resolution of 1.31×")));
    for answer in [answers(&text, 11), answers(MANIFEST, 11)].concat() {
        assert_eq!(answer.contains("Yes"), answer.contains("1.11×"), "{answer}");
    }
}

#[test]
fn replicates_without_variance_decide_nothing() {
    let text = MANIFEST.replace("\"transformer\"", "\"one+0\"");
    let manifest = parse(&text.replace("\"convnet\"", "\"two+0\""));
    // All replicates are the first one, apart from a shift that the methods share.
    let copies = |shift: f64| {
        let copy = |cell: Cell| {
            let mut first = cell.clone();
            first.replicate = 0;
            let mut copy = run(first);
            *copy.records.scalars.get_mut(SCORE).expect("a score") +=
                shift * f64::from(cell.replicate);
            Run { cell, ..copy }
        };
        let cells = grid::cells(&manifest, SIZE).into_iter();
        board(&results(&manifest, cells.map(copy).collect()))
    };
    for (shift, caveat) in [
        (1e-9, "All 8 replicates give identical"),
        (0.01, "The difference between"),
    ] {
        let board = copies(shift);
        let mut rows = board.comparisons.iter().chain(&board.entry_comparisons);
        assert!(rows.all(|row| row.verdict == "undecided" && row.low < row.high));
        assert!(board.answers.iter().all(|it| it.ends_with("? Undecided.")));
        assert!(board.caveats()[0].starts_with(caveat) && !board.is_decided);
    }
    let speedup = standing(&copies(0.0), "muon").speedup.clone().expect("one");
    assert!(speedup.estimate.is_some() && speedup.low.is_none() && !speedup.text.contains('['));
}

#[test]
fn stored_runs_give_the_same_leaderboard_under_a_later_manifest() {
    let earlier = parse(MANIFEST);
    let later = MANIFEST.replace("\"lion\", ", "\"shampoo\", \"adan\", ");
    let later = parse(
        &later
            .replace("512", "2048")
            .replace("trials = 8", "trials = 9"),
    );
    let [was, is] = [&earlier, &later].map(|manifest| results(manifest, runs(&earlier)));
    assert_eq!(board(&was).standings, board(&is).standings);
    let [was, is] = [was, is].map(|results| pages(&results, "reproduce race formulas"));
    assert_eq!(text(&was, "README.md"), text(&is, "README.md"));
}

#[test]
fn a_missing_or_failed_run_leaves_no_leaderboard() {
    let manifest = parse(MANIFEST);
    let mut fewer = runs(&manifest);
    fewer.retain(|run| word(&run.cell, "method") != "lion" || run.cell.replicate != 3);
    assert!(Leaderboard::new(&results(&manifest, fewer)).is_none());
    let message = "broken".to_owned();
    let failed = Outcome::Failed { message };
    let failed = edited(&manifest, "lion", |run| run.outcome = failed.clone());
    assert!(Leaderboard::new(&failed).is_none());
}

#[test]
fn a_lead_that_rests_on_one_saturated_problem_is_qualified() {
    let manifest = parse(MANIFEST);
    assert!(
        board(&results(&manifest, runs(&manifest)))
            .caveats()
            .is_empty()
    );
    let results = edited(&manifest, "lion", |run| {
        if word(&run.cell, "problem") == "convnet" {
            let flags = [(TRUNCATED, 1.0), (NUMERICAL_ERRORS, 2.0), (TUNED_ONCE, 1.0)];
            for (name, value) in [(SCORE, 6.0)].into_iter().chain(flags) {
                run.records.scalars.insert(name.to_owned(), value);
            }
        }
    });
    let page = text(&pages(&results, "reproduce race formulas"), "README.md");
    for sentence in [
        "The lead depends on one problem. Without convnet, mine_fast leads and Lion ranks 6 of 6.\n",
        "limit of 6 on convnet: Lion in 8 of 16 runs.",
        "lion asked for more than its budget in 8 of 16 runs",
        "lion raised a numerical exception in 16 of",
        "8 tuning trials shared by all replicates",
        "8 replicates that share one tuning, so they omit the luck of tuning",
    ] {
        assert!(page.contains(sentence), "{sentence}\n{page}");
    }
}

#[test]
fn the_report_is_read_back_exactly_and_its_figures_are_legible() {
    let manifest = parse(MANIFEST);
    let (results, folder) = (results(&manifest, runs(&manifest)), tempdir().expect("one"));
    let files = pages(&results, "reproduce race formulas mine.py --seed 7");
    results
        .report
        .write_with(folder.path(), &files)
        .expect("written");
    assert!(Report::read(folder.path()).expect("read") == results.report);
    assert!(!text(&results.report.files(), "tables/leaderboard-runs.csv").contains("trial"));
    for name in ["chart", "curves-256", "curves-512", "tuning"] {
        let svg = text(&files, &format!("figures/leaderboard-{name}.svg"));
        assert_legible(&svg);
        assert!(svg.contains("font-weight=\"bold\">mine<"), "{name}");
        assert!(!svg.contains("font-weight=\"bold\">Muon<"), "{name}");
    }
    assert_clear(&text(&files, "figures/leaderboard-chart-wide.svg"));
    assert_clear(
        &numbers(&results, &RaceReport).expect("drawn")["figures/leaderboard-tuning"].wide,
    );
    insta::assert_snapshot!(
        "page",
        text(&files, "README.md").replace(harness_core::VERSION, "VERSION")
    );
}

#[test]
fn latex_names_the_version_and_the_overrides() {
    let manifest = parse(MANIFEST);
    let about = RoCrate {
        command: "reproduce race formulas --size quick --set steps=23 --name few".to_owned(),
        ..RoCrate::default()
    };
    let (results, table) = (results(&manifest, runs(&manifest)), RunTable::default());
    let files = export_as(&results, &RaceReport, &table, Format::Latex, &about).expect("an export");
    let version = harness_core::VERSION;
    let expected = format!("reproduce {version} and \\texttt{{-{{}}-set steps=23}}.");
    assert!(text(&files, "tables/leaderboard.tex").contains(&expected));
    assert!(text(&files, "reproduce.bib").contains(version));
    assert!(text(&files, "tables/claims.tex").contains("Muon stays ahead"));
    assert!(text(&files, "figures/leaderboard-chart.tex").contains("mine\\_fast"));
}

#[test]
fn settings_and_trials_keep_full_precision_and_their_keys() {
    let manifest = parse(MANIFEST);
    let (results, table) = (
        results(&manifest, runs(&manifest)),
        RunTable::new(runs(&manifest)),
    );
    let (settings, trials) = (settings(&results, &table), trials(&results, &table));
    assert_eq!((settings.len(), trials.len()), (96, 96 * 8));
    let expected = serde_json::json!({
        "method": "mine", "problem": "convnet", "budget": 512, "replicate": 0,
        "lr": 0.01 * 1.3, "tuned.method": null,
    });
    assert!(settings.contains(expected.as_object().expect("an object")));
    let diverged = trials.iter().filter(|row| row["loss"] == "inf");
    assert!(diverged.map(|row| &row["trial"]).eq([8; 96].iter()));
}

#[test]
fn an_entry_is_matched_by_name_and_falls_only_beyond_its_noise() {
    let manifest = parse(MANIFEST);
    let before = results(&manifest, runs(&manifest)).report;
    let changes = |id: &str, shift: f64| {
        let after = edited(&manifest, "mine+01", |run| {
            run.cell.axes.set("method", id);
            let noise = [0.01, -0.01][run.cell.replicate as usize % 2];
            *run.records.scalars.get_mut(SCORE).expect("a score") += shift + noise;
        });
        ScoreChanges::new(&before, &after.report).expect("a race")
    };
    let fallen = |shift| -> Vec<String> {
        let changes = changes("mine+ff", shift).changes.into_iter();
        let fallen = changes.filter(ScoreChange::has_fallen);
        fallen.map(|change| change.method).collect()
    };
    // With two entries, t(7) is 2.8412 and the standard error 0.01/√7, so the limit is 0.01074.
    assert_eq!(fallen(-0.0108), ["mine"]);
    assert!(fallen(-0.0107).is_empty() && fallen(1.0).is_empty());
    assert_eq!(changes("other+01", 0.0).missing, ["mine"]);
}

#[test]
fn a_fall_within_wide_noise_is_undecided_and_other_rules_are_not_compared() {
    let manifest = parse(MANIFEST);
    let before = results(&manifest, runs(&manifest)).report;
    let changes = |after: Results<'_>| ScoreChanges::new(&before, &after.report).expect("a race");
    let is_undecided = |factors: [f64; 2]| {
        let after = edited(&manifest, "mine+01", |run| {
            *run.records.scalars.get_mut(SCORE).expect("a score") *=
                factors[run.cell.replicate as usize % 2];
        });
        changes(after).changes.iter().any(ScoreChange::is_undecided)
    };
    assert_eq!(
        [[0.0, 1.5], [0.9, 1.05], [0.1, 0.1]].map(is_undecided),
        [true, false, false]
    );

    let mut runs = runs(&manifest);
    for run in &mut runs {
        run.records.scalars.insert(RULES.to_owned(), 2.0);
    }
    let changes = changes(results(&manifest, runs));
    assert!(changes.has_other_rules && changes.changes.is_empty());
}

/// Returns the verdict of `mine` against Muon, which leads by 0.009, and the caveats, if the trials of `mine` have these
/// values of one parameter and these factors of its loss.
fn against_muon(name: &str, values: [f64; 4], factors: [f64; 4]) -> (&'static str, String) {
    let manifest = parse(MANIFEST);
    let results = edited(&manifest, "mine+01", |run| {
        let scalars = &mut run.records.scalars;
        let loss = scalars[LOSS];
        scalars.retain(|name, _| Scalar::parse(name).is_none());
        for (trial, (value, factor)) in (1..).zip(values.into_iter().zip(factors)) {
            scalars.insert(Scalar::TrialError(trial).to_string(), factor * loss);
            scalars.insert(Scalar::TrialValue(trial, name).to_string(), value);
            if factor <= 1.0 {
                let edge = f64::from(trial == 4) - f64::from(trial == 1);
                scalars.insert(Scalar::Tuned(name).to_string(), value);
                scalars.insert(Scalar::Edge(name).to_string(), edge);
            }
        }
    });
    let board = board(&results);
    let verdict = |baseline| {
        board
            .comparison("mine", baseline)
            .expect("both ran")
            .verdict
    };
    assert_eq!(
        verdict("adamw"),
        "better",
        "a winner's edge does not matter"
    );
    (verdict("muon"), board.caveats().join(" "))
}

#[test]
fn a_loss_is_undecided_while_a_step_size_improves_at_its_edge() {
    let decades = [1e-4, 1e-3, 1e-2, 1e-1];
    let (verdict, caveats) = against_muon("h", decades, [1.5, 1.3, 1.1, 1.0]);
    assert_eq!(verdict, "undecided");
    for words in [
        "`h` still improves at the upper edge",
        "Muon",
        "`h` up to 10.",
    ] {
        assert!(caveats.contains(words), "{caveats}");
    }

    for (name, values, factors, expected) in [
        ("h", decades, [1.0, 1.1, 1.3, 1.5], "undecided"),
        (
            "lr",
            [0.1, 0.2, 0.3, 0.4],
            [1.5, 1.3, 1.1, 1.0],
            "undecided",
        ),
        // The range is many decades too low, so two more would gain little.
        (
            "h",
            decades,
            [1.000_041, 1.000_04, 1.000_036, 1.0],
            "undecided",
        ),
        // A valley, a plateau and a momentum.
        ("h", decades, [1.5, 1.1, 1.0, 1.3], "worse"),
        ("h", decades, [1.5, 1.05, 1.001, 1.0], "worse"),
        ("beta", [0.6, 0.8, 0.9, 0.98], [1.5, 1.3, 1.1, 1.0], "worse"),
    ] {
        let (verdict, caveats) = against_muon(name, values, factors);
        assert_eq!(verdict, expected, "{name} {factors:?}");
        assert_eq!(caveats.contains("wider range"), expected == "undecided");
    }
}
