"""Keeps a database user's passwords. Raising spec.version by one adds a password; the one before it stays valid."""
import base64
import os
import secrets

import kopf
from kubernetes import client

BUG = os.environ.get("BUG") == "1"
RESOURCE = ("example.com", "v1", "databaseusers")
VERSION = "example.com/version"


def build(name, version, old):
    keys = [f"password-{n}" for n in (version - 1, version) if n > 0]
    data = {key: old.get(key) or base64.b64encode(secrets.token_hex(16).encode()).decode() for key in keys}
    secret = {"metadata": {"name": name, "annotations": {VERSION: str(version)}}, "data": data}
    kopf.append_owner_reference(secret)
    return secret


@kopf.on.create(*RESOURCE)
def create(spec, name, namespace, patch, **_):
    try:
        client.CoreV1Api().create_namespaced_secret(namespace, build(name, spec["version"], {}))
    except client.ApiException as error:
        if error.status != 409:
            raise
        store(name, namespace, patch, lambda _: spec["version"])
    patch.status["activeKey"] = f"password-{spec['version']}"


@kopf.on.update(*RESOURCE, field="spec.version")
def rotate(new, name, namespace, patch, **_):
    store(name, namespace, patch, lambda stored: stored + 1 if BUG else new)


def store(name, namespace, patch, next_version):
    core = client.CoreV1Api()
    old = core.read_namespaced_secret(name, namespace)
    version = next_version(int(old.metadata.annotations[VERSION]))
    secret = build(name, version, old.data)
    secret["metadata"]["resourceVersion"] = old.metadata.resource_version
    core.replace_namespaced_secret(name, namespace, secret)
    patch.status["activeKey"] = f"password-{version}"
