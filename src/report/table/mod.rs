//! The released paths of tables.

mod figures;

pub use crate::format::escape::latex as tex_escaped;
pub(crate) use crate::format::escape::latex_comment as tex_comment;
pub(crate) use crate::format::table::TERMINAL_WIDTH as WIDTH;
pub use crate::format::table::{Column, Field, Table};
pub(crate) use crate::format::wrapped;
pub(crate) use figures::metric_name;
