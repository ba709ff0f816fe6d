//! Tests of randomly damaged files.

use super::{fitted, options, rows};
use crate::own_data::texts::parse as parse_texts;

/// Mutates texts at random, and checks that nothing panics and that accepted input is well-formed.
fn damaged(inputs: u32, valid: &[String], read: impl Fn(&str) -> Result<(String, String), String>) {
    const PIECES: [&str; 18] = [
        ",", "\n", "\r\n", "label", "\"", " ", ":", "1:", "-", "1e999", "nan", "0", "7", ";", "\t",
        "\u{0}", "é", "#",
    ];
    let mut state = 1_u64;
    let mut draw = |below: usize| {
        state = state
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1);
        (state >> 33) as usize % below
    };
    let (mut taken, mut refused) = (0, 0);
    for _ in 0..inputs {
        let mut text: Vec<char> = valid[draw(valid.len())].chars().collect();
        for _ in 0..=draw(3) {
            let start = draw(text.len() + 1);
            let end = (start + draw(3)).min(text.len());
            text.splice(start..end, PIECES[draw(PIECES.len())].chars());
        }
        let text: String = text.into_iter().collect();
        match read(&text) {
            Ok((form, _)) => {
                assert_eq!(read(&form).map(|(text, _)| text), Ok(form), "{text}");
                taken += 1;
            }
            Err(problem) => {
                assert!(!problem.is_empty());
                refused += 1;
            }
        }
    }
    assert!(
        taken > inputs / 100 && refused > inputs / 100,
        "{taken} {refused}"
    );
}

fn damaged_tables(inputs: u32) {
    let valid = [
        rows("a,b,label\n", "1,2,0\n3,4.5,1\n5,6,2\n"),
        rows("a;b;kind\n", "1;2,5;no\n3;4,5;yes\n"),
        rows("", "0 1:2 2:3\n1 1:4\n2 2:5\n"),
    ];
    damaged(inputs, &valid, |text| fitted("", text));
}

#[test]
fn ten_thousand_damaged_tables() {
    damaged_tables(10_000);
}

#[test]
#[ignore = "slow"]
fn a_million_damaged_tables() {
    damaged_tables(1_000_000);
}

#[test]
fn ten_thousand_damaged_texts() {
    let texts = "a,to be or\nb,not to be\na,that is the\nb,the question is\n".repeat(2);
    let rows = (0..8).map(|text| format!("{text},0,1,{}\n{text},1,2,{}\n", text % 2, text % 2));
    let rows = rows.collect::<Vec<_>>().concat();
    let valid = [
        format!("label,text\n{texts}"),
        format!("document,term,count,class\n{rows}"),
    ];
    damaged(10_000, &valid, |text| parse_texts(text, &options("")));
}
