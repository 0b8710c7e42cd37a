//! A Report is a query that a CronJob runs on a schedule.
use crate::{apply_params, bug, child, log, Result};
use k8s_openapi::api::batch::v1::CronJob;
use kube::api::Patch;
use futures::StreamExt;
use kube::runtime::{controller::Action, watcher, Controller};
use kube::{Api, Client, CustomResource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{sync::Arc, time::Duration};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "bench.example.com", version = "v1", kind = "Report", namespaced, schema = "disabled")]
pub struct ReportSpec {
    schedule: String,
    query: String,
    #[serde(default)]
    paused: bool,
}

async fn reconcile(report: Arc<Report>, client: Arc<Client>) -> Result<Action> {
    let name = report.name_any();
    let cron_jobs: Api<CronJob> = Api::namespaced((*client).clone(), &report.namespace().unwrap());
    let desired = json!({
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "metadata": child(&*report, &name),
        "spec": {
            "schedule": report.spec.schedule,
            "suspend": report.spec.paused,
            "concurrencyPolicy": "Forbid",
            "jobTemplate": { "spec": { "template": { "spec": {
                "restartPolicy": "Never",
                "containers": [{ "name": "query", "image": "reporter:2", "args": [report.spec.query] }],
            }}}},
        },
    });
    cron_jobs.patch(&name, &apply_params(), &Patch::Apply(desired)).await?;
    Ok(Action::await_change())
}

fn error_policy(_: Arc<Report>, _: &kube::Error, _: Arc<Client>) -> Action {
    if bug() {
        return Action::await_change();
    }
    Action::requeue(Duration::from_secs(30))
}

pub async fn run(client: Client) {
    Controller::new(Api::<Report>::all(client.clone()), watcher::Config::default())
        .owns(Api::<CronJob>::all(client.clone()), watcher::Config::default())
        .run(reconcile, error_policy, Arc::new(client))
        .for_each(log)
        .await;
}
