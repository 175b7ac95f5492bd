//! The texts of an experiment file: those that it takes from the catalogue as `@id`, and what becomes
//! of them after `--set`.

use super::Experiment;
use super::assignment::{Assignment, REPEATS};
use crate::{language, text};
use distkv_store::system::quoting::one_line;

/// The parameters that the text of the built-in sections never assumes, but takes from their trials.
const UNASSUMED: [&str; 15] = [
    REPEATS,
    "backend",
    "clients",
    "code",
    "delay_ms",
    "durability",
    "duration_ms",
    "links",
    "loss_percent",
    "nodes",
    "placement",
    "rate_mbit",
    "target",
    "value_bytes",
    "warmup_ms",
];

impl Experiment {
    /// True for a built-in section that is measured at the default point of its study.
    pub fn is_general_section(&self) -> bool {
        self.follows_setting == Some(true) && self.has_built_in_id()
    }

    /// True if its text is known to hold in spite of its overrides.
    pub fn has_general_text(&self) -> bool {
        let mut set = self.overridden.iter().flat_map(|text| Assignment::parse(text));
        self.is_general_section() && set.all(|set| UNASSUMED.contains(&set.key.as_str()))
    }

    /// Names the assignments `set` in the titles. A built-in section also loses the texts that may
    /// have become false.
    pub(super) fn reword_for(&mut self, set: &[Assignment]) {
        if self.has_general_text() {
            return;
        }
        if self.is_section && self.has_built_in_id() {
            (self.introduction, self.remark) = (None, None);
            self.situations.clear();
        }
        if self.is_general_section() {
            for figure in &mut self.figures {
                figure.title.clone_from(&self.title);
                figure.caption = None;
                if let Some(label) = &mut figure.adjusted.y.label {
                    *label = figure.y.what();
                }
                figure.panels.iter_mut().for_each(|panel| panel.caption = None);
            }
        }
        let both = |others: String, last: String| text!("list-last", others = others, last = last);
        let changes = set.iter().map(Assignment::phrase).reduce(both).unwrap_or_default();
        for figure in &mut self.figures {
            figure.title =
                text!("title-changed", title = &figure.title, changes = one_line(&changes));
        }
    }

    pub(super) fn resolve_texts(&mut self) {
        let mut texts: Vec<&mut String> = vec![&mut self.title, &mut self.claim];
        texts.extend(self.question.iter_mut().chain(&mut self.remark));
        texts.extend(self.introduction.iter_mut().chain(&mut self.part));
        texts.extend(self.situations.iter_mut().map(|situation| &mut situation.text));
        for block in self.answers.iter_mut().chain(&mut self.findings).chain(&mut self.catches) {
            let sentences = [
                &mut block.ahead,
                &mut block.from,
                &mut block.mixed,
                &mut block.behind,
                &mut block.level,
                &mut block.uncertain,
                &mut block.otherwise,
                &mut block.instead,
                &mut block.unmeasured,
            ];
            texts.extend(sentences.into_iter().flatten());
        }
        for figure in &mut self.figures {
            let style = &mut figure.adjusted;
            texts.push(&mut figure.title);
            texts.extend(figure.caption.iter_mut().chain(&mut figure.x_notes));
            texts.extend(style.x.label.iter_mut().chain(&mut style.y.label));
            texts.extend(style.names.values_mut());
            for panel in &mut figure.panels {
                texts.push(&mut panel.name);
                texts.extend(panel.caption.iter_mut().chain(&mut panel.note));
            }
        }
        for text in texts {
            *text = language::resolve(text);
        }
    }
}
