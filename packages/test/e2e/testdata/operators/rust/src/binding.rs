//! Writes the host and port of a Service to a ConfigMap, for an application to use.
use crate::*;
use futures::StreamExt;
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use kube::runtime::reflector::{self, ObjectRef, Store};
use kube::runtime::{watcher, Controller, WatchStreamExt};
use kube::CustomResource;
use serde::{Deserialize, Serialize};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "example.com", version = "v1", kind = "ServiceBinding", namespaced, schema = "disabled")]
pub struct Spec {
    service: String,
}

async fn reconcile(cached: Arc<ServiceBinding>, context: Arc<(Client, Store<Service>)>) -> Result<Action> {
    let (client, services) = &*context;
    let Some(binding) = current(client, &*cached).await? else { return Ok(Action::await_change()) };
    let (name, namespace) = (&binding.spec.service, binding.namespace().unwrap_or_default());
    let service = services.get(&ObjectRef::new(name).within(&namespace));
    let Some(port) = service.and_then(|service| Some(service.spec.as_ref()?.ports.as_ref()?.first()?.port)) else {
        set_status(client, &binding, json!({ "phase": "ServiceNotFound" })).await?;
        return Ok(if bug() { Action::await_change() } else { Action::requeue(RETRY) });
    };
    let data = json!({ "data": { "HOST": format!("{name}.{namespace}.svc"), "PORT": port.to_string() } });
    apply_child::<ConfigMap>(client, &binding, data).await?;
    set_status(client, &binding, json!({ "phase": "Bound" })).await?;
    Ok(Action::requeue(Duration::from_secs(300)))
}

pub async fn run(client: Client) {
    let (services, writer) = reflector::store();
    let events = watcher(Api::<Service>::all(client.clone()), Default::default()).default_backoff();
    tokio::spawn(events.reflect(writer).for_each(|_| async {}));
    services.wait_until_ready().await.expect("the Service watcher has ended");
    Controller::new(Api::<ServiceBinding>::all(client.clone()), Default::default())
        .owns(Api::<ConfigMap>::all(client.clone()), Default::default())
        .run(reconcile, retry, Arc::new((client, services)))
        .for_each(|_| async {})
        .await
}
