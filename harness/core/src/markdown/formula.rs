//! Finds formulas before any Markdown is read in them, and writes them in the two forms that GitHub leaves alone: a
//! `math` fence, or dollar signs around backticks.

use std::ops::Range;

use super::{MASK, Span, Tags, closing_brace, is_escaped, masked, replace, spans};

/// The macros for which GitHub shows an error instead of the formula, and that have no simple equivalent.
const REFUSED: &str = r"\DeclareMathOperator \DeclarePairedDelimiters \Newextarrow \colorbox \definecolor \fcolorbox
    \hphantom \mathchoice \newtagform \phantom \renewtagform \unicode \vphantom";

/// Returns the macros of a formula that GitHub refuses.
pub(crate) fn refused_macros(latex: &str) -> impl Iterator<Item = &'static str> {
    REFUSED
        .split_whitespace()
        .filter(|name| latex.contains(name))
}

/// Returns the range of the formula that the dollar sign at `start` opens, if it opens one.
pub(super) fn starting_at(text: &str, start: usize) -> Option<Range<usize>> {
    let rest = &text[start..];
    let [opening, closing] = [["$$", "$$"], ["$`", "`$"], ["$", "$"]]
        .into_iter()
        .find(|[opening, _]| rest.starts_with(opening))?;
    let rest = &rest[opening.len()..];
    let latex = &rest[..latex_length(rest)?];
    let end = start + opening.len() + latex.len() + closing.len();

    let is_formula = rest[latex.len()..].starts_with(closing)
        && !is_escaped(&text[..start])
        && !latex.trim().is_empty()
        && !latex.contains(['`', MASK])
        && stays_in_block(line_before(text, start), latex, opening == "$$")
        && (opening != "$" || is_intended(&text[..start], latex, &text[end..]));
    is_formula.then_some(start..end)
}

/// Returns the offset of the first dollar sign or backtick outside braces.
fn latex_length(text: &str) -> Option<usize> {
    let mut depth = 0_u32;
    let mut chars = text.char_indices();
    while let Some((offset, c)) = chars.next() {
        match c {
            '\\' => {
                chars.next();
            }
            '{' => depth += 1,
            '}' => depth = depth.checked_sub(1)?,
            '$' | '`' if depth == 0 => return Some(offset),
            _ => {}
        }
    }
    None
}

/// Returns whether a formula ends in the paragraph, list item, heading or table row in which it starts. `before`
/// precedes it on its first line. A `$$` with a line of its own starts a block, which only the next one ends.
fn stays_in_block(before: &str, latex: &str, is_displayed: bool) -> bool {
    let Some((first, others)) = latex.split_once('\n') else {
        return true;
    };
    let words = without_markers(before);
    if is_displayed && words.is_empty() && first.trim().is_empty() {
        return true;
    }

    let is_outside = |line: &str| {
        let unquoted = line.trim_start_matches([' ', '\t', '>']);
        let is_item = without_markers(unquoted).len() < unquoted.len();
        let is_blank = line.ends_with('\n') && unquoted.trim().is_empty();
        is_blank || is_item && line.len() - unquoted.len() < before.len() - words.len()
    };
    !words.starts_with(['#', '|']) && !others.split_inclusive('\n').any(is_outside)
}

/// Returns the part of a line that precedes an offset.
fn line_before(text: &str, offset: usize) -> &str {
    text[..offset].rsplit('\n').next().unwrap_or_default()
}

/// Returns a line without its indentation, and without the markers of its quotations and list items.
fn without_markers(line: &str) -> &str {
    let line = line.trim_start_matches([' ', '\t', '>']);
    let unnumbered = line.trim_start_matches(|c: char| c.is_ascii_digit());
    let item = if unnumbered.len() < line.len() {
        unnumbered.strip_prefix(['.', ')'])
    } else {
        line.strip_prefix(['-', '+', '*'])
    };
    item.filter(|item| item.starts_with([' ', '\t']))
        .map_or(line, without_markers)
}

/// Returns whether single dollar signs enclose a formula. Those of `$5 and $6` touch no formula, and those of `$5-$10`
/// and `$HOME/$USER` touch a word.
fn is_intended(before: &str, latex: &str, after: &str) -> bool {
    let is_word = |c: char| c.is_ascii_alphanumeric();
    if latex.trim() != latex || latex.ends_with('(') {
        false
    } else if latex.starts_with('\\') {
        true
    } else if before.ends_with(is_word) {
        latex.starts_with(['^', '_'])
    } else {
        !after.starts_with(is_word) || takes_suffix(latex)
    }
}

