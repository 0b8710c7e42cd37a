//! A Proxy is a DaemonSet that reads its configuration only at startup, so a change restarts it.
use crate::{apply_params, bug, child, log, Result};
use k8s_openapi::api::{apps::v1::DaemonSet, core::v1::ConfigMap};
use k8s_openapi::chrono::Utc;
use kube::api::Patch;
use sha2::{Digest, Sha256};
use futures::StreamExt;
use kube::runtime::{controller::Action, watcher, Controller};
use kube::{Api, Client, CustomResource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{sync::Arc, time::Duration};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "bench.example.com", version = "v1", kind = "Proxy", namespaced, schema = "disabled")]
pub struct ProxySpec {
    upstream: String,
}

fn running_checksum(set: &DaemonSet) -> Option<&String> {
    set.spec.as_ref()?.template.metadata.as_ref()?.annotations.as_ref()?.get("checksum/config")
}

async fn reconcile(proxy: Arc<Proxy>, client: Arc<Client>) -> Result<Action> {
    let (name, namespace) = (proxy.name_any(), proxy.namespace().unwrap());
    let maps: Api<ConfigMap> = Api::namespaced((*client).clone(), &namespace);
    let sets: Api<DaemonSet> = Api::namespaced((*client).clone(), &namespace);
    let config = format!("proxy_pass http://{};\n", proxy.spec.upstream);
    let checksum = format!("{:x}", Sha256::digest(&config));

    let stored = maps.get_opt(&name).await?.and_then(|map| map.data?.remove("proxy.conf"));
    let changed = stored.as_ref() != Some(&config);
    if changed {
        let map = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": child(&*proxy, &name), "data": { "proxy.conf": config },
        });
        maps.patch(&name, &apply_params(), &Patch::Apply(map)).await?;
    }
    let roll_out = match sets.get_opt(&name).await? {
        None => true,
        Some(_) if bug() => changed,
        Some(set) => running_checksum(&set) != Some(&checksum),
    };
    if roll_out {
        let annotations = json!({ "checksum/config": checksum, "bench.example.com/restartedAt": Utc::now().to_rfc3339() });
        let set = json!({
            "apiVersion": "apps/v1", "kind": "DaemonSet",
            "metadata": child(&*proxy, &name),
            "spec": {
                "selector": { "matchLabels": { "proxy": name } },
                "template": {
                    "metadata": { "labels": { "proxy": name }, "annotations": annotations },
                    "spec": {
                        "containers": [{
                            "name": "nginx", "image": "nginx:1.27",
                            "volumeMounts": [{ "name": "config", "mountPath": "/etc/nginx/proxy" }],
                        }],
                        "volumes": [{ "name": "config", "configMap": { "name": name } }],
                    },
                },
            },
        });
        sets.patch(&name, &apply_params(), &Patch::Apply(set)).await?;
    }
    Ok(Action::requeue(Duration::from_secs(180)))
}

fn error_policy(_: Arc<Proxy>, _: &kube::Error, _: Arc<Client>) -> Action {
    Action::requeue(Duration::from_secs(10))
}

pub async fn run(client: Client) {
    Controller::new(Api::<Proxy>::all(client.clone()), watcher::Config::default())
        .owns(Api::<ConfigMap>::all(client.clone()), watcher::Config::default())
        .owns(Api::<DaemonSet>::all(client.clone()), watcher::Config::default())
        .run(reconcile, error_policy, Arc::new(client))
        .for_each(log)
        .await;
}
