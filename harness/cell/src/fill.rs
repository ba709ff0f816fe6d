//! A serde deserialiser from axes to a paper's struct.

use std::cell::Cell;

use serde::de::value::StringDeserializer;
use serde::de::{self, DeserializeOwned, IntoDeserializer, Visitor};

use crate::axes::{Axes, AxisError};
use crate::value::Value;

/// The treatment of an axis for which the struct has no field.
#[derive(Clone, Copy)]
pub(crate) enum Extra<'a> {
    /// Reject it.
    Rejected,
    /// Reject it unless it has this name.
    Only(Option<&'a str>),
    /// Reject it unless it has this name or a set-up reads it.
    ReadBySetup(Option<&'a str>, &'a [&'a str]),
    /// Ignore it.
    Ignored,
}

impl Extra<'_> {
    fn is_ignored(self, axis: &str, fields: &[&str]) -> bool {
        if fields.contains(&axis) {
            return false;
        }
        match self {
            Self::Rejected => false,
            Self::Only(name) => name == Some(axis),
            Self::ReadBySetup(name, setup_axes) => name == Some(axis) || setup_axes.contains(&axis),
            Self::Ignored => true,
        }
    }
}

pub(crate) struct AxesDeserializer<'a>(pub(crate) &'a Axes, pub(crate) Extra<'a>);

impl<'de> de::Deserializer<'de> for AxesDeserializer<'_> {
    type Error = AxisError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, AxisError> {
        visitor.visit_map(AxesAccess {
            rest: Box::new(self.0.iter()),
            value: None,
        })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, AxisError> {
        let Self(axes, extra) = self;
        let kept = axes
            .iter()
            .filter(move |(axis, _)| !extra.is_ignored(axis, fields));
        visitor.visit_map(AxesAccess {
            rest: Box::new(kept),
            value: None,
        })
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, AxisError> {
        visitor.visit_newtype_struct(self)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

/// Returns the field names of a struct, or an empty slice for any other type.
pub(crate) fn fields_of<T: DeserializeOwned>() -> &'static [&'static str] {
    let seen = Cell::new(&[] as &[&str]);
    // This always fails, but records the field names first.
    let _ = T::deserialize(Fields(&seen));
    seen.get()
}

struct Fields<'a>(&'a Cell<&'static [&'static str]>);

impl<'de> de::Deserializer<'de> for Fields<'_> {
    type Error = AxisError;

    fn deserialize_any<V: Visitor<'de>>(self, _visitor: V) -> Result<V::Value, AxisError> {
        Err(de::Error::custom("asked for its fields only"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, AxisError> {
        self.0.set(fields);
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option
        unit unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

struct AxesAccess<'a> {
    rest: Box<dyn Iterator<Item = (&'a str, &'a Value)> + 'a>,
    value: Option<(&'a str, &'a Value)>,
}

impl<'de> de::MapAccess<'de> for AxesAccess<'_> {
    type Error = AxisError;

    fn next_key_seed<K: de::DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, AxisError> {
        self.value = self.rest.next();
        let Some((name, _)) = self.value else {
            return Ok(None);
        };
        let key: StringDeserializer<AxisError> = name.to_owned().into_deserializer();
        seed.deserialize(key).map(Some)
    }

    fn next_value_seed<V: de::DeserializeSeed<'de>>(
        &mut self,
        seed: V,
    ) -> Result<V::Value, AxisError> {
        let (name, value) = self
            .value
            .take()
            .ok_or_else(|| de::Error::custom("a value without its axis"))?;
        seed.deserialize(ValueDeserializer(value))
            .map_err(|error| AxisError {
                axis: error.axis.or_else(|| Some(name.to_owned())),
                problem: error.problem,
            })
    }
}

struct ValueDeserializer<'a>(&'a Value);

impl<'de> de::Deserializer<'de> for ValueDeserializer<'_> {
    type Error = AxisError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, AxisError> {
        match self.0 {
            Value::Bool(value) => visitor.visit_bool(*value),
            Value::Int(value) => visitor.visit_i64(*value),
            Value::Float(value) => visitor.visit_f64(*value),
            Value::Text(value) => visitor.visit_str(value),
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, AxisError> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, AxisError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, AxisError> {
        match self.0 {
            Value::Text(word) => {
                let word: StringDeserializer<AxisError> = word.clone().into_deserializer();
                de::Deserializer::deserialize_enum(word, name, variants, visitor)
            }
            other => Err(de::Error::unknown_variant(&other.to_string(), variants)),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf
        unit unit_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}
