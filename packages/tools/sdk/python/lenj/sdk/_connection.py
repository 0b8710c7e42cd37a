"""What all calls share: errors, discovery, and the reading of manifests."""

import json
import re
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import grpc

from lenj.api.v1 import api_pb2 as api
from lenj.api.v1 import api_pb2_grpc

from ._config import Config

Manifest = str | Path | Mapping[str, Any]
"""YAML or JSON text, a Path, the name of a .yaml, .yml or .json file, or a dict."""

POLL_SECONDS = 0.1
CALL_SECONDS = 90
# How long a kind may take to be served after its CRD was created.
_DISCOVERY_SECONDS = 5


class ApiError(Exception):
    """A failed call.

    Attributes:
        code: The gRPC status code.
        status: The Kubernetes Status object. It is empty if the api-server did not respond.
        reason: Such as "NotFound", "AlreadyExists" or "Conflict".
    """

    def __init__(self, error: Any) -> None:
        super().__init__(error.details())
        self.code: grpc.StatusCode = error.code()
        self.status: dict[str, Any] = json.loads(dict(error.trailing_metadata() or ()).get("lenj-status-bin", "{}"))
        self.reason: str = self.status.get("reason", "")

    @property
    def is_transient(self) -> bool:
        """Whether the same call may succeed later. A write may have taken effect."""
        return self.code.name in ("UNAVAILABLE", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED", "INTERNAL")


@contextmanager
def api_errors() -> Iterator[None]:
    try:
        yield
    except grpc.RpcError as error:
        raise ApiError(error) from None


def call(method: Any, request: object, timeout: float | None = CALL_SECONDS) -> Any:
    with api_errors():
        return method(request, timeout=timeout)


class Connection:
    def __init__(self, config: Config) -> None:
        self.channel = config.open_channel()
        self.closed = threading.Event()
        self.objects = api_pb2_grpc.ResourceServiceStub(self.channel)
        self.schema = api_pb2_grpc.SchemaServiceStub(self.channel)
        self._kinds: dict[tuple[str, str], api.DiscoverResponse.Resource] = {}

    def discover(self, api_version: str, kind: str) -> api.DiscoverResponse.Resource:
        if not api_version or not kind:
            raise ValueError("apiVersion and kind must be set")
        deadline = time.monotonic() + _DISCOVERY_SECONDS
        while (api_version, kind) not in self._kinds:
            if time.monotonic() > deadline:
                raise LookupError(f'no matches for kind "{kind}" in version "{api_version}"')
            time.sleep(POLL_SECONDS if self._kinds else 0)
            for served in call(self.schema.Discover, api.DiscoverRequest()).resources:
                self._kinds[f"{served.group}/{served.version}".lstrip("/"), served.kind] = served
        return self._kinds[api_version, kind]

    def read(self, manifests: Manifest) -> list[dict[str, Any]]:
        """The server reads YAML, so that it means the same as to kubectl."""
        if isinstance(manifests, Mapping):
            return [dict(manifests)]
        if not isinstance(manifests, (str, Path)):
            raise TypeError(f"A manifest is YAML text, a Path or a dict, not a {type(manifests).__name__}")
        if isinstance(manifests, str) and manifests.endswith((".yaml", ".yml", ".json")) and ": " not in manifests:
            manifests = Path(manifests)
        text = manifests.read_bytes() if isinstance(manifests, Path) else manifests.encode()
        # A chart's output can exceed the size of a request. Other text stays whole, for the line numbers in errors.
        parts = re.split(rb"(?m)^---\s*$", text) if len(text) > 1 << 20 else [text]
        decoded = [call(self.schema.Decode, api.DecodeRequest(manifests=part)) for part in parts]
        return [json.loads(one.json) for response in decoded for one in response.objects]

    def read_one(self, manifest: Manifest) -> dict[str, Any]:
        objects = self.read(manifest)
        if len(objects) != 1:
            raise ValueError(f"The manifest has {len(objects)} objects instead of one: use Client.apply for several")
        return objects[0]


def meta(item: Any, field: str) -> str:
    """A field of the metadata of a dict or a message."""
    return str(
        (item.get("metadata") or {}).get(field) or "" if isinstance(item, dict) else getattr(item.metadata, field)
    )
