//! Takes the texts that an experiment file gives as `@id` from the catalogue.

use super::Experiment;
use crate::language;

impl Experiment {
    /// True if its sentences and titles name no fixed condition, so that they also hold after `--set`.
    pub fn has_general_text(&self) -> bool {
        self.follows_setting == Some(true) && self.has_built_in_id()
    }

    pub(super) fn resolve_texts(&mut self) {
        let mut texts: Vec<&mut String> = vec![&mut self.title, &mut self.claim];
        texts.extend(self.question.iter_mut().chain(&mut self.remark));
        for block in self.answers.iter_mut().chain(&mut self.findings).chain(&mut self.catches) {
            let sentences = [
                &mut block.ahead,
                &mut block.from,
                &mut block.mixed,
                &mut block.behind,
                &mut block.level,
                &mut block.uncertain,
                &mut block.otherwise,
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
