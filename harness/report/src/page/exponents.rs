//! Typesets the exponents in a page's prose: `L^−0.5` becomes `L<sup>−0.5</sup>`.

/// Typesets the exponents outside code, formulas, images, tags and link targets.
pub(crate) fn typeset(page: &str) -> String {
    let mut result = String::with_capacity(page.len());
    let mut is_fenced = false;
    for line in page.split_inclusive('\n') {
        is_fenced ^= line.trim_start().starts_with("```");
        if is_fenced || !line.contains('^') || line.starts_with("![") || line.starts_with('<') {
            result.push_str(line);
        } else {
            typeset_line(line, &mut result);
        }
    }
    result
}

fn typeset_line(mut rest: &str, result: &mut String) {
    while let Some(start) = rest.find(['^', '`', '$', '\\', ']']) {
        let (before, from) = rest.split_at(start);
        result.push_str(before);

        let has_base = result.ends_with(|c: char| !c.is_whitespace() && c != '[');
        if has_base && let Some((power, after)) = from.strip_prefix('^').and_then(exponent) {
            result.push_str("<sup>");
            typeset_line(power, result);
            result.push_str("</sup>");
            rest = after;
        } else {
            let (kept, after) = from.split_at(verbatim_length(from));
            result.push_str(kept);
            rest = after;
        }
    }
    result.push_str(rest);
}

/// Returns the length of the code span, formula, escape or link target that starts a text; 1 if there is none.
fn verbatim_length(text: &str) -> usize {
    let closing = match text.as_bytes() {
        [b'`', ..] => &text[..text.len() - text.trim_start_matches('`').len()],
        [b'$', ..] => "$",
        [b']', b'(', ..] => ")",
        [b'\\', next, ..] if next.is_ascii() => return 2,
        _ => return 1,
    };
    let inside = text[closing.len()..].find(closing);
    inside.map_or(1, |length| length + 2 * closing.len())
}

/// Splits off an exponent: a group in brackets, or a signed number or name.
fn exponent(text: &str) -> Option<(&str, &str)> {
    if text.starts_with(['(', '{']) {
        let mut depth = 0;
        let end = text.find(|c| {
            depth += i32::from(matches!(c, '(' | '{')) - i32::from(matches!(c, ')' | '}'));
            depth == 0
        })?;
        return Some((&text[1..end], &text[end + 1..]));
    }

    let unsigned = text.strip_prefix(['−', '-', '+', '±']).unwrap_or(text);
    let after = if unsigned.starts_with(char::is_numeric) {
        unsigned.trim_start_matches(|c: char| c.is_numeric() || matches!(c, '.' | '⁻'))
    } else {
        unsigned.trim_start_matches(char::is_alphabetic)
    };
    // A small number is printed as in 3×10⁻⁴.
    let after = after
        .strip_prefix("×10⁻")
        .map_or(after, |power| power.trim_start_matches(char::is_numeric));
    let length = text[..text.len() - after.len()].trim_end_matches('.').len();
    (after.len() < unsigned.len()).then(|| text.split_at(length))
}

#[cfg(test)]
mod tests {
    use harness_testkit::proptest::prelude::*;
    use harness_testkit::proptest::test_runner::RngSeed;

    use super::typeset;

    #[test]
    fn exponents_are_raised() {
        for (text, expected) in [
            ("as L^−0.59.", "as L<sup>−0.59</sup>."),
            ("d^¼/ε and L^−α,", "d<sup>¼</sup>/ε and L<sup>−α</sup>,"),
            ("(1/ε)^(d/(2η)) x", "(1/ε)<sup>d/(2η)</sup> x"),
            ("t^3×10⁻⁴ and 2^3×", "t<sup>3×10⁻⁴</sup> and 2<sup>3</sup>×"),
            ("`a^b` e^{t^2}", "`a^b` e<sup>t<sup>2</sup></sup>"),
        ] {
            assert_eq!(typeset(text), expected);
        }
    }

    #[test]
    fn other_carets_stay() {
        let page = "```math\nx^2\n```\n![x^2](a)\n<img alt=\"x^2\">\n$x^2$ [a](b^2) [^1] a ^2 a\\^2 a^ a^(2\n";
        assert_eq!(typeset(page), page);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn no_text_is_lost(text in r"[a1−¼.^(){}`$\\\] \n]{0,24}") {
            let plain = |text: &str| text.replace("<sup>", "").replace("</sup>", "").replace(['^', '(', ')', '{', '}'], "");
            prop_assert_eq!(plain(&typeset(&text)), plain(&text));
        }
    }
}
