"""A Runner is an account for CI with a random token, in the namespace of the builds."""
import os
import secrets

import kopf
from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "bench.example.com"


@kopf.on.startup()
def connect(**_):
    config.load_kube_config(os.environ["KUBECONFIG"])


def tolerate(status, call, *args):
    try:
        call(*args)
    except client.ApiException as error:
        if error.status != status:
            raise


@kopf.on.create(GROUP, "v1", "runners")
def register(spec, name, namespace, **_):
    api = client.CoreV1Api()
    target = spec["buildNamespace"]
    # Owner references cannot cross namespaces, so the delete handler cleans up.
    metadata = {"name": f"{namespace}-{name}", "labels": {"runner": name}}
    token = {"metadata": metadata, "stringData": {"token": secrets.token_urlsafe()}}
    tolerate(409, api.create_namespaced_secret, target, token)
    tolerate(409, api.create_namespaced_service_account, target, {"metadata": metadata})


@kopf.on.delete(GROUP, "v1", "runners")
def unregister(spec, name, namespace, **_):
    api = client.CoreV1Api()
    for delete in (api.delete_namespaced_service_account, api.delete_namespaced_secret):
        if BUG:
            delete(f"{namespace}-{name}", spec["buildNamespace"])
        else:
            tolerate(404, delete, f"{namespace}-{name}", spec["buildNamespace"])
