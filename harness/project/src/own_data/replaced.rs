//! Describes the dataset that a user's table replaces, which need not be present.

use std::collections::BTreeSet;

use harness_core::Dataset;
use harness_core::dataset::DatasetError;
use harness_scheduler::{Datasets, Meta};

use super::{MIN_FEATURES, MIN_ROWS, holds_features};

/// The usual pixel values of white.
pub(super) const WHITES: [f64; 4] = [1.0, 16.0, 255.0, 65535.0];
/// The number of classes that are allowed if those of an absent dataset are unknown.
const MAX_CLASSES: u32 = 100;

/// The kind of a dataset's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RowKind {
    /// Any number of features, and a label.
    Features,
    /// A fixed number of pixels, and a label.
    Images,
    /// The red, green and blue of one pixel of a photograph, without a label.
    Colours,
    /// A user, an item, a rating and a time, without a label.
    Ratings,
}

impl RowKind {
    /// Returns the kind of a numeric dataset.
    pub(super) fn of(available: &Datasets, name: &str) -> Self {
        match (holds_features(available, name), name) {
            (true, "movielens-100k") => Self::Ratings,
            (true, _) => Self::Features,
            (false, "china" | "flower") => Self::Colours,
            (false, _) => Self::Images,
        }
    }

    pub(super) const fn has_label(self) -> bool {
        matches!(self, Self::Features | Self::Images)
    }

    pub(super) const fn has_pixels(self) -> bool {
        matches!(self, Self::Images | Self::Colours)
    }
}

/// The properties of a dataset that its replacement must share.
pub(super) struct ReplacedDataset {
    pub(super) name: String,
    pub(super) kind: RowKind,
    pub(super) rows: usize,
    /// The number of columns besides the label.
    pub(super) features: usize,
    /// The pixel value of white in its images.
    pub(super) white: f64,
    /// The bits of the distinct labels.
    labels: BTreeSet<u64>,
}

impl ReplacedDataset {
    /// Describes a dataset by its contents or, if it is absent, by what is declared about it.
    pub(super) fn load(available: &Datasets, meta: &Meta, kind: RowKind) -> Result<Self, String> {
        let name = meta.name.as_str();
        match available
            .check_size(name)
            .and_then(|()| available.load(name))
        {
            Ok(dataset) => Ok(Self::of(&dataset, kind)),
            // The range of other images' pixels is known only from their files.
            Err(DatasetError::Absent { .. })
                if !kind.has_pixels() || available.is_idx(name) || name == "mnist-10k" =>
            {
                Ok(Self::absent(meta, kind))
            }
            Err(error) => Err(error.to_string()),
        }
    }

    pub(super) fn of(dataset: &Dataset, kind: RowKind) -> Self {
        let features = dataset.columns - usize::from(kind.has_label());
        let values = (0..dataset.rows).flat_map(|row| &dataset.row(row)[..features]);
        let brightest = values.copied().fold(f64::NEG_INFINITY, f64::max);
        let labels = (0..dataset.rows).map(|row| dataset.label(row).to_bits());
        Self {
            name: dataset.name.clone(),
            kind,
            rows: dataset.rows,
            features,
            white: WHITES
                .into_iter()
                .find(|white| brightest <= *white)
                .unwrap_or(brightest),
            labels: labels.collect(),
        }
    }

    /// Describes an absent dataset so that a table is converted as if it were present.
    fn absent(meta: &Meta, kind: RowKind) -> Self {
        let classes = match meta.name.as_str() {
            "rcv1-sample" => 2,
            "mnist" | "mnist-10k" | "fashion-mnist" => 10,
            _ => MAX_CLASSES,
        };
        Self {
            name: meta.name.clone(),
            kind,
            rows: meta.rows(),
            features: meta.columns() - usize::from(kind.has_label()),
            white: 1.0,
            labels: (0..classes).map(f64::from).map(f64::to_bits).collect(),
        }
    }

    /// Returns the number of classes, or `None` without labels.
    pub(super) fn classes(&self) -> Option<usize> {
        self.kind.has_label().then_some(self.labels.len())
    }

    /// Returns the value of each class: its name if the dataset uses the same labels, otherwise
    /// its index.
    pub(super) fn label_values(&self, names: &[String]) -> Vec<f64> {
        let parsed: Option<Vec<f64>> = names.iter().map(|name| name.parse().ok()).collect();
        let shipped = self.labels.iter().copied().take(names.len());
        match parsed {
            Some(labels) if labels.iter().map(|label| label.to_bits()).eq(shipped) => labels,
            _ => (0..names.len()).map(|index| index as f64).collect(),
        }
    }

    /// Says what is needed if a table of this shape cannot replace it.
    pub(super) fn check_shape(&self, rows: usize, width: usize) -> Result<(), String> {
        let (name, shipped_rows, pixels) = (&self.name, self.rows, self.features);
        if self.kind.has_pixels() && (width != pixels || rows < shipped_rows) {
            let label = if self.kind.has_label() {
                " and a label"
            } else {
                ""
            };
            return Err(format!(
                "`{name}` holds images, so at least {shipped_rows} rows of {pixels} numbers{label} are needed"
            ));
        }

        if rows < MIN_ROWS || width < MIN_FEATURES {
            return Err(format!(
                "at least {MIN_ROWS} rows of {MIN_FEATURES} are needed"
            ));
        }
        Ok(())
    }
}
