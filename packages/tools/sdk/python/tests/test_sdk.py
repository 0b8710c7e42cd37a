"""Run by packages/test/e2e/src/sdk-suites.ts, which provides the YAML files."""

import json
import re
import subprocess
from pathlib import Path
from queue import Queue

import pytest

from lenj import kinds
from lenj.kinds import ConfigMap, Pod, Service
from lenj.sdk import ApiError, ConfigError, ExecResult, Lab, connect

ACCOUNT = "serviceaccount/default"


def kubectl(lab: Lab, *args: str) -> str:
    return subprocess.check_output(["kubectl", f"--kubeconfig={lab.kubeconfig}", "-n", lab.namespace, *args], text=True)


def test_manifests_and_their_messages_create_what_kubectl_creates(lab: Lab) -> None:
    def objects(dry_run: str) -> list[str]:
        output = kubectl(lab, "create", f"--dry-run={dry_run}", "-f", "manifests.yaml", "-o", "json")
        return re.findall(r"(?ms)^\{.*?^\}", output)

    def stable(item: Pod) -> str:
        for field in ("creationTimestamp", "managedFields"):
            item.metadata.ClearField(field)
        allocated = r"kube-api-access-\w+|10\.96\.[\d.]+|nodePort: \d+"
        return re.sub(allocated, "", str(item).replace(item.metadata.uid, ""))

    cases = list(zip(objects("client"), objects("server"), strict=True))
    assert len(cases) >= 10
    for manifest, created in cases:
        resource = lab.client.resource(getattr(kinds, json.loads(manifest)["kind"]))
        for given in (manifest, resource.decode(manifest)):
            assert stable(resource.create(given, dry_run=True)) == stable(resource.decode(created))
    lab.client.apply("manifests.yaml")
    shown = ("-f=manifests.yaml", "-o=jsonpath={range .items[*]}{.kind}{.metadata.labels}{.spec}{.data}{end}")
    applied = kubectl(lab, "get", *shown)
    assert '"cpu":"50m"' in applied
    assert applied == kubectl(lab, "apply", "--server-side", "--force-conflicts", "--dry-run=server", *shown)


def test_manifests_may_exceed_the_size_of_a_request(lab: Lab) -> None:
    document = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}} # " + "x" * 2**20
    assert len(lab.client.apply("\n---\n".join([document] * 4))) == 4


def test_writes(lab: Lab) -> None:
    services = lab.client.resource(Service)
    web = services.create("metadata: {name: web}\nspec: {ports: [{name: a, port: 80, targetPort: http}]}")
    assert web.spec.ports[0].targetPort.strVal == "http"
    web.metadata.labels["tier"] = "a"
    assert services.update(web).metadata.labels["tier"] == "a"
    with pytest.raises(ApiError) as stale:
        services.update(web)
    assert stale.value.reason == "Conflict"
    relabel = {"metadata": {"name": "web", "labels": {"tier": "b"}}}
    with pytest.raises(ApiError, match="conflict"):
        services.apply(relabel)
    assert [services.apply(relabel, force=True)] == services.list("tier=b")
    assert len(services.patch("web", "spec: {ports: [{name: b, port: 81}]}", strategic=True).spec.ports) == 2
    assert len(services.patch("web", [{"op": "remove", "path": "/spec/ports/0"}]).spec.ports) == 1
    with pytest.raises(ApiError, match='unknown field "spec.prots"'):
        services.create("spec: {prots: []}")
    services.delete("web")
    with pytest.raises(TimeoutError, match='Service "web"'):
        services.wait("web", timeout=0.2)

    lab.client.apply("widgets.yaml")
    widgets = lab.client.custom("sdk.example.com/v1", "Widget")
    widget = widgets.create({"metadata": {"name": "a"}})
    assert widgets.update({**widget, "status": {"size": 1}}, status=True)["status"] == {"size": 1}
    large = widgets.patch("a", "status: {size: 9007199254740993}", status=True)
    assert large["status"] == {"size": 9007199254740993}


def test_exec_and_logs(lab: Lab) -> None:
    pods = lab.client.resource(Pod)
    pods.create("metadata: {name: web}\nspec: {containers: [{name: web, image: 'lenj.local/web:1'}]}")
    pods.wait("web", lambda pod: pod.status.phase == "Running")
    [pod] = lab.select_pods(where=["sh", "-c", "exit 0"])
    assert next(lab.client.logs(pod, follow=True)) == "Listening on 8080, version 1"
    text = "€" * 100_000
    assert lab.client.exec(pod, "sh", "-c", "cat; echo no >&2; exit 3", stdin=text) == ExecResult(text, "no\n", 3)


def test_an_informer_resumes_and_relists(lab: Lab) -> None:
    maps, events = lab.client.resource(ConfigMap), Queue[str]()

    def put(name: str, value: str = "") -> None:
        maps.apply({"metadata": {"name": name, "labels": {"test": value}}})

    def expect(*expected: str) -> None:
        assert tuple(events.get(timeout=120) for _ in expected) == expected

    with lab.client.as_service_account("default") as client:
        own = client.resource(ConfigMap)
        with pytest.raises(ApiError, match="forbidden"):
            own.informer()
        kubectl(lab, "create", "rolebinding", "a", "--clusterrole=admin", f"--serviceaccount={lab.namespace}:default")
        put("a")
        maps.get("a")  # The api-server has now seen the binding too.
        informer = own.informer(lambda event, item: events.put(f"{event} {item.metadata.name}"), labels="test")
        put("b")
        expect("ADDED a", "ADDED b")

        # Only an informer that resumes sees an object that has come and gone.
        with lab.inject("broken-watch", ACCOUNT, mode="stall"):
            put("ghost")
            maps.delete("ghost")
            lab.inject("broken-watch", ACCOUNT, mode="drop").clear()
        expect("ADDED ghost", "DELETED ghost")

        lab.inject("broken-watch", ACCOUNT, mode="stall")
        put("b", "changed")
        put("ghost")
        maps.delete("ghost")
        maps.delete("a")
        lab.inject("broken-watch", ACCOUNT, mode="expire")
        expect("DELETED a", "MODIFIED b")
        assert informer.list() == [informer.get(lab.namespace, "b")] == [maps.get("b")]

        with lab.inject("lost-response", ACCOUNT, verbs=["delete"], for_="10m"), pytest.raises(ApiError) as lost:
            own.delete("b")
        assert (lost.value.code.name, lost.value.status) == ("UNAVAILABLE", {})
        expect("DELETED b")


def test_bad_input(lab: Lab, tmp_path: Path) -> None:
    with pytest.raises(ApiError, match="latency must be a duration"):
        lab.inject("delay", "node-1", latency=5)
    with pytest.raises(ApiError, match="unknown parameter lag"):
        lab.inject("delay", "node-1", lag="5s")
    with pytest.raises(ApiError, match="invalid manifest"):
        lab.client.apply("kind: [")
    with pytest.raises(ConfigError, match='context "other" does not exist'):
        connect(lab.kubeconfig, context="other")
    with pytest.raises(ConfigError, match="No such file"):
        connect(tmp_path / "none")
