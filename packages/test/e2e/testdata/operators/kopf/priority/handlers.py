"""Keep a PriorityClass for each Tier. Its value is immutable, so replace it."""

import kopf
from helpers import BUG, GROUP, tolerate
from kubernetes import client

api = client.SchedulingV1Api()


@kopf.on.create(GROUP, "tiers")
@kopf.on.update(GROUP, "tiers")
def sync(name, **_):
    tier = client.CustomObjectsApi().get_cluster_custom_object(GROUP, "v1", "tiers", name)
    if "deletionTimestamp" in tier["metadata"]:
        return
    value = tier["spec"]["value"]
    with tolerate(404):
        if api.read_priority_class(name).value == value:
            return
        api.delete_priority_class(name)
    api.create_priority_class({"metadata": {"name": name}, "value": value})


@kopf.on.delete(GROUP, "tiers")
def remove(name, **_):
    if BUG:
        api.delete_priority_class(name)
    else:
        with tolerate(404):
            api.delete_priority_class(name)
