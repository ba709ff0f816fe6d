//! Figures: lines with a band over replicates, predictions and bounds dashed, as SVG with real text;
//! and claims as intervals against their criteria, on the scale of their numbers or on a common one.
//!
//! Own layout and a template rather than a plotting library: names, exponents, places between pixels
//! and colours that follow the reader's page are what makes these figures readable.

mod alike;
mod arrange;
mod beside;
mod criterion;
mod draw;
mod forest;
mod layout;
mod plot;
mod range;
mod scale;
mod scene;
mod style;
mod values;

use minijinja::Environment;

use crate::error::ReportError;

pub(crate) use arrange::{axes_label, series_names, value_label};
pub(crate) use forest::{forest, worst_parts};
pub(crate) use plot::{Curve, Panel, Plot, Series};
pub(crate) use range::{horizontal, vertical};
pub(crate) use scale::coordinate;
pub(crate) use scene::{WIDE, WIDTH};
pub(crate) use style::Looks;
pub(crate) use values::values;

/// No figure is larger than this, in bytes.
pub const LARGEST_SVG: usize = 100_000;

/// Whether a file is a drawing of ours, judging by its first line.
pub(crate) fn is_drawing(bytes: &[u8]) -> bool {
    const BEGIN: &[u8] = br#"<svg xmlns="http://www.w3.org/2000/svg" width=""#;
    const FONTS: &[u8] = b"font-family=\"Helvetica, Arial, 'Liberation Sans', sans-serif\"";
    let line = bytes
        .split(|byte| *byte == b'\n')
        .next()
        .unwrap_or_default();
    line.starts_with(BEGIN) && line.windows(FONTS.len()).any(|window| window == FONTS)
}

/// Draws a plot in a width, without points that stand too close to be told apart if there are many.
pub(crate) fn svg(
    templates: &Environment<'_>,
    plot: &Plot,
    width: f64,
) -> Result<String, ReportError> {
    let layout = layout::Layout::new(plot, width);
    // Points closer together than this many pixels are left out until the drawing is small enough.
    let mut distance = 0.5;
    loop {
        let svg = draw::scene(plot, &layout, distance).svg(templates)?;
        if svg.len() < LARGEST_SVG || distance > 100.0 {
            return Ok(svg);
        }
        distance *= 2.0;
    }
}
