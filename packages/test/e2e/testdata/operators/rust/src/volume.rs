//! Creates a claim for each Workspace, with the size of its team's optional defaults.
use crate::helpers::{Item, bug};
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim};
use kube::{Result, runtime::controller::Action};
use serde_json::json;

pub async fn sync(item: Item) -> Result<Action> {
    let claims = item.api::<PersistentVolumeClaim>();
    if claims.get_opt(&item.name()).await?.is_none() {
        let (api, team) = (item.api::<ConfigMap>(), item.text("team"));
        let defaults = if bug() {
            api.get(team).await.ok()
        } else {
            api.get_opt(team).await?
        };
        let size = defaults.and_then(|config| config.data?.remove("size"));
        let spec = json!({
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": size.as_deref().unwrap_or("1Gi")}},
        });
        item.apply::<PersistentVolumeClaim>(spec).await?;
    }
    Ok(Action::await_change())
}
