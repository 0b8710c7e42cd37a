"""An operator that gives each Database a Secret with a password. It has the bug that docs/how-to/check-operator.md finds."""

import secrets

import kopf
import pykube

api = pykube.HTTPClient(pykube.KubeConfig.from_env())


@kopf.on.startup()
def configure(settings: kopf.OperatorSettings, **_: object) -> None:
    # Retries must come sooner than the check file's quiet period.
    settings.networking.error_backoffs = [0.1, 0.2, 0.4]
    settings.posting.enabled = False


@kopf.on.create("example.com", "databases", backoff=0.1)
def create_password(name: str, **_: object) -> None:
    secret = {"metadata": {"generateName": f"{name}-"}, "stringData": {"password": secrets.token_hex()}}
    kopf.adopt(secret)
    try:
        pykube.Secret(api, secret).create()
    except pykube.exceptions.HTTPError as error:
        if error.code != 409:  # AlreadyExists
            raise
