//! Renders formulas as `MathML`, which browsers typeset natively, with an embedded maths font.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use harness_core::markdown::portable_latex;
use pulldown_latex::config::DisplayMode;
use pulldown_latex::{Parser, RenderConfig, Storage, push_mathml};

use crate::code;
use crate::html::escaped;

/// Latin Modern Math 1.959, under the GUST Font License.
const FONT: &[u8] = include_bytes!("../assets/latinmodern-math.woff2");

/// The operators of formulas in running text.
const OPERATORS: [&str; 13] = [
    "=", "≈", "∝", "<", ">", "≤", "≥", "←", "+", "−", "×", "·", "÷",
];

/// The symbols that follow a slash in formulas.
const DENOMINATORS: &str = "√‖αβγδεημσ";

/// Replaces the spaces around operators and before `%` with non-breaking ones, and keeps fractions together.
pub(crate) fn unbreakable(text: &str) -> String {
    // Most texts are single numbers in tables.
    if !text.contains([' ', '/']) {
        return text.to_owned();
    }

    let mut text = text.replace(" %", "\u{a0}%");
    // Browsers break after a slash that is followed by a symbol, unless a word joiner is between them.
    if text.contains('/') {
        for symbol in DENOMINATORS.chars() {
            text = text.replace(&format!("/{symbol}"), &format!("/\u{2060}{symbol}"));
        }
    }

    for operator in OPERATORS {
        if text.contains(operator) {
            text = text.replace(&format!(" {operator} "), &format!("\u{a0}{operator}\u{a0}"));
        }
    }
    text
}

/// Renders a display formula. Invalid LaTeX is shown as source.
pub(crate) fn typeset(latex: &str) -> String {
    // Browsers do not wrap a formula, so each equation of a list is one of its own.
    let display = |latex| mathml(latex, DisplayMode::Block);
    let equations: Option<Vec<String>> = latex.split(r"\qquad").map(display).collect();
    match equations.map(|all| all.concat()).or_else(|| display(latex)) {
        // Without scripts, a formula wider than the screen scrolls, also by keyboard.
        Some(mathml) => format!(
            "<div class=\"formula\" role=\"group\" aria-label=\"Formula\" tabindex=\"0\">{mathml}</div>\n"
        ),
        None => code::block("latex", latex),
    }
}

/// Renders a formula between dollar signs, with or without backticks. Invalid LaTeX is shown as source.
pub(crate) fn in_text(latex: &str, is_displayed: bool) -> String {
    let latex = latex.trim_matches('`');
    let html = match latex.strip_prefix(r"\displaystyle ") {
        _ if is_displayed => mathml(latex, DisplayMode::Block),
        // The renderer would put the style on every element, where `fix_mathml` does not expect it.
        Some(latex) => mathml(latex, DisplayMode::Block)
            .map(|html| html.replacen("display=\"block\"", "displaystyle=\"true\"", 1)),
        None => mathml(latex, DisplayMode::Inline),
    };
    html.unwrap_or_else(|| format!("<code>{}</code>", escaped(latex)))
}

fn mathml(latex: &str, display_mode: DisplayMode) -> Option<String> {
    // The renderer copies an operator's name unescaped, so no `<` in it may start a tag.
    let latex = portable_latex(latex);
    let storage = Storage::new();
    let events: Result<Vec<_>, _> = Parser::new(&latex, &storage).collect();

    let config = RenderConfig {
        display_mode,
        ..RenderConfig::default()
    };
    let mut mathml = String::new();
    let events = events.ok()?.into_iter().map(Ok::<_, std::fmt::Error>);
    push_mathml(&mut mathml, events, config).ok()?;
    Some(fix_brackets(&fix_mathml(&fix_operators(&mathml))))
}

/// Repairs `\mathop{\mathrm{arg\,min}}`, whose argument pulldown-latex 0.8 prints as source.
fn fix_operators(mathml: &str) -> String {
    let mut parts = mathml.split(r"<mi>\mathrm{");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |mathml, part| {
        let (name, rest) = part.split_once("</mi>").unwrap_or((part, ""));
        let name = name.replacen('}', "", 1).replace(r"\,", "\u{2009}");
        format!("{mathml}<mi mathvariant=\"normal\">{name}</mi>{rest}")
    })
}

/// Works around bugs in pulldown-latex 0.8. It escapes its own fixed spaces, does not escape `<`, and puts the
/// space before an operator inside the element that holds the operator and its limits.
fn fix_mathml(mathml: &str) -> String {
    const SPACE: &str = "<mspace width=\"0.1667em\" />";

    let limits = ["munder", "munderover", "mover", "msub", "msup", "msubsup"];
    let mathml = mathml
        .replace("&amp;nbsp;", "&nbsp;")
        .replace("><</", ">&lt;</");
    limits.into_iter().fold(mathml, |mathml, tag| {
        mathml.replace(&format!("<{tag}>{SPACE}"), &format!("{SPACE}<{tag}>"))
    })
}

/// Keeps the height of a bracket such as `\Bigr)` that has an exponent. Chromium shrinks it unless an empty
/// identifier shares its place.
fn fix_brackets(mathml: &str) -> String {
    const BRACKET: &str = "<mo symmetric=\"true\"";

    let mut mathml = mathml.to_owned();
    for tag in ["<msub>", "<msup>", "<msubsup>"] {
        while let Some(start) = mathml.find(&format!("{tag}{BRACKET}"))
            && let Some(length) = mathml[start..].find("</mo>")
        {
            mathml.insert_str(start + length + "</mo>".len(), "<mi></mi></mrow>");
            mathml.insert_str(start + tag.len(), "<mrow>");
        }
    }
    mathml
}

/// Returns a style sheet with the font embedded, because some browsers load no font files for a local page.
pub(crate) fn style_sheet() -> Vec<u8> {
    let font = STANDARD.encode(FONT);
    format!(
        "@font-face {{ font-family: \"Latin Modern Math\"; src: url(data:font/woff2;base64,{font}); }}\n"
    )
    .into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_break_only_between_equations() {
        let text = unbreakable("set a = b + 1 to 5 % or so");
        assert_eq!(text.replace('\u{a0}', "~"), "set a~=~b~+~1 to 5~% or so");
        assert_eq!(unbreakable("1/√t a/b"), "1/\u{2060}√t a/b");
        assert_eq!(typeset(r"a = 1, \qquad b = 2").matches("<math").count(), 2);
        assert_eq!(typeset(r"\frac{a \qquad b}{c}").matches("<math").count(), 1);
    }

    #[test]
    fn formulas_are_mathml_or_stay_as_written() {
        let html = typeset(r"\frac{1}{T}\sum_{t<T} x_t \le \|y\|");
        assert!(html.contains("<mfrac>") && html.contains("&lt;"), "{html}");
        let html = typeset(r"\prod_k\; \max_{s} a,\ b");
        assert!(html.contains("<munder><mi>max</mi>"), "{html}");
        assert!(!html.contains("&amp;"), "{html}");
        let html = typeset(r"\operatorname*{arg\,min}_x f");
        assert!(
            html.contains("<munder><mi mathvariant=\"normal\">arg\u{2009}min</mi>"),
            "{html}"
        );
        let html = typeset(r"\Bigl(a\Bigr)^2");
        assert!(
            html.contains(")</mo><mi></mi></mrow><mn>2</mn></msup>"),
            "{html}"
        );
        let html = typeset(r"\frac{a<b");
        assert!(
            html.starts_with("<pre") && html.contains("a&lt;b"),
            "{html}"
        );
    }
}
