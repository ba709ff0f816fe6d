//! A [`Cluster`] for documents, whose steps avoid most passes over the parameters.
//!
//! A document has few terms, so a node's residual changes everywhere only when it is the node's turn to
//! add the regulariser. The parameters are exactly those that [`Cluster::step`] computes.

use std::mem::swap;

use harness_cell::Outcome;
use harness_numerics::kernels::{prefetch, vectorised_call};

use crate::fast::cluster::Cluster;
use crate::fast::compressors::{Method, VALUE_BITS, index_bits};
use crate::fast::shortlist::Shortlist;
use crate::problems::gradients::Gradients;
use crate::problems::logistic::SparseLogistic;

/// Nodes that each sample one document per step, without momentum.
pub(crate) struct TextCluster<'a> {
    /// Its delays, received bits and mean residual are not kept up to date.
    cluster: Cluster,
    model: &'a SparseLogistic,
    kept: usize,
    /// One list per node for top-k with short rows and messages. Otherwise there are none, and every
    /// method except dense SGD takes the general cluster's step.
    shortlists: Vec<Shortlist>,
    /// Dense SGD's gradient, or the compressor input without error feedback. It is zero between steps.
    buffer: Vec<f64>,
    rows: Vec<u32>,
    /// The rows of the next step, which are sampled early so that they reach the cache in time.
    next_rows: Vec<u32>,
    selected: Vec<u32>,
    /// The indices at which `buffer` may be non-zero.
    changed: Vec<u32>,
    /// The indices and values of one step's sparse update.
    entries: Vec<(u32, f64)>,
}

impl<'a> TextCluster<'a> {
    /// Takes over a new cluster whose nodes send `kept` entries.
    pub(crate) fn new(cluster: Cluster, model: &'a SparseLogistic, kept: usize) -> Self {
        let dimension = cluster.parameters.len();
        let is_top_k = matches!(cluster.method, Method::TopkEf | Method::TopkNoef);
        // Lists beat a scan of the vector only if rows and messages are small fractions of it.
        let row_length = model.features.entries() / model.labels.len();
        let is_sparse = kept <= dimension / 128 && row_length <= dimension / 32;
        let lists = if is_top_k && is_sparse {
            cluster.nodes.len()
        } else {
            0
        };

        Self {
            cluster,
            model,
            kept,
            shortlists: (0..lists).map(|_| Shortlist::new(kept)).collect(),
            buffer: vec![0.0; dimension],
            rows: Vec::new(),
            next_rows: Vec::new(),
            selected: Vec::new(),
            changed: Vec::new(),
            entries: Vec::new(),
        }
    }

    pub(crate) fn parameters(&self) -> &[f64] {
        &self.cluster.parameters
    }

    pub(crate) const fn steps(&self) -> u64 {
        self.cluster.steps
    }

    pub(crate) fn bits_up(&self) -> f64 {
        self.cluster.bits_up()
    }

    pub(crate) fn outcome(&self) -> Outcome {
        self.cluster.outcome()
    }

    pub(crate) fn step(&mut self, step_size: f64) {
        let is_dense = self.cluster.method == Method::Dense;
        if !is_dense && self.shortlists.is_empty() {
            self.cluster.send(&mut self.model, step_size, None);
            return self.cluster.apply_messages();
        }

        // Sampling runs one step ahead, so the first step samples twice.
        if self.next_rows.is_empty() {
            self.sample_ahead();
        }
        self.sample_ahead();

        self.entries.clear();
        let dimension = self.buffer.len();
        let bits = if is_dense {
            self.dense_step(step_size);
            VALUE_BITS * dimension as u64
        } else {
            self.top_k_step(step_size);
            self.kept as u64 * (VALUE_BITS + index_bits(dimension))
        };

        self.cluster.bits_sent += bits * self.rows.len() as u64;
        self.cluster.steps += 1;
    }

    /// Makes `next_rows` the current rows, and samples and prefetches those of the following step.
    fn sample_ahead(&mut self) {
        swap(&mut self.rows, &mut self.next_rows);
        self.next_rows.clear();
        for node in &mut self.cluster.nodes {
            node.sampler
                .sample_rows(1, self.cluster.draws, &mut self.next_rows);
        }
        for row in &self.next_rows {
            self.model.features.prefetch(*row as usize);
        }
    }

    /// Shrinks all parameters in place, and then overwrites those of the documents' terms.
    fn dense_step(&mut self, step_size: f64) {
        let parameters = &mut self.cluster.parameters[..];
        let gradient = &mut self.buffer[..];
        self.model
            .add_gradient(parameters, &self.rows, step_size, gradient);

        // The strength of the regulariser equals the weight of one row in the loss.
        let decay = step_size * self.model.row_weight();
        let updated =
            move |parameter: f64, gradient: f64| parameter - (gradient + decay * parameter);
        for row in &self.rows {
            let (columns, _) = self.model.features.row(*row as usize);
            let entry = |i: &u32| (*i, updated(parameters[*i as usize], gradient[*i as usize]));
            self.entries.extend(columns.iter().map(entry));
        }

        vectorised_call(
            #[inline(always)]
            || {
                for parameter in &mut *parameters {
                    *parameter = updated(*parameter, 0.0);
                }
            },
        );
        for &(index, value) in &self.entries {
            parameters[index as usize] = value;
            gradient[index as usize] = 0.0;
        }
    }

