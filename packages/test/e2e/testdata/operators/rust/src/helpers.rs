use futures::StreamExt;
use k8s_openapi::NamespaceResourceScope;
use kube::api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::runtime::{Controller, controller::Action};
use kube::{Api, Client, Error, Resource, ResourceExt, Result};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

pub fn bug() -> bool {
    std::env::var("BUG").as_deref() == Ok("1")
}

pub fn retry(_: &Error) -> Action {
    Action::requeue(Duration::from_secs(15))
}

/// A custom resource, freshly read from the API server.
pub struct Item {
    pub object: DynamicObject,
    client: Client,
    resource: ApiResource,
}

impl Item {
    pub fn name(&self) -> String {
        self.object.name_any()
    }

    pub fn spec(&self, field: &str) -> &Value {
        &self.object.data["spec"][field]
    }

    pub fn text(&self, field: &str) -> &str {
        self.spec(field).as_str().unwrap_or_default()
    }

    pub fn status(&self, field: &str) -> &Value {
        &self.object.data["status"][field]
    }

    pub fn api<K: Resource<DynamicType = (), Scope = NamespaceResourceScope>>(&self) -> Api<K> {
        Api::default_namespaced(self.client.clone())
    }

    fn dynamic(&self, resource: &ApiResource) -> Api<DynamicObject> {
        Api::default_namespaced_with(self.client.clone(), resource)
    }

    pub async fn set_status(&self, status: Value) -> Result<()> {
        let patch = Patch::Merge(json!({"status": status}));
        self.dynamic(&self.resource)
            .patch_status(&self.name(), &Default::default(), &patch)
            .await?;
        Ok(())
    }

    /// Applies an owned object of the same name.
    pub async fn apply<K: Resource<DynamicType = ()>>(&self, spec: Value) -> Result<()> {
        let owner = self.object.controller_owner_ref(&self.resource);
        let patch = Patch::Apply(json!({
            "apiVersion": K::api_version(&()),
            "kind": K::kind(&()),
            "metadata": {"name": self.name(), "ownerReferences": [owner]},
            "spec": spec,
        }));
        self.dynamic(&ApiResource::erase::<K>(&()))
            .patch(
                &self.name(),
                &PatchParams::apply("operator").force(),
                &patch,
            )
            .await?;
        Ok(())
    }
}

/// Reconciles the resources of one kind in the client's namespace.
pub async fn control<S, F>(client: Client, kind: &str, sync: S, on_error: fn(&Error) -> Action)
where
    S: Fn(Item) -> F + Send + Sync + 'static,
    F: Future<Output = Result<Action>> + Send + 'static,
{
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("example.com", "v1", kind));
    let api = Api::<DynamicObject>::default_namespaced_with(client.clone(), &resource);
    let reconcile = |cached: Arc<DynamicObject>, sync: Arc<S>| {
        let (api, client, resource) = (api.clone(), client.clone(), resource.clone());
        async move {
            match api.get_opt(&cached.name_any()).await? {
                Some(object) => {
                    sync(Item {
                        object,
                        client,
                        resource,
                    })
                    .await
                }
                None => Ok(Action::await_change()),
            }
        }
    };
    Controller::new_with(api.clone(), Default::default(), resource.clone())
        .run(reconcile, |_, error, _| on_error(error), Arc::new(sync))
        .for_each(|result| async move {
            if let Err(error) = result {
                eprintln!("{error:?}");
            }
        })
        .await;
}
