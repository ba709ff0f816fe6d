//! A drawing as a list of marks, and its SVG text.

use std::fmt::{Display, Write as _};

use minijinja::context;

use super::paint;
use crate::templates::{self, xml};
use harness_formats::error::ReportError;

/// The font size of all text. A phone shows a figure of [`WIDTH`] at three quarters of its size, which gives eleven
/// pixels.
pub(crate) const FONT_SIZE: f64 = 15.0;
/// Width of a drawing that can be read on a phone.
pub const WIDTH: f64 = 480.0;
/// Width of a drawing that fills the page of a large screen.
pub const WIDE: f64 = 900.0;
/// The line height.
pub const LINE_HEIGHT: f64 = 20.0;
/// Bold text, or a wide font such as `DejaVu Sans`, exceeds its estimated width by up to this factor.
pub const STRETCH: f64 = 1.1;

/// A drawing under construction.
#[derive(Clone, Debug, Default)]
pub struct Scene {
    /// In pixels.
    pub width: f64,
    /// In pixels.
    pub height: f64,
    /// The title, for screen readers.
    pub title: String,
    /// A longer form of the title.
    pub description: String,
    /// SVG elements, back to front.
    pub marks: String,
}

/// A rectangle in pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Rectangle {
    /// Left edge.
    pub x: f64,
    /// Upper edge.
    pub y: f64,
    /// Extent to the right.
    pub width: f64,
    /// Extent downwards.
    pub height: f64,
}

impl Rectangle {
    /// Returns the position of the right edge.
    pub fn right(&self) -> f64 {
        self.x + self.width
    }

    /// Returns the position of the lower edge.
    pub fn bottom(&self) -> f64 {
        self.y + self.height
    }

    /// Returns the path data of the strip between two horizontal positions.
    pub fn strip(&self, left: f64, right: f64) -> String {
        let (top, bottom) = (self.y, self.bottom());
        line([(left, top), (right, top), (right, bottom), (left, bottom)]) + "Z"
    }
}

/// A line of text.
#[derive(Clone, Debug)]
pub struct Text {
    /// The horizontal position of its anchor.
    pub x: f64,
    /// The vertical position of its baseline.
    pub y: f64,
    /// `start`, `middle` or `end`.
    pub anchor: &'static str,
    /// Whether it is set in bold.
    pub bold: bool,
    /// The text.
    pub words: String,
    /// An exponent after it.
    pub superscript: String,
    /// The link target, for figures embedded in a page; may be empty.
    pub link: String,
}

impl Text {
    /// Creates plain text.
    pub fn new(x: f64, y: f64, anchor: &'static str, words: impl Into<String>) -> Self {
        Self {
            x: round_to_tenth(x),
            y: round_to_tenth(y),
            anchor,
            bold: false,
            words: words.into(),
            superscript: String::new(),
            link: String::new(),
        }
    }
}

/// Rounds to a tenth of a pixel, which is visually exact.
pub(crate) fn round_to_tenth(value: f64) -> f64 {
    libm::round(value * 10.0) / 10.0
}

/// Returns the path data of a polyline through points in pixels.
pub fn line(points: impl IntoIterator<Item = (f64, f64)>) -> String {
    let mut text = String::new();
    for (index, (x, y)) in points.into_iter().enumerate() {
        let command = if index == 0 { 'M' } else { 'L' };
        // Writing to a string cannot fail.
        let _ = write!(text, "{command}{} {}", round_to_tenth(x), round_to_tenth(y));
    }
    text
}

impl Scene {
    /// Adds a path on top, unless its data are empty. `class` names a kind of mark, and perhaps its colour and dashes.
    pub fn path(&mut self, class: impl Display, d: String) {
        self.styled_path(class, "", d);
    }

    /// Like [`Self::path`], with declarations such as `stroke-width:3` that override the classes; they may be empty.
    pub fn styled_path(&mut self, class: impl Display, style: &str, d: String) {
        if !d.is_empty() {
            let class = class.to_string();
            let end = paint::attributes(&class, style) + "/>\n";
            self.marks.extend([
                format!("<path class=\"{class}\" d=\""),
                d,
                "\"".to_owned(),
                end,
            ]);
        }
    }

