//! A Tunnel has two Secrets, one for each end, with the same random key.
use crate::{bug, child, log, typed, Result};
use k8s_openapi::api::core::v1::Secret;
use rand::distr::{Alphanumeric, SampleString};
use futures::StreamExt;
use kube::runtime::{controller::Action, watcher, Controller};
use kube::{Api, Client, CustomResource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{sync::Arc, time::Duration};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "bench.example.com", version = "v1", kind = "Tunnel", namespaced, schema = "disabled")]
pub struct TunnelSpec {
    endpoint: String,
}

fn stored_key(secret: &Secret) -> Option<String> {
    String::from_utf8(secret.data.as_ref()?.get("psk")?.0.clone()).ok()
}

async fn reconcile(tunnel: Arc<Tunnel>, client: Arc<Client>) -> Result<Action> {
    let secrets: Api<Secret> = Api::namespaced((*client).clone(), &tunnel.namespace().unwrap());
    let mut missing = Vec::new();
    let mut key = None;
    for end in ["server", "client"] {
        let name = format!("{}-{end}", tunnel.name_any());
        match secrets.get_opt(&name).await? {
            Some(secret) if !bug() => key = stored_key(&secret),
            Some(_) => {}
            None => missing.push(name),
        }
    }
    let key = key.unwrap_or_else(|| Alphanumeric.sample_string(&mut rand::rng(), 32));
    for name in missing {
        let secret = typed(json!({
            "metadata": child(&*tunnel, &name),
            "stringData": { "psk": key, "endpoint": tunnel.spec.endpoint },
        }))?;
        secrets.create(&Default::default(), &secret).await?;
    }
    Ok(Action::requeue(Duration::from_secs(300)))
}

fn error_policy(_: Arc<Tunnel>, _: &kube::Error, _: Arc<Client>) -> Action {
    Action::requeue(Duration::from_secs(5))
}

pub async fn run(client: Client) {
    Controller::new(Api::<Tunnel>::all(client.clone()), watcher::Config::default())
        .owns(Api::<Secret>::all(client.clone()), watcher::Config::default())
        .run(reconcile, error_policy, Arc::new(client))
        .for_each(log)
        .await;
}
