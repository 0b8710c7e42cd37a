//! Writes an application's settings to a ConfigMap, and restarts the application when they change.
use crate::*;
use futures::StreamExt;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::ConfigMap};
use kube::{runtime::Controller, CustomResource};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "example.com", version = "v1", kind = "AppConfig", namespaced, schema = "disabled")]
pub struct Spec {
    deployment: String,
    settings: BTreeMap<String, String>,
}

async fn reconcile(cached: Arc<AppConfig>, client: Arc<Client>) -> Result<Action> {
    let Some(config) = current(&client, &*cached).await? else { return Ok(Action::await_change()) };
    let settings = &config.spec.settings;
    let stored = beside::<ConfigMap>(&client, &config).get_opt(&config.name_any()).await?;
    let changed = stored.and_then(|map| map.data).as_ref() != Some(settings);
    if changed {
        apply_child::<ConfigMap>(&client, &config, json!({ "data": settings })).await?;
    }
    let checksum = format!("{:x}", Sha256::digest(json!(settings).to_string()));
    if changed || !bug() {
        let patch = json!({ "spec": { "template": { "metadata": { "annotations": { "example.com/config": checksum } } } } });
        let deployments = beside::<Deployment>(&client, &config);
        deployments.patch(&config.spec.deployment, &PatchParams::default(), &Patch::Merge(patch)).await?;
    }
    set_status(&client, &config, json!({ "checksum": checksum })).await?;
    Ok(Action::requeue(Duration::from_secs(300)))
}

pub async fn run(client: Client) {
    Controller::new(Api::<AppConfig>::all(client.clone()), Default::default())
        .owns(Api::<ConfigMap>::all(client.clone()), Default::default())
        .run(reconcile, retry, Arc::new(client))
        .for_each(|_| async {})
        .await
}
