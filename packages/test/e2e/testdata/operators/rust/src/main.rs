//! Runs one kube-rs operator: operators NAME.
mod allowlist;
mod appconfig;
mod availability;
mod binding;

use k8s_openapi::NamespaceResourceScope;
use kube::api::{Api, Patch, PatchParams};
use kube::runtime::controller::Action;
use kube::{Client, Resource, ResourceExt, Result};
use serde::de::DeserializeOwned;
use serde_json::{json, Value};
use std::{fmt::Debug, sync::Arc, time::Duration};

const RETRY: Duration = Duration::from_secs(15);

trait Namespaced: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned {}
impl<K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned> Namespaced for K {}

fn bug() -> bool {
    std::env::var("BUG").is_ok_and(|value| value == "1")
}

/// The API for K in the namespace of an object.
fn beside<K: Namespaced>(client: &Client, object: &impl Namespaced) -> Api<K> {
    Api::namespaced(client.clone(), &object.namespace().unwrap_or_default())
}

/// Reads a cached object again. Returns None if it is gone or terminating.
async fn current<K: Namespaced>(client: &Client, cached: &K) -> Result<Option<K>> {
    let object = beside::<K>(client, cached).get_opt(&cached.name_any()).await?;
    Ok(object.filter(|object| object.meta().deletion_timestamp.is_none()))
}

async fn apply<K: Namespaced>(api: &Api<K>, name: &str, mut body: Value) -> Result<K> {
    body["apiVersion"] = json!(K::api_version(&()));
    body["kind"] = json!(K::kind(&()));
    body["metadata"]["name"] = json!(name);
    api.patch(name, &PatchParams::apply("operators").force(), &Patch::Apply(body)).await
}

/// Applies a child that has the name of its owner.
async fn apply_child<K: Namespaced>(client: &Client, owner: &impl Namespaced, mut body: Value) -> Result<K> {
    body["metadata"]["ownerReferences"] = json!([owner.controller_owner_ref(&())]);
    apply(&beside(client, owner), &owner.name_any(), body).await
}

async fn set_status<K: Namespaced>(client: &Client, object: &K, status: Value) -> Result<K> {
    let patch = Patch::Merge(json!({ "status": status }));
    beside::<K>(client, object).patch_status(&object.name_any(), &PatchParams::default(), &patch).await
}

fn retry<K, C>(_: Arc<K>, error: &kube::Error, _: Arc<C>) -> Action {
    eprintln!("reconcile failed: {error}");
    Action::requeue(RETRY)
}

#[tokio::main]
async fn main() -> Result<()> {
    let client = Client::try_default().await?;
    match std::env::args().nth(1).as_deref() {
        Some("allowlist") => allowlist::run(client).await,
        Some("appconfig") => appconfig::run(client).await,
        Some("availability") => availability::run(client).await,
        Some("binding") => binding::run(client).await,
        _ => panic!("usage: operators NAME"),
    }
    Ok(())
}
