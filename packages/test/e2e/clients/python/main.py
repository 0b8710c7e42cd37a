"""Does what clients/README.md lists with the official Python client, and prints what it saw as JSON."""
import json
import sys

import urllib3
from kubernetes import client, config, watch
from kubernetes.stream import portforward, stream

namespace, pod = sys.argv[1:3]
config.load_kube_config()
v1 = client.CoreV1Api()


def run(*command):
    """Standard output, standard error and exit code."""
    session = stream(
        v1.connect_get_namespaced_pod_exec, pod, namespace, command=list(command), stderr=True, stdin=False, stdout=True, tty=False, _preload_content=False
    )
    session.run_forever(timeout=60)
    return session.read_stdout(timeout=1) or "", session.read_stderr(timeout=1) or "", session.returncode


def get_through_forward():
    forward = portforward(v1.connect_get_namespaced_pod_portforward, pod, namespace, ports="8080")
    wire = forward.socket(8080)
    wire.setblocking(True)
    wire.settimeout(30)
    wire.sendall(b"GET / HTTP/1.1\r\nHost: pod\r\nConnection: close\r\n\r\n")
    answer = b""
    while chunk := wire.recv(65536):
        answer += chunk
    return answer.decode()


def watch_config_map():
    name = "python-watched"
    seen = []
    version = v1.list_namespaced_config_map(namespace).metadata.resource_version
    v1.create_namespaced_config_map(namespace, client.V1ConfigMap(metadata=client.V1ObjectMeta(name=name), data={"n": "1"}))
    v1.patch_namespaced_config_map(name, namespace, {"data": {"n": "2"}})
    v1.delete_namespaced_config_map(name, namespace)
    for event in watch.Watch().stream(
        v1.list_namespaced_config_map, namespace, field_selector=f"metadata.name={name}", resource_version=version, timeout_seconds=60
    ):
        seen.append(f"{event['type']} {event['object'].data['n']}")
        if event["type"] == "DELETED":
            break
    return seen


stdout, stderr, code = run("sh", "-c", "echo out; echo err >&2; exit 3")
many, _, _ = run("sh", "-c", "i=0; while [ $i -lt 20000 ]; do echo line-$i; i=$((i+1)); done")
print(json.dumps({"stdout": stdout, "stderr": stderr, "code": code, "lines": many.count("\n"), "forwarded": get_through_forward(), "watched": watch_config_map()}))
