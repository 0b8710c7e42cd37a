"""The typed calls of one kind."""

import builtins
import json
import random
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any, cast

from google.protobuf.message import Message

from lenj.api.v1 import api_pb2 as api

from ._connection import CALL_SECONDS, POLL_SECONDS, ApiError, Connection, Manifest, api_errors, call, meta
from ._informer import EventType, Informer, Source


@dataclass(frozen=True)
class Resource[T]:
    """The objects of one kind; see Client.resource and Client.custom.

    A manifest may omit apiVersion and kind. An unknown field is an error. With `dry_run`, a write returns its result
    but stores nothing. With `status`, it writes the status subresource. Calls raise ApiError.
    """

    _connection: Connection
    _message: type[Message] | None
    api_version: str
    kind: str
    namespace: str
    field_manager: str

    def in_namespace(self, namespace: str) -> Resource[T]:
        """The resource in another namespace. For lists and informers, "" means all namespaces."""
        return replace(self, namespace=namespace)

    def get(self, name: str, *, timeout: float = CALL_SECONDS) -> T:
        """Read one object. Fails with the reason "NotFound" if it does not exist. `timeout` is in seconds."""
        request = api.GetRequest(ref=self._ref(name), accept=self._accept)
        return self._parse(call(self._connection.objects.Get, request, timeout).data)

    def list(self, labels: str = "", *, fields: str = "") -> builtins.list[T]:
        """Read the objects that match both selectors, such as "app=web" and "spec.nodeName=node-1"."""
        return self._list(labels, fields)[0]

    def create(self, manifest: Manifest | T, *, dry_run: bool = False) -> T:
        """Create an object from a manifest or a message. Fails with the reason "AlreadyExists" if its name is taken."""
        item, body = self._encode(manifest)
        ref = self._ref("", meta(item, "namespace"))
        request = api.CreateRequest(ref=ref, object=body, options=self._options(dry_run), accept=self._accept)
        return self._parse(call(self._connection.objects.Create, request).data)

    def update(self, changed: Manifest | T, *, status: bool = False, dry_run: bool = False) -> T:
        """Replace an object. Fails with the reason "Conflict" if the object has changed since it was read."""
        item, body = self._encode(changed)
        ref = self._ref(meta(item, "name"), meta(item, "namespace"), status)
        request = api.UpdateRequest(ref=ref, object=body, options=self._options(dry_run), accept=self._accept)
        return self._parse(call(self._connection.objects.Update, request).data)

    def apply(self, manifest: Manifest, *, force: bool = False, status: bool = False, dry_run: bool = False) -> T:
        """Create or update an object with server-side apply. `force` takes over the fields of other managers."""
        item = self._read(manifest)
        if not meta(item, "name"):
            return self.create(item, dry_run=dry_run)
        ref = self._ref(meta(item, "name"), meta(item, "namespace"), status)
        return self._patch(ref, "APPLY_PATCH", item, dry_run, force)

    def patch(
        self,
        name: str,
        patch: Manifest | builtins.list[Mapping[str, Any]],
        *,
        strategic: bool = False,
        status: bool = False,
        dry_run: bool = False,
    ) -> T:
        """Merge a partial manifest into an object (RFC 7386). A list is a JSON Patch (RFC 6902).

        `strategic` also merges lists, such as containers. Only built-in kinds support it.
        """
        ref = self._ref(name, status=status)
        if isinstance(patch, list):
            return self._patch(ref, "JSON_PATCH", patch, dry_run)
        patch_type = "STRATEGIC_MERGE_PATCH" if strategic else "MERGE_PATCH"
        return self._patch(ref, patch_type, self._connection.read_one(patch), dry_run)

    def delete(self, name: str) -> None:
        """Delete an object and, in the background, its dependents. Does not wait for finalizers."""
        request = api.DeleteRequest(ref=self._ref(name), options=b'{"propagationPolicy":"Background"}')
        call(self._connection.objects.Delete, request)

    def decode(self, manifest: Manifest) -> T:
        """Convert a manifest of a built-in kind to its message, with defaults. Stores nothing."""
        request = api.DecodeRequest(manifests=self._encode(manifest)[1].data, with_messages=bool(self._message))
        [decoded] = call(self._connection.schema.Decode, request).objects
        return self._parse(decoded.message if self._message else decoded.json)

    def wait(self, name: str, condition: Callable[[T], object] = lambda _: True, *, timeout: float = 120) -> T:
        """Poll until the object exists and meets the condition, also through outages.

        Raises TimeoutError after `timeout` seconds.
        """
        deadline = time.monotonic() + timeout
        last: object = None
        while (remaining := deadline - time.monotonic()) > 0:
            try:
                item = self.get(name, timeout=max(remaining, 1))
                if condition(item):
                    return item
                last = item.get("status", item) if isinstance(item, dict) else getattr(item, "status", item)
            except ApiError as error:
                if not error.is_transient and error.reason != "NotFound":
                    raise
                last = error
            time.sleep(POLL_SECONDS)
        raise TimeoutError(f'Waited {timeout} s for {self.kind} "{name}". Last seen: {last}')

    def informer(
        self, handler: Callable[[EventType, T], object] | None = None, *, labels: str = "", fields: str = ""
    ) -> Informer[T]:
        """Start an informer, and return it when its cache is filled. Close it, or use it in a `with` statement."""

        def watch(version: str) -> Any:
            request = api.WatchRequest(
                ref=self._ref(),
                label_selector=labels,
                field_selector=fields,
                resource_version=version,
                allow_bookmarks=True,
                timeout_seconds=random.randrange(300, 600),
                accept=self._accept,
            )
            return self._connection.objects.Watch(request)

        return Informer(
            Source(lambda: self._list(labels, fields), watch, self._parse, self._connection.closed), handler
        )

    @property
    def _accept(self) -> api.ContentType:
        return api.CONTENT_TYPE_MESSAGE if self._message else api.CONTENT_TYPE_JSON

    def _ref(self, name: str = "", namespace: str = "", status: bool = False) -> api.ResourceRef:
        served = self._connection.discover(self.api_version, self.kind)
        return api.ResourceRef(
            group=served.group,
            version=served.version,
            resource=served.resource,
            namespace=(namespace or self.namespace) if served.namespaced else "",
            name=name,
            subresource="status" if status else "",
        )

    def _options(self, dry_run: bool) -> api.WriteOptions:
        return api.WriteOptions(dry_run=dry_run, field_manager=self.field_manager, field_validation="Strict")

    def _parse(self, data: bytes) -> T:
        return cast(T, self._message.FromString(data) if self._message else json.loads(data))

    def _read(self, manifest: Manifest) -> dict[str, Any]:
        item = {"apiVersion": self.api_version, "kind": self.kind, **self._connection.read_one(manifest)}
        if item["kind"] != self.kind:
            raise ValueError(f"The manifest is a {item['kind']}, not a {self.kind}")
        return item

    def _encode(self, given: Any) -> tuple[object, api.Object]:
        if self._message and isinstance(given, self._message):
            return given, api.Object(content_type=self._accept, data=given.SerializeToString())
        item = self._read(given)
        return item, api.Object(data=json.dumps(item).encode())

    def _patch(self, ref: api.ResourceRef, patch_type: str, body: object, dry_run: bool, force: bool = False) -> T:
        request = api.PatchRequest(
            ref=ref,
            type=patch_type,
            patch=json.dumps(body).encode(),
            options=self._options(dry_run),
            force=force,
            accept=self._accept,
        )
        return self._parse(call(self._connection.objects.Patch, request).data)

    def _list(self, labels: str, fields: str) -> tuple[builtins.list[T], str]:
        request = api.ListRequest(ref=self._ref(), label_selector=labels, field_selector=fields, accept=self._accept)
        with api_errors():
            chunks = list(call(self._connection.objects.List, request))
        return [self._parse(data) for chunk in chunks for data in chunk.items], chunks[-1].resource_version
