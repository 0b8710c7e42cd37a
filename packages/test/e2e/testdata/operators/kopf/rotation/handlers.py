"""Rotate a token for each new revision, and keep the previous one valid."""

import base64
import secrets

import kopf
from helpers import BUG, GROUP, core

REVISION = f"{GROUP}/revision"


@kopf.on.create(GROUP, "rotations")
@kopf.on.update(GROUP, "rotations")
def rotate(namespace, spec, old, **_):
    secret = core.read_namespaced_secret(spec["secret"], namespace)
    annotations = secret.metadata.annotations or {}
    if BUG:
        done = old["spec"]["revision"] if old else 0
    else:
        done = int(annotations.get(REVISION, 0))
    if spec["revision"] <= done:
        return
    token = base64.b64encode(secrets.token_hex().encode()).decode()
    secret.data = {"current": token, "previous": secret.data["current"]}
    secret.metadata.annotations = {**annotations, REVISION: str(spec["revision"])}
    core.replace_namespaced_secret(spec["secret"], namespace, secret)
