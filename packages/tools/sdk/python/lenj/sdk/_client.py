"""The client: resources, manifests, logs and exec."""

import codecs
import json
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Self

from google.protobuf.message import Message

from k8s import options_pb2
from k8s.io.api.core.v1.pod_pb2 import Pod
from lenj.api.v1 import api_pb2 as api
from lenj.api.v1 import pods_pb2 as pods
from lenj.api.v1 import pods_pb2_grpc

from ._config import Config
from ._connection import CALL_SECONDS, Connection, Manifest, api_errors, call
from ._resource import Resource

_CHUNK_BYTES = 32 << 10


@dataclass(frozen=True)
class ExecResult:
    """The outcome of a command."""

    stdout: str
    stderr: str
    exit_code: int


def connect(kubeconfig: str | Path | None = None, *, context: str | None = None) -> Client:
    """Create a client from a kubeconfig, or in a pod from its service account. See Config.load for the defaults."""
    return Client(Config.load(kubeconfig, context))


class Client:
    """A connection to an api-server, which threads can share. Close it, or use it in a `with` statement.

    Attributes:
        namespace: For objects that name none.
        field_manager: The owner of the fields that this client writes.
        channel: For the generated stubs, such as those of lenj.apps.v1.
    """

    def __init__(self, config: Config) -> None:
        """Create a client, which connects on its first call and reconnects by itself."""
        self._config = config
        self._connection = Connection(config)
        self.namespace = config.namespace
        self.field_manager = "lenj-sdk"
        self.channel = self._connection.channel
        self._pods = pods_pb2_grpc.PodServiceStub(self.channel)

    def resource[M: Message](self, kind: type[M]) -> Resource[M]:
        """A built-in resource, by its message from lenj.kinds."""
        descriptor: Any = kind.DESCRIPTOR
        api_version = descriptor.file.GetOptions().Extensions[options_pb2.group_version]
        return Resource(self._connection, kind, api_version, descriptor.name, self.namespace, self.field_manager)

    def custom(self, api_version: str, kind: str) -> Resource[dict[str, Any]]:
        """Any resource, with objects as dicts in the form of a manifest."""
        return Resource(self._connection, None, api_version, kind, self.namespace, self.field_manager)

    def apply(self, manifests: Manifest, *, force: bool = False, dry_run: bool = False) -> list[dict[str, Any]]:
        """Create or update objects of any kind in order, like `kubectl apply --server-side`."""
        return [
            self.custom(item.get("apiVersion", ""), item.get("kind", "")).apply(item, force=force, dry_run=dry_run)
            for item in self._connection.read(manifests)
        ]

    def bind(self, pod: Pod, node: str, *, timeout: float = CALL_SECONDS) -> None:
        """Assign a pod to a node, as a scheduler does. `timeout` is in seconds.

        Fails with the reason "Conflict" if the pod has a node, is being deleted, or was replaced.
        """
        name, namespace = pod.metadata.name, pod.metadata.namespace or self.namespace
        ref = api.ResourceRef(version="v1", resource="pods", namespace=namespace, name=name, subresource="binding")
        binding = {"metadata": {"name": name, "uid": pod.metadata.uid}, "target": {"kind": "Node", "name": node}}
        body = api.Object(data=json.dumps(binding).encode())
        call(self._connection.objects.Create, api.CreateRequest(ref=ref, object=body), timeout)

    def logs(
        self, pod: str, *, container: str = "", follow: bool = False, previous: bool = False, tail: int | None = None
    ) -> Iterator[str]:
        """The lines of a container's log. `pod` is a name, or a fault target such as "pod/shop/web-0".

        Args:
            container: Optional if the pod has only one.
            follow: Continue until the container exits.
            previous: Read the log of the container's previous run.
            tail: Begin with this number of lines from the end. Default: all lines.
        """
        request = pods.LogsRequest(**self._locate(pod, container), follow=follow, previous=previous, tail_lines=tail)
        stream, rest = self._pods.Logs(request), ""
        try:
            with api_errors():
                for text in codecs.iterdecode((part.data for part in stream), "utf-8", "replace"):
                    rest += text
                    # A long line is not scanned again for each of its parts.
                    if "\n" in text:
                        *lines, rest = rest.split("\n")
                        yield from lines
        finally:
            stream.cancel()
        if rest:
            yield rest

    def exec(
        self, pod: str, *command: str, container: str = "", stdin: str | bytes = b"", timeout: float | None = None
    ) -> ExecResult:
        """Run a command to its end, without a shell. A nonzero exit code is not an error.

        `pod` and `container` are as for logs. `timeout` is in seconds, and there is none by default.
        """
        data = stdin.encode() if isinstance(stdin, str) else stdin
        start = pods.CommandStart(**self._locate(pod, container), command=command, stdin=bool(data))
        chunks = [pods.CommandRequest(stdin=data[at : at + _CHUNK_BYTES]) for at in range(0, len(data), _CHUNK_BYTES)]
        with api_errors():
            parts = list(self._pods.Exec(iter([pods.CommandRequest(start=start), *chunks]), timeout=timeout))
        if not parts or not parts[-1].HasField("exit"):
            raise ConnectionError("The connection closed before the command exited")
        return ExecResult(
            stdout=b"".join(part.stdout for part in parts).decode(errors="replace"),
            stderr=b"".join(part.stderr for part in parts).decode(errors="replace"),
            exit_code=parts[-1].exit.code,
        )

    def as_service_account(self, name: str) -> Client:
        """A new client with a one-hour token of a service account in this client's namespace."""
        ref = api.ResourceRef(
            version="v1", resource="serviceaccounts", namespace=self.namespace, name=name, subresource="token"
        )
        response = call(self._connection.objects.Create, api.CreateRequest(ref=ref, object=api.Object(data=b"{}")))
        token = json.loads(response.data)["status"]["token"]
        return Client(
            replace(self._config, namespace=self.namespace, cert=None, key=None, token_file=None, token=token)
        )

    def close(self) -> None:
        """Close the connection, which also stops the client's informers."""
        self._connection.closed.set()
        self.channel.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _locate(self, pod: str, container: str) -> dict[str, Any]:
        namespace, _, name = pod.removeprefix("pod/").rpartition("/")
        return {"namespace": namespace or self.namespace, "name": name, "container": container}
