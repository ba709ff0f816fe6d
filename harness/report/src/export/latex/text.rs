//! Plain text as LaTeX source.

use std::fmt::Write as _;

use harness_core::markdown::{self, Span};

/// Superscript characters, and the same on the baseline.
const SUPERSCRIPTS: [&str; 2] = ["⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁽⁾ⁿⁱᵀᵈᵏʲᵗ", "0123456789+−()niTdkjt"];
/// Subscript characters, and the same on the baseline.
const SUBSCRIPTS: [&str; 2] = ["₀₁₂₃₄₅₆₇₈₉₊₋₍₎ₖₙₚᵢⱼₜₘ꜀", "0123456789+−()knpijtmc"];

/// Characters that are set in mathematics mode, each followed by its command.
const MATHEMATICS: &str = "\
    α\\alpha β\\beta γ\\gamma δ\\delta ε\\varepsilon ϵ\\epsilon ζ\\zeta η\\eta θ\\theta ι\\iota κ\\kappa \
    λ\\lambda μ\\mu µ\\mu ν\\nu ξ\\xi οo π\\pi ρ\\rho σ\\sigma ς\\varsigma τ\\tau υ\\upsilon φ\\varphi ϕ\\phi \
    χ\\chi ψ\\psi ω\\omega Γ\\Gamma Δ\\Delta Θ\\Theta Λ\\Lambda Ξ\\Xi Π\\Pi Σ\\Sigma Υ\\Upsilon Φ\\Phi Ψ\\Psi \
    Ω\\Omega −- ±\\pm ×\\times ÷\\div ·\\cdot ∘\\circ ≈\\approx ≠\\neq ≤\\leq ≥\\geq ≪\\ll ≫\\gg ∼\\sim \
    ∝\\propto ∞\\infty ∂\\partial ∇\\nabla √\\surd ∑\\sum ∏\\prod ∫\\int ∮\\oint ∈\\in ∉\\notin ⊂\\subset \
    ⊥\\perp ⊗\\otimes ⊙\\odot ∠\\angle ‖\\Vert ⟨\\langle ⟩\\rangle ⌈\\lceil ⌉\\rceil ⌊\\lfloor ⌋\\rfloor \
    ↑\\uparrow ↓\\downarrow ←\\leftarrow →\\rightarrow ⇒\\Rightarrow ↦\\mapsto ℓ\\ell ℝ\\mathbb{R} ℕ\\mathbb{N} 𝔼\\mathbb{E} \
    ′{}' ″{}'' ‴{}''' °{}^\\circ ½\\frac12 ⅓\\frac13 ⅔\\frac23 ¼\\frac14 ¾\\frac34 ⅛\\frac18 ḡ\\bar{g}";

/// The commands and environments that an author's formula may have, besides those of [`MATHEMATICS`]. Any other one
/// might be undefined, or read a file.
const COMMANDS: &str = "Big Bigg Bigl Bigr Leftrightarrow Pr aligned arg array ast bar big bigcap bigcup bigg bigl \
    bigr binom bmatrix bmod boldsymbol bot cap cases cdots colon cos cup dagger ddot ddots det dfrac dim displaystyle \
    div dot dots emptyset equiv exists exp forall frac gathered ge gets gtrsim hat iff implies inf lVert land ldots le \
    left leftrightarrow lesssim lg lim liminf limits limsup ln log lor lvert mathbb mathbf mathcal mathfrak mathit \
    mathop mathrm mathsf mathtt matrix max mid middle min mp ne neg nolimits not oplus overbrace overline overset \
    parallel pmatrix prec preceq prime qquad quad rVert right rvert setminus simeq sin sqrt stackrel star subseteq \
    substack succ succeq sup supset supseteq tan tanh text textbf textit textrm textstyle tfrac tilde to top \
    triangleq underbrace underline underset varnothing varrho vartheta vdots vec vee vert wedge widehat widetilde";

