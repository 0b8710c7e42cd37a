//! Raises the pod limit of a ResourceQuota by the amount of each Reservation.
use crate::helpers::{Item, bug};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::{ResourceExt, Result, runtime::controller::Action};
use serde_json::json;

pub async fn sync(item: Item) -> Result<Action> {
    let api = item.api::<ResourceQuota>();
    let key = format!("reservations.example.com/{}", item.name());
    let wanted = item.spec("pods").as_i64().unwrap_or(0);
    let mut quota = api.get(item.text("quota")).await?;
    let granted = quota.annotations().get(&key).and_then(|n| n.parse().ok());
    let delta = wanted - granted.unwrap_or(0);
    if delta != 0 {
        let add = |quota: &mut ResourceQuota| {
            let hard = quota
                .spec
                .get_or_insert_default()
                .hard
                .get_or_insert_default();
            let limit = hard.entry("pods".into()).or_default();
            limit.0 = (limit.0.parse().unwrap_or(0) + delta).to_string();
            quota
                .annotations_mut()
                .insert(key.clone(), wanted.to_string());
        };
        let (name, params) = (quota.name_any(), Default::default());
        add(&mut quota);
        // The quota is shared, so try once more before backing off.
        if let Err(error) = api.replace(&name, &params, &quota).await {
            if !bug() && !matches!(&error, kube::Error::Api(status) if status.code == 409) {
                return Err(error);
            }
            quota = api.get(&name).await?;
            add(&mut quota);
            api.replace(&name, &params, &quota).await?;
        }
    }
    item.set_status(json!({"granted": wanted})).await?;
    Ok(Action::await_change())
}
