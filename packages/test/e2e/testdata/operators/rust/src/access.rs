//! A Grant binds a user to a ClusterRole. The binding has no namespace, so a finalizer deletes it.
use crate::{apply_params, bug, has_code, log, Result};
use k8s_openapi::api::rbac::v1::ClusterRoleBinding;
use kube::api::Patch;
use futures::StreamExt;
use kube::runtime::{controller::Action, watcher, Controller};
use kube::{Api, Client, CustomResource, ResourceExt};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{sync::Arc, time::Duration};

#[derive(CustomResource, Clone, Debug, Deserialize, Serialize)]
#[kube(group = "bench.example.com", version = "v1", kind = "Grant", namespaced, schema = "disabled")]
pub struct GrantSpec {
    user: String,
    role: String,
}

const FINALIZER: &str = "bench.example.com/revoke";

async fn set_finalizers(grants: &Api<Grant>, grant: &Grant, finalizers: Vec<String>) -> Result<()> {
    let patch = json!({ "metadata": { "resourceVersion": grant.resource_version(), "finalizers": finalizers } });
    grants.patch(&grant.name_any(), &Default::default(), &Patch::Merge(patch)).await.map(drop)
}

async fn reconcile(seen: Arc<Grant>, client: Arc<Client>) -> Result<Action> {
    let namespace = seen.namespace().unwrap();
    let grants: Api<Grant> = Api::namespaced((*client).clone(), &namespace);
    let bindings: Api<ClusterRoleBinding> = Api::all((*client).clone());
    let Some(grant) = grants.get_opt(&seen.name_any()).await? else {
        return Ok(Action::await_change());
    };
    let name = format!("grant-{namespace}-{}", grant.name_any());
    let mut finalizers = grant.finalizers().to_vec();

    if grant.metadata.deletion_timestamp.is_some() {
        match bindings.delete(&name, &Default::default()).await {
            Err(e) if bug() => eprintln!("binding {name} is probably gone: {e}"),
            Err(e) if !has_code(&e, 404) => return Err(e),
            _ => {}
        }
        finalizers.retain(|f| f != FINALIZER);
        set_finalizers(&grants, &grant, finalizers).await?;
        return Ok(Action::await_change());
    }
    if !finalizers.iter().any(|f| f == FINALIZER) {
        finalizers.push(FINALIZER.into());
        set_finalizers(&grants, &grant, finalizers).await?;
    }
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRoleBinding",
        "metadata": { "name": name },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": grant.spec.role },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": grant.spec.user }],
    });
    bindings.patch(&name, &apply_params(), &Patch::Apply(binding)).await?;
    Ok(Action::requeue(Duration::from_secs(300)))
}

fn error_policy(_: Arc<Grant>, _: &kube::Error, _: Arc<Client>) -> Action {
    Action::requeue(Duration::from_secs(15))
}

pub async fn run(client: Client) {
    Controller::new(Api::<Grant>::all(client.clone()), watcher::Config::default())
        .run(reconcile, error_policy, Arc::new(client))
        .for_each(log)
        .await;
}