    /// Adds text on top.
    pub fn text(&mut self, text: Text) {
        let Text {
            x,
            y,
            anchor,
            bold,
            words,
            superscript,
            link,
        } = text;

        // Writing to a string cannot fail.
        if !link.is_empty() {
            let _ = write!(self.marks, "<a href=\"{}\">", xml(&link));
        }
        let _ = write!(self.marks, "<text x=\"{x}\" y=\"{y}\"");
        if anchor != "start" {
            let _ = write!(self.marks, " text-anchor=\"{anchor}\"");
        }
        let weight = if bold { " font-weight=\"bold\"" } else { "" };
        let (base, exponent) = (xml(&words), xml(&superscript));
        if superscript.is_empty() {
            let _ = write!(self.marks, "{weight}>{base}");
        } else {
            // MuPDF aligns each span by itself, so both are placed where they meet.
            let (left, right) = (text_width(&words), 0.8 * text_width(&superscript));
            let x = round_to_tenth(match anchor {
                "start" => x + left,
                "middle" => x + (left - right) / 2.0,
                _ => x - right,
            });
            let _ = write!(
                self.marks,
                "{weight}><tspan x=\"{x}\" text-anchor=\"end\">{base}</tspan>\
                 <tspan x=\"{x}\" dy=\"-5\" text-anchor=\"start\" font-size=\"12\">{exponent}</tspan>"
            );
        }

        let end = if link.is_empty() { "" } else { "</a>" };
        let _ = writeln!(self.marks, "</text>{end}");
    }

    /// Adds lines of text, the first at this baseline.
    pub fn lines(&mut self, x: f64, y: f64, anchor: &'static str, lines: &[String]) {
        for (index, words) in lines.iter().enumerate() {
            self.text(Text::new(x, y + LINE_HEIGHT * index as f64, anchor, words));
        }
    }

    /// Renders the drawing as a stand-alone SVG file.
    pub(crate) fn svg(&self) -> Result<String, ReportError> {
        let values = context! {
            width => self.width.to_string(),
            height => self.height.to_string(),
            title => &self.title,
            description => &self.description,
            marks => &self.marks,
            ink => paint::INK[0],
            page => paint::PAGE[0],
            dark_theme => paint::dark_theme(),
        };
        templates::render("figure.svg", values)
    }
}

/// Estimates the width of a text in pixels for common sans-serif fonts, erring on the wide side.
pub(crate) fn text_width(text: &str) -> f64 {
    add_ems(0.0, text) * FONT_SIZE
}

/// Estimates the width of the widest text; 0 if there is none.
pub fn widest(texts: impl IntoIterator<Item = impl AsRef<str>>) -> f64 {
    texts
        .into_iter()
        .map(|text| text_width(text.as_ref()))
        .fold(0.0, f64::max)
}

/// Adds the width of a text, in multiples of the font size, to `ems`.
fn add_ems(mut ems: f64, text: &str) -> f64 {
    for c in text.chars() {
        ems += match c {
            'i' | 'j' | 'l' | '.' | ',' | ':' | ';' | '\'' | '|' | '!' | ' ' => 0.28,
            'f' | 't' | 'r' | 'I' | '(' | ')' | '[' | ']' | '/' | '-' => 0.34,
            'c' | 'k' | 's' | 'v' | 'x' | 'y' | 'z' => 0.5,
            'm' | 'w' | 'M' | 'W' | '@' | '%' | '…' => 0.9,
            'A'..='Z' => 0.7,
            _ => 0.57,
        };
    }
    ems
}

/// Wraps a text to a width, breaking only between words.
pub fn wrapped(text: &str, width: f64) -> Vec<String> {
    // `size = 1` is one word.
    let mut words: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match words.last_mut() {
            Some(last) if word == "=" || last.ends_with(" =") => last.extend([" ", word]),
            _ => words.push(word.to_owned()),
        }
    }

    let mut lines: Vec<String> = Vec::new();
    let mut ems = 0.0;
    for word in words {
        ems = add_ems(add_ems(ems, " "), &word);
        match lines.last_mut() {
            Some(line) if ems * FONT_SIZE <= width => line.extend([" ", &word]),
            _ => {
                ems = add_ems(0.0, &word);
                lines.push(word);
            }
        }
    }
    lines
}

/// Truncates a text to the words that fit a width, adding an ellipsis.
pub(crate) fn shortened(text: &str, width: f64) -> String {
    let mut lines = wrapped(text, width - text_width("…")).into_iter();
    let first = lines.next().unwrap_or_default();
    if lines.next().is_none() {
        return first;
    }
    let words =
        first.trim_end_matches(|c: char| c.is_whitespace() || matches!(c, ',' | ';' | ':' | '('));
    format!("{words}…")
}

/// Shortens a name in its middle, since variants of a method often differ at the end.
pub fn elided(name: &str, width: f64) -> String {
    let characters: Vec<char> = name.chars().collect();
    let shorter = (1..=characters.len() / 2).rev().map(|kept| {
        let start = &characters[..kept];
        let end = &characters[characters.len() - kept..];
        start.iter().chain(&['…']).chain(end).collect()
    });
    std::iter::once(name.to_owned())
        .chain(shorter)
        .find(|text: &String| text_width(text) <= width)
        .unwrap_or_default()
}
