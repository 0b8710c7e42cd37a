"""Kubeconfig files, the service account of a pod, and gRPC channels."""

import base64
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import grpc
import yaml

_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


class ConfigError(Exception):
    """A kubeconfig or service account cannot be used."""


@dataclass(frozen=True)
class Config:
    """The address of a gRPC server (host:port) and the credentials for it.

    Attributes:
        namespace: For objects that name none.
        server_name: The name in the server's certificate. Default: the host.
        ca: The CA certificates, as PEM. Default: gRPC's root certificates.
        cert: The client certificate, as PEM.
        key: The private key of the client certificate, as PEM.
        token: A bearer token.
        token_file: Is read for each call, and overrides `token`.
    """

    server: str
    namespace: str = "default"
    server_name: str | None = None
    ca: bytes | None = field(default=None, repr=False)
    cert: bytes | None = field(default=None, repr=False)
    key: bytes | None = field(default=None, repr=False)
    token: str | None = field(default=None, repr=False)
    token_file: Path | None = None

    @staticmethod
    def load(kubeconfig: str | Path | None = None, context: str | None = None) -> Config:
        """Read a kubeconfig: by default the first file of $KUBECONFIG that exists, or if unset ~/.kube/config.

        In a pod that has no such file, the default is Config.in_cluster. Raises ConfigError.
        """
        listed = os.environ.get("KUBECONFIG") or "~/.kube/config"
        found = kubeconfig or next(filter(os.path.exists, map(os.path.expanduser, listed.split(os.pathsep))), None)
        if not found and not context and os.environ.get("KUBERNETES_SERVICE_HOST"):
            return Config.in_cluster()
        path = Path(found or listed)
        try:
            return _read(path.expanduser().absolute(), context)
        except (OSError, ValueError, TypeError, AttributeError, yaml.YAMLError) as error:
            raise ConfigError(f"Cannot use kubeconfig {path}: {error}") from None

    @staticmethod
    def in_cluster() -> Config:
        """The Service kube-system/lenj-api, with the pod's service account and namespace."""
        try:
            return Config(
                server="lenj-api.kube-system.svc:443",
                # The certificate of every api-server has this name.
                server_name="kubernetes.default.svc",
                namespace=(_ACCOUNT / "namespace").read_text().strip(),
                ca=(_ACCOUNT / "ca.crt").read_bytes(),
                token_file=_ACCOUNT / "token",
            )
        except OSError as error:
            advice = "Check automountServiceAccountToken."
            raise ConfigError(f"Cannot use the pod's service account: {error}. {advice}") from None

    def open_channel(self) -> grpc.Channel:
        """Create a channel, which reconnects by itself. The caller closes it."""
        credentials = grpc.ssl_channel_credentials(self.ca, self.key, self.cert)
        if self.token or self.token_file:
            credentials = grpc.composite_channel_credentials(credentials, grpc.metadata_call_credentials(_Bearer(self)))
        options: dict[str, int | str] = {
            "grpc.initial_reconnect_backoff_ms": 100,
            "grpc.max_reconnect_backoff_ms": 3_000,
            "grpc.keepalive_time_ms": 30_000,
            "grpc.http2.max_pings_without_data": 0,
            "grpc.max_receive_message_length": 64 << 20,
            "grpc.max_metadata_size": 1 << 20,
            "grpc.enable_http_proxy": int(not self.server.startswith("127.")),
        }
        if self.server_name:
            options["grpc.ssl_target_name_override"] = self.server_name
        return grpc.secure_channel(self.server, credentials, list(options.items()))


class _Bearer(grpc.AuthMetadataPlugin):
    def __init__(self, config: Config) -> None:
        self._config = config

    def __call__(self, context: grpc.AuthMetadataContext, callback: grpc.AuthMetadataPluginCallback) -> None:
        file = self._config.token_file
        callback((("authorization", f"Bearer {file.read_text().strip() if file else self._config.token}"),), None)


def _read(path: Path, context_name: str | None) -> Config:
    def find(parent: Any, kind: str, name: str | None, advice: str = "") -> Any:
        for entry in parent.get(f"{kind}s") or []:
            if entry.get("name") == name:
                return entry.get(kind) or {}
        raise ValueError(f'{kind} "{name or ""}" does not exist{advice}')

    def pem(entry: dict[str, str], key: str) -> bytes | None:
        if entry.get(f"{key}-data"):
            return base64.b64decode(entry[f"{key}-data"])
        return (path.parent / entry[key]).read_bytes() if entry.get(key) else None

    file = yaml.safe_load(path.read_bytes())
    if not isinstance(file, dict):
        raise ValueError("it must be a mapping of keys to values")
    context = find(file, "context", context_name or file.get("current-context"))
    cluster, user = find(file, "cluster", context.get("cluster")), find(file, "user", context.get("user"))
    extension = find(cluster, "extension", "lenj.dev/grpc", ": use the kubeconfig of a Lenj cluster")
    for key in ("exec", "auth-provider", "as", "username"):
        if user.get(key):
            raise ValueError(f"{key} is not supported: use a client certificate or a token")
    return Config(
        server=extension.get("server", ""),
        namespace=context.get("namespace") or "default",
        server_name=cluster.get("tls-server-name"),
        ca=pem(cluster, "certificate-authority"),
        cert=pem(user, "client-certificate"),
        key=pem(user, "client-key"),
        token=user.get("token"),
        token_file=path.parent / user["tokenFile"] if user.get("tokenFile") else None,
    )
