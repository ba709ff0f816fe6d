//! SVG figures with selectable text: line plots with bands over replicates and dashed predictions and bounds, and
//! plots of claims' confidence intervals against their criteria.
//!
//! The layout is our own instead of a plotting library's, because readable figures need end labels, exponents,
//! sub-pixel positions and colours that follow the page's theme.

mod arrange;
mod criterion;
mod default_scale;
mod draw;
mod end_labels;
mod explosions;
mod forest;
mod history;
mod layout;
mod omitted;
mod paint;
mod plot;
mod published;
mod range;
mod scale;
mod scene;
mod simplify;
mod spacing;
mod style;
mod sweep;
mod values;

use harness_formats::error::ReportError;

pub(crate) use arrange::{axes_label, label_in};
pub use arrange::{series_names, value_label};
pub(crate) use forest::{forest, leading_parts};
pub use history::history_chart;
pub(crate) use omitted::thinning;
pub use paint::chart_looks;
pub use plot::{Curve, Panel, Plot, Series};
pub(crate) use plot::{MAX_PUBLISHED_MARKERS, PUBLISHED, Weight};
pub use range::{Range, extent, padded};
pub(crate) use range::{horizontal, vertical};
pub use scale::{Label, Scale, Tick, coordinate};
pub use scene::{
    LINE_HEIGHT, Rectangle, STRETCH, Scene, Text, WIDE, WIDTH, elided, line, widest, wrapped,
};
pub use style::{Styles, disc, pointer};
pub(crate) use values::values;

/// The maximum size of a figure in bytes.
pub const LARGEST_SVG: usize = 100_000;

/// Returns whether a file's first line identifies it as one of our figures.
pub(crate) fn is_drawing(bytes: &[u8]) -> bool {
    const BEGIN: &[u8] = br#"<svg xmlns="http://www.w3.org/2000/svg" width=""#;
    const FONTS: &[u8] = b"font-family=\"Helvetica, Arial, 'Liberation Sans', sans-serif\"";
    let line = bytes
        .split(|byte| *byte == b'\n')
        .next()
        .unwrap_or_default();
    line.starts_with(BEGIN) && line.windows(FONTS.len()).any(|window| window == FONTS)
}

/// Renders a plot at this width. If the file would be too large, its curves are thinned, and it says so.
pub(crate) fn svg(plot: &Plot, width: f64) -> Result<String, ReportError> {
    let layout = layout::Layout::new(plot, width);

    // The width in pixels within which only extreme points are kept, raised until the file is small enough.
    let mut distance = 0.0;
    loop {
        let svg = draw::scene(plot, &layout, distance).svg()?;
        if svg.len() < LARGEST_SVG || distance > 100.0 {
            return Ok(svg);
        }
        distance = (2.0 * distance).max(0.5);
    }
}
