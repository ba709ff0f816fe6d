//! Generated stand-ins for a user's data, in the shapes that `--data` accepts.

use std::collections::BTreeSet;

use harness_core::Dataset;
use harness_scheduler::{Datasets, Format};

use crate::conformance::{dataset, datasets_folder};

/// A generated table, and a copy that differs in its last rows only.
#[derive(Debug)]
pub(crate) struct Generated {
    pub(crate) description: String,
    pub(crate) table: Dataset,
    pub(crate) changed: Dataset,
}

/// Returns tables that can replace a dataset. The first is an easy one, which every experiment should
/// accept.
pub(crate) fn replacements(name: &str) -> Vec<Generated> {
    shapes(name)
        .into_iter()
        .map(|shape| Generated {
            description: shape.describe(),
            table: shape.generate(name, false),
            changed: shape.generate(name, true),
        })
        .collect()
}

/// Returns the shapes of the tables that replace a dataset.
fn shapes(name: &str) -> Vec<Shape> {
    let library = Datasets::new(datasets_folder());
    let meta = library.meta(name).expect("the manifest names a dataset");
    let rows = meta.rows();
    let width = meta.columns() - 1;
    let classes = if meta.optional {
        10
    } else {
        count_classes(&dataset(name))
    };
    // Odd, so that no batch size or node count divides it.
    let more = (rows + rows / 4) | 1;

    match meta.files[0].format {
        Format::Documents | Format::Texts => vec![Shape::Texts(61, 5), Shape::Texts(10, 2)],
        Format::Csv | Format::Table if !library.is_idx(name) => vec![
            Shape::Numbers(more, 7, classes, 1e4, 0.2),
            Shape::Numbers(8, 2, 2, 1e-3, 0.2),
            Shape::Numbers(13, 40, classes, 1.0, 0.2),
            Shape::Numbers(101, 3, 2, 1.0, 4.0),
        ],
        _ if width == 2 => vec![Shape::Photograph(rows), Shape::Photograph(more)],
        // Experiments read all images of these, so a small table shows as much as a large one.
        _ if library.is_idx(name) => vec![Shape::Images(1401, width, classes, 1.0)],
        // Optional image datasets are large: one table must do.
        _ if meta.optional => vec![Shape::Images(more, width, classes, 1.0)],
        _ => [classes, 3, 2]
            .map(|classes| Shape::Images(more, width, classes, 16.0))
            .to_vec(),
    }
}

fn count_classes(data: &Dataset) -> usize {
    let labels: BTreeSet<u64> = (0..data.rows)
        .map(|row| data.label(row).to_bits())
        .collect();
    labels.len()
}

#[derive(Clone, Copy, Debug)]
enum Shape {
    /// Rows, features, classes, scale and noise. With little noise, class 0 is linearly separable.
    Numbers(usize, usize, usize, f64, f64),
    /// Rows, pixels, classes and the value of white.
    Images(usize, usize, usize, f64),
    /// Pixels, each a row of red, green and blue.
    Photograph(usize),
    /// Documents and classes, as word counts.
    Texts(usize, usize),
}

/// Returns a pseudo-random number in [0, 1) that depends on its arguments only (`SplitMix64`).
fn noise(row: usize, column: usize) -> f64 {
    let mut bits = ((row as u64) << 20 | column as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    ((bits ^ (bits >> 31)) >> 11) as f64 / (1_u64 << 53) as f64
}

impl Shape {
    fn describe(self) -> String {
        match self {
            Self::Numbers(rows, width, classes, scale, _) => {
                format!("{rows} rows of {width} numbers at scale {scale} in {classes} classes")
            }
            Self::Images(rows, _, classes, _) => format!("{rows} images in {classes} classes"),
            Self::Photograph(rows) => format!("a photograph of {rows} pixels"),
            Self::Texts(count, classes) => format!("{count} texts in {classes} classes"),
        }
    }

    fn generate(self, name: &str, is_changed: bool) -> Dataset {
        let mut values = Vec::new();
        let (Self::Numbers(rows, ..)
        | Self::Images(rows, ..)
        | Self::Photograph(rows)
        | Self::Texts(rows, _)) = self;
        for row in 0..rows {
            self.push_row(row, is_changed, &mut values);
        }

        let columns = match self {
            Self::Numbers(_, width, ..) | Self::Images(_, width, ..) => width + 1,
            Self::Photograph(_) => 3,
            Self::Texts(..) => 4,
        };
        Dataset {
            name: name.to_owned(),
            rows: values.len() / columns,
            columns,
            values,
        }
    }

    /// Appends a row. Numbers and texts change in their labels only, since a changed feature would reach
    /// every other row through standardisation and hide that its own row is ignored.
    fn push_row(self, row: usize, is_changed: bool, values: &mut Vec<f64>) {
        match self {
            Self::Numbers(rows, width, classes, scale, spread) => {
                let is_last = row >= rows - (rows / 10).max(1);
                // Column 1 marks the last rows, which keeps them separable with either label.
                let class = if is_last { 0 } else { row % classes };

                values.extend((0..width).map(|column| {
                    let signal = match column {
                        0 => 2.0 * f64::from(class == 0),
                        1 => 4.0 * f64::from(is_last),
                        _ => 0.0,
                    };
                    scale * (3.0 + signal + spread * noise(row, column))
                }));
                values.push((class + usize::from(is_last && is_changed)) as f64);
            }
            Self::Images(rows, width, classes, white) => {
                let class = row % classes;
                // The last images change to a second style of their class.
                let style = class + classes * usize::from(is_changed && row >= rows - rows / 5);
                let start = values.len();
                values.extend((0..width).map(|pixel| {
                    let pattern = f64::from(noise(style, pixel + width) < 0.3);
                    (10.0 * pattern + 7.0 * noise(row, pixel)).floor() / 16.0 * white
                }));

                // Real tables have blank images, and pixels that repeat one another.
                if class == 2 && row.is_multiple_of(7) {
                    values[start..].fill(0.0);
                }
                if classes == 3 {
                    values[start + 1] = values[start];
                }
                values.push(class as f64);
            }
            Self::Photograph(rows) => {
                let shift = 100 * usize::from(is_changed && row >= rows - rows / 5);
                values.extend((0..3).map(|colour| {
                    let ramp = row % 640 / 8 + row / 640 % 50 + shift;
                    ramp as f64 + (20.0 * noise(row, colour)).floor()
                }));
            }
            Self::Texts(count, classes) => {
                let is_last = row + 1 == count;
                let class = if is_last {
                    usize::from(is_changed)
                } else {
                    row % classes
                };

                for term in (0..40).filter(|term| noise(row, *term) < 0.3 || *term == row % classes)
                {
                    let repeats = 1.0 + (3.0 * noise(row, term + 40)).floor();
                    values.extend([row as f64, term as f64, repeats, class as f64]);
                }
            }
        }
    }
}
