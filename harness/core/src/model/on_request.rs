//! Experiments that run only when they are named: `on-request`.

use super::{Manifest, Model};

impl Manifest {
    /// Returns this manifest without the on-request experiments that are not `named`, and without their claims.
    #[doc(hidden)]
    #[must_use]
    pub fn requested(&self, named: &[&str]) -> Self {
        Model::new(self).requested(named).into()
    }
}

impl Model<'_> {
    /// See [`Manifest::requested`].
    #[doc(hidden)]
    #[must_use]
    pub fn requested(&self, named: &[&str]) -> Model<'static> {
        let is_left_out = |name: &str| self.is_on_request(name) && !named.contains(&name);
        let removed: Vec<&String> = self
            .claims
            .iter()
            .filter(|claim| claim.tests.iter().any(|test| is_left_out(&test.experiment)))
            .map(|claim| &claim.id)
            .collect();
        let is_kept = |id: &String| !removed.contains(&id);

        let mut manifest = Manifest::clone(self);
        manifest.experiments.retain(|spec| !is_left_out(&spec.name));
        manifest.claims.retain(|claim| is_kept(&claim.id));
        for covered in &mut manifest.coverage {
            covered.claims.retain(is_kept);
            if covered.claims.is_empty() && covered.untested.is_none() {
                covered.untested = Some("Its experiment runs only on request.".to_owned());
            }
        }
        manifest.deviations.retain_mut(|deviation| {
            let affects_all = deviation.claims.is_empty();
            deviation.claims.retain(is_kept);
            affects_all || !deviation.claims.is_empty()
        });

        self.for_copy(&manifest).annotate(|annotations| {
            annotations.scoped_claims = annotations.scoped_claims.saturating_sub(removed.len());
            annotations.revised.retain(|id, _| is_kept(id));
            annotations.reclassified.retain(|id, _| is_kept(id));
            annotations.withdrawn.retain(|id, _| is_kept(id));
            annotations.detached.retain(|id, _| is_kept(id));
            annotations
                .superseded
                .retain(|id, successor| is_kept(id) && is_kept(successor));
        })
    }
}
