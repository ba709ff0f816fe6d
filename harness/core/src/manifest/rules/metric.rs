//! Checks that metrics are declared, and used as the right kind (curve or scalar).

use super::grids::Subject;
use crate::diagnostics::{Problem, list};
use crate::manifest::reader::Node;
use crate::model::{ENDED, SECONDS};

/// The way in which a metric is read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    /// As one number.
    Any,
    /// As a curve.
    Curve,
    /// As the horizontal axis: a curve or the step itself.
    Abscissa,
    /// As a scalar.
    Scalar,
}

/// Reports a metric that is undeclared, or declared as another kind than it is read.
pub(super) fn metric(subject: Subject<'_>, name: &str, usage: Use, location: Node<'_>) {
    let spec = &subject.draft.spec;
    let is_outcome = name.starts_with(ENDED);
    if name.is_empty() || (is_outcome && usage == Use::Any) || !subject.draft.metrics_valid {
        return;
    }

    // The running time needs no declaration. It is a curve, unless the experiment has none.
    let has_curves = !spec.metrics.curves.is_empty();
    let time = (name == SECONDS && spec.is_time(name)).then_some(name);
    let curves = spec.metrics.curves.iter().map(String::as_str);
    let curves = curves.chain(time.filter(|_| has_curves));
    let scalars = spec.metrics.scalars.iter().map(String::as_str);
    let scalars = scalars.chain(time.filter(|_| !has_curves));
    let (allowed, others): (Vec<&str>, Vec<&str>) = match usage {
        Use::Any => (curves.chain(scalars).collect(), Vec::new()),
        Use::Curve => (curves.collect(), scalars.collect()),
        Use::Abscissa => (
            ["step"].into_iter().chain(curves).collect(),
            scalars.collect(),
        ),
        Use::Scalar => (scalars.collect(), curves.collect()),
    };
    if allowed.contains(&name) {
        return;
    }

    if is_outcome || others.contains(&name) {
        let (actual, expected) = match usage {
            Use::Scalar => ("over steps", "once"),
            _ => ("once", "over steps"),
        };
        location.reject(
            format!("`{name}` is recorded {actual}, not {expected}"),
            format!("recorded {expected}: {}", list(&allowed)),
        );
        return;
    }

    let message = format!("experiment `{}` records no metric `{name}`", spec.name);
    location.push(Problem::new(location.span, message).suggest(name, allowed));
}

/// Returns whether the metric is a scalar or an outcome.
pub(super) fn is_scalar(subject: Subject<'_>, name: &str) -> bool {
    if name.starts_with(ENDED) {
        return true;
    }
    let spec = &subject.draft.spec;
    spec.metrics.scalars.iter().any(|other| other == name)
        || spec.is_time(name) && spec.metrics.curves.is_empty()
}
