//! The files of a run, and what the terminal shows of it. Each module is one format or file.

mod break_even_json;
pub mod claims;
pub mod configurations;
pub mod figure_files;
pub mod hlog;
pub mod html;
pub mod latex;
pub mod results_json;
pub mod summary;
pub mod terminal;
