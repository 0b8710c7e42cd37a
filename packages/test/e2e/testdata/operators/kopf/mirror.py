"""Copies a Secret into other namespaces, and removes the copies that are no longer wanted."""
import os

import kopf
from kubernetes import client

BUG = os.environ.get("BUG") == "1"
RESOURCE = ("example.com", "v1", "secretmirrors")
LABEL = "example.com/mirror"


def prune(owner, keep):
    core = client.CoreV1Api()
    for copy in core.list_secret_for_all_namespaces(label_selector=f"{LABEL}={owner}").items:
        if copy.metadata.namespace in keep:
            continue
        try:
            core.delete_namespaced_secret(copy.metadata.name, copy.metadata.namespace)
        except client.ApiException as error:
            # The copy may be gone already.
            if not BUG and error.status != 404:
                raise


@kopf.on.resume(*RESOURCE)
@kopf.on.create(*RESOURCE)
@kopf.on.update(*RESOURCE)
def sync(spec, name, namespace, patch, **_):
    core, owner = client.CoreV1Api(), f"{namespace}.{name}"
    source = core.read_namespaced_secret(spec["secret"], namespace)
    copy = {"metadata": {"name": name, "labels": {LABEL: owner}}, "type": source.type, "data": source.data}
    for target in spec["namespaces"]:
        try:
            core.create_namespaced_secret(target, copy)
        except client.ApiException as error:
            if error.status != 409:
                raise
            core.replace_namespaced_secret(name, target, copy)
    prune(owner, spec["namespaces"])
    patch.status["copies"] = len(spec["namespaces"])


@kopf.on.delete(*RESOURCE)
def remove(name, namespace, **_):
    prune(f"{namespace}.{name}", [])
