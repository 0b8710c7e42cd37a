title: Nodes
codes:
  drain-stalled:
    example: "Cannot drain node-3, so no node was removed: the pod default/web-0 is terminating"
    meaning: >-
      `lenj scale nodes` gives up when no pod has left the node for two minutes because of a PodDisruptionBudget, or for five minutes otherwise. It then uncordons
      the nodes that it cordoned, as it does if you interrupt the command or uncordon one of them.
    remedy: Relax the PodDisruptionBudget or delete the pod that the message names, and repeat the command. A node that is powered off is removed without a drain.
