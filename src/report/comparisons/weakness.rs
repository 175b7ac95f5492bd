//! The failures that a baseline survives, and the system that is compared with it does not.

use crate::trials::sites::service_survives_a_site;
use distkv_experiment::Parameters;

/// A failure that the baseline survives, and the subject does not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Weakness {
    StopsWithoutSite,
    /// The numbers of node failures that they tolerate.
    ToleratesFewer {
        subject: u32,
        baseline: u32,
    },
}

impl Weakness {
    pub fn new(subject: &Parameters, baseline: &Parameters) -> Option<Self> {
        if service_survives_a_site(subject) == Some(false)
            && service_survives_a_site(baseline) == Some(true)
        {
            return Some(Self::StopsWithoutSite);
        }
        let subject = subject.tolerated()?;
        let baseline = baseline.tolerated()?;
        if subject < baseline { Some(Self::ToleratesFewer { subject, baseline }) } else { None }
    }
}
