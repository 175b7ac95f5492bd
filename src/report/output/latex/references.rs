//! The publications that the chapter cites, for `references.bib` and for our own document.

use askama::Template;

pub struct Reference {
    pub key: &'static str,
    /// The type of its entry, and the field that has its venue.
    kind: [&'static str; 2],
    /// Separated by `and`.
    pub authors: &'static str,
    pub title: &'static str,
    pub venue: &'static str,
    pub year: u16,
}

const PAPER: [&str; 2] = ["inproceedings", "booktitle"];
const ARTICLE: [&str; 2] = ["article", "journal"];
const OTHER: [&str; 2] = ["misc", "howpublished"];

pub static REFERENCES: [Reference; 10] = [
    Reference {
        key: "cooper2010",
        kind: PAPER,
        authors: "Brian F. Cooper and Adam Silberstein and Erwin Tam and Raghu Ramakrishnan and \
                  Russell Sears",
        title: "Benchmarking Cloud Serving Systems with YCSB",
        venue: "ACM Symposium on Cloud Computing (SoCC)",
        year: 2010,
    },
    Reference {
        key: "distkv",
        kind: OTHER,
        authors: "{The DistKV developers}",
        title: "DistKV: A Key-Value Store that Combines Multi-Paxos with Erasure Coding",
        venue: concat!("Software, version ", env!("CARGO_PKG_VERSION")),
        year: 2027,
    },
    Reference {
        key: "hu2025",
        kind: OTHER,
        authors: "Guanzhou Hu and Yiwei Chen and Andrea Arpaci-Dusseau and Remzi Arpaci-Dusseau",
        title: "Crossword: Adaptive Consensus for Dynamic Data-Heavy Workloads",
        venue: "Preprint arXiv:2509.07157",
        year: 2025,
    },
    Reference {
        key: "lamport1998",
        kind: ARTICLE,
        authors: "Leslie Lamport",
        title: "The Part-Time Parliament",
        venue: "ACM Transactions on Computer Systems",
        year: 1998,
    },
    Reference {
        key: "mu2014",
        kind: PAPER,
        authors: "Shuai Mu and Kang Chen and Yongwei Wu and Weimin Zheng",
        title: "When Paxos Meets Erasure Code: Reduce Network and Storage Cost in State Machine \
                Replication",
        venue: "ACM Symposium on High-Performance Parallel and Distributed Computing (HPDC)",
        year: 2014,
    },
    Reference {
        key: "reed1960",
        kind: ARTICLE,
        authors: "Irving S. Reed and Gustave Solomon",
        title: "Polynomial Codes over Certain Finite Fields",
        venue: "Journal of the Society for Industrial and Applied Mathematics",
        year: 1960,
    },
    Reference {
        key: "vanrenesse2004",
        kind: PAPER,
        authors: "Robbert van Renesse and Fred B. Schneider",
        title: "Chain Replication for Supporting High Throughput and Availability",
        venue: "Symposium on Operating Systems Design and Implementation (OSDI)",
        year: 2004,
    },
    Reference {
        key: "wang2020",
        kind: PAPER,
        authors: "Zizhong Wang and Tongliang Li and Haixia Wang and Airan Shao and Yunren Bai and \
                  Shangming Cai and Zihan Xu and Dongsheng Wang",
        title: "CRaft: An Erasure-coding-supported Version of Raft for Reducing Storage Cost and \
                Network Cost",
        venue: "USENIX Conference on File and Storage Technologies (FAST)",
        year: 2020,
    },
    Reference {
        key: "wibisono2025",
        kind: OTHER,
        authors: "Muhamad Aji Wibisono",
        title: "Erasure Coding Performance Analysis Against Replication on Distributed Key-Value \
                Store Database",
        venue: "Bachelor's thesis, Institut Teknologi Bandung",
        year: 2025,
    },
    Reference {
        key: "zhang2023",
        kind: PAPER,
        authors: "Mi Zhang and Qihan Kang and Patrick P. C. Lee",
        title: "Minimizing Network and Storage Costs for Consensus with Flexible Erasure Coding",
        venue: "International Conference on Parallel Processing (ICPP)",
        year: 2023,
    },
];

/// The file `references.bib`.
#[derive(Template)]
#[template(path = "references.bib", syntax = "latex", escape = "none")]
pub struct BibFile;

/// The references that the LaTeX `text` cites.
pub fn cited_in(text: &str) -> Vec<&'static Reference> {
    let is_cited = |found: &&Reference| text.contains(&format!("\\distkvcite{{{}}}", found.key));
    REFERENCES.iter().filter(is_cited).collect()
}
