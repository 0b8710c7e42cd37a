"""A HostRecord is an entry in the shared ConfigMap that a DNS server reads."""
import os

import kopf
from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "bench.example.com"


@kopf.on.startup()
def connect(**_):
    config.load_kube_config(os.environ["KUBECONFIG"])


ZONE = "dns-hosts"


def set_entry(namespace, name, line):
    """Sets one key of the zone, or removes it if line is None."""
    client.CoreV1Api().patch_namespaced_config_map(ZONE, namespace, {"data": {name: line}})


@kopf.on.resume(GROUP, "v1", "hostrecords")
@kopf.on.create(GROUP, "v1", "hostrecords")
@kopf.on.update(GROUP, "v1", "hostrecords")
def publish(spec, name, namespace, logger, **_):
    set_entry(namespace, name, f"{spec['address']} {spec['host']}")
    logger.info("published %s", spec["host"])


if BUG:

    @kopf.on.event(GROUP, "v1", "hostrecords")
    def withdraw(type, name, namespace, **_):
        if type == "DELETED":
            set_entry(namespace, name, None)

else:

    @kopf.on.delete(GROUP, "v1", "hostrecords")
    def withdraw(name, namespace, **_):
        set_entry(namespace, name, None)
