"""Scales the Deployments of an environment to zero, and later back to their earlier size."""
import os

import kopf
from kubernetes import client

BUG = os.environ.get("BUG") == "1"
RESOURCE = ("example.com", "v1", "hibernations")
SAVED = "example.com/replicas-before-sleep"


def switch(namespace, selector, asleep):
    apps = client.AppsV1Api()
    for deployment in apps.list_namespaced_deployment(namespace, label_selector=selector).items:
        saved = (deployment.metadata.annotations or {}).get(SAVED)
        if asleep and (BUG or saved is None):
            replicas, saved = 0, str(deployment.spec.replicas)
        elif not asleep and saved is not None:
            replicas, saved = int(saved), None
        else:
            continue
        metadata = {"resourceVersion": deployment.metadata.resource_version, "annotations": {SAVED: saved}}
        apps.patch_namespaced_deployment(deployment.metadata.name, namespace, {"metadata": metadata, "spec": {"replicas": replicas}})


@kopf.on.create(*RESOURCE)
@kopf.on.update(*RESOURCE)
def sync(spec, namespace, patch, **_):
    switch(namespace, spec["selector"], spec["asleep"])
    patch.status["phase"] = "Asleep" if spec["asleep"] else "Awake"


@kopf.on.delete(*RESOURCE)
def wake(spec, namespace, **_):
    switch(namespace, spec["selector"], False)
