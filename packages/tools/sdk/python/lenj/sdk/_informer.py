"""A cache that a watch keeps current."""

import logging
import random
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, Literal, Self, cast

from lenj.api.v1 import api_pb2 as api

from ._connection import CALL_SECONDS, POLL_SECONDS, ApiError, api_errors, meta

EventType = Literal["ADDED", "MODIFIED", "DELETED"]
"""How an object has changed. "DELETED" comes with the last state that the informer knew."""

_BACKOFF_SECONDS_MAX = 5
_log = logging.getLogger("lenj.sdk")


@dataclass
class Source[T]:
    list: Callable[[], tuple[Sequence[T], str]]
    watch: Callable[[str], Any]
    parse: Callable[[bytes], T]
    closed: threading.Event


class Informer[T]:
    """A cache of objects; see Resource.informer. Do not modify its objects.

    A thread resumes broken watches with backoff. If its resource version has expired, it lists again and reports the
    differences. The handler gets one event at a time, after the cache has changed, starting with the existing objects.
    Its exceptions are logged.
    """

    def __init__(self, source: Source[T], handler: Callable[[EventType, T], object] | None) -> None:
        self._source, self._handler = source, handler
        self._items: dict[tuple[str, str], T] = {}
        self._version = ""  # Where to resume; empty if a list is due.
        self._stream: Any = None
        self._stopped = threading.Event()
        deadline = time.monotonic() + CALL_SECONDS
        while not self._version:
            try:
                self._relist()
            except ApiError as error:
                if not error.is_transient or time.monotonic() > deadline:
                    raise
                time.sleep(1)
        threading.Thread(target=self._run, name="lenj-informer", daemon=True).start()

    def list(self) -> Sequence[T]:
        """The cached objects, sorted by namespace and name."""
        return sorted(self._items.copy().values(), key=_key)

    def get(self, namespace: str, name: str) -> T | None:
        """A cached object, or None. The namespace of a cluster-scoped object is ""."""
        return self._items.get((namespace, name))

    def close(self) -> None:
        """Stop watching."""
        self._stopped.set()
        if self._stream is not None:
            self._stream.cancel()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _run(self) -> None:
        backoff = 0.0
        while not self._stopped.wait(random.uniform(backoff, 2 * backoff)):
            started = time.monotonic()
            try:
                with api_errors():
                    self._watch()
            except Exception as error:
                if self._stopped.is_set() or self._source.closed.is_set():
                    return
                if not (isinstance(error, ApiError) and error.is_transient):
                    _log.warning("Failed to watch: %s", error)
            has_lasted = time.monotonic() - started > 1
            backoff = POLL_SECONDS if has_lasted else min(2 * backoff + POLL_SECONDS, _BACKOFF_SECONDS_MAX)

    def _watch(self) -> None:
        if not self._version:
            self._relist()
        self._stream = self._source.watch(self._version)
        if self._stopped.is_set():
            self._stream.cancel()
        for event in self._stream:
            if event.type == api.WatchEvent.ERROR:
                self._version = ""
                continue
            item = self._source.parse(event.data)
            if event.type != api.WatchEvent.BOOKMARK:
                self._apply(cast(EventType, api.WatchEvent.Type.Name(event.type)), item)
            self._version = meta(item, "resourceVersion")

    def _relist(self) -> None:
        items, self._version = self._source.list()
        present = {meta(item, "uid") for item in items}
        for known in self.list():
            if meta(known, "uid") not in present:
                self._apply("DELETED", known)
        for item in items:
            if _key(item) not in self._items:
                self._apply("ADDED", item)
            elif meta(self._items[_key(item)], "resourceVersion") != meta(item, "resourceVersion"):
                self._apply("MODIFIED", item)

    def _apply(self, event: EventType, item: T) -> None:
        if event == "DELETED":
            self._items.pop(_key(item), None)
        else:
            self._items[_key(item)] = item
        try:
            if self._handler and not self._stopped.is_set():
                self._handler(event, item)
        except Exception:
            _log.exception("An informer's handler failed")


def _key(item: object) -> tuple[str, str]:
    return meta(item, "namespace"), meta(item, "name")
