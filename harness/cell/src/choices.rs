//! Axes whose values are names in a table, such as a table of functions.

use serde::de::{Deserialize, Deserializer, Error};

/// A table of the values of one axis, so that a new value takes one line.
///
/// ```
/// use harness_cell::{Axes, Choices};
///
/// type Loss = fn(f64) -> f64;
///
/// #[derive(serde::Deserialize)]
/// struct Fit {
///     #[serde(deserialize_with = "Fit::by_name")]
///     loss: Loss,
/// }
///
/// impl Choices<Loss> for Fit {
///     const CHOICES: &[(&str, Loss)] = &[("absolute", f64::abs), ("squared", |x| x * x)];
/// }
///
/// let fit: Fit = Axes::new().with("loss", "squared").fill().unwrap();
/// assert_eq!((fit.loss)(-3.0), 9.0);
/// ```
pub trait Choices<T: Copy + 'static> {
    /// The names and their values.
    const CHOICES: &'static [(&'static str, T)];

    /// Reads a name and returns its value.
    ///
    /// # Errors
    /// Fails with the allowed names if the name is unknown.
    fn by_name<'de, D: Deserializer<'de>>(deserializer: D) -> Result<T, D::Error> {
        let given = String::deserialize(deserializer)?;
        let mut names = Vec::new();
        for &(name, value) in Self::CHOICES {
            if name == given {
                return Ok(value);
            }
            names.push(name);
        }
        // serde accepts only a static list.
        Err(Error::unknown_variant(&given, names.leak()))
    }
}
