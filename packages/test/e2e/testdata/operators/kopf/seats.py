"""A Seat takes one licence from a Pool, whose status counts the licences in use."""
import os
import threading

import kopf
from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "bench.example.com"


@kopf.on.startup()
def connect(**_):
    config.load_kube_config(os.environ["KUBECONFIG"])


pool_lock = threading.Lock()


def seats_in_use(api, namespace, pool):
    seats = api.list_namespaced_custom_object(GROUP, "v1", namespace, "seats")["items"]
    return sum(s["spec"]["pool"] == pool and "deletionTimestamp" not in s["metadata"] for s in seats)


def account(namespace, name, change):
    api = client.CustomObjectsApi()
    with pool_lock:
        pool = api.get_namespaced_custom_object(GROUP, "v1", namespace, "pools", name)
        if BUG:
            used = pool.get("status", {}).get("used", 0) + change
        else:
            used = seats_in_use(api, namespace, name)
        pool["status"] = {"used": used, "free": pool["spec"]["size"] - used}
        api.replace_namespaced_custom_object_status(GROUP, "v1", namespace, "pools", name, pool)


@kopf.on.create(GROUP, "v1", "seats")
def take(spec, namespace, **_):
    try:
        account(namespace, spec["pool"], +1)
    except client.ApiException as error:
        raise kopf.TemporaryError(f"cannot update the pool: {error.reason}", delay=10)


@kopf.on.delete(GROUP, "v1", "seats")
def release(spec, namespace, **_):
    try:
        account(namespace, spec["pool"], -1)
    except client.ApiException as error:
        if error.status != 404:
            raise kopf.TemporaryError(f"cannot update the pool: {error.reason}", delay=10)