/// Letters below U+017F that the T1 font encoding lacks.
const MISSING_LETTERS: &str = "ĦħĸĿŀŉŦŧ";

/// Escapes plain text. A character that pdfLaTeX cannot set appears as its code point, `[U+4E2D]`.
pub fn escape(text: &str) -> String {
    let mut source = String::new();
    let mut characters = text.chars().peekable();
    while let Some(c) = characters.next() {
        let scripts = [(SUPERSCRIPTS, "super"), (SUBSCRIPTS, "sub")];
        if let Some(([shifted, plain], kind)) =
            scripts.iter().find(|([shifted, _], _)| shifted.contains(c))
        {
            let mut run = String::from(c);
            while let Some(next) = characters.next_if(|next| shifted.contains(*next)) {
                run.push(next);
            }
            let lowered = to_baseline(&run, shifted, plain);
            let _ = write!(source, "\\text{kind}script{{{lowered}}}");
        } else if let Some(accent) = characters.peek().copied().and_then(accent) {
            characters.next();
            let base = character(c);
            let _ = write!(source, "\\ensuremath{{\\{accent}{{\\mbox{{{base}}}}}}}");
        } else if c == ' ' && characters.peek() == Some(&'%') {
            source.push('~');
        } else {
            source.push_str(&character(c));
            // Prevent ligatures: `--size` must not become a dash.
            if matches!(c, '-' | ',' | '\'') && characters.peek() == Some(&c) {
                source.push_str("{}");
            }
        }
    }
    source
}

/// Replaces the `shifted` characters of a text by the `plain` ones at the same positions, and escapes those.
fn to_baseline(text: &str, shifted: &str, plain: &str) -> String {
    text.chars()
        .filter_map(|c| shifted.chars().position(|other| other == c))
        .filter_map(|index| plain.chars().nth(index))
        .map(character)
        .collect()
}

/// Marks the formulas of an author's text for [`escape_with_code_spans`], to which other dollar signs are text.
pub(super) fn with_formulas(text: &str) -> String {
    markdown::rewrite(&markdown::fence_formulas(text), markdown::inline)
}

/// Escapes text from a manifest. Code spans are set in typewriter type, and those between dollar signs as formulas.
pub fn escape_with_code_spans(text: &str) -> String {
    let mut source = String::new();
    let mut done = 0;
    for (span, range) in markdown::spans(text) {
        let marked = text[range.clone()].strip_prefix("$`");
        if span == Span::Formula
            && let Some(latex) = marked.and_then(|rest| rest.strip_suffix("`$"))
        {
            source.extend([escape_words(&text[done..range.start]), formula(latex)]);
            done = range.end;
        }
    }
    source + &escape_words(&text[done..])
}