    /// Adds `step_size` times each node's gradient to its compressor input, moves the input's k largest
    /// entries into a message, and subtracts the mean message from the parameters.
    ///
    /// With error feedback, the input is the node's residual, which carries over to the next step.
    /// Without it, the input is the shared buffer, which each node resets to zero.
    ///
    /// A shortlist holds exactly those entries of the input that reach its threshold, so it must be
    /// told of every change to the input.
    fn top_k_step(&mut self, step_size: f64) {
        let node_count = self.rows.len();
        let parameters = &mut self.cluster.parameters[..];
        let has_feedback = self.cluster.method.corrects_errors();
        let turn = (self.cluster.steps % node_count as u64) as usize;
        let regularisation = self.model.row_weight();
        let decay = step_size * node_count as f64 * regularisation;

        let nodes = self.cluster.nodes.iter_mut().zip(&mut self.shortlists);
        for (node_index, ((node, shortlist), row)) in nodes.zip(&self.rows).enumerate() {
            let input = if has_feedback {
                &mut node.residual[..]
            } else {
                shortlist.clear();
                &mut self.buffer[..]
            };

            // Add the document's gradient.
            let (columns, values) = self.model.features.row(*row as usize);
            for column in columns {
                prefetch(&input[*column as usize..][..1]);
            }
            let factor = step_size * self.model.derivative(*row as usize, parameters);
            for (column, value) in columns.iter().zip(values) {
                let entry = &mut input[*column as usize];
                shortlist.update(*column, *entry, *entry + factor * value);
                *entry += factor * value;
            }

            // One node adds the regulariser's gradient for all.
            if node_index == turn && has_feedback {
                shortlist.add_dense(decay, parameters, input);
            } else if node_index == turn {
                shortlist.add_dense_to_sparse(decay, parameters, columns, input, &mut self.changed);
            }

            // Send the largest entries.
            shortlist.take_largest(input, &mut self.selected);
            for &index in &self.selected {
                let value = input[index as usize];
                self.entries.push((index, value));
                // Subtracting leaves NaN, not 0, in a diverged run, as the general cluster does. The
                // entry returns to the list only if it still reaches the threshold.
                input[index as usize] -= value;
                shortlist.insert(index, input[index as usize]);
            }
            if !has_feedback {
                for index in self.changed.drain(..).chain(columns.iter().copied()) {
                    input[index as usize] = 0.0;
                }
            }
        }

        let weight = 1.0 / node_count as f64;
        for &(index, value) in &self.entries {
            parameters[index as usize] += -weight * value;
        }
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::fast::cluster::Draws;
    use crate::problems::documents::{Csr, text_like};
    use crate::problems::partition::partition_by_label;

    const TERMS: usize = 2000;

    fn corpus() -> SparseLogistic {
        let (features, labels) = text_like(TERMS, 96, 8.0, &mut ChaCha8Rng::seed_from_u64(1));
        SparseLogistic { features, labels }
    }

    /// Returns the corpus with every value set to 1, which creates ties, and with an empty row.
    fn binary_corpus() -> SparseLogistic {
        let (mut model, mut features) = (corpus(), Csr::new(TERMS));
        for row in 0..model.labels.len() {
            let columns = model.features.row(row).0.iter().filter(|_| row > 0);
            let entries: Vec<(u32, f64)> = columns.map(|column| (*column, 1.0)).collect();
            features.push(&entries).expect("sorted");
        }
        model.features = features;
        model
    }

    fn assert_same_bits(model: &SparseLogistic, method: Method, kept: usize, step_size: f64) {
        let new = || {
            let streams = |_: &str, _: &str| Ok(ChaCha8Rng::seed_from_u64(2));
            let (start, partitions) = (vec![0.0; TERMS], partition_by_label(&model.labels, 8));
            let mut cluster =
                Cluster::new(start, &partitions, method, kept, &streams).expect("streams");
            cluster.draws = [Draws::Independent, Draws::Reshuffled][kept % 2];
            cluster
        };
        let (mut expected, mut found) = (new(), TextCluster::new(new(), model, kept));
        let is_top_k = matches!(method, Method::TopkEf | Method::TopkNoef);
        assert_eq!(found.shortlists.len(), if is_top_k { 8 } else { 0 });
        let bits = |x: &f64| if x.is_nan() { u64::MAX } else { x.to_bits() };
        for step in 0..400 {
            expected.step(&mut &*model, step_size);
            found.step(step_size);
            let is_same = found
                .parameters()
                .iter()
                .map(bits)
                .eq(expected.parameters.iter().map(bits));
            assert!(
                is_same,
                "{method:?}, K = {kept}, α = {step_size}, step {step}"
            );
        }
        assert_eq!(bits(&found.bits_up()), bits(&expected.bits_up()));
    }

    /// Rows have about eight terms, so K is both below and above that. The last step size diverges.
    #[test]
    fn steps_have_the_bits_of_the_general_cluster() {
        for model in [corpus(), binary_corpus()] {
            for method in [
                Method::Dense,
                Method::TopkEf,
                Method::TopkNoef,
                Method::RandkEf,
            ] {
                for (kept, step_size) in [(1, 1.0), (4, 4.0), (15, 0.5), (3, 1e30)] {
                    assert_same_bits(&model, method, kept, step_size);
                }
            }
        }
    }
}
