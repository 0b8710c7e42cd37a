"""Helpers that the kopf operators share."""

import contextlib
import os

from kubernetes import client, config

BUG = os.environ.get("BUG") == "1"
GROUP = "example.com"

config.load_kube_config()
core = client.CoreV1Api()


@contextlib.contextmanager
def tolerate(*statuses):
    """Ignore API errors with these HTTP statuses."""
    try:
        yield
    except client.ApiException as error:
        if error.status not in statuses:
            raise
