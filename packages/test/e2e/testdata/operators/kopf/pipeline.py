"""A Pipeline adds its filters to the arguments of a log shipper, which applies them in order."""
import os
import functools

import kopf
from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "bench.example.com"


@kopf.on.startup()
def connect(**_):
    config.load_kube_config(os.environ["KUBECONFIG"])


def add_filter(namespace, shipper, flags, flag):
    api = client.AppsV1Api()
    deployment = api.read_namespaced_deployment(shipper, namespace)
    container = deployment.spec.template.spec.containers[0]
    args = container.args or []
    if flag in args:
        return
    args.append(flag)
    if not BUG:
        args = [a for a in args if a not in flags] + [f for f in flags if f in args]
    # The Deployment's status changes during a rollout, so patch only the arguments.
    patch = {"spec": {"template": {"spec": {"containers": [{"name": container.name, "args": args}]}}}}
    api.patch_namespaced_deployment(shipper, namespace, patch)


@kopf.on.create(GROUP, "v1", "pipelines")
async def install(spec, **_):
    flags = [f"--filter={name}" for name in spec["filters"]]
    steps = {}
    for name, flag in zip(spec["filters"], flags):
        steps[name] = functools.partial(add_filter_step, spec["shipper"], flags, flag)
    await kopf.execute(fns=steps)


def add_filter_step(shipper, flags, flag, namespace, **_):
    try:
        add_filter(namespace, shipper, flags, flag)
    except client.ApiException as error:
        raise kopf.TemporaryError(f"cannot add {flag}: {error.reason}", delay=15)
