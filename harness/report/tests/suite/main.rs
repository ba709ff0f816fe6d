//! Reports of a synthetic paper: what they say, that they come back from their files to the bit,
//! and that they survive kills and damage.

mod annotations;
mod claims_json;
mod collected;
mod committed;
mod damage;
mod drawing;
mod export;
mod figures;
mod files;
mod pages;
mod parquet;
mod properties;
mod stability;
mod synthetic;
