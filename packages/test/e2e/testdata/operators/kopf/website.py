"""Serves a static page with a ConfigMap, a Deployment and a Service. It refuses to take over other people's objects."""
import os

import kopf
from kubernetes import client

BUG = os.environ.get("BUG") == "1"
RESOURCE = ("example.com", "v1", "websites")


def children(name, spec):
    labels = {"website": name}
    container = {"name": "web", "image": "nginx:1.27", "volumeMounts": [{"name": "page", "mountPath": "site"}]}
    pod = {"containers": [container], "volumes": [{"name": "page", "configMap": {"name": name}}]}
    template = {"metadata": {"labels": labels}, "spec": pod}
    core, apps = client.CoreV1Api(), client.AppsV1Api()
    yield core, "config_map", {"data": {"index.html": spec["page"]}}
    yield apps, "deployment", {"spec": {"replicas": spec["replicas"], "selector": {"matchLabels": labels}, "template": template}}
    yield core, "service", {"spec": {"selector": labels, "ports": [{"port": 80}]}}


@kopf.on.create(*RESOURCE)
@kopf.on.update(*RESOURCE)
def deploy(spec, name, namespace, uid, reason, patch, **_):
    for api, kind, child in children(name, spec):
        child["metadata"] = {"name": name}
        kopf.append_owner_reference(child)
        try:
            getattr(api, f"create_namespaced_{kind}")(namespace, child)
        except client.ApiException as error:
            if error.status != 409:
                raise
            if BUG and reason == "create":
                foreign = True  # A new Website has no children yet.
            else:
                owners = getattr(api, f"read_namespaced_{kind}")(name, namespace).metadata.owner_references
                foreign = all(owner.uid != uid for owner in owners or [])
            if foreign:
                patch.status["phase"] = "NameTaken"
                raise kopf.PermanentError(f"{kind} {name} belongs to someone else")
            getattr(api, f"patch_namespaced_{kind}")(name, namespace, child)
    patch.status["phase"] = "Deployed"
