//! Prints a percentage that the word “points” follows as percentage points: `{C1.lead:%} points` gives `0.7 points`.

use harness_core::manifest::{Format, Piece, Sentence, Shown};

const UNIT: &str = " points";

fn is_in_points(sentence: &Sentence, shown: &Shown) -> bool {
    let has_unit = sentence.0.windows(2).any(|pair| {
        matches!(pair, [Piece::Number(number), Piece::Words(words)] if number == shown && words.starts_with(UNIT))
    });
    has_unit && shown.format == Format::Percent
}

/// Removes the per cent signs from the text of a sentence's number, if it is in percentage points.
pub(super) fn number(sentence: &Sentence, shown: &Shown, text: String) -> String {
    if !is_in_points(sentence, shown) {
        return text;
    }

    // The plural that follows does not fit a bare 1.
    let text = text.replace(" %", "");
    if text.rsplit([' ', '−']).next() == Some("1") {
        return text + ".0";
    }
    text
}

/// Like [`number`], for a criterion, which stands apart from its sentence and so needs the unit.
pub(super) fn criterion(sentence: &Sentence, shown: &Shown, text: String) -> String {
    if is_in_points(sentence, shown) && text.ends_with(" %") {
        return number(sentence, shown, text) + UNIT;
    }
    text
}

#[cfg(test)]
mod tests {
    use harness_core::claims::Criterion;

    use super::super::{format_criterion_like, with_number};
    use super::*;

    fn sentence(text: &str) -> Sentence {
        Sentence::parse(text).expect("a valid sentence")
    }

    #[test]
    fn only_percentage_points_lose_their_per_cent_sign() {
        for (phrase, estimate, expected) in [
            (
                "{:%} points up",
                "0.7 % [0.5, 0.8]",
                "0.7 [0.5, 0.8] points up",
            ),
            ("{:%} points", "21 %", "21 points"),
            ("{:%} points", "1 %", "1.0 points"),
            ("{:%} of the points", "1 %", "1 % of the points"),
            ("{:more|fewer} points", "5 % more", "5 % more points"),
        ] {
            let text = with_number(&sentence(phrase), |_| estimate.to_owned());
            assert_eq!(text, expected);
        }
    }

    #[test]
    fn a_criterion_names_the_points() {
        let phrase = sentence("a lead of {:%} points");
        for (low, high, expected) in [
            (-0.01, f64::INFINITY, "at least −1.0 points"),
            (-0.02, 0.02, "between −2 and 2 points"),
            (f64::NEG_INFINITY, f64::INFINITY, "any number"),
        ] {
            let open = false;
            let text = format_criterion_like(&phrase, &Criterion { low, high, open });
            assert_eq!(text, expected);
        }
    }
}
