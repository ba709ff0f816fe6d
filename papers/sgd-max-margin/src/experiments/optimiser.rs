//! One method's state on eight datasets, and its steps in either form.

use serde::{Deserialize, Serialize};

use crate::fast::descent::Descent;
use crate::method::adapter::train_plain;
use crate::problems::data::{Eight, Instance};
use crate::problems::losses::Loss;
use crate::problems::sampler::Sampler;

/// The code that takes the steps.
#[derive(Clone, Copy)]
pub(super) enum Form {
    /// The page's pseudo-code, which has the logistic loss.
    Plain,
    Optimised(Loss),
}

/// The state of one method on all datasets.
#[derive(Serialize, Deserialize)]
pub(super) struct Optimiser {
    pub(super) descent: Descent,
    pub(super) sampler: Sampler,
    /// Each dataset's step size s in the first epoch.
    pub(super) steps: Eight,
}

impl Optimiser {
    /// Runs `epochs` epochs, with one step size per sample for each dataset.
    pub(super) fn advance(&mut self, form: Form, sets: &[Instance], steps: &Eight, epochs: u64) {
        match form {
            Form::Plain => self.advance_plain(sets, steps, epochs),
            Form::Optimised(loss) => self.descent.advance(&mut self.sampler, loss, steps, epochs),
        }
    }

    fn advance_plain(&mut self, sets: &[Instance], steps: &Eight, epochs: u64) {
        // All datasets see the same sequence of rows, as in the optimised form.
        let start = self.sampler.clone();
        let mut weights = Vec::new();
        for (set, Instance { rows, .. }) in sets.iter().enumerate() {
            self.sampler.clone_from(&start);
            let w = self.descent.weights(set, rows);
            weights.push(train_plain(rows, &mut self.sampler, steps[set], epochs, &w));
        }
        self.descent = Descent::new(sets, weights);
    }
}