/// Typesets a formula, or shows its source if it has an unknown command.
fn formula(latex: &str) -> String {
    let is_known = |name: &str| {
        let mut symbols = MATHEMATICS.split(' ').filter_map(|it| it.split_once('\\'));
        COMMANDS.split(' ').any(|known| known == name) || symbols.any(|(_, known)| known == name)
    };
    let commands = latex.replace(r"\\", " ");
    let commands = commands.replace(r"\begin{", r"\").replace(r"\end{", r"\");
    let is_valid = commands.split('\\').skip(1).all(|rest| {
        let name = rest.split(|c: char| !c.is_ascii_alphabetic()).next();
        rest.starts_with([' ', ',', ';', ':', '!', '{', '}', '|', '%', '_', '$', '&'])
            || name.is_some_and(is_known)
    });
    let has_loose_rows =
        (latex.contains('&') || latex.contains(r"\\")) && !latex.contains(r"\begin");
    // TeX reads `^^5c` as a backslash.
    if !is_valid || has_loose_rows || latex.contains("^^") || latex.contains('#') {
        return format!("\\texttt{{{}}}", escape(latex));
    }

    let characters = latex.chars().map(|c| match c {
        _ if c.is_ascii() => c.to_string(),
        _ => format!("\\text{{{}}}", escape(&c.to_string())),
    });
    format!("{{${}$}}", characters.collect::<String>())
}

fn escape_words(text: &str) -> String {
    let pieces: Vec<&str> = text.split('`').collect();
    if pieces.len().is_multiple_of(2) {
        return escape(text);
    }
    let pieces = pieces
        .iter()
        .enumerate()
        .map(|(index, piece)| match index % 2 {
            0 => escape(piece),
            _ => format!("\\texttt{{{}}}", escape(piece)),
        });
    pieces.collect()
}

/// Returns the command for a combining accent.
fn accent(c: char) -> Option<&'static str> {
    match c {
        '\u{302}' => Some("hat"),
        '\u{303}' => Some("tilde"),
        '\u{304}' => Some("bar"),
        '\u{307}' => Some("dot"),
        _ => None,
    }
}

fn character(c: char) -> String {
    let name = match c {
        '#' | '$' | '%' | '&' | '_' | '{' | '}' => return format!("\\{c}"),
        '\\' => "backslash",
        '^' => "asciicircum",
        '~' => "asciitilde",
        '`' => "asciigrave",
        '<' => "less",
        '>' => "greater",
        '|' => "bar",
        '"' => "quotedbl",
        '\u{a0}' | '\u{202f}' => return "~".to_owned(),
        _ if c.is_whitespace() || c.is_control() => return " ".to_owned(),
        _ if c.is_ascii() || "§–—‘’“”…".contains(c) => return c.to_string(),
        'À'..='ž' if c.is_alphabetic() && !MISSING_LETTERS.contains(c) => return c.to_string(),
        _ => {
            let mut commands = MATHEMATICS.split(' ');
            return match commands.find_map(|entry| entry.strip_prefix(c)) {
                Some(command) => format!("\\ensuremath{{{command}}}"),
                None => format!("{{[U+{:04X}]}}", u32::from(c)),
            };
        }
    };
    format!("\\text{name}{{}}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_and_special_characters_stay_text() {
        assert_eq!(
            escape("\\input{x} 5% a_b & $#^~\n\n--size"),
            r"\textbackslash{}input\{x\} 5\% a\_b \& \$\#\textasciicircum{}\textasciitilde{}  -{}-size"
        );
        assert_eq!(escape_with_code_spans("use `a_b`"), r"use \texttt{a\_b}");
        assert_eq!(escape_with_code_spans("one `"), r"one \textasciigrave{}");
    }

    #[test]
    fn an_authors_formulas_are_typeset() {
        for (text, expected) in [
            (r"$5 and $6: $\|x^*\|$", r"\$5 and \$6: {$\|x^*\|$}"),
            (
                "a\n$$\n\\begin{aligned}\nb &= c \\\\\n+ η\n\\end{aligned}\n$$\nd",
                r"a {$\displaystyle \begin{aligned} b &= c \\ + \text{\ensuremath{\eta}} \end{aligned}$} d",
            ),
            (r"$\input{a}$", r"\texttt{\textbackslash{}input\{a\}}"),
            (
                r"$\begin{input}$",
                r"\texttt{\textbackslash{}begin\{input\}}",
            ),
        ] {
            assert_eq!(escape_with_code_spans(&with_formulas(text)), expected);
        }
        assert_eq!(escape_with_code_spans("$a$"), r"\$a\$");
    }

    #[test]
    fn mathematics_is_translated_and_other_scripts_are_named() {
        assert_eq!(
            escape("2×10⁻⁷ x₀ θ\u{302} é中"),
            "2\\ensuremath{\\times}10\\textsuperscript{\\ensuremath{-}7} x\\textsubscript{0} \
             \\ensuremath{\\hat{\\mbox{\\ensuremath{\\theta}}}} é{[U+4E2D]}"
        );
        for [raised, lowered] in [SUPERSCRIPTS, SUBSCRIPTS] {
            assert_eq!(raised.chars().count(), lowered.chars().count());
        }
    }
}
