//! Documents as sparse rows: generated, real, or read from a LIBSVM file.

use std::collections::BTreeMap;

use harness_cell::Dataset;
use harness_cell::user_file;
use harness_numerics::statistics::median;
use harness_numerics::{elementary, kernels, random};
use kit_files::axis::sparse_rows;
use kit_files::sparse::SparseRows;
use rand_chacha::ChaCha8Rng;

use crate::problems::gaussian_vector;
use crate::problems::gradients::scale;

/// A matrix in compressed sparse row (CSR) format. Column indices increase within a row.
#[derive(Clone, Debug, PartialEq)]
pub struct Csr {
    /// The number of columns.
    pub columns: usize,
    starts: Vec<usize>,
    indices: Vec<u32>,
    values: Vec<f64>,
}

impl Csr {
    /// Creates a matrix without rows.
    pub fn new(columns: usize) -> Self {
        Self {
            columns,
            starts: vec![0],
            indices: Vec::new(),
            values: Vec::new(),
        }
    }

    /// Appends a row of (column, value) pairs.
    ///
    /// # Errors
    /// If the columns do not increase or are out of range. The message counts them from 1.
    pub fn push(&mut self, row: &[(u32, f64)]) -> Result<(), String> {
        for pair in row.windows(2) {
            if pair[1].0 <= pair[0].0 {
                let index = pair[1].0 + 1;
                let problem = "is out of order; indices must be strictly increasing";
                return Err(format!("index {index} {problem}"));
            }
        }
        if let Some((column, _)) = row.last()
            && *column as usize >= self.columns
        {
            return Err(format!(
                "index {} is too large; allowed: 1 to {}",
                column + 1,
                self.columns
            ));
        }

        self.indices.extend(row.iter().map(|(column, _)| *column));
        self.values.extend(row.iter().map(|(_, value)| *value));
        self.starts.push(self.indices.len());
        Ok(())
    }

    /// Returns the number of rows.
    pub const fn rows(&self) -> usize {
        self.starts.len() - 1
    }

    /// Returns the number of stored entries.
    pub const fn entries(&self) -> usize {
        self.values.len()
    }

    /// Returns the column indices and values of one row.
    pub fn row(&self, row: usize) -> (&[u32], &[f64]) {
        let range = self.starts[row]..self.starts[row + 1];
        (&self.indices[range.clone()], &self.values[range])
    }

    /// Starts loading one row into the cache.
    pub(crate) fn prefetch(&self, row: usize) {
        let (columns, values) = self.row(row);
        kernels::prefetch(columns);
        kernels::prefetch(values);
    }

    /// Returns aᵀx for one row a. It uses four interleaved sums, which are added pairwise.
    pub fn dot(&self, row: usize, x: &[f64]) -> f64 {
        let (columns, values) = self.row(row);
        let (column_blocks, columns) = columns.as_chunks::<4>();
        let (value_blocks, values) = values.as_chunks::<4>();
        let mut sums = [0.0; 4];
        for (columns, values) in column_blocks.iter().zip(value_blocks) {
            for lane in 0..4 {
                sums[lane] += values[lane] * x[columns[lane] as usize];
            }
        }
        for (sum, (column, value)) in sums.iter_mut().zip(columns.iter().zip(values)) {
            *sum += value * x[*column as usize];
        }
        (sums[0] + sums[1]) + (sums[2] + sums[3])
    }

    /// Adds `factor` times one row to `out`.
    pub fn add_row(&self, row: usize, factor: f64, out: &mut [f64]) {
        let (columns, values) = self.row(row);
        for (column, value) in columns.iter().zip(values) {
            out[*column as usize] += factor * value;
        }
    }

    /// Removes the columns that have no entry. The others keep their order.
    pub(crate) fn without_empty_columns(mut self) -> Self {
        let mut used = self.indices.clone();
        used.sort_unstable();
        used.dedup();
        for index in &mut self.indices {
            *index = used.partition_point(|column| column < index) as u32;
        }
        self.columns = used.len();
        self
    }

    /// Scales every non-zero row to unit length.
    pub fn normalise_rows(&mut self) {
        for range in self.starts.windows(2) {
            let values = &mut self.values[range[0]..range[1]];
            let length = kernels::norm(values);
            if length > 0.0 {
                scale(1.0 / length, values);
            }
        }
    }
}

/// Reads a two-class LIBSVM file and maps its labels to −1 and +1. If that changes them, prints the
/// mapping once.
///
/// # Errors
/// If a line is malformed, an index exceeds `columns`, or there are not exactly two classes.
pub fn read(path: &str, columns: usize) -> Result<(Csr, Vec<f64>), String> {
    let rows = sparse_rows(path)?;
    let features = features(&rows, columns)?;

    let [low, high] = classes(&rows.labels)?;
    if [low, high].map(f64::to_bits) != [-1.0, 1.0].map(f64::to_bits) {
        user_file::remark(path, &format!("label {low} is class −1 and {high} is +1"));
    }
    let labels = rows
        .labels
        .iter()
        .map(|label| if *label < high { -1.0 } else { 1.0 });
    Ok((features, labels.collect()))
}

