//! SOAP (Vyas et al. 2024): Adam in the eigenbases of Shampoo's preconditioners `GGᵀ` and `GᵀG`.

use kit_layers::product::{Matrix, blend_product, multiply};
use kit_race::{Settings, Stop};
use optimisers::{Layer, Oracle};

use super::qr::Householder;
use super::{EPSILON, Schedule, WARM_UP, iterate, matrix_shape, momentum};

/// The decay rate of the second moments and of the preconditioners.
const BETA_2: f32 = 0.95;

/// The steps between two updates of the eigenbases.
const FREQUENCY: u64 = 10;

/// Tensors with a longer side than this are not rotated.
const MAX_ORDER: usize = 10_000;

/// SOAP with its authors' defaults. A convolution is a matrix with one row per output channel.
pub fn soap(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    let schedule = Schedule::new(oracle, settings, WARM_UP);
    let beta = momentum(settings);
    let layers = oracle.layers();
    let mut states: Vec<State> = layers.iter().map(State::new).collect();
    let mut beta_1_power = 1.0;
    let mut beta_2_power = 1.0;

    iterate(
        oracle,
        #[inline(always)]
        |t, x, gradient| {
            // The first gradient only initialises the bases, so that none is rotated by itself.
            if t > 0 {
                beta_1_power *= beta;
                beta_2_power *= f64::from(BETA_2);
            }
            let step = schedule.at(t) * (1.0 - beta_2_power).sqrt() / (1.0 - beta_1_power);

            for (layer, state) in layers.iter().zip(&mut states) {
                let pairs = state
                    .gradient
                    .iter_mut()
                    .zip(&gradient[layer.range.clone()]);
                pairs.for_each(|(single, g)| *single = *g as f32);
                if t > 0 {
                    let pairs = x[layer.range.clone()]
                        .iter_mut()
                        .zip(state.direction(beta as f32));
                    pairs.for_each(|(x, direction)| *x -= step * f64::from(*direction));
                }
                state.update_bases(t);
            }
        },
    )
}

/// The state of one tensor. Both moments are in the rotated coordinates.
struct State {
    gradient: Vec<f32>,
    direction: Vec<f32>,
    first_moment: Vec<f32>,
    second_moment: Vec<f32>,
    /// `None` for a vector, on which SOAP is Adam.
    rotation: Option<Rotation>,
}

impl State {
    fn new(layer: &Layer) -> Self {
        let zeros = || vec![0.0; layer.range.len()];
        let shape = matrix_shape(layer).filter(|(rows, columns)| *rows.max(columns) <= MAX_ORDER);
        Self {
            gradient: zeros(),
            direction: zeros(),
            first_moment: zeros(),
            second_moment: zeros(),
            rotation: shape.map(|(rows, columns)| Rotation {
                left: Side::new(rows),
                right: Side::new(columns),
                buffer: zeros(),
            }),
        }
    }

    /// Takes Adam's step on the rotated gradient, and rotates its direction back.
    #[inline(always)]
    fn direction(&mut self, beta: f32) -> &[f32] {
        self.direction.copy_from_slice(&self.gradient);
        if let Some(rotation) = &mut self.rotation {
            rotation.forward(&mut self.direction);
        }

        let moments = self.first_moment.iter_mut().zip(&mut self.second_moment);
        for ((m, v), g) in moments.zip(&mut self.direction) {
            *m = beta * *m + (1.0 - beta) * *g;
            *v = BETA_2 * *v + (1.0 - BETA_2) * *g * *g;
            *g = *m / (v.sqrt() + EPSILON as f32);
        }

        if let Some(rotation) = &mut self.rotation {
            rotation.back(&mut self.direction);
        }
        &self.direction
    }

    /// Adds the gradient to the preconditioners, and updates the eigenbases when that is due.
    fn update_bases(&mut self, t: u64) {
        let Some(rotation) = &mut self.rotation else {
            return;
        };

        let (rows, columns) = rotation.shape();
        let g = Matrix::new(&self.gradient, rows, columns);
        blend_product(
            BETA_2,
            1.0 - BETA_2,
            g,
            g.t(),
            &mut rotation.left.preconditioner,
        );
        blend_product(
            BETA_2,
            1.0 - BETA_2,
            g.t(),
            g,
            &mut rotation.right.preconditioner,
        );

        if t == 0 {
            rotation.initialise(&self.gradient);
        } else if t.is_multiple_of(FREQUENCY) {
            rotation.back(&mut self.first_moment);
            rotation.left.refine();
            rotation.right.refine();
            rotation.forward(&mut self.first_moment);

            // The second moments only follow the new order of the eigenvectors.
            rotation.buffer.copy_from_slice(&self.second_moment);
            for (row, i) in self
                .second_moment
                .chunks_exact_mut(columns)
                .zip(&rotation.left.ranking)
            {
                for (v, j) in row.iter_mut().zip(&rotation.right.ranking) {
                    *v = rotation.buffer[i * columns + j];
                }
            }
        }
    }
}

