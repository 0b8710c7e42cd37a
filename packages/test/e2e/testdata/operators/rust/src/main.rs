//! Runs the operator that the first argument names.
mod access;
mod proxy;
mod report;
mod sandbox;
mod tunnel;

use kube::api::{ObjectMeta, PatchParams};
use kube::{Client, Resource};

pub type Result<T> = std::result::Result<T, kube::Error>;

pub fn bug() -> bool {
    std::env::var("BUG").as_deref() == Ok("1")
}

pub fn has_code(error: &kube::Error, code: u16) -> bool {
    matches!(error, kube::Error::Api(response) if response.code == code)
}

pub fn apply_params() -> PatchParams {
    PatchParams::apply("operators").force()
}

/// Metadata for a child of `owner`.
pub fn child<K: Resource<DynamicType = ()>>(owner: &K, name: &str) -> ObjectMeta {
    ObjectMeta {
        name: Some(name.into()),
        namespace: owner.meta().namespace.clone(),
        owner_references: owner.controller_owner_ref(&()).map(|r| vec![r]),
        ..Default::default()
    }
}

pub fn typed<K: serde::de::DeserializeOwned>(value: serde_json::Value) -> Result<K> {
    serde_json::from_value(value).map_err(kube::Error::SerdeError)
}

pub async fn log<T, E: std::fmt::Debug>(result: std::result::Result<T, E>) {
    if let Err(error) = result {
        eprintln!("{error:?}");
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    std::env::var("KUBECONFIG").expect("KUBECONFIG must be set");
    let client = Client::try_default().await?;
    match std::env::args().nth(1).as_deref() {
        Some("access") => access::run(client).await,
        Some("proxy") => proxy::run(client).await,
        Some("report") => report::run(client).await,
        Some("sandbox") => sandbox::run(client).await,
        Some("tunnel") => tunnel::run(client).await,
        _ => panic!("usage: operators NAME"),
    }
    Ok(())
}
