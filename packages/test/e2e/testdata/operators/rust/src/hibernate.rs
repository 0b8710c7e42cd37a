//! Scales a Deployment to zero, and later restores its size.
use crate::helpers::{Item, bug};
use k8s_openapi::api::apps::v1::Deployment;
use kube::{Result, api::Patch, runtime::controller::Action};
use serde_json::{Value, json};

pub async fn sync(item: Item) -> Result<Action> {
    let saved = item.status("savedReplicas");
    if item.spec("asleep") == true {
        if item.status("phase") != "Asleep" {
            if bug() || saved.is_null() {
                let target = item.api::<Deployment>().get(item.text("target")).await?;
                let replicas = target.spec.replicas;
                item.set_status(json!({"savedReplicas": replicas})).await?;
            }
            scale(&item, &json!(0)).await?;
            item.set_status(json!({"phase": "Asleep"})).await?;
        }
    } else if item.status("phase") != "Awake" || !saved.is_null() {
        if !saved.is_null() {
            item.set_status(json!({"phase": "Waking"})).await?;
            scale(&item, saved).await?;
        }
        item.set_status(json!({"phase": "Awake", "savedReplicas": null}))
            .await?;
    }
    Ok(Action::await_change())
}

async fn scale(item: &Item, replicas: &Value) -> Result<()> {
    let patch = Patch::Merge(json!({"spec": {"replicas": replicas}}));
    item.api::<Deployment>()
        .patch_scale(item.text("target"), &Default::default(), &patch)
        .await?;
    Ok(())
}
