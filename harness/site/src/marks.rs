//! Replaces the verdict emoji, which many systems lack, with accessible SVG icons.

/// Each sign with its CSS class, description and path in a 16 × 16 box.
const MARKS: [(&str, &str, &str, &str); 8] = [
    ("✅", "yes", "reproduced", "M3 8.5l3.3 3.3L13 4.7"),
    (
        "☑️",
        "reserved",
        "reproduced with reservations",
        "M2 2h12v12H2ZM5 8.3l2.2 2.2L11 6",
    ),
    ("❌", "no", "not reproduced", "M4 4l8 8M12 4l-8 8"),
    (
        "❔",
        "unsure",
        "inconclusive",
        "M5.2 6a2.8 2.8 0 1 1 4.1 2.5c-.9.5-1.3.9-1.3 1.8M8 12.9v.3",
    ),
    ("➖", "none", "untested", "M4 8h8"),
    (
        "🔎",
        "seen",
        "confirmed finding",
        "M7 3a4 4 0 1 0 0 8a4 4 0 1 0 0-8M10 10l3.3 3.3",
    ),
    (
        "🔧",
        "test",
        "test of the implementation passed",
        "M3 4.5h5M3 8h3.5M3 11.5h3M8.5 10.5l2 2L14 8.5",
    ),
    (
        "⚠️",
        "warning",
        "warning",
        "M8 3L14 13H2ZM8 6.7v2.8M8 11.2v.2",
    ),
];

/// Returns the icon of a sign.
pub(crate) fn icon(sign: &str) -> String {
    let Some((_, class, title, outline)) = MARKS.iter().find(|mark| mark.0 == sign) else {
        return String::new();
    };
    format!(
        "<svg class=\"sign {class}\" viewBox=\"0 0 16 16\" role=\"img\"><title>{title}</title>\
         <path d=\"{outline}\"/></svg>"
    )
}

/// Returns the CSS class of the sign with which a text starts.
pub(crate) fn leading_class(text: &str) -> Option<&'static str> {
    let mark = MARKS.iter().find(|mark| text.starts_with(mark.0))?;
    Some(mark.1)
}

/// Splits text into pieces, each with the sign that follows it.
pub(crate) fn pieces(text: &str) -> Vec<(&str, Option<&'static str>)> {
    let mut pieces = Vec::new();
    let mut rest = text;
    while let Some((position, sign)) = first_sign(rest) {
        pieces.push((&rest[..position], Some(sign)));
        rest = &rest[position + sign.len()..];
    }
    pieces.push((rest, None));
    pieces
}

/// Returns the first sign in a text, with its offset.
fn first_sign(text: &str) -> Option<(usize, &'static str)> {
    // Most texts are single numbers in tables.
    if text.is_ascii() {
        return None;
    }
    MARKS
        .iter()
        .filter_map(|&(sign, ..)| Some((text.find(sign)?, sign)))
        .min()
}

/// Removes the signs from a text.
pub(crate) fn strip_signs(text: &str) -> String {
    let pieces: String = pieces(text).into_iter().map(|(piece, _)| piece).collect();
    pieces.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signs_are_found_between_words() {
        assert_eq!(
            pieces("a ✅b⚠️"),
            [("a ", Some("✅")), ("b", Some("⚠️")), ("", None)]
        );
        assert_eq!(strip_signs("✅ C1: reproduced"), "C1: reproduced");
        assert!(icon("❌").contains("<title>not reproduced</title>"));
    }
}
