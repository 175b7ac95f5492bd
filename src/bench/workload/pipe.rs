//! Opens the file of a workload, which may be a pipe.
//!
//! A workload is opened several times: to recognise its format, and for each part that is used. A pipe
//! gives its bytes only once, so this process keeps its beginning.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

static PIPES: Mutex<BTreeMap<PathBuf, Arc<Mutex<Pipe>>>> = Mutex::new(BTreeMap::new());

struct Pipe {
    input: Box<dyn Read + Send>,
    kept: Vec<u8>,
    /// The number of bytes that were read from `input`.
    taken: usize,
}

struct Reader {
    pipe: Arc<Mutex<Pipe>>,
    at: usize,
}

/// True if `path` names a pipe. The name `-` stands for the standard input.
pub fn is_pipe(path: &Path) -> bool {
    use std::os::unix::fs::FileTypeExt;
    let kind = path.metadata().map(|file| file.file_type());
    kind.map_or(path == Path::new("-"), |kind| kind.is_fifo() || kind.is_socket())
}

/// Reads the file or the pipe at `path` from its beginning.
pub(super) fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    if !is_pipe(path) {
        return Ok(Box::new(File::open(path)?));
    }
    let mut pipes = PIPES.lock().unwrap_or_else(PoisonError::into_inner);
    if !pipes.contains_key(path) {
        let input: Box<dyn Read + Send> = match path.to_str() {
            Some("-" | "/dev/stdin") => Box::new(io::stdin()),
            _ => Box::new(File::open(path)?),
        };
        let pipe = Pipe { input, kept: Vec::new(), taken: 0 };
        pipes.insert(path.to_owned(), Arc::new(Mutex::new(pipe)));
    }
    Ok(Box::new(Reader { pipe: Arc::clone(&pipes[path]), at: 0 }))
}

impl Read for Reader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let pipe = &mut *self.pipe.lock().unwrap_or_else(PoisonError::into_inner);
        let count = if self.at < pipe.kept.len() {
            (&pipe.kept[self.at..]).read(buffer)?
        } else if self.at == pipe.taken {
            let count = pipe.input.read(buffer)?;
            if pipe.taken < KEPT_BYTES {
                pipe.kept.extend_from_slice(&buffer[..count]);
            }
            pipe.taken += count;
            count
        } else {
            return Err(io::Error::new(io::ErrorKind::NotSeekable, READ_ONCE));
        };
        self.at += count;
        Ok(count)
    }
}

const KEPT_BYTES: usize = 32_000_000;
const READ_ONCE: &str = "a pipe with more than 32 MB can be read only once; save it as a file, or \
     use a single speed and operation count";
