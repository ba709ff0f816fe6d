//! Experiments that run only when they are named: `on-request`.

use super::Manifest;

impl Manifest {
    /// Returns the names of the experiments that run only when they are named, even if they have been left out.
    pub fn on_request(&self) -> impl Iterator<Item = &str> {
        let present = self.experiments.iter().filter(|spec| spec.is_on_request);
        let names = present.map(|spec| &spec.name).chain(&self.left_out);
        names.map(String::as_str)
    }

    /// Returns whether an experiment runs only when it is named.
    pub fn is_on_request(&self, experiment: &str) -> bool {
        self.on_request().any(|name| name == experiment)
    }

    /// Returns this manifest without the on-request experiments that are not `named`, and without their claims.
    #[must_use]
    pub fn requested(&self, named: &[&str]) -> Self {
        let is_left_out = |name: &str| self.is_on_request(name) && !named.contains(&name);
        let removed: Vec<&String> = self
            .claims
            .iter()
            .filter(|claim| claim.tests.iter().any(|test| is_left_out(&test.experiment)))
            .map(|claim| &claim.id)
            .collect();
        let is_kept = |id: &String| !removed.contains(&id);

        let mut manifest = self.clone();
        let left_out = manifest
            .experiments
            .extract_if(.., |spec| is_left_out(&spec.name));
        manifest.left_out.extend(left_out.map(|spec| spec.name));
        manifest.claims.retain(|claim| is_kept(&claim.id));
        for claim in &mut manifest.claims {
            claim.superseded_by.take_if(|successor| !is_kept(successor));
        }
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

        let scopes = &mut manifest.paper.scopes;
        scopes.claims = scopes.claims.saturating_sub(removed.len());
        manifest
    }
}