/// Returns whether a formula that a word continues is like those of `$n$th` and `$x_i$s`: one character, or a complete
/// term without spaces that starts with a one-letter variable.
fn takes_suffix(latex: &str) -> bool {
    let mut chars = latex.trim_start_matches('(').chars();
    let has_variable = chars.next().is_some_and(char::is_alphabetic)
        && !chars.next().is_some_and(char::is_alphanumeric);
    let is_complete = latex.ends_with(|c: char| c.is_alphanumeric() || matches!(c, ')' | '}'));
    is_complete && !latex.contains(char::is_whitespace) && (has_variable || latex.len() == 1)
}

/// Takes the formulas out of the layout of a text. One between `$$` that has lines of its own becomes a `math` fence,
/// inside its quotation or list item, and every other one is put on a single line.
pub fn fence_formulas(text: &str) -> String {
    // A line that starts inside an earlier formula has no markers of its own.
    let masked = masked(text, Tags::Text);
    let spans = spans(text).into_iter();
    let formulas = spans.filter(|(span, _)| *span == Span::Formula);
    let edits = formulas.map(|(_, range)| {
        let before = line_before(&masked, range.start);
        let markers = &before[..before.len() - without_markers(before).len()];
        let source = unquoted(&text[range.clone()], markers.matches('>').count());

        let after = text[range.end..].lines().next().unwrap_or_default();
        let is_block = source.starts_with("$$")
            && markers == before
            && after.trim().is_empty()
            && text.trim().contains('\n')
            && can_open_fence(&text[..range.start]);
        if !is_block {
            return (range, on_one_line(&source));
        }

        let indentation = markers.replace(|c: char| !matches!(c, '>' | '\t'), " ");
        let latex = escape_percent(&source[2..source.len() - 2]);
        let lines = latex.lines().map(str::trim).filter(|line| !line.is_empty());
        let lines: Vec<&str> = ["```math"]
            .into_iter()
            .chain(lines)
            .chain(["```"])
            .collect();
        (range, lines.join(&format!("\n{indentation}")))
    });
    replace(text, edits)
}

/// Returns whether a fence would start a block after this text. Too much indentation prevents that.
fn can_open_fence(before: &str) -> bool {
    let mut spans = spans(&format!("{before}```math\n")).into_iter();
    spans.any(|(span, range)| span == Span::FormulaBlock && range.start == before.len())
}

/// Removes the markers of `depth` quotations from each line.
fn unquoted(source: &str, depth: usize) -> String {
    let lines = source.split('\n').map(|line| {
        (0..depth).fold(line, |rest, _| {
            rest.trim_start().strip_prefix('>').unwrap_or(rest)
        })
    });
    lines.collect::<Vec<_>>().join("\n")
}

/// Escapes the percent signs of a single line, in which they come from quoted numbers and start no comment.
fn escape_percent(latex: &str) -> String {
    if latex.contains('\n') {
        return latex.to_owned();
    }
    latex.replace(r"\%", "%").replace('%', r"\%")
}

/// Joins the lines of a formula, without their comments.
fn on_one_line(latex: &str) -> String {
    let latex = escape_percent(latex);
    let lines = latex.split_inclusive('\n').map(|line| {
        let mut signs = line.match_indices('%').map(|(offset, _)| offset);
        let comment = signs.find(|offset| line.ends_with('\n') && !is_escaped(&line[..*offset]));
        line[..comment.unwrap_or(line.len())].trim()
    });
    let lines: Vec<&str> = lines.filter(|line| !line.is_empty()).collect();
    lines.join(" ")
}

/// Returns the source of a span, rewritten for GitHub if it is a formula.
pub fn portable(span: Span, source: &str) -> String {
    match span {
        Span::FormulaBlock => portable_latex(source),
        _ => inline(span, source),
    }
}

/// Like [`portable`], but a fenced formula becomes running text too.
pub fn inline(span: Span, source: &str) -> String {
    let (latex, is_displayed) = match span {
        Span::Formula if source.starts_with("$$") => (&source[2..source.len() - 2], true),
        Span::Formula => (source[1..source.len() - 1].trim_matches('`'), false),
        Span::FormulaBlock => {
            let (_, latex) = source.split_once('\n').unwrap_or_default();
            (latex.trim_end().trim_end_matches(['`', '~']), true)
        }
        _ => return source.to_owned(),
    };
    let style = if is_displayed { r"\displaystyle " } else { "" };
    let mut latex = portable_latex(&on_one_line(latex));
    // The control space `\ ` would escape the backtick.
    if is_escaped(&latex) {
        latex.push(' ');
    }
    format!("$`{style}{latex}`$")
}

