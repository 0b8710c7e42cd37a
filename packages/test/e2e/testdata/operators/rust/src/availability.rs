//! Gives a Deployment a disruption budget and an autoscaler.
use crate::*;
use futures::StreamExt;
use k8s_openapi::api::{autoscaling::v2::HorizontalPodAutoscaler, policy::v1::PodDisruptionBudget};
use kube::{runtime::Controller, CustomResource};
use serde::{Deserialize, Serialize};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "example.com", version = "v1", kind = "ServiceLevel", namespaced, schema = "disabled")]
pub struct Spec {
    deployment: String,
    min: i32,
    max: i32,
}

async fn reconcile(cached: Arc<ServiceLevel>, client: Arc<Client>) -> Result<Action> {
    let Some(level) = current(&client, &*cached).await? else { return Ok(Action::await_change()) };
    let Spec { deployment, min, max } = &level.spec;
    let budget = json!({ "spec": { "minAvailable": min - 1, "selector": { "matchLabels": { "app": deployment } } } });
    apply_child::<PodDisruptionBudget>(&client, &level, budget).await?;
    let target = json!({ "apiVersion": "apps/v1", "kind": "Deployment", "name": deployment });
    let scaler = json!({ "spec": { "scaleTargetRef": target, "minReplicas": min, "maxReplicas": max } });
    apply_child::<HorizontalPodAutoscaler>(&client, &level, scaler).await?;
    set_status(&client, &level, json!({ "observedGeneration": level.metadata.generation })).await?;
    Ok(Action::requeue(Duration::from_secs(300)))
}

fn on_error(level: Arc<ServiceLevel>, error: &kube::Error, client: Arc<Client>) -> Action {
    // The server has rejected the request, so only a new spec can help.
    if bug() && matches!(error, kube::Error::Api(_)) {
        eprintln!("rejected: {error}");
        return Action::await_change();
    }
    retry(level, error, client)
}

pub async fn run(client: Client) {
    Controller::new(Api::<ServiceLevel>::all(client.clone()), Default::default())
        .owns(Api::<PodDisruptionBudget>::all(client.clone()), Default::default())
        .owns(Api::<HorizontalPodAutoscaler>::all(client.clone()), Default::default())
        .run(reconcile, on_error, Arc::new(client))
        .for_each(|_| async {})
        .await
}
