title: Nodes
codes:
  drain-stalled:
    example: "Cannot drain node-3, so no node was removed: the pod default/web-0 is terminating"
    meaning: >-
      `lenj scale nodes` gives up when no pod has left the node for two minutes because of a PodDisruptionBudget, or for five minutes otherwise. It then uncordons
      the nodes that it cordoned, as it does if you interrupt the command or uncordon one of them.
    remedy: Relax the PodDisruptionBudget or delete the pod that the message names, and repeat the command. A node that is powered off is removed without a drain.
  node-feature-missing:
    example: "UserIDsAvailable   False   SingleUserID   one user ID is mapped: containers with a user or group other than 0 cannot start"
    meaning: >-
      A node with the embedded runtime has a condition for each feature that its host withholds: `ResourceLimitsAvailable`, `UserIDsAvailable`,
      `DeviceFilesAvailable`, `UserNamespacesAvailable` and `CapabilitiesAvailable`. None of them prevents scheduling. A pod whose CPU limit is not enforced
      gets a `LimitsNotEnforced` event. In a container on cgroup v2, there are no CPU limits while that container's own processes are in its root cgroup.
    remedy: >-
      Nothing, unless your pods need the feature. `lenj doctor` prints the fix for cgroups and user IDs. Device files and `hostUsers: false` need a lab
      that root starts, and capabilities must be granted to the container that Lenj runs in.