/// Replaces `\operatorname`, which GitHub refuses, and separates `<` from what would make it a tag.
pub fn portable_latex(latex: &str) -> String {
    let mut text = String::new();
    for c in latex.chars() {
        if text.ends_with('<') && (c.is_ascii_alphabetic() || matches!(c, '/' | '!' | '?')) {
            text.push(' ');
        }
        text.push(c);
    }

    while let Some((before, after)) = text.split_once(r"\operatorname") {
        let argument = after.trim_start_matches('*').trim_start();
        let Some(end) = closing_brace(argument).filter(|end| argument.is_char_boundary(end + 1))
        else {
            break;
        };
        let (name, rest) = argument.split_at(end + 1);
        let name = name.strip_prefix('{').map_or(name, |name| &name[..end - 1]);
        // Only the starred form has its subscript below it.
        let has_side_script = !after.starts_with('*') && rest.trim_start().starts_with(['_', '^']);
        let placement = if has_side_script { r"\nolimits" } else { "" };
        text = format!(r"{before}\mathop{{\mathrm{{{name}}}}}{placement}{rest}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::markdown::rewrite;

    fn assert_written(cases: &[(&str, &str)]) {
        let written = |text| rewrite(&fence_formulas(text), portable);
        for (text, expected) in cases {
            assert_eq!(written(text), *expected);
            assert_eq!(written(expected), *expected);
        }
    }

    #[test]
    fn formulas_keep_their_meaning_on_github() {
        assert_written(&[
            (r"$\sum_{t<T} 1<2 a<\pi$", r"$`\sum_{t< T} 1<2 a<\pi`$"),
            (
                "```math\n\\operatorname{tr}(H)\n```",
                "```math\n\\mathop{\\mathrm{tr}}(H)\n```",
            ),
            (
                r"$\operatorname{prox}_f$",
                r"$`\mathop{\mathrm{prox}}\nolimits_f`$",
            ),
            (
                r"$$\operatorname*{arg\,min}_x$$",
                r"$`\displaystyle \mathop{\mathrm{arg\,min}}_x`$",
            ),
            (r"$\operatorname E x$", r"$`\mathop{\mathrm{E}} x`$"),
            (r"$x^*$, $\{a\}$$b$", r"$`x^*`$, $`\{a\}`$$`b`$"),
            ("$p = 5 %$", r"$`p = 5 \%`$"),
            (r"`\operatorname{a<b}` $x$", r"`\operatorname{a<b}` $`x`$"),
            (r"$5 ($\alpha$) and $6", r"$5 ($`\alpha`$) and $6"),
        ]);
    }

    #[test]
    fn no_markdown_is_read_in_a_formula() {
        assert_written(&[
            (
                "a\n$$\nb \\\\\n+ c\n\n=\n> d\n$$\ne",
                "a\n```math\nb \\\\\n+ c\n=\n> d\n```\ne",
            ),
            ("$$a\n- b$$", "```math\na\n- b\n```"),
            ("$a\n> b$ $c\n> d$", "$`a > b`$ $`c > d`$"),
            ("a $b\n+ c$ d", "a $`b + c`$ d"),
            ("a $$b % c\n1. d$$.", r"a $`\displaystyle b 1. d`$."),
            (
                "1. $$\n   a\n   - b\n   $$\n2. c",
                "1. ```math\n   a\n   - b\n   ```\n2. c",
            ),
            (
                "> $$\n> a\n> > b\n> $$\n> $c\n> + d$",
                "> ```math\n> a\n> > b\n> ```\n> $`c + d`$",
            ),
            ("a\n    $$b$$\nc", "a\n    $`\\displaystyle b`$\nc"),
        ]);
    }

    #[test]
    fn dollar_signs_of_different_blocks_enclose_nothing() {
        for text in [
            "$5 and $6",
            "a $$\n\nb $$",
            "- a $$\n- b $$",
            "- $5\n- 6$",
            "| $5 |\n|-|\n| 6$ |",
            "`$$` a `$$`",
            "```sh\necho $$\n$$\n```",
            "<https://a.org/$b$>",
        ] {
            assert_written(&[(text, text)]);
        }
    }
}
