"""Label as many nodes as a Pool asks for, and release them with the Pool."""

import kopf
from helpers import BUG, GROUP, core


def label(node, pool, value):
    core.patch_node(node, {"metadata": {"labels": {f"pool.{GROUP}/{pool}": value}}})


def members(pool):
    nodes = core.list_node(label_selector=f"pool.{GROUP}/{pool}")
    return {node.metadata.name for node in nodes.items}


@kopf.on.create(GROUP, "pools")
@kopf.on.update(GROUP, "pools")
def resize(name, spec, memo, **_):
    nodes = sorted(node.metadata.name for node in core.list_node().items)
    wanted, current = set(nodes[: spec["size"]]), members(name)
    for node in sorted(wanted ^ current):
        label(node, name, "member" if node in wanted else None)
    memo["nodes"] = wanted


@kopf.on.delete(GROUP, "pools")
def release(name, memo, **_):
    for node in sorted(memo.get("nodes", ()) if BUG else members(name)):
        label(node, name, None)
