"""Binds each pod with the schedulerName "example" to the usable node that has the fewest such pods."""

import logging
import signal
import sys
import threading
import time
from collections import Counter

from lenj.kinds import Node, Pod
from lenj.sdk import ApiError, Client, Informer, connect

SELECTOR = "spec.schedulerName=example,status.phase!=Succeeded,status.phase!=Failed"


def is_pending(pod: Pod) -> bool:
    return not (pod.spec.nodeName or pod.metadata.HasField("deletionTimestamp") or pod.spec.schedulingGates)


def is_usable(node: Node) -> bool:
    is_ready = any(condition.type == "Ready" and condition.status == "True" for condition in node.status.conditions)
    is_tainted = any(taint.effect != "PreferNoSchedule" for taint in node.spec.taints)
    return is_ready and not is_tainted and not node.spec.unschedulable


def bind(client: Client, pod: Pod, node: str) -> None:
    namespace, name = pod.metadata.namespace, pod.metadata.name
    # The cache may lag, and a failed bind may have taken effect.
    if is_pending(client.resource(Pod).in_namespace(namespace).get(name, timeout=30)):
        client.bind(pod, node, timeout=30)
        logging.info("bound %s/%s to %s", namespace, name, node)


def schedule(client: Client, pods: Informer[Pod], nodes: Informer[Node]) -> bool:
    """Try each pending pod once, and return whether no request failed."""
    succeeded = True
    load = Counter(pod.spec.nodeName for pod in pods.list())
    for pod in filter(is_pending, pods.list()):
        usable = [node.metadata.name for node in nodes.list() if is_usable(node)]
        if not usable:
            break
        node = min(usable, key=lambda name: load[name])
        load[node] += 1
        try:
            bind(client, pod, node)
        except ApiError as error:
            logging.warning("cannot bind %s: %s", pod.metadata.name, error)
            succeeded = False
    return succeeded


def main() -> None:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    changed = threading.Event()
    with connect() as client:
        pods = client.resource(Pod).in_namespace("").informer(lambda *_: changed.set(), fields=SELECTOR)
        nodes = client.resource(Node).informer(lambda *_: changed.set())
        while True:
            changed.clear()
            if schedule(client, pods, nodes):
                changed.wait()
            else:
                time.sleep(1)  # Retry until the cache shows the pod bound or deleted.


if __name__ == "__main__":
    main()
