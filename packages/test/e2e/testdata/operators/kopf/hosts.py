"""Renders all HostRecords of a namespace into one hosts file for a DNS server."""
import collections
import os
import threading

import kopf
from kubernetes import client

BUG = os.environ.get("BUG") == "1"
RESOURCE = ("example.com", "v1", "hostrecords")
known = collections.defaultdict(dict)  # namespace -> name -> spec
loaded = set()
lock = threading.Lock()


def records(namespace):
    if not BUG and namespace not in loaded:
        group, version, plural = RESOURCE
        items = client.CustomObjectsApi().list_namespaced_custom_object(group, version, namespace, plural)["items"]
        known[namespace] = {i["metadata"]["name"]: i["spec"] for i in items if "deletionTimestamp" not in i["metadata"]}
        loaded.add(namespace)
    return known[namespace]


def publish(namespace):
    lines = sorted(f"{spec['address']} {spec['host']}\n" for spec in records(namespace).values())
    core, body = client.CoreV1Api(), {"metadata": {"name": "hosts"}, "data": {"hosts": "".join(lines)}}
    try:
        core.replace_namespaced_config_map("hosts", namespace, body)
    except client.ApiException as error:
        if error.status != 404:
            raise
        core.create_namespaced_config_map(namespace, body)


@kopf.on.create(*RESOURCE)
@kopf.on.update(*RESOURCE)
def put(spec, name, namespace, **_):
    with lock:
        records(namespace)[name] = dict(spec)
        publish(namespace)


@kopf.on.delete(*RESOURCE)
def remove(name, namespace, **_):
    with lock:
        records(namespace).pop(name, None)
        publish(namespace)
