//! Tells whether a name refers to a paper that this program was built without.

use crate::variant;
use crate::workspace::Project;

impl Project {
    /// Returns whether `PAPER`, `PAPER/EXPERIMENT` or the name of a variant needs a paper that is not compiled in.
    pub fn needs_uncompiled(&self, name: &str) -> bool {
        let first = name.split('/').next().unwrap_or(name);
        if self.has_paper(first) {
            return false;
        }
        let variants = variant::folders(self.scratch_parent(), first);
        self.uncompiled_slugs()
            .any(|slug| slug == first || variants.iter().any(|folder| folder.join(slug).is_dir()))
    }
}
