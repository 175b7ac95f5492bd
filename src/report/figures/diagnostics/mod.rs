//! Explains why a figure cannot be drawn as its `[[figures]]` block asks. It judges by the plan
//! before a run, and by the results afterwards.

mod plan;
mod problem;
mod results;

pub use plan::{check_plan, check_plan_with_panels};
pub use results::{FigureProblem, find_problems, find_problems_with_panels, messages, problems};
