"""A Site is a Service with an Ingress."""
import os

import kopf
from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "bench.example.com"


@kopf.on.startup()
def connect(**_):
    config.load_kube_config(os.environ["KUBECONFIG"])


def create(call, namespace, body):
    kopf.adopt(body)
    try:
        call(namespace, body)
    except client.ApiException as error:
        if error.status == 409:
            return
        invalid = 400 <= error.status < 500 if BUG else error.status in (400, 422)
        if invalid:
            raise kopf.PermanentError(f"the {body['kind']} was rejected: {error.reason}")
        raise kopf.TemporaryError(f"cannot create the {body['kind']}: {error.reason}", delay=30)


@kopf.on.create(GROUP, "v1", "sites")
def expose(spec, name, namespace, **_):
    create(client.CoreV1Api().create_namespaced_service, namespace, {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name},
        "spec": {"selector": {"app": name}, "ports": [{"port": 80, "targetPort": spec["port"]}]},
    })
    backend = {"service": {"name": name, "port": {"number": 80}}}
    create(client.NetworkingV1Api().create_namespaced_ingress, namespace, {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"name": name},
        "spec": {"rules": [{
            "host": spec["host"],
            "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]},
        }]},
    })
