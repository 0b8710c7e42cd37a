"""Create a namespace with a service account and default limits for each Tenant."""

import kopf
from helpers import BUG, GROUP, core, tolerate


@kopf.on.create(GROUP, "tenants")
def provision(name, spec, **_):
    namespace = {"metadata": {"name": name}}
    kopf.append_owner_reference(namespace)
    account = {"metadata": {"name": "deployer"}}
    limit = {"type": "Container", "default": {"memory": spec["memory"]}}
    limits = {"metadata": {"name": "defaults"}, "spec": {"limits": [limit]}}
    with tolerate(409):
        core.create_namespace(namespace)
    if BUG:
        with tolerate(409):
            core.create_namespaced_service_account(name, account)
            core.create_namespaced_limit_range(name, limits)
    else:
        with tolerate(409):
            core.create_namespaced_service_account(name, account)
        with tolerate(409):
            core.create_namespaced_limit_range(name, limits)
