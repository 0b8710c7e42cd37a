"""Labs and faults for tests."""

import json
import os
import shutil
import subprocess
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Self

import grpc

from lenj.lab.v1 import faults_pb2, lab_pb2, lab_pb2_grpc

from ._client import Client
from ._config import Config
from ._connection import ApiError, api_errors, call


class LabProcess:
    """A temporary lab, which is removed when it is closed or this process dies.

    It runs $LENJ_BIN, or lenj from the PATH. If $LENJ_TEST_STATE names the state directory of a running lab, it uses
    that lab and leaves it running.

    Attributes:
        kubeconfig: The path of the administrator's kubeconfig.
        address: The host:port of the lab API.
    """

    def __init__(self, *flags: str) -> None:
        """Start a lab, and return when it is ready. The flags are those of `lenj up`. Raises RuntimeError."""
        program = shutil.which(os.environ.get("LENJ_BIN") or "lenj")
        if program is None:
            raise RuntimeError("Cannot start a lab: put lenj on the PATH, or set LENJ_BIN to its path")
        pipe = subprocess.PIPE
        self._process = subprocess.Popen(
            [program, "fixture", "--", *flags], stdin=pipe, stdout=pipe, stderr=pipe, text=True
        )
        line = self._process.stdout and self._process.stdout.readline()
        if not line:
            raise RuntimeError(f"Cannot start a lab:\n{self._process.communicate()[1]}")
        started = json.loads(line)
        self.kubeconfig = Path(started["kubeconfig"])
        self.address: str = started["labApi"]

    def close(self) -> None:
        """Remove the lab, and wait until it is gone."""
        if self._process.returncode is None:
            _, problem = self._process.communicate("\n")
            if self._process.returncode:
                raise RuntimeError(f"Cannot remove the lab:\n{problem}")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Lab:
    """One test's view of a lab. Its namespace and faults are removed when it is closed or this process dies.

    Attributes:
        client: An administrator whose default namespace is `namespace`.
        namespace: The name of the test's namespace.
        kubeconfig: A path, for kubectl and other clients.
        api: The stub of the whole lab API: status, events, nodes and snapshots.
    """

    def __init__(self, process: LabProcess) -> None:
        """Create a namespace in the lab, and wait for its default service account."""
        self.kubeconfig = process.kubeconfig
        config = Config.load(self.kubeconfig)
        with ExitStack() as stack, api_errors():
            self.client = stack.enter_context(Client(config))
            channel = stack.enter_context(replace(config, server=process.address).open_channel())
            self.api = lab_pb2_grpc.LabServiceStub(channel)
            # The session lasts as long as this stream.
            self._stream = self.api.OpenSession(lab_pb2.OpenSessionRequest())
            self._session = next(self._stream)
            stack.callback(call, self.api.CloseSession, self._session)
            self.namespace = self.client.namespace = self._create_namespace()
            self.client.custom("v1", "ServiceAccount").wait("default")
            self._cleanup = stack.pop_all()

    def select_pods(
        self,
        selector: str | None = None,
        *,
        pick: str | int = "one",
        where: Sequence[str] = (),
        named_by: Sequence[str] = (),
        container: str | None = None,
        namespace: str | None = None,
        seed: int | None = None,
    ) -> list[str]:
        """Select at least one running pod, as targets for inject, Client.logs and Client.exec.

        Args:
            selector: A label selector.
            pick: "one", "all", a number, or a percentage such as "30%".
            where: Keeps the pods in which this command exits with 0.
            named_by: Keeps the pod that the output of this command names.
            container: Where the commands run. Default: the first.
            namespace: Default: the test's.
            seed: The same seed picks the same pods. Default: random.
        """
        request = lab_pb2.SelectPodsRequest(
            namespace=namespace or self.namespace,
            selector=selector,
            pick=str(pick),
            where=where,
            named_by=named_by,
            container=container,
            seed=seed,
        )
        return list(call(self.api.SelectPods, request).targets)

    def inject(self, fault: str, targets: str | Sequence[str], /, **parameters: str | float | Sequence[str]) -> Fault:
        """Inject a fault, and return when it is in effect on every target.

        The parameters are those of experiment files, with `for_` and `from_` for Python's keywords:
        `inject("delay", "pod/web-0", latency="100ms", for_="10s")`. The targets "pod/NAME" and "serviceaccount/NAME"
        are in the test's namespace.
        """
        if not targets:
            raise ValueError(f"The {fault} fault needs a target")
        texts = {name.rstrip("_"): _text(value) for name, value in parameters.items()}
        ids = []
        for target in [targets] if isinstance(targets, str) else targets:
            spec = lab_pb2.FaultSpec(type=fault, target=target, parameters=texts, namespace=self.namespace)
            ids.append(
                call(self.api.InjectFault, lab_pb2.InjectFaultRequest(spec=spec, session=self._session.id), None).id
            )
        return Fault(self, [one for one in ids if one])

    def faults(self) -> list[faults_pb2.ActiveFault]:
        """Return the faults that this test has injected, oldest first, with their hits and why they ended."""
        listed = call(self.api.ListFaults, lab_pb2.ListFaultsRequest(include_ended=True))
        return [fault for fault in listed.faults if fault.session == self._session.id]

    def close(self) -> None:
        """Clear the faults and delete the namespace."""
        self._cleanup.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _create_namespace(self) -> str:
        namespaces = self.client.custom("v1", "Namespace")
        # The api-server may still be recovering from the previous test.
        namespaces.wait("default")
        created = namespaces.create({"metadata": {"generateName": "lenj-test-"}})["metadata"]
        owned = lab_pb2.OwnObjectRequest(
            session=self._session.id, version="v1", resource="namespaces", name=created["name"], uid=created["uid"]
        )
        call(self.api.OwnObject, owned)
        return owned.name


class Fault:
    """An injected fault. A `with` statement clears it at its end."""

    def __init__(self, lab: Lab, ids: Sequence[str]) -> None:
        self._lab, self._ids = lab, ids

    def clear(self) -> None:
        """Clear the fault, unless it has ended."""
        for one in self._ids:
            try:
                call(self._lab.api.ClearFaults, lab_pb2.ClearFaultsRequest(ids=[one]))
            except ApiError as error:
                if error.code != grpc.StatusCode.NOT_FOUND:
                    raise

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.clear()


def _text(value: str | float | Sequence[str]) -> str:
    if isinstance(value, str):
        return value
    return ",".join(value) if isinstance(value, Sequence) else json.dumps(value)
