"""A client for the gRPC API of a Lenj cluster, and labs for tests.

>>> from lenj.kinds import Pod
>>> from lenj.sdk import connect
>>> with connect() as client:
...     names = [pod.metadata.name for pod in client.resource(Pod).list("app=web")]
"""

from ._client import Client, ExecResult, connect
from ._config import Config, ConfigError
from ._connection import ApiError, Manifest
from ._informer import EventType, Informer
from ._lab import Fault, Lab, LabProcess
from ._resource import Resource

__all__ = [
    "ApiError",
    "Client",
    "Config",
    "ConfigError",
    "EventType",
    "ExecResult",
    "Fault",
    "Informer",
    "Lab",
    "LabProcess",
    "Manifest",
    "Resource",
    "connect",
]
