//! Merges the AllowedRanges of its namespace into one NetworkPolicy for the gateway.
use crate::*;
use futures::StreamExt;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::runtime::{watcher, watcher::Event, WatchStreamExt};
use kube::CustomResource;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "example.com", version = "v1", kind = "AllowedRange", namespaced, schema = "disabled")]
pub struct Spec {
    cidr: String,
}

async fn publish(policies: &Api<NetworkPolicy>, ranges: &BTreeMap<String, String>) {
    let rules: Vec<_> = ranges.values().map(|cidr| json!({ "from": [{ "ipBlock": { "cidr": cidr } }] })).collect();
    let spec = json!({ "podSelector": { "matchLabels": { "app": "gateway" } }, "policyTypes": ["Ingress"], "ingress": rules });
    while let Err(error) = apply(policies, "allowlist", json!({ "spec": spec })).await {
        eprintln!("cannot write the policy: {error}");
        tokio::time::sleep(RETRY).await;
    }
}

pub async fn run(client: Client) {
    let policies = Api::default_namespaced(client.clone());
    let mut events = watcher(Api::<AllowedRange>::default_namespaced(client), Default::default()).default_backoff().boxed();
    let mut ranges = BTreeMap::new();
    while let Some(event) = events.next().await {
        let complete = matches!(event, Ok(Event::InitDone | Event::Apply(_) | Event::Delete(_)));
        match event {
            Ok(Event::Init) if !bug() => ranges.clear(),
            Ok(Event::InitApply(range) | Event::Apply(range)) => drop(ranges.insert(range.name_any(), range.spec.cidr)),
            Ok(Event::Delete(range)) => drop(ranges.remove(&range.name_any())),
            Ok(_) => {}
            Err(error) => eprintln!("watch failed: {error}"),
        }
        if complete {
            publish(&policies, &ranges).await;
        }
    }
}
