//! Checks that all numbers in a table of features have one decimal sign.

use harness_cell::user_file::excerpt;

use super::{amount, is_grouped, to_ascii, with_own_sign};
use crate::obstacles::Obstacles;
use crate::options::{DecimalSign, Options, Separator};

/// The decimal signs seen so far in one file.
#[derive(Debug, Default)]
pub(crate) struct DecimalSigns {
    point: SignEvidence,
    comma: SignEvidence,
    thousands: Option<DecimalSign>,
}

#[derive(Debug, Default)]
struct SignEvidence {
    /// The line and content of the first number with this sign.
    first: Option<(usize, String)>,
    /// Whether some number rules out a thousands separator, which 1.234 does not.
    is_certain: bool,
}

impl SignEvidence {
    fn observe(&mut self, cell: &str, sign: char, line: usize) {
        if !self.is_certain && cell.contains(sign) {
            self.is_certain = !is_grouped(&to_ascii(cell), sign);
            self.first.get_or_insert_with(|| (line, cell.to_owned()));
        }
    }

    /// Quotes the first number with this sign, for messages.
    fn example(&self) -> Option<String> {
        let (line, cell) = self.first.as_ref()?;
        Some(format!("`{}` (line {line})", excerpt(cell)))
    }
}

impl DecimalSigns {
    pub(crate) fn new(thousands: Option<DecimalSign>) -> Self {
        Self {
            thousands,
            ..Self::default()
        }
    }

    /// Parses a cell and records its decimal sign.
    pub(crate) fn number(&mut self, cell: &str, line: usize) -> Option<f64> {
        let grouped = self
            .thousands
            .and_then(|sign| Some((amount(cell, sign)?, sign.other())));
        let (value, sign) = grouped.or_else(|| with_own_sign(cell))?;

        let evidence = match sign {
            DecimalSign::Point => &mut self.point,
            DecimalSign::Comma => &mut self.comma,
        };
        evidence.observe(cell, sign.symbol(), line);
        Some(value)
    }

    /// Returns the file's decimal sign. A sign that could group thousands is added to `obstacles`.
    ///
    /// # Errors
    /// The file has both signs, or contradicts the options.
    pub(crate) fn decide(
        &self,
        separator: Separator,
        options: &Options,
        obstacles: &mut Obstacles,
    ) -> Result<DecimalSign, String> {
        const REMEDY: &str = "remove thousands separators";

        let (sign, evidence, first) = match (self.point.example(), self.comma.example()) {
            (Some(point), Some(comma)) => {
                let option =
                    options.or_option("name them with `thousands=comma` or `thousands=point`");
                return Err(format!(
                    "{point} and {comma} have different decimal signs; {REMEDY}{option}"
                ));
            }
            (None, Some(first)) => (DecimalSign::Comma, &self.comma, first),
            (Some(first), None) => (DecimalSign::Point, &self.point, first),
            (None, None) => return Ok(DecimalSign::Point),
        };

        // Comma-separated files normally use a decimal point.
        let is_usual = sign == DecimalSign::Point && separator == Separator::Comma;
        let name = sign.name();
        match options.decimal {
            Some(given) if given != sign => {
                let given = given.name();
                return Err(format!(
                    "{first} has a {name}, but `decimal={given}` was passed; {REMEDY}"
                ));
            }
            _ if self.thousands == Some(sign) => {
                return Err(format!(
                    "{first} has a decimal {name}, but `thousands={name}` was passed; {REMEDY}"
                ));
            }
            None if !evidence.is_certain && !is_usual && self.thousands.is_none() => {
                let problem = format!(
                    "the {name} in {first} could be a decimal sign or group thousands; {REMEDY}{}",
                    options.or_option(&format!("pass `decimal={name}`"))
                );
                obstacles.add(problem, [format!("decimal={name}")]);
                obstacles.offer(["decimal", "thousands"].map(|role| format!("{role}={name}")));
            }
            _ => {}
        }
        Ok(sign)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decided(cells: &[&str], options: &Options) -> Result<DecimalSign, String> {
        let mut signs = DecimalSigns::default();
        for (cell, line) in cells.iter().zip(1..) {
            signs.number(cell, line).expect("a number");
        }
        let mut obstacles = Obstacles::default();
        let sign = signs.decide(Separator::Semicolon, options, &mut obstacles)?;
        obstacles
            .is_empty()
            .then_some(sign)
            .ok_or(obstacles.to_string())
    }

    #[test]
    fn a_file_has_one_decimal_sign() {
        let plain = Options::default();
        assert_eq!(decided(&["1", "-2.5"], &plain), Ok(DecimalSign::Point));
        assert_eq!(decided(&["1,234", "0,5"], &plain), Ok(DecimalSign::Comma));
        let both = decided(&["1.234", "0,5"], &plain).expect_err("thousands");
        assert!(
            both.contains("`1.234` (line 1) and `0,5` (line 2)"),
            "{both}"
        );
        assert_eq!(decided(&["0,5", "1,234"], &plain), Ok(DecimalSign::Comma));
        for cells in [["12", "1.234"], ["-1,234", "12,500"]] {
            let either = decided(&cells, &plain).expect_err("thousands or a fraction");
            assert!(either.contains("group thousands"), "{either}");
        }
        let explicit = Options {
            decimal: Some(DecimalSign::Comma),
            ..Options::default()
        };
        assert_eq!(decided(&["1,234"], &explicit), Ok(DecimalSign::Comma));
        assert!(decided(&["1.234"], &explicit).is_err());
    }
}
