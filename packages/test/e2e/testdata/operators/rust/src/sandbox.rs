//! A Sandbox runs untrusted code in a Deployment whose pods have no network access.
use crate::{bug, child, has_code, log, typed, Result};
use k8s_openapi::api::{apps::v1::Deployment, networking::v1::NetworkPolicy};
use futures::StreamExt;
use kube::runtime::{controller::Action, watcher, Controller};
use kube::{Api, Client, CustomResource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{sync::Arc, time::Duration};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "bench.example.com", version = "v1", kind = "Sandbox", plural = "sandboxes", namespaced, schema = "disabled")]
pub struct SandboxSpec {
    image: String,
}

async fn reconcile(sandbox: Arc<Sandbox>, client: Arc<Client>) -> Result<Action> {
    let (name, namespace) = (sandbox.name_any(), sandbox.namespace().unwrap());
    let deployments: Api<Deployment> = Api::namespaced((*client).clone(), &namespace);
    let policies: Api<NetworkPolicy> = Api::namespaced((*client).clone(), &namespace);

    let labels = json!({ "sandbox": name });
    let desired = typed(json!({
        "metadata": child(&*sandbox, &name),
        "spec": {
            "selector": { "matchLabels": labels },
            "template": {
                "metadata": { "labels": labels },
                "spec": { "containers": [{ "name": "code", "image": sandbox.spec.image }] },
            },
        },
    }))?;
    let deployment = match deployments.create(&Default::default(), &desired).await {
        Ok(created) => created,
        Err(e) if has_code(&e, 409) && bug() => Deployment::default(),
        Err(e) if has_code(&e, 409) => deployments.get(&name).await?,
        Err(e) => return Err(e),
    };
    if policies.get_opt(&name).await?.is_none() {
        let policy = typed(json!({
            "metadata": child(&*sandbox, &name),
            "spec": {
                "podSelector": deployment.spec.unwrap_or_default().selector,
                "policyTypes": ["Ingress", "Egress"],
            },
        }))?;
        policies.create(&Default::default(), &policy).await?;
    }
    Ok(Action::requeue(Duration::from_secs(120)))
}

fn error_policy(_: Arc<Sandbox>, _: &kube::Error, _: Arc<Client>) -> Action {
    Action::requeue(Duration::from_secs(60))
}

pub async fn run(client: Client) {
    Controller::new(Api::<Sandbox>::all(client.clone()), watcher::Config::default())
        .owns(Api::<NetworkPolicy>::all(client.clone()), watcher::Config::default())
        .run(reconcile, error_policy, Arc::new(client))
        .for_each(log)
        .await;
}