/// The eigenbases L and R of a matrix's two sides.
struct Rotation {
    left: Side,
    right: Side,
    buffer: Vec<f32>,
}

impl Rotation {
    /// Replaces M by `LᵀMR`.
    fn forward(&mut self, matrix: &mut [f32]) {
        sandwich(
            self.left.basis().t(),
            matrix,
            self.right.basis(),
            self.shape(),
            &mut self.buffer,
        );
    }

    /// Replaces M by `LMRᵀ`.
    fn back(&mut self, matrix: &mut [f32]) {
        sandwich(
            self.left.basis(),
            matrix,
            self.right.basis().t(),
            self.shape(),
            &mut self.buffer,
        );
    }

    const fn shape(&self) -> (usize, usize) {
        (self.left.order, self.right.order)
    }

    /// Sets the bases to the singular vectors of the first gradient, which diagonalise both preconditioners.
    fn initialise(&mut self, gradient: &[f32]) {
        let entries = gradient.iter().map(|g| f64::from(*g)).collect();
        let svd = kit_spectra::Matrix::new(self.right.order, entries).svd();
        self.left.complete(&svd.left);
        self.right.complete(&svd.right);
    }
}

/// Replaces a matrix of this shape by the product `left` × `matrix` × `right`.
fn sandwich(
    left: Matrix<'_>,
    matrix: &mut [f32],
    right: Matrix<'_>,
    shape: (usize, usize),
    buffer: &mut [f32],
) {
    let (rows, columns) = shape;
    multiply(left, Matrix::new(matrix, rows, columns), buffer);
    multiply(Matrix::new(buffer, rows, columns), right, matrix);
}

/// One preconditioner with its approximate eigenvectors, which are the columns of `basis`.
struct Side {
    order: usize,
    preconditioner: Vec<f32>,
    basis: Vec<f32>,
    product: Vec<f32>,
    eigenvalues: Vec<f32>,
    /// The former positions of the eigenvectors, by decreasing eigenvalue.
    ranking: Vec<usize>,
    qr: Householder,
}

impl Side {
    fn new(order: usize) -> Self {
        Self {
            order,
            preconditioner: vec![0.0; order * order],
            basis: vec![0.0; order * order],
            product: vec![0.0; order * order],
            eigenvalues: vec![0.0; order],
            ranking: (0..order).collect(),
            qr: Householder::new(order),
        }
    }

    fn basis(&self) -> Matrix<'_> {
        Matrix::new(&self.basis, self.order, self.order)
    }

    /// Extends orthonormal vectors, given as rows, to a basis.
    fn complete(&mut self, vectors: &kit_spectra::Matrix) {
        for (j, vector) in vectors.entries.chunks_exact(self.order).enumerate() {
            let column = self.basis.iter_mut().skip(j).step_by(self.order);
            column
                .zip(vector)
                .for_each(|(entry, value)| *entry = *value as f32);
        }
        self.qr.orthonormalise(&mut self.basis);
    }

    /// Sorts the eigenvectors and takes one step of orthogonal iteration.
    fn refine(&mut self) {
        let Self {
            order: n,
            preconditioner,
            basis,
            product,
            eigenvalues,
            ranking,
            qr,
        } = self;
        let n = *n;

        multiply(
            Matrix::new(preconditioner, n, n),
            Matrix::new(basis, n, n),
            product,
        );
        eigenvalues.fill(0.0);
        for (q, p) in basis.chunks_exact(n).zip(product.chunks_exact(n)) {
            eigenvalues
                .iter_mut()
                .zip(q)
                .zip(p)
                .for_each(|((value, q), p)| *value += q * p);
        }

        ranking.sort_unstable_by(|i, j| eigenvalues[*j].total_cmp(&eigenvalues[*i]).then(i.cmp(j)));
        for (q, p) in basis.chunks_exact_mut(n).zip(product.chunks_exact(n)) {
            q.iter_mut().zip(&*ranking).for_each(|(q, j)| *q = p[*j]);
        }
        qr.orthonormalise(basis);
    }
}
