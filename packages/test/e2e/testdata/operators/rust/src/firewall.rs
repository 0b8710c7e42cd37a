//! Keeps a NetworkPolicy for each Firewall.
use crate::helpers::{Item, bug, retry};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::{Error, Result, runtime::controller::Action};
use serde_json::json;

pub async fn sync(item: Item) -> Result<Action> {
    let spec = json!({
        "podSelector": {"matchLabels": {"app": item.name()}},
        "ingress": [{"from": [{"ipBlock": {"cidr": item.spec("allow")}}]}],
    });
    item.apply::<NetworkPolicy>(spec).await?;
    Ok(Action::await_change())
}

/// An invalid spec is not retried until the user changes it.
pub fn on_error(error: &Error) -> Action {
    let invalid = match error {
        Error::Api(status) if bug() => (400..500).contains(&status.code) && status.code != 409,
        Error::Api(status) => matches!(status.code, 400 | 422),
        _ => false,
    };
    if invalid {
        Action::await_change()
    } else {
        retry(error)
    }
}