/// Converts parsed rows to a matrix with the given number of columns.
pub(crate) fn features(rows: &SparseRows, columns: usize) -> Result<Csr, String> {
    if rows.width > columns {
        return Err(format!(
            "line {}: index {} is too large; allowed: 1 to {columns}, which is `terms`",
            rows.widest_line, rows.width
        ));
    }

    let mut features = Csr::new(columns);
    rows.rows().try_for_each(|row| features.push(row))?;
    Ok(features)
}

/// Returns the two distinct labels in increasing order.
///
/// # Errors
/// If there are not exactly two.
pub fn classes(labels: &[f64]) -> Result<[f64; 2], String> {
    let mut classes = labels.to_vec();
    classes.sort_by(f64::total_cmp);
    classes.dedup_by(|a, b| a.partial_cmp(&b).is_some_and(std::cmp::Ordering::is_eq));

    <[f64; 2]>::try_from(classes).map_err(|classes| {
        let shown: Vec<String> = classes.iter().take(4).map(f64::to_string).collect();
        format!(
            "expected 2 classes, found {} ({})",
            classes.len(),
            shown.join(", ")
        )
    })
}

/// Generates a labelled corpus with TF-IDF features.
///
/// A document has one word plus a Poisson number, `length` on average. Term j has a probability ∝
/// 1/(j + 10)^1.1 and the weight (1 + ln tf) ln((1 + m)/(1 + df)); rows are scaled to unit length.
/// A label is +1 with probability σ(4z), where z = Aw for a Gaussian w, centred by its median and
/// divided by its standard deviation. Here tf and df are the term and document frequencies, m is
/// the number of documents, and σ is the sigmoid.
pub fn text_like(
    terms: usize,
    documents: usize,
    length: f64,
    rng: &mut ChaCha8Rng,
) -> (Csr, Vec<f64>) {
    let vocabulary = Vocabulary::new(terms);
    let mut rows: Vec<_> = (0..documents)
        .map(|_| vocabulary.draw_document(length, rng))
        .collect();

    let mut document_frequency = vec![0_u32; terms];
    for (term, _) in rows.iter().flatten() {
        document_frequency[*term as usize] += 1;
    }
    let idf: Vec<f64> = document_frequency
        .iter()
        .map(|df| libm::log((1.0 + documents as f64) / (1.0 + f64::from(*df))))
        .collect();

    let mut features = Csr::new(terms);
    for row in &mut rows {
        for (term, weight) in &mut *row {
            *weight = (1.0 + libm::log(*weight)) * idf[*term as usize];
        }
        // This cannot fail, because the words are sorted.
        let pushed = features.push(row);
        debug_assert!(pushed.is_ok());
    }
    features.normalise_rows();

    let labels = draw_labels(&features, rng);
    (features, labels)
}

/// Term j has a probability ∝ (j + offset)^−exponent, the Zipf–Mandelbrot model of word frequencies.
const ZIPF_OFFSET: f64 = 10.0;
const ZIPF_EXPONENT: f64 = 1.1;

/// The distribution of the generated terms.
struct Vocabulary {
    cumulative: Vec<f64>,
    total: f64,
    /// The results of the search at evenly spaced quantiles, between which later searches stay.
    bounds: Vec<usize>,
}

impl Vocabulary {
    fn new(terms: usize) -> Self {
        let mut total = 0.0;
        let mut cumulative = Vec::with_capacity(terms);
        for term in 0..terms {
            total += libm::pow(term as f64 + ZIPF_OFFSET, -ZIPF_EXPONENT);
            cumulative.push(total);
        }

        // With a power of two, quantiles and interval numbers are exact.
        let intervals = terms.next_power_of_two();
        let bounds = (0..=intervals)
            .map(|index| {
                let target = index as f64 / intervals as f64 * total;
                cumulative.partition_point(|weight| *weight <= target)
            })
            .collect();
        Self {
            cumulative,
            total,
            bounds,
        }
    }

    /// Draws a document of `length` words on average, as sorted pairs of a term and its count.
    fn draw_document(&self, length: f64, rng: &mut ChaCha8Rng) -> Vec<(u32, f64)> {
        let count = 1 + poisson(length - 1.0, rng);
        let mut words: Vec<u32> = (0..count).map(|_| self.term(random::unit(rng))).collect();
        words.sort_unstable();
        words
            .chunk_by(|a, b| a == b)
            .map(|run| (run[0], run.len() as f64))
            .collect()
    }

