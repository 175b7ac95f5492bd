//! A macro that displays and serializes a type by its name, as for policies and coding backends.

/// Shows a type by its method `name`, and gives serde the conversions to and from that name.
macro_rules! known_by_name {
    ($named:ty) => {
        impl std::fmt::Display for $named {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.name())
            }
        }

        impl std::fmt::Debug for $named {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.name())
            }
        }

        impl From<$named> for String {
            fn from(named: $named) -> Self {
                named.name().to_owned()
            }
        }

        impl TryFrom<String> for $named {
            type Error = <Self as std::str::FromStr>::Err;

            fn try_from(name: String) -> Result<Self, Self::Error> {
                name.parse()
            }
        }
    };
}

pub(crate) use known_by_name;
