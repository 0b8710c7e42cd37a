//! Keeps an autoscaler for each Scaler, with the limit from an immutable profile.
use crate::helpers::{Item, bug, control, retry};
use futures::StreamExt;
use k8s_openapi::api::{autoscaling::v2::HorizontalPodAutoscaler, core::v1::ConfigMap};
use kube::runtime::{WatchStreamExt, controller::Action, reflector, watcher};
use kube::{Api, Client, ResourceExt, Result};
use serde_json::json;
use std::time::Duration;

pub async fn run(client: Client) {
    let (profiles, writer) = reflector::store();
    let api = Api::<ConfigMap>::default_namespaced(client.clone());
    let events = watcher(api, Default::default()).default_backoff();
    tokio::spawn(events.reflect(writer).for_each(|_| async {}));
    profiles
        .wait_until_ready()
        .await
        .expect("the reflector runs");
    let reconcile = move |item| sync(item, profiles.clone());
    control(client, "Scaler", reconcile, retry).await;
}

async fn sync(item: Item, profiles: reflector::Store<ConfigMap>) -> Result<Action> {
    let profile = profiles.find(|config| config.name_any() == item.text("profile"));
    let Some(limit) = profile.and_then(|p| p.data.as_ref()?.get("max")?.parse::<i32>().ok()) else {
        eprintln!("{} names no valid profile", item.name());
        return Ok(if bug() {
            Action::await_change()
        } else {
            Action::requeue(Duration::from_secs(120))
        });
    };
    let spec = json!({
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": item.name()},
        "maxReplicas": limit,
    });
    item.apply::<HorizontalPodAutoscaler>(spec).await?;
    Ok(Action::await_change())
}
