//! Reads the top of a paper's page: `answers`, `lead` and `formula` of `[paper]`.

use super::keys::{ANSWER, ANSWERS, FORMULA};
use super::reader::{Node, Table};
use super::sentence::sentence;
use crate::model::{Answer, Answers, Formula};

/// The maximum number of sentences in an answer.
const MAX_SENTENCES: usize = 3;

/// Reads `answers`.
pub(super) fn answers(node: Node<'_>) -> Option<Answers> {
    let table = node.table(&ANSWERS)?;
    Some(Answers {
        holds: answer(&table, "holds", "Does it hold?")?,
        gain: answer(&table, "gain", "What does it gain?")?,
        usage: answer(&table, "use", "When should I use it?").unwrap_or_default(),
    })
}

fn answer(answers: &Table<'_>, key: &str, default_question: &str) -> Option<Answer> {
    let table = answers.get(key)?.table(&ANSWER)?;
    if let Some(claims) = table.get("claims")
        && claims.items().is_empty()
    {
        claims.problem("an answer must cite at least one claim");
    }

    let mut says = Vec::new();
    if let Some(node) = table.get("says") {
        let sentences = node.items();
        if !(1..=MAX_SENTENCES).contains(&sentences.len()) {
            node.problem(format!(
                "an answer has one to {MAX_SENTENCES} sentences, not {}",
                sentences.len()
            ));
        }
        says.extend(sentences.into_iter().filter_map(sentence));
    }

    let question = table.get("question").and_then(Node::line);
    Some(Answer {
        question: question.unwrap_or(default_question).to_owned(),
        claims: table.lines("claims"),
        says,
    })
}

/// Reads `lead`, as experiment and figure.
pub(super) fn lead(node: Node<'_>) -> Option<(String, String)> {
    let text = node.line()?;
    let Some((experiment, figure)) = text.split_once('/') else {
        node.problem(format!("`{text}` is not `EXPERIMENT/FIGURE`"));
        return None;
    };
    Some((experiment.to_owned(), figure.to_owned()))
}

/// Reads `formula`.
pub(super) fn formula(node: Node<'_>) -> Option<Formula> {
    let table = node.table(&FORMULA)?;
    let latex = table.text("latex");
    if latex.contains('$') || latex.contains("```") {
        table
            .node
            .child("latex")
            .problem("`latex` is the formula alone, without `$` or fences around it");
    }

    Some(Formula {
        latex: latex.trim().to_owned(),
        says: table.text("says"),
    })
}