    /// Returns the term at a quantile in [0, 1).
    fn term(&self, quantile: f64) -> u32 {
        let interval = (quantile * (self.bounds.len() - 1) as f64) as usize;
        let first = self.bounds[interval];
        let target = quantile * self.total;
        let weights = &self.cumulative[first..self.bounds[interval + 1]];
        let term = first + weights.partition_point(|weight| *weight <= target);
        term.min(self.cumulative.len() - 1) as u32
    }
}

/// Draws the labels that [`text_like`] describes.
fn draw_labels(features: &Csr, rng: &mut ChaCha8Rng) -> Vec<f64> {
    let w = gaussian_vector(features.columns, rng);
    let scores: Vec<f64> = (0..features.rows())
        .map(|row| features.dot(row, &w))
        .collect();

    let count = scores.len() as f64;
    let median_score = median(&scores);
    let mean = scores.iter().sum::<f64>() / count;
    let squares = scores.iter().map(|score| (score - mean) * (score - mean));
    let deviation = (squares.sum::<f64>() / count).sqrt();

    let mut labels = Vec::with_capacity(scores.len());
    for score in scores {
        let probability = elementary::sigmoid(4.0 * (score - median_score) / deviation);
        let is_positive = random::unit(rng) < probability;
        labels.push(if is_positive { 1.0 } else { -1.0 });
    }
    labels
}

/// Draws a Poisson number by Knuth's algorithm, which suits means up to a few hundred.
fn poisson(mean: f64, rng: &mut ChaCha8Rng) -> u32 {
    let limit = libm::exp(-mean);
    let mut product = random::unit(rng);
    let mut count = 0;
    while product > limit {
        product *= random::unit(rng);
        count += 1;
    }
    count
}

/// Returns the training rows and labels of a news corpus.
///
/// Each row of the dataset is (document, term, count, class), with documents and terms numbered
/// from 0. The weights are (1 + ln tf)(ln((1 + m)/(1 + df)) + 1) over all documents, and rows are
/// scaled to unit length. Classes 0 and 4 (business and technology) are +1. Every fifth document is
/// held out for testing.
pub fn news(dataset: &Dataset) -> (Csr, Vec<f64>) {
    tf_idf(dataset, true)
}

/// Returns [`news`] for the shipped corpus. A user's corpus keeps all of its documents, since no
/// experiment has a test set.
pub(crate) fn corpus(dataset: &Dataset) -> (Csr, Vec<f64>) {
    const SHIPPED_WORD_COUNTS: usize = 426_166;
    tf_idf(dataset, dataset.rows == SHIPPED_WORD_COUNTS)
}

/// A news document, with the count of each of its terms.
#[derive(Default)]
struct Document {
    terms: Vec<(u32, f64)>,
    class: f64,
}

fn tf_idf(dataset: &Dataset, holds_out: bool) -> (Csr, Vec<f64>) {
    let mut documents: BTreeMap<usize, Document> = BTreeMap::new();
    let mut frequency: BTreeMap<u32, f64> = BTreeMap::new();
    for row in 0..dataset.rows {
        if let [document, term, count, class] = dataset.row(row) {
            let entry = documents.entry(*document as usize).or_default();
            entry.terms.push((*term as u32, *count));
            entry.class = *class;
            *frequency.entry(*term as u32).or_default() += 1.0;
        }
    }

    let columns = frequency.keys().last().map_or(0, |term| *term as usize + 1);
    let count = documents.len() as f64;
    let mut features = Csr::new(columns);
    let mut labels = Vec::new();
    for (index, Document { mut terms, class }) in documents.into_values().enumerate() {
        if holds_out && index % 5 == 4 {
            continue;
        }

        terms.sort_by_key(|(term, _)| *term);
        for (term, weight) in &mut terms {
            let idf = libm::log((1.0 + count) / (1.0 + frequency[term])) + 1.0;
            *weight = (1.0 + libm::log(*weight)) * idf;
        }

        // Skip a document that lists a term twice.
        if features.push(&terms).is_ok() {
            let is_positive = !(0.5..=3.5).contains(&class);
            labels.push(if is_positive { 1.0 } else { -1.0 });
        }
    }

    features.normalise_rows();
    (features, labels)
}

#[cfg(test)]
mod tests {
    use super::Vocabulary;

    #[test]
    fn the_bounded_search_finds_the_term_of_a_full_search() {
        for terms in [1, 2, 100, 1024] {
            let vocabulary = Vocabulary::new(terms);
            let edges = (1..=4096).map(|index| f64::from(index) / 4096.0);
            for quantile in edges.flat_map(|edge| [edge - 1.0 / 4096.0, edge.next_down()]) {
                let target = quantile * vocabulary.total;
                let below = vocabulary.cumulative.iter().filter(|sum| **sum <= target);
                assert_eq!(
                    vocabulary.term(quantile) as usize,
                    below.count().min(terms - 1)
                );
            }
        }
    }
}
