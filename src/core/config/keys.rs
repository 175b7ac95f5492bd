//! The pre-shared keys of a cluster, and the file that holds them.

use serde::{Deserialize, Serialize};
use std::fmt;
use thiserror::Error;

/// A pre-shared key of 256 bits.
#[derive(Clone, PartialEq, Eq)]
pub struct Key([u8; 32]);

/// The pre-shared keys that a process holds. Nodes hold all keys of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keys {
    /// The key shared by the nodes. Its holder can act as a cluster member.
    pub members: Option<Key>,
    /// The key shared by nodes and operators. Its holder can reconfigure the cluster. If this key
    /// is absent, the client key also permits reconfiguration.
    pub operators: Option<Key>,
    /// The key shared by nodes and clients. Its holder can send requests.
    pub clients: Key,
}

/// An invalid key or key file. Error messages may be logged, so they never quote the input.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
#[expect(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum KeyError {
    #[error("{name} is not 64 hexadecimal digits")]
    Digits { name: &'static str },
    #[error(
        "it must have clients = \"KEY\", may have operators = \"KEY\", for nodes members = \"KEY\" \
         too, and nothing else"
    )]
    Shape,
    #[error(
        "two of its keys are the same: then any client could impersonate a node or an operator"
    )]
    Same,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RawKeys {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    members: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    operators: Option<String>,
    clients: String,
}

impl Key {
    /// Creates a key from `bytes`, which must be unpredictable.
    pub const fn new(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// Parses a key of 64 hexadecimal digits. `name` identifies the key in the error message.
    ///
    /// # Errors
    /// [`KeyError::Digits`] if `text` is not 64 hexadecimal digits.
    pub fn from_hex(name: &'static str, text: &str) -> Result<Self, KeyError> {
        Self::parse(text).ok_or(KeyError::Digits { name })
    }

    fn parse(text: &str) -> Option<Self> {
        let digit = |byte: u8| char::from(byte).to_digit(16).and_then(|d| u8::try_from(d).ok());
        let mut bytes = [0; 32];
        if text.len() != 64 {
            return None;
        }
        let (pairs, _) = text.as_bytes().as_chunks::<2>();
        for (byte, pair) in bytes.iter_mut().zip(pairs) {
            let (high, low) = digit(pair[0]).zip(digit(pair[1]))?;
            *byte = high << 4 | low;
        }
        Some(Self(bytes))
    }

    /// Returns the key as 64 hexadecimal digits.
    pub fn to_hex(&self) -> String {
        self.0.iter().map(|byte| format!("{byte:02x}")).collect()
    }

    /// Returns the raw bytes of the key.
    pub const fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl fmt::Debug for Key {
    /// Redacts the key, because debug output may be logged.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Key(..)")
    }
}

impl Keys {
    /// Creates the keys of a new cluster in which every client has operator rights. Both arguments
    /// must be random.
    pub const fn new(members: [u8; 32], clients: [u8; 32]) -> Self {
        Self { members: Some(Key::new(members)), operators: None, clients: Key::new(clients) }
    }

    /// Adds a separate operator key, which must be random.
    #[must_use]
    pub const fn with_operators(mut self, operators: [u8; 32]) -> Self {
        self.operators = Some(Key::new(operators));
        self
    }

    /// Returns the keys that a client needs.
    pub fn for_clients(&self) -> Self {
        Self { members: None, operators: None, clients: self.clients.clone() }
    }

    /// Returns the keys that an operator needs.
    pub fn for_operators(&self) -> Self {
        Self { members: None, ..self.clone() }
    }

    /// Parses a key file.
    ///
    /// # Errors
    /// [`KeyError`], which describes the problem without quoting any key.
    pub fn from_toml(text: &str) -> Result<Self, KeyError> {
        let raw: RawKeys = toml::from_str(text).map_err(|_| KeyError::Shape)?;
        let members = raw.members.map(|text| Key::from_hex("members", &text)).transpose()?;
        let operators = raw.operators.map(|text| Key::from_hex("operators", &text)).transpose()?;
        let clients = Key::from_hex("clients", &raw.clients)?;
        let is_shared = members.is_some() && members == operators
            || [&members, &operators].into_iter().flatten().any(|key| *key == clients);
        if is_shared {
            return Err(KeyError::Same);
        }
        Ok(Self { members, operators, clients })
    }

    /// Serialises the keys as a key file.
    pub fn to_toml(&self) -> String {
        let members = self.members.as_ref().map(Key::to_hex);
        let operators = self.operators.as_ref().map(Key::to_hex);
        let raw = RawKeys { members, operators, clients: self.clients.to_hex() };
        toml::to_string(&raw).expect("strings are plain TOML")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_survives_its_text_and_is_not_debugged() {
        let key = Key::new(std::array::from_fn(|at| at as u8 * 7));
        assert_eq!(Key::parse(&key.to_hex()), Some(key.clone()));
        assert_eq!(Key::parse(&key.to_hex().to_uppercase()), Some(key.clone()));
        assert_eq!(format!("{key:?}"), "Key(..)");
        for wrong in [String::new(), "0".repeat(63), "g".repeat(64), "ä".repeat(32)] {
            assert_eq!(Key::parse(&wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_key_file_is_read_whole_or_refused() {
        let keys = Keys::new([1; 32], [2; 32]);
        assert_eq!(Keys::from_toml(&keys.to_toml()), Ok(keys.clone()));
        let all = keys.clone().with_operators([4; 32]);
        for copy in [keys.for_clients(), all.clone(), all.for_operators(), all.for_clients()] {
            assert_eq!(Keys::from_toml(&copy.to_toml()), Ok(copy));
        }
        assert_eq!(all.for_clients(), keys.for_clients());
        assert!(all.for_operators().members.is_none() && all.for_operators().operators.is_some());
        let secret = "5".repeat(63);
        let cases = [
            (String::new(), KeyError::Shape),
            (format!("clients = \"{secret}\""), KeyError::Digits { name: "clients" }),
            (format!("{}nodes = \"{secret}\"", keys.to_toml()), KeyError::Shape),
            (Keys::new([3; 32], [3; 32]).to_toml(), KeyError::Same),
            (keys.clone().with_operators([1; 32]).to_toml(), KeyError::Same),
            (keys.clone().with_operators([2; 32]).to_toml(), KeyError::Same),
        ];
        for (text, expected) in cases {
            let error = Keys::from_toml(&text).unwrap_err();
            assert_eq!(error, expected);
            assert!(!error.to_string().contains(&secret[..8]), "{error}");
        }
    }
}
