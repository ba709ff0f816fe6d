//! The parameter tensors of a problem, and their roles.

use std::ops::Range;

use serde::{Deserialize, Serialize};

/// The role of a parameter tensor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum LayerKind {
    /// A table with one row per token.
    Embedding,
    /// The weights of a hidden linear or convolutional layer.
    Matrix,
    /// The weights of the output layer.
    Head,
    /// The scale of a normalisation layer.
    Gain,
    /// Any other vector.
    Bias,
}

/// One parameter tensor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Layer {
    /// A name that is unique within the problem.
    pub name: String,
    /// Its role.
    pub kind: LayerKind,
    /// Its shape; the entries are in row-major order.
    pub shape: Vec<usize>,
    /// Its entries in the flat parameter vector.
    pub range: Range<usize>,
    /// Whether a matrix is inputs × outputs, the transpose of PyTorch's layout.
    pub is_transposed: bool,
}

impl Layer {
    /// Places tensors, given by name, kind and shape, one after another.
    pub fn sequence(
        tensors: impl IntoIterator<Item = (String, LayerKind, Vec<usize>)>,
    ) -> Vec<Self> {
        let mut layers = Vec::new();
        let mut end = 0;
        for (name, kind, shape) in tensors {
            let start = end;
            end += shape.iter().product::<usize>();
            layers.push(Self {
                name,
                kind,
                shape,
                range: start..end,
                is_transposed: false,
            });
        }
        layers
    }

    /// Infers the kinds from the shapes: the last of several matrices is the head, and vectors are biases.
    pub fn from_shapes(shapes: &[Vec<usize>]) -> Vec<Self> {
        let is_matrix = |shape: &Vec<usize>| shape.len() > 1;
        let first = shapes.iter().position(is_matrix);
        let last = shapes.iter().rposition(is_matrix);
        let head = if first == last { None } else { last };

        Self::sequence(shapes.iter().enumerate().map(|(index, shape)| {
            let (name, kind) = match (is_matrix(shape), head == Some(index)) {
                (false, _) => ("bias", LayerKind::Bias),
                (true, false) => ("weight", LayerKind::Matrix),
                (true, true) => ("weight", LayerKind::Head),
            };
            (format!("{name}{index}"), kind, shape.clone())
        }))
    }
}
